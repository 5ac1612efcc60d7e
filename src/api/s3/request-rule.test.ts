/** What requests may ask for, without a server; test/e2e/storage/buckets.test.ts has one. */
import { expect, test } from 'vitest';
import type { Caller } from '../../base/caller.ts';
import { operationOf } from './operations.ts';
import { allHeaders, requireObeyed } from './request-rule.ts';
import { S3Error } from './s3-error.ts';
import { targetOf } from './target.ts';

const CALLER = { accountId: '123456789012' } as Caller;

/** The operation that is carried out, or the code of the refusal. */
function answerTo(request: string, given: Readonly<Record<string, string>> = {}): string {
  const [method = '', url = ''] = request.split(' ');
  const target = targetOf(url, undefined, []);
  const headers = allHeaders(target, given);
  try {
    const operation = operationOf(method, target, headers);
    requireObeyed(operation, { query: target.query, headers }, CALLER);
    return operation.name;
  } catch (error) {
    if (error instanceof S3Error) return error.code;
    throw error;
  }
}

test.each([
  ['PUT /b/k', 'x-amz-server-side-encryption-customer-key', 'AAAA', 'NotImplemented'],
  ['PUT /b/k', 'x-amz-server-side-encryption', 'aws:kms', 'NotImplemented'],
  ['PUT /b/k', 'x-amz-object-lock-mode', 'COMPLIANCE', 'InvalidRequest'],
  ['PUT /b/k', 'x-amz-object-lock-legal-hold', 'ON', 'InvalidRequest'],
  ['PUT /b/k', 'x-amz-acl', 'public-read', 'AccessControlListNotSupported'],
  ['PUT /b/k', 'x-amz-grant-read', 'id=1', 'AccessControlListNotSupported'],
  ['PUT /b/k', 'x-amz-storage-class', 'GLACIER', 'InvalidStorageClass'],
  ['PUT /b/k', 'x-amz-tagging', 'team=red', 'NotImplemented'],
  ['PUT /b/k', 'x-amz-website-redirect-location', '/', 'NotImplemented'],
  ['PUT /b/k', 'x-amz-write-offset-bytes', '5', 'NotImplemented'],
  ['PUT /b/k', 'x-amz-of-next-year', 'yes', 'NotImplemented'],
  ['PUT /b/k', 'content-range', 'bytes 5-9/10', 'NotImplemented'],
  ['PUT /b/k', 'if-unmodified-since', 'now', 'NotImplemented'],
  ['DELETE /b/k', 'if-none-match', '*', 'NotImplemented'],
  ['DELETE /b/k', 'x-amz-mfa', '1 2', 'NotImplemented'],
  ['DELETE /b', 'if-match', '"1"', 'NotImplemented'],
  ['PUT /b', 'x-amz-bucket-object-lock-enabled', 'true', 'NotImplemented'],
  ['GET /b/k', 'x-amz-expected-bucket-owner', '999999999999', 'AccessDenied'],
  ['PUT /b/k', 'x-amz-copy-source-if-match', '"1"', 'NotImplemented'],
])('%s with %s: %s is refused', (request, name, value, code) => {
  expect(answerTo(request, { [name]: value })).toBe(code);
  // Presigned URLs have headers as parameters.
  if (name.startsWith('x-amz-')) {
    expect(answerTo(`${request}?${name}=${encodeURIComponent(value)}`)).toBe(code);
  }
});

test.each([
  ['PUT /b/k?acl', 'NotImplemented'],
  ['PUT /b?versioning', 'NotImplemented'],
  ['DELETE /b?inventory', 'NotImplemented'],
  ['DELETE /b/k?versionId=3sL4kqtJlcpXroDTDmJ', 'NoSuchVersion'],
  ['GET /b/k?versionId=3sL4kqtJlcpXroDTDmJ', 'NoSuchVersion'],
  ['GET /b?list-type=2&encoding-type=base64', 'InvalidArgument'],
  ['GET /b/k?torrent', 'NotImplemented'],
  ['POST /b/k?restore', 'NotImplemented'],
])('%s is refused', (request, code) => expect(answerTo(request)).toBe(code));

test('what SDKs send besides, and values that say what is so anyway, pass', () => {
  const sdk = {
    'user-agent': 'aws-cli/2',
    'amz-sdk-request': 'attempt=1',
    'x-amzn-trace-id': 'Root=1',
    'x-amz-api-version': '2006-03-01',
    'x-amz-cf-id': 'a',
    'x-amz-date': '1',
    'x-amz-content-sha256': 'UNSIGNED-PAYLOAD',
    expect: '100-continue',
    'x-amz-expected-bucket-owner': CALLER.accountId,
    'x-amz-request-payer': 'requester',
  };
  expect(answerTo('GET /b/k?x-id=GetObject&versionId=null', sdk)).toBe('GetObject');
  const plain = { 'x-amz-acl': 'private', 'x-amz-storage-class': 'STANDARD', 'x-amz-tagging': '' };
  expect(answerTo('PUT /b/k', { ...sdk, ...plain, 'x-amz-meta-a': 'b' })).toBe('PutObject');
  // The SDK for JavaScript puts the checksum of no bytes into presigned URLs.
  const signed = 'X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-SignedHeaders=host&X-Amz-Signature=0';
  const checksum = 'x-amz-checksum-crc32=AAAAAA==&x-amz-sdk-checksum-algorithm=CRC32';
  expect(answerTo(`PUT /b/k?${signed}&${checksum}`)).toBe('PutObject');
  expect(allHeaders(targetOf(`/b/k?${checksum}`, undefined, []), {})).toEqual({});
});
