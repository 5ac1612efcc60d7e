/** Compares streamed scans with DuckDB's own reading of the same file, which has several row groups. */

import { afterAll, beforeAll, expect, test } from 'vitest';
import { newMagnetic } from '../../../test/support/components/new-magnetic.ts';
import { objectSplit } from '../../../test/support/components/objects.ts';
import type { Nanos } from '../../base/brand.ts';
import { ALL_TIMES, type RowBounds } from '../../base/types.ts';
import { type Engine, openEngine, readRows } from '../../engine/api.ts';
import { nextTurn } from '../../host/timers.ts';
import {
  type ColumnContent,
  objectColumn,
  objectsRelation,
  positionsStatement,
  type ReadableObject,
} from '../../magnetic/api.ts';
import { Slabs } from '../../memory/api.ts';
import { NO_FILTER, type Scan, scanColumnOf } from '../../operators/api.ts';
import { TileDictionaries } from '../read/tile-dictionaries.ts';
import { StreamedScanSource } from './streamed-scan.ts';

const ROWS = 10_000;
const COLUMNS: readonly ColumnContent[] = [
  { kind: 'time' },
  { kind: 'measure-name' },
  { kind: 'dimension', dimensionId: 0 },
  // The file lacks this column.
  { kind: 'dimension', dimensionId: 1 },
];

let engine: Engine;
let plain: ReadableObject;
let thinned: ReadableObject;

beforeAll(async () => {
  const magnetic = await newMagnetic();
  engine = await openEngine({
    memoryLimitBytes: 2 ** 28,
    threads: 2,
    tempDirectory: `${magnetic.engineDirs[0]}-spill`,
    allowedDirectories: magnetic.engineDirs,
  });
  const [path, list] = [magnetic.newStagingPath(), magnetic.newStagingPath()];
  await readRows(
    engine,
    `COPY (SELECT make_timestamp_ns(i % 100) AS time, 'm' || i % 3 AS measure_name, ` +
      `nullif('host-' || i // 100, 'host-7') AS host FROM range(${ROWS}) t(i)) TO '${path}' ` +
      '(FORMAT parquet, CODEC zstd, ROW_GROUP_SIZE 2048, ' +
      'FIELD_IDS {time: 1, measure_name: 3, host: 1000})',
  );
  const positions = `SELECT i FROM range(${ROWS}) t(i) WHERE i % 7 = 0 OR i BETWEEN 2000 AND 4200`;
  await readRows(engine, positionsStatement(positions, { path: list }));
  plain = { path, rows: ROWS };
  thinned = { path: list, rows: ROWS, base: plain };
});
afterAll(() => engine.close());

function streamed(
  objects: readonly ReadableObject[],
  where: RowBounds,
  fetch: (path: string) => Promise<() => void>,
) {
  const scan: Scan = {
    kind: 'scan',
    scanId: 1,
    splits: objects.map((object, at) => objectSplit(`${at}`, object, where)),
    filter: NO_FILTER,
    columns: COLUMNS.map((each) => ({ name: objectColumn(each).name, source: scanColumnOf(each) })),
    streamedRows: ROWS,
  };
  const { signal } = new AbortController();
  const thread = { engine, slabs: new Slabs(), dictionaries: new TileDictionaries() };
  const source = new StreamedScanSource(scan, thread, { turn: nextTurn, signal, fetch });
  return { source, table: engine.tableOf(engine.addScan(source)) };
}

const digest = (from: string) =>
  readRows(engine, `SELECT count(*), sum(hash(time, measure_name, d0, d1))::VARCHAR FROM ${from}`);

test.each<[string, RowBounds]>([
  ['all rows', ALL_TIMES],
  ['a time range', { fromTime: 10n as Nanos, untilTime: 20n as Nanos }],
  [
    'some series',
    { ...ALL_TIMES, measureNames: ['m1'], dimensions: new Map([[0, ['host-7', 'host-61']]]) },
  ],
  ['a missing dimension', { ...ALL_TIMES, dimensions: new Map([[1, ['x']]]) }],
])('a scan of %s returns what SQL reads, and releases each file', async (_, where) => {
  const objects = [thinned, plain];
  const pinned: string[] = [];
  const together = new Set<string>();
  const { table } = streamed(objects, where, async (path) => {
    pinned.push(path);
    together.add([...new Set(pinned)].join());
    return () => void pinned.splice(pinned.indexOf(path), 1);
  });
  const expected = await digest(`(${objectsRelation({ objects, columns: COLUMNS, where })})`);
  expect(await digest(table)).toEqual(expected);
  expect([...together]).toEqual([plain.path, `${plain.path},${thinned.path}`]);
  expect(pinned).toEqual([]);
});

test('a statement is interrupted while it waits for a file', async () => {
  const controller = new AbortController();
  const { table } = streamed([plain], ALL_TIMES, () => new Promise(() => controller.abort()));
  const result = readRows(engine, `SELECT count(*) FROM ${table}`, { signal: controller.signal });
  await expect(result).rejects.toMatchObject({ kind: 'interrupted' });
});

test('a fetch that fails after the first rows fails the statement', async () => {
  const failure = new Error('503 SlowDown');
  const { source, table } = streamed([plain, thinned], ALL_TIMES, (path) =>
    path === plain.path ? Promise.resolve(() => {}) : Promise.reject(failure),
  );
  await expect(readRows(engine, `SELECT time FROM ${table}`)).rejects.toThrow();
  expect(source.failure).toBe(failure);
});
