/** Vitest runs this before each test file. */
import { createRequire } from 'node:module';
import { beforeAll } from 'vitest';
import { saveCompileCache } from '../../src/host/process/compiler.ts';
import { GUARD, scrub } from './environment.ts';

scrub(process.env);
createRequire(import.meta.url)(GUARD);
// Vitest kills its workers, so each would otherwise strip and compile all sources again.
beforeAll(() => saveCompileCache());
