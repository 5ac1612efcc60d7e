/**
 * Collects a thread's garbage before it adds up. V8 paces its collections by the size of the heap,
 * so a thread with a small heap and large buffers would hold many times the memory that it uses.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { measureMemory, runInNewContext } from 'node:vm';

let collect: (() => void) | undefined;
/** The least memory that was in use since the last forced collection. */
let liveBytes = 0;

/** If garbage grows by this factor while a collection is only requested, one is forced. */
const OVERDUE_FACTOR = 1.5;
let isRequested = false;

/** Runs a full collection if the heap and its buffers have grown by this much since the last one. */
export function collectGarbageAfter(grownBytes: number): void {
  if (garbageBytes() < grownBytes) return;
  if (collect === undefined) {
    // The flag only affects contexts that are created afterwards.
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc') as () => void;
  }
  collect();
  liveBytes = usedBytes();
}

/**
 * Like collectGarbageAfter(), but lets V8 collect in the next turns of the event loop. A forced
 * collection also discards the optimized code for every class that has no instance at that moment,
 * so a thread that runs one job after another would compile its loops again for each.
 */
export function requestCollectionAfter(grownBytes: number): void {
  if (isRequested) collectGarbageAfter(grownBytes * OVERDUE_FACTOR);
  if (isRequested || garbageBytes() < grownBytes) return;
  isRequested = true;
  // Measuring needs a collection, and is the only way to ask for an ordinary, unforced one.
  // Node.js warns that the function is experimental, which is of no use to an operator.
  const { emitWarning } = process;
  process.emitWarning = () => {};
  const measuring = measureMemory({ execution: 'eager' });
  process.emitWarning = emitWarning;
  const done = (): void => {
    isRequested = false;
    liveBytes = usedBytes();
  };
  measuring.then(done, done);
}

/** Returns the growth since the last collection. */
function garbageBytes(): number {
  const bytes = usedBytes();
  liveBytes = Math.min(liveBytes, bytes);
  return bytes - liveBytes;
}

function usedBytes(): number {
  const { used_heap_size: heap, external_memory: external } = getHeapStatistics();
  return heap + external;
}

/** A collection takes longer than a small job, so it waits until no further job seems to follow. */
const IDLE_MS = 100;

/**
 * An idle thread collects nothing by itself, and would keep the buffers of its last job. Returns a
 * function to call after each job. A pause after a job then leads to requestCollectionAfter(bytes).
 */
export function collectGarbageWhenIdle(bytes: number): () => void {
  const timer = setTimeout(() => requestCollectionAfter(bytes), IDLE_MS).unref();
  return () => void timer.refresh();
}

/**
 * Frees the memory of bytes that nothing reads any more. Otherwise many large buffers with a short
 * life would trigger repeated full garbage collections.
 */
export function freeBytes({ buffer, byteLength }: Uint8Array): void {
  // Node.js before 21 lacks transfer(), so the collector frees it. Small buffers share memory.
  const { transfer } = buffer as { readonly transfer?: (bytes: number) => ArrayBuffer };
  if (buffer.byteLength === byteLength) transfer?.call(buffer, 0);
}
