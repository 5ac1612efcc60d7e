/**
 * URLs presigned with the older Signature Version 2, which boto3 still uses for S3 by default:
 *
 *     /bucket/key?AWSAccessKeyId=<key>&Signature=<Base64>&Expires=<seconds since 1970>
 *
 * Version 2 signatures in headers are not accepted.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { SecretLookup, SignedHead } from '../../http/sigv4/sigv4.ts';
import { S3Error } from './s3-error.ts';
import { targetOf } from './target.ts';

/** Query parameters that are signed, too. */
const SIGNED_PARAMETERS = [
  'acl',
  'cors',
  'delete',
  'lifecycle',
  'location',
  'logging',
  'notification',
  'partNumber',
  'policy',
  'requestPayment',
  'response-cache-control',
  'response-content-disposition',
  'response-content-encoding',
  'response-content-language',
  'response-content-type',
  'response-expires',
  'tagging',
  'torrent',
  'uploadId',
  'uploads',
  'versionId',
  'versioning',
  'versions',
  'website',
];

export function signedByVersion2(url: string): boolean {
  return /[?&]AWSAccessKeyId=/.test(url) && /[?&]Signature=/.test(url);
}

/** Returns the access key. Throws S3Error when the signature is wrong, or the URL too old. */
export function presignedByVersion2(
  { method, url, headers }: SignedHead,
  deps: {
    readonly secretOf: SecretLookup;
    readonly hosts: readonly string[];
    readonly nowMs: number;
  },
): string {
  const { bucket, query } = targetOf(url, headers['host'], deps.hosts);
  const accessKeyId = query.get('AWSAccessKeyId') ?? '';
  const secret = deps.secretOf(accessKeyId);
  if (secret === undefined) {
    throw new S3Error(
      'InvalidAccessKeyId',
      'The AWS Access Key Id you provided does not exist in our records.',
    );
  }
  const expires = query.get('Expires') ?? '';
  if (!(Number(expires) * 1000 > deps.nowMs)) {
    throw new S3Error('AccessDenied', 'Request has expired');
  }
  const [path = '/'] = url.split('?');
  const inPath = targetOf(url, undefined, []).bucket === bucket;
  const parameters = SIGNED_PARAMETERS.filter((name) => query.has(name)).map((name) => {
    const value = query.get(name);
    return value ? `${name}=${value}` : name;
  });
  const own = Object.entries({ ...headers, ...Object.fromEntries(query) })
    .map(([name, value]) => [name.toLowerCase(), value] as const)
    .filter(([name]) => name.startsWith('x-amz-'))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, value]) => `${name}:${value}\n`);
  const text = [
    method,
    headers['content-md5'] ?? '',
    headers['content-type'] ?? '',
    expires,
    `${own.join('')}${inPath ? '' : `/${bucket}`}${path}` +
      (parameters.length > 0 ? `?${parameters.join('&')}` : ''),
  ].join('\n');
  const expected = createHmac('sha1', secret).update(text).digest();
  const given = Buffer.from(query.get('Signature') ?? '', 'base64');
  if (given.length === expected.length && timingSafeEqual(given, expected)) return accessKeyId;
  throw new S3Error(
    'SignatureDoesNotMatch',
    'The request signature we calculated does not match the signature you provided. Check your ' +
      'key and signing method.',
  );
}
