/** A member with empty caches reads only what it needs of the objects in a distant store. */
import { setTimeout } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { bytesOf, roundTripsOf, type StoreRead } from '../support/faults/distant-store.ts';
import { ColdMember, DAY_MS, SILENT_DEVICE, tagsOf } from '../support/servers/cold-member.ts';
import { newS3Account } from '../support/servers/s3-server.ts';

const HISTORY = { devices: 100, readings: 3000, stepMs: DAY_MS / 48 };
const TILE_ROWS = 40_000;
const ONE_COLUMN = 'SELECT count(*) FROM lab.hosts WHERE volts > 234';
const FOR_SQL = 'SELECT count(*), max(amps) FROM lab.hosts WHERE sin(volts) > 0 AND rssi = -70';
const AVERAGES = 'SELECT device, round(avg(volts), 6) FROM lab.hosts GROUP BY 1 ORDER BY 1';
const newestOf = (device: string) =>
  `SELECT max_by(step, time) FROM lab.hosts WHERE device = '${device}'`;

let member: ColdMember;
let tableBytes: number;
/** Depending on when tiles were cut, some objects are too small for a series index. */
let unindexed: readonly string[];
/** The results of the member that wrote the objects, without any fast path. */
const expected = new Map<string, unknown>();

beforeAll(async () => {
  member = await ColdMember.start(await newS3Account(), ['--tile-rows', `${TILE_ROWS}`]);
  await member.load(HISTORY);
  const objects = await member.sql('SHOW OBJECTS FROM lab.hosts');
  expect(objects.length).toBeGreaterThan(6);
  unindexed = objects.flatMap((row) => (Number(row[4]) < TILE_ROWS / 8 ? row[1]! : []));
  tableBytes = objects.reduce((sum, row) => sum + Number(row[5]), 0);
  for (const sql of [ONE_COLUMN, FOR_SQL, AVERAGES])
    expected.set(sql, await member.sql(`/*+ NO_FAST_PATHS */ ${sql}`));
}, 300_000);
afterAll(() => member?.parts.dispose());
beforeEach(async () => {
  member.store.disturb = undefined;
  member.store.isInLockstep = false;
  member.store.latencyMs = 30;
  await member.restart();
}, 120_000);

const isLookup = ({ path }: StoreRead) => !unindexed.some((key) => path.endsWith(key));
const objectsOf = (reads: readonly StoreRead[]) => new Set(reads.map(({ path }) => path)).size;

test('lookups take two round trips, and a silent device one more for each wave', async () => {
  member.store.isInLockstep = true;
  member.store.latencyMs = 700;
  // Scanning the objects without an index takes one further round trip.
  const takeLookups = () => {
    const all = member.store.take();
    const lookups = all.filter(isLookup);
    expect(roundTripsOf(all)).toBeLessThanOrEqual(roundTripsOf(lookups) + 1);
    return lookups;
  };
  const sites = "SELECT DISTINCT device FROM lab.hosts WHERE site = 'site7' ORDER BY 1";
  expect(await member.sql(newestOf('d0077'))).toEqual([['2999']]);
  const newest = takeLookups();
  expect([roundTripsOf(newest), objectsOf(newest)]).toEqual([2, 1]);
  expect(await member.sql(newestOf(SILENT_DEVICE))).toEqual([['9']]);
  expect(roundTripsOf(takeLookups())).toBeLessThanOrEqual(3);
  await member.restart();
  expect(await member.sql(sites)).toEqual([['d0007'], ['d0047'], ['d0087']]);
  expect(roundTripsOf(takeLookups())).toBe(2);
});

test('objects with the same series are asked only once which series they have', async () => {
  const asked = async (sql: string) => {
    await member.restart();
    const rows = await member.sql(sql);
    return { rows, objects: objectsOf(member.store.take().filter(isLookup)) };
  };
  const newestRow = `SELECT step FROM lab.hosts WHERE device = '${SILENT_DEVICE}' ORDER BY time DESC LIMIT 1`;
  expect(await asked(newestRow)).toEqual({ rows: [['9']], objects: 2 });
  expect(await asked("SELECT count(DISTINCT device) FROM lab.hosts WHERE dc = 'dc1'")).toEqual({
    rows: [['17']],
    objects: 2,
  });
  expect(await asked('SELECT count(DISTINCT device) FROM lab.hosts')).toEqual({
    rows: [['100']],
    objects: 2,
  });
});

