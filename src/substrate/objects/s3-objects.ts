/**
 * Objects in a bucket of an S3-compatible store. The key `a/b.parquet` is `<prefix>/a/b.parquet`,
 * so several cells can share a bucket:
 *
 *   small   conditional PUT, which fails if the key exists
 *   large   HEAD ─ multipart upload ─ complete
 *
 * Every upload carries its MD5, so the store rejects data corrupted in transit. Downloads are not
 * verified here, because everything Tessera reads has its own checksum.
 *
 * Every put stores a random token (`mark`) in the object's metadata. If the object was stored but
 * the response was lost, the retry recognizes it by that token.
 *
 * If the store lacks conditional puts, the key is checked with a HEAD first. Two concurrent puts of
 * one key would then both succeed, but keys are unique, so this does not occur.
 */
import { createHash } from 'node:crypto';
import {
  CopyObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
} from '@aws-sdk/client-s3';
import { OBJECT_PART_BYTES } from '../../base/limits/substrate.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { type Disk, type DiskFile, readWhole, removeIfThere } from '../../host/files/disk.ts';
import { type Random, randomHex } from '../../host/random.ts';
import type { Timers } from '../../host/timers.ts';
import { checkBucketPermissions, requirePermission } from './bucket-permissions.ts';
import {
  checkObjectKey,
  type Objects,
  type PutOutcome,
  type ReplaceableObjects,
} from './objects.ts';
import {
  continuationOf,
  errorStatusOf,
  RANGE_NOT_SATISFIABLE,
  type S3Access,
  S3Requests,
  type SilenceLimits,
} from './s3-requests.ts';
import { isNoSuchKey } from './s3-responses.ts';
import { type PutTarget, uploadInParts } from './upload-in-parts.ts';

export interface S3ObjectsOptions {
  readonly access: S3Access;
  /** The bucket, which must exist. */
  readonly bucket: string;
  /** The prefix of all keys, without the trailing `/`: the name of the cell. */
  readonly prefix: string;
  readonly disk: Disk;
  readonly random: Random;
  readonly timers: Timers;
  readonly silence?: SilenceLimits;
  /** Whether objects are only read, so that no other permissions are needed. */
  readonly isReadOnly?: boolean;
}

const MARK_BYTES = 12;
/** Page size of a listing: the maximum in S3. Other stores may return fewer keys. */
const LISTED_MAX = 1000;
const PRECONDITION_FAILED = 412;
const NOT_IMPLEMENTED = 501;
/** The name is hidden, so it cannot be the key of an object. */
const PROBE = '.probe';
const ABSENT = 'absent';

export class S3Objects implements ReplaceableObjects {
  readonly #options: S3ObjectsOptions;
  readonly #requests: S3Requests;
  #hasConditionalPut = false;

  private constructor(options: S3ObjectsOptions) {
    this.#options = options;
    this.#requests = new S3Requests(options.access, options.timers, options.silence);
  }

