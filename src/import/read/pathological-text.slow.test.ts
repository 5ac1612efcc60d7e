/** Inputs for which a reader that is not linear would run for hours, or would run out of memory. */
import { describe, expect, test } from 'vitest';
import { surveyOf } from '../../../test/support/inputs/packed-files.ts';
import { distinctNames } from '../../codecs/text/row-text.ts';
import { CsvRows } from './csv-rows.ts';
import { JsonRows } from './json-rows.ts';
import { LinePoints } from './line-points.ts';

interface Reader<Row> {
  add(chunk: Uint8Array): void;
  end(): void;
  next(): Row | undefined;
}

function read<Row>(reader: Reader<Row>, text: string, chunkBytes = 65_536): readonly Row[] {
  const bytes = Buffer.from(text);
  const rows: Row[] = [];
  for (let at = 0; at < bytes.length + chunkBytes; at += chunkBytes) {
    if (at < bytes.length) reader.add(bytes.subarray(at, at + chunkBytes));
    else reader.end();
    for (let row = reader.next(); row !== undefined; row = reader.next()) rows.push(row);
  }
  return rows;
}

const LINES = 200_000;
const MB = 2 ** 20;

describe('CSV', () => {
  test.each(['a","b\n', 'a,b\\\n'])('every line of %j starts a malformed row', (line) => {
    const layout = { separator: ',', quote: '"', escape: '\\', columns: ['a', 'b'], headerLine: 0 };
    const rows = read(new CsvRows(layout), `${line.repeat(LINES)}${',"'.repeat(20_001)}`);
    expect(rows.length).toBeGreaterThan(LINES - 20_000);
  });

  test('all columns have the same name', () => {
    expect(distinctNames(Array(LINES).fill('a')).at(-1)).toBe(`a_${LINES}`);
  });
});

describe('JSON', () => {
  const nested = (depth: number, value: string) =>
    `{"v":${'['.repeat(depth - 1)}${value}${']'.repeat(depth - 1)}}\n`;

  test.each(['1', '1.0'])('a row with the value %s can be nested up to the limit', (value) => {
    const text = [1000, 1001, 100_000, 2].map((depth) => nested(depth, value)).join('');
    const tooDeep = 'The row is nested more than 1000 levels deep.';
    expect(read(new JsonRows(), text).map(({ fault }) => fault)).toEqual([
      undefined,
      tooDeep,
      tooDeep,
      undefined,
    ]);
  });

  test.each(['{"a":1\n', '{"a":"b\n', '{"a":[\n'])('every line is cut off like %j', (line) => {
    const rows = read(new JsonRows(), `${line.repeat(LINES / 4)}{"a":2}`);
    expect(rows.at(-1)).toEqual({ line: LINES / 4 + 1, cells: ['2'] });
  });

  test('a row has long runs of spaces', () => {
    const text = `{"a":${' '.repeat(2 * MB)}NaN},\n`;
    expect(read(new JsonRows(), text, 16)).toEqual([{ line: 1, cells: ['NaN'] }]);
  });

  test.each([
    ['{"a":"', /longer than 16 MB/],
    ['', /no JSON object/],
  ])('a line that starts with %j is too long', (start, message) => {
    const rows = read(new JsonRows(), `${start}${'x'.repeat(17 * MB)}"}\n{"a":1}`);
    expect(rows).toMatchObject([
      { line: 1, fault: message },
      { line: 2, cells: ['1'] },
    ]);
  });

  test('a key is too long', () => {
    const [row] = read(new JsonRows(), `{"${'k'.repeat(5000)}":{"a":1}}`);
    expect(row?.fault).toMatch(/key of more than 4096/);
  });

  test('every row has a new key', async () => {
    const keys = Array.from({ length: 17 }, (_, row) =>
      JSON.stringify(
        Object.fromEntries(Array.from({ length: 1000 }, (_, at) => [`k${row}.${at}`, 1])),
      ),
    );
    await expect(surveyOf('a.json', Buffer.from(keys.join('\n')))).rejects.toThrow(
      'a.json has more than 16384 columns.',
    );
  });
});

describe('line protocol', () => {
  test.each([
    ['a line that is too long', `${'x'.repeat(8 * MB)}\r\n`, 2],
    ['strings that never end', 'm a",b="\n'.repeat(LINES / 4), LINES / 4 + 1],
    ['spaces before an invalid timestamp', `m n=1${' '.repeat(MB / 2)}x\n`, 2],
    ['an invalid number', `m n=${'1'.repeat(MB / 2)}x 1\n`, 2],
  ])('a point is read after %s', (_, text, line) => {
    const last = read(new LinePoints(), `${text}m n=1 1790000000\n`).at(-1);
    expect(last).toMatchObject({ line, record: { MeasureName: 'm' } });
  });
});
