/** An object with a second file behind it: another reader of Parquet finds microseconds. */
import { readFile, stat, writeFile } from 'node:fs/promises';
import { asyncBufferFromFile, parquetMetadataAsync, parquetReadObjects } from 'hyparquet';
import { compressors } from 'hyparquet-compressors';
import { afterAll, beforeAll, expect, it } from 'vitest';
import {
  LAYOUT,
  openWorkbench,
  type PlainRow,
  type Workbench,
  written,
} from '../../../test/support/components/objects.ts';
import { assertDefined } from '../../base/assert.ts';
import type { Nanos } from '../../base/brand.ts';
import { readRows } from '../../engine/api.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { omittedRowsStatement, positionsStatement, restOfTime, writeMicroTimes } from '../api.ts';

let bench: Workbench;
beforeAll(async () => {
  bench = await openWorkbench();
});
afterAll(() => bench.close());

const TIMES = LAYOUT.filter(({ type }) => type === 'TIMESTAMP_NS');

async function joinedRows(rows: readonly PlainRow[], name: string) {
  const { path } = await written(bench, rows);
  return await joinedFile({ path, rows: rows.length }, name);
}

/** Reads both files as one. */
async function joinedFile(object: { readonly path: string; readonly rows: number }, name: string) {
  const times = `${bench.directory}/${name}.times`;
  const run = (statement: string) => readRows(bench.engine, statement);
  const wanted = { columns: TIMES, path: times };
  const joined = await writeMicroTimes({ disk: nodeDisk, run }, object, wanted);
  const whole = `${bench.directory}/${name}.whole`;
  await writeFile(whole, Buffer.concat([await readFile(object.path), await readFile(times)]));
  expect((await stat(whole)).size).toBe(joined.bytes);
  const file = await asyncBufferFromFile(whole);
  const parsers = { timestampFromMicroseconds: (micros: bigint) => micros };
  const found = await parquetReadObjects({ file, compressors, parsers });
  const { row_groups: groups } = await parquetMetadataAsync(file);
  return {
    joined,
    found: found.toSorted((a, b) => (a['time'] < b['time'] ? -1 : 1)),
    groups: groups.map(({ num_rows: rows }) => rows),
  };
}

it('splits each time into two columns, including times before 1970 and the maximum time', async () => {
  const first = -9_223_286_399_999_999_999n;
  const nanos = [first, -1001n, -1000n, -1n, 0n, 999n, 1_700_000_000_123_456_789n];
  const rows = nanos.map((time, at) => ({
    d1: `host ${at}`,
    measure_name: 'm',
    time,
    ts_version: 1n,
    c4: at,
    ...(at > 0 && { c8: at === 1 ? 2n ** 63n - 1n : time }),
  }));
  const { found, joined } = await joinedRows(rows, 'all');
  const namesOf = (id: number) => {
    const column = assertDefined(
      TIMES.find(({ fieldId }) => fieldId === id),
      'a column',
    );
    return [column.nameInFile, restOfTime(column).nameInFile] as const;
  };
  const nanosIn = (row: Record<string, unknown>, [micros, rest] = namesOf(1)) =>
    row[micros] == null ? undefined : (row[micros] as bigint) * 1000n + BigInt(row[rest] as number);
  expect(
    found.map((row) => [row['host'], nanosIn(row), nanosIn(row, namesOf(100_008)), row['idle']]),
  ).toEqual(rows.map(({ d1, time: whole, c8, c4 }) => [d1, whole, c8, c4]));
  const bound = joined.columns.get(1)?.bounds?.map((end) => Buffer.from(end).readBigInt64LE());
  expect(bound).toEqual([first / 1000n - 1n, 1_700_000_000_123_456n]);
  const texts = joined.columns.get(1001)?.bounds?.map((end) => Buffer.from(end).toString());
  expect(texts).toEqual(['host 0', 'host 6']);
  expect(joined.columns.get(1_100_008)).toMatchObject({ values: 7, nulls: 1 });
  expect([...joined.columns.keys()]).toEqual([1000, 1001, 3, 1, 2, 1_000_001, 1_100_008]);
});

