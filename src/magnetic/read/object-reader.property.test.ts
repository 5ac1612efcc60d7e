/** Columns that are read without an engine have the values that DuckDB reads, however it wrote them. */

import { readFile, writeFile } from 'node:fs/promises';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import {
  heldBy,
  LAYOUT,
  openWorkbench,
  type Workbench,
  writeObject,
} from '../../../test/support/components/objects.ts';
import { assertDefined } from '../../base/assert.ts';
import { footerOf, hasValues, pagesOf } from '../../codecs/parquet/api.ts';
import { readRows, type VectorValue, type VectorView } from '../../engine/api.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { ObjectReader, objectsRelation, SummaryCache } from '../api.ts';

let bench: Workbench;
beforeAll(async () => {
  bench = await openWorkbench();
});
afterAll(() => bench.close());

/** Values of row `i`: few or many different ones, ascending or not, with NULLs or without. */
const COLUMNS = {
  c0: ['i % 100 / 4', 'sqrt(i)', "'nan'::DOUBLE", 'CASE WHEN i % 3 = 0 THEN -i END', 'NULL'],
  c4: ['hash(i) / 7', '1.5', 'CASE WHEN i % 1000 > 0 THEN i % 7 END', "'-infinity'::DOUBLE"],
  c5: ['i', 'i * 1000003 - 9007199254740993', '(hash(i) >> 1)::BIGINT', '-(i % 5)', 'NULL'],
  c6: ["'grün ' || i", "repeat('é', i % 300)", "CASE WHEN i % 2 = 0 THEN 'x' END", "''"],
  c7: ['i % 3 = 0', 'true', 'CASE WHEN i % 5 > 0 THEN i % 2 = 0 END', 'NULL'],
  c8: ['9223372036854775807', '1700000000000000000 + i * 1e9::BIGINT', 'i % 9', 'NULL'],
} as const;
const TYPES = {
  c0: 'DOUBLE',
  c4: 'DOUBLE',
  c5: 'BIGINT',
  c6: 'VARCHAR',
  c7: 'BOOLEAN',
  c8: 'BIGINT',
};

const columns = fc.record(
  Object.fromEntries(Object.entries(COLUMNS).map(([id, texts]) => [id, fc.constantFrom(...texts)])),
);
const times = fc.constantFrom('i * 10000000000', 'i * 7 + hash(i) % 5', '-i', '(i % 1000) * 60');
/** A row group has 122,880 rows. */
const rowCounts = fc.constantFrom(1, 9, 2049, 130_000);

function cellOf(view: VectorView, row: number): VectorValue {
  if (view.isNull(row)) return null;
  switch (view.kind) {
    case 'double':
      return assertDefined(view.doubles[row], 'a double');
    case 'bigint':
      return assertDefined(view.bigints[row], 'an integer');
    case 'boolean':
      return view.bytes[row] === 1;
    case 'varchar':
      return view.text(row);
    default:
      throw new Error(`no column of an object is a ${view.kind}`);
  }
}

async function columnsOf(path: string): Promise<VectorValue[][]> {
  const file = await ObjectReader.open(path);
  const rows: VectorValue[][] = [];
  for (const group of file.groups) {
    const own = Array.from({ length: group.until - group.from }, (): VectorValue[] => []);
    for (const held of heldBy(LAYOUT)) {
      const view = await file.read(group, held);
      for (const [row, cells] of own.entries()) cells.push(cellOf(view, row));
    }
    rows.push(...own);
  }
  await file.close();
  return rows;
}

/** Reads a range of each group on its own. Returns the first cell that differs from `expected`. */
async function differenceInRanges(
  path: string,
  shares: readonly number[],
  expected: readonly (readonly VectorValue[])[],
): Promise<string | undefined> {
  return await ObjectReader.with(path, async (file) => {
    for (const group of file.groups) {
      const bounds = shares.map((share) => Math.floor(share * (group.until - group.from - 1)));
      const needed = { from: Math.min(...bounds), until: Math.max(...bounds) + 1 };
      for (const [column, held] of heldBy(LAYOUT).entries()) {
        const view = await file.read(group, held, needed);
        for (let row = needed.from; row < needed.until; row++) {
          const value = expected[group.from + row]![column];
          if (!Object.is(cellOf(view, row), value)) return `row ${row}, column ${column}`;
        }
      }
    }
    return undefined;
  });
}

