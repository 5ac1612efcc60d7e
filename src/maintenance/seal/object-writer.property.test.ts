/**
 * An object whose numbers are in small pages has the same rows, types and statistics as one that
 * DuckDB encodes, for every reader.
 */

import { execFileSync } from 'node:child_process';
import { readFile, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { parquetReadObjects } from 'hyparquet';
import { compressors } from 'hyparquet-compressors';
import { afterAll, expect, test } from 'vitest';
import { needs } from '../../../test/harness/needs.ts';
import { scaled } from '../../../test/harness/scale.ts';
import { openWorkbench, SCHEMA } from '../../../test/support/components/objects.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import { PREVIOUS_RELEASE } from '../../../test/support/servers/previous-release.ts';
import type { VectorView } from '../../base/rows/vector-view.ts';
import { decodeChunk, footerOf, pagesOf, zstdDecoder } from '../../codecs/parquet/api.ts';
import { PAGE_ROWS } from '../../codecs/parquet/encode-chunk.ts';
import { readPageHeader } from '../../codecs/parquet/page-header.ts';
import { readRows } from '../../engine/api.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { ObjectReader, objectColumn, objectLayout, writeMicroTimes } from '../../magnetic/api.ts';
import { seriesStarts } from '../../magnetic/read/object-series.ts';
import { ColumnBuffer, Workspace } from './column-buffer.ts';
import { ObjectWriter } from './object-writer.ts';

const bench = await openWorkbench();
afterAll(() => bench.close());

const ROOT = join(import.meta.dirname, '..', '..', '..');
/** The measures are a double, a bigint and a timestamp. */
const LAYOUT = objectLayout(SCHEMA, { dimensions: [], columns: [4, 5, 8] });
const NUMERIC = LAYOUT.filter(({ type }) => type !== 'VARCHAR');
const MAX = 2n ** 63n - 1n;
const SERIES_ROWS = 320;

type Value = number | bigint | null;
type Draw = (below: number) => number;
type Shape<T> = (row: number, draw: Draw) => T;
/** The values of the numeric columns by their names in relations. */
type Columns = Record<string, readonly Value[]>;

const bitsOf = (draw: Draw): bigint => (BigInt(draw(2 ** 32)) << 32n) | BigInt(draw(2 ** 32));
const counterOf: Shape<number> = (row, draw) =>
  ((Math.floor(row / SERIES_ROWS) * 104_729) % 1e6) + (row % SERIES_ROWS) * 50 + draw(50);

const INTEGERS = {
  constant: () => 1n,
  times: (row) => 1_790_000_100_000_000_000n + BigInt(row % SERIES_ROWS) * 900_000_000_000n,
  counter: (row, draw) => BigInt(counterOf(row, draw)),
  codes: (_, draw) => BigInt(draw(300)) ** 5n - 7n,
  random: (_, draw) => BigInt.asIntN(63, bitsOf(draw)),
  // The sum makes deltas of every width the best encoding.
  widths: (row, draw) => BigInt(row) * 2n ** 45n + (bitsOf(draw) >> BigInt(2 + ((row >> 5) % 62))),
} satisfies Record<string, Shape<bigint>>;
const DOUBLES = {
  constant: () => 1,
  zeros: (row) => (row % 2 ? 0 : -0),
  gauge: (_, draw) => (2250 + draw(101)) / 10,
  counter: counterOf,
  decimals: (row, draw) => counterOf(row, draw) / 100,
  random: (_, draw) => draw(2 ** 32) / 4_294_967_291 - 0.5,
  nan: (row) => (row % 1000 === 1 ? Number.NaN : row),
  infinite: (row) => [row / 7, Number.POSITIVE_INFINITY, -0][row % 3]! * (row > 99 ? -1 : 1),
} satisfies Record<string, Shape<number>>;
/** Its deltas wrap around. */
const extremes: Shape<bigint> = (row) => (row % 2 ? MAX - BigInt(row - 1) : BigInt(row + 1) - MAX);
const PRESENCE: Shape<boolean>[] = [
  () => true,
  (row, draw) => row === 0 || draw(10) > 0,
  (row) => row % 5000 === 0,
  (row) => row === 0 || row >= 2 * PAGE_ROWS,
  (row) => row < 130,
];

const integers = fc.constantFrom<Shape<bigint>>(...Object.values(INTEGERS));
const nullable = (shapes: fc.Arbitrary<Shape<Value>>) =>
  fc.tuple(shapes, fc.constantFrom(...PRESENCE)).map(([shape, isPresent]): Shape<Value> => {
    return (row, draw) => (isPresent(row, draw) ? shape(row, draw) : null);
  });
const wide = fc.oneof({ arbitrary: integers, weight: 4 }, fc.constant(extremes));
const anyColumns = fc
  .tuple(
    fc.record({
      time: integers,
      ts_version: wide,
      c4: nullable(fc.constantFrom<Shape<number>>(...Object.values(DOUBLES))),
      c5: nullable(wide),
      c8: nullable(wide),
    }),
    fc.constantFrom(1, 2, 33, 129, 130, 3000, PAGE_ROWS, PAGE_ROWS + 1, 2 * PAGE_ROWS + 700),
    fc.nat(),
  )
  .map(([shapes, rows, seed]) => ({ make: () => columnsOf(shapes, rows, seed), rows, seed }));

function columnsOf(shapes: Record<string, Shape<Value>>, rows: number, seed = 1): Columns {
  const random = seededRandom(seed);
  const draw: Draw = (below) => random.integer(below);
  const valuesOf = (shape: Shape<Value>) =>
    Array.from({ length: rows }, (_, at) => shape(at, draw));
  return Object.fromEntries(Object.entries(shapes).map(([name, shape]) => [name, valuesOf(shape)]));
}

let files = 0;

async function write(
  columns: Columns,
  { pieceBytes = 2 ** 24, ...how }: { series?: number; isRetiled?: boolean; pieceBytes?: number },
) {
  const path = `${bench.directory}/${files++}.parquet`;
  const workspace = new Workspace();
  const context = { engine: bench.engine, workspace, pieceBytes, checkpoint() {} };
  await ObjectWriter.write(context, { layout: LAYOUT, path, ...how }, (writer) =>
    writer.addRows({ from: 0, until: columns['time']!.length }, async (held, slice) => {
      const buffer = new ColumnBuffer(workspace, held, {
        ...slice,
        rows: slice.until - slice.from,
      });
      const { cells, hasValue } = buffer;
      if (!buffer.isNumeric) {
        cells.fill(buffer.codeOf('cpu'));
        hasValue.fill(1);
      }
      const view = new DataView(cells.buffer, cells.byteOffset);
      const values = columns[objectColumn(held).name]?.slice(slice.from, slice.until) ?? [];
      for (const [row, value] of values.entries()) {
        hasValue[row] = value === null ? 0 : 1;
        if (typeof value === 'number') view.setFloat64(row * 8, value, true);
        else view.setBigInt64(row * 8, value ?? -1n, true);
      }
      return buffer;
    }),
  );
  return path;
}

function valuesIn(view: VectorView, from = 0, until = view.rows): Value[] {
  if (view.kind !== 'double' && view.kind !== 'bigint') throw new Error('not a number');
  const cells = view.kind === 'double' ? view.doubles : view.bigints;
  return Array.from({ length: until - from }, (_, at) =>
    view.isNull(from + at) ? null : cells[from + at]!,
  );
}

function expectSame(found: readonly unknown[], written: readonly Value[], what: string): void {
  expect(found.length, what).toBe(written.length);
  const row = written.findIndex((value, at) => !Object.is(found[at], value));
  expect(row, `${what} has ${found[row]} instead of ${written[row]}`).toBe(-1);
}

type Reader = Pick<typeof ObjectReader, 'with'>;

async function expectDecoded(reader: Reader, path: string, columns: Columns) {
  await reader.with(path, async (file) => {
    for (const { holds, name } of NUMERIC) {
      for (const group of file.groups) {
        const written = columns[name]!.slice(group.from, group.until);
        expectSame(valuesIn(await file.read(group, holds)), written, name);
        const from = Math.floor(written.length * 0.99);
        const view = await file.read(group, holds, { from, until: written.length });
        expectSame(valuesIn(view, from), written.slice(from), `the end of ${name}`);
      }
    }
  });
}

async function describedBy(path: string) {
  const { schema, row_groups: groups } = await footerOf(nodeDisk, path);
  const statistics = groups.flatMap(({ columns }) =>
    columns.map(({ meta_data: chunk }) => {
      const { min_value: min, max_value: max, null_count: nulls } = chunk!.statistics!;
      return { column: chunk!.path_in_schema, min, max, nulls };
    }),
  );
  return { columns: schema.slice(1), statistics };
}

async function expectSameForEngine(path: string, columns: Columns): Promise<void> {
  const reference = await write(columns, {});
  const differing = `SELECT count(*) FROM (SELECT a FROM '${path}' a) POSITIONAL JOIN
    (SELECT b FROM '${reference}' b) WHERE a IS DISTINCT FROM b`;
  expect(await readRows(bench.engine, differing)).toEqual([[0n]]);
}

test('DuckDB, hyparquet and the decoder read what was written', needs('zstd'), async () => {
  const property = fc.property(anyColumns, async ({ make }) => {
    const columns = make();
    const path = await write(columns, { isRetiled: true });
    await expectDecoded(ObjectReader, path, columns);
    await expectSameForEngine(path, columns);
    expect(await describedBy(path)).toEqual(await describedBy(await write(columns, {})));
    const file = Uint8Array.from(await readFile(path)).buffer;
    const parsers = { timestampFromNanoseconds: (nanos: bigint) => nanos };
    const rows = await parquetReadObjects({ file, compressors, parsers });
    for (const { name, nameInFile } of NUMERIC) {
      const found = rows.map((row) => row[nameInFile]);
      expectSame(found, columns[name]!, `${name} in hyparquet`);
    }
  });
  await fc.assert(property, { numRuns: scaled(40) });
});

test('the previous release decodes what was written', needs('zstd', 'history'), async () => {
  const archive = `${bench.directory}/release.tar`;
  const sources = [PREVIOUS_RELEASE.commit, 'src', 'package.json'];
  execFileSync('git', ['archive', '--output', archive, ...sources], { cwd: ROOT });
  execFileSync('tar', ['-xf', archive, '-C', bench.directory]);
  await symlink(join(ROOT, 'node_modules'), `${bench.directory}/node_modules`);
  const released = await import(`${bench.directory}/src/magnetic/object-reader.ts`);
  const reader: Reader = released.ObjectReader;
  const property = fc.property(anyColumns, async ({ make }) => {
    const columns = make();
    await expectDecoded(reader, await write(columns, { isRetiled: true }), columns);
  });
  await fc.assert(property, { numRuns: scaled(40) });
});

test(
  'keys that are encoded as runs read like those that DuckDB encodes',
  needs('zstd'),
  async () => {
    const layout = LAYOUT.filter(({ type }) => type === 'VARCHAR');
    const writeRuns = async (
      runs: readonly (readonly [string | null, number])[],
      isRetiled: boolean,
    ) => {
      const path = `${bench.directory}/${files++}.parquet`;
      const texts = runs.flatMap(([text, length]) => Array<string | null>(length).fill(text));
      const workspace = new Workspace();
      const context = { engine: bench.engine, workspace, pieceBytes: 2 ** 24, checkpoint() {} };
      await ObjectWriter.write(context, { layout, path, isRetiled }, (writer) =>
        writer.addRows({ from: 0, until: texts.length }, async (held, slice) => {
          const buffer = new ColumnBuffer(workspace, held, { ...slice, rows: texts.length });
          for (const [row, text] of texts.entries()) {
            buffer.hasValue[row] = +(text !== null);
            buffer.cells[row] = buffer.codeOf(text ?? '');
          }
          return buffer;
        }),
      );
      return path;
    };
    const text = fc.option(fc.oneof(fc.constantFrom('', 'é', '😀', '\uffff'), fc.string()));
    const runs = fc.array(fc.tuple(text, fc.integer({ min: 1, max: 40 })), {
      maxLength: 900,
      size: 'max',
    });
    // The longer run of NULLs fills the first row group.
    const property = fc.property(fc.constantFrom(0, 62_000), runs, async (nulls, others) => {
      const all = [[null, nulls], ['cpu', 3], ...others] as const;
      const [own, reference] = [await writeRuns(all, true), await writeRuns(all, false)];
      for (const condition of ['true', "measure_name = 'cpu'", "measure_name > 'é'"]) {
        const read = (path: string) =>
          readRows(
            bench.engine,
            `SELECT md5(list(measure_name ORDER BY file_row_number)::varchar) FROM '${path}' WHERE ${condition}`,
          );
        expect(await read(own)).toEqual(await read(reference));
      }
      const startsOf = (path: string) =>
        ObjectReader.with(path, (file) => seriesStarts(file, [{ kind: 'measure-name' }]));
      expect(await startsOf(own)).toEqual(await startsOf(reference));
      if (nulls === 0) expect(await describedBy(own)).toEqual(await describedBy(reference));
    });
    await fc.assert(property, { numRuns: scaled(20) });
  },
);

const METERS = { time: INTEGERS.times, ts_version: INTEGERS.constant, c4: DOUBLES.decimals };
const ALL = { ...METERS, c5: INTEGERS.codes, c8: INTEGERS.counter };

async function chunksOf(path: string, name: string) {
  const { row_groups: groups } = await footerOf(nodeDisk, path);
  const { nameInFile } = LAYOUT.find((column) => column.name === name)!;
  const chunks = groups.flatMap(({ columns }) => columns.map(({ meta_data: chunk }) => chunk!));
  return chunks.filter((chunk) => chunk.path_in_schema[0] === nameInFile);
}

test('pages that exceed the memory of a piece wait in files', needs('zstd'), async () => {
  const columns = columnsOf({ ...ALL, c4: DOUBLES.random }, 50_000);
  const path = await write(columns, { series: 5000, pieceBytes: 100_000 });
  await expectDecoded(ObjectReader, path, columns);
});

test('an encoding that has lost is tried again when the values change', needs('zstd'), async () => {
  const c4: Shape<number> = (row, draw) =>
    (row < 70_000 ? DOUBLES.gauge : DOUBLES.random)(row, draw);
  const columns = columnsOf({ ...ALL, c4 }, 130_000);
  const path = await write(columns, { isRetiled: true });
  const chunks = await chunksOf(path, 'c4');
  expect(chunks.map((chunk) => chunk.dictionary_page_offset !== undefined)).toEqual([
    true,
    false,
    false,
  ]);
  await expectDecoded(ObjectReader, path, columns);
});

test('with many series, each page can be decoded without the others', needs('zstd'), async () => {
  const rows = 2 * PAGE_ROWS + 5;
  const columns = columnsOf(ALL, rows);
  const path = await write(columns, { series: 5000 });
  const file = await readFile(path);
  const zstd = await zstdDecoder();
  const memory = new ArrayBuffer(rows * 8);
  for (const { name } of NUMERIC) {
    const chunk = (await chunksOf(path, name))[0]!;
    const { offset, bytes: length } = pagesOf(chunk);
    const dictionary = file.subarray(offset, Number(chunk.data_page_offset));
    let at = offset + dictionary.length;
    for (let from = 0; from < rows; from += PAGE_ROWS) {
      const { end, compressedLength, values } = readPageHeader(file, at);
      const bytes = Buffer.concat([dictionary, file.subarray(at, end + compressedLength)]);
      const view = decodeChunk(chunk, { bytes, rows: values, memory }, zstd);
      expectSame(valuesIn(view), columns[name]!.slice(from, from + PAGE_ROWS), name);
      at = end + compressedLength;
    }
    if (name !== 'c4') continue;
    const lengths: number[] = [];
    const needed = { from: PAGE_ROWS, until: PAGE_ROWS + 1 };
    const bytes = file.subarray(offset, offset + length);
    decodeChunk(chunk, { bytes, rows, memory, needed }, (packed, pageBytes, allocate) => {
      lengths.push(pageBytes);
      return zstd(packed, pageBytes, allocate);
    });
    expect(lengths, 'only the page with the row is decompressed').toHaveLength(1);
  }
});

test('an object of few series keeps one page for each row group', async () => {
  const path = await write(columnsOf(ALL, 2 * PAGE_ROWS), { series: 100 });
  const [chunk] = await chunksOf(path, 'c4');
  const header = readPageHeader(await readFile(path), Number(chunk!.data_page_offset));
  expect(header.values).toBe(2 * PAGE_ROWS);
});

test.for([
  [1, 122_880],
  [1000, PAGE_ROWS],
])('times that vary by %i give pages of %i rows', needs('zstd'), async ([jitter, pageRows]) => {
  const time: Shape<Value> = (row, draw) => BigInt(row * 1000 + draw(jitter!));
  const columns = columnsOf({ ...ALL, time }, 122_880);
  const path = await write(columns, { series: 100 });
  await expectDecoded(ObjectReader, path, columns);
  const [chunk] = await chunksOf(path, 'c4');
  expect(readPageHeader(await readFile(path), Number(chunk!.data_page_offset)).values).toBe(
    pageRows,
  );
});

test.for<[string, string, Shape<Value>, number]>([
  ['a constant', 'ts_version', INTEGERS.constant, 0.01],
  ['regular times', 'time', INTEGERS.times, 0.12],
  ['an integer counter', 'c5', INTEGERS.counter, 1],
  ['a counter of doubles', 'c4', DOUBLES.counter, 1.7],
  ['a gauge', 'c4', DOUBLES.gauge, 0.9],
  ['short decimals', 'c4', DOUBLES.decimals, 3.1],
  ['random doubles', 'c4', DOUBLES.random, 7.1],
])('few bytes per value: %s', needs('zstd'), async ([, name, shape, bytesMax]) => {
  const rows = 4 * PAGE_ROWS;
  const path = await write(columnsOf({ ...METERS, [name]: shape }, rows), { isRetiled: true });
  const [chunk] = await chunksOf(path, name);
  expect(Number(chunk!.total_compressed_size) / rows).toBeLessThan(bytesMax);
});

test('several row groups keep their Bloom filters, and work for Iceberg', async () => {
  const rows = 62_000;
  const c5: Shape<Value> = (row) => BigInt(row >> 6) * 2n;
  const columns = columnsOf({ ...ALL, c5, c8: (row) => (row < 10 ? 1n : null) }, rows);
  const path = await write(columns, { isRetiled: true });
  await expectSameForEngine(path, columns);
  await expectDecoded(ObjectReader, path, columns);
  const groupsWith = (value: number) =>
    readRows(
      bench.engine,
      `SELECT row_group_id FROM parquet_bloom_probe('${path}', 'count', ${value}::BIGINT)
       WHERE NOT bloom_filter_excludes`,
    );
  expect(await groupsWith(4)).toEqual([[0n]]);
  expect(await groupsWith(1930)).toEqual([[1n]]);
  expect(await groupsWith(5)).toEqual([]);

  const run = (statement: string) => readRows(bench.engine, statement);
  const times = { columns: LAYOUT.filter(({ name }) => name === 'time'), path: `${path}.times` };
  await writeMicroTimes({ disk: nodeDisk, run }, { path, rows }, times);
  const joined = await nodeDisk.open(`${path}.joined`, 'create');
  await joined.write([await readFile(path), await readFile(times.path)], 0);
  await joined.close();
  const hashOf = (file: string) =>
    run(`SELECT sum(hash(epoch_us(time), idle, count))::VARCHAR FROM read_parquet('${file}')`);
  expect(await hashOf(`${path}.joined`)).toEqual(await hashOf(path));
});