it('omits the nanosecond column if all its values are 0', async () => {
  const row = { d1: 'a', measure_name: 'm', time: 5000n, ts_version: 1n };
  const { found, joined } = await joinedRows([row], 'whole-micros');
  expect(found).toMatchObject([{ time: 5n }]);
  expect([...joined.columns.keys()].filter((id) => id >= 1_000_000)).toEqual([]);
});

it('keeps each time with its row, for any row group layout', async () => {
  const path = `${bench.directory}/groups.parquet`;
  const ranges = [3000, 1, 2500, 4000, 7].map((rows, at) => {
    return `SELECT ${at * 10_000} + i AS n FROM range(${rows}) AS r(i)`;
  });
  await readRows(
    bench.engine,
    `COPY (SELECT make_timestamp_ns(n * 1001) AS "time", n FROM (${ranges.join(' UNION ALL ')}))
     TO '${path}' (FORMAT parquet, ROW_GROUP_SIZE 2048, FIELD_IDS {time: 1, n: 100005})`,
  );
  const { found, groups } = await joinedFile({ path, rows: 9508 }, 'groups');
  expect(new Set(groups).size).toBeGreaterThan(2);
  expect(found).toHaveLength(9508);
  const nanosIn = (row: Record<string, unknown>) =>
    (row['time'] as bigint) * 1000n + BigInt(row['ts_nanoseconds_time'] as number);
  expect(found.filter((row) => nanosIn(row) !== (row['n'] as bigint) * 1001n)).toEqual([]);
});

it('joins row groups of which only some have NULL times', async () => {
  const path = `${bench.directory}/nulls.parquet`;
  await readRows(
    bench.engine,
    `COPY (SELECT make_timestamp_ns(i) AS "time", CASE WHEN i < 3000 THEN make_timestamp_ns(i * 1000) END AS seen
       FROM range(4096) AS r(i))
     TO '${path}' (FORMAT parquet, ROW_GROUP_SIZE 2048, FIELD_IDS {time: 1, seen: 100008})`,
  );
  const { found } = await joinedFile({ path, rows: 4096 }, 'nulls');
  const seen = found.flatMap((row) => (row['seen'] as bigint | null) ?? []);
  expect(seen.toSorted((a, b) => Number(a - b))).toEqual(
    Array.from({ length: 3000 }, (_, at) => BigInt(at)),
  );
});

it('lists the positions of the rows before a given time', async () => {
  const rows = [1n, 2n, 3n].map((time) => ({ d1: 'a', measure_name: 'm', time, ts_version: 1n }));
  const { path } = await written(bench, rows);
  const names = `${bench.directory}/earlier.parquet`;
  const about = { before: 3n as Nanos, location: "s3://it's/a", path: names };
  await readRows(bench.engine, omittedRowsStatement({ path, rows: 3 }, about));
  const found = await readRows(bench.engine, `SELECT file_path, pos FROM '${names}' ORDER BY pos`);
  expect(found).toEqual([
    ["s3://it's/a", 0n],
    ["s3://it's/a", 1n],
  ]);
});

it('also lists the rows of a deletion list, each once', async () => {
  const times = [1n, 2n, 3n, 4n];
  const rows = times.map((time) => ({ d1: 'a', measure_name: 'm', time, ts_version: 1n }));
  const base = { path: (await written(bench, rows)).path, rows: 4 };
  const [list, names] = [`${bench.directory}/list.parquet`, `${bench.directory}/listed.parquet`];
  await readRows(bench.engine, positionsStatement('SELECT unnest([3, 0])::BIGINT', { path: list }));
  const about = { before: 3n as Nanos, location: 'a', path: names };
  await readRows(bench.engine, omittedRowsStatement({ path: list, rows: 2, base }, about));
  expect(await readRows(bench.engine, `SELECT pos FROM '${names}'`)).toEqual([[0n], [1n], [3n]]);
});
