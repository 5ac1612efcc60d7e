import { expect, test } from 'vitest';
import { XxHash64 } from './xxhash64.ts';

/** Lengths of input, and the checksums that libzstd writes for them. */
test.each([
  [0, 1373170073],
  [1, 3364442840],
  [7, 1823641827],
  [31, 3064014251],
  [32, 2771466113],
  [45, 1171139605],
  [64, 1596559789],
  [1000, 2898637953],
  [300001, 2657769628],
])('%i bytes have the checksum %i', (length, checksum) => {
  const bytes = Uint8Array.from(
    { length },
    (_, at) => Math.imul(at * at + length, 0x9e3779b1) >>> 24,
  );
  for (const step of [5, 33, 100_000]) {
    const hash = new XxHash64();
    for (let at = 0; at < length; at += step) hash.add(bytes.subarray(at, at + step));
    expect(Number(BigInt.asUintN(32, hash.digest()))).toBe(checksum);
  }
});
