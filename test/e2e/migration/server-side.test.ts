/** Tests what a server does for migrations and restore drills, apart from their commands. */
import { CreateUserCommand, IAMClient, PutUserPolicyCommand } from '@aws-sdk/client-iam';
import {
  CreateScheduledQueryCommand,
  ListScheduledQueriesCommand,
} from '@aws-sdk/client-timestream-query';
import { expect, onTestFinished, test } from 'vitest';
import { clockedServerOf } from '../../support/servers/clocked-server.ts';
import { startNotificationReceiver } from '../../support/servers/notification-receiver.ts';
import { type StartOptions, startTessera } from '../../support/servers/tessera.ts';

async function start(options: StartOptions) {
  const server = await startTessera(options);
  onTestFinished(() => server.dispose());
  return server;
}

test('with --pause-schedules, no query runs and nothing is notified', async () => {
  const receiver = await startNotificationReceiver();
  onTestFinished(() => receiver.stop());
  const args = ['--clock', 'manual', '--notify-webhook', `${receiver.url}/hook`];
  const paused = await start({ args: [...args, '--pause-schedules'] });
  const clocked = clockedServerOf(paused);
  await clocked.rows('CREATE SCHEMA lab');
  await clocked.rows('CREATE TABLE lab.ticks (time timestamp, name varchar)');
  await paused.query.send(
    new CreateScheduledQueryCommand({
      Name: 'ticks',
      QueryString: "SELECT 'a' AS name, @scheduled_runtime AS tick, 1e0 AS v",
      ScheduleConfiguration: { ScheduleExpression: 'rate(1 hour)' },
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
    }),
  );
  await clocked.advance('150m');
  expect(await clocked.rows('SELECT count(*) FROM lab.ticks')).toEqual([['0']]);
  const { ScheduledQueries } = await paused.query.send(new ListScheduledQueriesCommand({}));
  expect(ScheduledQueries).toMatchObject([{ State: 'ENABLED' }]);
  const nowMs = await clocked.now();
  await paused.stop();
  expect(receiver.received).toEqual([]);

  const resumed = clockedServerOf(
    await start({ dataDir: paused.dataDir, args: [...args, '--clock-start', `${nowMs}`] }),
  );
  await resumed.advance('1m');
  expect(await resumed.rows('SELECT count(*) FROM lab.ticks')).toEqual([['2']]);
  await expect.poll(() => receiver.received).toHaveLength(2);
});

test('a Deny for another account is refused, and a stored one is logged', async () => {
  const first = await start({ args: ['--account-id', '123456789012'] });
  const { url: endpoint, accessKeyId, secretAccessKey } = first;
  const iam = new IAMClient({
    endpoint,
    region: 'us-east-1',
    credentials: { accessKeyId, secretAccessKey },
  });
  const deny = (account: string) => {
    const Resource = `arn:aws:timestream:eu-west-1:${account}:database/billing`;
    const PolicyDocument = JSON.stringify({ Statement: { Effect: 'Deny', Action: '*', Resource } });
    return iam.send(
      new PutUserPolicyCommand({ UserName: 'reader', PolicyName: 'p', PolicyDocument }),
    );
  };
  await iam.send(new CreateUserCommand({ UserName: 'reader' }));
  await expect(deny('999999999999')).rejects.toThrow('denies nothing here');
  await deny('123456789012');
  await first.stop();
  const renamed = await start({ dataDir: first.dataDir });
  await expect.poll(() => renamed.log()).toMatch(/"user":"reader".*the account 123456789012/);
});
