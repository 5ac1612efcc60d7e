/**
 * Ensures that every option in a request is either honoured or rejected by name. An option that the
 * operation does not support (operations.ts) could affect what is stored, deleted or returned, so
 * none may be silently ignored:
 *
 *     query parameters                        supported by the operation, or rejected
 *     headers If-…, x-amz-…, Content-Range    likewise
 *     other headers                           have no meaning for S3
 *
 * Some headers are accepted only with the one value that matches this server's behaviour.
 */
import type { Caller } from '../../base/caller.ts';
import type { S3Call, S3Operation } from './call.ts';
import { type S3Code, S3Error } from './s3-error.ts';
import type { Target } from './target.ts';

/** Signature fields and SDK or proxy metadata, which do not affect the operation. */
const HARMLESS = [
  'x-amz-date',
  'x-amz-content-sha256',
  'x-amz-security-token',
  'x-amz-user-agent',
  'x-amz-decoded-content-length',
  'x-amz-trailer',
  'x-amz-sdk-checksum-algorithm',
  'x-amz-request-payer',
  'x-amz-expected-bucket-owner',
  'x-amz-api-version',
  'x-amz-te',
  'x-amz-cf-id',
  'x-amz-request-id',
  'x-amz-id-2',
];
const MEANINGFUL = /^(if-|x-amz-|content-range$)/;

/** Parameters of signatures. S3 ignores others that begin with `x-`, but for headers. */
const SIGNING = [
  'x-amz-algorithm',
  'x-amz-credential',
  'x-amz-date',
  'x-amz-expires',
  'x-amz-signature',
  'x-amz-signedheaders',
  'x-amz-security-token',
  'x-amz-content-sha256',
];
const SIGNING_2 = ['AWSAccessKeyId', 'Signature', 'Expires'];

interface OnlyValue {
  readonly value: RegExp;
  readonly code: S3Code;
  readonly message: string;
}

const NOT_IMPLEMENTED = 'you provided implies functionality that is not implemented';
const NO_LISTS = 'The bucket does not allow ACLs';
const NO_LOCK = 'Bucket is missing Object Lock Configuration';
const NEVER = /^(?!)/;

const ONLY: Readonly<Record<string, OnlyValue>> = {
  'x-amz-acl': {
    value: /^(private|bucket-owner-read|bucket-owner-full-control)?$/,
    code: 'AccessControlListNotSupported',
    message: NO_LISTS,
  },
  'x-amz-grant-*': { value: NEVER, code: 'AccessControlListNotSupported', message: NO_LISTS },
  'x-amz-object-ownership': {
    value: /^BucketOwnerEnforced$/,
    code: 'NotImplemented',
    message: `An ownership ${NOT_IMPLEMENTED}`,
  },
  'x-amz-storage-class': {
    value: /^(STANDARD)?$/,
    code: 'InvalidStorageClass',
    message: 'The storage class you specified is not valid',
  },
  'x-amz-tagging': {
    value: /^$/,
    code: 'NotImplemented',
    message: `A header ${NOT_IMPLEMENTED}`,
  },
  'x-amz-bucket-object-lock-enabled': {
    value: /^false$/i,
    code: 'NotImplemented',
    message: `A header ${NOT_IMPLEMENTED}`,
  },
  'x-amz-object-lock-*': { value: NEVER, code: 'InvalidRequest', message: NO_LOCK },
  'x-amz-bypass-governance-retention': {
    value: /^false$/i,
    code: 'InvalidArgument',
    message: 'This is only applicable to Object Lock enabled buckets',
  },
  'x-amz-metadata-directive': {
    value: /^(COPY|REPLACE)$/i,
    code: 'InvalidArgument',
    message: 'Unknown metadata directive.',
  },
  'encoding-type': {
    value: /^(url)?$/,
    code: 'InvalidArgument',
    message: 'Invalid Encoding Method specified in Request',
  },
  versionId: {
    value: /^null$/,
    code: 'NoSuchVersion',
    message: 'The specified version does not exist.',
  },
};

/**
 * Merges a request's headers with those moved into its URL, as in presigned requests. S3 ignores
 * checksums in the URL, which SDKs compute over an empty body.
 */
export function allHeaders({ query }: Target, headers: S3Call['headers']): S3Call['headers'] {
  const moved = [...query]
    .map(([name, value]) => [name.toLowerCase(), value] as const)
    .filter(([name]) => name.startsWith('x-amz-') && !SIGNING.includes(name))
    .filter(([name]) => !/^x-amz-(sdk-)?checksum-/.test(name));
  return moved.length === 0 ? headers : { ...Object.fromEntries(moved), ...headers };
}

/** Throws S3Error for any option that the operation does not support. */
export function requireObeyed(
  { form: [, , marks = ''], query: parameters = [], headers: known = [] }: S3Operation,
  { query, headers }: Pick<S3Call, 'query' | 'headers'>,
  { accountId }: Caller,
): void {
  for (const name of ['x-amz-expected-bucket-owner', 'x-amz-source-expected-bucket-owner']) {
    // Buckets of other accounts cannot be reached at all.
    if ((headers[name] ?? accountId) !== accountId) {
      throw new S3Error('AccessDenied', `Access Denied: the owner is not that of ${name}`);
    }
  }
  const requested = [...marks.split(' '), ...parameters, ...SIGNING_2, 'x-*'];
  for (const [name, value] of query) {
    if (!isAmong(requested, name)) throw refusal('parameter', name);
    requireValue(name, value);
  }
  const heard = [...HARMLESS, ...known];
  for (const [name, value = ''] of Object.entries(headers)) {
    if (!MEANINGFUL.test(name)) continue;
    if (!isAmong(heard, name)) throw refusal('header', name);
    requireValue(name, value);
  }
}

/** Files have one version, which S3 calls `null`. Throws S3Error for another one. */
export function requireVersion(id: string | null | undefined): void {
  if (typeof id === 'string') requireValue('versionId', id);
}

function isAmong(patterns: readonly string[], name: string): boolean {
  return patterns.some((pattern) => fits(pattern, name));
}

function fits(pattern: string, name: string): boolean {
  if (!pattern.endsWith('*')) return pattern === name;
  return name.toLowerCase().startsWith(pattern.slice(0, -1));
}

function requireValue(name: string, given: string): void {
  const [, only] = Object.entries(ONLY).find(([pattern]) => fits(pattern, name)) ?? [];
  if (only === undefined || only.value.test(given)) return;
  throw new S3Error(only.code, `${only.message} (${name}: ${given.slice(0, 100)})`);
}

function refusal(kind: 'parameter' | 'header', name: string): S3Error {
  return new S3Error('NotImplemented', `A ${kind} ${NOT_IMPLEMENTED}: ${name}`);
}
