/**
 * Collects one page of a leaf column's values in PLAIN encoding: back to back, omitting NULLs.
 * Strings are dictionary-encoded (TextValues).
 *
 *     INT32, INT64, DOUBLE   little-endian          BOOLEAN   one bit each
 *     INT96                  nanoseconds of the day in 8 bytes, Julian day in 4
 */
import { ByteWriter } from 'hyparquet-writer';
import { writeRleBitPackedHybrid } from 'hyparquet-writer/src/encoding.js';
import { type VectorView, viewOf } from '../../../base/rows/vector-view.ts';

export interface PageValues {
  readonly encoding: 'PLAIN' | 'RLE_DICTIONARY';
  /** Memory that all values take. */
  readonly heldBytes: number;
  /** Bytes of the values since the last page. */
  readonly pageBytes: number;
  /** Adds rows of which none is NULL. */
  add(view: VectorView, from: number, until: number): void;
  /** Returns the encoded values and begins the next page. The bytes are valid until the next add. */
  takePage(): Uint8Array;
}

const JULIAN_DAY_OF_EPOCH = 2_440_588;
const SECONDS_PER_DAY = 86_400;
const INT96_BYTES = 12;
const TWO_32 = 2 ** 32;

export class PlainValues implements PageValues {
  readonly encoding = 'PLAIN';
  protected readonly out = new GrowingBytes();
  readonly #isBoolean: boolean;

  constructor(isBoolean: boolean) {
    this.#isBoolean = isBoolean;
  }

  get heldBytes(): number {
    return this.out.bytes.length;
  }

  get pageBytes(): number {
    return this.out.at;
  }

  add(view: VectorView, from: number, until: number): void {
    this.out.append(cellsOf(view, from, until));
  }

  takePage(): Uint8Array {
    const { written } = this.out;
    this.out.at = 0;
    return this.#isBoolean ? packed(written) : written;
  }
}

/** Splits the halves of a time in nanoseconds. */
type SplitTime = (
  low: number,
  high: number,
) => { readonly seconds: number; readonly nanos: number };

export class Int96Values extends PlainValues {
  readonly #split: SplitTime;

  constructor(split: SplitTime) {
    super(false);
    this.#split = split;
  }

  override add(view: VectorView, from: number, until: number): void {
    const { cells32 } = viewOf(view, 'bigint');
    const out = this.out;
    out.reserve((until - from) * INT96_BYTES);
    const { bytes } = out;
    for (let row = from; row < until; row++) {
      const { seconds, nanos } = this.#split(cells32[row * 2]!, cells32[row * 2 + 1]!);
      const days = Math.floor(seconds / SECONDS_PER_DAY);
      const nanosOfDay = (seconds - days * SECONDS_PER_DAY) * 1_000_000_000 + nanos;
      const high = Math.floor(nanosOfDay / TWO_32);
      out.at = putInt32(bytes, nanosOfDay - high * TWO_32, out.at);
      out.at = putInt32(bytes, high, out.at);
      out.at = putInt32(bytes, days + JULIAN_DAY_OF_EPOCH, out.at);
    }
  }
}

function putInt32(bytes: Buffer, value: number, at: number): number {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
  return at + 4;
}

/** The memory of these rows. Parquet has the same form, but for booleans. */
function cellsOf(view: VectorView, from: number, until: number): Uint8Array {
  switch (view.kind) {
    case 'boolean':
      return view.bytes.subarray(from, until);
    case 'integer':
      return bytesOf(view.ints.subarray(from, until));
    case 'bigint':
      return bytesOf(view.bigints.subarray(from, until));
    case 'double':
      return bytesOf(view.doubles.subarray(from, until));
    default:
      throw new TypeError(`a scalar came as ${view.kind}`);
  }
}

