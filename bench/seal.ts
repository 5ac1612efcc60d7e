/**
 * `npm run bench -- seal [--hosts N] [--rows N]`
 *
 * Measures the work of the sealing thread, in this process.
 *
 *   seal        hot rows into one object, and into three, as when they exceed the object limit
 *   late rows   a tenth as many late rows, half of them upserts, merged into the object
 *   compaction  four objects with consecutive time ranges into one
 *
 * Throughput in MB/s refers to raw values, at eight bytes per timestamp and measure. Times are CPU
 * time of this process, including the engine's threads.
 */
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { GenerationId, Nanos, ShardId, TableId, TileId } from '../src/base/brand.ts';
import { type TableEntry, TableSchema } from '../src/catalog/api.ts';
import { type Engine, openEngine } from '../src/engine/api.ts';
import { nodeDisk } from '../src/host/files/node-disk.ts';
import { createRegistry } from '../src/host/metrics/metrics.ts';
import { systemRandom } from '../src/host/random.ts';
import { MagneticStore, magneticMetrics } from '../src/magnetic/api.ts';
import { planSeal } from '../src/maintenance/objects/plan-seal.ts';
import type { WrittenFile } from '../src/maintenance/seal/seal-protocol.ts';
import { writeSealJob } from '../src/maintenance/seal/write-seal-job.ts';
import { createMemoryStore, type MemoryStore, WriteBatch } from '../src/memory/api.ts';
import { InMemoryObjects } from '../src/substrate/objects/api.ts';
import { InMemoryLogs } from '../src/substrate/wal/api.ts';
import type { TileObject } from '../src/tiles/api.ts';
import { WHOLE_PLANE } from '../src/tiles/api.ts';
import { numberFlag } from './lib/flags.ts';
import { cpuMs, describeMachine } from './lib/machine.ts';
import { Walks } from './lib/walks.ts';

const HOSTS = numberFlag('hosts', 500);
const ROWS_PER_HOST = numberFlag('rows', 720);
const VALUES = 10;
const COLUMN_FIRST = 4;
const RAW_ROW_BYTES = 8 * (1 + VALUES);
const ROWS_PER_BATCH = 100;
const INTERVAL = 10_000_000_000n;
const T0 = 1_700_000_000_000_000_000n;
const TABLE = 1 as TableId;
const SHARD = 0 as ShardId;
const ALL_TIME = { fromTime: -(2n ** 63n) as Nanos, untilTime: (2n ** 63n) as Nanos };
const GIBIBYTE = 2 ** 30;
const DIMENSIONS = ['hostname', 'region', 'rack', 'os', 'team'];

const table: TableEntry = {
  id: TABLE,
  account: '',
  name: 'cpu',
  database: 'bench',
  retention: { memoryHours: 1, magneticDays: 30 },
  magneticWrites: { enabled: true },
  partitionKey: { kind: 'measure' },
  createdMs: 0,
  updatedMs: 0,
  tags: new Map(),
  schema: TableSchema.empty.extended({
    dimensions: DIMENSIONS,
    measures: [{ name: 'cpu', type: 'multi', dimensions: DIMENSIONS }],
    attributes: Array.from({ length: VALUES }, (_, at) => ({
      name: `usage_${at}`,
      type: 'double' as const,
    })),
  }),
};

/** The rows of all hosts for the intervals in [from, until). */
interface Span {
  readonly from: number;
  readonly until: number;
  /** Offset of the rows from the start of their interval, in nanoseconds. */
  readonly shift?: bigint;
  readonly version?: number;
  /** Only every n-th interval has rows. */
  readonly every?: number;
}

interface World {
  readonly memory: MemoryStore;
  readonly magnetic: MagneticStore;
  readonly engine: Engine;
}

const walks = new Walks(HOSTS * VALUES);
let generations = 0;

console.log(`machine   ${describeMachine()}`);
const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
try {
  await benchmark(await newWorld());
} finally {
  rmSync(directory, { recursive: true, force: true });
}

async function benchmark(world: World): Promise<void> {
  const hot = await written(world, [{ from: 0, until: ROWS_PER_HOST }]);
  const rows = HOSTS * ROWS_PER_HOST;
  const whole = await measure(world, 'seal      hot rows', {
    hot: [hot],
    objects: [],
    rows,
    objectCount: 1,
  });
  await measure(world, 'seal      hot rows', { hot: [hot], objects: [], rows, objectCount: 3 });
  const late = await written(world, [
    { from: 0, until: ROWS_PER_HOST, every: 20, shift: 5_000_000_000n },
    { from: 0, until: ROWS_PER_HOST, every: 20, version: 2 },
  ]);
  const all = rows + (rows * 2) / 20;
  await measure(world, 'late rows', { hot: [late], objects: whole, rows: all, objectCount: 1 });
  const quarters: TileObject[] = [];
  for (let at = 0; at < 4; at++) {
    const from = (ROWS_PER_HOST / 4) * at;
    const quarter = await written(world, [{ from, until: from + ROWS_PER_HOST / 4 }]);
    quarters.push(...(await seal(world, { hot: [quarter], objects: [], objectCount: 1 })));
  }
  await measure(world, 'compaction', { hot: [], objects: quarters, rows, objectCount: 1 });
  await world.engine.close();
}