/** Compares the locations of the chunks with the footer as hyparquet parses it. */
async function expectSameLocations(path: string): Promise<void> {
  const { schema, row_groups: groups } = await footerOf(nodeDisk, path);
  const isExact = (value: unknown) =>
    typeof value === 'bigint' ? Number.isSafeInteger(Number(value)) : Number.isFinite(value);
  const expected = groups.map(({ columns: chunks }) =>
    chunks.map(({ meta_data: metadata }, at) => {
      const chunk = assertDefined(metadata, 'metadata');
      const bounds = [chunk.statistics?.min_value, chunk.statistics?.max_value];
      const { bloom_filter_offset: offset, bloom_filter_length: length } = chunk;
      const location = {
        type: chunk.type,
        codec: chunk.codec,
        ...pagesOf(chunk),
        uncompressedBytes: Number(chunk.total_uncompressed_size),
        hasValues: hasValues(chunk),
        bounds: bounds.every(isExact) ? bounds.map(Number) : undefined,
        bloomFilter: length && { offset: Number(offset), length },
      };
      return [schema[at + 1]?.field_id, location];
    }),
  );
  const found = await ObjectReader.with(path, async (file) => file.groups);
  expect(found.map((group) => [...group.columns])).toEqual(expected);
}

it('has the same values in every column, and in any range of rows', async () => {
  const share = fc.nat(1000).map((thousandths) => thousandths / 1000);
  const random = fc.record({
    columns,
    time: times,
    rows: rowCounts,
    range: fc.tuple(share, share),
  });
  let objects = 0;
  await fc.assert(
    fc.property(random, async ({ columns: texts, time, rows, range }) => {
      const items = Object.entries(texts).map(
        ([name, text]) => `(${text})::${TYPES[name as keyof typeof TYPES]} AS ${name}`,
      );
      const relation = `SELECT 'eu' AS d0, 'host-' || (i % 10) AS d1, 'cpu' AS measure_name,
        (${time})::BIGINT AS "time", 1::BIGINT AS ts_version, ${items.join(', ')}
        FROM range(${rows}) AS t(i)`;
      const path = `${bench.directory}/columns-${objects++}.parquet`;
      const plan = { layout: LAYOUT, relation, path, sortFirst: { kind: 'measure' as const } };
      await writeObject(bench.engine, plan);
      const read = objectsRelation({ objects: [{ path, rows }], columns: heldBy(LAYOUT) });
      const expected = await readRows(bench.engine, assertDefined(read, 'a relation'));
      await expectSameLocations(path);
      const found = await columnsOf(path);
      expect(found.length).toBe(rows);
      const differing = found.findIndex((row, at) => {
        const other = assertDefined(expected[at], 'a row');
        return row.some((value, column) => !Object.is(value, other[column]));
      });
      expect([differing, found[differing]]).toEqual([-1, undefined]);
      expect(await differenceInRanges(path, range, found)).toBeUndefined();
    }),
    { numRuns: scaled(12) },
  );
});

it('has its footer parsed once if the summary cache has space for it', async () => {
  const path = `${bench.directory}/footer.parquet`;
  const relation = `SELECT 'eu' AS d0, 'a' AS d1, 'cpu' AS measure_name, 1::BIGINT AS "time",
    1::BIGINT AS ts_version, 1.5 AS c0, 2.5 AS c4, 1::BIGINT AS c5, 'x' AS c6, true AS c7,
    1::BIGINT AS c8`;
  await writeObject(bench.engine, { layout: LAYOUT, relation, path, sortFirst: undefined });
  for (const bytesMax of [100, 100_000]) {
    const cache = new SummaryCache(bytesMax);
    const open = () => ObjectReader.open(path, { summaries: cache });
    const [first, second] = [await open(), await open()];
    expect(first.groups === second.groups).toBe(bytesMax > 100);
    expect(cache.bytes).toBeLessThanOrEqual(bytesMax);
    for (const reader of [first, second]) reader.close();
  }
});

it('is rejected if a page cannot be decompressed', async () => {
  const path = `${bench.directory}/damaged.parquet`;
  const relation = `SELECT 'eu' AS d0, 'a' AS d1, 'cpu' AS measure_name, i AS "time",
    1::BIGINT AS ts_version, 1.5 AS c0, i % 9 / 2 AS c4, i AS c5, 'x' AS c6, true AS c7, i AS c8
    FROM range(3000) AS t(i)`;
  await writeObject(bench.engine, { layout: LAYOUT, relation, path, sortFirst: undefined });
  const bytes = await readFile(path);
  // Each compressed page begins with these bytes.
  const frame = Buffer.from([0x28, 0xb5, 0x2f, 0xfd]);
  for (let at = bytes.indexOf(frame); at >= 0; at = bytes.indexOf(frame)) bytes.fill(0, at, at + 4);
  await writeFile(path, bytes);
  await expect(columnsOf(path)).rejects.toThrow(/a page of an object (has its|cannot)/);
});
