/** PromQL over a downsampled view stays exact while its table is written, changed and fails over. */
import { expect, test } from 'vitest';
import { testSeed } from '../../support/test-seed.ts';
import { scriptedCell } from './scripted-cell.ts';

const SUMS = `SELECT CAST(sum(value) AS bigint)
  FROM promql(sim.fleet, 'sum_over_time(metrics_v[1h])', bin(ago(7d), 1d), bin(ago(2d), 1d), 1h)`;

test(`a downsampled view loses and repeats no sample (seed ${testSeed})`, async () => {
  const { random, time, sdk, run, one, pauseOne } = await scriptedCell();
  const scenario = async () => {
    await run('CREATE SCHEMA sim');
    await run('CREATE TABLE sim.fleet (time timestamp, host varchar, v bigint)');
    await run('CREATE MATERIALIZED VIEW sim.coarse AS DOWNSAMPLE sim.fleet EVERY 10m');
    for (let round = 1; round <= 3; round++) {
      await run('ALTER TABLE sim.fleet SET PROPERTIES retention = 10d');
      await run(`INSERT INTO sim.fleet
        SELECT bin(ago(4d) - 9h, 1h) + ${round}s + r * 3m, 'h' || CAST(h AS varchar), r + h
        FROM UNNEST(sequence(1, 30)) AS a(r) CROSS JOIN UNNEST(sequence(1, ${5 * round})) AS b(h)`);
      await run(`DELETE FROM sim.fleet WHERE v % 7 = ${random.integer(7)}`);
      const sum = await one('SELECT sum(v) FROM sim.fleet');
      // SQL reads the view only for samples past the retention. These are kept for another day.
      await run('ALTER TABLE sim.fleet SET PROPERTIES retention = 4d');
      await time.sleep(random.integer(1500));
      pauseOne(5000);
      for (let second = 0; second < 20; second += 2) {
        expect(await one(SUMS)).toBe(sum);
        await time.sleep(2000);
      }
    }
    return `${await sdk.query(`EXPLAIN ${SUMS}`)}`;
  };
  expect(await time.until(scenario(), 600_000)).toContain('of sim.coarse');
});

test(`no query sees samples changed without their markers (seed ${testSeed})`, async () => {
  const { random, time, run, one, pauseOne } = await scriptedCell();
  const tables = ['sim.fleet', 'sim."fleet$markers"'];
  const sums = tables.map((table) => `(SELECT sum(v * length(host)) FROM ${table})`);
  const differences = new Set<unknown>();
  const watch = async (statement: string) => {
    let isDone = false;
    const running = run(statement).finally(() => (isDone = true));
    await time.sleep(random.integer(50));
    if (random.integer(2) === 0) pauseOne(3000);
    while (!isDone) differences.add(await one(`SELECT ${sums.join(' - ')}`));
    await running;
  };
  const scenario = async () => {
    await run('CREATE SCHEMA sim');
    for (const table of tables) {
      await run(`CREATE TABLE ${table} (time timestamp, host varchar, v bigint)`);
      await run(`INSERT INTO ${table} SELECT ago(1m), 'h' || CAST(h AS varchar), h
        FROM UNNEST(sequence(1, 4)) AS a(h)`);
    }
    await watch("DELETE FROM sim.fleet WHERE host IN ('h1', 'h2')");
    await watch("UNDELETE FROM sim.fleet WHERE host = 'h1'");
    await watch("UPDATE sim.fleet SET host = 'h33' WHERE host = 'h3'");
    await watch("DELETE FROM sim.fleet WHERE host = 'h4' PERMANENTLY");
    return await one(`SELECT ${sums[1]}`);
  };
  expect(await time.until(scenario(), 600_000)).toBe('11');
  expect([...differences]).toEqual(['0']);
});
