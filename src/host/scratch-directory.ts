/**
 * Folders for data that is not needed after the process ends. A folder that an earlier process has
 * left is emptied first. Nothing in these folders is durable, so they do not use host/disk.ts.
 */
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const OWNER_ONLY = 0o700;

/** Creates the folder, or empties it. The caller must hold the lock of the folder above it. */
export async function emptyDirectory(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true });
  await mkdir(path, { mode: OWNER_ONLY });
}

/** A new folder in the system's folder for temporary files. */
export async function newTemporaryDirectory(): Promise<string> {
  return await mkdtemp(join(tmpdir(), 'tessera-'));
}

export async function removeDirectory(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true });
}
