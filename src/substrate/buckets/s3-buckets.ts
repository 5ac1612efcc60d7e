/**
 * Buckets in an external S3-compatible store, which users access directly.
 *
 * Every upload carries its MD5, so the store rejects data corrupted in transit. An interrupted read
 * resumes at its offset, provided that the file has not changed.
 */
import { createHash } from 'node:crypto';
import { GetObjectCommand, ListObjectsV2Command, PutObjectCommand } from '@aws-sdk/client-s3';
import { BUCKET_READ_TRIES_MAX } from '../../base/limits/buckets.ts';
import { OBJECT_PART_BYTES } from '../../base/limits/substrate.ts';
import type { Disk } from '../../host/files/disk.ts';
import { type Random, randomHex } from '../../host/random.ts';
import type { Timers } from '../../host/timers.ts';
import {
  continuationOf,
  errorStatusOf,
  isTransient,
  type S3Access,
  type S3Location,
  S3Requests,
} from '../objects/s3-requests.ts';
import { type EncryptionMembers, uploadInParts } from '../objects/upload-in-parts.ts';
import {
  BucketError,
  type BucketErrorKind,
  type BucketFile,
  type Buckets,
  type ByteRange,
  type Encryption,
  encryptionOptionOf,
  FileChangedError,
  NoEncryptionError,
} from './buckets.ts';

export interface S3BucketsOptions {
  readonly access: S3Access;
  readonly disk: Disk;
  readonly random: Random;
  readonly timers: Timers;
}

const PRECONDITION_FAILED = 412;
const NOT_IMPLEMENTED = 501;
const MARK_BYTES = 12;

export class S3Buckets implements Buckets {
  readonly #options: S3BucketsOptions;
  readonly #requests: S3Requests;

  constructor(options: S3BucketsOptions) {
    this.#options = options;
    this.#requests = new S3Requests(options.access, options.timers);
  }

  async find(bucket: string, key: string): Promise<BucketFile | undefined> {
    const found = await this.#head({ Bucket: bucket, Key: key });
    if (found === undefined) return undefined;
    const { ContentLength: bytes = 0, ETag, LastModified } = found;
    return { key, bytes, etag: unquote(ETag), modifiedMs: LastModified?.getTime() ?? 0 };
  }

  async *list(bucket: string, prefix: string): AsyncGenerator<BucketFile> {
    let from: string | undefined;
    do {
      // Keys are URL-encoded because XML cannot represent every character.
      const command = new ListObjectsV2Command({
        Bucket: bucket,
        Prefix: prefix,
        ContinuationToken: from,
        EncodingType: 'url',
      });
      const response = await this.#try(bucket, () => this.#requests.client.send(command));
      for (const { Key = '', Size: bytes = 0, ETag, LastModified } of response.Contents ?? []) {
        const key = decodeURIComponent(Key.replaceAll('+', '%20'));
        yield { key, bytes, etag: unquote(ETag), modifiedMs: LastModified?.getTime() ?? 0 };
      }
      from = continuationOf(response);
    } while (from !== undefined);
  }

  /**
   * Asks once whether the store has the bucket, with the permission to list `prefix`. Resolves with
   * false also if the server at this address has no buckets at all.
   */
  async hasBucket(bucket: string, prefix: string): Promise<boolean> {
    try {
      const command = new ListObjectsV2Command({ Bucket: bucket, Prefix: prefix, MaxKeys: 1 });
      await this.#requests.client.send(command);
      return true;
    } catch (error) {
      if (['NoSuchBucket', 'NotImplemented'].includes((error as Error).name)) return false;
      throw failure(bucket, error);
    }
  }

