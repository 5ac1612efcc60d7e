/**
 * Tests isolation between two accounts that use the same names on one server: neither can read,
 * write or delete the other's resources through any API.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CreateBucketCommand, ListBucketsCommand, S3Client } from '@aws-sdk/client-s3';
import {
  CancelQueryCommand,
  QueryCommand,
  TimestreamQueryClient,
} from '@aws-sdk/client-timestream-query';
import {
  CreateBatchLoadTaskCommand,
  type CreateBatchLoadTaskCommandInput,
  CreateDatabaseCommand,
  CreateTableCommand,
  DeleteTableCommand,
  DescribeBatchLoadTaskCommand,
  DescribeTableCommand,
  ListBatchLoadTasksCommand,
  ListDatabasesCommand,
  TagResourceCommand,
  TimestreamWriteClient,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  makeDataDir,
  runCommand,
  startTessera,
  type Tessera,
} from '../../support/servers/tessera.ts';

const KEYS = [
  { accessKeyId: 'TSRAOWN', secretAccessKey: 'own' },
  { accessKeyId: 'TSRAOTHER', secretAccessKey: 'other', accountId: '111111111111' },
  { accessKeyId: 'TSRASECOND', secretAccessKey: 'second' },
];
const NAME = { DatabaseName: 'iot', TableName: 'sensors' };

let server: Tessera;
let own: ReturnType<typeof clientsOf>;
let other: ReturnType<typeof clientsOf>;
/** Another key of the first account. */
let second: ReturnType<typeof clientsOf>;

beforeAll(async () => {
  const dataDir = await makeDataDir();
  await writeFile(join(dataDir, 'credentials.json'), JSON.stringify({ keys: KEYS }));
  server = await startTessera({ dataDir });
  [own, other, second] = KEYS.map(clientsOf) as [typeof own, typeof own, typeof own];
  for (const { write, s3, name } of [own, other]) {
    const { DatabaseName } = NAME;
    await write.send(new CreateDatabaseCommand({ DatabaseName }));
    await write.send(new CreateTableCommand(NAME));
    const Records = [
      {
        Dimensions: [{ Name: 'owner', Value: name }],
        MeasureName: 'm',
        MeasureValue: '1',
        Time: String(Date.now()),
      },
    ];
    await write.send(new WriteRecordsCommand({ ...NAME, Records }));
    await s3.send(new CreateBucketCommand({ Bucket: 'files' }));
  }
});
afterAll(async () => await server?.dispose());

function clientsOf(credentials: (typeof KEYS)[number]) {
  const settings = { endpoint: server.url, region: 'us-east-1', credentials, maxAttempts: 1 };
  const query = new TimestreamQueryClient(settings);
  return {
    name: credentials.accessKeyId,
    write: new TimestreamWriteClient(settings),
    query,
    s3: new S3Client({ ...settings, forcePathStyle: true }),
    async rows(QueryString: string) {
      const { Rows = [] } = await query.send(new QueryCommand({ QueryString }));
      return Rows.map(({ Data = [] }) => Data.map(({ ScalarValue }) => ScalarValue));
    },
    /** Writes a line, and returns the status. */
    async line(database: string): Promise<number> {
      const authorization = `Token ${credentials.accessKeyId}:${credentials.secretAccessKey}`;
      const request = { method: 'POST', headers: { authorization }, body: 'lines,d=1 v=1' };
      return (await fetch(`${server.url}/api/v2/write?bucket=${database}`, request)).status;
    },
  };
}

test('each has its own rows under the same names', async () => {
  const sql = 'SELECT owner FROM iot.sensors';
  expect(await own.rows(sql)).toEqual([['TSRAOWN']]);
  expect(await other.rows(sql)).toEqual([['TSRAOTHER']]);
  // The statement was planned for another account a moment ago.
  expect(await own.rows(sql)).toEqual([['TSRAOWN']]);
});

test("one account's resources do not exist for the other", async () => {
  const DatabaseName = 'private';
  await own.write.send(new CreateDatabaseCommand({ DatabaseName }));
  await own.write.send(new CreateTableCommand({ DatabaseName, TableName: 'rows' }));
  const missing = { name: 'ResourceNotFoundException' };
  const asked = { DatabaseName, TableName: 'rows' };
  await expect(other.write.send(new DescribeTableCommand(asked))).rejects.toMatchObject(missing);
  await expect(other.write.send(new DeleteTableCommand(asked))).rejects.toMatchObject(missing);
  const { Databases = [] } = await other.write.send(new ListDatabasesCommand({}));
  expect(Databases.map(({ DatabaseName: name }) => name)).toEqual(['iot']);
  const described = await own.write.send(new DescribeTableCommand(asked));
  const tagged = { ResourceARN: described.Table?.Arn, Tags: [{ Key: 'k', Value: 'v' }] };
  await expect(other.write.send(new TagResourceCommand(tagged))).rejects.toMatchObject(missing);
  expect(await other.rows('SHOW DATABASES')).toEqual([['iot']]);
  await expect(other.rows('SELECT * FROM private.rows')).rejects.toMatchObject({
    name: 'ValidationException',
  });
  expect([await own.line(DatabaseName), await other.line(DatabaseName)]).toEqual([204, 404]);
});

