/**
 * Tests two accounts on a server whose buckets are in a real S3 store, where a name means the same
 * bucket for both. The server's own account can use every bucket. The other can use only those
 * granted to it, however it refers to a bucket.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ListObjectsV2Command, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import {
  CreateScheduledQueryCommand,
  DescribeScheduledQueryCommand,
  ExecuteScheduledQueryCommand,
  TimestreamQueryClient,
} from '@aws-sdk/client-timestream-query';
import {
  CreateBatchLoadTaskCommand,
  CreateDatabaseCommand,
  CreateTableCommand,
  DescribeBatchLoadTaskCommand,
  TimestreamWriteClient,
  UpdateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { makeDataDir, startTessera, type Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';
import { store } from '../shared-s3-server.ts';

const OTHER = '111111111111';
const KEYS = [
  { accessKeyId: 'TSRAOWN', secretAccessKey: 'own' },
  { accessKeyId: 'TSRAOTHER', secretAccessKey: 'other', accountId: OTHER },
] as const;
const TABLE = { DatabaseName: 'iot', TableName: 'sensors' };
const HOUR_MS = 3_600_000;
const DENIED = { name: 'AccessDeniedException' };

let s3: S3Client;
let dataDir: string;
let server: Tessera | undefined;
let own: ReturnType<typeof clientsOf>;
let other: typeof own;

async function restart(...args: readonly string[]): Promise<void> {
  await server?.stop();
  const { endpoint, credentials } = store;
  const keys = ['--s3-access-key', credentials.accessKeyId];
  keys.push('--s3-secret-key', credentials.secretAccessKey);
  server = await startTessera({ dataDir, args: ['--s3-endpoint', endpoint, ...keys, ...args] });
  [own, other] = KEYS.map(clientsOf) as [typeof own, typeof own];
}

function clientsOf(credentials: (typeof KEYS)[number]) {
  const endpoint = server?.url ?? '';
  const settings = { endpoint, region: 'us-east-1', credentials, maxAttempts: 1 };
  const query = new TimestreamQueryClient(settings);
  return {
    owner: credentials.accessKeyId,
    write: new TimestreamWriteClient(settings),
    query,
    unload: async (target: string) =>
      await rowsOf(query, `UNLOAD (SELECT owner FROM iot.sensors) TO '${target}'`),
  };
}

function record(owner: string, timeMs: number, Version = 1) {
  const value = { MeasureName: 'm', MeasureValue: String(Version) };
  return { Dimensions: [{ Name: 'owner', Value: owner }], ...value, Time: String(timeMs), Version };
}

async function keysIn(Bucket: string, Prefix = ''): Promise<readonly string[]> {
  const { Contents = [] } = await s3.send(new ListObjectsV2Command({ Bucket, Prefix }));
  return Contents.map(({ Key = '' }) => Key);
}

/** Loads the file of one bucket and reports to another one. One of its two rows is not valid. */
function load(source: string, report: string, model?: string): CreateBatchLoadTaskCommand {
  const attribute = { SourceColumn: 'v', MeasureValueType: 'DOUBLE' as const };
  return new CreateBatchLoadTaskCommand({
    TargetDatabaseName: TABLE.DatabaseName,
    TargetTableName: TABLE.TableName,
    DataSourceConfiguration: {
      DataSourceS3Configuration: { BucketName: source, ObjectKeyPrefix: 'in/' },
      DataFormat: 'CSV',
    },
    DataModelConfiguration: model
      ? { DataModelS3Configuration: { BucketName: model, ObjectKey: 'in/rows.csv' } }
      : {
          DataModel: {
            TimeColumn: 'time',
            TimeUnit: 'MILLISECONDS',
            DimensionMappings: [{ SourceColumn: 'owner' }],
            MultiMeasureMappings: {
              TargetMultiMeasureName: 'loaded',
              MultiMeasureAttributeMappings: [attribute],
            },
          },
        },
    ReportConfiguration: { ReportS3Configuration: { BucketName: report, ObjectKeyPrefix: 'load' } },
  });
}

function reportingTo(BucketName: string) {
  const MagneticStoreRejectedDataLocation = {
    S3Configuration: { BucketName, ObjectKeyPrefix: 'late' },
  };
  return {
    MagneticStoreWriteProperties: {
      EnableMagneticStoreWrites: true,
      MagneticStoreRejectedDataLocation,
    },
  };
}

/** Its only row has no dimension, so that each run writes a report. */
function schedule(BucketName: string): CreateScheduledQueryCommand {
  const TopicArn = `arn:aws:sns:us-east-1:${OTHER}:runs`;
  return new CreateScheduledQueryCommand({
    Name: 'failing',
    QueryString: 'SELECT CAST(NULL AS varchar) AS owner, now() AS at, 1e0 AS v',
    ScheduleConfiguration: { ScheduleExpression: 'rate(1 day)' },
    NotificationConfiguration: { SnsConfiguration: { TopicArn } },
    ScheduledQueryExecutionRoleArn: `arn:aws:iam::${OTHER}:role/schedules`,
    ErrorReportConfiguration: { S3Configuration: { BucketName, ObjectKeyPrefix: 'runs' } },
    TargetConfiguration: {
      TimestreamConfiguration: {
        ...TABLE,
        TimeColumn: 'at',
        DimensionMappings: [{ Name: 'owner', DimensionValueType: 'VARCHAR' }],
        MultiMeasureMappings: {
          TargetMultiMeasureName: 'scheduled',
          MultiMeasureAttributeMappings: [{ SourceColumn: 'v', MeasureValueType: 'DOUBLE' }],
        },
      },
    },
  });
}

