/** When runs are made, and what happens to those that were missed, stopped or not recorded. */

import { setImmediate } from 'node:timers/promises';
import { Registry } from 'prom-client';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import {
  ACCOUNT,
  newCatalog,
  OWNER,
  START_MS,
} from '../../../test/support/components/new-catalog.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import { ServiceError } from '../../base/errors.ts';
import { SCHEDULED_RUN_TRIES_MAX, SCHEDULED_RUNS_MISSED_MAX } from '../../base/limits/catalog.ts';
import type { Catalog, ScheduledQueryEntry } from '../../catalog/api.ts';
import type { Clock, ManualClock } from '../../host/clock.ts';
import { systemTimers } from '../../host/timers.ts';
import type { QueryEngine } from '../../query/execute/api.ts';
import type { QueryRequest, QueryService } from '../../statements/api.ts';
import { QueryNotifications } from '../notifications/query-notifications.ts';
import { QueryScheduler, type QuerySchedulerOptions } from './query-scheduler.ts';

const MINUTE = 60_000;
const NO_LOG = { info: () => {}, warn: () => {}, error: () => {} };

let clock: ManualClock;
let catalog: Catalog;
/** The `@scheduled_runtime` of each run, in minutes. */
let runs: number[];
/** What others were told, without its times. */
let told: object[];
/** If set, a query waits for this before it is answered. */
let delay: ((request: QueryRequest) => Promise<void>) | undefined;

beforeEach(async () => {
  ({ catalog, clock } = await newCatalog());
  runs = [];
  told = [];
  delay = undefined;
});

function scheduler(
  isOurs = () => true,
  by: Clock = clock,
  others: Partial<QuerySchedulerOptions> = {},
): QueryScheduler {
  const query = async (request: QueryRequest) => {
    runs.push((Number(/\d{13}/.exec(request.sql)?.[0]) - START_MS) / MINUTE);
    await delay?.(request);
    return { columns: [], rows: new Uint8Array(), bytesScanned: 0, nextToken: undefined };
  };
  const notifications = new QueryNotifications({
    queues: [{ add: ({ body }) => told.push(JSON.parse(body)) }],
    random: seededRandom(1),
    region: 'us-east-1',
  });
  return new QueryScheduler({
    catalog,
    clock: by,
    isOurs,
    queryWorkers: 1,
    timers: systemTimers,
    random: seededRandom(1),
    queries: { query } as unknown as QueryService,
    ingest: {} as never,
    transactions: { run: () => Promise.reject(new Error('there is no target')) },
    engine: {} as QueryEngine,
    viewObjects: {
      write: () => Promise.resolve(),
      writeSeries: () => Promise.resolve(),
      retire: () => {},
    },
    creatorOf: () => OWNER,
    reports: { put: () => Promise.resolve() },
    logger: NO_LOG,
    notifications,
    registry: new Registry(),
    ...others,
  });
}

async function everyMinute(name = 'each'): Promise<ScheduledQueryEntry> {
  return await catalog.own.createScheduledQuery({
    definition: {
      name,
      queryString: 'SELECT @scheduled_runtime',
      scheduleConfiguration: { scheduleExpression: 'rate(1 minute)' },
      notificationConfiguration: { snsConfiguration: { topicArn: 't' } },
      scheduledQueryExecutionRoleArn: 'r',
      errorReportConfiguration: { s3Configuration: { bucketName: 'b' } },
    },
  });
}

