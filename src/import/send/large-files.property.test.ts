/**
 * Large files are surveyed in blocks or as vectors, and Parquet is converted by column. Both must
 * give what reading each row by itself gives, also if an unusual value comes late.
 */
import * as fc from 'fast-check';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import { type ColumnBatch, recordsOf } from '../../codecs/columns/api.ts';
import { openSources } from '../detect/open-source.ts';
import type { Mapping } from '../infer/mapping.ts';
import { type SurveyOptions, surveyFiles } from '../infer/survey.ts';
import { surveyMapping } from '../infer/survey-mapping.ts';
import type { FileStore } from '../read/file-store.ts';
import { importBatches } from './batches.ts';
import { localParsers } from './block-parsers.ts';
import { mappedRows } from './found-rows.ts';

const START_MS = Date.UTC(2026, 0, 1);
const DEVICES = 7;
const NO_HINTS = { time: {}, dimensions: {}, measures: {}, skipped: [] };

function storeOf(bytes: Uint8Array<ArrayBuffer>): FileStore {
  const slice = (from: number, until?: number) => ({
    arrayBuffer: async () => bytes.slice(from, until).buffer,
  });
  return {
    open: async (name) => ({ name, size: bytes.length, modifiedMs: 0, slice }),
    gunzip: (packed) => packed,
  };
}

/** Returns the number of rows, and the mapping or the columns about which the import would ask. */
async function decisionOf(store: FileStore, path: string, options: SurveyOptions) {
  const survey = await surveyFiles(store, await openSources(store, { path }, {}, []), options);
  const guess = surveyMapping(survey, { table: [], measureName: 'm', hints: NO_HINTS })!;
  return {
    rows: survey.rows,
    ...('mapping' in guess ? { mapping: guess.mapping } : { asks: guess.questions.length }),
  };
}

const CSV_COLUMNS: readonly ((row: number) => string)[] = [
  (row) => `${row}`,
  (row) => `${row % 3}`,
  (row) => `${(row % 977) / 8}`,
  (row) => (row % 5 === 0 ? '' : `${-row}.5`),
  (row) => `state ${row % 4}`,
  (row) => `order-${row}`,
  (row) => `${row % 2 === 0}`,
  () => '',
];
const ODD_CELLS = [
  'x',
  '1.5',
  '1e3',
  '"1,5"',
  'NA',
  '-9999',
  '007',
  '99999999999999999999',
  '"a\nb"',
  ' 4 ',
  'é',
];

test('a CSV file that is skimmed gets the mapping of one that is read in full', async () => {
  const rows = 25_000;
  const columns = fc.array(fc.constantFrom(...CSV_COLUMNS), { minLength: 1, maxLength: 4 });
  const odd = fc.tuple(
    fc.integer({ min: 9000, max: rows - 1 }),
    fc.nat(5),
    fc.constantFrom(...ODD_CELLS),
  );
  let tallied = 0;
  const local = localParsers();
  const tally: typeof local.tally = async (format, block) => {
    const found = await local.tally(format, block);
    tallied += found?.rows ?? 0;
    return found;
  };
  const property = fc.property(
    columns,
    fc.array(odd, { maxLength: 2 }),
    async (cellsOf, changes) => {
      const table = Array.from({ length: rows }, (_, row) => [
        new Date(START_MS + Math.floor(row / DEVICES) * 1000).toISOString(),
        `pump-${row % DEVICES}`,
        ...cellsOf.map((cellOf) => cellOf(row)),
      ]);
      for (const [row, column, text] of changes) table[row]![column % table[row]!.length] = text;
      const header = ['time', 'device', ...cellsOf.map((_, at) => `c${at}`)];
      const store = storeOf(new TextEncoder().encode(`${[header, ...table].join('\n')}\n`));
      const skimming = { tallies: { ...local, tally }, sampleRows: 2000 };
      const outcomeWith = (options: SurveyOptions) =>
        decisionOf(store, 'a.csv', options).catch(String);
      expect(await outcomeWith(skimming)).toEqual(await outcomeWith({}));
    },
  );
  await fc.assert(property, { numRuns: scaled(60, 6) });
  expect(tallied).toBeGreaterThan(rows);
});

