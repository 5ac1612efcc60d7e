/**
 * `npm run bench -- tile-index [--tiles N]`
 *
 * Runs a real server on a table of 100,000, one million and ten million synthetic tiles, each with
 * one object (tile-index/synthetic-index.ts). The largest size needs 1.7 GB of disk.
 *
 *   restart     from the start of the process until it serves
 *   reconcile   until the objects have been compared with the metadata, which reads all manifests
 *   plan        EXPLAIN of one hour of all series: a recent hour, an old hour whose manifests have
 *               to be loaded, and the same hour again
 *   late row    a write to an old hour, which inlines a manifest
 *   stall       the longest response time of /health during all of this, during the offloading of
 *               the inlined tiles, and during a checkpoint
 *   heap        the peak of the main thread's heap and buffers, with garbage
 *
 * The objects do not exist, so the server reports them as missing, and no query is run.
 */
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { MANIFEST_TILES_MAX, OBJECTS_RECONCILED_MAX } from '../src/base/limits/manifests.ts';
import { METADATA_SNAPSHOT_RECORDS } from '../src/base/limits/substrate.ts';
import { numberFlag } from './lib/flags.ts';
import { describeMachine, median } from './lib/machine.ts';
import { BenchServer } from './lib/server.ts';
import { type History, TILE_MS, writeHistory } from './tile-index/synthetic-index.ts';

const TABLE = { DatabaseName: 'bench', TableName: 'cpu' };
const FLAGS = ['--clock', 'manual', '--log-level', 'silent', '--memory-limit', '2G'];
const HOUR_MS = 3_600_000;
/** The smallest table has 20 manifests after one another. */
const OLD_HOURS = 20;
const RESIDENT_QUERIES = 100;
const LATE_ROWS = 40;

const chosen = numberFlag('tiles', 0);
const sizes = chosen > 0 ? [chosen] : [100_000, 1_000_000, 10_000_000];
console.log(`machine   ${describeMachine()}`);
const results: Record<string, Readonly<Record<string, number>>> = {};
for (const tiles of sizes) {
  const dataDir = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
  try {
    for (const [name, value] of Object.entries(await measure(dataDir, tiles))) {
      results[name] = {
        ...results[name],
        [`${tiles.toLocaleString('en')} tiles`]: Number(value.toPrecision(3)),
      };
    }
  } finally {
    rmSync(dataDir, { recursive: true, force: true });
  }
}
console.table(results);

async function measure(dataDir: string, tiles: number): Promise<Record<string, number>> {
  const arn = await createTable(dataDir);
  const history = await writeHistory(dataDir, tiles, Date.now() - 2 * HOUR_MS);
  const server = await BenchServer.start(dataDir, FLAGS);
  const longestMs = new Float64Array(new SharedArrayBuffer(8));
  const probe = new Worker(new URL('./shapes/health-probe.js', import.meta.url), {
    workerData: { port: server.port, longestMs },
  });
  const stalls: Record<string, number> = {};
  let heapBytes = 0;
  const sampleHeap = async (): Promise<void> => {
    const held = (consumer: string) =>
      server.metric('tessera_memory_consumer_bytes', `"${consumer}"`);
    heapBytes = Math.max(heapBytes, (await held('main_heap')) + (await held('manifest_cache')));
  };
  const phase = async <T>(name: string, work: () => Promise<T>): Promise<T> => {
    longestMs[0] = 0;
    const result = await work();
    stalls[`stall in ${name}, ms`] = longestMs[0];
    await sampleHeap();
    return result;
  };
  try {
    const reconcileMs = await phase('reconcile', () =>
      timed(async () => {
        const expected = Math.min(tiles, OBJECTS_RECONCILED_MAX);
        while ((await server.metric('tessera_magnetic_objects_lost')) < expected) {
          await sampleHeap();
          await sleep(500);
        }
      }),
    );
    // The first statements wait for the JavaScript compiler, whatever the size of the table.
    await planResident(server, history);
    const plans = await phase('planning', () => measurePlans(server, history));
    const lateMs = await phase('late rows', () => writeLateRows(server, history));
    await phase('offloading', () => offload(server));
    const checkpointBytes = await phase('a checkpoint', () => checkpoint(server, dataDir, arn));
    return {
      manifests: await server.metric('tessera_magnetic_manifests'),
      'manifests, MB': history.manifestBytes / 1e6,
      'checkpoint, MB': checkpointBytes / 1e6,
      'restart, s': server.startMs / 1000,
      'reconcile, s': reconcileMs / 1000,
      'heap, MB': heapBytes / 1e6,
      ...plans,
      'late row, ms': lateMs,
      ...stalls,
    };
  } finally {
    await probe.terminate();
    await server.stop('SIGKILL');
  }
}

