/**
 * Tests notifications about scheduled queries through an SNS topic and a webhook. Both are local
 * mocks, and the server gets fake keys, so nothing is sent elsewhere.
 */
import { createHmac } from 'node:crypto';
import {
  CreateScheduledQueryCommand,
  DeleteScheduledQueryCommand,
  DescribeScheduledQueryCommand,
  ExecuteScheduledQueryCommand,
  UpdateScheduledQueryCommand,
} from '@aws-sdk/client-timestream-query';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  DeleteTableCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { metric } from '../../support/servers/metric.ts';
import {
  type NotificationReceiver,
  type Received,
  startNotificationReceiver,
} from '../../support/servers/notification-receiver.ts';
import { startTessera, type Tessera } from '../../support/servers/tessera.ts';

const TOPIC = 'arn:aws:sns:us-east-1:000000000000:runs';
const KEY = Buffer.alloc(32, 7);
let receiver: NotificationReceiver;
let server: Tessera;

beforeAll(async () => {
  receiver = await startNotificationReceiver();
  server = await startTessera({
    args: [
      '--clock',
      'manual',
      '--sns-endpoint',
      receiver.url,
      '--sns-access-key',
      'MADEUP',
      '--sns-secret-key',
      'made-up',
      '--notify-webhook',
      `${receiver.url.replace('//', '//me:word@')}/hook`,
      '--notify-webhook-key',
      `whsec_${KEY.toString('base64')}`,
    ],
  });
  await server.write.send(new CreateDatabaseCommand({ DatabaseName: 'iot' }));
  await newTable('target');
});
afterAll(async () => {
  await server?.dispose();
  await receiver?.stop();
});
beforeEach(() => {
  receiver.received.length = 0;
  receiver.webhook = 204;
});

async function newTable(TableName: string): Promise<void> {
  await server.write.send(new CreateTableCommand({ DatabaseName: 'iot', TableName }));
}

async function create(Name: string, TopicArn = TOPIC, TableName = 'target'): Promise<string> {
  const command = new CreateScheduledQueryCommand({
    Name,
    ScheduledQueryExecutionRoleArn: 'none',
    QueryString: "SELECT 'a' AS host, @scheduled_runtime AS time, 1e0 AS load",
    ScheduleConfiguration: { ScheduleExpression: 'rate(1 hour)' },
    NotificationConfiguration: { SnsConfiguration: { TopicArn } },
    ErrorReportConfiguration: { S3Configuration: { BucketName: 'reports' } },
    TargetConfiguration: {
      TimestreamConfiguration: {
        DatabaseName: 'iot',
        TableName,
        TimeColumn: 'time',
        DimensionMappings: [{ Name: 'host', DimensionValueType: 'VARCHAR' }],
        MixedMeasureMappings: [{ SourceColumn: 'load', MeasureValueType: 'DOUBLE' }],
      },
    },
  });
  return (await server.query.send(command)).Arn ?? '';
}

async function remove(ScheduledQueryArn: string): Promise<void> {
  await server.query.send(new DeleteScheduledQueryCommand({ ScheduledQueryArn }));
}

async function execute(ScheduledQueryArn: string): Promise<void> {
  const InvocationTime = new Date(1_767_225_600_000);
  const command = new ExecuteScheduledQueryCommand({ ScheduledQueryArn, InvocationTime });
  await server.query.send(command);
  const describe = new DescribeScheduledQueryCommand({ ScheduledQueryArn });
  const lastRun = async () =>
    (await server.query.send(describe)).ScheduledQuery?.LastRunSummary?.RunStatus;
  await expect.poll(lastRun).toMatch(/^MANUAL/);
}

async function advance(by: string): Promise<void> {
  const body = JSON.stringify({ by });
  const answer = await fetch(`${server.url}/clock/advance`, { method: 'POST', body });
  expect(answer.status, await answer.text()).toBe(200);
}

/** The bodies that one of them got, in order. */
function bodiesFor(by: Received['by']): Record<string, unknown>[] {
  const texts = receiver.received
    .filter((each) => each.by === by)
    .map(({ body }) => (by === 'sns' ? (new URLSearchParams(body).get('Message') ?? '') : body));
  return texts.map((text) => JSON.parse(text));
}

const typesFor = (by: Received['by']) => bodiesFor(by).map(({ type }) => type);

