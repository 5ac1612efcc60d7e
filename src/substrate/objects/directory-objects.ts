/**
 * Objects stored as files. The key `a/b.parquet` is `<dir>/a/b.parquet`, so operators can inspect
 * objects and DuckDB can read them in place:
 *
 *   put   staging file in <dir>/.drafts ─ datasync ─ link ─ syncDirectory ─ remove staging file
 *
 * link() fails if the key exists, which makes the put both atomic and conditional. open() removes
 * staging files left by a killed process. Directories are created on demand and never removed.
 */
import {
  copyWhole,
  type Disk,
  type DiskFile,
  ifMissing,
  isMissing,
  isOtherFileSystem,
  isPresent,
  makeDurableDirectory,
  parentDirectory,
  removeIfThere,
  writeWhole,
} from '../../host/files/disk.ts';
import { DurableDirectories } from '../../host/files/durable-directories.ts';
import { type Random, randomHex } from '../../host/random.ts';
import { checkObjectKey, type PutOutcome, type ReplaceableObjects } from './objects.ts';
import { ReadOnlyDirectoryObjects } from './read-only-directory-objects.ts';

const STAGING = '.drafts';

export interface DirectoryObjectsOptions {
  readonly directory: string;
  readonly disk: Disk;
  readonly random: Random;
  /** If other processes use the directory too, only staging files of at least this age are removed. */
  readonly stagingMsMax?: number;
}

export class DirectoryObjects implements ReplaceableObjects {
  readonly #dir: string;
  readonly #isShared: boolean;
  readonly #disk: Disk;
  readonly #random: Random;
  readonly #stored: ReadOnlyDirectoryObjects;
  readonly #directories: DurableDirectories;

  private constructor({ directory, disk, random, stagingMsMax }: DirectoryObjectsOptions) {
    this.#isShared = stagingMsMax !== undefined;
    this.#dir = directory;
    this.#disk = disk;
    this.#random = random;
    this.#directories = new DurableDirectories(disk, directory);
    this.#stored = new ReadOnlyDirectoryObjects(disk, directory);
  }

  static async open(options: DirectoryObjectsOptions): Promise<DirectoryObjects> {
    const { directory, disk } = options;
    const staging = `${directory}/${STAGING}`;
    await makeDurableDirectory(disk, staging, directory);
    const objects = new DirectoryObjects(options);
    const paths = (await disk.list(staging)).map(({ name }) => `${staging}/${name}`);
    for (const path of await objects.#olderThan(options.stagingMsMax, paths)) {
      await removeIfThere(disk, path);
    }
    return objects;
  }

  /** A new file tells the time of the file system, whose clock may not be this machine's. */
  async #olderThan(
    ageMs: number | undefined,
    paths: readonly string[],
  ): Promise<readonly string[]> {
    if (ageMs === undefined || paths.length === 0) return paths;
    const probe = this.#stagingPath();
    await writeWhole(this.#disk, probe, new Uint8Array(0));
    const modifiedMs = async (path: string): Promise<number> => {
      const file = await this.#disk.open(path, 'read').catch(ifMissing);
      return (await file?.modifiedMs().finally(() => file.close())) ?? 0;
    };
    const untilMs = (await modifiedMs(probe)) - ageMs;
    const old = [probe];
    for (const path of paths) if ((await modifiedMs(path)) < untilMs) old.push(path);
    return old;
  }

  /** Files written to this directory can become objects without being copied. */
  get stagingDir(): string {
    return `${this.#dir}/${STAGING}`;
  }

  async putIfAbsent(key: string, body: Uint8Array): Promise<PutOutcome> {
    checkObjectKey(key);
    const staged = this.#stagingPath();
    await writeWhole(this.#disk, staged, body);
    return this.#publish(staged, key);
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
      return await this.#publish(path, key);
    } catch (error) {
      if (!isOtherFileSystem(error)) throw error;
    }
    const staged = this.#stagingPath();
    await copyWhole(this.#disk, path, staged);
    const outcome = await this.#publish(staged, key);
    await this.#disk.remove(path);
    return outcome;
  }

  async replaceFile(key: string, path: string): Promise<void> {
    const [staged, final] = [this.#stagingPath(), this.localPath(key)];
    await copyWhole(this.#disk, path, staged);
    await this.#directories.ensure(parentDirectory(final));
    await this.#disk.rename(staged, final);
    await this.#disk.syncDirectory(parentDirectory(final));
    await this.#disk.remove(path);
  }

  get(key: string): Promise<Uint8Array | undefined> {
    return this.#stored.get(key);
  }

  async getRange(key: string, offset: number, bytes: number): Promise<Uint8Array | undefined> {
    let file: DiskFile | undefined;
    try {
      file = await this.#disk.open(this.localPath(key), 'read');
      const range = new Uint8Array(bytes);
      return range.subarray(0, await file.read(range, offset));
    } catch (error) {
      if (isMissing(error)) return undefined;
      throw error;
    } finally {
      await file?.close();
    }
  }

  async getFile(key: string, path: string): Promise<boolean> {
    try {
      // A link has the age of its object, so other processes could take it for an old staging file.
      if (this.#isShared) await copyWhole(this.#disk, this.localPath(key), path);
      else await this.#disk.link(this.localPath(key), path);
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

  /** Links a synced file to its key and removes the original name. */
  async #publish(from: string, key: string): Promise<PutOutcome> {
    const path = this.localPath(key);
    const directory = parentDirectory(path);
    await this.#directories.ensure(directory);
    let outcome: PutOutcome = 'stored';
    try {
      await this.#disk.link(from, path);
    } catch (error) {
      if (!isPresent(error)) throw error;
      outcome = 'present';
    }
    // Sync the directory even if the object existed, because its writer may not have done so yet.
    await this.#disk.syncDirectory(directory);
    await this.#disk.remove(from);
    return outcome;
  }

  #stagingPath(): string {
    return `${this.stagingDir}/${randomHex(this.#random, 12)}`;
  }
}