/** Runs the scheduled query, and returns where its report was meant to be. */
async function runSchedule(ScheduledQueryArn: string, timeMs: number): Promise<string> {
  const InvocationTime = new Date(timeMs);
  await other.query.send(new ExecuteScheduledQueryCommand({ ScheduledQueryArn, InvocationTime }));
  const report = async () => {
    const command = new DescribeScheduledQueryCommand({ ScheduledQueryArn });
    const { LastRunSummary: run } = (await other.query.send(command)).ScheduledQuery ?? {};
    const isThisRun = run?.InvocationTime?.getTime() === timeMs;
    return isThisRun ? run.ErrorReportLocation?.S3ReportLocation?.ObjectKey : undefined;
  };
  await expect.poll(report).toBeDefined();
  return (await report()) ?? '';
}

async function runLoad(command: CreateBatchLoadTaskCommand) {
  const { TaskId } = await other.write.send(command);
  const task = async () =>
    (await other.write.send(new DescribeBatchLoadTaskCommand({ TaskId }))).BatchLoadTaskDescription;
  const isOver = /FAILED|SUCCEEDED|PROGRESS_STOPPED/;
  await expect.poll(async () => (await task())?.TaskStatus).toMatch(isOver);
  return await task();
}

/** Writes a late record that loses by its version, which is reported within two seconds. */
async function writeLoser(): Promise<void> {
  const time = Date.now() - 48 * HOUR_MS;
  for (const version of [5, 4]) {
    const Records = [record('late', time, version)];
    await other.write.send(new WriteRecordsCommand({ ...TABLE, Records }));
  }
}

describe('an additional account', () => {
  beforeAll(async () => {
    s3 = new S3Client({ ...store, forcePathStyle: true });
    for (const Bucket of ['files', 'other-files']) {
      await store.newBucket(Bucket);
      const Body = `time,owner,v\n${Date.now()},loaded,2\n${Date.now()},,3\n`;
      await s3.send(new PutObjectCommand({ Bucket, Key: 'in/rows.csv', Body }));
    }
    dataDir = await makeDataDir();
    await writeFile(join(dataDir, 'credentials.json'), JSON.stringify({ keys: KEYS }));
    await restart();
    for (const { write, owner } of [own, other]) {
      await write.send(new CreateDatabaseCommand({ DatabaseName: TABLE.DatabaseName }));
      await write.send(
        new CreateTableCommand({
          ...TABLE,
          RetentionProperties: {
            MemoryStoreRetentionPeriodInHours: 1,
            MagneticStoreRetentionPeriodInDays: 30,
          },
        }),
      );
      await write.send(new WriteRecordsCommand({ ...TABLE, Records: [record(owner, Date.now())] }));
    }
  });
  afterAll(async () => {
    s3?.destroy();
    await server?.dispose();
  });

  it("can use no bucket unless granted one, while the server's own account can use any", async () => {
    await expect(other.unload('s3://files/out/')).rejects.toMatchObject({
      ...DENIED,
      message:
        `User: arn:aws:iam::${OTHER}:user/TSRAOTHER is not authorized to perform: s3:PutObject on ` +
        'resource: arn:aws:s3:::files/out/ because no resource-based policy allows the s3:PutObject ' +
        'action',
    });
    await expect(other.write.send(load('files', 'files'))).rejects.toMatchObject(DENIED);
    const table = new UpdateTableCommand({ ...TABLE, ...reportingTo('files') });
    await expect(other.write.send(table)).rejects.toMatchObject(DENIED);
    await expect(other.query.send(schedule('files'))).rejects.toMatchObject(DENIED);
    expect(await keysIn('files')).toEqual(['in/rows.csv']);

    for (const bucket of ['files', 'other-files']) {
      const [[rows] = []] = await own.unload(`s3://${bucket}/of-own/`);
      expect([rows, (await keysIn(bucket, 'of-own/')).length]).toEqual(['1', 3]);
    }
  });

  it('can use the buckets granted to it, until they are revoked', async () => {
    await restart('--account-buckets', `${OTHER}:other-*`);
    await other.unload('s3://other-files/out/');
    expect(await keysIn('other-files', 'out/')).toHaveLength(3);
    await expect(other.unload('s3://files/out/')).rejects.toMatchObject(DENIED);
    const loads = [
      load('files', 'other-files'),
      load('other-files', 'files'),
      load('other-files', 'other-files', 'files'),
    ];
    for (const each of loads) await expect(other.write.send(each)).rejects.toMatchObject(DENIED);
    const loaded = await runLoad(load('other-files', 'other-files'));
    expect(loaded?.ProgressReport).toMatchObject({ RecordsIngested: 1 });
    expect(await keysIn('other-files', 'load/')).toHaveLength(1);

    await other.write.send(new UpdateTableCommand({ ...TABLE, ...reportingTo('other-files') }));
    await writeLoser();
    const late = () => keysIn('other-files', 'late/');
    await expect.poll(async () => (await late()).length).toBe(1);
    const { Arn = '' } = await other.query.send(schedule('other-files'));
    const report = await runSchedule(Arn, 1_700_000_000_000);
    expect(await keysIn('other-files', 'runs/')).toEqual([report]);

    // Locations that were configured earlier are no longer written to.
    await restart();
    const before = await keysIn('other-files');
    await writeLoser();
    await runSchedule(Arn, 1_700_000_060_000);
    const refused = () => server?.log().match(/a report cannot be put into its bucket/g)?.length;
    await expect.poll(refused).toBe(2);
    expect(await keysIn('other-files')).toEqual(before);
  });
});
