/**
 * Tunes V8 for a long-running server.
 *
 * The compile cache is stored in a directory next to the program (bin/tessera.cjs). V8 rejects both
 * that cache and the one built into Node.js if its flags have changed, so the flags are set only
 * after startup.
 */
import module from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { HEAP_GROWTH_PERCENT_MAX } from '../../base/limits/memory.ts';
import { REGEXP_V8_FLAGS } from '../../base/text/java-regexp.ts';

/** Node.js has no compile cache before version 22. */
const { flushCompileCache } = module as typeof module & { flushCompileCache?: () => void };

/** Call it before a flag is changed. Node.js also does not save the cache if a signal ends it. */
export function saveCompileCache(): void {
  flushCompileCache?.();
}

let isBacktrackingBounded = false;

/**
 * Makes V8 use its linear engine for patterns that would take exponential time. Call it before a
 * user's pattern is first matched, but preferably after the query workers have loaded their code.
 */
export function boundBacktracking(): void {
  if (isBacktrackingBounded) return;
  isBacktrackingBounded = true;
  for (const flag of REGEXP_V8_FLAGS) setFlagsFromString(flag);
}

export function tuneForServing(): void {
  saveCompileCache();
  // Skip the interpreter tier, which speeds up the first queries.
  setFlagsFromString('--always-sparkplug');
  // Collect the old generation less often. host/memory/heap-tuning.ts lowers this when memory is
  // scarce.
  setFlagsFromString(`--heap-growing-percent=${HEAP_GROWTH_PERCENT_MAX}`);
}
