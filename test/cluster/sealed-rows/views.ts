/**
 * A materialized view has the same current rows on every member, after changes at any of them and
 * after the loss of the member that refreshes it.
 */
import { beforeAll, describe, expect, it } from 'vitest';
import {
  clockedServerOf,
  createDatabase,
  point,
  retention,
} from '../../support/servers/clocked-server.ts';
import { CLUSTER_ZONES } from '../../support/servers/cluster.ts';
import { metricOf } from '../../support/servers/metric-of.ts';
import type { Zone } from '../../support/servers/nats-servers.ts';
import { advance, cluster } from '../shared-cluster.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const HOURS = 6;
const HOSTS = ['h0', 'h1', 'h2', 'h3'];
const SOON = { timeout: 60_000, interval: 250 };
const REFRESHED = 'tessera_view_bins_refreshed_total';

describe('a materialized view in a cluster', () => {
  const at = (zone: Zone) => clockedServerOf(cluster.member(zone));
  const total = (name: string, zones = CLUSTER_ZONES) => metricOf(zones.map(cluster.member), name);
  /** The sum of each host and hour, by the hour's offset from `firstMs`. */
  const sums = new Map<string, number>();
  let firstMs: number;

  async function write(zone: Zone, rows: readonly (readonly [string, number, number])[]) {
    const records = rows.map(([host, afterMs, value]) => point(host, firstMs + afterMs, value));
    await at(zone).write('meters', records);
    for (const [host, afterMs, value] of rows) {
      const key = `${host},${Math.floor(afterMs / HOUR_MS)}`;
      sums.set(key, (sums.get(key) ?? 0) + value);
    }
  }

  async function expectCurrent(zones = CLUSTER_ZONES): Promise<void> {
    const sql = `SELECT host, (to_milliseconds(hour) - ${firstMs}) / ${HOUR_MS}, total FROM labs.hourly`;
    for (const zone of zones) {
      const found = await at(zone).rows(sql);
      expect(found.map(String).sort(), zone).toEqual([...sums].map(String).sort());
    }
  }

  /** Late rows are sealed after ten minutes, and their bins are then stored. */
  async function settle(zones = CLUSTER_ZONES): Promise<void> {
    const staleBins = async () => {
      await Promise.all(zones.map((zone) => at(zone).advance('11m')));
      const sql = "SELECT stale_bins FROM system.metadata.materialized_views WHERE name = 'hourly'";
      return await at(zones[0]!).rows(sql);
    };
    await expect.poll(staleBins, SOON).toEqual([['0']]);
  }

  beforeAll(async () => {
    // Another topic may have created the database.
    await createDatabase(cluster.member('a')).catch((error: Error) =>
      expect(error.name).toBe('ConflictException'),
    );
    const late = { MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true } };
    await at('a').createTable('meters', { ...retention(1, 2), ...late });
    firstMs = (Math.floor((await at('a').now()) / HOUR_MS) - HOURS - 2) * HOUR_MS;
    const minutes = Array.from({ length: 60 * HOURS }, (_, minute) => minute);
    await write(
      'a',
      minutes.flatMap((minute) => HOSTS.map((host) => [host, minute * MINUTE_MS, minute] as const)),
    );
  });

  it('is current on every member, before and after its backfill', async () => {
    await at('b').rows(`CREATE MATERIALIZED VIEW labs.hourly AS
      SELECT bin(time, 1h) AS hour, host, sum(measure_value::bigint) AS total
      FROM labs.meters GROUP BY 1, 2`);
    await expectCurrent();
    await settle();
    expect(await total(REFRESHED)).toBeGreaterThanOrEqual(HOURS);
    await expectCurrent();
  });

  it.each(CLUSTER_ZONES)('follows a late row and a DELETE at member %s', async (zone) => {
    const hour = CLUSTER_ZONES.indexOf(zone);
    await write(zone, [['h0', hour * HOUR_MS + 1, 1000]]);
    await expectCurrent();
    const startMs = firstMs + (hour + 3) * HOUR_MS;
    await at(zone).rows(`DELETE FROM labs.meters WHERE host = 'h1'
      AND time >= from_milliseconds(${startMs}) AND time < from_milliseconds(${startMs + HOUR_MS})`);
    sums.delete(`h1,${hour + 3}`);
    await expectCurrent();
    await settle();
    await expectCurrent();
  });

  it('is refreshed by another member after a crash', async () => {
    const counts = await Promise.all(CLUSTER_ZONES.map((zone) => total(REFRESHED, [zone])));
    const lost = CLUSTER_ZONES[counts.indexOf(Math.max(...counts))]!;
    const others = CLUSTER_ZONES.filter((zone) => zone !== lost);
    await write(lost, [['h2', 1, 5000]]);
    await cluster.member(lost).kill();
    const before = await total(REFRESHED, others);
    await expect.poll(() => expectCurrent(others), SOON).toBeUndefined();
    await settle(others);
    expect(await total(REFRESHED, others)).toBeGreaterThan(before);
    await expectCurrent(others);

    // The manual clock of a restarted member begins at the real time.
    await cluster.start(lost);
    const behindMs = (await at(others[0]!).now()) - (await at(lost).now());
    await at(lost).advance(`${Math.ceil(behindMs / 1000)}s`);
    await expectCurrent();
  });

  it('outlives the rows of its source', async () => {
    for (const by of ['5d', '11m']) await advance(by);
    expect(await at('c').rows('SELECT count(*) FROM labs.meters')).toEqual([['0']]);
    await expectCurrent();
    expect(await total('tessera_view_refresh_failures_total')).toBe(0);
  });
});
