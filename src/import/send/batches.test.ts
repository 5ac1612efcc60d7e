/** Parsing a file in blocks gives the same rows, lines and errors as reading it row by row. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { recordsOf } from '../../codecs/columns/column-reader.ts';
import type { CsvLayout } from '../detect/csv-layout.ts';
import type { Mapping } from '../infer/mapping.ts';
import type { FileStore } from '../read/file-store.ts';
import type { ImportPosition } from './batch.ts';
import { type BatchSource, importBatches } from './batches.ts';
import { type BlockParsers, localParsers } from './block-parsers.ts';

const COLUMNS = ['time', 'site', 'x', 'n', 'note'];
const MAPPING: Mapping = {
  time: { column: 'time', format: 'iso', zone: 'Europe/Berlin' },
  dimensions: { site: 'site', file: 'file' },
  measureName: { value: 'm' },
  measures: {
    x: { column: 'x', type: 'double' },
    n: { column: 'n', type: 'bigint' },
    note: { column: 'note', type: 'varchar' },
  },
};
const SEQUENTIAL: BlockParsers = { ...localParsers(), parse: async () => undefined };

/** Parses several blocks ahead, and notes which ones were accepted. */
function blockParsers() {
  const local = localParsers();
  const accepted: boolean[] = [];
  const parse: BlockParsers['parse'] = async (format, block) => {
    const parsed = await local.parse(format, block);
    accepted.push(parsed !== undefined);
    return parsed;
  };
  return { ...local, concurrency: 3, parse, accepted };
}

async function read(lines: readonly string[], options: Partial<BatchSource>) {
  const { mapping = MAPPING } = options;
  const bytes = new TextEncoder().encode(`${[COLUMNS.join(','), ...lines].join('\n')}\n`);
  const size = bytes.length;
  const slice = (from: number, until?: number) => ({
    arrayBuffer: async () => bytes.slice(from, until).buffer,
  });
  const store: FileStore = {
    open: async (name) => ({ name, size, modifiedMs: 0, slice }),
    gunzip: (packed) => packed,
  };
  const { isExact = false } = mapping;
  const layout: CsvLayout = {
    separator: ',',
    quote: '"',
    headerLine: 1,
    columns: COLUMNS,
    isExact,
  };
  const stored = { path: 'a.csv', bytes: size, modifiedMs: 0, isCompressed: false };
  const file = { ...stored, kind: 'csv', encoding: 'utf-8', layout, fixed: { file: 'a' } } as const;
  const rows: string[] = [];
  const positions: ImportPosition[] = [];
  let empty = 0;
  let progress = 0;
  const onBytes = (count: number) => {
    progress += count;
  };
  for await (const batch of importBatches(store, { files: [file], mapping, onBytes, ...options })) {
    for (const { bytes, ids } of batch.columns) {
      for (const [row, record] of (await recordsOf(bytes)).entries()) {
        const { line, text } = batch.sourceOf(ids[row]!);
        rows.push(`${line} ${text} ${JSON.stringify(record)}`);
      }
    }
    rows.push(...batch.faults.map(({ source, reason }) => `${source.line} ${reason}`));
    empty += batch.empty;
    positions.push(batch.place);
  }
  expect(progress).toBe(size);
  rows.sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10));
  return { result: { rows, empty }, positions };
}

const NUMBERS = [
  ...['', '0', '-0', '7', '+7', '007', '-12.5', '5.', '.5', '-', '.', '1.234', '1e3', '1e0003'],
  ...['-9999', 'NaN', 'null', 'x', '"1,5"', ' 3 ', '""', '0.30000000000000004', '1.2.3', '+'],
  ...['9223372036854775807', '9223372036854775808', '-9223372036854775808', '3.0', '=""5""'],
];
const TEXTS = ['a', 'b', '', '""', ' a ', 'NULL', 'é😀', '"a,b"', '"two\nlines"', '"say ""hi"""'];
const number = fc.oneof(fc.constantFrom(...NUMBERS), fc.double().map(String));
const isoTime = fc
  .tuple(
    fc.date({ min: new Date(0), max: new Date('2261-01-01'), noInvalidDate: true }),
    fc.constantFrom('T', ' '),
    fc.constantFrom('', '.5', '.123456', '.999999999', '.1234567891'),
    fc.constantFrom('', 'Z', '+01:00', '-09:30'),
  )
  .map(([date, mark, fraction, zone]) => {
    return `${date.toISOString().slice(0, 19).replace('T', mark)}${fraction}${zone}`;
  });
