/**
 * Collects a thread's garbage before it adds up. V8 paces its collections by the size of the heap,
 * so a thread with a small heap and large buffers would hold many times the memory that it uses.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

let collect: (() => void) | undefined;
/** The least memory that was in use since the last forced collection. */
let liveBytes = 0;

/** Runs a full collection if the heap and its buffers have grown by this much since the last one. */
export function collectGarbageAfter(grownBytes: number): void {
  const bytes = usedBytes();
  liveBytes = Math.min(liveBytes, bytes);
  if (bytes - liveBytes < grownBytes) return;
  if (collect === undefined) {
    // The flag only affects contexts that are created afterwards.
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc') as () => void;
  }
  collect();
  liveBytes = usedBytes();
}

function usedBytes(): number {
  const { used_heap_size: heap, external_memory: external } = getHeapStatistics();
  return heap + external;
}

/** A collection takes longer than a small job, so it waits until no further job seems to follow. */
const IDLE_MS = 100;

/**
 * An idle thread collects nothing by itself, and would keep the buffers of its last job. Returns a
 * function to call after each job. A pause after a job then leads to collectGarbageAfter(bytes).
 */
export function collectGarbageWhenIdle(bytes: number): () => void {
  const timer = setTimeout(() => collectGarbageAfter(bytes), IDLE_MS).unref();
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
