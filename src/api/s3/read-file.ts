/** GetObject and HeadObject, with ranges and conditions, and GetObjectAttributes. */
import type { ByteRange, DirectoryBuckets, OpenFile } from '../../substrate/buckets/api.ts';
import { quoted, type S3Call, type S3Response } from './call.ts';
import { checksumHeaders, checksumMembers, isChecksumHeader } from './checksums.ts';
import { isSameFile, isWanted } from './conditions.ts';
import { S3Error } from './s3-error.ts';
import { type XmlMembers, xmlOf } from './xml.ts';

/** Response headers that a `response-…` query parameter overrides. */
export const REPLACEABLE = [
  'cache-control',
  'content-disposition',
  'content-encoding',
  'content-language',
  'content-type',
  'expires',
];

/** The parts of a call and of the buckets that a read needs. */
/** The characters that HTTP allows in the value of a header. */
const HEADER_VALUE = /^[\t\x20-\x7e\x80-\xff]*$/;

export interface ReadCall extends Pick<S3Call, 'bucket' | 'key' | 'query' | 'headers'> {
  readonly buckets: Pick<DirectoryBuckets, 'openFile' | 'has'>;
}

export async function getObject(call: ReadCall): Promise<S3Response> {
  const file = await openFile(call);
  const release = () => file.close();
  try {
    const response = responseOf(call, file);
    const { range, ...rest } = response;
    if (response.status === 304) {
      await release();
      return rest;
    }
    return { ...rest, body: file.read(range), release };
  } catch (error) {
    await release();
    throw error;
  }
}

export async function headObject(call: ReadCall): Promise<S3Response> {
  const file = await openFile(call);
  await file.close();
  const { status, headers } = responseOf(call, file);
  return { status, headers };
}

async function openFile({ buckets, bucket, key, query }: ReadCall): Promise<OpenFile> {
  const part = query.get('partNumber');
  if (part !== null && part !== '1') {
    throw new S3Error('InvalidRange', 'The requested partnumber is not satisfiable');
  }
  const file = await buckets.openFile(bucket, key);
  if (file !== undefined) return file;
  if (!(await buckets.has(bucket))) {
    throw new S3Error('NoSuchBucket', 'The specified bucket does not exist');
  }
  throw new S3Error('NoSuchKey', 'The specified key does not exist.');
}

function responseOf(
  { headers, query }: ReadCall,
  file: OpenFile,
): { readonly status: number; readonly headers: Record<string, string>; range?: ByteRange } {
  const reported: Record<string, string> = {
    etag: quoted(file.etag),
    'last-modified': new Date(file.modifiedMs).toUTCString(),
    'accept-ranges': 'bytes',
  };
  if (!isWanted(headers, file)) return { status: 304, headers: reported };
  const requested = isSameFile(headers['if-range'], file) ? headers['range'] : undefined;
  const range = rangeOf(requested, file.bytes);
  const wantsChecksum = headers['x-amz-checksum-mode']?.toUpperCase() === 'ENABLED' && !range;
  reported['content-type'] = 'binary/octet-stream';
  for (const [name, value] of Object.entries(file.headers)) {
    if (!isChecksumHeader(name)) reported[name] = value;
    else if (wantsChecksum) Object.assign(reported, checksumHeaders(name, value));
  }
  for (const name of REPLACEABLE) {
    const replaced = query.get(`response-${name}`);
    if (replaced === null) continue;
    if (!HEADER_VALUE.test(replaced)) {
      throw new S3Error('InvalidArgument', 'Header value cannot be represented using ISO-8859-1.');
    }
    reported[name] = replaced;
  }
  const { from, until } = range ?? { from: 0, until: file.bytes };
  reported['content-length'] = String(until - from);
  if (range === undefined) return { status: 200, headers: reported };
  reported['content-range'] = `bytes ${from}-${until - 1}/${file.bytes}`;
  return { status: 206, headers: reported, range };
}

/** GetObjectAttributes: those that the request names. */
export async function getAttributes(call: S3Call): Promise<S3Response> {
  const file = await openFile(call);
  await file.close();
  const requested = call.headers['x-amz-object-attributes']?.split(',').map((name) => name.trim());
  const [checksum] = Object.entries(file.headers).filter(([name]) => isChecksumHeader(name));
  const all: XmlMembers = {
    ETag: file.etag,
    Checksum: checksum && checksumMembers(...checksum),
    StorageClass: 'STANDARD',
    ObjectSize: file.bytes,
  };
  const members = Object.entries(all).filter(([name]) => requested?.includes(name));
  return {
    headers: { 'last-modified': new Date(file.modifiedMs).toUTCString() },
    body: xmlOf('GetObjectAttributesResponse', Object.fromEntries(members)),
  };
}

/** Undefined for the whole file, and for ranges that S3 does not support. */
function rangeOf(header: string | undefined, bytes: number): ByteRange | undefined {
  const [, first = '', last = ''] = /^bytes=(\d*)-(\d*)$/.exec(header?.trim() ?? '') ?? [];
  if (first === '' && last === '') return undefined;
  const from = first === '' ? Math.max(0, bytes - Number(last)) : Number(first);
  const until = first === '' || last === '' ? bytes : Math.min(bytes, Number(last) + 1);
  if (from < until) return { from, until };
  throw new S3Error('InvalidRange', 'The requested range is not satisfiable', {
    'content-range': `bytes */${bytes}`,
  });
}