test('a topic and a webhook receive every event of a query, in order', async () => {
  await newTable('short-lived');
  const arn = await create('told', TOPIC, 'short-lived');
  for (const State of ['DISABLED', 'DISABLED', 'ENABLED'] as const) {
    await server.query.send(new UpdateScheduledQueryCommand({ ScheduledQueryArn: arn, State }));
  }
  await execute(arn);
  await advance('1h');
  const gone = new DeleteTableCommand({ DatabaseName: 'iot', TableName: 'short-lived' });
  await server.write.send(gone);
  await advance('1h');
  await remove(arn);
  const expected = [
    { type: 'SCHEDULED_QUERY_CREATING', arn },
    { type: 'SCHEDULED_QUERY_UPDATED', arn, state: 'DISABLED' },
    { type: 'SCHEDULED_QUERY_UPDATED', arn, state: 'ENABLED' },
    {
      type: 'MANUAL_TRIGGER_FAILURE',
      arn,
      scheduledQueryRunSummary: expect.objectContaining({
        invocationEpochSecond: 1_767_225_600,
        runStatus: 'MANUAL_TRIGGER_FAILURE',
        errorReportLocation: {
          s3ReportLocation: { bucketName: 'reports', objectKey: expect.stringMatching(/MANUAL/) },
        },
      }),
    },
    {
      type: 'AUTO_TRIGGER_SUCCESS',
      arn,
      nextInvocationEpochSecond: expect.any(Number),
      scheduledQueryRunSummary: expect.objectContaining({
        executionStats: expect.objectContaining({ recordsIngested: 1, queryResultRows: 1 }),
      }),
    },
    {
      type: 'AUTO_TRIGGER_FAILURE',
      arn,
      scheduledQueryRunSummary: expect.objectContaining({
        failureReason: expect.stringMatching(/does not exist/),
      }),
    },
    { type: 'SCHEDULED_QUERY_UPDATED', arn, state: 'DISABLED' },
    { type: 'SCHEDULED_QUERY_DELETED', arn },
  ];
  await expect.poll(() => bodiesFor('sns')).toEqual(expected);
  await expect.poll(() => bodiesFor('webhook')).toEqual(expected);

  const published = receiver.received.find(({ by }) => by === 'sns');
  expect(published?.headers.authorization).toMatch(/Credential=MADEUP.*us-east-1\/sns/);
  const form = Object.fromEntries(new URLSearchParams(published?.body));
  expect(form).toMatchObject({
    Action: 'Publish',
    TopicArn: TOPIC,
    'MessageAttributes.entry.1.Name': 'queryArn',
    'MessageAttributes.entry.1.Value.DataType': 'String',
    'MessageAttributes.entry.1.Value.StringValue': arn,
    'MessageAttributes.entry.2.Name': 'notificationType',
    'MessageAttributes.entry.2.Value.StringValue': 'SCHEDULED_QUERY_CREATING',
  });
  const { headers, body = '' } = receiver.received.find(({ by }) => by === 'webhook') ?? {};
  const signed = `${headers?.['webhook-id']}.${headers?.['webhook-timestamp']}.${body}`;
  expect(headers).toMatchObject({
    authorization: `Basic ${Buffer.from('me:word').toString('base64')}`,
    'content-type': 'application/json',
    'webhook-signature': `v1,${createHmac('sha256', KEY).update(signed).digest('base64')}`,
    'tessera-notification-type': 'SCHEDULED_QUERY_CREATING',
    'tessera-query-arn': arn,
    'tessera-topic-arn': TOPIC,
  });
});

test('a FIFO topic gets a group id and a deduplication id', async () => {
  const arn = await create('in-order', `${TOPIC}.fifo`);
  await remove(arn);
  const published = () =>
    receiver.received
      .filter(({ by }) => by === 'sns')
      .map(({ body }) => Object.fromEntries(new URLSearchParams(body)));
  await expect.poll(published).toHaveLength(2);
  await expect.poll(() => typesFor('webhook')).toHaveLength(2);
  const [first, second] = published();
  expect(first).toMatchObject({ TopicArn: `${TOPIC}.fifo`, MessageGroupId: arn });
  expect(second?.['MessageGroupId']).toBe(arn);
  expect(new Set([first, second].map((each) => each?.['MessageDeduplicationId'])).size).toBe(2);
});

test('an unresponsive receiver blocks nothing, and receives everything later', async () => {
  receiver.webhook = 'hang';
  const arn = await create('patient');
  await execute(arn);
  await remove(arn);
  const types = ['SCHEDULED_QUERY_CREATING', 'MANUAL_TRIGGER_FAILURE', 'SCHEDULED_QUERY_DELETED'];
  await expect.poll(() => typesFor('sns')).toEqual(types);
  expect(typesFor('webhook')).toEqual([]);

  await receiver.stop();
  await expect.poll(() => server.log()).toMatch(/"receiver":"webhook","failures":1/);
  receiver.webhook = 204;
  await receiver.start();
  await expect.poll(() => typesFor('webhook'), { timeout: 60_000 }).toEqual(types);
});

test('a webhook redirect is not followed, and client input cannot inject headers', async () => {
  receiver.webhook = 307;
  const refused = `tessera_notifications_total{receiver="webhook",outcome="refused"}`;
  const before = await metric(server.url, refused);
  const topic = 'none\r\nx-other: 1 é%';
  const arn = await create('elsewhere', topic);
  await expect.poll(() => metric(server.url, refused)).toBe(before + 1);
  const [first] = receiver.received;
  expect(receiver.received).toHaveLength(1);
  expect(first?.headers).not.toHaveProperty('x-other');
  expect(decodeURIComponent(String(first?.headers['tessera-topic-arn']))).toBe(topic);
  await remove(arn);
});