const PARQUET_COLUMNS = [
  { type: 'DOUBLE', usual: (row: number) => (row % 977) / 8, odd: [Number.NaN, -0, 1e300, null] },
  { type: 'DOUBLE', usual: (row: number) => row, odd: [0.5, Number.POSITIVE_INFINITY, -9999] },
  { type: 'FLOAT', usual: (row: number) => row / 10, odd: [null] },
  { type: 'INT32', usual: (row: number) => (row % 5 === 0 ? null : -row), odd: [2 ** 31 - 1] },
  { type: 'INT64', usual: (row: number) => BigInt(row), odd: [2n ** 63n - 1n, null] },
  { type: 'BOOLEAN', usual: (row: number) => row % 2 === 0, odd: [null] },
  {
    type: 'STRING',
    usual: (row: number) => `state ${row % 4}`,
    odd: ['', null, 'é😀', 'x'.repeat(70_000)],
  },
  { type: 'STRING', usual: (row: number) => `order-${row}`, odd: ['', 'NA'] },
] as const;

const parquetFiles = fc
  .record({
    kinds: fc.array(fc.constantFrom(...PARQUET_COLUMNS), { minLength: 1, maxLength: 4 }),
    changes: fc.array(fc.tuple(fc.integer({ min: 600, max: 2999 }), fc.nat(5), fc.nat(3)), {
      maxLength: 4,
    }),
    rowGroupSize: fc.constantFrom(700, 3000),
  })
  .map(({ kinds, changes, rowGroupSize }) => {
    const columns = [
      {
        type: 'TIMESTAMP',
        usual: (row: number) => new Date(START_MS + Math.floor(row / DEVICES) * 1000),
        odd: [null],
      },
      { type: 'STRING', usual: (row: number) => `pump-${row % DEVICES}`, odd: [null, '', 'é'] },
      ...kinds,
    ] as const;
    const columnData = columns.map(({ type, usual }, at) => ({
      name: ['time', 'device'][at] ?? `c${at}`,
      type,
      data: Array.from({ length: 3000 }, (_, row): unknown => usual(row)),
    }));
    for (const [row, column, value] of changes) {
      const { odd } = columns[column % columns.length]!;
      columnData[column % columns.length]!.data[row] = odd[value % odd.length];
    }
    return storeOf(new Uint8Array(parquetWriteBuffer({ columnData, rowGroupSize })));
  });

/** Returns each record or error, after the number of its row. */
async function outcomesOf(store: FileStore, mapping: Mapping) {
  const files = await openSources(store, { path: 'a.parquet' }, {}, []);
  const [byColumn, byRow] = [[] as string[], [] as string[]];
  const add = async (to: string[], { bytes, ids }: ColumnBatch, lineOf: (id: number) => number) => {
    for (const [at, record] of (await recordsOf(bytes)).entries())
      to.push(`${lineOf(ids[at]!)} ${JSON.stringify(record)}`);
  };
  for await (const { columns, faults, sourceOf } of importBatches(store, { files, mapping })) {
    for (const batch of columns) await add(byColumn, batch, (id) => sourceOf(id).line);
    byColumn.push(...faults.map(({ source, reason }) => `${source.line} ${reason}`));
  }
  const { builder, rows } = await mappedRows(store, files[0]!, { mapping, onBytes: undefined });
  for await (const some of rows)
    for (const { line, cells } of some) {
      const error = builder.append(cells, line);
      if (typeof error === 'string') byRow.push(`${line} ${error}`);
    }
  for (const batch of builder.writer.take()) await add(byRow, batch, (id) => id);
  return { byColumn: byColumn.sort(), byRow: byRow.sort() };
}

test('a Parquet file that is read by column gives the mapping and the records of its rows', async () => {
  let records = 0;
  const property = fc.property(parquetFiles, async (store) => {
    const decision = await decisionOf(store, 'a.parquet', { sampleRows: Number.POSITIVE_INFINITY });
    expect(await decisionOf(store, 'a.parquet', { sampleRows: 500 })).toEqual(decision);
    if (!('mapping' in decision)) return;
    const { byColumn, byRow } = await outcomesOf(store, decision.mapping);
    expect(byColumn).toEqual(byRow);
    records += byRow.length;
  });
  await fc.assert(property, { numRuns: scaled(150, 15) });
  expect(records).toBeGreaterThan(3000);
});
