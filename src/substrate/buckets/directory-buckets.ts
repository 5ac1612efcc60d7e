/**
 * Buckets stored as directories. The file `load/rows.csv` is `<dir>/<bucket>/load/rows.csv`
 * (key-path.ts), so users can also read and write it directly.
 *
 *   put   staging file in <dir>/.drafts ─ datasync ─ rename to its path ─ syncDirectory
 *
 * A put is therefore atomic, even across a crash. Puts, opens and deletes of one file are
 * serialized, which keeps the file consistent with its metadata sidecar (file-metadata.ts). Reads
 * in progress continue on the old content when a file is replaced.
 *
 * The buckets of accounts other than the default one are in `<dir>/.accounts/<account>/`.
 */
import { assert } from '../../base/assert.ts';
import { KeyedQueue } from '../../base/concurrency/serial-queue.ts';
import { BUCKET_KEY_BYTES_MAX } from '../../base/limits/buckets.ts';
import {
  copyWhole,
  type Disk,
  ifMissing,
  isMissing,
  isOtherFileSystem,
  isPresent,
  parentDirectory,
  removeIfThere,
  writeWhole,
} from '../../host/files/disk.ts';
import { DurableDirectories } from '../../host/files/durable-directories.ts';
import { removeDirectory } from '../../host/files/scratch-directory.ts';
import {
  BucketError,
  type BucketFile,
  type Buckets,
  type ByteRange,
  type Encryption,
  encryptionOptionOf,
  FileChangedError,
  NoEncryptionError,
} from './buckets.ts';
import { bytesOf } from './file-bytes.ts';
import {
  encodeSidecar,
  type FileHeaders,
  type FileMetadata,
  readFileMetadata,
  sidecarPath,
} from './file-metadata.ts';
import { pathOfKey } from './key-path.ts';
import { type KeyFilter, walkKeys } from './key-walk.ts';
import { type StagedFile, StagingArea, type StagingAreaOptions } from './staging-area.ts';

/** A file open for reading. Its content is unaffected if the key is overwritten. */
export interface OpenFile extends FileMetadata {
  read(range?: ByteRange): AsyncIterable<Uint8Array>;
  close(): Promise<void>;
}

export interface PutRequest {
  readonly bucket: string;
  readonly key: string;
  readonly headers?: FileHeaders;
  /** For a copy, the time of modification that is reported instead of the file's own. */
  readonly originalMs?: number | undefined;
  /** Precondition check. Receives the existing file, and throws to abort the put or delete. */
  readonly admit?: (present: FileMetadata | undefined) => void;
}

/** A local file to be linked into a bucket under a key. */
export interface AdoptedFile {
  readonly bucket: string;
  readonly key: string;
  readonly path: string;
}

const BUCKET_NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{1,253}[A-Za-z0-9]$/;
const ACCOUNTS = '.accounts';
const ACCOUNT = /^\d{12}$/;
/** An empty marker file whose mtime is the bucket's creation time. */
const CREATED = '.created';

export interface BucketEntry {
  readonly name: string;
  /** 0 if the directory was created outside the server. */
  readonly createdMs: number;
}

/** Returns an account's buckets; see BucketsOf. */
export type DirectoryBucketsOf = (account: string) => DirectoryBuckets;

export class DirectoryBuckets implements Buckets {
  readonly staging: StagingArea;
  readonly #dir: string;
  readonly #disk: Disk;
  readonly #directories: DurableDirectories;
  readonly #queue = new KeyedQueue();
  readonly #accounts = new Map<string, DirectoryBuckets>();

  private constructor(
    { directory: dir, disk }: Pick<StagingAreaOptions, 'directory' | 'disk'>,
    staging: StagingArea,
  ) {
    this.#dir = dir;
    this.#disk = disk;
    this.#directories = new DurableDirectories(disk, dir);
    this.staging = staging;
  }

  /** Removes all staging files, so only one process may have the directory open. */
  static async open(options: StagingAreaOptions): Promise<DirectoryBuckets> {
    return new DirectoryBuckets(options, await StagingArea.open(options));
  }