  async *read(
    bucket: string,
    key: string,
    range?: ByteRange,
    version?: string,
  ): AsyncGenerator<Uint8Array> {
    let at = range?.from ?? 0;
    let etag = version ? `"${version}"` : undefined;
    if (range !== undefined && range.from >= range.until) return;
    for (let tries = 1; ; tries++) {
      const command = new GetObjectCommand({
        Bucket: bucket,
        Key: key,
        ...((range || at > 0) && { Range: `bytes=${at}-${range ? range.until - 1 : ''}` }),
        ...(etag !== undefined && { IfMatch: etag }),
      });
      const { Body, ETag } = await this.#requests
        .try(() => this.#requests.client.send(command))
        .catch((error: unknown) => {
          const isChanged = errorStatusOf(error) === PRECONDITION_FAILED;
          throw isChanged ? new FileChangedError(bucket, key) : failure(bucket, error);
        });
      etag = ETag;
      try {
        for await (const chunk of Body as AsyncIterable<Uint8Array>) {
          at += chunk.length;
          tries = 1;
          yield chunk;
        }
        return;
      } catch (error) {
        if (tries >= BUCKET_READ_TRIES_MAX || !isTransient(error)) throw failure(bucket, error);
      }
    }
  }

  async put(bucket: string, key: string, body: Uint8Array, encryption?: Encryption): Promise<void> {
    const command = new PutObjectCommand({
      Bucket: bucket,
      Key: key,
      Body: body,
      ContentMD5: createHash('md5').update(body).digest('base64'),
      ...membersOf(encryption),
    });
    try {
      await this.#requests.try(() => this.#requests.client.send(command));
    } catch (error) {
      throw putFailure(bucket, error, encryption);
    }
  }

  async putFile(bucket: string, key: string, path: string, encryption?: Encryption): Promise<void> {
    const { disk, random } = this.#options;
    const file = await disk.open(path, 'read');
    try {
      const bytes = await file.size();
      if (bytes <= OBJECT_PART_BYTES) {
        const body = new Uint8Array(bytes);
        await file.read(body, 0);
        return await this.put(bucket, key, body, encryption);
      }
      const target = { bucket, name: key, mark: randomHex(random, MARK_BYTES) };
      const isOurs = async () => {
        const found = await this.#head({ Bucket: bucket, Key: key });
        return found?.Metadata?.['mark'] === target.mark;
      };
      await uploadInParts({
        requests: this.#requests,
        target,
        file,
        bytes,
        isOurs,
        encryption: membersOf(encryption),
      });
    } catch (error) {
      throw putFailure(bucket, error, encryption);
    } finally {
      await file.close();
    }
  }

  async delete(bucket: string, key: string): Promise<void> {
    await this.#requests.delete({ Bucket: bucket, Key: key }).catch((error: unknown) => {
      throw failure(bucket, error);
    });
  }

  /** Closes the connections. */
  close(): void {
    this.#requests.close();
  }

  async #head(target: S3Location) {
    return await this.#requests.head(target).catch((error: unknown) => {
      throw failure(target.Bucket, error);
    });
  }

  async #try<T>(bucket: string, attempt: () => Promise<T>): Promise<T> {
    try {
      return await this.#requests.try(attempt);
    } catch (error) {
      throw failure(bucket, error);
    }
  }
}

/** Strips the quotation marks from an ETag. */
function unquote(etag: string | undefined): string {
  return (etag ?? '').replaceAll('"', '');
}

function membersOf(encryption: Encryption | undefined): EncryptionMembers {
  const option = encryptionOptionOf(encryption);
  if (option === undefined) return {};
  if (option === 'SSE_S3') return { ServerSideEncryption: 'AES256' };
  return { ServerSideEncryption: 'aws:kms', SSEKMSKeyId: encryption?.kmsKeyId };
}

function putFailure(bucket: string, error: unknown, encryption: Encryption | undefined): unknown {
  const option = encryptionOptionOf(encryption);
  if (option === undefined || error instanceof BucketError) return failure(bucket, error);
  if (errorStatusOf(error) === NOT_IMPLEMENTED) return new NoEncryptionError(bucket);
  const failed = failure(bucket, error);
  if (!(failed instanceof BucketError) || failed.kind !== 'refused') return failed;
  const advice = `The request asked for ${option}; without encryption options, the bucket's default applies.`;
  return new BucketError('refused', `${failed.message} (${advice})`);
}

function failure(bucket: string, error: unknown): unknown {
  if (error instanceof BucketError || !(error instanceof Error)) return error;
  const { name, message } = error;
  const text = `The S3 store of the bucket '${bucket}' answers: ${name}: ${message}`;
  return new BucketError(kindOf(error), text);
}

function kindOf(error: Error): BucketErrorKind {
  if (error.name === 'NoSuchBucket') return 'no-bucket';
  if (error.name === 'NoSuchKey') return 'no-file';
  const isPermanent = errorStatusOf(error) !== undefined && !isTransient(error);
  return isPermanent ? 'refused' : 'unavailable';
}
