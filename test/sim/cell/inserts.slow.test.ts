/**
 * CREATE TABLE, INSERT, repairs and late writes under faults, in a cell that has query-only members
 * (inserted-table.ts, repaired-table.ts, marked-table.ts, late-table.ts).
 */

import { expect, test } from 'vitest';
import { testSetting } from '../../harness/environment.ts';
import { scaled } from '../../harness/scale.ts';
import { testSeed } from '../../support/test-seed.ts';
import { runCell } from './cell-run.ts';
import { scriptedCell } from './scripted-cell.ts';
import { LOST_PAGE } from './sim-sdk.ts';

const steps = Number(testSetting('TESSERA_CELL_STEPS') ?? scaled(30, 15));

test(`inserted rows are stored once (seed ${testSeed}, ${steps} steps)`, {
  timeout: 600_000,
}, async () => {
  const options = { scales: true, mutates: false, inserts: true, writesLate: true };
  const report = await runCell({ seed: testSeed, steps, ...options });
  expect(report.insertedRows).toBeGreaterThan(0);
  expect(report.markerChanges).toBeGreaterThan(0);
  expect(report.lateRequests).toBeGreaterThan(0);
  expect(report.repairs).toBeGreaterThan(0);
});

test(`a table has its rows once CREATE TABLE IF NOT EXISTS … AS succeeds (seed ${testSeed})`, async () => {
  const { random, time, run, one, pauseOne } = await scriptedCell();
  const client = async (table: string) => {
    await time.sleep(random.integer(100));
    const create = `CREATE TABLE IF NOT EXISTS ${table} AS
      SELECT now() - n * 1s AS time, n FROM UNNEST(sequence(1, 200)) AS t(n)`;
    const unlessLost = (error: Error) => !LOST_PAGE.test(error.message) && Promise.reject(error);
    while (!(await run(create).catch(unlessLost)));
    return await one(`SELECT count(*) FROM ${table}`);
  };
  const scenario = async () => {
    await run('CREATE SCHEMA sim');
    for (let round = 0; round < scaled(20, 4); round++) {
      // After a long pause, another member has rolled the statement back.
      time.after(random.integer(150), () => pauseOne(round % 2 === 0 ? 1000 : 20_000));
      const counts = await Promise.all([1, 2, 3].map(() => client(`sim.once_${round}`)));
      expect(counts).toEqual(['200', '200', '200']);
      await time.sleep(25_000);
    }
  };
  await time.until(scenario(), 3_600_000);
});