interface Work {
  readonly hot: readonly GenerationId[];
  readonly objects: readonly TileObject[];
  readonly objectCount: number;
}

async function measure(
  world: World,
  name: string,
  work: Work & { readonly rows: number },
): Promise<readonly TileObject[]> {
  const fromMs = cpuMs();
  const startMs = performance.now();
  const added = await seal(world, work);
  const seconds = (cpuMs() - fromMs) / 1000;
  const wallSeconds = (performance.now() - startMs) / 1000;
  const megabytes = (work.rows * RAW_ROW_BYTES) / 1e6;
  const bytes = added.reduce((sum, object) => sum + object.bytes, 0);
  console.log(
    `${name}: ${work.rows} rows, ${added.length} objects of ${(bytes / 1e6).toFixed(1)} MB: ` +
      `${Math.round(work.rows / seconds / 1000)} k rows/s, ` +
      `${(megabytes / seconds).toFixed(0)} MB/s of CPU (${seconds.toFixed(2)} s); ` +
      `${(megabytes / wallSeconds).toFixed(0)} MB/s wall-clock`,
  );
  return added;
}

async function seal(world: World, work: Work): Promise<readonly TileObject[]> {
  const { memory, magnetic, engine } = world;
  const snapshots = work.hot.map((generation) => memory.snapshot(generation, ALL_TIME));
  const tile = {
    account: '',
    id: 1 as TileId,
    table: TABLE,
    rectangle: WHOLE_PLANE,
    frozen: work.hot,
    active: undefined,
    objects: work.objects,
  };
  const plan = planSeal({ table, tile, snapshots });
  const rows =
    snapshots.reduce((sum, { statistics }) => sum + statistics.rows, 0) +
    work.objects.reduce((sum, object) => sum + object.rows, 0);
  const job = plan.job(magnetic, Math.ceil(rows / work.objectCount));
  if (job === undefined) throw new Error('there are rows');
  const result = await writeSealJob(engine, memory.slabs, job);
  for (const snapshot of snapshots) snapshot.release();
  return await Promise.all(result.written.map((staged) => put(magnetic, staged)));
}

async function put(magnetic: MagneticStore, written: WrittenFile): Promise<TileObject> {
  const { staged, summary, ...contents } = written;
  const stored = await magnetic.putObject(TABLE, staged, summary);
  return { ...contents, ...stored, bytes: statSync(magnetic.path(stored.key)).size };
}

async function newWorld(): Promise<World> {
  const log = await new InMemoryLogs().open('bench', { writer: 'bench' });
  const magnetic = await MagneticStore.open({
    objects: new InMemoryObjects(nodeDisk),
    directory,
    fileBytesMax: 2 ** 34,
    disk: nodeDisk,
    random: systemRandom,
    metrics: magneticMetrics(createRegistry(), () => ({ objects: 0, bytes: 0 })),
    logger: { warn: () => {} },
  });
  const engine = await openEngine({
    memoryLimitBytes: GIBIBYTE,
    threads: 1,
    tempDirectory: join(directory, 'spill'),
    allowedDirectories: magnetic.engineDirs,
  });
  const memory = createMemoryStore({ memoryLimitBytes: 8 * GIBIBYTE });
  await memory.own(SHARD, log);
  return { memory, magnetic, engine };
}

/** Creates a generation and writes the rows of each span to it in time order. */
async function written({ memory }: World, spans: readonly Span[]): Promise<GenerationId> {
  generations += 1;
  const generation = generations as GenerationId;
  memory.openGeneration(generation, TABLE, SHARD);
  const series = Array.from({ length: HOSTS }, (_, host) => seriesOf(memory, generation, host));
  const batch = new WriteBatch();
  for (const span of spans) {
    for (let interval = span.from; interval < span.until; interval += span.every ?? 1) {
      for (let host = 0; host < HOSTS; host += ROWS_PER_BATCH) {
        fill(batch, { series, host, interval, span });
        await memory.write(generation, batch, () => 'double');
      }
    }
  }
  return generation;
}

/** Defines a host's series. Series are deliberately not created in hostname order. */
function seriesOf(memory: MemoryStore, generation: GenerationId, host: number): number {
  return memory.resolveSeries(generation, {
    dimensions: DIMENSIONS.map((name, id) => ({
      id,
      name,
      value: id === 0 ? `host_${(host * 7919) % HOSTS}` : `${name}-${(host * (id + 3)) % 17}`,
    })),
    measureName: 'cpu',
    partitionKey: 'cpu',
  });
}

function fill(
  batch: WriteBatch,
  at: {
    readonly series: readonly number[];
    readonly host: number;
    readonly interval: number;
    readonly span: Span;
  },
): void {
  const { series, interval, span } = at;
  const time = T0 + BigInt(interval) * INTERVAL + (span.shift ?? 0n);
  batch.clear();
  for (let host = at.host; host < Math.min(HOSTS, at.host + ROWS_PER_BATCH); host++) {
    const row = batch.addRow(series[host] ?? 0, host);
    batch.time.i64[row] = time;
    batch.version.i64[row] = BigInt(span.version ?? 1);
    for (let value = 0; value < VALUES; value++) {
      batch.addDouble(COLUMN_FIRST + value, walks.next(host * VALUES + value));
    }
  }
}
