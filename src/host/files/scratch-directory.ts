/**
 * Directories for temporary data. Leftovers of an earlier process are removed first. Nothing in
 * them is durable, so they do not use host/files/disk.ts.
 */
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const OWNER_ONLY = 0o700;

/** Creates or empties the directory. The caller must hold the lock on its parent. */
export async function emptyDirectory(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true });
  await mkdir(path, { mode: OWNER_ONLY });
}

/** Creates a directory in the system's temporary directory. */
export async function newTemporaryDirectory(): Promise<string> {
  return await mkdtemp(join(tmpdir(), 'tessera-'));
}

export async function removeDirectory(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true });
}
