/**
 * The work of a fleet that happens once a day, and its alerts. A bulk load adds history, and two
 * large statements change all of it. An alert fires for each round of the fleet and is resolved in
 * the next, so a webhook has to hear of every change.
 */
import { expect } from 'vitest';
import { BULK_ROWS_MIN } from '../../../src/base/limits/bulk.ts';
import type { NotificationReceiver } from '../../support/servers/notification-receiver.ts';
import type { Fleet } from './fleet.ts';

const METERS = 500;
const READINGS = BULK_ROWS_MIN / METERS + 20;
const ROWS = METERS * READINGS;
const KEPT = 'WITH (memory_retention = 6h, magnetic_retention = 10d)';

export async function createLargeWork(fleet: Fleet): Promise<void> {
  for (const sql of [
    `CREATE TABLE IF NOT EXISTS fleet.history (time timestamp, meter varchar, n bigint) ${KEPT}`,
    `CREATE TABLE IF NOT EXISTS fleet.recorded (time timestamp, job varchar) ${KEPT}`,
    `CREATE OR REPLACE ALERT fleet.newest EVERY 1h WITH (message = 'The newest batch is {{ .batch }}.')
     AS SELECT CAST(max(time) AS varchar) AS batch, count(*) AS n FROM fleet.batches`,
    `CREATE OR REPLACE RECORDING RULE fleet."clock:seconds" EVERY 1h
     AS SELECT * FROM promql(fleet.recorded, 'time()')`,
    'ALTER TABLE fleet.alert_history SET PROPERTIES magnetic_retention = 10d',
  ])
    await fleet.sql(sql);
}

/** Every statement may be repeated after a crash, and then gives the same rows. */
export async function loadAndChange(fleet: Fleet): Promise<void> {
  const start = `from_milliseconds(${fleet.nowMs}) - 2d`;
  const loaded = `time >= ${start}`;
  const upsert = (n: number) =>
    `INSERT INTO fleet.history (time, meter, n)
     SELECT ${start} + reading * 10m, CAST(meter AS varchar), ${n}
     FROM UNNEST(sequence(1, ${READINGS})) AS r (reading), UNNEST(sequence(1, ${METERS})) AS m (meter)`;
  const expectSum = async (n: number) =>
    expect(await fleet.sql(`SELECT count(*), sum(n) FROM fleet.history WHERE ${loaded}`)).toEqual([
      [ROWS, n * ROWS],
    ]);
  await fleet.sql(upsert(1));
  await expectSum(1);
  await fleet.sql(`UPDATE fleet.history SET n = 2 WHERE ${loaded}`);
  await expectSum(2);
  await fleet.sql(`${upsert(3)} ON CONFLICT DO UPDATE`);
  await expectSum(3);
}

/** Waits until the webhook has heard of all changes of the last day, and then forgets what it has heard. */
export async function auditAlerts(fleet: Fleet, { received }: NotificationReceiver): Promise<void> {
  const changes = `FROM fleet.alert_history WHERE alert = 'newest' AND state IN ('firing', 'resolved')
    AND time > from_milliseconds(${fleet.nowMs}) - 1d`;
  const unheard = async () => {
    const heard = new Set(received.map(({ body }) => Date.parse(JSON.parse(body).time)));
    const times = (await fleet.sql(`SELECT to_milliseconds(time) ${changes}`)).flat();
    return times.length === 0 ? 'no change' : times.filter((ms) => !heard.has(ms));
  };
  await expect.poll(unheard, { timeout: 120_000, interval: 500 }).toEqual([]);
  received.length = 0;
}
