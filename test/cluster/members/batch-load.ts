/**
 * A batch load task in a cluster: one member runs it, and another resumes it if that one is lost.
 */
import { setTimeout } from 'node:timers/promises';
import { PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import {
  CreateBatchLoadTaskCommand,
  CreateDatabaseCommand,
  CreateTableCommand,
  DescribeBatchLoadTaskCommand,
} from '@aws-sdk/client-timestream-write';
import { expect, it } from 'vitest';
import { CLUSTER_ZONES } from '../../support/servers/cluster.ts';
import type { Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';
import { cluster } from '../shared-cluster.ts';

const ROWS = 100_000;
const TARGET = { TargetDatabaseName: 'loaded', TargetTableName: 'sensors' };

async function putFile(Bucket: string, Key: string): Promise<void> {
  const { endpoint, region, credentials } = cluster.s3;
  const client = new S3Client({ endpoint, region, credentials, forcePathStyle: true });
  const start = Date.now() - 30 * 86_400_000;
  const lines = Array.from(
    { length: ROWS },
    (_, i) => `${start + Math.floor(i / 50) * 60_000},host_${i % 50},${i}`,
  );
  const Body = `time,host,n\n${lines.join('\n')}\n`;
  await cluster.s3.newBucket(Bucket);
  await client.send(new PutObjectCommand({ Bucket, Key, Body }));
  client.destroy();
}

async function create(member: Tessera): Promise<string> {
  const MultiMeasureAttributeMappings = [
    { SourceColumn: 'n', MeasureValueType: 'BIGINT' as const },
  ];
  const { TaskId = '' } = await member.write.send(
    new CreateBatchLoadTaskCommand({
      ...TARGET,
      DataSourceConfiguration: {
        DataSourceS3Configuration: { BucketName: 'uploads', ObjectKeyPrefix: 'in/' },
        DataFormat: 'CSV',
      },
      DataModelConfiguration: {
        DataModel: {
          TimeColumn: 'time',
          DimensionMappings: [{ SourceColumn: 'host' }],
          MultiMeasureMappings: { TargetMultiMeasureName: 'm', MultiMeasureAttributeMappings },
        },
      },
      ReportConfiguration: {},
    }),
  );
  return TaskId;
}

it('a batch load task resumes on another member, and stores each row once', async () => {
  await putFile('uploads', 'in/rows.csv');
  const members = CLUSTER_ZONES.map((zone) => cluster.member(zone));
  const [first] = members;
  await first?.write.send(new CreateDatabaseCommand({ DatabaseName: 'loaded' }));
  const table = { DatabaseName: 'loaded', TableName: 'sensors' };
  await first?.write.send(new CreateTableCommand(table));
  const TaskId = await create(members[1]!);

  const isRunning = (member: Tessera) => member.log().includes('batch load task started');
  await expect.poll(() => members.some(isRunning), { timeout: 30_000 }).toBe(true);
  await setTimeout(500);
  const lost = CLUSTER_ZONES.find((zone) => isRunning(cluster.member(zone)))!;
  await cluster.member(lost).kill();
  const left = members.find((member) => !isRunning(member))!;
  const describeTask = async () => {
    const answer = await left.write.send(new DescribeBatchLoadTaskCommand({ TaskId }));
    return answer.BatchLoadTaskDescription;
  };
  const status = async () => (await describeTask())?.TaskStatus;
  await expect.poll(status, { timeout: 100_000, interval: 500 }).toBe('SUCCEEDED');
  const { ProgressReport } = (await describeTask()) ?? {};
  expect(ProgressReport).toMatchObject({ RecordsProcessed: ROWS, RecordsIngested: ROWS });
  const rows = await rowsOf(left.query, 'SELECT count(*), count(DISTINCT n) FROM loaded.sensors');
  expect(rows).toEqual([[String(ROWS), String(ROWS)]]);
  await cluster.start(lost);
});