/** Leaves a table that has columns, and no rows in the WAL. Resolves with its ARN. */
async function createTable(dataDir: string): Promise<string> {
  const server = await BenchServer.start(dataDir, FLAGS);
  await server.call('CreateDatabase', { DatabaseName: TABLE.DatabaseName });
  const created = await server.call('CreateTable', {
    ...TABLE,
    RetentionProperties: {
      MemoryStoreRetentionPeriodInHours: 1,
      MagneticStoreRetentionPeriodInDays: 7300,
    },
    MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
  });
  await write(server, Date.now());
  await server.call('Query', { QueryString: "DELETE FROM bench.cpu WHERE host = 'h'" });
  await server.stop('SIGTERM');
  return JSON.parse(created).Table.Arn;
}

function write(server: BenchServer, timeMs: number): Promise<string> {
  const Dimensions = [
    { Name: 'host', Value: 'h' },
    { Name: 'region', Value: 'eu-west-1' },
  ];
  const record = { Dimensions, MeasureName: 'cpu', MeasureValue: '1', Time: String(timeMs) };
  return server.call('WriteRecords', { ...TABLE, Records: [record] });
}

/** Returns times that lie in different manifests, spread over the whole history. */
function oldTimes({ fromMs, residentMs }: History, count: number): readonly number[] {
  const manifestMs = MANIFEST_TILES_MAX * TILE_MS;
  const manifests = Math.floor((residentMs - fromMs) / manifestMs);
  const numbers = Array.from({ length: count }, (_, at) => Math.floor((at * manifests) / count));
  return [...new Set(numbers)].map((number) => fromMs + number * manifestMs + HOUR_MS);
}

async function plan(server: BenchServer, fromMs: number): Promise<void> {
  const [from, until] = [fromMs, fromMs + HOUR_MS].map((ms) => `from_milliseconds(${ms})`);
  const QueryString = `EXPLAIN SELECT host, avg(measure_value::double) FROM bench.cpu
    WHERE time >= ${from} AND time < ${until} GROUP BY 1`;
  const answer = await server.call('Query', { QueryString });
  if (!/: 480 of \d+ tiles/.test(answer)) throw new Error(`an hour has other tiles: ${answer}`);
}

/** Plans hours whose tiles are resident, and resolves with the median time. */
async function planResident(server: BenchServer, { residentMs }: History): Promise<number> {
  const all: number[] = [];
  for (let at = 0; at < RESIDENT_QUERIES; at++) {
    all.push(await timed(() => plan(server, residentMs + at * TILE_MS)));
  }
  return median(all);
}

async function measurePlans(
  server: BenchServer,
  history: History,
): Promise<Record<string, number>> {
  const resident = await planResident(server, history);
  const [first, again]: [number[], number[]] = [[], []];
  for (const fromMs of oldTimes(history, OLD_HOURS)) {
    for (const all of [first, again]) all.push(await timed(() => plan(server, fromMs)));
  }
  return {
    'plan, resident hour, ms': resident,
    'plan, old hour, ms': median(first),
    'plan, old hour again, ms': median(again),
  };
}

async function writeLateRows(server: BenchServer, history: History): Promise<number> {
  const all: number[] = [];
  for (const timeMs of oldTimes(history, LATE_ROWS))
    all.push(await timed(() => write(server, timeMs)));
  return median(all);
}

async function offload(server: BenchServer): Promise<void> {
  const offloaded = () => server.metric('tessera_magnetic_offloaded_tiles');
  const before = await offloaded();
  await server.advance('1s');
  if ((await offloaded()) <= before) throw new Error('no tile has been offloaded');
}

/** Appends records until a checkpoint is due. Resolves with its size. */
async function checkpoint(
  server: BenchServer,
  dataDir: string,
  ResourceARN: string,
): Promise<number> {
  const directory = join(dataDir, 'objects', 'metadata');
  const newest = () => readdirSync(directory).sort().at(-1) ?? '';
  const before = newest();
  for (let count = 0; newest() === before; count++) {
    if (count > 2 * METADATA_SNAPSHOT_RECORDS) throw new Error('no checkpoint has been written');
    await server.call('TagResource', { ResourceARN, Tags: [{ Key: 'count', Value: `${count}` }] });
  }
  return statSync(join(directory, newest())).size;
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}
