import * as fc from 'fast-check';
import { ByteWriter } from 'hyparquet-writer';
import { writePageHeader } from 'hyparquet-writer/src/datapage.js';
import { serializeTCompactProtocol } from 'hyparquet-writer/src/thrift.js';
import { describe, expect, test } from 'vitest';
import { type PageHeader, readPageHeader } from './page-header.ts';

/** Uncompressed column chunks written by PyArrow 27, whose data page headers have statistics. */
const PYARROW = {
  /** The values 3, NULL, -7 and 12. */
  integers:
    '1500153c153c2c15081500150615061c18080c000000000000001808f9ffffffffffffff160228080c0000000000' +
    '00001808f9ffffffffffffff111100000002000000030d0300000000000000f9ffffffffffffff0c00000000000000',
  /** The values north, south and north, with a dictionary. */
  strings:
    '1504152415244c15041500120000050000006e6f72746805000000736f7574681500151215122c15061510150615' +
    '061c36002805736f75746818056e6f7274681111000000020000000601010302',
  /** The values 0.5 and 2.25, with a page checksum. */
  doubles:
    '1500152c152c15f5eac5f00e1c15041500150615061c180800000000000002401808000000000000e03f16002808' +
    '00000000000002401808000000000000e03f1111000000020000000401000000000000e03f0000000000000240',
};

/** The fields of a header that come before its nested struct: a data page of 10 bytes. */
const SIZES = '150015141514';
/** The nested struct of a data page with four plain values. */
const DATA_PAGE = '2c1508150000';

const bytesOf = (hex: string) => Buffer.from(hex, 'hex');

/** Reads all headers of a column chunk, and checks that the last page ends where the chunk does. */
function headersIn(chunk: Uint8Array): readonly PageHeader[] {
  const headers: PageHeader[] = [];
  let at = 0;
  while (at < chunk.length) {
    const header = readPageHeader(chunk, at);
    headers.push(header);
    at = header.end + header.compressedLength;
  }
  expect(at).toBe(chunk.length);
  return headers;
}

describe('a valid page header', () => {
  test('is read with the statistics that PyArrow writes', () => {
    expect(headersIn(bytesOf(PYARROW.integers))).toMatchObject([
      { kind: 'data', values: 4, encoding: 'PLAIN', length: 30 },
    ]);
    expect(headersIn(bytesOf(PYARROW.strings))).toMatchObject([
      { kind: 'dictionary', values: 2, encoding: 'PLAIN', length: 18 },
      { kind: 'data', values: 3, encoding: 'RLE_DICTIONARY', length: 9 },
    ]);
    expect(headersIn(bytesOf(PYARROW.doubles))).toMatchObject([
      { kind: 'data', values: 2, encoding: 'PLAIN', length: 22 },
    ]);
  });

  test('is read as hyparquet-writer writes it, at any offset', () => {
    const writer = new ByteWriter();
    writer.appendBytes(new Uint8Array(3));
    writePageHeader(writer, {
      type: 'DATA_PAGE',
      uncompressed_page_size: 1_000_000,
      compressed_page_size: 70_000,
      data_page_header: {
        num_values: 122_880,
        encoding: 'BYTE_STREAM_SPLIT',
        definition_level_encoding: 'RLE',
        repetition_level_encoding: 'RLE',
      },
    });
    expect(readPageHeader(new Uint8Array(writer.getBuffer()), 3)).toEqual({
      kind: 'data',
      length: 1_000_000,
      compressedLength: 70_000,
      values: 122_880,
      encoding: 'BYTE_STREAM_SPLIT',
      end: writer.offset,
    });
  });

  test('is read with statistics of any length, and with fields of later format versions', async () => {
    // A length of 128 or more takes two bytes.
    const binary = fc.uint8Array({ maxLength: 300, size: 'max' });
    const property = fc.property(binary, binary, fc.nat(), (max, min, values) => {
      const statistics = { field_3: 2n ** 62n, field_5: max, field_6: min, field_7: true };
      const writer = new ByteWriter();
      serializeTCompactProtocol(writer, {
        field_1: 0,
        field_2: 20,
        field_3: 10,
        field_5: { field_1: values, field_2: 0, field_5: statistics },
        field_40: [min, max],
        field_41: 0.5,
      });
      const header = readPageHeader(new Uint8Array(writer.getBuffer()), 0);
      expect(header).toMatchObject({ values, compressedLength: 10, end: writer.offset });
    });
    await fc.assert(property);
  });
});

describe('a damaged page header', () => {
  test.each(Object.entries(PYARROW))('is rejected wherever it is truncated: %s', (_, hex) => {
    const chunk = bytesOf(hex);
    const { end } = readPageHeader(chunk, 0);
    for (let length = 0; length < end; length++) {
      expect(() => readPageHeader(chunk.subarray(0, length), 0)).toThrow(/page header/);
    }
  });

  test.each([
    ['a negative size', `150015141513${DATA_PAGE}00`],
    ['a negative number of values', `${SIZES}2c150715000000`],
    ['a size that is not an integer', `15001514180100${DATA_PAGE}00`],
    ['a nested header that is not a struct', `${SIZES}25150815000000`],
    ['an unknown encoding', `${SIZES}2c1508157e0000`],
    ['an unknown field type', `${SIZES}${DATA_PAGE}4f0000`],
    ['a string that ends after the input', `${SIZES}${DATA_PAGE}487f00`],
    ['a list of 2^49 doubles', `${SIZES}${DATA_PAGE}49f7808080808080800100`],
    ['a map of 2^49 bytes', `${SIZES}${DATA_PAGE}4b80808080808080013300`],
    ['a varint without an end', `${SIZES}${DATA_PAGE}46${'80'.repeat(200)}0000`],
    ['structs nested 100,000 deep', `${SIZES}${DATA_PAGE}4c${'1c'.repeat(100_000)}`],
    ['no nested header', `${SIZES}00`],
  ])('is rejected for %s', (_, hex) => {
    expect(readPageHeader(bytesOf(`${SIZES}${DATA_PAGE}00`), 0)).toMatchObject({ values: 4 });
    expect(() => readPageHeader(bytesOf(hex), 0)).toThrow(/page header/);
  });

  test('never yields a negative size or an end outside the input, whichever byte changes', () => {
    const chunk = bytesOf(PYARROW.integers);
    const { end } = readPageHeader(chunk, 0);
    for (let at = 0; at < end; at++) {
      for (let byte = 0; byte < 256; byte++) {
        const damaged = Uint8Array.from(chunk).fill(byte, at, at + 1);
        let header: PageHeader;
        try {
          header = readPageHeader(damaged, 0);
        } catch (error) {
          expect(String(error)).toMatch(/page header/);
          continue;
        }
        expect(Math.min(header.length, header.compressedLength, header.values)).not.toBeLessThan(0);
        expect(header.end).toBeLessThanOrEqual(chunk.length);
      }
    }
  });
});
