/** The checksums that S3 clients send with a body, in a header or a trailer. */
import { createHash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { Crc32c, Crc64Nvme } from '@aws-sdk/checksums/crc';
import { S3Error } from './s3-error.ts';

export interface Checksum {
  update(bytes: Uint8Array): void;
  /** The checksum in Base64. */
  digest(): Promise<string>;
}

export const CHECKSUM_PREFIX = 'x-amz-checksum-';
const PREFIX = CHECKSUM_PREFIX;
/** Checksum-related headers that do not carry a checksum value. */
const ABOUT = [`${PREFIX}algorithm`, `${PREFIX}type`, `${PREFIX}mode`];

/** By the names of their headers. */
const CHECKSUMS: Readonly<Record<string, () => Checksum>> = {
  [`${PREFIX}crc32`]: crc32Checksum,
  [`${PREFIX}crc32c`]: () => inBase64(new Crc32c()),
  [`${PREFIX}crc64nvme`]: () => inBase64(new Crc64Nvme()),
  [`${PREFIX}sha1`]: () => hashChecksum('sha1'),
  [`${PREFIX}sha256`]: () => hashChecksum('sha256'),
  'content-md5': () => hashChecksum('md5'),
};

/** Includes unknown algorithms, whose values must not be ignored. */
export function isChecksumHeader(name: string): boolean {
  return name.startsWith(PREFIX) && !ABOUT.includes(name);
}

/** The header with the checksum of this name, such as `CRC32`. */
export function checksumHeader(algorithm: string): string {
  return PREFIX + algorithm.toLowerCase();
}

/** Whether it is a composite checksum, computed over the parts' checksums. */
export function isComposite(checksum: string): boolean {
  return /-\d+$/.test(checksum);
}

/** Formats a checksum and its type as response headers. */
export function checksumHeaders(header: string, value: string): Readonly<Record<string, string>> {
  return { [header]: value, [`${PREFIX}type`]: typeOf(value) };
}

/** Formats a checksum as elements of an XML response. */
export function checksumMembers(header: string, value: string): Readonly<Record<string, string>> {
  const algorithm = header.slice(PREFIX.length).toUpperCase();
  return { [`Checksum${algorithm}`]: value, ChecksumType: typeOf(value) };
}

function typeOf(value: string): string {
  return isComposite(value) ? 'COMPOSITE' : 'FULL_OBJECT';
}

export function unknownChecksum(header: string): S3Error {
  const known = Object.keys(CHECKSUMS)
    .filter(isChecksumHeader)
    .map((name) => name.slice(PREFIX.length).toUpperCase());
  return new S3Error(
    'InvalidRequest',
    `Checksum algorithm provided is unsupported: ${header}. Please try again with any of the ` +
      `valid types: [${known.join(', ')}]`,
  );
}

/** Undefined for a name that is not that of a known checksum. */
export function newChecksum(header: string): Checksum | undefined {
  return Object.hasOwn(CHECKSUMS, header) ? CHECKSUMS[header]?.() : undefined;
}

function hashChecksum(algorithm: string): Checksum {
  const digest = createHash(algorithm);
  return {
    update: (bytes) => void digest.update(bytes),
    digest: async () => digest.digest('base64'),
  };
}

function crc32Checksum(): Checksum {
  let value = 0;
  return {
    update(bytes) {
      value = crc32(bytes, value);
    },
    async digest() {
      const bytes = Buffer.alloc(4);
      bytes.writeUInt32BE(value);
      return bytes.toString('base64');
    },
  };
}

function inBase64(checksum: {
  update(bytes: Uint8Array): void;
  digest(): Promise<Uint8Array>;
}): Checksum {
  return {
    update: (bytes) => checksum.update(bytes),
    digest: async () => Buffer.from(await checksum.digest()).toString('base64'),
  };
}
