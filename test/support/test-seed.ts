/**
 * The seed of all randomized tests. It is the same in each run of `npm test`, so the outcome
 * depends only on the sources. `npm run soak` uses a new seed for each round, and
 * TESSERA_TEST_SEED=N reproduces a failure.
 */
import { testSetting } from '../harness/environment.ts';
export const testSeed = Number(testSetting('TESSERA_TEST_SEED') ?? 1);
