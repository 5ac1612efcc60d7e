/** Drives the loads of a Tessera server whose clock is manual, so that its background work can be finished. */
import { execFile } from 'node:child_process';
import { linkSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import { textFlag } from '../lib/flags.ts';
import { BenchServer } from '../lib/server.ts';
import type { History } from './files.ts';

export const KEPT = 'WITH (retention = 3650d)';

export async function startServer(dataDir: string): Promise<BenchServer> {
  const memory = textFlag('memory-limit') ?? '2G';
  const server = await BenchServer.start(dataDir, ['--clock', 'manual', '--memory-limit', memory]);
  await rowsOf(server, 'CREATE SCHEMA bench');
  return server;
}

export async function rowsOf(server: BenchServer, sql: string): Promise<readonly string[][]> {
  const rows: string[][] = [];
  let NextToken: string | undefined;
  do {
    const page = JSON.parse(await server.call('Query', { QueryString: sql, NextToken }));
    for (const { Data } of page.Rows)
      rows.push(Data.map((cell: { ScalarValue: string }) => cell.ScalarValue));
    ({ NextToken } = page);
  } while (NextToken !== undefined);
  return rows;
}

/** Resolves when all rows are in their final objects. */
export async function settle(server: BenchServer): Promise<void> {
  const pending = ['tessera_memory_rows', 'tessera_tile_work_due'];
  do await server.advance('20m');
  while ((await Promise.all(pending.map((name) => server.metric(name)))).some(Boolean));
}

export async function importFiles({ url, target }: BenchServer, table: string, directory: string) {
  const flags = ['--endpoint', url, '--table', `bench.${table}`, '--create'];
  const args = [
    'bin/tessera.cjs',
    'import',
    directory,
    ...flags,
    '--progress',
    `${directory}.json`,
  ];
  const keys = {
    AWS_ACCESS_KEY_ID: target.accessKeyId,
    AWS_SECRET_ACCESS_KEY: target.secretAccessKey,
  };
  await promisify(execFile)(process.execPath, args, { env: { ...process.env, ...keys } });
}

/** Runs a batch load task over the CSV files. */
export async function runBatchLoad(
  server: BenchServer,
  dataDir: string,
  table: string,
  history: History,
) {
  const [files, bucket] = [join(history.directory, 'csv'), join(dataDir, 'buckets', 'bench')];
  mkdirSync(bucket, { recursive: true });
  for (const name of readdirSync(files)) linkSync(join(files, name), join(bucket, name));
  await server.call('CreateTable', { DatabaseName: 'bench', TableName: table });
  const created = await server.call('CreateBatchLoadTask', {
    TargetDatabaseName: 'bench',
    TargetTableName: table,
    ReportConfiguration: {},
    DataSourceConfiguration: {
      DataSourceS3Configuration: { BucketName: 'bench' },
      DataFormat: 'CSV',
    },
    DataModelConfiguration: {
      DataModel: {
        TimeColumn: 'time',
        DimensionMappings: [{ SourceColumn: 'device' }, { SourceColumn: 'site' }],
        MultiMeasureMappings: {
          TargetMultiMeasureName: 'readings',
          MultiMeasureAttributeMappings: history.measures.map(({ name, type }) => {
            return { SourceColumn: name, MeasureValueType: type };
          }),
        },
      },
    },
  });
  const { TaskId } = JSON.parse(created) as { readonly TaskId: string };
  for (;;) {
    const response = JSON.parse(await server.call('DescribeBatchLoadTask', { TaskId }));
    const { TaskStatus, ErrorMessage } = response.BatchLoadTaskDescription;
    if (TaskStatus === 'SUCCEEDED') return;
    if (TaskStatus === 'FAILED') throw new Error(ErrorMessage);
    await setTimeout(50);
  }
}
