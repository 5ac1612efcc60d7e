/** Imports that continue and replace earlier ones, under faults (imported-table.ts). */

import { expect, test } from 'vitest';
import { testSetting } from '../../harness/environment.ts';
import { scaled } from '../../harness/scale.ts';
import { testSeed } from '../../support/test-seed.ts';
import { runCell } from './cell-run.ts';

const steps = Number(testSetting('TESSERA_CELL_STEPS') ?? scaled(30, 15));

test(`imported rows are stored once (seed ${testSeed}, ${steps} steps)`, {
  timeout: 600_000,
}, async () => {
  const { imports } = await runCell({ seed: testSeed, steps, mutates: false, imports: true });
  expect(imports?.continued).toBeGreaterThan(0);
  expect(imports?.replaced).toBeGreaterThan(0);
});
