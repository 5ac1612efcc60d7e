/**
 * Checks the lifecycle of records in tiles against a simple model (simulation.ts). The seed is
 * printed, and
 *
 *     TESSERA_TEST_SEED=123 TESSERA_SIM_STEPS=500 npx vitest run test/sim/even-lives.test.ts
 *
 * reproduces one run of that many steps, as far as the engine's threads allow. TESSERA_SIM_LIVES is
 * the number of runs per file, each with its own seed. Runs are slow, so odd and even seeds are in
 * separate files that run in parallel.
 */
import { expect, test } from 'vitest';
import { testSeed } from '../support/test-seed.ts';
import { simulate } from './simulation.ts';

/** The length at which both default seeds reach every situation of memory pressure. */
const MEMORY_STEPS = 200;
/** Even, because the two files could otherwise use the same seeds. */
const seed = 2 * testSeed;
const steps = Number(process.env['TESSERA_SIM_STEPS'] ?? 300);
const lives = Number(process.env['TESSERA_SIM_LIVES'] ?? 1);
const isDefaultRun = testSeed === 1 && lives === 1 && !process.env['TESSERA_SIM_STEPS'];

/** Runs the simulation with every other seed, starting at `first`. */
export function testLives(first: 0 | 1): void {
  const runs = Array.from({ length: lives }, (_, at) => [seed + first + 2 * at, steps] as const);
  if (isDefaultRun) runs.push([seed + first, MEMORY_STEPS]);
  test.each(runs)(
    'tables match the model (seed %i, %i steps)',
    {
      timeout: 600_000,
    },
    async (own, length) => {
      const lines: string[] = [];
      const isVerbose = process.env['TESSERA_SIM_VERBOSE'] !== undefined;
      const report = await simulate({
        seed: own,
        steps: length,
        leisure: Number(process.env['TESSERA_SIM_LEISURE'] ?? 20),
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
      expect(report.rowsCompared).toBeGreaterThan(length);
      // Other seeds and lengths may miss a situation by chance.
      const missed = Object.entries(report.memory).filter(([, count]) => count === 0);
      if (isDefaultRun && length === MEMORY_STEPS) expect(missed).toEqual([]);
    },
  );
}
