/** PutObject, CopyObject, DeleteObject and DeleteObjects. */
import { BUCKET_KEYS_LISTED_MAX } from '../../base/limits/buckets.ts';
import { REQUEST_BODY_BYTES_MAX } from '../../base/limits/requests.ts';
import type { FileHeaders, OpenFile } from '../../substrate/buckets/api.ts';
import { isoTime, quoted, type S3Call, type S3Response, storedHeaders } from './call.ts';
import { checksumMembers, isChecksumHeader, isComposite } from './checksums.ts';
import { admitChange, isWanted } from './conditions.ts';
import { requireVersion } from './request-rule.ts';
import { S3Error, s3ErrorOf } from './s3-error.ts';
import { decoded } from './target.ts';
import { listOf, readXml, type XmlMembers, xmlOf } from './xml.ts';

export async function putObject(call: S3Call): Promise<S3Response> {
  const { buckets, bucket, key, headers, body } = call;
  await buckets.requireBucket(bucket);
  const staged = await buckets.staging.of(body.read());
  const { checksums } = body;
  const { etag } = await buckets.place(staged, {
    bucket,
    key,
    headers: { ...storedHeaders(headers), ...checksums },
    admit: (present) => admitChange(headers, present),
  });
  return { headers: { etag: quoted(etag), ...checksums } };
}

export async function copyObject(call: S3Call): Promise<S3Response> {
  const { buckets, bucket, key, headers, body } = call;
  await buckets.requireBucket(bucket);
  const source = await openSource(call);
  try {
    const staged = await buckets.staging.of(body.copied(source.read()));
    const { etag, modifiedMs } = await buckets.place(staged, {
      bucket,
      key,
      headers: headersOfCopy(call, source),
      admit: (present) => admitChange(headers, present),
    });
    const checksums = Object.entries(body.checksums).map((each) => checksumMembers(...each));
    const members = { LastModified: isoTime(modifiedMs), ETag: quoted(etag) };
    return { body: xmlOf('CopyObjectResult', Object.assign(members, ...checksums)) };
  } finally {
    await source.close();
  }
}

function headersOfCopy({ headers, body }: S3Call, source: OpenFile): FileHeaders {
  const replaces = headers['x-amz-metadata-directive']?.toUpperCase() === 'REPLACE';
  const hasNew = Object.keys(body.checksums).length > 0;
  // A multipart checksum does not apply to a single-part copy.
  const isKept = ([name, value]: readonly [string, string]) =>
    isChecksumHeader(name) ? !hasNew && !isComposite(value) : !replaces;
  const kept = Object.fromEntries(Object.entries(source.headers).filter(isKept));
  return { ...kept, ...(replaces && storedHeaders(headers)), ...body.checksums };
}

/** Opens the request's copy source. */
export async function openSource({ buckets, headers, caller }: S3Call): Promise<OpenFile> {
  const [path = '', version = ''] = (headers['x-amz-copy-source'] ?? '').split('?');
  const [, bucket = '', key = ''] = /^\/?([^/]+)\/(.+)$/s.exec(decoded(path)) ?? [];
  if (key === '') {
    throw new S3Error('InvalidArgument', 'Copy Source must mention the source bucket and key');
  }
  caller.require('s3:GetObject', `${bucket}/${key}`);
  requireVersion(new URLSearchParams(version).get('versionId'));
  const source = await buckets.openFile(bucket, key);
  if (source === undefined) {
    throw new S3Error('NoSuchKey', 'The specified key does not exist.');
  }
  const conditions = Object.entries(headers)
    .filter(([name]) => name.startsWith('x-amz-copy-source-if-'))
    .map(([name, value]) => [name.slice('x-amz-copy-source-'.length), value] as const);
  try {
    if (isWanted(Object.fromEntries(conditions), source)) return source;
    throw new S3Error('PreconditionFailed', 'The file to copy is not the one expected.');
  } catch (error) {
    await source.close();
    throw error;
  }
}

export async function deleteObject({ buckets, bucket, key, headers }: S3Call): Promise<S3Response> {
  await buckets.requireBucket(bucket);
  await buckets.delete(bucket, key, (present) => admitChange(headers, present));
  return { status: 204 };
}

export async function deleteObjects(call: S3Call): Promise<S3Response> {
  const { buckets, bucket, headers, body, caller } = call;
  // A page of another site can make a browser send a form, but not these headers.
  const isMeant = /^(content-md5|x-amz-content-sha256|x-amz-(sdk-)?checksum-.*)$/;
  if (!Object.keys(headers).some((name) => isMeant.test(name))) {
    const message = 'Missing required header for this request: Content-MD5 OR x-amz-checksum-*';
    throw new S3Error('InvalidRequest', message);
  }
  const request = readXml(await body.whole(REQUEST_BODY_BYTES_MAX), 'Delete');
  const files = listOf(request['Object']).map(fileToDelete);
  if (files.length === 0 || files.length > BUCKET_KEYS_LISTED_MAX) {
    const message = `A request deletes 1 to ${BUCKET_KEYS_LISTED_MAX} files.`;
    throw new S3Error('MalformedXML', message);
  }
  const Deleted: XmlMembers[] = [];
  const refused: XmlMembers[] = [];
  for (const { Key, VersionId, conditions } of files) {
    try {
      caller.require('s3:DeleteObject', `${bucket}/${Key}`);
      requireVersion(VersionId);
      await buckets.requireBucket(bucket);
      await buckets.delete(bucket, Key, (present) => admitChange(conditions, present));
      Deleted.push({ Key, VersionId });
    } catch (error) {
      const known = s3ErrorOf(error);
      if (known === undefined || known.code === 'NoSuchBucket') throw error;
      refused.push({ Key, VersionId, Code: known.code, Message: known.message });
    }
  }
  const reported = request['Quiet'] === 'true' ? [] : Deleted;
  return { body: xmlOf('DeleteResult', { Deleted: reported, Error: refused }) };
}

/** Per-file conditions in a list are named like the headers of a single-file request. */
const CONDITIONS: Readonly<Record<string, string>> = {
  ETag: 'if-match',
  LastModifiedTime: 'x-amz-if-match-last-modified-time',
  Size: 'x-amz-if-match-size',
};

function fileToDelete({ Key, VersionId, ...others }: Readonly<Record<string, unknown>>) {
  const conditions = Object.entries(others).map(([name, value]) => {
    const condition = CONDITIONS[name];
    if (condition !== undefined) return [condition, String(value)] as const;
    throw new S3Error('MalformedXML', `A file to delete has no ${name}.`);
  });
  return {
    Key: String(Key ?? ''),
    VersionId: VersionId === undefined ? undefined : String(VersionId),
    conditions: Object.fromEntries(conditions),
  };
}
