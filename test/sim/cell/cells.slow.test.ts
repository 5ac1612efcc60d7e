/**
 * Whole cells in simulated time (cell-run.ts).
 *
 *     TESSERA_TEST_SEED=123 TESSERA_CELL_STEPS=100 npx vitest run test/sim/cell
 */

import { expect, test } from 'vitest';
import { testSetting } from '../../harness/environment.ts';
import { scaled } from '../../harness/scale.ts';
import { testSeed } from '../../support/test-seed.ts';
import { runCell } from './cell-run.ts';

const steps = Number(testSetting('TESSERA_CELL_STEPS') ?? scaled(40, 20));

test(`a cell upholds its invariants (seed ${testSeed}, ${steps} steps)`, {
  timeout: 600_000,
}, async () => {
  const lines: string[] = [];
  const isVerbose = testSetting('TESSERA_SIM_VERBOSE') !== undefined;
  const report = await runCell({
    seed: testSeed,
    steps,
    scales: true,
    trace: (line) => {
      lines.push(line);
      if (isVerbose) process.stderr.write(`${line}\n`);
    },
  }).catch((error: unknown) => {
    throw new Error(`${(error as Error).message}\n${lines.slice(-30).join('\n')}`, {
      cause: error,
    });
  });
  if (isVerbose) process.stderr.write(`${JSON.stringify(report)}\n`);
  expect(report.rowsCompared).toBeGreaterThan(steps);
  expect(report.restoredRows).toBeGreaterThan(0);
  expect(report.manifests).toBeGreaterThan(1);
  expect(report.stepsWithRoles).toBeGreaterThan(0);
  expect(report.addedShardEntries).toBeGreaterThan(0);
});
