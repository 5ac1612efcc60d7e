/**
 * Parses a Parquet page header, which is a struct in Thrift's compact protocol. Most of its fields
 * are not needed here and are skipped.
 *
 *     field    field id delta (4 bits) │ type (4 bits) │ value
 *              0 │ type │ field id │ value            for larger deltas
 *     end      0
 *
 * Integers are zigzag varints. A corrupt header throws, after time linear in the input length.
 * Pure.
 *
 * hyparquet's Thrift parser allocates each list at its declared length, so a corrupt header of 11
 * bytes makes it allocate 500 MB, and a longer one more. Either parser takes less than 0.5% of the
 * time to decode an object (page-header.bench.ts).
 */
import type { Encoding } from 'hyparquet';
import { assert, assertDefined } from '../base/assert.ts';
import { PAGE_HEADER_DEPTH_MAX } from '../base/limits/store.ts';

export interface PageHeader {
  /** Length of the page without compression. */
  readonly length: number;
  readonly compressedLength: number;
  readonly kind: 'data' | 'dictionary';
  readonly values: number;
  readonly encoding: Encoding;
  /** Offset of the page body, after the header. */
  readonly end: number;
}

/** In the order of their numbers in the format's definition. */
const ENCODINGS: readonly (Encoding | undefined)[] = [
  ...([
    'PLAIN',
    undefined,
    'PLAIN_DICTIONARY',
    'RLE',
    'BIT_PACKED',
    'DELTA_BINARY_PACKED',
  ] as const),
  ...(['DELTA_LENGTH_BYTE_ARRAY', 'DELTA_BYTE_ARRAY', 'RLE_DICTIONARY'] as const),
  'BYTE_STREAM_SPLIT',
];
const DATA_PAGE = 5;
const DICTIONARY_PAGE = 7;

const [BYTE, DOUBLE, BINARY, LIST, SET, MAP, STRUCTURE] = [3, 7, 8, 9, 10, 11, 12] as const;
/** The types of integers with 16, 32 and 64 bits. */
const INTEGERS = [4, 5, 6];
/** A varint of 64 bits has at most this many bytes. */
const VARINT_BYTES = 10;
/** The types of `true` and `false`, which have no value besides. */
const BOOLEANS = [1, 2];

export function readPageHeader(bytes: Uint8Array, from: number): PageHeader {
  const reader = new ThriftReader(bytes, from);
  const found = new Map<number, number>();
  let kind: PageHeader['kind'] | undefined;
  let page = new Map<number, number>();
  reader.fields((id, type) => {
    if (type === STRUCTURE && (id === DATA_PAGE || id === DICTIONARY_PAGE)) {
      kind = id === DATA_PAGE ? 'data' : 'dictionary';
      page = reader.integers();
    } else if (INTEGERS.includes(type)) found.set(id, reader.integer());
    else reader.skip(type);
  });
  return {
    length: count(found.get(2), 'the uncompressed size'),
    compressedLength: count(found.get(3), 'the compressed size'),
    kind: assertDefined(kind, 'the data or dictionary struct of a page header'),
    values: count(page.get(1), 'the number of values'),
    encoding: assertDefined(ENCODINGS[page.get(2) ?? -1], 'the encoding in a page header'),
    end: reader.at,
  };
}

function count(value: number | undefined, name: string): number {
  assert(value !== undefined && value >= 0, `${name} in a page header is missing or negative`);
  return value;
}

class ThriftReader {
  readonly #bytes: Uint8Array;
  #depth = 0;
  at: number;

  constructor(bytes: Uint8Array, at: number) {
    this.#bytes = bytes;
    this.at = at;
  }

  /** Calls back for each field of a structure, which has to read or to skip its value. */
  fields(read: (id: number, type: number) => void): void {
    let id = 0;
    for (let head = this.#byte(); head !== 0; head = this.#byte()) {
      const step = head >> 4;
      id = step === 0 ? this.integer() : id + step;
      read(id, head & 15);
    }
  }

  /** Reads a structure, and returns those of its fields that are integers. */
  integers(): Map<number, number> {
    const found = new Map<number, number>();
    this.fields((id, type) => {
      if (INTEGERS.includes(type)) found.set(id, this.integer());
      else this.skip(type);
    });
    return found;
  }

  integer(): number {
    const value = this.#varint();
    return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
  }

  skip(type: number): void {
    if (BOOLEANS.includes(type)) return;
    if (type === BYTE) this.#advance(1);
    else if (type === DOUBLE) this.#advance(8);
    else if (type === BINARY) this.#advance(this.#varint());
    else if (INTEGERS.includes(type)) this.#varint();
    else this.#skipContainer(type);
  }

  #skipContainer(type: number): void {
    this.#depth++;
    assert(this.#depth <= PAGE_HEADER_DEPTH_MAX, 'a page header is nested too deeply');
    if (type === LIST || type === SET) this.#skipList();
    else if (type === MAP) this.#skipMap();
    else {
      assert(type === STRUCTURE, `a page header has a field of the unknown type ${type}`);
      this.fields((_, own) => this.skip(own));
    }
    this.#depth--;
  }

  #advance(bytes: number): void {
    this.at += bytes;
    assert(this.at <= this.#bytes.length, 'a page header is truncated');
  }

  #skipList(): void {
    const head = this.#byte();
    const length = head >> 4 === 15 ? this.#varint() : head >> 4;
    for (let i = 0; i < length; i++) this.#skipElement(head & 15);
  }

  #skipMap(): void {
    const length = this.#varint();
    const types = length === 0 ? 0 : this.#byte();
    for (let i = 0; i < length; i++) {
      this.#skipElement(types >> 4);
      this.#skipElement(types & 15);
    }
  }

  /** A boolean in a list takes a byte. */
  #skipElement(type: number): void {
    this.skip(BOOLEANS.includes(type) ? BYTE : type);
  }

  /** Numbers of more than 53 bits are only skipped. */
  #varint(): number {
    let value = 0;
    for (let length = 0; ; length++) {
      assert(length < VARINT_BYTES, 'a page header has a varint of more than 64 bits');
      const byte = this.#byte();
      value += (byte & 0x7f) * 128 ** length;
      if (byte < 0x80) return value;
    }
  }

  /** Throws past the end of the input, so that every loop terminates on a corrupt header. */
  #byte(): number {
    return assertDefined(this.#bytes[this.at++], 'a byte of a page header');
  }
}