  /** Returns an account's buckets, isolated from other accounts. '' is the default account. */
  ofAccount(account: string): DirectoryBuckets {
    if (account === '') return this;
    assert(ACCOUNT.test(account), 'an account has twelve digits');
    let buckets = this.#accounts.get(account);
    if (buckets === undefined) {
      const dir = `${this.#dir}/${ACCOUNTS}/${account}`;
      buckets = new DirectoryBuckets({ directory: dir, disk: this.#disk }, this.staging);
      this.#accounts.set(account, buckets);
    }
    return buckets;
  }

  async find(bucket: string, key: string): Promise<BucketFile | undefined> {
    const file = await this.openFile(bucket, key);
    if (file === undefined) return undefined;
    await file.close();
    const { etag, bytes, modifiedMs } = file;
    return { key, etag, bytes, modifiedMs };
  }

  async *list(bucket: string, prefix: string): AsyncGenerator<BucketFile> {
    for await (const key of this.keys(bucket, { prefix })) {
      const file = await this.find(bucket, key);
      if (file !== undefined) yield file;
    }
  }

  async *read(
    bucket: string,
    key: string,
    range?: ByteRange,
    etag?: string,
  ): AsyncGenerator<Uint8Array> {
    const file = await this.#open(bucket, key);
    if (file === undefined) {
      await this.requireBucket(bucket);
      throw new BucketError('no-file', `There is no file s3://${bucket}/${key}.`);
    }
    try {
      if (etag === undefined) return yield* file.read(range);
      if (file.etag !== etag) throw new FileChangedError(bucket, key);
      // A put leaves an open file as it is, but another program can write to it in the directory.
      for await (const chunk of file.read(range)) {
        if (await file.isModified()) throw new FileChangedError(bucket, key);
        yield chunk;
      }
      if (await file.isModified()) throw new FileChangedError(bucket, key);
    } finally {
      await file.close();
    }
  }

  async put(bucket: string, key: string, body: Uint8Array, encryption?: Encryption): Promise<void> {
    if (encryptionOptionOf(encryption)) throw new NoEncryptionError(bucket);
    await this.#putStaged(bucket, key, await this.staging.of([body]));
  }

  async putFile(bucket: string, key: string, path: string, encryption?: Encryption): Promise<void> {
    if (encryptionOptionOf(encryption)) throw new NoEncryptionError(bucket);
    await this.#putStaged(bucket, key, await this.staging.ofFile(path));
  }

  /** `admit` is a precondition check; see PutRequest. */
  async delete(bucket: string, key: string, admit?: PutRequest['admit']): Promise<void> {
    const path = this.#path(bucket, key);
    await this.#queue.run(path, async () => {
      if (admit !== undefined) admit(await this.#metadataOf(path));
      if (!(await removeIfThere(this.#disk, path))) return;
      await this.#disk.syncDirectory(parentDirectory(path));
      await removeIfThere(this.#disk, sidecarPath(path));
    });
  }

  /** Opens a file, or returns undefined if it does not exist. The caller must close it. */
  async openFile(bucket: string, key: string): Promise<OpenFile | undefined> {
    return await this.#open(bucket, key);
  }

  /** `isModified` tells whether the open file has been written to since it was opened. */
  async #open(bucket: string, key: string) {
    const path = this.#path(bucket, key);
    return await this.#queue.run(path, async () => {
      const file = await this.#disk.open(path, 'read').catch(ifMissing);
      if (file === undefined) return undefined;
      try {
        const modifiedMs = await file.modifiedMs();
        const note = await readFileMetadata(this.#disk, path, file);
        const isModified = async () =>
          (await file.size()) !== note.bytes || (await file.modifiedMs()) !== modifiedMs;
        const read = (range?: ByteRange) => bytesOf(file, range ?? { from: 0, until: note.bytes });
        return { ...note, read, isModified, close: () => file.close() };
      } catch (error) {
        await file.close();
        throw error;
      }
    });
  }

  /** Keys in ascending order of their UTF-8 bytes. Throws BucketError `no-bucket`. */
  async *keys(bucket: string, filter: KeyFilter): AsyncGenerator<string> {
    await this.requireBucket(bucket);
    yield* walkKeys(this.#disk, this.#bucketDir(bucket), filter);
  }

  /** Moves a staging file into a bucket, which must exist. Always consumes the staging file. */
  async place(staged: StagedFile, request: PutRequest): Promise<FileMetadata> {
    const { bucket, key, headers = {}, originalMs, admit } = request;
    let stagedSidecar: StagedFile | undefined;
    try {
      const path = this.#path(bucket, key);
      await this.requireBucket(bucket);
      const { etag, bytes, modifiedMs } = staged;
      const note = { etag, bytes, modifiedMs, headers };
      const sidecar = await this.staging.of([encodeSidecar({ ...note, originalMs })]);
      stagedSidecar = sidecar;
      await this.#directories.ensure(parentDirectory(sidecarPath(path)));
      await this.#queue.run(path, async () => {
        if (admit !== undefined) admit(await this.#metadataOf(path));
        await this.#disk.rename(staged.path, path);
        await this.#disk.rename(sidecar.path, sidecarPath(path));
        await this.#disk.syncDirectory(parentDirectory(path));
        await this.#disk.syncDirectory(parentDirectory(sidecarPath(path)));
      });
      return note;
    } catch (error) {
      // The directories were removed externally.
      if (isMissing(error)) this.#directories.forget();
      throw error;
    } finally {
      await this.staging.remove(staged);
      if (stagedSidecar !== undefined) await this.staging.remove(stagedSidecar);
    }
  }

  /**
   * Hard-links local files into their buckets, skipping keys that exist. Runs only once per `name`,
   * so that a file deleted from the bucket does not reappear.
   */
  async adoptOnce(name: string, files: AsyncIterable<AdoptedFile>): Promise<void> {
    const done = `${this.#dir}/.adopted-${name}`;
    const before = await this.#disk.open(done, 'read').catch(ifMissing);
    await before?.close();
    if (before !== undefined) return;
    const directories = new Set<string>();
    for await (const { bucket, key, path: from } of files) {
      // Clients could not address a file with an invalid bucket name or key.
      if (!isValidName(bucket, key)) continue;
      await this.create(bucket);
      const path = this.#path(bucket, key);
      const dir = parentDirectory(path);
      await this.#directories.ensure(dir);
      directories.add(dir);
      try {
        await this.#disk.link(from, path);
      } catch (error) {
        if (isOtherFileSystem(error)) await this.#copy(from, path);
        else if (!isPresent(error)) throw error;
      }
    }
    for (const dir of directories) await this.#disk.syncDirectory(dir);
    await writeWhole(this.#disk, done, new Uint8Array(0));
    await this.#disk.syncDirectory(this.#dir);
  }

  /** Returns false if the bucket exists. */
  async create(bucket: string): Promise<boolean> {
    const dir = this.#bucketDir(bucket);
    if (await this.has(bucket)) return false;
    await this.#directories.ensure(dir);
    try {
      await writeWhole(this.#disk, `${dir}/${CREATED}`, new Uint8Array(0));
    } catch (error) {
      if (isPresent(error)) return false;
      throw error;
    }
    await this.#disk.syncDirectory(dir);
    return true;
  }

  /** Returns false if the bucket has files. */
  async remove(bucket: string): Promise<boolean> {
    await this.requireBucket(bucket);
    const dir = this.#bucketDir(bucket);
    if (await this.#hasFiles(dir)) return false;
    const removed = this.staging.newPath();
    await this.#disk.rename(dir, removed);
    this.#directories.forget();
    // A file may have been added concurrently.
    if (await this.#hasFiles(removed)) {
      await this.#disk.rename(removed, dir);
      return false;
    }
    await this.#disk.syncDirectory(this.#dir);
    await removeDirectory(removed);
    return true;
  }

  /** Removes all buckets and their files, including those of other accounts. */
  async clear(): Promise<void> {
    for (const others of this.#accounts.values()) await others.clear();
    for (const { name } of await this.buckets()) {
      const removed = this.staging.newPath();
      await this.#disk.rename(this.#bucketDir(name), removed);
      this.#directories.forget();
      await removeDirectory(removed);
    }
  }

  async has(bucket: string): Promise<boolean> {
    const dir = this.#bucketDir(bucket);
    const created = await this.#disk.open(`${dir}/${CREATED}`, 'read').catch(ifMissing);
    await created?.close();
    return created !== undefined || (await this.#disk.list(dir).catch(ifMissing)) !== undefined;
  }

  /** Throws BucketError `no-bucket`. */
  async requireBucket(bucket: string): Promise<void> {
    if (!(await this.has(bucket))) throw noBucket(bucket);
  }

  async buckets(): Promise<readonly BucketEntry[]> {
    const found: BucketEntry[] = [];
    for (const { name, kind } of (await this.#disk.list(this.#dir).catch(ifMissing)) ?? []) {
      if (kind !== 'folder' || !BUCKET_NAME.test(name)) continue;
      const created = await this.#disk
        .open(`${this.#dir}/${name}/${CREATED}`, 'read')
        .catch(ifMissing);
      found.push({ name, createdMs: (await created?.modifiedMs()) ?? 0 });
      await created?.close();
    }
    return found;
  }

  async #putStaged(bucket: string, key: string, staged: StagedFile): Promise<void> {
    try {
      this.#path(bucket, key);
      await this.create(bucket);
    } catch (error) {
      await this.staging.remove(staged);
      throw error;
    }
    await this.place(staged, { bucket, key });
  }

  /** Copies through a staging file, so that a crash cannot leave a partial file at `path`. */
  async #copy(from: string, path: string): Promise<void> {
    const staged = this.staging.newPath();
    await copyWhole(this.#disk, from, staged);
    await this.#disk.rename(staged, path);
  }

  async #metadataOf(path: string): Promise<FileMetadata | undefined> {
    const file = await this.#disk.open(path, 'read').catch(ifMissing);
    if (file === undefined) return undefined;
    try {
      return await readFileMetadata(this.#disk, path, file);
    } finally {
      await file.close();
    }
  }

  async #hasFiles(dir: string): Promise<boolean> {
    for await (const _ of walkKeys(this.#disk, dir, { prefix: '' })) return true;
    return false;
  }

  #bucketDir(bucket: string): string {
    if (!BUCKET_NAME.test(bucket)) throw noBucket(bucket);
    return `${this.#dir}/${bucket}`;
  }

  #path(bucket: string, key: string): string {
    const dir = this.#bucketDir(bucket);
    if (!isValidName(bucket, key)) {
      const range = `1 to ${BUCKET_KEY_BYTES_MAX}`;
      throw new BucketError('refused', `A key of a bucket must have ${range} bytes.`);
    }
    return `${dir}/${pathOfKey(key)}`;
  }
}

function isValidName(bucket: string, key: string): boolean {
  return BUCKET_NAME.test(bucket) && key !== '' && Buffer.byteLength(key) <= BUCKET_KEY_BYTES_MAX;
}

function noBucket(bucket: string): BucketError {
  return new BucketError('no-bucket', `There is no bucket '${bucket}'.`);
}
