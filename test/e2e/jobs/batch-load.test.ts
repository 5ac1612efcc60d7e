/** Tests batch load tasks through the AWS SDK for JavaScript, including a crash during a task. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import {
  type BatchLoadTaskDescription,
  CreateBatchLoadTaskCommand,
  type CreateBatchLoadTaskCommandInput,
  CreateDatabaseCommand,
  CreateTableCommand,
  type DataModel,
  DescribeBatchLoadTaskCommand,
  paginateListBatchLoadTasks,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { makeDataDir, startTessera, type Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const MODEL: DataModel = {
  TimeColumn: 'time',
  DimensionMappings: [{ SourceColumn: 'host' }],
  MultiMeasureMappings: {
    TargetMultiMeasureName: 'load',
    MultiMeasureAttributeMappings: [{ SourceColumn: 'cpu', MeasureValueType: 'DOUBLE' }],
  },
};
const DAY_MS = 86_400_000;

let dataDir: string;
let server: Tessera;

beforeAll(async () => {
  dataDir = await makeDataDir();
  server = await startTessera({ dataDir });
  await server.write.send(new CreateDatabaseCommand({ DatabaseName: 'iot' }));
});
afterAll(() => server?.dispose());

async function create(
  table: string,
  file: string | Buffer,
  changes: Partial<CreateBatchLoadTaskCommandInput> = {},
): Promise<string> {
  const directory = join(dataDir, 'buckets', 'files');
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, `${table}.csv`), file);
  await server.write.send(new CreateTableCommand({ DatabaseName: 'iot', TableName: table }));
  const { TaskId = '' } = await server.write.send(
    new CreateBatchLoadTaskCommand({
      TargetDatabaseName: 'iot',
      TargetTableName: table,
      DataModelConfiguration: { DataModel: MODEL },
      DataSourceConfiguration: {
        DataSourceS3Configuration: { BucketName: 'files', ObjectKeyPrefix: `${table}.csv` },
        DataFormat: 'CSV',
      },
      ReportConfiguration: { ReportS3Configuration: { BucketName: 'reports' } },
      ...changes,
    }),
  );
  return TaskId;
}

async function describeTask(TaskId: string): Promise<BatchLoadTaskDescription> {
  const answer = await server.write.send(new DescribeBatchLoadTaskCommand({ TaskId }));
  return answer.BatchLoadTaskDescription ?? {};
}

async function whenIn(id: string, ...statuses: string[]): Promise<BatchLoadTaskDescription> {
  for (;;) {
    const task = await describeTask(id);
    if (statuses.includes(task.TaskStatus ?? '')) return task;
    await setTimeout(50);
  }
}

test('a task loads valid rows, reports the others, and is listed', async () => {
  const now = Date.now();
  const old = now - 900 * DAY_MS;
  const RecordVersion = 3;
  const id = await create('mixed', `time,host,cpu\n${now},a,1.5\n${old},b,2\nnever,c,3\n`, {
    RecordVersion,
  });
  const task = await whenIn(id, 'FAILED');
  expect(task).toMatchObject({
    TaskId: id,
    TargetTableName: 'mixed',
    RecordVersion,
    ProgressReport: { RecordsProcessed: 3, RecordsIngested: 2, ParseFailures: 1 },
    DataModelConfiguration: { DataModel: MODEL },
    CreationTime: expect.any(Date),
  });
  const report = join(dataDir, 'buckets', 'reports', id, 'error-report.json');
  expect(JSON.parse(readFileSync(report, 'utf8'))).toMatchObject({
    taskId: id,
    fileErrors: [{ fileName: 'mixed.csv', errors: [{ lineRanges: [[4, 4]] }] }],
  });
  const rows = await rowsOf(server.query, 'SELECT host, cpu FROM iot.mixed ORDER BY time');
  expect(rows).toEqual([
    ['b', '2.0'],
    ['a', '1.5'],
  ]);
  const listed: (string | undefined)[] = [];
  for await (const page of paginateListBatchLoadTasks({ client: server.write }, {})) {
    listed.push(...(page.BatchLoadTasks ?? []).map(({ TaskId }) => TaskId));
  }
  expect(listed).toEqual([id]);
});

test('UNLOAD output can be loaded unchanged', async () => {
  const now = Date.now();
  const odd = ['a "b", c', 'back\\slash', 'two\nlines', 'plain'];
  const dimensions = (at: number) => [
    { Name: 'room', Value: at % 2 === 0 ? 'north/1' : 'south' },
    { Name: 'device', Value: odd[at]! },
  ];
  const name = { DatabaseName: 'iot', TableName: 'rooms' };
  await server.write.send(new CreateTableCommand(name));
  const Records = odd.map((_, at) => ({
    Dimensions: dimensions(at),
    MeasureName: 'climate',
    Time: String(now + at),
    MeasureValueType: 'MULTI' as const,
    MeasureValues: [
      { Name: 'cpu', Value: `${at}.5`, Type: 'DOUBLE' as const },
      { Name: 'seen', Value: String(now), Type: 'TIMESTAMP' as const },
    ],
  }));
  await server.write.send(new WriteRecordsCommand({ ...name, Records }));
  mkdirSync(join(dataDir, 'buckets', 'files'), { recursive: true });
  const sql = 'SELECT time, device, cpu, seen, measure_name, room FROM iot.rooms';
  const partitions = "WITH (partitioned_by = ARRAY['room'])";
  await rowsOf(server.query, `UNLOAD (${sql}) TO 's3://files/copy/' ${partitions}`);
  const id = await create('copied', '', {
    DataModelConfiguration: {
      DataModel: {
        TimeColumn: 'time',
        MeasureNameColumn: 'measure_name',
        DimensionMappings: [{ SourceColumn: 'room' }, { SourceColumn: 'device' }],
        MultiMeasureMappings: {
          MultiMeasureAttributeMappings: [
            { SourceColumn: 'cpu' },
            { SourceColumn: 'seen', MeasureValueType: 'TIMESTAMP' },
          ],
        },
      },
    },
    DataSourceConfiguration: {
      DataSourceS3Configuration: { BucketName: 'files', ObjectKeyPrefix: 'copy/results/' },
      DataFormat: 'CSV',
    },
  });
  expect(await whenIn(id, 'SUCCEEDED', 'FAILED')).toMatchObject({ TaskStatus: 'SUCCEEDED' });
  const all = await rowsOf(server.query, `${sql} ORDER BY time`);
  expect(all).toHaveLength(odd.length);
  expect(await rowsOf(server.query, `${sql.replace('rooms', 'copied')} ORDER BY time`)).toEqual(
    all,
  );
});

test('a server that is killed during a task resumes it, and stores each row once', async () => {
  const rows = 400_000;
  const start = Date.now() - 40 * DAY_MS;
  const lines = Array.from(
    { length: rows },
    (_, i) => `${start + Math.floor(i / 50) * 400_000},host_${i % 50},${i}`,
  );
  const id = await create('large', `time,host,cpu\n${lines.join('\n')}\n`);
  await whenIn(id, 'IN_PROGRESS');
  await setTimeout(500);
  await server.kill();
  server = await startTessera({ dataDir });
  const { ProgressReport } = await whenIn(id, 'SUCCEEDED', 'FAILED');
  expect(ProgressReport).toMatchObject({ RecordsProcessed: rows, RecordsIngested: rows });
  const sql = 'SELECT count(*), count(DISTINCT cpu), sum(cpu) = 79999800000e0 FROM iot.large';
  expect(await rowsOf(server.query, sql)).toEqual([[String(rows), String(rows), 'true']]);
});
