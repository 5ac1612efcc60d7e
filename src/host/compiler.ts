/**
 * Tunes V8 for a long-running server.
 *
 * The compile cache is stored in a directory next to the program (bin/tessera.cjs). V8 rejects both
 * that cache and the one built into Node.js if its flags have changed, so the flags are set only
 * after startup.
 */
import module from 'node:module';
import { setFlagsFromString } from 'node:v8';

/** Node.js has no compile cache before version 22. */
const { flushCompileCache } = module as typeof module & { flushCompileCache?: () => void };

export function tuneForServing(): void {
  // Flush now, because Node.js does not write the cache if a signal terminates the process.
  flushCompileCache?.();
  // Skip the interpreter tier, which speeds up the first queries.
  setFlagsFromString('--always-sparkplug');
  // Let the heap grow to three times its live size before a major GC. Request bodies are off-heap
  // but count against the heap limit, so a small heap would be collected every hundred writes.
  setFlagsFromString('--heap-growing-percent=200');
}
