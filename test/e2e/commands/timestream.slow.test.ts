/**
 * Follows the guide for migrating from Amazon Timestream step by step, with one server standing in
 * for AWS and another as the user's own.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  CreateScheduledQueryCommand,
  ListScheduledQueriesCommand,
} from '@aws-sdk/client-timestream-query';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  DescribeTableCommand,
  ListTagsForResourceCommand,
  type _Record as Record,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { MINIMAL_ENVIRONMENT } from '../../harness/environment.ts';
import { guideBlocks } from '../../support/clients/guide-blocks.ts';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { runCommand, startTessera, type Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const GUIDE = join(process.cwd(), 'docs', 'guides', 'migrate-from-timestream.md');
const PROGRAM = `"${process.execPath}" "${join(process.cwd(), 'bin', 'tessera.cjs')}"`;
const SENSORS = { DatabaseName: 'plant', TableName: 'sensors' };
const HOUR_MS = 3_600_000;

const aws = sharedTessera();
let own: Tessera;
let directory: string;
const nowMs = Date.now();

beforeAll(async () => {
  own = await startTessera();
  directory = mkdtempSync(join(tmpdir(), 'tessera-migrate-'));
  const Tags = [{ Key: 'team', Value: 'press shop' }];
  await aws.write.send(new CreateDatabaseCommand({ DatabaseName: 'plant', Tags }));
  await aws.write.send(new CreateDatabaseCommand({ DatabaseName: 'other' }));
  await aws.write.send(new CreateDatabaseCommand({ DatabaseName: 'attic', Tags }));
  await aws.write.send(new CreateTableCommand({ DatabaseName: 'other', TableName: 'unasked' }));
  await aws.write.send(new CreateTableCommand({ DatabaseName: 'plant', TableName: 'hourly' }));
  await aws.write.send(
    new CreateTableCommand({
      ...SENSORS,
      Tags,
      RetentionProperties: {
        MemoryStoreRetentionPeriodInHours: 30,
        MagneticStoreRetentionPeriodInDays: 400,
      },
      Schema: {
        CompositePartitionKey: [
          { Type: 'DIMENSION', Name: 'site', EnforcementInRecord: 'REQUIRED' },
        ],
      },
    }),
  );
  await write(0, 90);
  await schedule('means', 'plant.sensors');
  await schedule('unasked', 'other.unasked');
});

async function schedule(Name: string, table: string): Promise<void> {
  const load = table === 'plant.sensors' ? 'avg(load)' : 'avg(1.5)';
  const site = table === 'plant.sensors' ? 'site' : "'any'";
  await aws.query.send(
    new CreateScheduledQueryCommand({
      Name,
      QueryString: `SELECT ${site} AS site, bin(time, 1h) AS hour, ${load} AS load FROM ${table} GROUP BY 1, 2`,
      ScheduleConfiguration: { ScheduleExpression: 'rate(1 hour)' },
      TargetConfiguration: {
        TimestreamConfiguration: {
          DatabaseName: 'plant',
          TableName: 'hourly',
          TimeColumn: 'hour',
          DimensionMappings: [{ Name: 'site', DimensionValueType: 'VARCHAR' }],
          MultiMeasureMappings: {
            TargetMultiMeasureName: 'means',
            MultiMeasureAttributeMappings: [{ SourceColumn: 'load', MeasureValueType: 'DOUBLE' }],
          },
        },
      },
      NotificationConfiguration: { SnsConfiguration: { TopicArn: 'arn:aws:sns:x:1:t' } },
      ErrorReportConfiguration: { S3Configuration: { BucketName: 'reports' } },
      ScheduledQueryExecutionRoleArn: 'arn:aws:iam::1:role/queries',
    }),
  );
}

afterAll(async () => {
  await own?.dispose();
  rmSync(directory, { recursive: true, force: true });
});

async function write(from: number, count: number): Promise<void> {
  const Records = Array.from(
    { length: count },
    (_, at): Record => ({
      Dimensions: [{ Name: 'site', Value: `site ${at % 3}` }],
      MeasureName: 'metrics',
      MeasureValueType: 'MULTI',
      Time: String(nowMs - HOUR_MS + from + at),
      MeasureValues: [{ Name: 'load', Value: String((from + at) / 7), Type: 'DOUBLE' }],
    }),
  );
  await aws.write.send(new WriteRecordsCommand({ ...SENSORS, Records }));
}

/** Types in a step of the guide. The source and the day are those of the test. */
function follow(script: string): string {
  const command = script
    .replace('AWS_PROFILE=work AWS_REGION=eu-west-1 npx tessera', PROGRAM)
    .replace('timestream ', `timestream --source ${aws.url} --data "${own.dataDir}" `)
    .replace('2026-12-18', new Date(nowMs - 24 * HOUR_MS).toISOString().slice(0, 10));
  const env = {
    ...MINIMAL_ENVIRONMENT,
    AWS_ACCESS_KEY_ID: aws.accessKeyId,
    AWS_SECRET_ACCESS_KEY: aws.secretAccessKey,
  };
  const { status, stderr } = spawnSync('bash', ['-e', '-c', command], {
    cwd: directory,
    env,
    encoding: 'utf8',
  });
  expect(status, stderr).toBe(0);
  return stderr;
}

