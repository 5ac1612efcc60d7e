/**
 * Runs an alert over random readings, and compares its state with a model after each evaluation:
 * SHOW ACTIVE ALERTS and the metric ALERTS, on every path, while the history is sealed and
 * compacted, and while schedulers replace each other.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createRegistry } from '../../src/host/metrics/metrics.ts';
import { systemTimers } from '../../src/host/timers.ts';
import { RuleScheduler } from '../../src/jobs/api.ts';
import { queryRequest } from '../../src/promql/api.ts';
import type { QueryService } from '../../src/statements/api.ts';
import { scaled } from '../harness/scale.ts';
import { OWNER } from '../support/components/new-catalog.ts';
import { seededRandom } from '../support/seeded-random.ts';
import { testSeed } from '../support/test-seed.ts';
import { Database, EXECUTORS, REFERENCE_HINT } from './database.ts';

const MINUTES = scaled(60, 20);
const FOR_MINUTES = 2;
const DEVICES = ['a', 'b', 'ü', "it's"];

let database: Database;

beforeAll(async () => {
  database = await Database.open();
  await database.execute(
    'CREATE TABLE iot.readings (device varchar, time timestamp, celsius double)',
  );
});
afterAll(() => database.close());

function newScheduler(queries: QueryService, elapsedMs = () => performance.now()): RuleScheduler {
  const { catalog, ingest, clock } = database.world;
  return new RuleScheduler({
    catalog,
    ingest,
    queries,
    clock: { nowMs: () => clock.nowMs(), elapsedMs },
    wallClock: clock,
    timers: systemTimers,
    creatorOf: () => OWNER,
    destinations: [],
    region: 'us-east-1',
    logger: { warn: () => {}, error: ({ err }: { err: unknown }) => expect.fail(`${err}`) },
    registry: createRegistry(),
    queryWorkers: 1,
    isOurs: () => true,
    isHere: () => true,
  } as ConstructorParameters<typeof RuleScheduler>[0]);
}

async function activeAlerts(executor: (typeof EXECUTORS)[number], hint = '') {
  const result = await database.query(`${hint}SHOW ACTIVE ALERTS FROM iot`, executor);
  if ('error' in result) throw new Error(result.error);
  return result.rows.map((row) => ({ state: row[1], labels: JSON.parse(`${row[6]}`) }));
}

test(`the state of an alert is that of the model on every path (seed ${testSeed})`, {
  timeout: 600_000,
}, async () => {
  const random = seededRandom(testSeed);
  const { clock } = database.world;
  await database.execute(`CREATE ALERT iot.warm EVERY 1m FOR ${FOR_MINUTES}m AS
    SELECT device, max(celsius) AS celsius FROM iot.readings WHERE time > ago(1m) GROUP BY 1`);
  /** For how many minutes each device has been warm. */
  const warm = new Map<string, number>();
  const states = new Set<string>();
  let scheduler = newScheduler(database.service('default'));
  for (let minute = 0; minute < MINUTES; minute++) {
    clock.advance(60_000);
    for (const device of DEVICES) {
      if (random.integer(4) === 0) warm.delete(device);
      else warm.set(device, (warm.get(device) ?? -1) + 1);
    }
    const rows = [...warm.keys()].map(
      (device) => `('${device.replace("'", "''")}', now(), ${minute}e0)`,
    );
    if (rows.length > 0)
      await database.execute(`INSERT INTO iot.readings (device, time, celsius) VALUES ${rows}`);
    if (random.integer(3) === 0) {
      await scheduler.stop();
      scheduler = newScheduler(database.service(EXECUTORS[random.integer(EXECUTORS.length)]!));
    }
    await scheduler.settle();
    if (random.integer(4) === 0) await database.roll('alert_history');
    if (random.integer(12) === 0) await database.compact('alert_history');

    const expected = [...warm]
      .map(([device, since]) => `${device} ${since < FOR_MINUTES ? 'pending' : 'firing'}`)
      .sort();
    for (const each of expected) states.add(each.split(' ')[1]!);
    const shown = async (...args: Parameters<typeof activeAlerts>) =>
      (await activeAlerts(...args)).map(({ state, labels }) => `${labels.device} ${state}`).sort();
    expect(await shown('default', REFERENCE_HINT)).toEqual(expected);
    const steps = { startMs: clock.nowMs(), endMs: clock.nowMs(), stepMs: 0 };
    const request = {
      ...queryRequest('sum by (device, alertstate) (ALERTS)', steps),
      table: { database: 'iot', table: 'readings' },
    };
    for (const executor of EXECUTORS) expect(await shown(executor), executor).toEqual(expected);
    for (const executor of ['files', 'cold-default', 'default', 'workers'] as const) {
      const { data } = (await database.promql(request, executor)) as {
        data: { result: { metric: Record<string, string> }[] };
      };
      expect(
        data.result.map(({ metric }) => `${metric['device']} ${metric['alertstate']}`).sort(),
        executor,
      ).toEqual(expected);
    }
  }
  expect([...states].sort()).toEqual(['firing', 'pending']);
  await database.execute('DROP ALERT iot.warm');
  await scheduler.settle();
  await scheduler.stop();
  expect(await activeAlerts('default')).toEqual([]);
});

test('a rule whose query hangs is reported as behind while it hangs, and until it is on time', async () => {
  await database.execute("CREATE ALERT iot.slow EVERY 1m AS SELECT 'hangs' AS what WHERE false");
  const service = database.service('default');
  let release = (): void => {};
  let hanging: Promise<void> | undefined = new Promise((resolve) => {
    release = resolve;
  });
  const query: QueryService['query'] = async (request) => {
    if (request.sql.includes('hangs')) await hanging;
    return await service.query(request);
  };
  let elapsedMs = 0;
  const scheduler = newScheduler({ query } as QueryService, () => elapsedMs);
  const names = async () => (await activeAlerts('default')).map(({ labels }) => labels.alertname);
  scheduler.start();
  const settled = scheduler.settle();
  elapsedMs += 61_000;
  await expect.poll(names, { timeout: 30_000 }).toEqual(['RuleBehind']);
  hanging = undefined;
  release();
  await settled;
  expect(await names()).toEqual(['RuleBehind']);
  database.world.clock.advance(60_000);
  await scheduler.settle();
  expect(await names()).toEqual([]);
  await scheduler.stop();
});
