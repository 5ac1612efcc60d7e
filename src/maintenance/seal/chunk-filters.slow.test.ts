/** DuckDB, as an independent reader, probes the Bloom filters of sealed objects. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { LAYOUT, type PlainRow, SCHEMA } from '../../../test/support/components/objects.ts';
import { SealBench } from '../../../test/support/components/seal-bench.ts';
import { textLiteral } from '../../base/text/sql-quotes.ts';
import { readRows } from '../../engine/api.ts';
import { positionsStatement } from '../../magnetic/api.ts';
import type { TileObject } from '../../tiles/api.ts';

/** DuckDB uses no dictionary for this many distinct values, and so writes no filter itself. */
const GROUP_ROWS = 26_000;
const ALPHABET = [..."a\u0000é'€😀\ufeffz"];

const integerOf = (at: number): bigint => BigInt.asIntN(64, BigInt(at) ** 3n * 0x9e3779b97f4a7c15n);
/** The lengths cover all branches of the hash function. */
const stringOf = (at: number): string =>
  at === 0 ? '' : `${ALPHABET[at % 8]}${at.toString(36)}`.padEnd(at % 101, '-');
const rowsBy = (count: number, rowOf: (at: number) => PlainRow): PlainRow[] =>
  Array.from({ length: count }, (_, at) => ({
    measure_name: 'cpu',
    time: BigInt(at),
    ...rowOf(at),
  }));

let bench: SealBench;
let events: TileObject;
beforeAll(async () => {
  bench = await SealBench.open(256 * 2 ** 20);
  const rows = rowsBy(122_880 + GROUP_ROWS, (at) => ({
    d1: 'h',
    ...(at % 50 !== 49 && { c5: integerOf(at), c6: stringOf(at) }),
  }));
  const { objects } = await bench.seal(SCHEMA, { generations: [rows], pieceBytes: 2 ** 26 });
  events = objects[0]!;
});
afterAll(() => bench.engine.close());

const fileOf = ({ key }: TileObject): string => `'${bench.magnetic.path(key)}'`;

/** Returns the row groups that may have the value. */
async function groupsWith(object: TileObject, column: string, value: string | bigint) {
  const literal = typeof value === 'string' ? textLiteral(value) : `CAST('${value}' AS BIGINT)`;
  const probe = `parquet_bloom_probe(${fileOf(object)}, '${column}', ${literal})`;
  const select = `SELECT row_group_id FROM ${probe} WHERE NOT bloom_filter_excludes`;
  return (await readRows(bench.engine, select)).map(([group]) => Number(group));
}

/** Returns the columns without a dictionary that have a filter, and the largest filter of each. */
async function filteredColumns(object: TileObject) {
  const select = `SELECT path_in_schema, max(bloom_filter_length) // 1024
    FROM parquet_metadata(${fileOf(object)})
    WHERE bloom_filter_length > 0 AND encodings NOT LIKE '%DICTIONARY%' GROUP BY ALL`;
  return Object.fromEntries(await readRows(bench.engine, select));
}

test('no value that a row group has is filtered out', async () => {
  expect(await filteredColumns(events)).toEqual({ count: 256n, state: 256n });
  for (let step = 0; step < 303; step++) {
    const at = step * 491;
    if (at % 50 === 49) continue;
    const group = Math.floor(at / 122_880);
    expect(await groupsWith(events, 'state', stringOf(at))).toContain(group);
    expect(await groupsWith(events, 'count', integerOf(at))).toContain(group);
  }
});

test('nearly all other values are filtered out', async () => {
  let falsePositives = 0;
  for (let at = 200_000; at < 200_050; at++) {
    falsePositives += (await groupsWith(events, 'state', stringOf(at))).length;
    falsePositives += (await groupsWith(events, 'count', integerOf(at))).length;
  }
  expect(falsePositives).toBeLessThan(3);
});

test('a mutation keeps the filters of copied row groups, and builds those of the others', async () => {
  const named = { path: bench.magnetic.newStagingPath(), selection: 'others' } as const;
  await readRows(bench.engine, positionsStatement('SELECT CAST(130000 AS BIGINT)', named));
  const { objects } = await bench.seal(SCHEMA, { objects: [events], named, pieceBytes: 2 ** 26 });
  expect(await groupsWith(objects[0]!, 'state', stringOf(7))).toEqual([0]);
  expect(await groupsWith(objects[0]!, 'state', stringOf(130_001))).toEqual([1]);
  expect(await groupsWith(objects[0]!, 'state', stringOf(130_000))).toEqual([]);
  const select = `SELECT time FROM rows WHERE c6 = ${textLiteral(stringOf(130_001))}`;
  expect(await bench.query(objects, LAYOUT, select)).toEqual([[130_001n]]);
});

test.each<[string, (at: number) => PlainRow, Record<string, bigint>]>([
  ['gauges of metrics get no filter', (at) => ({ d1: 'h', c5: integerOf(at) >> 30n }), {}],
  ['random integers get a filter', (at) => ({ d1: 'h', c5: integerOf(at) }), { count: 64n }],
  [
    'a unique dimension gets a filter, and so do the integers beside it',
    (at) => ({ d1: `request-${at}`, c5: BigInt(at) }),
    { host: 64n, count: 64n },
  ],
])(
  '%s',
  async (_, rowOf, kilobytes) => {
    const { objects } = await bench.seal(SCHEMA, { generations: [rowsBy(GROUP_ROWS, rowOf)] });
    expect(await filteredColumns(objects[0]!)).toEqual(kilobytes);
  },
  60_000,
);

test('a filter that was halved for repeated values still has all of them', async () => {
  const rows = rowsBy(4 * GROUP_ROWS, (at) => ({ d1: 'h', c6: `v${at % GROUP_ROWS}` }));
  const { objects } = await bench.seal(SCHEMA, { generations: [rows], pieceBytes: 2 ** 26 });
  expect(await filteredColumns(objects[0]!)).toEqual({ state: 64n });
  for (let at = 0; at < GROUP_ROWS; at += 260) {
    expect(await groupsWith(objects[0]!, 'state', `v${at}`)).toEqual([0]);
  }
});