function bytesOf({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}

function packed(booleans: Uint8Array): Uint8Array {
  const bits = new Uint8Array(Math.ceil(booleans.length / 8));
  for (let i = 0; i < booleans.length; i++) if (booleans[i] !== 0) bits[i >> 3]! |= 1 << (i & 7);
  return bits;
}

type TextsOf = (view: VectorView) => (row: number) => string;

const DICTIONARY_BYTES_MAX = 1024 * 1024;
const DICTIONARY_TEXTS_MAX = 64 * 1024;
/** What an entry of a Map takes besides its text. */
const ENTRY_BYTES = 64;

/**
 * Dictionary-encodes the strings of a leaf column, with one dictionary per row group. Once the
 * dictionary is too large, the remaining pages fall back to PLAIN encoding.
 *
 *     RLE_DICTIONARY page:      bit width │ indexes, run-length encoded and bit-packed
 *     PLAIN page, dictionary:   length │ bytes │ length │ bytes …
 */
export class TextValues implements PageValues {
  readonly #textsOf: TextsOf;
  readonly #numbers = new Map<string, number>();
  readonly #dictionary = new GrowingBytes();
  readonly #page = new GrowingBytes();
  #isPlain = false;

  constructor(textsOf: TextsOf) {
    this.#textsOf = textsOf;
  }

  get encoding(): PageValues['encoding'] {
    return this.#isPlain ? 'PLAIN' : 'RLE_DICTIONARY';
  }

  get heldBytes(): number {
    const texts = this.#dictionary.bytes.length * 2 + this.#numbers.size * ENTRY_BYTES;
    return texts + this.#page.bytes.length;
  }

  get pageBytes(): number {
    return this.#page.at;
  }

  add(view: VectorView, from: number, until: number): void {
    const text = this.#textsOf(view);
    if (this.#isPlain) {
      for (let row = from; row < until; row++) putText(this.#page, text(row));
      return;
    }
    const page = this.#page;
    page.reserve((until - from) * 4);
    const numbers = new Int32Array(page.bytes.buffer, 0, page.bytes.length >> 2);
    let at = page.at / 4;
    let last: string | undefined;
    let number = 0;
    for (let row = from; row < until; row++) {
      const next = text(row);
      if (next !== last) number = this.#numberOf(next);
      last = next;
      numbers[at++] = number;
    }
    page.at = at * 4;
  }

  takePage(): Uint8Array {
    const { written } = this.#page;
    this.#page.at = 0;
    if (this.#isPlain) return written;
    const numbers = new Int32Array(written.buffer, written.byteOffset, written.length / 4);
    const out = new ByteWriter();
    const bits = Math.max(1, 32 - Math.clz32(this.#numbers.size - 1));
    out.appendUint8(bits);
    writeRleBitPackedHybrid(out, numbers, bits);
    this.#isPlain =
      this.#dictionary.at > DICTIONARY_BYTES_MAX || this.#numbers.size > DICTIONARY_TEXTS_MAX;
    return out.getBytes();
  }

  /** Returns the dictionary after the last page of a row group, and begins a new one. */
  takeDictionary(): { readonly bytes: Uint8Array; readonly count: number } {
    const dictionary = { bytes: Buffer.from(this.#dictionary.written), count: this.#numbers.size };
    this.#dictionary.at = 0;
    this.#numbers.clear();
    this.#isPlain = false;
    return dictionary;
  }

  #numberOf(text: string): number {
    const cached = this.#numbers.get(text);
    if (cached !== undefined) return cached;
    const number = this.#numbers.size;
    this.#numbers.set(text, number);
    putText(this.#dictionary, text);
    return number;
  }
}

function putText(out: GrowingBytes, text: string): void {
  // A character of a JavaScript string takes at most three bytes.
  out.reserve(4 + text.length * 3);
  const length = out.bytes.write(text, out.at + 4, 'utf8');
  out.bytes.writeUInt32LE(length, out.at);
  out.at += 4 + length;
}

const SMALL_BYTES = 1024;

/** Bytes that are appended to, in memory that doubles when it is full. */
export class GrowingBytes {
  bytes = Buffer.allocUnsafeSlow(SMALL_BYTES);
  at = 0;

  /** Makes sure that this many more bytes can be written to `bytes` from `at` on. */
  reserve(count: number): void {
    const end = this.at + count;
    if (end <= this.bytes.length) return;
    const grown = Buffer.allocUnsafeSlow(Math.max(end, this.bytes.length * 2));
    this.bytes.copy(grown, 0, 0, this.at);
    this.bytes = grown;
  }

  append(source: Uint8Array): void {
    this.reserve(source.length);
    this.bytes.set(source, this.at);
    this.at += source.length;
  }

  fill(value: number, count: number): void {
    this.reserve(count);
    this.bytes.fill(value, this.at, this.at + count);
    this.at += count;
  }

  /** The bytes so far. They change with the next call. */
  get written(): Buffer {
    return this.bytes.subarray(0, this.at);
  }
}
