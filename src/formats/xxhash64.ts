/**
 * Streaming XXH64 with seed 0, the content checksum of Zstandard. A 64-bit word is a pair of 32-bit
 * integers in a typed array (low half first), because BigInt would be many times slower. BigInt is
 * used only for the final mixing.
 */
const PRIME_1 = 0x9e3779b185ebca87n;
const PRIME_2 = 0xc2b2ae3d27d4eb4fn;
const PRIME_3 = 0x165667b19e3779f9n;
const PRIME_4 = 0x85ebca77c2b2ae63n;
const PRIME_5 = 0x27d4eb2f165667c5n;
const [LOW_1, HIGH_1] = halves(PRIME_1);
const [LOW_2, HIGH_2] = halves(PRIME_2);
const STRIPE_BYTES = 32;

export class XxHash64 {
  readonly #lanes = Int32Array.from([PRIME_1 + PRIME_2, PRIME_2, 0n, -PRIME_1].flatMap(halves));
  /** The bytes after the last complete stripe. */
  readonly #tail = new Uint8Array(STRIPE_BYTES);
  #length = 0;

  add(bytes: Uint8Array): void {
    const buffered = this.#length % STRIPE_BYTES;
    const head = buffered === 0 ? 0 : Math.min(STRIPE_BYTES - buffered, bytes.length);
    this.#length += bytes.length;
    this.#tail.set(bytes.subarray(0, head), buffered);
    if (buffered + head === STRIPE_BYTES) addStripes(this.#lanes, this.#tail);
    const end = bytes.length - ((bytes.length - head) % STRIPE_BYTES);
    addStripes(this.#lanes, bytes.subarray(head, end));
    this.#tail.set(bytes.subarray(end));
  }

  digest(): bigint {
    let hash = wrap(this.#mergedLanes() + BigInt(this.#length));
    const tail = new DataView(this.#tail.buffer, 0, this.#length % STRIPE_BYTES);
    let at = 0;
    for (; at + 8 <= tail.byteLength; at += 8) {
      hash = rotate(hash ^ round(tail.getBigUint64(at, true)), 27n) * PRIME_1 + PRIME_4;
    }
    for (; at + 4 <= tail.byteLength; at += 4) {
      hash = rotate(hash ^ (BigInt(tail.getUint32(at, true)) * PRIME_1), 23n) * PRIME_2 + PRIME_3;
    }
    for (; at < tail.byteLength; at++) {
      hash = rotate(hash ^ (BigInt(tail.getUint8(at)) * PRIME_5), 11n) * PRIME_1;
    }
    hash = wrap(hash);
    hash = wrap((hash ^ (hash >> 33n)) * PRIME_2);
    hash = wrap((hash ^ (hash >> 29n)) * PRIME_3);
    return hash ^ (hash >> 32n);
  }

  #mergedLanes(): bigint {
    if (this.#length < STRIPE_BYTES) return PRIME_5;
    const half = (at: number) => BigInt(this.#lanes[at]! >>> 0);
    const lanes = [0, 2, 4, 6].map((at) => half(at) | (half(at + 1) << 32n));
    const sum = [1n, 7n, 12n, 18n].reduce((all, bits, at) => all + rotate(lanes[at]!, bits), 0n);
    return lanes.reduce((hash, lane) => wrap((hash ^ round(lane)) * PRIME_1 + PRIME_4), sum);
  }
}

/** For each 8 bytes in turn: lane = rotate(lane + input * PRIME_2, 31) * PRIME_1. */
function addStripes(lanes: Int32Array, bytes: Uint8Array): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let at = 0; at < bytes.length; at += 8) {
    const lane = (at >>> 2) & 6;
    const input = view.getInt32(at, true);
    const product = Math.imul(input, LOW_2);
    const low = (lanes[lane]! + product) | 0;
    const carry = low >>> 0 < product >>> 0 ? 1 : 0;
    const upper = Math.imul(input, HIGH_2) + Math.imul(view.getInt32(at + 4, true), LOW_2);
    const high = (lanes[lane + 1]! + highProduct(input, LOW_2) + upper + carry) | 0;
    const newLow = (low << 31) | (high >>> 1);
    const newHigh = (high << 31) | (low >>> 1);
    lanes[lane] = Math.imul(newLow, LOW_1);
    lanes[lane + 1] =
      highProduct(newLow, LOW_1) + Math.imul(newLow, HIGH_1) + Math.imul(newHigh, LOW_1);
  }
}

/** The upper 32 bits of the product of two unsigned 32-bit integers. */
function highProduct(a: number, b: number): number {
  const first = Math.imul(a >>> 16, b & 0xffff) + (Math.imul(a & 0xffff, b & 0xffff) >>> 16);
  const second = Math.imul(a & 0xffff, b >>> 16) + (first & 0xffff);
  return (Math.imul(a >>> 16, b >>> 16) + (first >>> 16) + (second >>> 16)) | 0;
}

function halves(word: bigint): [number, number] {
  return [Number(BigInt.asIntN(32, word)), Number(BigInt.asIntN(32, word >> 32n))];
}

function wrap(word: bigint): bigint {
  return BigInt.asUintN(64, word);
}

function rotate(word: bigint, bits: bigint): bigint {
  return wrap(word << bits) | (wrap(word) >> (64n - bits));
}

function round(input: bigint): bigint {
  return wrap(rotate(input * PRIME_2, 31n) * PRIME_1);
}
