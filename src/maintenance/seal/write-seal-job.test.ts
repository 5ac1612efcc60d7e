/** Tests which objects a seal replaces, and what is in the new ones. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { newMagnetic, pinOf } from '../../../test/support/components/new-magnetic.ts';
import type { GenerationId, Nanos, ShardId, TableId, TileId } from '../../base/brand.ts';
import { type TableEntry, TableSchema } from '../../catalog/api.ts';
import { type Engine, openEngine, readRows } from '../../engine/api.ts';
import type { MagneticStore } from '../../magnetic/api.ts';
import { createMemoryStore, type MemoryStore, WriteBatch } from '../../memory/api.ts';
import { InMemoryLogs } from '../../substrate/wal/api.ts';
import { type TileObject, WHOLE_PLANE } from '../../tiles/api.ts';
import { planSeal } from '../objects/plan-seal.ts';
import { writeSealJob } from './write-seal-job.ts';

const TABLE = 1 as TableId;
const SHARD = 0 as ShardId;
const TIMES = 200;
const ALL_TIME = { fromTime: -(2n ** 63n) as Nanos, untilTime: (2n ** 63n) as Nanos };
const table: TableEntry = {
  id: TABLE,
  account: '',
  name: 't',
  database: 'd',
  createdMs: 0,
  updatedMs: 0,
  tags: new Map(),
  retention: { memoryHours: 1, magneticDays: 1 },
  magneticWrites: { enabled: true },
  partitionKey: { kind: 'measure' },
  schema: TableSchema.empty.extended({
    dimensions: ['host'],
    measures: [{ name: 'load', type: 'double', dimensions: ['host'] }],
    attributes: [],
  }),
};

let magnetic: MagneticStore;
let engine: Engine;
let memory: MemoryStore;
let generations = 0;

beforeAll(async () => {
  magnetic = await newMagnetic();
  engine = await openEngine({
    memoryLimitBytes: 256 * 1024 * 1024,
    threads: 1,
    tempDirectory: `${magnetic.engineDirs[0]}/spill`,
    allowedDirectories: magnetic.engineDirs,
  });
  memory = createMemoryStore({ memoryLimitBytes: 2 ** 28 });
  await memory.own(SHARD, await new InMemoryLogs().open('shard-0', { writer: 'test' }));
});
afterAll(() => engine.close());

interface Rows {
  readonly hosts: readonly string[];
  readonly version: number;
  readonly value: number;
  /** The times of the rows are 0 to TIMES - 1, plus this. */
  readonly shift?: number;
}

async function hotRows({ hosts, version, value, shift = 0 }: Rows): Promise<GenerationId> {
  generations += 1;
  const generation = generations as GenerationId;
  memory.openGeneration(generation, TABLE, SHARD);
  const batch = new WriteBatch();
  for (const host of hosts) {
    const dimensions = [{ id: 0, name: 'host', value: host }];
    const definition = { dimensions, measureName: 'load', partitionKey: 'load' };
    const series = memory.resolveSeries(generation, definition);
    for (let time = 0; time < TIMES; time++) {
      const row = batch.addRow(series, 0);
      batch.time.i64[row] = BigInt(time + shift);
      batch.version.i64[row] = BigInt(version);
      batch.addDouble(0, value);
    }
  }
  await memory.write(generation, batch, () => 'double');
  return generation;
}

async function seal(rows: Rows, objects: readonly TileObject[], objectRowsMax = 1_000_000) {
  const generation = await hotRows(rows);
  const snapshots = [memory.snapshot(generation, ALL_TIME)];
  const tile = {
    id: 1 as TileId,
    table: TABLE,
    rectangle: WHOLE_PLANE,
    active: undefined,
    frozen: [generation],
    objects,
  };
  const pin = pinOf(magnetic, objects);
  await pin.fetch?.();
  const job = planSeal({ table, tile, snapshots }).job(magnetic, objectRowsMax);
  const { written, replaced, rejected } = await writeSealJob(engine, memory.slabs, job!);
  pin.release();
  snapshots[0]?.release();
  const added: TileObject[] = [];
  for (const { staged, summary, ...contents } of written) {
    added.push({ ...contents, ...(await magnetic.putObject(TABLE, staged, summary)) });
  }
  return { added, replaced, rejected };
}

/** Returns for each host the number of its rows and the sum of their values. */
async function sums(objects: readonly TileObject[]): Promise<readonly unknown[][]> {
  const pin = pinOf(magnetic, objects);
  await pin.fetch?.();
  const paths = objects.map(({ key }) => `'${magnetic.path(key)}'`);
  const rows = await readRows(
    engine,
    `SELECT host, count(*)::INTEGER, sum("measure_value::double")
     FROM read_parquet([${paths.join(', ')}]) GROUP BY host ORDER BY host`,
  );
  pin.release();
  return rows;
}

test('objects that have none of the rows stay, although they have the same times', async () => {
  const { added: first } = await seal({ hosts: ['a', 'b'], version: 1, value: 1 }, []);
  const other = await seal({ hosts: ['c'], version: 1, value: 1 }, first);
  expect(other.replaced).toEqual([]);
  expect(await sums(other.added)).toEqual([['c', TIMES, TIMES]]);
  // The object has the series, but none of these times.
  const between = await seal({ hosts: ['a'], version: 1, value: 1, shift: TIMES }, first);
  expect(between.replaced).toEqual([]);
});

test.each([1_000_000, 200])('rows that are there already are merged, %i an object', async (max) => {
  const { added: first } = await seal({ hosts: ['a', 'b'], version: 2, value: 1 }, []);
  const { added: second } = await seal({ hosts: ['c'], version: 2, value: 1 }, first);
  const objects = [...first, ...second];
  const newer = await seal({ hosts: ['b', 'd'], version: 3, value: 5 }, objects, max);
  expect(newer.replaced).toEqual(first.map(({ key }) => key));
  expect(newer.added).toHaveLength(max === 200 ? 4 : 1);
  expect(newer.rejected).toEqual([]);
  expect(await sums(newer.added)).toEqual([
    ['a', TIMES, TIMES],
    ['b', TIMES, TIMES * 5],
    ['d', TIMES, TIMES * 5],
  ]);
  const older = await seal({ hosts: ['c'], version: 1, value: 7 }, objects, max);
  expect(older.replaced).toEqual(second.map(({ key }) => key));
  expect(await sums(older.added)).toEqual([['c', TIMES, TIMES]]);
  expect(older.rejected).toHaveLength(TIMES);
});
