/**
 * Tunes V8 for a long-running server.
 *
 * The compile cache is stored in a directory next to the program (bin/tessera.cjs). V8 rejects both
 * that cache and the one built into Node.js if its flags have changed, so the flags are set only
 * after startup.
 */
import module from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { HEAP_GROWTH_PERCENT_MAX } from '../base/limits/memory.ts';

/** Node.js has no compile cache before version 22. */
const { flushCompileCache } = module as typeof module & { flushCompileCache?: () => void };

/** Call it before a flag is changed. Node.js also does not save the cache if a signal ends it. */
export function saveCompileCache(): void {
  flushCompileCache?.();
}

export function tuneForServing(): void {
  saveCompileCache();
  // Skip the interpreter tier, which speeds up the first queries.
  setFlagsFromString('--always-sparkplug');
  // Collect the old generation less often. heap-tuning.ts lowers this when memory is scarce.
  setFlagsFromString(`--heap-growing-percent=${HEAP_GROWTH_PERCENT_MAX}`);
}
