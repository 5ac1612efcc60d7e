/**
 * Runs the downsampling recipe of the guide, and the statements that the console generates, through
 * consecutive scheduled runs on a manual clock. The stored averages are compared with averages that
 * are computed here from the raw points.
 */
import {
  CreateScheduledQueryCommand,
  ExecuteScheduledQueryCommand,
  type TargetConfiguration,
} from '@aws-sdk/client-timestream-query';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { beforeAll, beforeEach, expect, test } from 'vitest';
import { scheduleStart } from '../../../console/manage/schedule-start.ts';
import { fitWindow } from '../../../console/manage/schedule-window.ts';
import { codeBlockWith } from '../../support/clients/guide-blocks.ts';
import { resetClockedServer } from '../../support/servers/clocked-server.ts';
import type { Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const GUIDE = 'docs/guides/scheduled-queries.md';

const script = codeBlockWith(GUIDE, 'create-scheduled-query');
const option = (pattern: RegExp) => pattern.exec(script)?.[1] ?? '';
const RECIPE = {
  statement: option(/--query-string "([^"]+)"/),
  schedule: option(/ScheduleExpression=([^']+)'/),
};
const TARGET = JSON.parse(option(/--target-configuration '([^']+)'/)) as TargetConfiguration;

interface Point {
  readonly host: string;
  readonly timeMs: number;
  readonly value: number;
}

let server: Tessera;
let nowMs = 0;
let points: Point[] = [];

beforeAll(async () => {
  ({ server } = await resetClockedServer());
});

beforeEach(async () => {
  await post('/reset');
  points = [];
  await server.write.send(new CreateDatabaseCommand({ DatabaseName: 'iot' }));
  const RetentionProperties = {
    MemoryStoreRetentionPeriodInHours: 2400,
    MagneticStoreRetentionPeriodInDays: 365,
  };
  for (const TableName of ['raw', 'hourly']) {
    const table = { DatabaseName: 'iot', TableName, RetentionProperties };
    await server.write.send(new CreateTableCommand(table));
  }
  // Each test starts on a Thursday at 00:00 UTC, which is a boundary of all the bins used here.
  await advance(7 * DAY - (nowMs % (7 * DAY)));
});

async function post(path: string, body = ''): Promise<void> {
  const response = await fetch(`${server.url}${path}`, { method: 'POST', body });
  nowMs = Date.parse(((await response.json()) as { now: string }).now);
}

const advance = (ms: number) => post('/clock/advance', JSON.stringify({ by: `${ms}ms` }));

async function write(written: readonly Point[]): Promise<void> {
  const Records = written.map(({ host, timeMs, value }) => ({
    Dimensions: [{ Name: 'host', Value: host }],
    MeasureName: 'load',
    MeasureValue: `${value}`,
    Time: `${timeMs}`,
  }));
  await server.write.send(
    new WriteRecordsCommand({ DatabaseName: 'iot', TableName: 'raw', Records }),
  );
  points.push(...written);
}

/** Writes a point per host at each step. Values rise, so a partial bin has a different average. */
async function live(durationMs: number, stepMs: number): Promise<void> {
  for (let passedMs = 0; passedMs < durationMs; passedMs += stepMs) {
    const value = points.length;
    await write([
      { host: 'a', timeMs: nowMs, value },
      { host: 'b', timeMs: nowMs, value: value * value },
    ]);
    await advance(stepMs);
  }
}

async function create({ statement, schedule }: typeof RECIPE): Promise<string> {
  const command = new CreateScheduledQueryCommand({
    Name: 'hourly-load',
    QueryString: statement,
    ScheduleConfiguration: { ScheduleExpression: schedule },
    TargetConfiguration: TARGET,
    NotificationConfiguration: { SnsConfiguration: { TopicArn: 'none' } },
    ScheduledQueryExecutionRoleArn: 'none',
    ErrorReportConfiguration: { S3Configuration: { BucketName: 'reports' } },
  });
  return (await server.query.send(command)).Arn ?? '';
}

/** Expects the target table to hold exactly the averages of all bins that end by `untilMs`. */
async function expectAverages(widthMs: number, untilMs: number): Promise<void> {
  const bins = new Map<string, number[]>();
  for (const { host, timeMs, value } of points) {
    const startMs = timeMs - (timeMs % widthMs);
    const key = `${host} ${startMs}`;
    if (startMs + widthMs <= untilMs) bins.set(key, [...(bins.get(key) ?? []), value]);
  }
  expect(bins.size).toBeGreaterThan(0);
  const expected = [...bins].map(([key, values]) => [
    key,
    expect.closeTo(values.reduce((sum, value) => sum + value) / values.length, 6),
  ]);
  const sql = 'SELECT host, to_milliseconds(time), measure_value::double FROM iot.hourly';
  const rows = await rowsOf(server.query, sql);
  const stored = rows.map(([host, startMs, value]) => [`${host} ${startMs}`, Number(value)]);
  expect(Object.fromEntries(stored)).toEqual(Object.fromEntries(expected));
}

test.each([5, 35, 60])(
  'the recipe stores the average of each hour when it is created at minute %d',
  async (minute) => {
    await live(minute * MINUTE, 5 * MINUTE);
    await create(RECIPE);
    for (let run = 0; run < 4; run++) {
      await live(HOUR, 5 * MINUTE);
      await expectAverages(HOUR, nowMs);
    }
  },
);

test('the recipe picks up a row that arrives after its hour was first computed', async () => {
  await live(20 * MINUTE, 10 * MINUTE);
  await create(RECIPE);
  await live(HOUR, 10 * MINUTE);
  await write([{ host: 'a', timeMs: nowMs - 45 * MINUTE, value: 1000 }]);
  await live(HOUR, 10 * MINUTE);
  await expectAverages(HOUR, nowMs);
});

test('the recipe backfills whole hours from invocation times within an hour', async () => {
  const startMs = nowMs;
  await live(4 * HOUR, 10 * MINUTE);
  const ScheduledQueryArn = await create(RECIPE);
  for (const minutes of [77, 137, 197]) {
    const InvocationTime = new Date(startMs + minutes * MINUTE);
    await server.query.send(
      new ExecuteScheduledQueryCommand({ ScheduledQueryArn, InvocationTime }),
    );
    await advance(MINUTE);
  }
  await expectAverages(HOUR, startMs + 3 * HOUR);
});

test.each([
  { schedule: 'rate(1 hour)', widthMs: 15 * MINUTE, stepMs: 5 * MINUTE, lastRunMs: 185 * MINUTE },
  { schedule: 'rate(1 hour)', widthMs: 3 * HOUR, stepMs: 20 * MINUTE, lastRunMs: 620 * MINUTE },
  { schedule: 'rate(100 minutes)', widthMs: HOUR, stepMs: 20 * MINUTE, lastRunMs: 520 * MINUTE },
  // The runs are on Thursday, Friday, Monday and Tuesday.
  {
    schedule: 'cron(0 8 ? * MON-FRI *)',
    widthMs: 12 * HOUR,
    stepMs: 4 * HOUR,
    lastRunMs: 128 * HOUR,
  },
])(
  "the console's statement stores every bin of $widthMs ms at $schedule",
  async ({ schedule, widthMs, stepMs, lastRunMs }) => {
    const chart = `SELECT host, bin(time, $__interval) AS hour, avg(measure_value::double) AS load
      FROM iot.raw WHERE $__timeFilter GROUP BY 1, 2`;
    const start = scheduleStart(chart, { fromMs: 0, toMs: nowMs, intervalMs: widthMs }, [
      { name: 'host', type: 'varchar', isNumber: false },
      { name: 'hour', type: 'timestamp', isNumber: false },
      { name: 'load', type: 'double', isNumber: true },
    ]);
    await live(stepMs, stepMs);
    await create({
      schedule,
      statement: fitWindow(start?.statement ?? '', schedule, nowMs).statement,
    });
    await live(lastRunMs - stepMs, stepMs);
    await expectAverages(widthMs, nowMs);
  },
);
