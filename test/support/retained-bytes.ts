/** Measures the memory that survives garbage collection, for tests of memory accounting. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
// Otherwise a collection may also free the code of functions that have not run for a while.
setFlagsFromString('--no-flush-bytecode');
const collectGarbage = runInNewContext('gc') as () => void;

/**
 * V8 keeps unused object shapes, and all that they refer to, for a few collections. Garbage of
 * earlier tests could otherwise be freed between two measurements, and count for the wrong one.
 */
const CALM_COLLECTIONS = 3;
const NOISE_BYTES = 100_000;

/** Bytes of live objects on the heap, and of the live buffers outside it. */
export function retainedBytes(): { readonly heap: number; readonly buffers: number } {
  for (let [leastBytes, calm] = [Number.POSITIVE_INFINITY, 0]; calm < CALM_COLLECTIONS;) {
    collectGarbage();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    calm = heapUsed + arrayBuffers < leastBytes - NOISE_BYTES ? 0 : calm + 1;
    leastBytes = Math.min(leastBytes, heapUsed + arrayBuffers);
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return { heap: heapUsed, buffers: arrayBuffers };
}
