/** Measures the memory that survives garbage collection, for tests of memory accounting. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
// Otherwise a collection may also free the code of functions that have not run for a while.
setFlagsFromString('--no-flush-bytecode');
const collectGarbage = runInNewContext('gc') as () => void;

/** Bytes of live objects on the heap, and of the live buffers outside it. */
export function retainedBytes(): { readonly heap: number; readonly buffers: number } {
  // The second collection waits until the first one has freed its buffers.
  collectGarbage();
  collectGarbage();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return { heap: heapUsed, buffers: arrayBuffers };
}
