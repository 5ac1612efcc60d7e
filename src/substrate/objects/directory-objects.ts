/**
 * Objects as files: key `a/b.parquet` is `<folder>/a/b.parquet`, so that operators can look at
 * them, and DuckDB can read them in place:
 *
 *   put   draft in <folder>/.drafts ─ datasync ─ link to its key ─ syncDirectory ─ draft removed
 *
 * link() fails if the key exists, which makes the put atomic and conditional at once: an object
 * exists completely or not at all. The next open() removes drafts of a killed process. Folders are
 * created when they are needed, and are never removed.
 */
import {
  copyWhole,
  type Disk,
  isMissing,
  isOtherFileSystem,
  isPresent,
  makeDurableDirectory,
  parentDirectory,
  removeIfThere,
  writeWhole,
} from '../../host/disk.ts';
import { DurableDirectories } from '../../host/durable-directories.ts';
import { type Random, randomHex } from '../../host/random.ts';
import { checkObjectKey, type PutOutcome, type ReplaceableObjects } from './objects.ts';
import { ReadOnlyDirectoryObjects } from './read-only-directory-objects.ts';

const DRAFTS = '.drafts';

export interface DirectoryObjectsOptions {
  readonly folder: string;
  readonly disk: Disk;
  readonly random: Random;
}

export class DirectoryObjects implements ReplaceableObjects {
  readonly #folder: string;
  readonly #disk: Disk;
  readonly #random: Random;
  readonly #stored: ReadOnlyDirectoryObjects;
  readonly #folders: DurableDirectories;

  private constructor({ folder, disk, random }: DirectoryObjectsOptions) {
    this.#folder = folder;
    this.#disk = disk;
    this.#random = random;
    this.#folders = new DurableDirectories(disk, folder);
    this.#stored = new ReadOnlyDirectoryObjects(disk, folder);
  }

  /** Only one process may have the folder open, because this removes all drafts. */
  static async open(options: DirectoryObjectsOptions): Promise<DirectoryObjects> {
    const { folder, disk } = options;
    const drafts = `${folder}/${DRAFTS}`;
    await makeDurableDirectory(disk, drafts, folder);
    for (const { name } of await disk.list(drafts)) await disk.remove(`${drafts}/${name}`);
    return new DirectoryObjects(options);
  }

  /** A directory for files that are to become objects without being copied. */
  get stagingDir(): string {
    return `${this.#folder}/${DRAFTS}`;
  }

  async putIfAbsent(key: string, body: Uint8Array): Promise<PutOutcome> {
    checkObjectKey(key);
    const draft = this.#draftPath();
    await writeWhole(this.#disk, draft, body);
    return this.#place(draft, key);
  }

  async putFileIfAbsent(key: string, path: string): Promise<PutOutcome> {
    checkObjectKey(key);
    const file = await this.#disk.open(path, 'update');
    try {
      await file.datasync();
    } finally {
      await file.close();
    }
    try {
      return await this.#place(path, key);
    } catch (error) {
      if (!isOtherFileSystem(error)) throw error;
    }
    const draft = this.#draftPath();
    await copyWhole(this.#disk, path, draft);
    const outcome = await this.#place(draft, key);
    await this.#disk.remove(path);
    return outcome;
  }

  async replaceFile(key: string, path: string): Promise<void> {
    const [staged, final] = [this.#draftPath(), this.localPath(key)];
    await copyWhole(this.#disk, path, staged);
    await this.#folders.ensure(parentDirectory(final));
    await this.#disk.rename(staged, final);
    await this.#disk.syncDirectory(parentDirectory(final));
    await this.#disk.remove(path);
  }

  get(key: string): Promise<Uint8Array | undefined> {
    return this.#stored.get(key);
  }

  async getFile(key: string, path: string): Promise<boolean> {
    try {
      await this.#disk.link(this.localPath(key), path);
      return true;
    } catch (error) {
      if (isMissing(error)) return false;
      if (!isOtherFileSystem(error)) throw error;
    }
    await copyWhole(this.#disk, this.localPath(key), path);
    return true;
  }

  list(prefix: string): AsyncIterable<string> {
    return this.#stored.list(prefix);
  }

  bytesOf(prefix: string): Promise<number> {
    return this.#stored.bytesOf(prefix);
  }

  async delete(key: string): Promise<void> {
    const path = this.localPath(key);
    if (await removeIfThere(this.#disk, path))
      await this.#disk.syncDirectory(parentDirectory(path));
  }

  localPath(key: string): string {
    return this.#stored.localPath(key);
  }

  /** Gives a synced file the name of its key, and removes its old name. */
  async #place(from: string, key: string): Promise<PutOutcome> {
    const path = this.localPath(key);
    const folder = parentDirectory(path);
    await this.#folders.ensure(folder);
    let outcome: PutOutcome = 'stored';
    try {
      await this.#disk.link(from, path);
    } catch (error) {
      if (!isPresent(error)) throw error;
      outcome = 'present';
    }
    // The folder is also synced if the object existed, because its writer may not have done so yet.
    await this.#disk.syncDirectory(folder);
    await this.#disk.remove(from);
    return outcome;
  }

  #draftPath(): string {
    return `${this.stagingDir}/${randomHex(this.#random, 12)}`;
  }
}
