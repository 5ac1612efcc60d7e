/** Seeds the property tests (test-seed.ts). Vitest runs this before each test file. */
import fc from 'fast-check';
import { testSeed } from './test-seed.ts';

fc.configureGlobal({ seed: testSeed });
