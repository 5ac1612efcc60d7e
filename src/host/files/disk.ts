/**
 * The file system interface. Everything in a data directory is read and written through a Disk, so
 * that tests can replace node-disk.ts with one that injects faults and power loss
 * (test/support/faults/faulty-disk.ts).
 *
 * Data survives a power failure after datasync() of its file. A create, rename or remove survives
 * after syncDirectory() of its directory. Nothing else is guaranteed; in particular, unsynced
 * writes may be persisted in any order.
 *
 * Callers join paths with `/`. A missing file or directory causes an Error with `code: 'ENOENT'`,
 * as in node:fs, which isMissing() recognizes.
 */

/**
 * read     must exist
 * update   must exist, read and write
 * create   must not exist (EEXIST otherwise), read and write
 * journal  as create, and a write ends when its bytes are durable, as after datasync()
 */
export type OpenMode = 'read' | 'update' | 'create' | 'journal';

export interface DiskFile {
  readonly path: string;
  /** Writes all buffers one after the other from `position`; grows the file as needed. */
  write(buffers: readonly Uint8Array[], position: number): Promise<void>;
  /**
   * Fills `into` with the bytes from `position` on, as far as the file reaches. Returns their
   * number.
   */
  read(into: Uint8Array, position: number): Promise<number>;
  datasync(): Promise<void>;
  truncate(bytes: number): Promise<void>;
  size(): Promise<number>;
  /** When the content was changed last, in whole milliseconds since the Unix epoch. */
  modifiedMs(): Promise<number>;
  close(): Promise<void>;
}

export interface Disk {
  open(path: string, mode: OpenMode): Promise<DiskFile>;
  /**
   * Reads a small range without waiting for another thread. Returns undefined if that fails, or if
   * the disk has recently been too slow for it.
   */
  readAtOnce?(path: string, position: number, bytes: number): Uint8Array | undefined;
  /** Renames the file atomically, and replaces `to` if it exists. */
  rename(from: string, to: string): Promise<void>;
  /** Atomically gives the file a second name. Fails with EEXIST if `to` exists. */
  link(from: string, to: string): Promise<void>;
  /** Removes a file. Fails with ENOENT if it is not there. */
  remove(path: string): Promise<void>;
  /**
   * Creates the directory and any missing parents. Each is durable after syncDirectory() of its
   * parent.
   */
  makeDirectory(path: string): Promise<void>;
  /** Entries of a directory, sorted by name. */
  list(directory: string): Promise<readonly DiskEntry[]>;
  syncDirectory(directory: string): Promise<void>;
  /** An id that distinguishes the directory from copies of it, regardless of its path. */
  directoryId(directory: string): Promise<string>;
}

export interface DiskEntry {
  readonly name: string;
  readonly kind: 'file' | 'folder';
}

export function isMissing(error: unknown): boolean {
  return hasCode(error, 'ENOENT');
}

/** Ignores ENOENT: `await disk.list(directory).catch(ifMissing)`. */
export function ifMissing(error: unknown): undefined {
  if (!isMissing(error)) throw error;
}

export function isPresent(error: unknown): boolean {
  return hasCode(error, 'EEXIST');
}

/** Whether a file could not be linked or renamed because the new name is on another disk. */
export function isOtherFileSystem(error: unknown): boolean {
  return hasCode(error, 'EXDEV');
}

function hasCode(error: unknown, code: string): boolean {
  return error instanceof Error && (error as NodeJS.ErrnoException).code === code;
}

/** Reads the whole file into one buffer, which is suitable for small files. */
export async function readWhole(disk: Disk, path: string): Promise<Uint8Array> {
  const file = await disk.open(path, 'read');
  try {
    const bytes = new Uint8Array(await file.size());
    const read = await file.read(bytes, 0);
    return read === bytes.length ? bytes : bytes.subarray(0, read);
  } finally {
    await file.close();
  }
}

/** Reads a range, as far as the file reaches. A file that does not exist has no bytes. */
export async function readRange(
  disk: Disk,
  path: string,
  position: number,
  bytes: number,
): Promise<Uint8Array> {
  const small = disk.readAtOnce?.(path, position, bytes);
  if (small !== undefined) return small;
  const range = new Uint8Array(bytes);
  const file = await disk.open(path, 'read').catch(ifMissing);
  return range.subarray(0, (await file?.read(range, position).finally(() => file.close())) ?? 0);
}

/**
 * Creates and syncs a file with the contents that `fill` writes. Its name is durable after
 * syncDirectory(). On failure the file is removed, because the disk may be full.
 */
export async function createWhole<T>(
  disk: Disk,
  path: string,
  fill: (file: DiskFile) => Promise<T>,
): Promise<T> {
  const file = await disk.open(path, 'create');
  try {
    const result = await fill(file);
    await file.datasync();
    return result;
  } catch (error) {
    await disk.remove(path).catch(() => {}); // The first error says more.
    throw error;
  } finally {
    await file.close();
  }
}

export function writeWhole(disk: Disk, path: string, bytes: Uint8Array): Promise<void> {
  return createWhole(disk, path, (file) => file.write([bytes], 0));
}

const COPY_CHUNK_BYTES = 1024 * 1024;

/** Appends the bytes of a file to an open one that has `at` bytes. Returns its new length. */
export async function appendFile(
  disk: Disk,
  from: string,
  to: DiskFile,
  at: number,
): Promise<number> {
  const source = await disk.open(from, 'read');
  try {
    const chunk = new Uint8Array(COPY_CHUNK_BYTES);
    let end = at;
    for (;;) {
      const read = await source.read(chunk, end - at);
      if (read === 0) return end;
      await to.write([chunk.subarray(0, read)], end);
      end += read;
    }
  } finally {
    await source.close();
  }
}

export async function copyWhole(disk: Disk, from: string, to: string): Promise<void> {
  await createWhole(disk, to, (file) => appendFile(disk, from, file, 0));
}

/** Returns false if there was no such file. */
export async function removeIfThere(disk: Disk, path: string): Promise<boolean> {
  try {
    await disk.remove(path);
    return true;
  } catch (error) {
    if (isMissing(error)) return false;
    throw error;
  }
}

/**
 * Replaces the file. Concurrent readers, and a start after a power failure, find either the old or
 * the new one.
 */
export async function replaceWhole(disk: Disk, path: string, bytes: Uint8Array): Promise<void> {
  const stagingPath = `${path}.new`;
  await removeIfThere(disk, stagingPath);
  await writeWhole(disk, stagingPath, bytes);
  await disk.rename(stagingPath, path);
  await disk.syncDirectory(parentDirectory(path));
}

export function parentDirectory(path: string): string {
  const slash = path.lastIndexOf('/');
  if (slash < 0) return '.';
  return slash === 0 ? '/' : path.slice(0, slash);
}

/** Creates the directory so that it and its parents up to `root` survive a power failure. */
export async function makeDurableDirectory(disk: Disk, path: string, root: string): Promise<void> {
  await disk.makeDirectory(path);
  for (let at = path; at.length >= root.length; at = parentDirectory(at)) {
    await disk.syncDirectory(parentDirectory(at));
    if (at === parentDirectory(at)) break;
  }
}

export function isDiskFull(error: unknown): boolean {
  const { code } = (error ?? {}) as NodeJS.ErrnoException;
  return code === 'ENOSPC' || code === 'EDQUOT';
}
