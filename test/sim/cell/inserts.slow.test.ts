/**
 * CREATE TABLE, INSERT, repairs and late writes under faults, in a cell that has query-only members
 * (inserted-table.ts, repaired-table.ts, marked-table.ts, late-table.ts).
 */

import { expect, test } from 'vitest';
import { testSetting } from '../../harness/environment.ts';
import { scaled } from '../../harness/scale.ts';
import { testSeed } from '../../support/test-seed.ts';
import { runCell } from './cell-run.ts';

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