test("the guide's steps migrate tables, rows, tags and scheduled queries", async () => {
  const [copy, rest, ...others] = guideBlocks(GUIDE).map(({ script }) => script);
  expect(others).toEqual([]);
  const told = follow(copy ?? '');
  expect(told).toContain(`Writing to ${own.url}`);
  expect(told).toMatch(/^plant\.sensors +90 +90 +equal$/m);
  expect(told).toContain('Scheduled query unasked is not copied: ');
  expect(told).toContain('2 tags and 1 scheduled queries are copied');
  await write(90, 10);
  expect(follow(rest ?? '')).toMatch(/^plant\.sensors +100 +100 +equal$/m);
  const sql = 'SELECT * FROM plant.sensors ORDER BY time';
  const [there, here] = await Promise.all([aws, own].map(({ query }) => rowsOf(query, sql)));
  expect(here).toHaveLength(100);
  expect(here).toEqual(there);

  const [old, copied] = await Promise.all(
    [aws, own].map(async ({ write: client }) => {
      const { Table } = await client.send(new DescribeTableCommand(SENSORS));
      const { RetentionProperties, MagneticStoreWriteProperties, Schema, Arn } = Table ?? {};
      const { Tags } = await client.send(new ListTagsForResourceCommand({ ResourceARN: Arn }));
      return { RetentionProperties, MagneticStoreWriteProperties, Schema, Tags };
    }),
  );
  expect(copied).toEqual(old);
  const { ScheduledQueries } = await own.query.send(new ListScheduledQueriesCommand({}));
  expect(ScheduledQueries).toMatchObject([{ Name: 'means', State: 'ENABLED' }]);
  expect((await rowsOf(own.query, 'SHOW DATABASES')).flat()).toEqual(['plant']);
});

test('a database without tables is migrated too', () => {
  const command = 'AWS_PROFILE=work AWS_REGION=eu-west-1 npx tessera import timestream';
  expect(follow(`${command} --only attic`)).toContain('1 tags and');
});

test('a server is not copied from itself because of the variables of `tessera env`', async () => {
  const { code, stderr } = await runCommand(['import', 'timestream', '--data', own.dataDir], {
    AWS_ENDPOINT_URL_TIMESTREAM_QUERY: own.url,
    AWS_ENDPOINT_URL_TIMESTREAM_WRITE: own.url,
    AWS_ACCESS_KEY_ID: own.accessKeyId,
    AWS_SECRET_ACCESS_KEY: own.secretAccessKey,
    AWS_EC2_METADATA_DISABLED: 'true',
  });
  expect([code, stderr]).toEqual([2, expect.stringContaining('sends the requests for AWS to')]);
});
