/**
 * Buckets as folders: a file `load/rows.csv` is `<folder>/<bucket>/load/rows.csv`, where users can
 * read it, or put it by other means (key-path.ts).
 *
 *   put   draft in <folder>/.drafts ─ datasync ─ renamed to its path ─ syncDirectory
 *
 * So a file exists completely or not at all, also after a crash. Puts, reads and deletions of one
 * file take turns, so that a file and what is noted about it belong together (file-notes.ts). When
 * a file is replaced, reads that have begun go on with the old one.
 *
 * Buckets of accounts beside the server's own are in `<folder>/.accounts/<account>/`.
 */
import { assert } from '../../base/assert.ts';
import { BUCKET_KEY_BYTES_MAX } from '../../base/limits/buckets.ts';
import { Turns } from '../../base/turns.ts';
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
} from '../../host/disk.ts';
import { DurableDirectories } from '../../host/durable-directories.ts';
import { removeDirectory } from '../../host/scratch-directory.ts';
import { BucketError, type BucketFile, type Buckets, type ByteRange } from './buckets.ts';
import { bytesOf } from './file-bytes.ts';
import { type FileHeaders, type FileNote, noteOf, notePath, noteText } from './file-notes.ts';
import { pathOfKey } from './key-path.ts';
import { type WantedKeys, walkKeys } from './key-walk.ts';
import { type StagedFile, StagingArea, type StagingAreaOptions } from './staging-area.ts';

/** A file that is being read. It stays as it is when the bucket gets another one in its place. */
export interface OpenFile extends FileNote {
  read(range?: ByteRange): AsyncIterable<Uint8Array>;
  close(): Promise<void>;
}

export interface Placing {
  readonly bucket: string;
  readonly key: string;
  readonly headers?: FileHeaders;
  /** Called with the file that would be replaced or deleted; throws when that must not happen. */
  readonly admit?: (present: FileNote | undefined) => void;
}

/** A file on this disk that a bucket gets under a key. */
export interface AdoptedFile {
  readonly bucket: string;
  readonly key: string;
  readonly path: string;
}

const BUCKET_NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{1,253}[A-Za-z0-9]$/;
const ACCOUNTS = '.accounts';
const ACCOUNT = /^\d{12}$/;
/** An empty file of each bucket whose time is that of its creation. */
const CREATED = '.created';

export interface BucketEntry {
  readonly name: string;
  /** 0 if somebody has created the folder by other means. */
  readonly createdMs: number;
}

/** Gives the buckets of an account (BucketsOf). */
export type DirectoryBucketsOf = (account: string) => DirectoryBuckets;

export class DirectoryBuckets implements Buckets {
  readonly drafts: StagingArea;
  readonly #folder: string;
  readonly #disk: Disk;
  readonly #folders: DurableDirectories;
  readonly #turns = new Turns();
  readonly #accounts = new Map<string, DirectoryBuckets>();

  private constructor(
    { folder, disk }: Pick<StagingAreaOptions, 'folder' | 'disk'>,
    drafts: StagingArea,
  ) {
    this.#folder = folder;
    this.#disk = disk;
    this.#folders = new DurableDirectories(disk, folder);
    this.drafts = drafts;
  }

  /** Only one process may have the folder open, because this removes all drafts. */
  static async open(options: StagingAreaOptions): Promise<DirectoryBuckets> {
    return new DirectoryBuckets(options, await StagingArea.open(options));
  }

