/** Writes a CSV file with ten values per row, and measures batch loads and imports of it. */
import { spawnSync } from 'node:child_process';
import { appendFileSync, writeFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { childrenCpuSeconds, median } from './machine.ts';
import type { BenchServer } from './server.ts';

const ROWS_PER_CHUNK = 10_000;
const VALUES = 10;

const names = Array.from({ length: VALUES }, (_, at) => `usage_${at}`);
let tables = 0;

interface Fleet {
  readonly hosts: number;
  readonly stepMs: number;
}

export interface Cost {
  readonly seconds: number;
  readonly cpu: number;
}

/** Returns the medians of several runs, each of which loads a new table. */
export async function measure(
  server: BenchServer,
  run: (table: string) => Promise<number | undefined>,
  runs: number,
): Promise<Cost> {
  const costs: Cost[] = [];
  for (let at = 0; at < runs; at++) {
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

export function describeCost(rows: number, { seconds, cpu }: Cost): string {
  return `${seconds.toFixed(2)} s, ${Math.round(rows / seconds)} rows/s, ${cpu.toFixed(2)} CPU-s`;
}

export async function newTable(server: BenchServer): Promise<string> {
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
export function importFile({ target }: BenchServer, table: string, file: string): number {
  const before = childrenCpuSeconds();
  const flags = ['--endpoint', `http://${target.host}`, '--database', 'bench', '--table', table];
  const args = [file, '--dimensions', 'hostname,region', '--progress'];
  const { status, stderr } = spawnSync(
    process.execPath,
    ['bin/tessera.cjs', 'import', ...args, `${file}.import.json`, ...flags],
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
export function writeRows(file: string, rows: number, { hosts, stepMs }: Fleet): number {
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

/** Runs a batch load of a file in the bucket `bench`. */
export async function load(server: BenchServer, table: string, key: string): Promise<undefined> {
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