const ODD_TIMES = ['2026-02-29 00:00:00', '2026-03-29 02:30:00', '2026-12-18 24:00:00', 'time', ''];

test('in any notation of times and numbers', async () => {
  let accepted = 0;
  const files = fc.constantFrom('iso', 'ms').chain((format) => {
    const usual = format === 'iso' ? isoTime : fc.integer({ min: 0, max: 9e12 }).map(String);
    const odd = fc.constantFrom(...ODD_TIMES, '99999999999999');
    const time = fc.oneof({ arbitrary: usual, weight: 30 }, odd);
    const text = fc.constantFrom(...TEXTS);
    const line = fc.tuple(time, text, number, number, text).map((cells) => cells.join(','));
    const style = fc.record({
      isExact: fc.boolean(),
      decimal: fc.constantFrom('.', '.', ','),
      missing: fc.constantFrom([], [], ['-9999']),
    });
    const mapping = style.map((own) => ({
      ...MAPPING,
      ...own,
      time: { ...MAPPING.time!, format },
    }));
    return fc.tuple(fc.array(line, { minLength: 1, maxLength: 8 }), mapping);
  });
  await fc.assert(
    fc.property(files, async ([lines, mapping]) => {
      const parsers = blockParsers();
      const expected = await read(lines, { mapping, parsers: SEQUENTIAL });
      expect((await read(lines, { mapping, parsers })).result).toEqual(expected.result);
      if (parsers.accepted[0]) accepted++;
    }),
    { numRuns: 400 },
  );
  expect(accepted).toBeGreaterThan(200);
});

const LONG = 'n'.repeat(1000);
const longLines = (note = LONG) =>
  Array.from({ length: 1500 }, (_, at) => `2026-12-18T08:00:00.${at}Z,s${at % 7},${at},1,${note}`);

test.each([
  ['a rejected value and an empty line', '2026-12-18T08:00:00Z,a,x,1,\n', true],
  ['a repeated header', COLUMNS.join(','), false],
  ['an unclosed quote', '2026-12-18T08:00:00Z,a,1,1,"open', false],
  ['a repeated DST hour', '2026-10-25 02:30:00,a,1,1,', false],
])('in many blocks with %s, also after resuming', async (_, line, isRegular) => {
  const lines = longLines().toSpliced(1300, 0, line).toSpliced(700, 0, line);
  const parsers = blockParsers();
  const expected = (await read(lines, { parsers: SEQUENTIAL })).result;
  const { result, positions } = await read(lines, { parsers });
  expect(result).toEqual(expected);
  expect([parsers.accepted[0], parsers.accepted.every(Boolean)]).toEqual([true, isRegular]);
  for (const from of [positions[0]!, { file: 0, rows: 5 }]) {
    expect((await read(lines, { from })).result.rows).toEqual(expected.rows.slice(from.rows));
  }
});

test('if a block ends inside a quoted value', async () => {
  const lines = longLines(`"${'2026-12-18T08:00:00Z,a,1,1,b\n'.repeat(30)}"`);
  const { result } = await read(lines, { parsers: blockParsers() });
  expect(result).toEqual((await read(lines, { parsers: SEQUENTIAL })).result);
});

test('an import that resumes within the repeated DST hour knows that the clock was put back', async () => {
  const lines = ['02:15', '02:45', '02:15', '02:45'].map((time) => `2026-10-25 ${time},a,1,1,`);
  const { rows } = (await read(lines, {})).result;
  const resumed = await read(lines, { from: { file: 0, rows: 2 } });
  expect(resumed.result.rows).toEqual(rows.slice(2));
});
