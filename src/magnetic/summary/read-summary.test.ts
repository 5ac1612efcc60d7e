/** Summaries against what the engine adds up from the rows of the same object. */

import { copyFile, rename } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  LAYOUT,
  openWorkbench,
  summaryOf,
  type Workbench,
  writeObject,
} from '../../../test/support/components/objects.ts';
import type { Nanos } from '../../base/brand.ts';
import { readRows } from '../../engine/api.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { SETTLED } from '../../tiles/api.ts';
import { ALL_TIMES_NANOS, type ObjectSummary, readSummary, SummaryCache } from '../api.ts';
import { addTail } from '../format/object-tail.ts';
import { decodeDirectory, decodeTrailer, spanOfSummary, TRAILER_BYTES } from './summary-format.ts';

const HOUR = 3_600_000_000_000n;
const ALL = { fromTime: -(2n ** 63n) as Nanos, untilTime: (2n ** 63n) as Nanos };
const ROWS = 20_000;

let bench: Workbench;
let objects = 0;
beforeAll(async () => {
  bench = await openWorkbench();
});
afterAll(() => bench.close());

/** Ten seconds between the rows of five hosts; values are quarters, whose sums are exact. */
function relationOf(start: bigint, idle = '(hash(i) % 1000) / 4 - 100'): string {
  return `SELECT CASE WHEN i % 5 > 1 THEN 'r' || (i % 2) END AS d0, 'h' || (i % 5) AS d1,
      CASE WHEN i % 5 = 0 THEN 'load' ELSE 'cpu' END AS measure_name,
      ${start} + (i // 5) * 10000000000 AS "time", 1::BIGINT AS ts_version, NULL::DOUBLE AS c0,
      CASE WHEN hash(i, 1) % 3 > 0 OR i % 5 = 4 THEN CAST(${idle} AS DOUBLE) END AS c4,
      CAST(hash(i, 2) % 1000000 AS BIGINT) - 500000 AS c5, 'text' AS c6, true AS c7, 1::BIGINT AS c8
    FROM range(${ROWS}) AS t(i)`;
}

async function summarised(relation: string) {
  objects += 1;
  const path = `${bench.directory}/summarised-${objects}.parquet`;
  const plan = { layout: LAYOUT, relation, path, sortFirst: undefined };
  const contents = await writeObject(bench.engine, plan);
  if (contents === undefined) throw new Error('no rows were written');
  const summary = await summaryOf({ path, contents, layout: LAYOUT });
  const copy = `${path}.copy`;
  await copyFile(path, copy);
  if (summary !== undefined) await addTail(nodeDisk, copy, { summary, blockBytesMin: 4096 });
  return { path: copy, plain: path, summary };
}

type Cell = readonly unknown[];

/** For each cell its key, rows, times, and what is known of the measure. */
function cellsOf(found: ObjectSummary, columnId: number): readonly Cell[] {
  const measure = found.measures.get(columnId);
  if (measure === undefined) return [];
  const text = ({ codes, texts }: ObjectSummary['measureNames'], series: number) =>
    texts[codes[series]!] ?? null;
  return Array.from(found.rows, (rows, cell) => {
    const series = found.series[cell]!;
    const count = measure.counts[cell]!;
    const hasAll = count === rows;
    return [
      ...[0, 1].map((id) => text(found.dimensions.get(id)!, series)),
      text(found.measureNames, series),
      BigInt(found.spans[cell]!),
      rows,
      found.firstTimes[cell],
      found.lastTimes[cell],
      count,
      ...(count > 0 ? [measure.sums, measure.minima, measure.maxima].map((a) => a[cell]) : []),
      ...(hasAll ? [measure.firsts[cell], measure.lasts[cell]] : []),
    ];
  });
}

