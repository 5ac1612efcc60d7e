/**
 * Reads and receives the objects of a moving account, and the files in its buckets. The chunks of a
 * file wait in the object store, because in a cluster each may reach another member.
 */
import { buffer } from 'node:stream/consumers';
import type { TableId } from '../../base/brand.ts';
import { ServiceError } from '../../base/errors.ts';
import { RESTORE_CHUNK_BYTES } from '../../base/limits/backup.ts';
import { createWhole, type Disk } from '../../host/files/disk.ts';
import { asideKeyOf, fileChecksum, type MagneticStore, prefixesOf } from '../../magnetic/api.ts';
import type { BucketsOf, DirectoryBucketsOf } from '../../substrate/buckets/api.ts';
import type { RangedObjects } from '../../substrate/objects/api.ts';
import type { BucketKey, FileChunk, UserFile, UserFiles } from '../cell-api.ts';
import { checkFileCount } from './account-image.ts';

export interface AccountFilesDeps {
  readonly objects: RangedObjects;
  readonly magnetic: MagneticStore;
  readonly disk: Disk;
  readonly unfencedBuckets: BucketsOf;
  readonly ownBuckets: DirectoryBucketsOf | undefined;
}

const NOTHING = new Uint8Array(0);

export class AccountFiles {
  readonly #deps: AccountFilesDeps;
  readonly #accountId: string;

  constructor(deps: AccountFilesDeps, accountId: string) {
    this.#deps = deps;
    this.#accountId = accountId;
  }

  /** Buckets in a store belong to no cell, and are not listed. */
  async userFiles(): Promise<UserFiles> {
    const own = this.#deps.ownBuckets?.(this.#accountId);
    const files: UserFile[] = [];
    if (own === undefined) return { buckets: [], files };
    const buckets = (await own.buckets()).map(({ name }) => name);
    for (const bucket of buckets) {
      for await (const key of own.keys(bucket, { prefix: '' })) {
        const file = await own.openFile(bucket, key);
        await file?.close();
        if (file === undefined) continue;
        const { bytes, etag, headers, modifiedMs } = file;
        checkFileCount(files.push({ bucket, key, bytes, etag, headers, modifiedMs }));
      }
    }
    return { buckets, files };
  }

  async objectKeys(tables: readonly TableId[]): Promise<readonly string[]> {
    const keys: string[] = [];
    for (const prefix of tables.flatMap((id) => prefixesOf(id)))
      for await (const key of this.#deps.objects.list(prefix)) keys.push(key);
    return keys;
  }

  async read(file: FileChunk['file'], from: number): Promise<Uint8Array> {
    const { objects, ownBuckets } = this.#deps;
    const bytes = Math.min(RESTORE_CHUNK_BYTES, file.bytes - from);
    if (!('bucket' in file)) {
      const get = (key: string) => objects.getRange(key, from, bytes);
      return (await get(file.key)) ?? (await get(asideKeyOf(file.key))) ?? NOTHING;
    }
    const open = await ownBuckets?.(this.#accountId).openFile(file.bucket, file.key);
    try {
      return open?.etag === file.etag
        ? await buffer(open.read({ from, until: from + bytes }))
        : NOTHING;
    } finally {
      await open?.close();
    }
  }

  async write({ file, upload, offset, crc32 }: FileChunk, last: Uint8Array): Promise<void> {
    const { objects, magnetic, disk } = this.#deps;
    const keyAt = (at: number) => `${this.#chunks}${upload}-${at}.chunk`;
    // The store may keep the bytes, but their memory is reused after the response.
    if (crc32 === undefined)
      return void (await objects.putIfAbsent(keyAt(offset), Buffer.from(last)));
    const path = magnetic.newStagingPath();
    try {
      await createWhole(disk, path, async (whole) => {
        for (let at = 0; at <= offset; at += RESTORE_CHUNK_BYTES)
          await whole.write(
            [at === offset ? last : ((await objects.get(keyAt(at))) ?? NOTHING)],
            at,
          );
      });
      const found = await fileChecksum(disk, path);
      if (found.bytes !== file.bytes || found.crc32 !== crc32)
        throw new ServiceError('ConflictException', `${file.key} does not match its checksum`);
      await ('bucket' in file ? this.#putUserFile(file, path) : magnetic.adopt(file.key, path));
    } finally {
      await magnetic.discard(path);
    }
    for (let at = 0; at < offset; at += RESTORE_CHUNK_BYTES) await objects.delete(keyAt(at));
  }

  async tidy(buckets: readonly string[], deleted: readonly BucketKey[]): Promise<void> {
    const { unfencedBuckets, ownBuckets } = this.#deps;
    for (const { bucket, key } of deleted)
      await unfencedBuckets(this.#accountId).delete(bucket, key);
    const own = ownBuckets?.(this.#accountId);
    if (own === undefined) return;
    for (const { name } of await own.buckets()) if (!buckets.includes(name)) await own.remove(name);
    for (const name of buckets) await own.create(name);
  }

  async dropChunks(): Promise<void> {
    const { objects } = this.#deps;
    for await (const key of objects.list(this.#chunks)) await objects.delete(key);
  }

  /** No table has the id 0, so garbage collection takes forgotten chunks for orphans. */
  get #chunks(): string {
    return `tiles/0/${this.#accountId}-`;
  }

  async #putUserFile(file: UserFile, path: string): Promise<void> {
    const { unfencedBuckets, ownBuckets } = this.#deps;
    const own = ownBuckets?.(this.#accountId);
    if (own === undefined)
      return await unfencedBuckets(this.#accountId).putFile(file.bucket, file.key, path);
    const staged = { ...(await own.staging.ofFile(path)), etag: file.etag };
    await own.place(staged, { ...file, originalMs: file.modifiedMs });
  }
}
