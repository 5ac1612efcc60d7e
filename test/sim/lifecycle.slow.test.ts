/**
 * Checks the lifecycle of records in tiles against a simple model (simulation.ts). The seed is
 * printed, and
 *
 *     TESSERA_TEST_SEED=123 TESSERA_SIM_STEPS=500 npx vitest run test/sim/lifecycle.slow.test.ts
 *
 * reproduces one run of that many steps, as far as the engine's threads allow.
 */

import { expect, test } from 'vitest';
import { testSetting } from '../harness/environment.ts';
import { scaled } from '../harness/scale.ts';
import { testSeed } from '../support/test-seed.ts';
import { simulate } from './simulation.ts';

/** With the default seed and length, the run reaches every situation of memory pressure. */
const STEPS = 200;
const seed = testSeed + 1;
const steps = Number(testSetting('TESSERA_SIM_STEPS') ?? scaled(STEPS));

test(`tables match the model (seed ${seed}, ${steps} steps)`, { timeout: 600_000 }, async () => {
  const lines: string[] = [];
  const isVerbose = testSetting('TESSERA_SIM_VERBOSE') !== undefined;
  const report = await simulate({
    seed,
    steps,
    leisure: Number(testSetting('TESSERA_SIM_LEISURE') ?? 20),
    onStep: (step) => {
      lines.push(step);
      if (isVerbose) process.stderr.write(`${step}\n`);
    },
  }).catch((error: unknown) => {
    throw new Error(
      `${String((error as Error).message)}\nlast steps: ${lines.slice(-12).join(', ')}`,
      {
        cause: error,
      },
    );
  });
  if (isVerbose) process.stderr.write(`${JSON.stringify(report)}\n`);
  // A run in which nothing happened would prove nothing.
  expect(report.rowsCompared).toBeGreaterThan(steps);
  // Other seeds and lengths may miss a situation by chance.
  const missed = Object.entries(report.memory).filter(([, count]) => count === 0);
  if (testSeed === 1 && steps === STEPS) {
    expect(missed).toEqual([]);
    expect(report.retiledRowsCompared).toBeGreaterThan(0);
    expect(report.rowsLoadedDirectly).toBeGreaterThan(0);
  }
});
