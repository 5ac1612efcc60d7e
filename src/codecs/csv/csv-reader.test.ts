/** Reads small files, cut into chunks at every place, and files made of random rows. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { CSV_COLUMNS_MAX, CSV_ROW_BYTES_MAX } from '../../base/limits/formats.ts';
import { type CsvFormat, CsvReader } from './csv-reader.ts';

const COMMAS: CsvFormat = { separator: ',', quote: '"' };

interface Row {
  readonly lines: readonly [number, number];
  readonly fields: readonly (string | undefined)[] | string;
}

function readChunks(format: CsvFormat, chunks: readonly Uint8Array[]): readonly Row[] {
  const reader = new CsvReader(format);
  const rows: Row[] = [];
  const take = (): void => {
    while (reader.next()) {
      const { line, lastLine, fault } = reader;
      const texts = Array.from({ length: reader.fields }, (_, field) =>
        reader.isNull(field) ? undefined : reader.text(field),
      );
      rows.push({ lines: [line, lastLine], fields: fault ?? texts });
    }
  };
  for (const chunk of chunks) {
    reader.add(chunk);
    take();
  }
  reader.end();
  take();
  return rows;
}

/** Reads the file whole, and in two and three chunks of all sizes, which must not matter. */
function read(text: string | Uint8Array, format = COMMAS): readonly Row[] {
  const bytes = Buffer.from(text);
  const rows = readChunks(format, [bytes]);
  for (let at = 0; at <= bytes.length; at++) {
    const chunks = [bytes.subarray(0, at), bytes.subarray(at, at + 1), bytes.subarray(at + 1)];
    expect(readChunks(format, chunks)).toEqual(rows);
  }
  expect(
    readChunks(
      format,
      Array.from(bytes, (byte) => Uint8Array.of(byte)),
    ),
  ).toEqual(rows);
  return rows;
}

const fieldsOf = (text: string, format = COMMAS) => read(text, format).map(({ fields }) => fields);

describe('lines', () => {
  test('end with LF, CR LF, CR or the file', () => {
    for (const end of ['\n', '\r\n', '\r']) {
      const rows = [
        { lines: [1, 1], fields: ['a', 'b'] },
        { lines: [2, 2], fields: ['c', ''] },
      ];
      expect(read(`a,b${end}c,${end}`)).toEqual(rows);
      expect(read(`a,b${end}c,`)).toEqual(rows);
    }
  });

  test('are counted when they are empty or within quotes', () => {
    expect(read('a\n\n\r\n"b\nc\r\nd\re"\n""\nf')).toEqual([
      { lines: [1, 1], fields: ['a'] },
      { lines: [4, 7], fields: ['b\nc\r\nd\re'] },
      { lines: [8, 8], fields: [''] },
      { lines: [9, 9], fields: ['f'] },
    ]);
  });

  test('are numbered from another line where reading begins within a file', () => {
    const reader = new CsvReader(COMMAS, 10);
    reader.add(Buffer.from('a,b\nc,d'));
    reader.end();
    expect(reader.next()).toBe(true);
    expect([reader.line, reader.position]).toEqual([11, 4]);
    expect(reader.next()).toBe(true);
    expect([reader.line, reader.position]).toEqual([12, 7]);
    expect(reader.next()).toBe(false);
  });

  test('an empty file has none', () => {
    expect(read('')).toEqual([]);
    expect(read('\ufeff')).toEqual([]);
    expect(read('\n\n')).toEqual([]);
  });
});

describe('fields', () => {
  test('lose a byte-order mark before the first one only', () => {
    expect(fieldsOf('\ufeff"a",b\n\ufeffc')).toEqual([['a', 'b'], ['\ufeffc']]);
  });

  test('have quotes within quotes, and quotes that mean nothing', () => {
    expect(fieldsOf('"a ""b""",c"d,""\n"""",e""')).toEqual([
      ['a "b"', 'c"d', ''],
      ['"', 'e""'],
    ]);
  });

  test('have escaped characters', () => {
    const format = { ...COMMAS, escape: '\\' };
    expect(fieldsOf('a\\,b,"c\\"d\\\\",\\\\\n"e""f\\\\n",g\\\nh', format)).toEqual([
      ['a,b', 'c"d\\', '\\'],
      ['e"f\\n', 'g\nh'],
    ]);
  });

  test('are separated by any character, of which some have several bytes', () => {
    expect(fieldsOf('a;b,c;"d;e"', { ...COMMAS, separator: ';' })).toEqual([['a', 'b,c', 'd;e']]);
    expect(fieldsOf('a§ü§"§"§', { ...COMMAS, separator: '§' })).toEqual([['a', 'ü', '§', '']]);
    expect(fieldsOf("a\t'b\tc'", { separator: '\t', quote: "'" })).toEqual([['a', 'b\tc']]);
    expect(fieldsOf('a,"b,c"', { separator: ',' })).toEqual([['a', '"b', 'c"']]);
  });

  test('are trimmed on request, also around quotes', () => {
    const text = ' a\t, " b "  ,,\t \n  \nc';
    expect(fieldsOf(text, { ...COMMAS, trims: true })).toEqual([['a', 'b', '', ''], ['c']]);
    expect(fieldsOf(text)).toEqual([[' a\t', ' " b "  ', '', '\t '], ['  '], ['c']]);
    expect(fieldsOf('a\t\t b', { ...COMMAS, separator: '\t', trims: true })).toEqual([
      ['a', '', 'b'],
    ]);
  });

  test('are NULL if they equal the null marker', () => {
    const format = { ...COMMAS, nullMarker: 'NULL', trims: true };
    expect(fieldsOf('NULL,"NULL", NULL ,NULLS,null,', format)).toEqual([
      [undefined, undefined, undefined, 'NULLS', 'null', ''],
    ]);
  });
});