describe('QueryScheduler', () => {
  test('makes a run only while its cell serves the account', async () => {
    await everyMinute();
    let isHere = false;
    const schedules = scheduler(undefined, clock, { isHere: () => isHere });
    clock.advance(MINUTE);
    await schedules.settle();
    expect(runs).toEqual([]);
    isHere = true;
    await schedules.settle();
    expect(runs).toHaveLength(1);
  });

  test('makes each run once, in order, and the last ones of many that were missed', async () => {
    await everyMinute();
    const schedules = scheduler();
    await schedules.settle();
    expect(runs).toEqual([]);
    clock.advance(3.5 * MINUTE);
    await schedules.settle();
    await schedules.settle();
    expect(runs).toEqual([1, 2, 3]);
    clock.advance(1000 * MINUTE);
    await scheduler().settle();
    expect(runs.slice(3)).toHaveLength(SCHEDULED_RUNS_MISSED_MAX);
    expect(runs.at(-1)).toBe(1003);
  });

  test('runs all due queries after one poll, each once per round, and reports the backlog', async () => {
    for (let at = 0; at < 30; at++) await everyMinute(`query-${at}`);
    clock.advance(3 * MINUTE);
    let poll = (): void => {};
    const every = (_ms: number, call: () => void) => {
      poll = call;
      return () => {};
    };
    const registry = new Registry();
    const waiting = () => registry.getSingleMetricAsString('tessera_scheduled_queries_waiting');
    scheduler(() => true, clock, { registry, timers: { ...systemTimers, every } }).start();
    poll();
    expect(await waiting()).toMatch(/ 28$/);
    await expect.poll(() => runs).toHaveLength(90);
    expect(runs).toEqual([1, 2, 3].flatMap((minute) => Array(30).fill(minute)));
    expect(await waiting()).toMatch(/ 0$/);
  });

  test.each([
    [1, 2],
    [8, 8],
  ])('with %i query workers, runs %i queries at once', async (queryWorkers, atOnce) => {
    for (let at = 0; at < 20; at++) await everyMinute(`query-${at}`);
    clock.advance(MINUTE);
    const running = { now: 0, most: 0 };
    delay = async () => {
      running.most = Math.max(running.most, ++running.now);
      await setImmediate();
      running.now -= 1;
    };
    await scheduler(() => true, clock, { queryWorkers }).settle();
    expect([runs.length, running.most]).toEqual([20, atOnce]);
  });

  test('does not look at queries that are not due', async () => {
    const nowMs = vi.fn(() => clock.nowMs());
    const schedules = scheduler(() => true, { nowMs, elapsedMs: () => 0 });
    const readingsPerPoll = async (first: number, last: number) => {
      for (let at = first; at <= last; at++) await everyMinute(`query-${at}`);
      await schedules.settle();
      nowMs.mockClear();
      await schedules.settle();
      return nowMs.mock.calls.length;
    };
    expect(await readingsPerPoll(1, 1)).toBe(await readingsPerPoll(2, 200));
    clock.advance(MINUTE);
    await schedules.settle();
    expect(runs).toHaveLength(200);
  });

  test('follows queries that are enabled, and a turn that comes back, while it runs', async () => {
    const [{ id }, other] = [await everyMinute(), await everyMinute('other')];
    let isOurs = true;
    const schedules = scheduler(() => isOurs);
    const runsAfter = async (change: () => unknown) => {
      await change();
      clock.advance(MINUTE);
      await schedules.settle();
      return runs.splice(0);
    };
    expect(await runsAfter(() => catalog.own.switchScheduledQuery(id, false))).toEqual([1]);
    expect(await runsAfter(() => catalog.own.deleteScheduledQuery(other.id))).toEqual([]);
    expect(await runsAfter(() => catalog.own.switchScheduledQuery(id, true))).toEqual([3]);
    expect(await runsAfter(() => (isOurs = false))).toEqual([]);
    expect(await runsAfter(() => (isOurs = true))).toEqual([4, 5]);
  });

  test('makes none while a query is disabled, nor up for it later', async () => {
    const { id } = await everyMinute();
    await catalog.own.switchScheduledQuery(id, false);
    clock.advance(5 * MINUTE);
    await scheduler().settle();
    await catalog.own.switchScheduledQuery(id, true);
    clock.advance(MINUTE);
    await scheduler().settle();
    expect(runs).toEqual([6]);
  });

  test('does not wait for the times of a clock that was ahead', async () => {
    await everyMinute();
    const minutes = { now: 60 * 24 * 60, elapsed: 0 };
    const schedules = scheduler(() => true, {
      nowMs: () => START_MS + minutes.now * MINUTE,
      elapsedMs: () => minutes.elapsed * MINUTE,
    });
    const wait = async (by: number) => {
      minutes.now += by;
      minutes.elapsed += by;
      await schedules.settle();
    };
    await wait(0);
    expect(runs.at(-1)).toBe(60 * 24 * 60);
    runs = [];
    minutes.now = 5;
    await wait(0);
    await wait(9);
    expect(runs).toEqual([]);
    await wait(1);
    await wait(1);
    expect(runs).toEqual([6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16]);
  });

  test('tells of each run, and when the next one is', async () => {
    const { id } = await everyMinute();
    clock.advance(MINUTE);
    await scheduler().settle();
    const at = (minutes: number) => Math.floor((START_MS + minutes * MINUTE) / 1000);
    expect(told).toEqual([
      {
        type: 'AUTO_TRIGGER_SUCCESS',
        arn: `arn:aws:timestream:us-east-1:000000000000:scheduled-query/${id}`,
        nextInvocationEpochSecond: at(2),
        scheduledQueryRunSummary: {
          invocationEpochSecond: at(1),
          triggerTimeMillis: expect.any(Number),
          runStatus: 'AUTO_TRIGGER_SUCCESS',
          executionStats: {
            executionTimeInMillis: expect.any(Number),
            dataWrites: 0,
            bytesMetered: 0,
            cumulativeBytesScanned: 0,
            recordsIngested: 0,
            queryResultRows: 0,
          },
        },
      },
    ]);
  });

  test('leaves them to another process', async () => {
    await everyMinute();
    clock.advance(MINUTE);
    await scheduler(() => false).settle();
    expect(runs).toEqual([]);
  });

  test('records and tells a run once that two processes have made', async () => {
    await everyMinute();
    clock.advance(MINUTE);
    let goOn = (): void => {};
    delay = () => new Promise((resolve) => (goOn = resolve));
    const paused = scheduler().settle();
    await expect.poll(() => runs).toEqual([1]);
    delay = undefined;
    await scheduler().settle();
    clock.advance(MINUTE);
    goOn();
    await paused;
    expect(runs).toEqual([1, 1, 2]);
    expect(told).toHaveLength(2);
  });

  test('repeats a run that the server could not make, before the next one', async () => {
    await everyMinute();
    clock.advance(2 * MINUTE);
    let elapsedMs = 0;
    const schedules = scheduler(() => true, {
      nowMs: () => clock.nowMs(),
      elapsedMs: () => elapsedMs,
    });
    delay = async () => {
      throw new ServiceError('ServiceUnavailableException', 'no leader');
    };
    await schedules.settle();
    await schedules.settle();
    expect(runs).toEqual([1]);
    elapsedMs += MINUTE;
    delay = undefined;
    await schedules.settle();
    expect(runs).toEqual([1, 1, 2]);
    expect(told).toMatchObject([1, 2].map(() => ({ type: 'AUTO_TRIGGER_SUCCESS' })));
  });

  test('gives a run up that the server cannot make for long', async () => {
    const { id } = await everyMinute();
    clock.advance(MINUTE);
    let elapsedMs = 0;
    const schedules = scheduler(() => true, {
      nowMs: () => clock.nowMs(),
      elapsedMs: () => (elapsedMs += MINUTE),
    });
    delay = async () => {
      throw new ServiceError('ThrottlingException', 'busy');
    };
    for (let tries = 0; tries < 2 * SCHEDULED_RUN_TRIES_MAX; tries++) await schedules.settle();
    expect(runs).toHaveLength(SCHEDULED_RUN_TRIES_MAX);
    const { lastRun, isEnabled } = catalog.own.state.scheduledQueries.get(id) ?? {};
    expect(lastRun).toMatchObject({ runStatus: 'AUTO_TRIGGER_FAILURE', failureReason: 'busy' });
    expect(isEnabled).toBe(true);
  });

  test('lets a run that was stopped be made again', async () => {
    const { id } = await everyMinute();
    clock.advance(MINUTE);
    delay = ({ signal }) =>
      new Promise((_, reject) => signal().addEventListener('abort', () => reject(signal().reason)));
    const first = scheduler();
    const settled = first.settle();
    await expect.poll(() => runs).toEqual([1]);
    await first.stop();
    await settled;
    expect(catalog.own.state.scheduledQueries.get(id)?.lastRun).toBeUndefined();
    delay = undefined;
    await scheduler().settle();
    expect(runs).toEqual([1, 1]);
  });

  test('makes no run of a query that was deleted while it waited', async () => {
    const query = await everyMinute();
    let goOn = (): void => {};
    delay = () => new Promise((resolve) => (goOn = resolve));
    const schedules = scheduler();
    schedules.execute(ACCOUNT, query, START_MS + 50 * MINUTE);
    schedules.execute(ACCOUNT, query, START_MS + 20 * MINUTE);
    await expect.poll(() => runs).toEqual([50]);
    await catalog.own.deleteScheduledQuery(query.id);
    goOn();
    await schedules.settle();
    expect(runs).toEqual([50]);
  });

  test('runs what is asked for after what is running', async () => {
    const query = await everyMinute();
    let goOn = (): void => {};
    delay = () => new Promise((resolve) => (goOn = resolve));
    const schedules = scheduler();
    schedules.execute(ACCOUNT, query, START_MS + 50 * MINUTE);
    schedules.execute(ACCOUNT, query, START_MS + 20 * MINUTE);
    await expect.poll(() => runs).toEqual([50]);
    delay = undefined;
    goOn();
    await schedules.settle();
    expect(runs).toEqual([50, 20]);
    expect(catalog.own.state.scheduledQueries.get(query.id)?.lastRun?.runStatus).toMatch(/^MANUAL/);
  });
});