async function expectedCells(path: string, column: string): Promise<readonly Cell[]> {
  const rows = await readRows(
    bench.engine,
    `SELECT region, host, measure_name, CAST(floor(epoch_ns(time)::HUGEINT / ${HOUR}) AS BIGINT) AS s,
       count(*)::INTEGER, min(epoch_ns(time)), max(epoch_ns(time)), count(${column})::INTEGER AS n,
       CAST(sum(${column}) AS ${column === 'idle' ? 'DOUBLE' : 'BIGINT'}), min(${column}),
       max(${column}), arg_min(${column}, time), arg_max(${column}, time)
     FROM read_parquet('${path}') GROUP BY ALL ORDER BY ALL`,
  );
  return rows.map((row) => {
    const [all, count] = [row[4], row[7]];
    return row.slice(0, count === 0 ? 8 : all === count ? 13 : 11);
  });
}

const sorted = (cells: readonly Cell[]) => cells.map((cell) => cell.map(String).join(' ')).sort();

describe('the summary of an object', () => {
  it('stores the extremes of a counter once, as its first and last values', async () => {
    const relation = `SELECT * REPLACE (CAST("time" // 1000000000 AS DOUBLE) AS c4)
      FROM (${relationOf(0n)})`;
    const { path, plain, summary } = await summarised(relation);
    const found = await readSummary({ path }, { ...ALL, columns: [4] });
    expect(sorted(cellsOf(found!, 4))).toEqual(sorted(await expectedCells(plain, 'idle')));
    const { directoryBytes } = decodeTrailer(summary!.subarray(-TRAILER_BYTES))!;
    const { arrays } = decodeDirectory(
      summary!.subarray(-TRAILER_BYTES - directoryBytes, -TRAILER_BYTES),
    );
    expect([arrays['4 minima'], arrays['4 maxima']]).toEqual([
      arrays['4 firsts'],
      arrays['4 lasts'],
    ]);
  });

  it('has one cell for each of many short series that cross the end of a long span', async () => {
    const relation = `SELECT * REPLACE ('h' || (row_number() OVER (ORDER BY "time") % 80) AS d1,
      'r' AS d0, 'cpu' AS measure_name, "time" * 6 + ${160n * HOUR} AS "time")
      FROM (${relationOf(0n)})`;
    const path = `${bench.directory}/crossing.parquet`;
    const plan = { layout: LAYOUT, relation, path, sortFirst: undefined };
    const series = { count: 80, ranges: [], sample: [], slot: SETTLED };
    const contents = { ...(await writeObject(bench.engine, plan))!, series };
    const summary = await summaryOf({ path, contents, layout: LAYOUT });
    expect(spanOfSummary(summary!)).toBe(4096n * 24n * HOUR);
  });

  it.each([
    ['of today', 1_700_000_000_123_456_789n],
    ['around 1970', -5n * HOUR - 7n],
  ])('matches the aggregates of its rows, %s', async (_, start) => {
    const { path, plain } = await summarised(relationOf(start));
    const found = await readSummary({ path }, { ...ALL, columns: [4, 5, 6, 8] });
    expect(found?.spanNanos).toBe(HOUR);
    expect([...found!.measures.keys()]).toEqual([4, 5]);
    for (const [column, name] of [
      [4, 'idle'],
      [5, 'count'],
    ] as const) {
      const cells = cellsOf(found!, column);
      expect(cells.length).toBeGreaterThan(50);
      const expected = await expectedCells(plain, name);
      expect(sorted(cells)).toEqual(sorted(expected.map((cell) => cell.map((one) => one ?? null))));
    }
  });

  it('returns only the cells whose spans lie entirely in the requested range', async () => {
    const start = 1000n * HOUR;
    const { path } = await summarised(relationOf(start));
    const request = {
      fromTime: (start + 2n * HOUR - 1n) as Nanos,
      untilTime: (start + 5n * HOUR - 1n) as Nanos,
      columns: [4],
    };
    const found = await readSummary({ path }, request);
    expect(new Set(found?.spans)).toEqual(new Set([1002, 1003]));
    expect(found?.rows).toHaveLength(16);
    expect(found?.measures.get(4)?.sums).toHaveLength(16);
    const all = await readSummary({ path }, { ...ALL, columns: [4] });
    expect(cellsOf(all!, 4)).toEqual(expect.arrayContaining([...cellsOf(found!, 4)]));
  });

  it('is deterministic', async () => {
    const relation = relationOf(0n, 'hash(i) / 3e15');
    const [a, b] = [await summarised(relation), await summarised(relation)];
    expect(a.summary).toEqual(b.summary);
  });

  it('omits values that cannot be summed exactly', async () => {
    const idle = `CASE WHEN i = 79 THEN 'nan' ELSE '1' END`;
    const large = relationOf(0n, idle).replace('- 500000 AS c5', '+ 9000000000000000000 AS c5');
    const { path } = await summarised(large);
    const found = await readSummary({ path }, { ...ALL, columns: [4, 5] });
    expect(found?.measures.size).toBe(0);
    expect(found?.rows.reduce((sum, rows) => sum + rows, 0)).toBe(ROWS);
  });

  it('is absent if series have few rows, and in objects written without one', async () => {
    const sparse = relationOf(0n).replace("'h' || (i % 5) AS d1", "'h' || i AS d1");
    const { summary, path } = await summarised(sparse);
    expect(summary).toBeUndefined();
    expect(await readSummary({ path }, { ...ALL, columns: [4] })).toBeUndefined();
    const { plain } = await summarised(relationOf(0n));
    expect(await readSummary({ path: plain }, { ...ALL, columns: [4] })).toBeUndefined();
  });

  it('does not affect Parquet readers', async () => {
    const { path, plain } = await summarised(relationOf(0n));
    const difference = `(FROM read_parquet('${plain}') EXCEPT ALL FROM read_parquet('${path}'))`;
    const counts = `SELECT count(*) FROM read_parquet('${path}')`;
    expect(await readRows(bench.engine, `SELECT count(*) FROM ${difference}`)).toEqual([[0n]]);
    expect(await readRows(bench.engine, counts)).toEqual([[BigInt(ROWS)]]);
  });
});

