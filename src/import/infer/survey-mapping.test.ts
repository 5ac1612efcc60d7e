/** What becomes of a column, on whose authority, and what is reported about dropped cells. */
import { describe, expect, test } from 'vitest';
import { storeOf, workbookFiles, zipOf } from '../../../test/support/inputs/packed-files.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import { testSeed } from '../../../test/support/test-seed.ts';
import { recordsOf } from '../../codecs/columns/api.ts';
import type { MappingHints, TableColumn } from '../api.ts';
import {
  type FileStore,
  importBatches,
  openSources,
  type SourceFile,
  surveyFiles,
  surveyMapping,
} from '../send/api.ts';

interface Options {
  readonly hints?: Partial<MappingHints>;
  readonly table?: readonly TableColumn[];
  readonly extra?: Partial<SourceFile>;
}

async function imported(
  contents: Readonly<Record<string, string | Uint8Array>>,
  options: Options = {},
) {
  const { hints, table = [], extra } = options;
  const store: FileStore = {
    open: (path) => storeOf(Buffer.from(contents[path]!)).open(path),
    gunzip: (packed) => packed,
  };
  const opened = await Promise.all(
    Object.keys(contents).map((path) => openSources(store, { path }, {})),
  );
  const survey = await surveyFiles(
    store,
    opened.flat().map((file) => ({ ...file, ...extra })),
  );
  const guess = surveyMapping(survey, {
    table,
    measureName: 'm',
    hints: { time: {}, dimensions: {}, measures: {}, skipped: [], ...hints },
  })!;
  const rows: Record<string, string>[] = [];
  const rejected: number[] = [];
  if ('questions' in guess) return { rows, rejected, ignored: [], questions: guess.questions };
  for await (const batch of importBatches(store, { files: survey.files, mapping: guess.mapping })) {
    rejected.push(...batch.faults.map(({ source }) => source.line));
    const records = await Promise.all(batch.columns.map(({ bytes }) => recordsOf(bytes)));
    for (const { Dimensions, MeasureValues = [] } of records.flat()) {
      rows.push(
        Object.fromEntries(
          [...Dimensions, ...MeasureValues].map(({ Name, Value }) => [Name, Value]),
        ),
      );
    }
  }
  const v = guess.decisions.find(({ column }) => column === 'v');
  return { ...guess, rows, rejected, v, values: rows.map((row) => row['v']), questions: [] };
}

const timeAt = (at: number) => new Date(Date.UTC(2026, 11, 18, 8, at)).toISOString();
const csv = (cells: readonly string[], name = 'v') =>
  `time,n,${name}\n${cells.map((cell, at) => `${timeAt(at)},${at},"${cell}"\n`).join('')}`;
const json = (values: readonly string[], name = 'v') =>
  values.map((value, at) => `{"time":"${timeAt(at)}","n":${at},"${name}":${value}}\n`).join('');
const ofCsv = (cells: readonly string[], options?: Options) =>
  imported({ 'a.csv': csv(cells) }, options);

