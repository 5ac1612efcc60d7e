/**
 * Reads small ranges of files synchronously, as long as the disk is fast. From the page cache that
 * takes some microseconds, whereas each step in the thread pool takes ten times as long. Slow reads
 * hold up the thread, so the reads after them are left to the thread pool for a while.
 */
import { closeSync, openSync, readSync } from 'node:fs';

const BYTES_MAX = 256 * 1024;
const SLOW_MS = 1;
/** The pause after a slow read, as a multiple of its time. It bounds the share of blocked time. */
const PAUSE_FACTOR = 20;
/** Pauses begin only when this much is owed, as a preempted thread also makes a read slow. */
const OWED_MS_MAX = 400;

let owedUntilMs = 0;

export function readAtOnce(path: string, position: number, bytes: number): Uint8Array | undefined {
  const startMs = performance.now();
  if (bytes > BYTES_MAX || owedUntilMs - startMs > OWED_MS_MAX) return undefined;
  const range = new Uint8Array(Buffer.allocUnsafeSlow(bytes).buffer);
  try {
    const fd = openSync(path, 'r');
    try {
      if (readSync(fd, range, 0, bytes, position) < bytes) return undefined;
    } finally {
      closeSync(fd);
    }
  } catch {
    // The caller reads again in the usual way, which reports the error.
    return undefined;
  }
  const ms = performance.now() - startMs;
  if (ms > SLOW_MS) owedUntilMs = Math.max(owedUntilMs, startMs) + ms * PAUSE_FACTOR;
  return range;
}
