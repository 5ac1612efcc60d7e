/**
 * `npm run bench -- many-series [--series 100000,1000000] [--runs N] [--json FILE]`
 *
 * Measures ingest throughput, memory and query latency at high cardinality. Each host writes three
 * rows, twenty minutes apart: the first round creates the series, and the others look them up.
 *
 * series-memory.ts measures the memory per series in the memory store alone.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { numberFlag, textFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { writeResults } from './lib/json-file.ts';
import { describeMachine } from './lib/machine.ts';
import { type DataScope, rowCount } from './lib/tsbs/cpu-data.ts';
import { type IngestResult, measureLoad, measureQueries } from './lib/tsbs/measure.ts';
import { Tessera } from './lib/tsbs/tessera.ts';

const SIZES = (textFlag('series') ?? '100000,1000000').split(',').map(Number);
const RUNS = numberFlag('runs', 15);
const INTERVAL_MS = 20 * 60_000;
const KINDS = ['single-groupby-1-1-1', 'lastpoint'];
/** Time limit per query type. The latest rows of a million hosts fill a thousand pages. */
const KIND_MS_MAX = 20_000;

interface Memory {
  /** Number of series in hot tiles. A series that is in two of them counts twice. */
  readonly series: number;
  readonly shared_bytes: number;
  readonly heap_bytes: number;
  readonly process_bytes: number;
}

const machine = describeMachine();
console.log(`machine   ${machine}`);
await Harness.run(async (harness) => {
  const sizes: Record<string, object> = {};
  for (const series of SIZES) sizes[series] = await measureSize(harness, series);
  writeResults({ many_series: { machine, sizes } });
});

async function measureSize(harness: Harness, series: number): Promise<object> {
  const scope: DataScope = { hosts: series, hours: 1, intervalMs: INTERVAL_MS };
  const dataDir = join(harness.directory, `tessera-${series}`);
  const tessera = new Tessera({ dataDir, hours: 1, takes: 'records' });
  await harness.start(tessera);
  const before = await memoryOf(tessera);
  const ingest = await measureLoad(tessera, scope);
  const after = await memoryOf(tessera);
  const memory = {
    series: after.series,
    shared_bytes: after.shared_bytes - before.shared_bytes,
    heap_bytes: after.heap_bytes - before.heap_bytes,
    process_bytes: after.process_bytes - before.process_bytes,
  };
  print(scope, ingest, memory);
  const runs = { scope, runs: RUNS, kinds: KINDS, kindMsMax: KIND_MS_MAX };
  const queries: Record<string, object> = {};
  for (const [name, { result, digests }] of await measureQueries(tessera, runs)) {
    const rows = digests[0]?.rows ?? 0;
    if (name === 'lastpoint' && rows !== series) {
      throw new Error(`lastpoint of ${series} hosts has ${rows} rows`);
    }
    queries[name] = { rows, ...result };
    const { median_ms, p95_ms, cpu_ms } = result;
    const times = [median_ms, p95_ms, cpu_ms].map((ms) => ms.toFixed(1)).join(' / ');
    console.log(`query     ${name}, ${rows} rows: median/p95/CPU ${times} ms`);
  }
  await harness.stop();
  rmSync(dataDir, { recursive: true, force: true });
  return { ingest, memory, queries };
}

function print(scope: DataScope, ingest: IngestResult, memory: Memory): void {
  const each = (bytes: number): string => `${Math.round(bytes / scope.hosts)} B`;
  console.log(
    `write     ${scope.hosts} series, ${rowCount(scope)} rows: ${ingest.rows_per_s} rows/s, ` +
      `${ingest.rows_per_cpu_s} per CPU-second`,
  );
  console.log(
    `memory    for each series: ${each(memory.shared_bytes)} of shared memory used, ` +
      `${each(memory.heap_bytes)} of heap including garbage, process ${each(memory.process_bytes)}; ` +
      `${memory.series} series in hot tiles`,
  );
}

async function memoryOf(tessera: Tessera): Promise<Memory> {
  return {
    series: await tessera.metric('tessera_memory_series'),
    shared_bytes: await tessera.metric('tessera_memory_used_bytes'),
    heap_bytes: await tessera.metric('tessera_nodejs_heap_size_used_bytes'),
    process_bytes: await tessera.metric('tessera_process_resident_memory_bytes'),
  };
}
