/**
 * 64-bit integers as two 32-bit halves, which the hot paths use instead of a bigint for each row.
 * `lo` and `hi` are signed numbers as an Int32Array yields them; `lo` stands for an unsigned one.
 */
import { assert } from '../../base/assert.ts';
import type { VectorView } from '../../engine/api.ts';
export function isLess(aLo: number, aHi: number, bLo: number, bHi: number): boolean {
  return aHi < bHi || (aHi === bHi && aLo >>> 0 < bLo >>> 0);
}

export function compareHalves(aLo: number, aHi: number, bLo: number, bHi: number): number {
  return aHi - bHi || (aLo >>> 0) - (bLo >>> 0);
}

export function loOf(value: bigint): number {
  return Number(BigInt.asIntN(32, value));
}

export function hiOf(value: bigint): number {
  return Number(BigInt.asIntN(32, value >> 32n));
}

export function bigintOf(lo: number, hi: number): bigint {
  return (BigInt(hi) << 32n) | BigInt(lo >>> 0);
}

/** The high half of −2^63, which no time is below; the low half is 0. */
export const LOWEST_HI = -0x80000000;

export const INT64_MIN = -(2n ** 63n);
export const INT64_MAX = 2n ** 63n - 1n;

/** Clamps a bound of a request to 64 bits. A bound beyond them stands for "no bound". */
export function clampInt64(value: bigint): bigint {
  if (value < INT64_MIN) return INT64_MIN;
  return value > INT64_MAX ? INT64_MAX : value;
}

/** Views the 8-byte cells of a vector as halves. */
export function halvesOf(vector: VectorView): Int32Array {
  if (vector.kind === 'bigint') return vector.cells32;
  assert(vector.kind === 'double', `cells of 8 bytes, not ${vector.kind}`);
  const { buffer, byteOffset, length } = vector.doubles;
  return new Int32Array(buffer, byteOffset, length * 2);
}
