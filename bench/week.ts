/**
 * `npm run bench -- week [--hosts N] [--hours N] [--tile-rows N]`
 *
 * Simulates a week of writes from a fleet, advancing a manual clock hour by hour. It runs once with
 * all rows on time, and once with one row in thirty arriving a day late.
 *
 * Write amplification is reported twice: bytes written to the WAL and to objects, divided by the
 * raw size of the rows (eight bytes per timestamp and measure); and bytes written to objects,
 * divided by the size of the final objects. Tile maintenance is wall-clock time as reported by the
 * server. CPU time covers the whole server, including writes.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { numberFlag } from './lib/flags.ts';
import { Fleet } from './lib/fleet.ts';
import { describeMachine } from './lib/machine.ts';
import { BenchServer, objectBytes } from './lib/server.ts';
import { createTable, writeAll } from './lib/write-all.ts';

const HOSTS = numberFlag('hosts', 15);
const HOURS = numberFlag('hours', 7 * 24);
/**
 * Tiles are small enough for objects to reach their full size within the week, as in a large fleet.
 * They are large enough that writing an hour of data in a second does not look like a write rate
 * that requires splitting the key space.
 */
const TILE_ROWS = numberFlag('tile-rows', 200_000);
const INTERVAL_MS = 60_000;
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const MEMORY_HOURS = 6;
/** One late row is written for every LATE_EVERY intervals. */
const LATE_EVERY = 30;
const KINDS = ['cut', 'seal', 'merge', 'compact', 'divide'] as const;

console.log(`machine   ${describeMachine()}`);
for (const isLate of [false, true]) {
  const dataDir = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
  try {
    await measureWeek(dataDir, isLate);
  } finally {
    rmSync(dataDir, { recursive: true, force: true });
  }
}

async function measureWeek(dataDir: string, isLate: boolean): Promise<void> {
  const server = await BenchServer.start(dataDir, [
    '--clock',
    'manual',
    '--tile-rows',
    String(TILE_ROWS),
  ]);
  await server.call('CreateDatabase', { DatabaseName: 'bench' });
  await createTable(server, 'cpu', { memoryHours: MEMORY_HOURS, magneticDays: 30 });
  const options = {
    target: server.target,
    table: 'cpu',
    hosts: HOSTS,
    values: 'integers',
  } as const;
  const fleet = new Fleet({ ...options, intervalMs: INTERVAL_MS });
  const late = new Fleet({ ...options, intervalMs: INTERVAL_MS * LATE_EVERY });
  const startMs = Math.floor(Date.now() / HOUR_MS) * HOUR_MS - HOUR_MS;
  const cpuBefore = server.cpuSeconds();
  for (let hour = 0; hour < HOURS; hour++) {
    const fromMs = startMs + hour * HOUR_MS;
    await writeAll(server, fleet.requests(fromMs, fromMs + HOUR_MS));
    if (isLate && hour >= 24) {
      // Late rows are offset by half an interval, so that they do not overwrite other rows.
      const lateMs = fromMs - DAY_MS + INTERVAL_MS / 2;
      await writeAll(server, late.requests(lateMs, lateMs + HOUR_MS));
    }
    await server.advance('1h');
  }
  await server.advance(`${MEMORY_HOURS + 1}h`);
  const cpu = server.cpuSeconds() - cpuBefore;
  const name = isLate ? `one row of ${LATE_EVERY} a day late` : 'all rows on time';
  const rows = await server.metric('tessera_memory_rows_written_total');
  await report(server, { name, rows, rawBytes: rows * fleet.rowBytes, dataDir });
  console.log(`week      ${name}: ${cpu.toFixed(1)} CPU-seconds of the server in all`);
  await server.stop('SIGTERM');
}

async function report(
  server: BenchServer,
  week: {
    readonly name: string;
    readonly rows: number;
    readonly rawBytes: number;
    readonly dataDir: string;
  },
): Promise<void> {
  const { name, rows, rawBytes, dataDir } = week;
  const log = await server.metric('tessera_log_written_bytes_total');
  const objects = await server.metric('tessera_magnetic_written_bytes_total');
  const kept = objectBytes(dataDir);
  const rowsRead = await server.metric('tessera_seal_rows_read_total');
  const mb = (bytes: number): string => (bytes / 1e6).toFixed(1);
  console.log(
    `week      ${name}: ${rows} rows, ${mb(rawBytes)} MB raw; log ${mb(log)} MB, objects ` +
      `${mb(objects)} MB of which ${mb(kept)} MB remain; amplification ` +
      `${((log + objects) / rawBytes).toFixed(2)} of raw bytes, ` +
      `${(objects / kept).toFixed(2)} of objects; a row was read ` +
      `${(rowsRead / rows).toFixed(2)} times by seals and compactions`,
  );
  const work: string[] = [];
  for (const kind of KINDS) {
    const count = await server.metric('tessera_tile_work_seconds_count', `kind="${kind}"`);
    const seconds = await server.metric('tessera_tile_work_seconds_sum', `kind="${kind}"`);
    work.push(`${count} × ${kind} in ${seconds.toFixed(1)} s`);
  }
  console.log(`week      ${name}: ${work.join(', ')}`);
}
