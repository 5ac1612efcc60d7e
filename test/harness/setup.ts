/** Vitest runs this before each test file. */
import { createRequire } from 'node:module';
import { GUARD, scrub } from './environment.ts';

scrub(process.env);
createRequire(import.meta.url)(GUARD);
