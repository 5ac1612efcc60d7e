/**
 * `npm run bench -- series-memory [--series-max N]`
 *
 * Measures the memory per series in the memory store alone: the bytes that it counts, JavaScript
 * heap, off-heap arrays and RSS growth. Each size runs in a separate process. many-series.ts
 * measures a whole server.
 *
 * Each row has ten doubles. Each series has three dimensions, one of which is unique to it.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { GenerationId, ShardId, TableId } from '../src/base/brand.ts';
import { MEMORY_SLAB_BYTES } from '../src/base/limits/store.ts';
import { systemClock } from '../src/host/clock.ts';
import { nodeDisk } from '../src/host/files/node-disk.ts';
import { systemRandom } from '../src/host/random.ts';
import { createMemoryStore, type MemoryStore, WriteBatch } from '../src/memory/api.ts';
import { LocalLogs } from '../src/substrate/wal/api.ts';
import { numberFlag } from './lib/flags.ts';
import { describeMachine } from './lib/machine.ts';

const SERIES_MAX = numberFlag('series-max', 100_000);
/** Pairs of series count and rows per series. */
const SIZES = [
  [100_000, 1],
  [100_000, 10],
  [1_000_000, 1],
  [1_000_000, 10],
] as const;
const MEASURES = 10;
const COLUMN_FIRST = 4;
const ROWS_PER_BATCH = 100;
const MEMORY_LIMIT_BYTES = 16 * 2 ** 30;
const GENERATION = 1 as GenerationId;
const TABLE = 1 as TableId;
const SHARD = 0 as ShardId;
const CHILD = '--child';

const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
try {
  if (process.argv.includes(CHILD)) await measureStore();
  else measureAll();
} finally {
  rmSync(directory, { recursive: true, force: true });
}

function measureAll(): void {
  console.log(`machine   ${describeMachine()}`);
  for (const [series, rows] of SIZES) {
    if (series > SERIES_MAX) continue;
    const flags = [import.meta.filename, CHILD, '--series', String(series), '--rows', String(rows)];
    const { status } = spawnSync(process.execPath, flags, { stdio: 'inherit' });
    if (status !== 0) throw new Error(`the measurement of ${series} series failed`);
  }
}

async function measureStore(): Promise<void> {
  const series = numberFlag('series', 1);
  const rows = numberFlag('rows', 1);
  setFlagsFromString('--expose-gc');
  const collectGarbage: () => void = runInNewContext('gc');
  const lease = { stillHeld: () => true };
  const ports = { directory, disk: nodeDisk, clock: systemClock, random: systemRandom, lease };
  const log = await new LocalLogs({ ...ports, sync: 'none' }).open('bench', { writer: 'bench' });
  const store = createMemoryStore({ memoryLimitBytes: MEMORY_LIMIT_BYTES });
  store.openGeneration(GENERATION, TABLE, SHARD);
  await store.own(SHARD, log);
  const slabBytes = (): number => store.slabs.buffers.length * MEMORY_SLAB_BYTES;
  const slabBytesBefore = slabBytes();
  collectGarbage();
  const before = { ...process.memoryUsage(), ...store.usage() };
  for (let at = 0; at < series; at++) defineSeries(store, at);
  await writeRows(store, series, rows);
  collectGarbage();
  const after = { ...process.memoryUsage(), ...store.usage() };
  const sharedBytes = slabBytes() - slabBytesBefore;
  const perSeries = (bytes: number): string => `${Math.round(bytes / series)} B`;
  console.log(
    `store     ${series} series × ${rows} rows, a series: ${perSeries(after.usedBytes)} ` +
      `counted, ${perSeries(after.heapUsed - before.heapUsed)} of heap, ` +
      `${perSeries(after.arrayBuffers - before.arrayBuffers - sharedBytes)} of arrays, ` +
      `process ${perSeries(after.rss - before.rss)}`,
  );
  await log.close();
}

function defineSeries(store: MemoryStore, at: number): void {
  const values = [`host_${at}`, `region-${(at * 3) % 7}`, `rack-${(at * 5) % 17}`];
  store.resolveSeries(GENERATION, {
    dimensions: values.map((value, id) => ({ id, name: `dimension_${id}`, value })),
    measureName: 'cpu',
    partitionKey: 'cpu',
  });
}

async function writeRows(store: MemoryStore, series: number, rows: number): Promise<void> {
  const batch = new WriteBatch();
  for (let round = 0; round < rows; round++) {
    for (let first = 0; first < series; first += ROWS_PER_BATCH) {
      batch.clear();
      for (let at = 0; at < ROWS_PER_BATCH; at++) {
        const row = batch.addRow(first + at, at);
        batch.time.i64[row] = 1_700_000_000_000_000_000n + BigInt(round) * 10_000_000_000n;
        batch.version.i64[row] = 1n;
        for (let measure = 0; measure < MEASURES; measure++) {
          batch.addDouble(COLUMN_FIRST + measure, round + at);
        }
      }
      await store.write(GENERATION, batch, () => 'double');
    }
  }
}
