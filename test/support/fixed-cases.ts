/** Seeds and scales the property tests (test-seed.ts). Vitest runs this before each test file. */
import * as fc from 'fast-check';
import { scaled } from '../harness/scale.ts';
import { testSeed } from './test-seed.ts';

fc.configureGlobal({ seed: testSeed, numRuns: scaled(100) });
