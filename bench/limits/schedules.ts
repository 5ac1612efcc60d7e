/**
 * Scheduled queries that are due every minute, and their limit. The clock is real, because
 * advancing a manual one waits for all runs and so hides a backlog. Each run aggregates the rows of
 * one host and writes one row. A kernel computes that alone. With `--sql`, the query also has a
 * computed column, so that DuckDB runs too.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { SCHEDULED_QUERIES_MAX } from '../../src/base/limits/catalog.ts';
import { sumOf } from '../../src/base/numbers/arithmetic.ts';
import { switchFlag } from '../lib/flags.ts';
import { type Plan, report, type Subject } from './subject.ts';

const MINUTE_MS = 60_000;
/** The server polls once a second, so a run may begin that long after its time. */
const GRACE_MS = 4000;
const HOSTS = 100;
const TIME = switchFlag('sql') ? '@scheduled_runtime' : 'max(time)';
const DatabaseName = 'fleet';

interface Listed {
  readonly CreationTime: number;
  readonly PreviousInvocationTime?: number;
}

export async function measureSchedules(subject: Subject, plan: Plan): Promise<void> {
  await prepare(subject);
  let created = 0;
  const grow = async (size: number): Promise<number> => {
    const from = created;
    await subject.callEach('CreateScheduledQuery', [from, size], definitionOf);
    created = size;
    return size - from;
  };
  for (const size of plan.sizes) {
    const line = (text: string) => report(size, 'schedules', text);
    line(`create, beside runs: ${await subject.cpuPer('schedule', () => grow(size))}`);
    line(`run: ${await subject.cpuPer('run', () => runMinute(subject))}`);
    line(await punctuality(subject));
  }
  if (!plan.reachesQuotas) return;
  await grow(SCHEDULED_QUERIES_MAX);
  const restarted = await subject.restart();
  const more = subject.server.call('CreateScheduledQuery', definitionOf(created));
  await assert.rejects(more, /ServiceQuotaExceededException/);
  assert.equal((await list(subject)).length, created);
  report(created, 'schedules', `${restarted}, all listed, one more refused`);
}

async function prepare({ server }: Subject): Promise<void> {
  await server.call('CreateDatabase', { DatabaseName });
  for (const TableName of ['raw', 'sums']) {
    await server.call('CreateTable', { DatabaseName, TableName });
  }
  const Records = Array.from({ length: HOSTS }, (_, host) => ({
    Dimensions: [{ Name: 'host', Value: `host-${host}` }],
    MeasureName: 'cpu',
    MeasureValue: String(host),
    Time: String(Date.now()),
  }));
  await server.call('WriteRecords', { DatabaseName, TableName: 'raw', Records });
}

function definitionOf(at: number): object {
  const MultiMeasureAttributeMappings = [{ SourceColumn: 'total', MeasureValueType: 'DOUBLE' }];
  return {
    Name: `query_${at}`,
    QueryString:
      `SELECT host, ${TIME} AS time, sum(measure_value::double) AS total FROM fleet.raw ` +
      `WHERE host = 'host-${at % HOSTS}' AND time > @scheduled_runtime - 1h GROUP BY host`,
    ScheduleConfiguration: { ScheduleExpression: 'rate(1 minute)' },
    NotificationConfiguration: { SnsConfiguration: { TopicArn: 'none' } },
    ScheduledQueryExecutionRoleArn: 'none',
    ErrorReportConfiguration: { S3Configuration: { BucketName: 'reports' } },
    TargetConfiguration: {
      TimestreamConfiguration: {
        DatabaseName,
        TableName: 'sums',
        TimeColumn: 'time',
        DimensionMappings: [{ Name: 'host', DimensionValueType: 'VARCHAR' }],
        MultiMeasureMappings: {
          TargetMultiMeasureName: `sums_${Math.floor(at / HOSTS)}`,
          MultiMeasureAttributeMappings,
        },
      },
    },
  };
}

function successes({ server }: Subject): Promise<number> {
  return server.metric('tessera_scheduled_runs_total', 'AUTO_TRIGGER_SUCCESS');
}

/** Waits until every query has been due once more. Resolves with the number of runs meanwhile. */
async function runMinute(subject: Subject): Promise<number> {
  const before = await successes(subject);
  await sleep(MINUTE_MS + GRACE_MS);
  return (await successes(subject)) - before;
}

/** Compares the successful runs with all that have been due, including those of the last second. */
async function punctuality(subject: Subject): Promise<string> {
  const untilMs = Date.now();
  const [made, waitSeconds] = await Promise.all([
    successes(subject),
    subject.server.metric('tessera_scheduled_queries_wait_seconds'),
  ]);
  const queries = await list(subject);
  const due = sumOf(queries, ({ CreationTime }) =>
    Math.floor((untilMs - CreationTime * 1000) / MINUTE_MS),
  );
  const haveRun = queries.filter((query) => query.PreviousInvocationTime !== undefined).length;
  const waited = `the first in the queue has waited ${waitSeconds.toFixed(1)} s`;
  return `${made} of ${due} due runs made, by ${haveRun} queries; ${waited}`;
}

async function list({ server }: Subject): Promise<readonly Listed[]> {
  const queries: Listed[] = [];
  let NextToken: string | undefined;
  do {
    const input = { MaxResults: 1000, NextToken };
    const page = JSON.parse(await server.call('ListScheduledQueries', input));
    queries.push(...page.ScheduledQueries);
    NextToken = page.NextToken;
  } while (NextToken !== undefined);
  return queries;
}
