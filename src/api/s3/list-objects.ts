/**
 * ListObjects, ListObjectsV2 and ListObjectVersions: paginated key listings. With a delimiter, keys
 * that contain it are rolled up into common prefixes, like directories.
 */
import { BUCKET_FILES_AT_ONCE_MAX, BUCKET_KEYS_LISTED_MAX } from '../../base/limits/buckets.ts';
import type { BucketFile, DirectoryBuckets } from '../../substrate/buckets/api.ts';
import { countIn, isoTime, quoted, type S3Call, type S3Response } from './call.ts';
import { S3Error } from './s3-error.ts';
import { xmlOf } from './xml.ts';

interface Requested {
  readonly bucket: string;
  readonly prefix: string;
  readonly delimiter: string;
  /** The page starts after this key. */
  readonly after: string;
  readonly keysMax: number;
}

interface Page {
  readonly keys: readonly string[];
  readonly commonPrefixes: readonly string[];
  /** The marker after which the next page starts; undefined on the last page. */
  readonly next: string | undefined;
}

/** A prefix followed by this character sorts after every key with that prefix. */
const LAST = '\u{10FFFF}';

export async function listObjectsV2(call: S3Call): Promise<S3Response> {
  const { query } = call;
  const token = query.get('continuation-token');
  const startAfter = query.get('start-after');
  const requested = requestedOf(call, token === null ? (startAfter ?? '') : keyOf(token));
  const { members, page } = await listed(call, requested);
  return {
    body: xmlOf('ListBucketResult', {
      ...members,
      KeyCount: page.keys.length + page.commonPrefixes.length,
      StartAfter: startAfter === null ? undefined : textOf(query, startAfter),
      ContinuationToken: token ?? undefined,
      NextContinuationToken: page.next && Buffer.from(page.next).toString('base64url'),
    }),
  };
}

export async function listObjects(call: S3Call): Promise<S3Response> {
  const { query } = call;
  const marker = query.get('marker') ?? '';
  const { members, page } = await listed(call, requestedOf(call, behindMarker(query, marker)));
  return {
    body: xmlOf('ListBucketResult', {
      ...members,
      Marker: textOf(query, marker),
      NextMarker: nextMarker(query, page.next),
    }),
  };
}

/** Every file has one version, the latest, whose id is `null` in S3. */
export async function listVersions(call: S3Call): Promise<S3Response> {
  const { query } = call;
  const marker = query.get('key-marker') ?? '';
  const requested = requestedOf(call, behindMarker(query, marker));
  const { members, page } = await listed(call, requested);
  const { Contents, ...rest } = members;
  return {
    body: xmlOf('ListVersionsResult', {
      ...rest,
      KeyMarker: textOf(query, marker),
      VersionIdMarker: query.get('version-id-marker') ?? '',
      NextKeyMarker: nextMarker(query, page.next),
      NextVersionIdMarker: page.next && 'null',
      Version: Contents.map((file) => ({ ...file, VersionId: 'null', IsLatest: true })),
    }),
  };
}

/** The key after which a page starts. A marker may be a common prefix of the previous page. */
export function behindMarker(query: URLSearchParams, marker: string): string {
  const [prefix, delimiter] = [query.get('prefix') ?? '', query.get('delimiter') || undefined];
  const isWithin = marker.startsWith(prefix) && marker.length > prefix.length;
  const isCommon = isWithin && delimiter !== undefined && marker.endsWith(delimiter);
  return isCommon ? marker + LAST : marker;
}

function nextMarker(query: URLSearchParams, next: string | undefined): string | undefined {
  return next && textOf(query, next.endsWith(LAST) ? next.slice(0, -LAST.length) : next);
}

function requestedOf({ bucket, query }: S3Call, after: string): Requested {
  return {
    bucket,
    prefix: query.get('prefix') ?? '',
    delimiter: query.get('delimiter') ?? '',
    after,
    keysMax: countIn(query, 'max-keys', BUCKET_KEYS_LISTED_MAX),
  };
}

/** The response fields that both operations share. */
async function listed(call: S3Call, requested: Requested) {
  const { buckets, query, caller } = call;
  const page = await pageOf(buckets, requested);
  const isOwned = !query.has('list-type') || query.get('fetch-owner') === 'true';
  const Owner = isOwned ? { ID: caller.accountId, DisplayName: caller.accountId } : undefined;
  const files = await filesOf(buckets, requested.bucket, page.keys);
  const members = {
    Name: requested.bucket,
    Prefix: textOf(query, requested.prefix),
    Delimiter: requested.delimiter === '' ? undefined : textOf(query, requested.delimiter),
    MaxKeys: requested.keysMax,
    EncodingType: query.get('encoding-type') ?? undefined,
    IsTruncated: page.next !== undefined,
    Contents: files.map(({ key, etag, bytes, modifiedMs }) => ({
      Key: textOf(query, key),
      LastModified: isoTime(modifiedMs),
      ETag: quoted(etag),
      Size: bytes,
      StorageClass: 'STANDARD',
      Owner,
    })),
    CommonPrefixes: page.commonPrefixes.map((prefix) => ({ Prefix: textOf(query, prefix) })),
  };
  return { members, page };
}

async function pageOf(buckets: DirectoryBuckets, requested: Requested): Promise<Page> {
  const { bucket, prefix, delimiter, keysMax } = requested;
  const keys: string[] = [];
  const commonPrefixes: string[] = [];
  let after = requested.after;
  let hasMore = keysMax > 0;
  while (hasMore) {
    hasMore = false;
    for await (const key of buckets.keys(bucket, { prefix, after })) {
      if (keys.length + commonPrefixes.length === keysMax) {
        return { keys, commonPrefixes, next: after };
      }
      const end = delimiter === '' ? -1 : key.indexOf(delimiter, prefix.length);
      if (end < 0) {
        keys.push(key);
        after = key;
      } else {
        const common = key.slice(0, end + delimiter.length);
        commonPrefixes.push(common);
        // Restart the listing after all keys with this prefix.
        after = common + LAST;
        hasMore = true;
        break;
      }
    }
  }
  if (keysMax === 0) await buckets.requireBucket(bucket);
  return { keys, commonPrefixes, next: undefined };
}

/** Leaves out files that have been deleted since they were listed. */
async function filesOf(
  buckets: DirectoryBuckets,
  bucket: string,
  keys: readonly string[],
): Promise<readonly BucketFile[]> {
  const files: BucketFile[] = [];
  for (let at = 0; at < keys.length; at += BUCKET_FILES_AT_ONCE_MAX) {
    const some = keys.slice(at, at + BUCKET_FILES_AT_ONCE_MAX);
    const found = await Promise.all(some.map((key) => buckets.find(bucket, key)));
    files.push(...found.filter((file) => file !== undefined));
  }
  return files;
}

function keyOf(token: string): string {
  const key = Buffer.from(token, 'base64url').toString();
  if (key !== '') return key;
  throw new S3Error('InvalidArgument', 'The continuation token provided is incorrect');
}

/** Clients can request URL-encoded strings, because XML cannot represent every character. */
export function textOf(query: URLSearchParams, text: string): string {
  if (query.get('encoding-type') !== 'url') return text;
  return text.split('/').map(encodeURIComponent).join('/');
}