  /** The buckets of an account, which never sees those of another; '' for the server's own one. */
  ofAccount(account: string): DirectoryBuckets {
    if (account === '') return this;
    assert(ACCOUNT.test(account), 'an account has twelve digits');
    let buckets = this.#accounts.get(account);
    if (buckets === undefined) {
      const folder = `${this.#folder}/${ACCOUNTS}/${account}`;
      buckets = new DirectoryBuckets({ folder, disk: this.#disk }, this.drafts);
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

  async *read(bucket: string, key: string, range?: ByteRange): AsyncGenerator<Uint8Array> {
    const file = await this.openFile(bucket, key);
    if (file === undefined) {
      await this.requireBucket(bucket);
      throw new BucketError('no-file', `There is no file s3://${bucket}/${key}.`);
    }
    try {
      yield* file.read(range);
    } finally {
      await file.close();
    }
  }

  async put(bucket: string, key: string, body: Uint8Array): Promise<void> {
    await this.#putDraft(bucket, key, await this.drafts.of([body]));
  }

  async putFile(bucket: string, key: string, path: string): Promise<void> {
    await this.#putDraft(bucket, key, await this.drafts.ofFile(path));
  }

  /** `admit` is called as in Placing. */
  async delete(bucket: string, key: string, admit?: Placing['admit']): Promise<void> {
    const path = this.#path(bucket, key);
    await this.#turns.take(path, async () => {
      if (admit !== undefined) admit(await this.#noted(path));
      if (!(await removeIfThere(this.#disk, path))) return;
      await this.#disk.syncDirectory(parentDirectory(path));
      await removeIfThere(this.#disk, notePath(path));
    });
  }

  /** The file with its content; undefined if there is none. The caller has to close it. */
  async openFile(bucket: string, key: string): Promise<OpenFile | undefined> {
    const path = this.#path(bucket, key);
    return await this.#turns.take(path, async () => {
      const file = await this.#disk.open(path, 'read').catch(ifMissing);
      if (file === undefined) return undefined;
      try {
        const note = await noteOf(this.#disk, path, file);
        const read = (range?: ByteRange) => bytesOf(file, range ?? { from: 0, until: note.bytes });
        return { ...note, read, close: () => file.close() };
      } catch (error) {
        await file.close();
        throw error;
      }
    });
  }

  /** Keys in ascending order of their UTF-8 bytes. Throws BucketError `no-bucket`. */
  async *keys(bucket: string, wanted: WantedKeys): AsyncGenerator<string> {
    await this.requireBucket(bucket);
    yield* walkKeys(this.#disk, this.#bucketDir(bucket), wanted);
  }

  /** Makes a draft a file of the bucket, which must exist. The draft is gone afterwards. */
  async place(draft: StagedFile, placing: Placing): Promise<FileNote> {
    const { bucket, key, headers = {}, admit } = placing;
    let noted: StagedFile | undefined;
    try {
      const path = this.#path(bucket, key);
      await this.requireBucket(bucket);
      const { etag, bytes, modifiedMs } = draft;
      const note = { etag, bytes, modifiedMs, headers };
      const noteDraft = await this.drafts.of([noteText(note)]);
      noted = noteDraft;
      await this.#folders.ensure(parentDirectory(notePath(path)));
      await this.#turns.take(path, async () => {
        if (admit !== undefined) admit(await this.#noted(path));
        await this.#disk.rename(draft.path, path);
        await this.#disk.rename(noteDraft.path, notePath(path));
        await this.#disk.syncDirectory(parentDirectory(path));
        await this.#disk.syncDirectory(parentDirectory(notePath(path)));
      });
      return note;
    } catch (error) {
      // Somebody has removed folders by other means.
      if (isMissing(error)) this.#folders.forget();
      throw error;
    } finally {
      await this.drafts.remove(draft);
      if (noted !== undefined) await this.drafts.remove(noted);
    }
  }

  /**
   * Gives files that are on this disk a second name in their buckets, unless there is such a file.
   * This happens once for each `name`, so that a file that is deleted here does not come back.
   */
  async adoptOnce(name: string, files: AsyncIterable<AdoptedFile>): Promise<void> {
    const done = `${this.#folder}/.adopted-${name}`;
    const before = await this.#disk.open(done, 'read').catch(ifMissing);
    await before?.close();
    if (before !== undefined) return;
    const folders = new Set<string>();
    for await (const { bucket, key, path: from } of files) {
      // No client could ask for a file under another name.
      if (!isName(bucket, key)) continue;
      await this.create(bucket);
      const path = this.#path(bucket, key);
      const folder = parentDirectory(path);
      await this.#folders.ensure(folder);
      folders.add(folder);
      try {
        await this.#disk.link(from, path);
      } catch (error) {
        if (isOtherFileSystem(error)) await this.#copy(from, path);
        else if (!isPresent(error)) throw error;
      }
    }
    for (const folder of folders) await this.#disk.syncDirectory(folder);
    await writeWhole(this.#disk, done, new Uint8Array(0));
    await this.#disk.syncDirectory(this.#folder);
  }

  /** Returns false if the bucket exists. */
  async create(bucket: string): Promise<boolean> {
    const folder = this.#bucketDir(bucket);
    if (await this.has(bucket)) return false;
    await this.#folders.ensure(folder);
    try {
      await writeWhole(this.#disk, `${folder}/${CREATED}`, new Uint8Array(0));
    } catch (error) {
      if (isPresent(error)) return false;
      throw error;
    }
    await this.#disk.syncDirectory(folder);
    return true;
  }

  /** Returns false if the bucket has files. */
  async remove(bucket: string): Promise<boolean> {
    await this.requireBucket(bucket);
    const folder = this.#bucketDir(bucket);
    if (await this.#hasFiles(folder)) return false;
    const removed = this.drafts.newPath();
    await this.#disk.rename(folder, removed);
    this.#folders.forget();
    // A file may have come in the meantime.
    if (await this.#hasFiles(removed)) {
      await this.#disk.rename(removed, folder);
      return false;
    }
    await this.#disk.syncDirectory(this.#folder);
    await removeDirectory(removed);
    return true;
  }

  /** Removes all buckets with their files, also those of other accounts. */
  async clear(): Promise<void> {
    for (const others of this.#accounts.values()) await others.clear();
    for (const { name } of await this.buckets()) {
      const removed = this.drafts.newPath();
      await this.#disk.rename(this.#bucketDir(name), removed);
      this.#folders.forget();
      await removeDirectory(removed);
    }
  }

  async has(bucket: string): Promise<boolean> {
    const folder = this.#bucketDir(bucket);
    const created = await this.#disk.open(`${folder}/${CREATED}`, 'read').catch(ifMissing);
    await created?.close();
    return created !== undefined || (await this.#disk.list(folder).catch(ifMissing)) !== undefined;
  }

  /** Throws BucketError `no-bucket`. */
  async requireBucket(bucket: string): Promise<void> {
    if (!(await this.has(bucket))) throw noBucket(bucket);
  }

  async buckets(): Promise<readonly BucketEntry[]> {
    const found: BucketEntry[] = [];
    for (const { name, kind } of (await this.#disk.list(this.#folder).catch(ifMissing)) ?? []) {
      if (kind !== 'folder' || !BUCKET_NAME.test(name)) continue;
      const created = await this.#disk
        .open(`${this.#folder}/${name}/${CREATED}`, 'read')
        .catch(ifMissing);
      found.push({ name, createdMs: (await created?.modifiedMs()) ?? 0 });
      await created?.close();
    }
    return found;
  }

  async #putDraft(bucket: string, key: string, draft: StagedFile): Promise<void> {
    try {
      this.#path(bucket, key);
      await this.create(bucket);
    } catch (error) {
      await this.drafts.remove(draft);
      throw error;
    }
    await this.place(draft, { bucket, key });
  }

  /** The copy gets its name when it is whole, because a crash would leave a part of it there. */
  async #copy(from: string, path: string): Promise<void> {
    const draft = this.drafts.newPath();
    await copyWhole(this.#disk, from, draft);
    await this.#disk.rename(draft, path);
  }

  async #noted(path: string): Promise<FileNote | undefined> {
    const file = await this.#disk.open(path, 'read').catch(ifMissing);
    if (file === undefined) return undefined;
    try {
      return await noteOf(this.#disk, path, file);
    } finally {
      await file.close();
    }
  }

  async #hasFiles(folder: string): Promise<boolean> {
    for await (const _ of walkKeys(this.#disk, folder, { prefix: '' })) return true;
    return false;
  }

  #bucketDir(bucket: string): string {
    if (!BUCKET_NAME.test(bucket)) throw noBucket(bucket);
    return `${this.#folder}/${bucket}`;
  }

  #path(bucket: string, key: string): string {
    const folder = this.#bucketDir(bucket);
    if (!isName(bucket, key)) {
      const range = `1 to ${BUCKET_KEY_BYTES_MAX}`;
      throw new BucketError('refused', `A key of a bucket must have ${range} bytes.`);
    }
    return `${folder}/${pathOfKey(key)}`;
  }
}

function isName(bucket: string, key: string): boolean {
  return BUCKET_NAME.test(bucket) && key !== '' && Buffer.byteLength(key) <= BUCKET_KEY_BYTES_MAX;
}

function noBucket(bucket: string): BucketError {
  return new BucketError('no-bucket', `There is no bucket '${bucket}'.`);
}