  /** Throws UnusableDependency if a required permission on the bucket is missing. */
  static async open(options: S3ObjectsOptions): Promise<S3Objects> {
    checkObjectKey(options.prefix);
    const objects = new S3Objects(options);
    const { bucket } = options;
    const [requests, prefix] = [objects.#requests, objects.#name('')];
    try {
      if (options.isReadOnly) {
        await requirePermission(options, 's3:ListBucket', () => objects.list('').next());
        return objects;
      }
      await requirePermission(options, 's3:PutObject', () => objects.#testConditionalPut());
      await checkBucketPermissions({ requests, bucket, prefix, name: objects.#name(PROBE) });
    } catch (error) {
      objects.close();
      throw error;
    }
    return objects;
  }

  async putIfAbsent(key: string, body: Uint8Array): Promise<PutOutcome> {
    checkObjectKey(key);
    const target = this.#newTarget(key);
    if (this.#hasConditionalPut) return await this.#putConditionally(target, body);
    if ((await this.#markOf(target)) !== undefined) return 'present';
    await this.#put(target, body);
    return 'stored';
  }

  async putFileIfAbsent(key: string, path: string): Promise<PutOutcome> {
    checkObjectKey(key);
    const { disk } = this.#options;
    const file = await disk.open(path, 'read');
    let outcome: PutOutcome;
    try {
      outcome = await this.#putFile(key, file);
    } finally {
      await file.close();
    }
    await disk.remove(path);
    return outcome;
  }

  async replaceFile(key: string, path: string): Promise<void> {
    checkObjectKey(key);
    const { disk } = this.#options;
    const target = this.#newTarget(key);
    const file = await disk.open(path, 'read');
    try {
      const bytes = await file.size();
      if (bytes > OBJECT_PART_BYTES) await this.#putInParts(target, file, bytes);
      else await this.#put(target, await readWhole(disk, path));
    } finally {
      await file.close();
    }
    await disk.remove(path);
  }

  /** Stores reject a single copy request for more than 5 GB. */
  async copyIfAbsent(
    key: string,
    source: Objects,
    sourceKey: string,
  ): Promise<PutOutcome | undefined> {
    checkObjectKey(key);
    if (!(source instanceof S3Objects)) return undefined;
    if (source.#options.access.endpoint !== this.#options.access.endpoint) return undefined;
    const { bucket, name } = this.#newTarget(key);
    if ((await this.#markOf({ bucket, name })) !== undefined) return 'present';
    const from = `${source.#options.bucket}/${source.#name(sourceKey)}`;
    const command = new CopyObjectCommand({ Bucket: bucket, Key: name, CopySource: from });
    try {
      await this.#requests.try(() => this.#requests.client.send(command));
      return 'stored';
    } catch (error) {
      if (errorStatusOf(error) === undefined) throw error;
      return undefined;
    }
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    return await this.#get(key, collected);
  }

  async getRange(
    key: string,
    offset: number,
    bytes: number,
    signal?: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    const Range = `bytes=${offset}-${offset + bytes - 1}`;
    const range = await this.#get(key, collected, { Range, signal }).catch((error: unknown) => {
      if (errorStatusOf(error) !== RANGE_NOT_SATISFIABLE) throw error;
      return new Uint8Array(0);
    });
    // A server may ignore the header, and send the whole object.
    return range && range.length > bytes ? range.slice(offset, offset + bytes) : range;
  }

  async getFile(key: string, path: string): Promise<boolean> {
    const { disk } = this.#options;
    const written = await this.#get(key, async (chunks) => {
      await removeIfThere(disk, path);
      const file = await disk.open(path, 'create');
      try {
        let at = 0;
        for await (const chunk of chunks) {
          await file.write([chunk], at);
          at += chunk.length;
        }
        return true;
      } finally {
        await file.close();
      }
    });
    return written ?? false;
  }

  async *list(prefix: string): AsyncGenerator<string> {
    for await (const { key } of this.#listed(prefix)) yield key;
  }

  async bytesOf(prefix: string): Promise<number> {
    let sum = 0;
    for await (const { bytes } of this.#listed(prefix)) sum += bytes;
    return sum;
  }

  async *#listed(prefix: string): AsyncGenerator<{ readonly key: string; readonly bytes: number }> {
    const { bucket } = this.#options;
    const root = this.#name('');
    let from: string | undefined;
    do {
      const command = new ListObjectsV2Command({
        Bucket: bucket,
        Prefix: this.#name(prefix),
        MaxKeys: LISTED_MAX,
        ContinuationToken: from,
      });
      const response = await this.#requests.try(() => this.#requests.client.send(command));
      for (const { Key: name = '', Size: bytes = 0 } of response.Contents ?? []) {
        const key = name.slice(root.length);
        if (key !== PROBE) yield { key, bytes };
      }
      from = continuationOf(response);
    } while (from !== undefined);
  }

  async delete(key: string): Promise<void> {
    checkObjectKey(key);
    await this.#requests.delete({ Bucket: this.#options.bucket, Key: this.#name(key) });
  }

  localPath(_key: string): undefined {
    return undefined;
  }

  /** Whether the last request got no answer from the store. */
  get isFailing(): boolean {
    return this.#requests.isFailing;
  }

  /** Resolves when the store has answered a read, whatever it has found. */
  async probe(signal: AbortSignal): Promise<void> {
    await this.getRange(ABSENT, 0, 1, signal);
  }

  /** Closes the connections. */
  close(): void {
    this.#requests.close();
  }

  async #putFile(key: string, file: DiskFile): Promise<PutOutcome> {
    const bytes = await file.size();
    if (bytes <= OBJECT_PART_BYTES) {
      const body = new Uint8Array(bytes);
      await file.read(body, 0);
      return await this.putIfAbsent(key, body);
    }
    const target = this.#newTarget(key);
    if ((await this.#markOf(target)) !== undefined) return 'present';
    await this.#putInParts(target, file, bytes);
    return 'stored';
  }

  async #putInParts(target: PutTarget, file: DiskFile, bytes: number): Promise<void> {
    const isOurs = async () => (await this.#markOf(target)) === target.mark;
    await uploadInParts({ requests: this.#requests, target, file, bytes, isOurs });
  }

  async #putConditionally(target: PutTarget, body: Uint8Array): Promise<PutOutcome> {
    try {
      await this.#put(target, body, { IfNoneMatch: '*' });
      return 'stored';
    } catch (error) {
      if (errorStatusOf(error) !== PRECONDITION_FAILED) throw error;
      const mark = await this.#markOf(target);
      if (mark === undefined) throw error;
      return mark === target.mark ? 'stored' : 'present';
    }
  }

  async #put(
    { bucket, name, mark }: PutTarget,
    body: Uint8Array,
    condition: { readonly IfNoneMatch?: '*' } = {},
  ): Promise<void> {
    const command = new PutObjectCommand({
      Bucket: bucket,
      Key: name,
      Body: body,
      ContentMD5: createHash('md5').update(body).digest('base64'),
      Metadata: { mark },
      ...condition,
    });
    await this.#requests.try(() => this.#requests.clientFor(body).send(command));
  }

  /** The mark of the object, '' if it has none, or undefined when there is no object. */
  async #markOf({ bucket, name }: Omit<PutTarget, 'mark'>): Promise<string | undefined> {
    const found = await this.#requests.head({ Bucket: bucket, Key: name });
    return found && (found.Metadata?.['mark'] ?? '');
  }

  /** If the connection fails, `read` is called again with the whole body. */
  async #get<T>(
    key: string,
    read: (chunks: AsyncIterable<Uint8Array>) => Promise<T>,
    { Range, signal }: { readonly Range?: string; readonly signal?: AbortSignal | undefined } = {},
  ): Promise<T | undefined> {
    checkObjectKey(key);
    const command = new GetObjectCommand({
      Bucket: this.#options.bucket,
      Key: this.#name(key),
      Range,
    });
    try {
      return await this.#requests.try(async () => {
        signal?.throwIfAborted();
        const { Body } = await this.#requests.client.send(
          command,
          signal && { abortSignal: signal },
        );
        return await read(Body as AsyncIterable<Uint8Array>);
      });
    } catch (error) {
      if (isNoSuchKey(error)) return undefined;
      throw error;
    }
  }

  /**
   * Tests whether the store honours conditional puts, because some ignore the condition. Leaves the
   * probe object behind.
   */
  async #testConditionalPut(): Promise<void> {
    const target = this.#newTarget(PROBE);
    try {
      await this.#put(target, new Uint8Array(0), { IfNoneMatch: '*' });
      await this.#put(target, new Uint8Array(0), { IfNoneMatch: '*' });
    } catch (error) {
      if (errorStatusOf(error) === PRECONDITION_FAILED) this.#hasConditionalPut = true;
      else if (errorStatusOf(error) === NOT_IMPLEMENTED) await this.#put(target, new Uint8Array(0));
      else throw error;
    }
  }

  #newTarget(key: string): PutTarget {
    const { bucket, random } = this.#options;
    return { bucket, name: this.#name(key), mark: randomHex(random, MARK_BYTES) };
  }

  #name(key: string): string {
    return `${this.#options.prefix}/${key}`;
  }
}

async function collected(chunks: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const body: Uint8Array[] = [];
  for await (const chunk of chunks) body.push(chunk);
  const whole = new Uint8Array(sumOf(body, ({ length }) => length));
  let filled = 0;
  for (const chunk of body) {
    whole.set(chunk, filled);
    filled += chunk.length;
  }
  return whole;
}
