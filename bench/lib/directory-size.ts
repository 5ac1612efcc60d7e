/** Measures the disk usage of a directory. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Size of the blocks that stat() counts. */
const BLOCK_BYTES = 512;

/** Total bytes of all files in a directory tree. */
export function directoryBytes(directory: string): number {
  let bytes = 0;
  for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const stat = statSync(join(entry.parentPath, entry.name), { throwIfNoEntry: false });
    // A sparse file takes less space than its length.
    if (stat !== undefined) bytes += Math.min(stat.size, stat.blocks * BLOCK_BYTES);
  }
  return bytes;
}
