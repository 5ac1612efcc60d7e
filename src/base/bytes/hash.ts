/**
 * hash32: MurmurHash3 (x86, 32 bit) over bytes, or over a string's UTF-8.
 *
 * The hash determines the place of a series in the space of a table, and is stored on disk and in
 * metadata, so it must never change. It is not suitable for secrets, or against malicious input.
 */
const C1 = 0xcc9e2d51 | 0;
const C2 = 0x1b873593;

const encoder = new TextEncoder();
/** Most keys are short; longer ones are encoded separately. */
const scratch = new Uint8Array(8192);

/** An unsigned 32-bit hash of the string's UTF-8 form. */
export function hash32(text: string, seed = 0): number {
  if (text.length * 3 > scratch.length) return hash32Bytes(encoder.encode(text), seed);
  const { written } = encoder.encodeInto(text, scratch);
  return hash32Range(scratch, 0, written, seed);
}

/** A hash that is long enough to count millions of strings by. */
export function hash53(text: string): number {
  return hash32(text) * 2 ** 21 + (hash32(text, C2) >>> 11);
}

export function hash32Bytes(bytes: Uint8Array, seed = 0): number {
  return hash32Range(bytes, 0, bytes.length, seed);
}

/** Hashes the bytes from `from` up to, but not including, `until`. */
export function hash32Range(bytes: Uint8Array, from: number, until: number, seed = 0): number {
  let hash = seed | 0;
  const length = until - from;
  const tail = from + (length & ~3);
  for (let at = from; at < tail; at += 4) {
    const word =
      bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    hash ^= scrambled(word);
    hash = (hash << 13) | (hash >>> 19);
    hash = (Math.imul(hash, 5) + 0xe6546b64) | 0;
  }
  let rest = 0;
  for (let at = until - 1; at >= tail; at--) rest = (rest << 8) | bytes[at]!;
  if (until > tail) hash ^= scrambled(rest);

  hash ^= length;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

function scrambled(word: number): number {
  const mixed = Math.imul(word, C1);
  return Math.imul((mixed << 15) | (mixed >>> 17), C2);
}
