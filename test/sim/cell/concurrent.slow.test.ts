/** Clients compete for rows under faults (test/statement-model/concurrent). */
import { expect, test } from 'vitest';
import { testSetting } from '../../harness/environment.ts';
import { scaled } from '../../harness/scale.ts';
import { testSeed } from '../../support/test-seed.ts';
import { runCell } from './cell-run.ts';

const steps = Number(testSetting('TESSERA_CELL_STEPS') ?? scaled(40, 20));

test(`concurrent clients see one order (seed ${testSeed}, ${steps} steps)`, {
  timeout: 600_000,
}, async () => {
  const report = await runCell({ seed: testSeed, steps, mutates: false, competes: true });
  expect(Object.keys(report.concurrent)).toEqual(expect.arrayContaining(['read', 'insert']));
});
