/** Tests that a cut-over names each scheduled query that it leaves disabled. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  CreateScheduledQueryCommand,
  DeleteScheduledQueryCommand,
  ListScheduledQueriesCommand,
  UpdateScheduledQueryCommand,
} from '@aws-sdk/client-timestream-query';
import { expect, onTestFinished, test } from 'vitest';
import { clockedServerOf } from '../../support/servers/clocked-server.ts';
import { runCommand, startTessera } from '../../support/servers/tessera.ts';

test('a cut-over names the queries that stay disabled, whatever the reason', async () => {
  const workDir = mkdtempSync(join(tmpdir(), 'tessera-cut-over-'));
  const open = {
    args: ['--auth', 'none', '--clock', 'manual', '--clock-start', `${Date.now()}`],
    key: { accessKeyId: 'any', secretAccessKey: 'any' },
  };
  const [source, target] = await Promise.all([startTessera(open), startTessera(open)]);
  onTestFinished(async () => {
    await Promise.all([source.dispose(), target.dispose()]);
    rmSync(workDir, { recursive: true, force: true });
  });
  const old = clockedServerOf(source);
  await old.rows('CREATE SCHEMA lab');
  await old.rows('CREATE TABLE lab.ticks (time timestamp, name varchar)');
  const schedule = async (Name: string, value = '1e0') => {
    const command = new CreateScheduledQueryCommand({
      Name,
      QueryString: `SELECT '${Name}' AS name, @scheduled_runtime AS tick, ${value} AS v`,
      ScheduleConfiguration: { ScheduleExpression: 'cron(0 * * * ? *)' },
      TargetConfiguration: {
        TimestreamConfiguration: {
          DatabaseName: 'lab',
          TableName: 'ticks',
          TimeColumn: 'tick',
          DimensionMappings: [{ Name: 'name', DimensionValueType: 'VARCHAR' }],
          MixedMeasureMappings: [{ SourceColumn: 'v', MeasureValueType: 'DOUBLE' }],
        },
      },
      NotificationConfiguration: { SnsConfiguration: { TopicArn: 'none' } },
      ErrorReportConfiguration: { S3Configuration: { BucketName: 'reports' } },
      ScheduledQueryExecutionRoleArn: 'none',
    });
    return { ScheduledQueryArn: (await source.query.send(command)).Arn };
  };
  await schedule('hourly');
  const broken = await schedule('broken', 'CAST(CAST(@scheduled_runtime AS varchar) AS double)');
  const paused = await schedule('paused');
  await source.query.send(new UpdateScheduledQueryCommand({ ...paused, State: 'DISABLED' }));
  await old.advance('1h');
  // The source has disabled this query when its run failed.
  await source.query.send(new UpdateScheduledQueryCommand({ ...broken, State: 'ENABLED' }));
  await clockedServerOf(target).advance('1h');
  const cutOver = (...flags: readonly string[]) => {
    const sides = ['--source', source.url, '--endpoint', target.url, '--work', workDir];
    const variables = { AWS_EC2_METADATA_DISABLED: 'true' };
    return runCommand(['import', 'timestream', ...sides, '--cut-over', ...flags], variables);
  };
  const expectNamed = ({ stderr }: { readonly stderr: string }, waiting: string) => {
    expect.soft(stderr).toContain('Scheduled query paused stays disabled, as in the source.');
    expect
      .soft(/until a run with --cut-over succeeds: (.*)\./.exec(stderr)?.[1] ?? '')
      .toBe(waiting);
  };

  const incomplete = await cutOver('--only', 'lab,unknown');
  expect(incomplete.code).toBe(1);
  expectNamed(incomplete, 'broken, hourly');

  const withFailedRun = await cutOver();
  expect(withFailedRun.stderr).toContain('Scheduled query broken has failed');
  expectNamed(withFailedRun, 'broken, hourly');

  await source.query.send(new DeleteScheduledQueryCommand(broken));
  const complete = await cutOver();
  expect(complete.code).toBe(0);
  expectNamed(complete, '');
  const { ScheduledQueries = [] } = await target.query.send(new ListScheduledQueriesCommand({}));
  const enabled = ScheduledQueries.filter(({ State }) => State === 'ENABLED');
  expect(enabled.map(({ Name }) => Name)).toEqual(['hourly']);
});
