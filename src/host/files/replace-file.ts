/** Replaces files atomically and durably. */
import { closeSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

/**
 * Replaces the file. Concurrent readers, and a start after a power failure, find either the old or
 * the new file; when the function returns, it is the new one. `mode` applies to the new file.
 */
export function replaceFile(path: string, text: string, mode: number): void {
  const stagingPath = `${path}.new`;
  rmSync(stagingPath, { force: true });
  writeFileSync(stagingPath, text, { mode, flag: 'wx', flush: true });
  renameSync(stagingPath, path);
  const directory = openSync(dirname(path), 'r');
  try {
    fsyncSync(directory);
  } finally {
    closeSync(directory);
  }
}
