/** Workers compact a member's objects, and run its large queries of every kind. */
import { GetObjectCommand, paginateListObjectsV2, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { ColdMember, DAY_MS, tagsOf } from '../support/servers/cold-member.ts';
import { expectNoErrorsIn } from '../support/servers/logged-errors.ts';
import { metricOf } from '../support/servers/metric-of.ts';
import { newS3Account } from '../support/servers/s3-server.ts';
import type { Tessera } from '../support/servers/tessera.ts';

const HISTORY = { devices: 100, readings: 600, stepMs: DAY_MS / 48 };
const FLAGS = ['--tile-rows', '10000', '--fragment-values', '10000', '--object-cache-limit', '1'];
const FINISHED = 'tessera_fragments_run_total{outcome="finished"';
const WRITTEN = 'tessera_magnetic_objects_written_total';
const PROMQL = 'sum by (site) (max_over_time(hosts_rssi[1d]))';

let member: ColdMember;
let workers: Tessera[];
let promqlAlone: unknown;

beforeAll(async () => {
  member = await ColdMember.start(await newS3Account(), FLAGS);
  member.store.latencyMs = 0;
  await member.load(HISTORY);
  // One late row replaces a sealed one, and another is new.
  for (const ms of [DAY_MS, DAY_MS + 1])
    await member.write(`hosts,${tagsOf(70)} rssi=5i ${member.endMs - ms}`);
  promqlAlone = await member.promql(PROMQL, 13);
  workers = await Promise.all(['first', 'second'].map((name) => member.startWorker(name)));
  const plan = async () =>
    `${await member.sql('EXPLAIN SELECT count(*) FROM lab.hosts WHERE amps > 1')}`;
  await vi.waitFor(async () => expect(await plan()).toContain('for 2 processes'), 30_000);
}, 300_000);
afterAll(() => member?.parts.dispose());

async function onWorkers<T>(query: () => Promise<T>): Promise<T> {
  const before = await metricOf(workers, FINISHED);
  const result = await query();
  expect(await metricOf(workers, FINISHED)).toBeGreaterThan(before);
  return result;
}

test.each([
  'SELECT sum(abs(d)) FROM (SELECT rssi - lag(rssi) OVER (PARTITION BY device ORDER BY time) AS d FROM lab.hosts)',
  'SELECT count(*), sum(r) FROM (SELECT device, bin(time, 1h), max(rssi) AS r FROM lab.hosts GROUP BY 1, 2)',
  'SELECT site, sum(rssi) FROM lab.hosts WHERE sin(volts) > 0 GROUP BY 1 ORDER BY 1',
  'SELECT device, time FROM lab.hosts ORDER BY amps DESC, 1, 2 LIMIT 10',
  'SELECT site, max(rssi) FROM lab.hosts GROUP BY 1 ORDER BY 1',
])('workers run %s', async (sql) => {
  expect(await onWorkers(() => member.sql(sql))).toEqual(
    await member.sql(`/*+ NO_FAST_PATHS */ ${sql}`),
  );
  expect(`${await member.sql(`EXPLAIN ANALYZE ${sql}`)}`).toMatch(/\d by (first|second)/);
});

test('workers write the files of UNLOAD, and none is left in the store of the cell', async () => {
  await member.parts.s3.newBucket('exports');
  const { endpoint, region, credentials } = member.parts.s3;
  const client = new S3Client({ endpoint, region, credentials, forcePathStyle: true });
  onTestFinished(() => client.destroy());
  const keysOf = async (Bucket: string, Prefix: string) => {
    const keys: string[] = [];
    for await (const { Contents = [] } of paginateListObjectsV2({ client }, { Bucket, Prefix }))
      keys.push(...Contents.map(({ Key }) => Key!));
    return keys;
  };
  let exports = 0;
  const unload = async (query: string, options = '', before = '') => {
    const prefix = `${++exports}/`;
    const target = `'s3://exports/${prefix}' WITH (compression = 'NONE'${options})`;
    const [[rows] = []] = await member.sql(`${before} UNLOAD (${query}) TO ${target}`);
    const keys = await keysOf('exports', `${prefix}results/`);
    const files = keys.map(async (Key) => {
      const { Body } = await client.send(new GetObjectCommand({ Bucket: 'exports', Key }));
      const lines = (await Body!.transformToString()).split('\n').slice(0, -1);
      return lines.map((line) => `${Key.split('/').slice(2, -1)} ${line}`);
    });
    return { rows, files: keys.length, lines: (await Promise.all(files)).flat().sort() };
  };
  const step = 'rssi - lag(rssi) OVER (PARTITION BY device ORDER BY time)';
  for (const [query, options] of [
    [
      'SELECT time, device, rssi, rssi AS again, os FROM lab.hosts',
      ", partitioned_by = ARRAY['os']",
    ],
    [`SELECT device, time, ${step} AS step FROM lab.hosts`, ''],
  ] as const) {
    const { files, ...expected } = await unload(query, options, '/*+ NO_FAST_PATHS */');
    const result = await onWorkers(() => unload(query, options));
    expect(result).toMatchObject(expected);
    expect(result.files).toBeGreaterThan(files);
  }
  expect((await unload('SELECT time FROM lab.hosts', '', 'EXPLAIN ANALYZE')).rows).toMatch(
    /unload/,
  );
  expect(await unload('SELECT time FROM lab.hosts ORDER BY 1')).toMatchObject({ files: 1 });
  const none = await unload('SELECT time FROM lab.hosts WHERE sin(amps) > 2');
  expect(none).toEqual({ rows: '0', files: 1, lines: [] });
  await expect(
    unload(
      'SELECT time, device || CAST(step / 590 AS varchar) AS p FROM lab.hosts',
      ", partitioned_by = ARRAY['p']",
    ),
  ).rejects.toThrow('open writers for partitions');
  const handed = async () =>
    (await keysOf('tessera', '')).filter((key) => /-\w+\.parquet/.test(key));
  await expect.poll(handed, { timeout: 30_000 }).toEqual([]);
});

test('workers run PromQL', async () => {
  expect(promqlAlone).toHaveLength(40);
  expect(await onWorkers(() => member.promql(PROMQL, 13))).toEqual(promqlAlone);
});

test.each([
  [
    'column_cache',
    'SELECT sum(s) FROM (SELECT device, bin(time, 1h), max(step) AS s FROM lab.hosts GROUP BY 1, 2)',
  ],
  ['object_cache', 'SELECT sum(step) FROM lab.hosts WHERE celsius > 20'],
])('workers keep what is read repeatedly in their %s', async (cache, sql) => {
  const expected = await member.sql(`/*+ NO_FAST_PATHS */ ${sql}`);
  const hits = () => metricOf(workers, `tessera_memory_cache_hits_total{cache="${cache}"`);
  const before = await hits();
  const results: unknown[] = [];
  const repeat = async () => results.push(await member.sql(sql)) && hits();
  await expect.poll(repeat, { timeout: 60_000 }).toBeGreaterThan(before);
  expect(results).toEqual(results.map(() => expected));
});

test('workers compact, and the member commits their objects', async () => {
  const sql = 'SELECT count(*), sum(n) FROM lab.small';
  const [seals, rows] = [8, 1000];
  for (let seal = 0; seal < seals; seal++) {
    const lineOf = (row: number) =>
      `small,unit=u${row % 5} n=2i ${member.endMs + seal * rows + row}`;
    await member.write(Array.from({ length: rows }, (_, row) => lineOf(row)).join('\n'));
    await member.advance(DAY_MS);
  }
  expect(await metricOf(workers, WRITTEN)).toBeGreaterThan(0);
  expect((await member.sql('SHOW OBJECTS FROM lab.small')).length).toBeLessThan(seals);
  for (const each of [member.server, ...workers]) expectNoErrorsIn(each.log());
  expect(member.server.log()).not.toContain('failed to compact');
  await member.restart();
  expect(await member.sql(`/*+ NO_FAST_PATHS */ ${sql}`)).toEqual([
    [`${seals * rows}`, `${2 * seals * rows}`],
  ]);
});

test('workers write the objects of a load, whose rows do not pass through NATS', async () => {
  const totalsOf = (table: string) =>
    member.sql(`SELECT count(*), sum(rssi), count(DISTINCT device) FROM lab.${table}`);
  const logged = () => metricOf([member.server], 'tessera_wal_written_bytes_total');
  await member.write(`small,unit=u0 n=0i ${member.endMs - 1}`);
  const before = { objects: await metricOf(workers, WRITTEN), bytes: await logged() };
  const source = 'SELECT time, device, rssi FROM lab.hosts';
  await member.sql(`CREATE TABLE lab.copied WITH (retention = 3650d) AS ${source}`);
  expect(await metricOf(workers, WRITTEN)).toBeGreaterThan(before.objects);
  expect(before.bytes).toBeGreaterThan(0);
  expect((await logged()) - before.bytes).toBeLessThan(HISTORY.devices * HISTORY.readings);
  // The rows of a second load are compared with those of the first, also in a worker.
  await member.sql(`INSERT INTO lab.copied ${source}`);
  expect(await totalsOf('copied')).toEqual(await totalsOf('hosts'));
  for (const each of [member.server, ...workers]) expectNoErrorsIn(each.log());
  expect(member.server.log()).not.toContain('failed to compact');
});

test('SQL filters the files whose columns no worker can keep', async () => {
  const sql =
    'SELECT os, count(*), sum(rssi) FROM lab.hosts WHERE volts > 234 GROUP BY 1 ORDER BY 1';
  const plan = async () => (await member.sql(`EXPLAIN ${sql}`)).join('\n');
  await expect.poll(plan, { timeout: 30_000 }).toMatch(/\nTile kernel 1: .*remote_aggregation/s);
  for (const worker of workers) await worker.stop();
  workers = [await member.startWorker('small', ['--object-cache-limit', '1'])];
  await expect.poll(plan, { timeout: 30_000 }).toMatch(/\nScan 1: .*subplans/s);
  expect(await onWorkers(() => member.sql(sql))).toEqual(
    await member.sql(`/*+ NO_FAST_PATHS */ ${sql}`),
  );
});
