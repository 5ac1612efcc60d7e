/**
 * Hashes and encodings of bytes. Bytes are passed as hexadecimal text, because vectors have no type
 * for bytes; the SQL around a call converts them.
 */
import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import { crc32 } from 'node:zlib';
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

/** Bytes are passed and returned as hexadecimal strings. */
export const hashFunctions = defineFunctions({
  'fn_hex_sha512(varchar) -> varchar': (hex) =>
    createHash('sha512').update(bytesOf(hex)).digest('hex'),
  'fn_hex_xxhash64(varchar) -> varchar': (hex) =>
    xxhash64(bytesOf(hex)).toString(16).padStart(16, '0'),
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

/**
 * XXH64 with seed 0: four lanes over 32-byte stripes, then words of 8, 4 and 1 byte, then a final
 * mix. All arithmetic is modulo 2^64, little-endian.
 */
const P1 = 0x9e3779b185ebca87n;
const P2 = 0xc2b2ae3d27d4eb4fn;
const P3 = 0x165667b19e3779f9n;
const P4 = 0x85ebca77c2b2ae63n;
const P5 = 0x27d4eb2f165667c5n;

const STRIPE = 32;

function wrap(value: bigint): bigint {
  return BigInt.asUintN(64, value);
}

function rotate(value: bigint, bits: bigint): bigint {
  return wrap((value << bits) | (value >> (64n - bits)));
}

function round(lane: bigint, word: bigint): bigint {
  return wrap(rotate(wrap(lane + word * P2), 31n) * P1);
}

function merged(hash: bigint, lane: bigint): bigint {
  return wrap((hash ^ round(0n, lane)) * P1 + P4);
}

export function xxhash64(bytes: Uint8Array): bigint {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const length = bytes.byteLength;
  let at = 0;
  let hash = P5;
  if (length >= STRIPE) {
    let [a, b, c, d] = [wrap(P1 + P2), P2, 0n, wrap(-P1)];
    for (; at + STRIPE <= length; at += STRIPE) {
      a = round(a, view.getBigUint64(at, true));
      b = round(b, view.getBigUint64(at + 8, true));
      c = round(c, view.getBigUint64(at + 16, true));
      d = round(d, view.getBigUint64(at + 24, true));
    }
    hash = wrap(rotate(a, 1n) + rotate(b, 7n) + rotate(c, 12n) + rotate(d, 18n));
    hash = [a, b, c, d].reduce(merged, hash);
  }
  hash = wrap(hash + BigInt(length));
  for (; at + 8 <= length; at += 8) {
    hash = wrap(rotate(hash ^ round(0n, view.getBigUint64(at, true)), 27n) * P1 + P4);
  }
  if (at + 4 <= length) {
    hash = wrap(rotate(wrap(hash ^ (BigInt(view.getUint32(at, true)) * P1)), 23n) * P2 + P3);
    at += 4;
  }
  for (; at < length; at++) {
    hash = wrap(rotate(wrap(hash ^ (BigInt(view.getUint8(at)) * P5)), 11n) * P1);
  }
  hash = wrap((hash ^ (hash >> 33n)) * P2);
  hash = wrap((hash ^ (hash >> 29n)) * P3);
  return hash ^ (hash >> 32n);
}
