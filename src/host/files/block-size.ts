/**
 * Finds the size of the blocks in which statfs counts the space of a file system.
 *
 * That size is `frsize`. The better-known `bsize` is the preferred size of a transfer, which is
 * usually the same, but 256 times as large on virtiofs, the file system of Docker Desktop's bind
 * mounts. Node reports `frsize` only since versions 24.16 and 26.1. With earlier ones, the size is
 * derived from the output of `df`, once for each directory, and only where the two may differ.
 */
import { execFile } from 'node:child_process';
import { resolve } from 'node:path';
import { promisify } from 'node:util';

/** The part of the result of statfs that is needed here. */
export interface BlockCounts {
  readonly type: number;
  readonly bsize: number;
  readonly frsize?: number;
  readonly blocks: number;
}

/** The `type` of all FUSE file systems, including virtiofs. Their drivers choose both sizes. */
const FUSE = 0x65735546;
const USUAL_BLOCK_BYTES = 4096;
const DF_MS_MAX = 5000;
/** The size of some file systems, such as ZFS, changes slightly between two calls. */
const DRIFT_SHARE_MAX = 0.01;

const derived = new Map<string, Promise<number>>();

/** Returns the bytes of one block. `totalBytesOf` is a parameter for tests. */
export async function blockBytesOf(
  directory: string,
  counts: BlockCounts,
  totalBytesOf = totalBytesByDf,
): Promise<number> {
  const { type, bsize, frsize } = counts;
  if (frsize) return frsize;
  if (type !== FUSE && bsize <= USUAL_BLOCK_BYTES) return bsize;
  let bytes = derived.get(directory);
  if (bytes === undefined) {
    bytes = totalBytesOf(directory).then((totalBytes) => deriveBlockBytes(counts, totalBytes));
    derived.set(directory, bytes);
  }
  return await bytes;
}

function deriveBlockBytes({ type, bsize, blocks }: BlockCounts, totalBytes: number): number {
  const measured = totalBytes / blocks;
  const powerOfTwo = 2 ** Math.round(Math.log2(measured));
  for (const bytes of [bsize, powerOfTwo]) {
    if (Math.abs(measured / bytes - 1) <= DRIFT_SHARE_MAX) return bytes;
  }
  // `df` has failed or contradicts statfs. On FUSE, where `bsize` is often too large, assume the
  // usual size: that may throttle writes early, but does not let the disk fill up.
  return type === FUSE ? Math.min(bsize, USUAL_BLOCK_BYTES) : bsize;
}

/** Returns the size of the file system that holds a directory, or NaN if `df` does not tell it. */
async function totalBytesByDf(directory: string): Promise<number> {
  const args = ['-P', '-k', resolve(directory)];
  const output = await promisify(execFile)('df', args, { timeout: DF_MS_MAX }).catch(() => {});
  // The columns are the device, whose name may have spaces, and total, used, free and percent used.
  const [, kibibytes] = / (\d+) +-?\d+ +-?\d+ +(?:\d+%|-) /.exec(output?.stdout ?? '') ?? [];
  return Number(kibibytes) * 1024;
}
