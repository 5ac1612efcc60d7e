/**
 * Detects without reading a file whether it was changed or replaced. The call is synchronous,
 * because it takes some microseconds, and passing it to another thread takes several times as long.
 */
import { statSync } from 'node:fs';

/** File systems record times in ticks of the kernel, of which there are at least 100 a second. */
const TICK_MS = 20;
const STAT_BLOCK_BYTES = 512;

export interface FileStamp {
  readonly bytes: number;
  /** The space that the file takes on the disk, which is less if it has holes. */
  readonly allocatedBytes: number;
  /** A text that differs after every change, provided that `isSettled` was true. */
  readonly text: string;
  /** False just after a change, because another change in the same tick would not be noticed. */
  readonly isSettled: boolean;
}

/** Undefined when the file does not exist or cannot be examined. */
export function fileStamp(path: string): FileStamp | undefined {
  try {
    const { ino, size, blocks, mtimeMs, ctimeMs } = statSync(path);
    return {
      bytes: size,
      allocatedBytes: blocks * STAT_BLOCK_BYTES,
      text: `${ino} ${size} ${mtimeMs} ${ctimeMs}`,
      isSettled: Math.abs(Date.now() - ctimeMs) > TICK_MS,
    };
  } catch {
    return undefined;
  }
}
