/** A catalog change made by one member is visible to all others by the time they need it. */
import { setTimeout } from 'node:timers/promises';
import {
  CreateScheduledQueryCommand,
  DescribeScheduledQueryCommand,
  ExecuteScheduledQueryCommand,
} from '@aws-sdk/client-timestream-query';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  DeleteTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { expect, it } from 'vitest';
import { CLUSTER_ZONES } from '../../support/servers/cluster.ts';
import { rowsOf } from '../../support/sql/rows.ts';
import { cluster, receiver } from '../shared-cluster.ts';

const names = { DatabaseName: 'changing', TableName: 'cpu' };
const ROUNDS = 10;
/** This pause is shorter than the others take to notice a change. */
const PAUSE_MS = 150;

it('a write to any member right after a table is re-created goes to the new table', async () => {
  const [a, ...others] = CLUSTER_ZONES.map((zone) => cluster.member(zone));
  if (a === undefined) throw new Error('a member');
  await a.write.send(new CreateDatabaseCommand({ DatabaseName: names.DatabaseName }));
  await a.write.send(new CreateTableCommand(names));
  const counts: unknown[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const write = (member: typeof a, value: number) =>
      member.write.send(
        new WriteRecordsCommand({
          ...names,
          Records: [
            {
              Dimensions: [{ Name: 'host', Value: `h${value}` }],
              MeasureName: 'load',
              MeasureValue: String(value),
              Time: String(Date.now()),
            },
          ],
        }),
      );
    // After these writes all members know the table and have their connections open.
    await Promise.all([a, ...others].map((member, at) => write(member, at)));
    // One member is notified of the change late, and must see the next write first.
    const pid = others[round % others.length]?.pid ?? 0;
    process.kill(pid, 'SIGSTOP');
    const goneOn = setTimeout(PAUSE_MS).then(() => process.kill(pid, 'SIGCONT'));
    await a.write.send(new DeleteTableCommand(names));
    await a.write.send(new CreateTableCommand(names));
    await Promise.all(others.map((member, at) => write(member, 10 + at)));
    await goneOn;
    counts.push(...(await rowsOf(a.query, 'SELECT count(*) FROM changing.cpu')).flat());
  }
  expect(counts).toEqual(Array(ROUNDS).fill(String(others.length)));
});

it('a scheduled query runs on the member that gets the request, and notifies once', async () => {
  const [a, b, c] = CLUSTER_ZONES.map((zone) => cluster.member(zone));
  if (!a || !b || !c) throw new Error('three members');
  const { Arn: ScheduledQueryArn } = await a.query.send(
    new CreateScheduledQueryCommand({
      Name: 'copy',
      QueryString: `SELECT 'x' AS host, now() AS at, 1e0 AS load`,
      ScheduleConfiguration: { ScheduleExpression: 'rate(1 day)' },
      NotificationConfiguration: { SnsConfiguration: { TopicArn: 'topic' } },
      ScheduledQueryExecutionRoleArn: 'role',
      ErrorReportConfiguration: { S3Configuration: { BucketName: 'reports' } },
      TargetConfiguration: {
        TimestreamConfiguration: {
          ...names,
          TimeColumn: 'at',
          DimensionMappings: [{ Name: 'host', DimensionValueType: 'VARCHAR' }],
          MixedMeasureMappings: [{ SourceColumn: 'load', MeasureValueType: 'DOUBLE' }],
        },
      },
    }),
  );
  const run = { ScheduledQueryArn, InvocationTime: new Date() };
  await b.query.send(new ExecuteScheduledQueryCommand(run));
  const status = async () => {
    const { ScheduledQuery } = await c.query.send(
      new DescribeScheduledQueryCommand({ ScheduledQueryArn }),
    );
    return ScheduledQuery?.LastRunSummary?.RunStatus;
  };
  await expect.poll(status).toBe('MANUAL_TRIGGER_SUCCESS');
  const copied = await rowsOf(c.query, "SELECT count(*) FROM changing.cpu WHERE host = 'x'");
  expect(copied).toEqual([['1']]);
  const told = () => receiver.received.map(({ headers }) => headers['tessera-notification-type']);
  await expect.poll(told).toEqual(['SCHEDULED_QUERY_CREATING', 'MANUAL_TRIGGER_SUCCESS']);
});