describe('values in CSV', () => {
  test.each([
    [['t', 'f', 't'], 'boolean', ['true', 'false', 'true']],
    [['T', 'F'], 'boolean', ['true', 'false']],
    [['m', 'f'], 'varchar', ['m', 'f']],
    [['007.5', '012', '-05.2'], 'double', ['7.5', '12', '-5.2']],
    [['007', '012'], 'varchar', ['007', '012']],
    [['89490200001234567890', '1'], 'varchar', ['89490200001234567890', '1']],
    [['9223372036854775807', '1'], 'bigint', ['9223372036854775807', '1']],
    [['12 ms', '13ms', 'NA'], 'double', ['12', '13', undefined]],
    [['45%', '4.5 %'], 'double', ['45', '4.5']],
    [['€ 3,50', '-€ 1.250,00'], 'double', ['3.5', '-1250']],
    [['$1,250.00', '($3.10)'], 'double', ['1250', '-3.1']],
    [['21.5 °C', '-3 ° C'], 'double', ['21.5', '-3']],
    [['1A', '2A'], 'varchar', ['1A', '2A']],
    [['1 North', '2 North'], 'varchar', ['1 North', '2 North']],
  ])('%j is %s', async (cells, type, values) => {
    expect(await ofCsv(cells)).toMatchObject({ v: { type }, values, rejected: [] });
  });

  test.each([[['950 MiB', '1.2 GiB']], [['12 ms', '13', '14 ms']]])(
    '%j raises a question',
    async (cells) => {
      expect((await ofCsv(cells)).questions).toMatchObject([{ column: 'v' }]);
      const hints = { measures: { v: 'varchar' } } as const;
      expect(await ofCsv(cells, { hints })).toMatchObject({ values: cells });
    },
  );

  test('a recurring word among numbers is never dropped by a guess', async () => {
    const cells = ['1.5', 'on', '2.5', '3.5', 'on', '4.5'];
    expect((await ofCsv(cells)).questions).toMatchObject([{ place: { line: 3 }, markers: ['on'] }]);
    const table = [{ name: 'v', isDimension: false, type: 'double' }] as const;
    expect(await ofCsv(cells, { table })).toMatchObject({ rejected: [3, 6] });
    expect(await ofCsv([...cells, 'on', 'on'], { hints: { missing: ['on'] } })).toMatchObject({
      v: { type: 'double' },
      ignored: [{ marker: 'on', cells: 4 }],
    });
  });

  test('markers and sentinels are counted, and a flag keeps them', async () => {
    const cells = ['1.5', '-999', 'NULL', '2.5', '-999'];
    expect((await ofCsv(cells)).ignored).toMatchObject([
      { marker: 'NULL', cells: 1 },
      { marker: '-999', cells: 2, flag: '--not-missing -999' },
    ]);
    const hints = { notMissing: ['-999', 'null'] };
    expect(await ofCsv(['1.5', '-999'], { hints })).toMatchObject({ values: ['1.5', '-999'] });
    expect(await ofCsv(['a', 'NULL'], { hints })).toMatchObject({
      values: ['a', 'NULL'],
      ignored: [],
    });
  });

  test('every cell is stored, rejected or reported as ignored', async () => {
    const random = seededRandom(testSeed);
    const pick = <T>(all: readonly T[]) => all[random.integer(all.length)]!;
    const kinds = [
      ['1.5', '2'],
      ['a', 'b'],
      ['t', 'f'],
      ['3 ms', '4 ms'],
      ['true'],
      ['NA'],
      [timeAt(0)],
    ];
    const stray = ['', 'NULL', 'NaN', '-', '-999', '-999 ms', 'unknown', 'ERR', '#REF!', '7 s'];
    for (let round = 0; round < 200; round++) {
      const kind = pick(kinds);
      const cells = Array.from({ length: 12 }, () => pick(random.integer(5) === 0 ? stray : kind));
      const { rows, rejected, ignored, questions } = await ofCsv(cells);
      if (questions.length > 0) continue;
      const stored = rows.filter((row) => 'v' in row).length;
      const reported = ignored.reduce((sum, each) => sum + (each.cells ?? 0), 0);
      expect(stored + rejected.length + reported, cells.join()).toBe(cells.filter(Boolean).length);
    }
  });
});

test.each([
  [['"1.10"', '"1.1"'], 'varchar', 'file', ['1.10', '1.1']],
  [['"true"', '"NULL"'], 'varchar', 'file', ['true', 'NULL']],
  [['1', '2.5', '"NaN"', '-999'], 'double', 'file', ['1', '2.5', undefined, '-999']],
  [['true', 'false'], 'boolean', 'file', ['true', 'false']],
  [['1.1', '"1.10"'], 'varchar', 'file', ['1.1', '1.10']],
  [['1.5', '"2.5"'], 'double', 'guess', ['1.5', '2.5']],
  [['"1970-01-02T00:00:00Z"'], 'timestamp', 'guess', ['86400000000000']],
])('the JSON values %j are %s', async (written, type, source, values) => {
  const found = await imported({ 'a.json': json(written) });
  expect(found).toMatchObject({ v: { type, sources: { type: source } }, values });
});