describe('the summary cache', () => {
  it('holds all requested columns, and stays within its memory limit', async () => {
    const one = await summarised(relationOf(0n));
    const kept = new SummaryCache(150_000);
    const read = (path: string, columns: readonly number[]) =>
      kept.read({ path }, { columns }, (summary) => {
        const sums = columns.map((id) => summary?.measures.get(id)?.sums.length);
        return { summary, sums, cells: summary?.rows.length };
      });
    const first = await read(one.path, [4]);
    expect(first.sums).toEqual([first.cells]);
    expect((await read(one.path, [4])).summary).toBe(first.summary);
    const both = await read(one.path, [5]);
    expect(both.sums).toEqual([both.cells]);
    expect((await read(one.path, [4, 5])).summary).toBe(both.summary);
    expect((await read(one.plain, [4])).summary).toBeUndefined();
    const small = new SummaryCache(1);
    const again = () => small.read(one, { columns: [4] }, (summary) => summary);
    expect(await again()).not.toBe(await again());
  });

  it('serves cached aggregates without reading the object again', async () => {
    const { path } = await summarised(relationOf(0n));
    // This has room for sums of all series, but not for those of each hour.
    const kept = new SummaryCache(14_000);
    const detail = { spanNanos: ALL_TIMES_NANOS, isBySeries: true };
    const read = (statistic: 'sums' | 'maxima' | 'lasts') =>
      kept.read({ path }, { columns: [4], detail }, (summary) => {
        const texts = summary?.dimensions.get(1);
        return {
          hosts: Array.from(summary?.series ?? [], (series) => texts?.texts[texts.codes[series]!]),
          values: summary?.measures.get(4)?.[statistic],
        };
      });
    const first = await read('sums');
    expect(new Set(first.hosts)).toEqual(new Set(['h0', 'h1', 'h2', 'h3', 'h4']));
    expect(first.values).toHaveLength(first.hosts.length);
    await read('maxima');
    await rename(path, `${path}.gone`);
    expect(await read('sums')).toEqual(first);
    await expect(read('lasts')).rejects.toThrow('ENOENT');
    await rename(`${path}.gone`, path);
    expect((await read('lasts')).values).toHaveLength(first.hosts.length);
    expect(await read('sums')).toEqual(first);
  });
});
