/**
 * `npm run bench -- memory`
 *
 * Measures the memory store in isolation, in this process.
 *
 *   write      batches of 100 rows into the WAL and the hot tile, as ingest submits them
 *   size       bytes of shared memory per row and per series, for short and long series
 *   snapshot   the cost of a query over all series to the thread that also handles writes
 *   recovery   opening a WAL (verifying every checksum) and replaying it, in MB/s
 *
 * Times are CPU time of this process, so they remain valid on a shared machine.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { GenerationId, Nanos, ShardId, TableId } from '../src/base/brand.ts';
import { systemClock } from '../src/host/clock.ts';
import { nodeDisk } from '../src/host/files/node-disk.ts';
import { systemRandom } from '../src/host/random.ts';
import { createMemoryStore, type MemoryStore, WriteBatch } from '../src/memory/api.ts';
import { InMemoryLogs, LocalLogs, type Log } from '../src/substrate/wal/api.ts';
import { cpuMs, describeMachine, median } from './lib/machine.ts';

const TILE = 1 as GenerationId;
const TABLE = 1 as TableId;
const SHARD = 0 as ShardId;
const ROWS_PER_BATCH = 100;
const MEASURES = 10;
const DIMENSIONS = 10;
const MEMORY_LIMIT_BYTES = 8 * 2 ** 30;
/** The upper 32 bits of a nanosecond timestamp in 2023. */
const TIME_HI = 390_000_000;
const ALL_TIME = { fromTime: 0n as Nanos, untilTime: (BigInt(TIME_HI + 1) << 32n) as Nanos };

/** Pairs of series count and rows per series. */
const SIZES = [
  [10_000, 1],
  [10_000, 10],
  [10_000, 100],
  [100_000, 1],
  [100_000, 10],
] as const;
const SNAPSHOT_RUNS = 30;
const RECOVERY_SERIES = 1000;
const RECOVERY_ROWS = 2000;
const RECOVERY_RUNS = 3;

console.log(`machine   ${describeMachine()}`);
for (const [series, rows] of SIZES) await measureSize(series, rows);
await measureRecovery();

async function measureSize(series: number, rows: number): Promise<void> {
  const store = newStore();
  await store.own(SHARD, await new InMemoryLogs().open('bench', { writer: 'bench' }));
  defineSeries(store, series);
  const seriesBytes = store.usage().usedBytes;
  await writeRows(store, series, rows);
  const rowBytes = store.usage().usedBytes - seriesBytes;
  const timesMs: number[] = [];
  for (let i = 0; i < SNAPSHOT_RUNS; i++) {
    const fromMs = cpuMs();
    store.snapshot(TILE, ALL_TIME).release();
    timesMs.push(cpuMs() - fromMs);
  }
  console.log(
    `tile      ${series} series × ${rows} rows of ${MEASURES} doubles: ` +
      `${Math.round(rowBytes / (series * rows))} B/row, ` +
      `${Math.round(seriesBytes / series)} B/series overhead, ` +
      `snapshot of all ${median(timesMs).toFixed(2)} ms`,
  );
}

async function measureRecovery(): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
  try {
    const log = await openLog(directory);
    const store = newStore();
    await store.own(SHARD, log);
    defineSeries(store, RECOVERY_SERIES);
    const fromMs = cpuMs();
    await writeRows(store, RECOVERY_SERIES, RECOVERY_ROWS);
    const perSecond = (RECOVERY_SERIES * RECOVERY_ROWS) / (cpuMs() - fromMs);
    console.log(`write     ${Math.round(perSecond)} k rows a CPU-second, log and tile`);
    await log.close();
    for (let run = 0; run < RECOVERY_RUNS; run++) await recoverOnce(directory);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function recoverOnce(directory: string): Promise<void> {
  const startMs = performance.now();
  const openMs = cpuMs();
  const log = await openLog(directory);
  const replayMs = cpuMs();
  const { bytes, rows } = await newStore().own(SHARD, log);
  const endMs = cpuMs();
  const wallMs = performance.now() - startMs;
  const rate = (ms: number): string => `${(bytes / 1000 / ms).toFixed(0)} MB/s`;
  console.log(
    `recovery  ${(bytes / 1e6).toFixed(0)} MB, ${rows} rows: open ${rate(replayMs - openMs)}, ` +
      `replay ${rate(endMs - replayMs)}, both ${rate(endMs - openMs)} of CPU; ${rate(wallMs)} wall-clock`,
  );
  await log.close();
}

function newStore(): MemoryStore {
  const store = createMemoryStore({ memoryLimitBytes: MEMORY_LIMIT_BYTES });
  store.openGeneration(TILE, TABLE, SHARD);
  return store;
}

/** The WAL does not sync, because only CPU time is measured. bench/run.ts includes syncs. */
function openLog(directory: string): Promise<Log> {
  const lease = { stillHeld: () => true };
  const options = { directory, disk: nodeDisk, clock: systemClock, random: systemRandom, lease };
  return new LocalLogs({ ...options, sync: 'none' }).open('bench', { writer: 'bench' });
}

/** Defines `count` series with ids starting at 0. */
function defineSeries(store: MemoryStore, count: number): void {
  for (let series = 0; series < count; series++) {
    const dimensions = Array.from({ length: DIMENSIONS }, (_, id) => ({
      id,
      name: `dimension_${id}`,
      value: id === 0 ? `host_${series}` : `value_${(series * (id + 3)) % 17}`,
    }));
    store.resolveSeries(TILE, { dimensions, measureName: 'cpu', partitionKey: 'cpu' });
  }
}

async function writeRows(store: MemoryStore, series: number, rows: number): Promise<void> {
  const batches = Array.from({ length: 16 }, () => new WriteBatch());
  let inFlight: Promise<unknown>[] = [];
  for (let at = 0; at < series * rows; at += ROWS_PER_BATCH) {
    const batch = batches[inFlight.length]!;
    fill(batch, at % series, Math.floor(at / series));
    inFlight.push(store.write(TILE, batch, () => 'double'));
    if (inFlight.length < batches.length) continue;
    await Promise.all(inFlight);
    inFlight = [];
  }
  await Promise.all(inFlight);
}

/** Fills the batch with one row for each of ROWS_PER_BATCH series. */
function fill(batch: WriteBatch, firstSeries: number, round: number): void {
  batch.clear();
  for (let i = 0; i < ROWS_PER_BATCH; i++) {
    const row = batch.addRow(firstSeries + i, i);
    batch.time.i32[row * 2] = round * 1000;
    batch.time.i32[row * 2 + 1] = TIME_HI;
    batch.version.i32[row * 2] = 1;
    batch.version.i32[row * 2 + 1] = 0;
    for (let measure = 0; measure < MEASURES; measure++) batch.addDouble(4 + measure, round + i);
  }
}
