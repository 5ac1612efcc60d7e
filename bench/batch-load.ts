/**
 * `npm run bench -- batch-load [--rows 1000000]`
 *
 * Compares two ways to load a CSV file with ten values per row, both of which write every row to
 * the WAL: a batch load from a bucket in the data directory, and `tessera import`, which first
 * infers the schema. Both run with `--rows` rows and with a tenth as many, on two data sets:
 *
 *   recent    rows of the last few hours, in time order
 *   history   one row per host and minute for weeks; these are late rows for magnetic tiles
 *
 * CPU time covers all server threads, including sealing, and the import process. The first load of
 * each file warms up the JIT compiler and is not reported.
 */
import { spawnSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { numberFlag } from './lib/flags.ts';
import { childrenCpuSeconds, describeMachine, median } from './lib/machine.ts';
import { BenchServer } from './lib/server.ts';

const ROWS = numberFlag('rows', 1_000_000);
const ROWS_PER_CHUNK = 10_000;
const VALUES = 10;
const RUNS = 3;
const KINDS = [
  { name: 'recent', hosts: 1000, stepMs: 5000 },
  { name: 'history', hosts: 20, stepMs: 60_000 },
] as const;

const names = Array.from({ length: VALUES }, (_, at) => `usage_${at}`);
let tables = 0;
const dataDir = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
const directory = join(dataDir, 'buckets', 'bench');
console.log(`machine   ${describeMachine()}`);
try {
  await benchmark();
} finally {
  rmSync(dataDir, { recursive: true, force: true });
}

async function benchmark(): Promise<void> {
  mkdirSync(directory, { recursive: true });
  const server = await BenchServer.start(dataDir);
  await server.call('CreateDatabase', { DatabaseName: 'bench' });
  for (const kind of KINDS) {
    for (const rows of [ROWS / 10, ROWS]) {
      const file = `${kind.name}-${rows}.csv`;
      const bytes = writeRows(join(directory, file), rows, kind);
      console.log(`data      ${kind.name}, ${kind.hosts} hosts, ${rows} rows of ${bytes / rows} B`);
      await load(server, await newTable(server), file);
      const loaded = await measure(server, async (table) => await load(server, table, file));
      const imported = await measure(server, async (table) => importFile(server, table, file));
      const ratio = (imported.seconds / loaded.seconds).toFixed(2);
      console.log(`load      ${describeCost(rows, loaded)}`);
      console.log(`import    ${describeCost(rows, imported)}; ${ratio} times as long as the load`);
    }
  }
  await server.stop('SIGTERM');
}

interface Cost {
  readonly seconds: number;
  readonly cpu: number;
}

/** Returns the medians of several runs, each of which loads a new table. */
async function measure(
  server: BenchServer,
  run: (table: string) => Promise<number | undefined>,
): Promise<Cost> {
  const costs: Cost[] = [];
  for (let at = 0; at < RUNS; at++) {
    const table = await newTable(server);
    const [startMs, cpuBefore] = [performance.now(), server.cpuSeconds()];
    const own = (await run(table)) ?? 0;
    const seconds = (performance.now() - startMs) / 1000;
    costs.push({ seconds, cpu: own + server.cpuSeconds() - cpuBefore });
  }
  return {
    seconds: median(costs.map(({ seconds }) => seconds)),
    cpu: median(costs.map(({ cpu }) => cpu)),
  };
}

function describeCost(rows: number, { seconds, cpu }: Cost): string {
  return `${seconds.toFixed(2)} s, ${Math.round(rows / seconds)} rows/s, ${cpu.toFixed(2)} CPU-s`;
}

async function newTable(server: BenchServer): Promise<string> {
  const TableName = `table_${tables++}`;
  const MagneticStoreWriteProperties = { EnableMagneticStoreWrites: true };
  await server.call('CreateTable', {
    DatabaseName: 'bench',
    TableName,
    MagneticStoreWriteProperties,
  });
  return TableName;
}

/** Runs `tessera import` and returns the CPU seconds of that process. */
function importFile({ target }: BenchServer, table: string, file: string): number {
  const before = childrenCpuSeconds();
  const flags = ['--endpoint', `http://${target.host}`, '--database', 'bench', '--table', table];
  const args = [join(directory, file), '--dimensions', 'hostname,region', '--progress'];
  const { status, stderr } = spawnSync(
    process.execPath,
    ['bin/tessera.cjs', 'import', ...args, join(dataDir, 'import.json'), ...flags],
    {
      encoding: 'utf8',
      env: {
        ...process.env,
        AWS_ACCESS_KEY_ID: target.accessKeyId,
        AWS_SECRET_ACCESS_KEY: target.secretAccessKey,
      },
    },
  );
  if (status !== 0) throw new Error(stderr);
  return childrenCpuSeconds() - before;
}

/** Writes the file, and returns its size. */
function writeRows(file: string, rows: number, { hosts, stepMs }: (typeof KINDS)[number]): number {
  const startMs = Date.now() - (rows / hosts) * stepMs;
  writeFileSync(file, `time,hostname,region,${names.join(',')}\n`);
  let bytes = 0;
  for (let from = 0; from < rows; from += ROWS_PER_CHUNK) {
    const chunks = Array.from({ length: Math.min(ROWS_PER_CHUNK, rows - from) }, (_, i) => {
      const row = from + i;
      const host = row % hosts;
      const interval = Math.floor(row / hosts);
      const values = names.map((_, at) => ((host * 31 + at * 17 + interval * 7) % 10_007) / 100);
      return `${startMs + interval * stepMs},host_${host},region_${host % 7},${values.join(',')}\n`;
    });
    const chunk = chunks.join('');
    appendFileSync(file, chunk);
    bytes += chunk.length;
  }
  return bytes;
}

async function load(server: BenchServer, table: string, key: string): Promise<undefined> {
  const created = await server.call('CreateBatchLoadTask', {
    TargetDatabaseName: 'bench',
    TargetTableName: table,
    ReportConfiguration: {},
    DataSourceConfiguration: {
      DataSourceS3Configuration: { BucketName: 'bench', ObjectKeyPrefix: key },
      DataFormat: 'CSV',
    },
    DataModelConfiguration: {
      DataModel: {
        TimeColumn: 'time',
        DimensionMappings: [{ SourceColumn: 'hostname' }, { SourceColumn: 'region' }],
        MultiMeasureMappings: {
          TargetMultiMeasureName: 'cpu',
          MultiMeasureAttributeMappings: names.map((SourceColumn) => ({ SourceColumn })),
        },
      },
    },
  });
  const { TaskId } = JSON.parse(created) as { readonly TaskId: string };
  for (;;) {
    const response = JSON.parse(await server.call('DescribeBatchLoadTask', { TaskId }));
    const { TaskStatus, ErrorMessage } = response.BatchLoadTaskDescription;
    if (TaskStatus === 'SUCCEEDED') return undefined;
    if (TaskStatus === 'FAILED') throw new Error(ErrorMessage);
    await setTimeout(50);
  }
}