test('every key of an account can list and cancel its queries, and other accounts cannot', async () => {
  const QueryString = 'SELECT x FROM UNNEST(sequence(1, 9000)) AS t (x)';
  const { QueryId } = await own.query.send(new QueryCommand({ QueryString, MaxRows: 5 }));
  const row = [QueryId, 'has more pages', QueryString, 'TSRAOWN'];
  const seenBy = async ({ rows }: typeof own) =>
    (await rows('SHOW QUERIES')).map(([id, state, , , , , sql, client]) => [
      id,
      state,
      sql,
      client,
    ]);
  expect(await seenBy(second)).toEqual([row]);
  expect(await seenBy(other)).toEqual([]);
  const cancel = new CancelQueryCommand({ QueryId });
  await expect(other.query.send(cancel)).rejects.toMatchObject({ name: 'ValidationException' });
  const { CancellationMessage } = await second.query.send(cancel);
  expect(CancellationMessage).toContain('has been cancelled');
  expect(await seenBy(own)).toEqual([]);
});

test('a database can be transferred to another account', async () => {
  const DatabaseName = 'handed-over';
  await own.write.send(new CreateDatabaseCommand({ DatabaseName }));
  await own.write.send(new CreateTableCommand({ DatabaseName, TableName: 'rows' }));
  expect(await own.line(DatabaseName)).toBe(204);
  const give = (...names: string[]) => runCommand(['give', ...names, '--data', server.dataDir]);
  const given = await give(DatabaseName, '111111111111');
  expect(given).toMatchObject({ code: 0, stdout: expect.stringContaining('111111111111') });
  expect(given.stderr).toContain(`Writing to ${server.url}`);
  expect(await other.rows('SELECT v FROM "handed-over".lines')).toEqual([['1.0']]);
  expect([await own.line(DatabaseName), await other.line(DatabaseName)]).toEqual([404, 204]);
  expect(await give('iot', '111111111111')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('already exists'),
  });
});

test('buckets and their tasks are separate', async () => {
  await own.rows(`UNLOAD (SELECT * FROM iot.sensors) TO 's3://files/out/' WITH (format = 'CSV')`);
  await own.s3.send(new CreateBucketCommand({ Bucket: 'mine' }));
  const { Buckets = [] } = await other.s3.send(new ListBucketsCommand({}));
  expect(Buckets.map(({ Name }) => Name)).toEqual(['files']);
  const task = {
    DataSourceConfiguration: {
      DataSourceS3Configuration: { BucketName: 'files', ObjectKeyPrefix: 'out/results/' },
      DataFormat: 'CSV',
    },
    DataModelConfiguration: {
      DataModel: {
        TimeColumn: 'time',
        TimeUnit: 'MILLISECONDS',
        DimensionMappings: [{ SourceColumn: 'owner', DestinationColumn: 'owner' }],
        MultiMeasureMappings: {
          TargetMultiMeasureName: 'm',
          MultiMeasureAttributeMappings: [
            {
              SourceColumn: 'measure_value::double',
              TargetMultiMeasureAttributeName: 'v',
              MeasureValueType: 'DOUBLE',
            },
          ],
        },
      },
    },
    ReportConfiguration: { ReportS3Configuration: { BucketName: 'files' } },
    TargetDatabaseName: 'iot',
    TargetTableName: 'sensors',
  } satisfies CreateBatchLoadTaskCommandInput;
  const { TaskId } = await other.write.send(new CreateBatchLoadTaskCommand(task));
  // There is no such file in the other account's bucket.
  const found = async () =>
    (await other.write.send(new DescribeBatchLoadTaskCommand({ TaskId }))).BatchLoadTaskDescription;
  await expect
    .poll(async () => (await found())?.TaskStatus, { timeout: 20_000 })
    .toMatch(/FAILED|SUCCEEDED/);
  expect((await found())?.ProgressReport?.RecordsProcessed).toBe(0);
  const { BatchLoadTasks } = await own.write.send(new ListBatchLoadTasksCommand({}));
  expect(BatchLoadTasks).toEqual([]);
  await expect(own.write.send(new DescribeBatchLoadTaskCommand({ TaskId }))).rejects.toMatchObject({
    name: 'ResourceNotFoundException',
  });
});
