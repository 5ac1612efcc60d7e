/**
 * The memory stores of several nodes over one set of WALs: a random run of writes, concurrent
 * takeovers, seals, restarts and delayed metadata.
 *
 *     TESSERA_TEST_SEED=123 npx vitest run test/sim/replicas.test.ts
 */
import { expect, test } from 'vitest';
import { testSetting } from '../harness/environment.ts';
import { testSeed } from '../support/test-seed.ts';
import { simulateReplicas } from './replica-simulation.ts';

const runs = Number(testSetting('TESSERA_SIM_RUNS') ?? 8);

test.each(Array.from({ length: runs }, (_, at) => runs * testSeed + at))(
  'replicas hold every acknowledged row once, and the same rows (seed %i)',
  { timeout: 300_000 },
  async (own) => {
    const report = await simulateReplicas({ seed: own, steps: 400 });
    // A run in which nothing happened would prove nothing.
    expect(report.rowsCompared).toBeGreaterThan(300);
    expect(report.refused).toBeGreaterThan(0);
    expect(report.sealed).toBeGreaterThan(0);
    expect(report.loggedAgain).toBeGreaterThan(0);
  },
);