describe('a row that cannot be read', () => {
  test('is reported with a reason, and reading continues with the next row', () => {
    expect(read('"a"b,c\n"d" ,e\nf')).toEqual([
      { lines: [1, 1], fields: expect.stringContaining('a closing quote') },
      { lines: [2, 2], fields: expect.stringContaining('a closing quote') },
      { lines: [3, 3], fields: ['f'] },
    ]);
    expect(read(Buffer.from('é,ü\n\u00fc,x\na', 'latin1'))).toEqual([
      { lines: [1, 1], fields: 'The row is not UTF-8 text.' },
      { lines: [2, 2], fields: 'The row is not UTF-8 text.' },
      { lines: [3, 3], fields: ['a'] },
    ]);
  });

  test('may lack its closing quote without affecting other rows', () => {
    expect(read('a\n"b\r\nc\n')).toEqual([
      { lines: [1, 1], fields: ['a'] },
      { lines: [2, 2], fields: expect.stringContaining('not closed') },
      { lines: [3, 3], fields: ['c'] },
    ]);
    expect(read('"a\nb\n"c"\nd')).toEqual([
      { lines: [1, 1], fields: expect.stringContaining('a closing quote') },
      { lines: [2, 2], fields: ['b'] },
      { lines: [3, 3], fields: ['c'] },
      { lines: [4, 4], fields: ['d'] },
    ]);
  });

  test('may have lost its closing quote in a long file', () => {
    const line = Buffer.from(`${'x'.repeat(1023)}\n`);
    const lines = Array.from({ length: CSV_ROW_BYTES_MAX / line.length + 10 }, () => line);
    const rows = readChunks(COMMAS, [Buffer.from('a,"b\n'), ...lines]);
    expect(rows).toHaveLength(lines.length + 1);
    expect(rows[0]).toEqual({ lines: [1, 1], fields: 'The row is longer than 16 MB.' });
  });

  test('may be too long or too wide', () => {
    const piece = Buffer.alloc(1024 * 1024, 'x');
    const pieces = (count: number) => Array.from({ length: count }, () => piece);
    const count = CSV_ROW_BYTES_MAX / piece.length;
    const rows = readChunks(COMMAS, [
      ...pieces(count - 1),
      Buffer.from('\n'),
      ...pieces(count),
      Buffer.from('\r'),
      Buffer.from('\na\n'),
      ...pieces(3 * count),
    ]);
    expect(rows.map(({ lines }) => lines)).toEqual([1, 2, 3, 4].map((line) => [line, line]));
    expect(rows[0]!.fields[0]!.length).toBe((count - 1) * piece.length);
    expect(rows.slice(1).map(({ fields }) => fields)).toEqual([
      'The row is longer than 16 MB.',
      ['a'],
      'The row is longer than 16 MB.',
    ]);

    const tooWide = `The row has more than ${CSV_COLUMNS_MAX} columns.`;
    const wide = readChunks(COMMAS, [
      Buffer.from(`${','.repeat(CSV_COLUMNS_MAX - 1)}\n${','.repeat(CSV_COLUMNS_MAX)}\na`),
    ]);
    expect(wide.map(({ fields }) => fields.length)).toEqual([CSV_COLUMNS_MAX, tooWide.length, 1]);
  });
});

test('quoted fields round-trip, however the input is chunked', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', 'é', '😀', ',', '"', '\n', '\r', ' ', '1') });
  const row = fc.array(text, { minLength: 2, maxLength: 5 });
  const written = (field: string) =>
    /[,"\r\n]/.test(field) ? `"${field.replaceAll('"', '""')}"` : field;
  await fc.assert(
    fc.property(
      fc.array(row),
      fc.constantFrom('\n', '\r\n', '\r'),
      fc.array(fc.nat(100)),
      (rows, end, cuts) => {
        const file = Buffer.from(rows.map((each) => each.map(written).join(',') + end).join(''));
        const offsets = [0, ...cuts.toSorted((a, b) => a - b), file.length];
        const chunks = offsets.slice(1).map((to, i) => file.subarray(offsets[i], to));
        const read = readChunks(COMMAS, chunks);
        expect(read.map(({ fields }) => fields)).toEqual(rows);
        const lines = file.toString().split(/\r\n|\r|\n/).length - 1;
        expect(read.at(-1)?.lines[1] ?? 0).toBe(lines);
      },
    ),
  );
});
