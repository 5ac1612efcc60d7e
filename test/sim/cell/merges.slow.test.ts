/** MERGE, and sub-queries in UPDATE and DELETE, under faults (merged-table.ts). */

import { expect, test } from 'vitest';
import { testSetting } from '../../harness/environment.ts';
import { scaled } from '../../harness/scale.ts';
import { testSeed } from '../../support/test-seed.ts';
import { runCell } from './cell-run.ts';

const steps = Number(testSetting('TESSERA_CELL_STEPS') ?? scaled(30, 15));

test(`a MERGE takes effect once and as a whole (seed ${testSeed}, ${steps} steps)`, {
  timeout: 600_000,
}, async () => {
  const report = await runCell({ seed: testSeed, steps, mutates: false, merges: true });
  expect(report.merges).toBeGreaterThan(0);
});
