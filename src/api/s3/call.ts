/** The input and output types of an S3 operation. */
import type { Caller } from '../../base/caller.ts';
import type { DirectoryBuckets, FileHeaders } from '../../substrate/buckets/api.ts';
import type { Uploads } from './open-uploads.ts';
import type { ReceivedBody } from './received-body.ts';
import { S3Error } from './s3-error.ts';
import type { Target } from './target.ts';

export interface S3Call extends Target {
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body: ReceivedBody;
  readonly buckets: DirectoryBuckets;
  readonly uploads: Uploads;
  /** The caller, whose account is reported as the owner of everything. */
  readonly caller: Caller;
  readonly region: string;
}

export interface S3Response {
  /** 200 when absent. */
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** XML, or the content of a file. */
  readonly body?: string | AsyncIterable<Uint8Array>;
  /** Call once the body has been sent, or sending has failed. */
  readonly release?: () => Promise<void>;
}

/** In parameter and header names, `*` matches any suffix. */
export interface S3Operation {
  readonly name: string;
  /** The policy action, if it differs from the operation's name. */
  readonly action?: string;
  /** The method and target, then the parameter or header that distinguishes the operation. */
  readonly form: readonly [
    method: string,
    level: 'service' | 'bucket' | 'object',
    parameter?: string,
  ];
  readonly run: (call: S3Call) => Promise<S3Response>;
  readonly query?: readonly string[];
  readonly headers?: readonly string[];
}

/** Headers that are stored with a file, and come back with it. */
const STORED = new Set([
  'cache-control',
  'content-disposition',
  'content-encoding',
  'content-language',
  'content-type',
  'expires',
]);
const METADATA_PREFIX = 'x-amz-meta-';

export function storedHeaders(headers: S3Call['headers']): FileHeaders {
  const stored: Record<string, string> = {};
  for (const [name, value] of Object.entries(headers)) {
    if (value === undefined) continue;
    if (name === 'content-encoding') {
      // Clients list the chunk encoding there, which has been removed.
      const own = value.split(',').map((each) => each.trim());
      const rest = own.filter((each) => each !== '' && each !== 'aws-chunked');
      if (rest.length > 0) stored[name] = rest.join(', ');
    } else if (STORED.has(name) || name.startsWith(METADATA_PREFIX)) stored[name] = value;
  }
  return stored;
}

/** Parses a count parameter, limited to `most`. */
export function countIn(
  query: URLSearchParams,
  name: string,
  most: number,
  ifNone: number = most,
): number {
  const count = Number(query.get(name) || ifNone);
  if (Number.isInteger(count) && count >= 0) return Math.min(count, most);
  throw new S3Error('InvalidArgument', `Provided ${name} not an integer or within integer range`);
}

export function quoted(etag: string): string {
  return `"${etag}"`;
}

export function isoTime(ms: number): string {
  return new Date(ms).toISOString();
}