describe('text cells of a workbook', () => {
  const text = (value: string) => `<c t="inlineStr"><is><t>${value}</t></is></c>`;
  const number = (value: string) => `<c><v>${value}</v></c>`;
  const ofSheet = (cells: readonly string[], other = number, above = '') => {
    const rows = cells.map((cell, at) => `<row>${text(timeAt(at))}${other(`${at}`)}${cell}</row>`);
    const sheet = `${above}<row>${['time', 'n', 'v'].map(text).join('')}</row>${rows.join('')}`;
    return imported({ 'a.xlsx': zipOf(workbookFiles({ sheets: [sheet] })) });
  };

  test('stay strings', async () => {
    const values = ['1.10', '1.1'];
    expect(await ofSheet(values.map(text))).toMatchObject({ v: { type: 'varchar' }, values });
  });

  test('are guessed if the sheet has nothing else', async () => {
    expect(await ofSheet(['1.5', '2.5'].map(text), text)).toMatchObject({ v: { type: 'double' } });
  });

  test('do not count above the header', async () => {
    const above = `<row>${text('Meter')}<c/>${text('007')}</row>`;
    const found = await ofSheet(['1.5', '2.5'].map(number), number, above);
    expect(found).toMatchObject({ v: { type: 'double', sources: { type: 'file' } } });
  });
});

test('flags beat the table, which beats the file, which beats a guess', async () => {
  const files = { 'a.json': json(['"1"', '"2"']) };
  const table = [{ name: 'V', isDimension: false, type: 'double' }] as const;
  const hints = { measures: { v: 'bigint' } } as const;
  expect(await imported(files, { table, hints })).toMatchObject({
    v: { name: 'V', type: 'bigint', sources: { role: 'flag', type: 'flag', name: 'table' } },
  });
  expect(await imported(files, { table })).toMatchObject({
    v: { type: 'double', sources: { role: 'table', type: 'table' } },
  });
  expect(await imported(files)).toMatchObject({
    v: { type: 'varchar', sources: { role: 'guess', type: 'file', name: 'file' } },
  });
});

test('the column of a directory is a dimension, unless the table says otherwise', async () => {
  const files = { 'a.csv': csv(['1', '2'], 'w') };
  const extra = { fixed: { v: '7' }, partitionColumns: ['v'] };
  expect(await imported(files, { extra })).toMatchObject({
    v: { role: 'dimension', sources: { role: 'path' } },
  });
  const table = [{ name: 'v', isDimension: false, type: 'bigint' }] as const;
  expect(await imported(files, { extra, table })).toMatchObject({ v: { role: 'measure' } });
});

test('names that differ in case are one column, unless a file has both', async () => {
  const files = { 'a.csv': csv(['1']), 'b.csv': csv(['2'], 'V'), 'c.json': json(['3.5'], 'V') };
  expect(await imported(files)).toMatchObject({ v: { type: 'double' }, values: ['1', '2', '3.5'] });
  const both = await imported({ 'a.csv': csv(['1']), 'b.json': json(['2,"V":3']) });
  expect(both.rows).toMatchObject([{ v: '1' }, { v: '2', V: '3' }]);
});

test('a former name stands for the renamed column', async () => {
  const table = [{ name: 'host', isDimension: true, type: 'varchar', formerNames: ['v'] }] as const;
  expect(await ofCsv(['a'], { table })).toMatchObject({ v: { role: 'dimension', name: 'host' } });
  const mixed = await imported({ 'a.csv': csv(['a']), 'b.csv': csv(['b'], 'host') }, { table });
  expect(mixed.rows).toMatchObject([{ v: 'a' }, { host: 'b' }]);
});
