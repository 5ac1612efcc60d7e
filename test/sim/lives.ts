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

const STEPS = 200;
/** Even, because the two files could otherwise use the same seeds. */
const seed = 2 * testSeed;
const steps = Number(process.env['TESSERA_SIM_STEPS'] ?? STEPS);
const lives = Number(process.env['TESSERA_SIM_LIVES'] ?? 1);
const isDefaultRun = testSeed === 1 && steps === STEPS && lives === 1;

/** Runs the simulation with every other seed, starting at `first`. */
export function testLives(first: 0 | 1): void {
  test.each(Array.from({ length: lives }, (_, at) => seed + first + 2 * at))(
    `tables match the model (seed %i, ${steps} steps)`,
    {
      timeout: 600_000,
    },
    async (own) => {
      const lines: string[] = [];
      const isVerbose = process.env['TESSERA_SIM_VERBOSE'] !== undefined;
      const report = await simulate({
        seed: own,
        steps,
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
      expect(report.rowsCompared).toBeGreaterThan(steps);
      // Other seeds and lengths may miss a situation by chance.
      const missed = Object.entries(report.memory).filter(([, count]) => count === 0);
      if (isDefaultRun) expect(missed).toEqual([]);
    },
  );
}
