/**
 * Parses a Parquet page header, which is a struct in Thrift's compact protocol. Most of its fields
 * are not needed here and are skipped.
 *
 * A corrupt header throws, after time linear in the input length. Pure.
 *
 * hyparquet's Thrift parser allocates each list at its declared length, so a corrupt header of 11
 * bytes makes it allocate 500 MB, and a longer one more. Either parser takes less than 0.5% of the
 * time to decode an object (page-header.bench.ts).
 */
import type { Encoding } from 'hyparquet';
import { AssertionError, assert, assertDefined } from '../../base/assert.ts';
import { isInteger, STRUCTURE, ThriftReader } from './thrift-reader.ts';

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

export function readPageHeader(bytes: Uint8Array, from: number): PageHeader {
  const reader = new ThriftReader(bytes, from, damaged);
  const found = new Map<number, number>();
  let kind: PageHeader['kind'] | undefined;
  let page = new Map<number, number>();
  reader.fields((id, type) => {
    if (type === STRUCTURE && (id === DATA_PAGE || id === DICTIONARY_PAGE)) {
      kind = id === DATA_PAGE ? 'data' : 'dictionary';
      page = reader.integers();
    } else if (isInteger(type)) found.set(id, reader.integer());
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

function damaged(problem: string): Error {
  return new AssertionError(`a page header ${problem}`);
}
