/**
 * XXH64 with seed 0, the content checksum of Zstandard and the hash of Parquet's Bloom filters. A
 * 64-bit word is a pair of 32-bit integers in a typed array (low half first), because BigInt would
 * be many times slower.
 */
const PRIME_1 = 0x9e3779b185ebca87n;
const PRIME_2 = 0xc2b2ae3d27d4eb4fn;
const [LOW_1, HIGH_1] = halves(PRIME_1);
const [LOW_2, HIGH_2] = halves(PRIME_2);
const [LOW_3, HIGH_3] = halves(0x165667b19e3779f9n);
const [LOW_4, HIGH_4] = halves(0x85ebca77c2b2ae63n);
const [LOW_5, HIGH_5] = halves(0x27d4eb2f165667c5n);
const STRIPE_BYTES = 32;
const INITIAL_LANES = Int32Array.from([PRIME_1 + PRIME_2, PRIME_2, 0n, -PRIME_1].flatMap(halves));
const LANE_ROTATIONS = [1, 7, 12, 18];

const scratchLanes = new Int32Array(8);
const scratchWord = new Int32Array(2);

/** Writes the hash of a range of bytes to the word `hash`. */
export function xxHash64(bytes: DataView, from: number, until: number, hash: Int32Array): void {
  const end = until - ((until - from) % STRIPE_BYTES);
  if (end > from) {
    for (let at = 0; at < 8; at++) scratchLanes[at] = INITIAL_LANES[at]!;
    addStripes(scratchLanes, bytes, from, end);
  }
  mergeLanes(hash, scratchLanes, until - from);
  finish(hash, bytes, end, until);
}

/** Hashes a stream of bytes. */
export class XxHash64 {
  readonly #lanes = INITIAL_LANES.slice();
  /** The bytes after the last complete stripe. */
  readonly #tail = new Uint8Array(STRIPE_BYTES);
  readonly #tailView = new DataView(this.#tail.buffer);
  #length = 0;

  add(bytes: Uint8Array): void {
    const buffered = this.#length % STRIPE_BYTES;
    const head = buffered === 0 ? 0 : Math.min(STRIPE_BYTES - buffered, bytes.length);
    this.#length += bytes.length;
    this.#tail.set(bytes.subarray(0, head), buffered);
    if (buffered + head === STRIPE_BYTES) addStripes(this.#lanes, this.#tailView, 0, STRIPE_BYTES);
    const end = bytes.length - ((bytes.length - head) % STRIPE_BYTES);
    addStripes(this.#lanes, new DataView(bytes.buffer, bytes.byteOffset, bytes.length), head, end);
    this.#tail.set(bytes.subarray(end));
  }

  digest(): bigint {
    const hash = new Int32Array(2);
    mergeLanes(hash, this.#lanes, this.#length);
    finish(hash, this.#tailView, 0, this.#length % STRIPE_BYTES);
    return BigInt(hash[0]! >>> 0) | (BigInt(hash[1]! >>> 0) << 32n);
  }
}

/** For each 8 bytes in turn: lane = rotate(lane + input * PRIME_2, 31) * PRIME_1. */
function addStripes(lanes: Int32Array, view: DataView, from: number, until: number): void {
  for (let at = from; at < until; at += 8) {
    const lane = ((at - from) >>> 2) & 6;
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

/** Starts the hash from the lanes and the length of the input. */
function mergeLanes(hash: Int32Array, lanes: Int32Array, length: number): void {
  if (length < STRIPE_BYTES) assign(hash, LOW_5, HIGH_5);
  else {
    assign(hash, 0, 0);
    for (let lane = 0; lane < 4; lane++) {
      assign(scratchWord, lanes[2 * lane]!, lanes[2 * lane + 1]!);
      rotate(scratchWord, LANE_ROTATIONS[lane]!);
      add(hash, scratchWord[0]!, scratchWord[1]!);
    }
    for (let lane = 0; lane < 4; lane++) {
      xorRound(hash, lanes[2 * lane]!, lanes[2 * lane + 1]!);
      multiply(hash, LOW_1, HIGH_1);
      add(hash, LOW_4, HIGH_4);
    }
  }
  add(hash, length | 0, (length / 2 ** 32) | 0);
}

/** Adds the bytes after the last complete stripe, and mixes the bits of the hash. */
function finish(hash: Int32Array, view: DataView, from: number, until: number): void {
  let at = from;
  for (; at + 8 <= until; at += 8) {
    xorRound(hash, view.getInt32(at, true), view.getInt32(at + 4, true));
    rotate(hash, 27);
    multiply(hash, LOW_1, HIGH_1);
    add(hash, LOW_4, HIGH_4);
  }
  for (; at + 4 <= until; at += 4) {
    xorProduct(hash, view.getInt32(at, true), LOW_1, HIGH_1);
    rotate(hash, 23);
    multiply(hash, LOW_2, HIGH_2);
    add(hash, LOW_3, HIGH_3);
  }
  for (; at < until; at++) {
    xorProduct(hash, view.getUint8(at), LOW_5, HIGH_5);
    rotate(hash, 11);
    multiply(hash, LOW_1, HIGH_1);
  }
  xor(hash, hash[1]! >>> 1, 0);
  multiply(hash, LOW_2, HIGH_2);
  xor(hash, (hash[0]! >>> 29) | (hash[1]! << 3), hash[1]! >>> 29);
  multiply(hash, LOW_3, HIGH_3);
  xor(hash, hash[1]!, 0);
}

/** Computes hash ^= rotate(input * PRIME_2, 31) * PRIME_1. */
function xorRound(hash: Int32Array, low: number, high: number): void {
  assign(scratchWord, low, high);
  multiply(scratchWord, LOW_2, HIGH_2);
  rotate(scratchWord, 31);
  multiply(scratchWord, LOW_1, HIGH_1);
  xor(hash, scratchWord[0]!, scratchWord[1]!);
}

/** Computes hash ^= factor * word, where the factor is an unsigned 32-bit integer. */
function xorProduct(hash: Int32Array, factor: number, low: number, high: number): void {
  xor(hash, Math.imul(factor, low), (highProduct(factor, low) + Math.imul(factor, high)) | 0);
}

function assign(word: Int32Array, low: number, high: number): void {
  word[0] = low;
  word[1] = high;
}

function xor(word: Int32Array, low: number, high: number): void {
  assign(word, word[0]! ^ low, word[1]! ^ high);
}

function add(word: Int32Array, low: number, high: number): void {
  const sum = (word[0]! + low) | 0;
  assign(word, sum, (word[1]! + high + Number(sum >>> 0 < low >>> 0)) | 0);
}

function multiply(word: Int32Array, low: number, high: number): void {
  const own = word[0]!;
  const upper = highProduct(own, low) + Math.imul(own, high) + Math.imul(word[1]!, low);
  assign(word, Math.imul(own, low), upper | 0);
}

/** Rotates left by 1 to 31 bits. */
function rotate(word: Int32Array, bits: number): void {
  const low = word[0]!;
  const high = word[1]!;
  assign(word, (low << bits) | (high >>> (32 - bits)), (high << bits) | (low >>> (32 - bits)));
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
