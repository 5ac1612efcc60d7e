/**
 * Stores reports for users in the bucket and under the key that they name.
 *
 * A report that cannot be put there is stored as an object `reports/<bucket>/<key>` instead, as all
 * of them were by earlier versions. Users choose bucket and key, so a character that an object key
 * cannot have is written as `=` and two upper-case hexadecimal digits for each byte of its UTF-8, as
 * in quoted-printable:
 *
 *     reports/my-bucket/late=20rows/=2E=2E/x.json      key `late rows/../x.json`
 *
 * An empty segment is written as `=`. Different names stay different. Where a name gets too long
 * for a key or a file name, the directories below the bucket become `=` and their SHA-256.
 */
import { createHash } from 'node:crypto';
import { REPORT_SEGMENT_BYTES_MAX } from '../../base/limits/store.ts';
import { OBJECT_KEY_BYTES_MAX } from '../../base/limits/substrate.ts';
import type { Logger } from '../../host/logger.ts';
import { BucketError, type Buckets, type Encryption } from '../../substrate/buckets/api.ts';
import { checkObjectKey, type Objects } from '../../substrate/objects/api.ts';

export interface ReportLocation {
  /** The account that owns the bucket: its digits, or the `account` of a table. */
  readonly account: string;
  readonly bucket: string;
  readonly key: string;
  readonly encryption?: Encryption | undefined;
}

export interface ReportSink {
  /** Stores a report under a key that is new. Resolves when it is durable. */
  put(location: ReportLocation, body: Uint8Array): Promise<void>;
}

/** The key of a report below the prefix that a user gives, which may end with a slash. */
export function keyUnder(prefix: string | undefined, names: readonly string[]): string {
  return [prefix?.replace(/\/+$/, ''), ...names].filter(Boolean).join('/');
}

export interface ReportLocations {
  readonly buckets: (account: string) => Pick<Buckets, 'put'>;
  readonly objects: Pick<Objects, 'putIfAbsent'>;
  readonly logger: Pick<Logger, 'warn'>;
}

export function objectReports(objects: ReportLocations['objects']): ReportSink {
  return {
    async put({ bucket, key }, body) {
      await objects.putIfAbsent(reportKey(bucket, key), body);
    },
  };
}

export function bucketReports({ buckets, objects, logger }: ReportLocations): ReportSink {
  const fallback = objectReports(objects);
  return {
    async put(location, body) {
      const { account, bucket, key, encryption } = location;
      try {
        await buckets(account).put(bucket, key, body, encryption);
      } catch (error) {
        if (!(error instanceof BucketError)) throw error;
        const reason = error.message;
        logger.warn(
          { bucket, reason },
          'a report cannot be put into its bucket; storing an object',
        );
        await fallback.put(location, body);
      }
    },
  };
}

const DIRECTORY = 'reports';

export interface StoredReport {
  readonly bucket: string;
  readonly key: string;
  /** The local file with the report. */
  readonly path: string;
}

/** Finds the reports that are stored as objects on this machine, by their bucket and key. */
export async function* storedReports(
  objects: Pick<Objects, 'list' | 'localPath'>,
): AsyncGenerator<StoredReport> {
  for await (const object of objects.list(`${DIRECTORY}/`)) {
    const path = objects.localPath(object);
    const [, bucket = '', ...segments] = object.split('/').map(decoded);
    if (path !== undefined) yield { bucket, key: segments.join('/'), path };
  }
}

/** Decodes a key segment. A segment that was shortened to a hash is returned unchanged. */
function decoded(segment: string): string {
  if (segment === '=') return '';
  if (/^=[0-9a-f]{64}$/.test(segment)) return segment;
  const bytes = segment.replace(/=([0-9A-F]{2})/g, (_, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 16)),
  );
  return Buffer.from(bytes, 'latin1').toString();
}

export function reportKey(bucket: string, key: string): string {
  const segments = key.split('/').map(encoded);
  const plain = [DIRECTORY, encoded(bucket), ...segments];
  const isShort = plain.every((segment) => segment.length <= REPORT_SEGMENT_BYTES_MAX);
  const whole = plain.join('/');
  if (isShort && whole.length <= OBJECT_KEY_BYTES_MAX) return checked(whole);
  const directories = segments.slice(0, -1).join('/');
  const folded = [DIRECTORY, shortened(encoded(bucket)), `=${sha256(directories)}`];
  return checked([...folded, shortened(segments.at(-1) ?? '=')].join('/'));
}

function encoded(segment: string): string {
  if (segment === '') return '=';
  const text = segment.replace(/[^A-Za-z0-9._-]/gu, hex);
  // A name that starts with a dot is hidden, or escapes its directory.
  return text.replace(/^\.+/, hex);
}

function hex(text: string): string {
  return Array.from(
    new TextEncoder().encode(text),
    (byte) => `=${byte.toString(16).toUpperCase().padStart(2, '0')}`,
  ).join('');
}

function shortened(segment: string): string {
  return segment.length <= REPORT_SEGMENT_BYTES_MAX ? segment : `=${sha256(segment)}`;
}

function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

function checked(key: string): string {
  checkObjectKey(key);
  return key;
}