test('scans fetch their summaries or columns once, also across a restart', async () => {
  for (const [sql, share] of [
    [AVERAGES, 0.2],
    [ONE_COLUMN, 0.45],
    [FOR_SQL, 0.65],
  ] as const) {
    expect(await member.sql(sql)).toEqual(expected.get(sql));
    expect(bytesOf(member.store.take()) / tableBytes, sql).toBeLessThan(share);
  }
  await member.restart({ keepsDisk: true });
  for (const sql of [ONE_COLUMN, FOR_SQL]) expect(await member.sql(sql)).toEqual(expected.get(sql));
  expect(member.store.take()).toEqual([]);
});

test('a LIMIT without an order fetches little more than its first rows', async () => {
  expect(await member.sql('SELECT * FROM lab.hosts LIMIT 10')).toHaveLength(10);
  expect(bytesOf(member.store.take()) / tableBytes).toBeLessThan(0.5);
});

test('scans are right although the disk cache is smaller than one object', async () => {
  await member.restart({ flags: ['--disk-cache-limit', '1'] });
  for (const [sql, rows] of expected) expect(await member.sql(sql)).toEqual(rows);
});

test('EXPLAIN ANALYZE and the metrics report what the store has sent', async () => {
  const plan = (await member.sql(`EXPLAIN ANALYZE ${ONE_COLUMN}`)).join('\n');
  const reads = member.store.take();
  const [, requests, bytes, waitMs] =
    /Object store: (\d+) requests, (\d+) bytes, waited ([\d.]+) ms/.exec(plan)!;
  // A request that was sent again, and aborted, may not have reached the proxy.
  expect(Number(requests)).toBeGreaterThanOrEqual(reads.length);
  expect(Number(bytes) / bytesOf(reads)).toBeCloseTo(1, 0);
  expect(Number(waitMs)).toBeGreaterThan(0);
  const metrics = await (await fetch(`${member.server.url}/metrics`)).text();
  expect(metrics).toContain(`tessera_magnetic_fetched_bytes_total ${bytes}\n`);
  expect(metrics).toMatch(
    /tessera_magnetic_store_reads_total\{priority="query",attempt="first"\} [1-9]/,
  );
  expect(metrics).toContain('tessera_magnetic_store_wait_seconds_total{priority="query"}');
});

test('a read is sent again if it gets no response, or the error page of a proxy', async () => {
  const disturbances = [{ extraMs: 3_600_000 }, { status: 502 }, { status: 503 }];
  member.store.disturb = () => disturbances.shift();
  expect(await member.sql(newestOf('d0077'))).toEqual([['2999']]);
  expect(disturbances).toEqual([]);
  expect(member.server.log()).not.toContain('failed');
});

test('a cancelled query sends no further requests', async () => {
  member.store.latencyMs = 1500;
  const outcome = member.sql(FOR_SQL).then(String, String);
  while (member.store.reads.length === 0) await setTimeout(10);
  const running = (await member.sql('SHOW QUERIES')).find((row) => row.includes(FOR_SQL));
  await member.call('CancelQuery', { QueryId: running![0] });
  expect(await outcome).toContain('ConflictException');
  await setTimeout(300);
  member.store.take();
  await setTimeout(2500);
  expect(member.store.take()).toEqual([]);
});

test('a late row is checked and sealed without the measures of other objects', async () => {
  await member.write(`hosts,${tagsOf(77)} step=-1i ${member.endMs - 30 * DAY_MS + 1}`);
  await member.advance(3_600_000);
  const reads = member.store.take();
  expect(objectsOf(reads)).toBe(1);
  expect(bytesOf(reads) / tableBytes).toBeLessThan(0.04);
  const count = "SELECT count(*), min(step) FROM lab.hosts WHERE device = 'd0077'";
  expect(await member.sql(count)).toEqual([['3001', '-1']]);
});
