/**
 * Hashes and encodings of bytes. Bytes are passed as hexadecimal text, because vectors have no type
 * for bytes; the SQL around a call converts them.
 */
import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { xxHash64 } from '../../base/bytes/xxhash64.ts';
import { defineFunctions } from './define-functions.ts';

const bytesOf = (hex: string) => Buffer.from(hex, 'hex');

function fromHex(text: string): string {
  if (/^([0-9a-f]{2})*$/i.test(text)) return text;
  throw new Error(`Cannot decode as hexadecimal: ${text}`);
}

function fromBase64(text: string): string {
  const form = /^[A-Za-z0-9+/]*={0,2}$/;
  if (!form.test(text) || text.replace(/=+$/, '').length % 4 === 1) {
    throw new Error(`Illegal base64 text: ${text}`);
  }
  return Buffer.from(text, 'base64').toString('hex');
}

/** Reads a big-endian integer of exactly `bytes` bytes. */
function fromBigEndian(hex: string, bytes: number): bigint {
  if (hex.length !== 2 * bytes) {
    throw new Error(`expected ${bytes}-byte input, but got instead: ${hex.length / 2}`);
  }
  return BigInt.asIntN(8 * bytes, BigInt(`0x${hex}`));
}

function toBigEndian(value: bigint, bytes: number): string {
  return BigInt.asUintN(8 * bytes, value)
    .toString(16)
    .padStart(2 * bytes, '0');
}

const hashHalves = new Int32Array(2);
const hash = new BigInt64Array(hashHalves.buffer);

function hashOf({ buffer, byteOffset, length }: Uint8Array): bigint {
  xxHash64(new DataView(buffer, byteOffset, length), 0, length, hashHalves);
  return hash[0]!;
}

/** Bytes are passed and returned as hexadecimal strings. */
export const hashFunctions = defineFunctions({
  'fn_hex_sha512(varchar) -> varchar': (hex) =>
    createHash('sha512').update(bytesOf(hex)).digest('hex'),
  'fn_hex_xxhash64(varchar) -> varchar': (hex) => toBigEndian(hashOf(bytesOf(hex)), 8),
  'fn_text_xxhash64(varchar) -> bigint': (text) => hashOf(Buffer.from(text)),
  // Invalid UTF-8 becomes replacement characters, as in Trino.
  'fn_hex_text(varchar) -> varchar': (hex) => bytesOf(hex).toString('utf8'),
  'fn_hex_base64url(varchar) -> varchar': (hex) => bytesOf(hex).toString('base64url'),
  'fn_checked_hex(varchar) -> varchar': fromHex,
  'fn_base64_hex(varchar) -> varchar': fromBase64,
  'fn_base64url_hex(varchar) -> varchar': (text) =>
    fromBase64(text.replaceAll('-', '+').replaceAll('_', '/')),
  'fn_hex_crc32(varchar) -> bigint': (hex) => BigInt(crc32(bytesOf(hex))),
  'fn_from_big_endian(varchar, integer) -> bigint': fromBigEndian,
  'fn_to_big_endian(bigint, integer) -> varchar': toBigEndian,
});
