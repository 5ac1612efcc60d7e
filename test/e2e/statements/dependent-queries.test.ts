/** A table cannot be changed in a way that would break an enabled scheduled query. */
import {
  CreateScheduledQueryCommand,
  UpdateScheduledQueryCommand,
} from '@aws-sdk/client-timestream-query';
import { beforeAll, expect, test } from 'vitest';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const server = sharedTessera();
const run = (sql: string) => rowsOf(server.query, sql);

beforeAll(async () => {
  await run('CREATE SCHEMA jobs');
  await run('CREATE TABLE jobs.totals (time timestamp, host varchar)');
});

/** Creates a table and a scheduled query of the same name, and returns the query's ARN. */
async function schedule(table: string, select: string): Promise<string | undefined> {
  const isSingle = select.includes('measure_value');
  const columns = isSingle
    ? "'load' AS measure_name, 1 AS measure_value::bigint"
    : '1 AS v, 2 AS unused';
  await run(`CREATE TABLE jobs.${table} AS SELECT now() AS time, 'a' AS host, ${columns}`);
  const { Arn } = await server.query.send(
    new CreateScheduledQueryCommand({
      Name: table,
      QueryString: select.replace('$', `jobs.${table}`),
      ScheduleConfiguration: { ScheduleExpression: 'cron(0 0 1 1 ? 2099)' },
      NotificationConfiguration: { SnsConfiguration: { TopicArn: 'none' } },
      TargetConfiguration: {
        TimestreamConfiguration: {
          DatabaseName: 'jobs',
          TableName: 'totals',
          TimeColumn: 'time',
          DimensionMappings: [{ Name: 'host', DimensionValueType: 'VARCHAR' }],
          MixedMeasureMappings: [{ SourceColumn: 'total', MeasureValueType: 'BIGINT' }],
        },
      },
      ScheduledQueryExecutionRoleArn: 'none',
      ErrorReportConfiguration: { S3Configuration: { BucketName: 'reports' } },
    }),
  );
  return Arn;
}

const MULTI =
  'SELECT time, host, CAST(abs(v) AS bigint) AS total FROM $ WHERE time < @scheduled_runtime';
const SINGLE =
  "SELECT time, host, measure_value::bigint AS total FROM $ WHERE measure_name = 'load'";

test.each([
  ['moved', MULTI, 'RENAME TO elsewhere', 'name'],
  ['renamed', MULTI, 'RENAME COLUMN host TO machine', 'name'],
  ['dropped', MULTI, 'DROP COLUMN v', 'name'],
  ['converted', MULTI, 'ALTER COLUMN v SET DATA TYPE varchar', 'type'],
  ['misread', SINGLE, 'ALTER COLUMN load SET DATA TYPE double', 'type'],
])('what a query reads is %s only after it is disabled', async (table, select, change, what) => {
  const ScheduledQueryArn = await schedule(table, select);
  const before = await run(`SELECT * FROM jobs.${table}`);
  const alter = () => run(`ALTER TABLE jobs.${table} ${change}`);
  await expect(alter()).rejects.toThrow(`would fail that use the old ${what}: ${table}.`);
  expect(await run(`SELECT * FROM jobs.${table}`)).toEqual(before);
  await server.query.send(
    new UpdateScheduledQueryCommand({ ScheduledQueryArn, State: 'DISABLED' }),
  );
  await alter();
});

test('changes that leave the query valid are accepted', async () => {
  await schedule('kept', MULTI);
  await run('ALTER TABLE jobs.kept ALTER COLUMN v SET DATA TYPE double');
  await run('ALTER TABLE jobs.kept RENAME COLUMN unused TO spare');
  await run('ALTER TABLE jobs.kept DROP COLUMN spare');
  expect(await run('SELECT v FROM jobs.kept')).toEqual([['1.0']]);
});
