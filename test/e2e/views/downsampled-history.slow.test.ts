/** What each protocol gives beside a downsampled view, before and after the raw samples expire. */
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3';
import { beforeEach, describe, expect, test } from 'vitest';
import { MEMORY_RETENTION_HOURS_DEFAULT } from '../../../src/base/limits/catalog.ts';
import { matrixOf, promqlClient } from '../../promql/client.ts';
import { exportOf, gauge, postOtlp } from '../../support/clients/otlp.ts';
import { trinoCall, trinoHeaders } from '../../support/clients/trino-call.ts';
import { type ClockedServer, resetClockedServer } from '../../support/servers/clocked-server.ts';

const [MINUTE, DAY] = [60, 86_400];

let clocked: ClockedServer;
let client: ReturnType<typeof promqlClient>;
/** The samples are in the two hours after this midnight, five days ago. Times are in seconds. */
let start: number;

const sql = async (text: string) => (await clocked.rows(text)).join(' ');
const retain = (days: number) => sql(`ALTER TABLE labs.raw SET PROPERTIES retention = ${days}d`);
const at = (minutes: number) => start + minutes * MINUTE;
const select = (query: string, minutes: number) =>
  `SELECT value FROM promql(labs.raw, '${query}', from_unixtime(${at(minutes)}))`;

/** Writes a sample for each minute from `first` to `last`, half a minute early by default. */
function write(
  job: string,
  valueAt: (minute: number) => number,
  { first = 1, last = 120, earlySeconds = 30 } = {},
): Promise<void> {
  const samples = Array.from({ length: last - first + 1 }, (_, index) => {
    return [valueAt(first + index), BigInt(at(first + index) - earlySeconds) * 1000n] as const;
  });
  return client.write([{ labels: { __name__: 'level', job }, samples }]);
}

/** Returns the values of an instant query, followed by its notes. */
async function instant(query: string, minutes: number, more = {}): Promise<string> {
  const response = await client.call('query', { query, time: at(minutes), ...more });
  const { warnings = [], infos = [] } = response;
  return [...matrixOf(response).map(({ values }) => values[0]![1]), ...warnings, ...infos].join(
    ' ',
  );
}

async function downsample(): Promise<void> {
  await sql(
    'CREATE MATERIALIZED VIEW labs.hourly WITH (retention = 100d) AS DOWNSAMPLE labs.raw EVERY 1h',
  );
  await clocked.advance('1d');
  expect(await sql('SELECT count(*) FROM labs.hourly')).not.toBe('0');
}

async function expire(): Promise<void> {
  await retain(2);
  await clocked.advance('5d');
  expect(await sql('SHOW OBJECTS FROM labs.raw')).toBe('');
}

/** Moves the clock until a retention of these days ends at that minute of the samples. */
async function endRetention(days: number, minute: number): Promise<void> {
  const seconds = at(minute) + days * DAY + MEMORY_RETENTION_HOURS_DEFAULT * 3600;
  await clocked.advance(`${seconds * 1000 - (await clocked.now())}ms`);
}

beforeEach(async () => {
  clocked = await resetClockedServer();
  client = promqlClient(clocked.server, 'labs/raw');
  start = (Math.floor((await clocked.now()) / 1000 / DAY) - 5) * DAY;
  await clocked.createTable('raw');
  await sql('ALTER TABLE labs.raw SET PROPERTIES magnetic_writes = true, retention = 30d');
  await write('north', (minute) => minute % 10);
});

test('a view changes no instant query and no SQL while the table has the samples', async () => {
  await write('idle', (minute) => (minute % 60 > 10 && minute % 60 < 40 ? Number.NaN : 2));
  const queries = ['count_over_time(level[1h])', 'avg_over_time(sum_over_time(level[5h])[3h:61m])'];
  const results = () =>
    Promise.all(queries.flatMap((query) => [instant(query, 120), sql(select(query, 120))]));
  const before = await results();
  await downsample();
  expect(await results()).toEqual(before);
});

test('the samples after the end of the retention are read, though their bin begins before', async () => {
  await downsample();
  await retain(7);
  await endRetention(7, 20);
  expect(await sql('SELECT count(*) FROM labs.raw')).toBe('100');
  expect(await instant('level', 37)).toBe('7');
  expect(await instant('changes(level[15m])', 37)).toBe('14');
});

test('samples that a view has not stored yet are read although they are past the retention', async () => {
  await sql('CREATE MATERIALIZED VIEW labs.hourly AS DOWNSAMPLE labs.raw EVERY 1h');
  await retain(2);
  expect(await instant('changes(level[2h])', 120)).toBe('119');
});

test('a fine view is read up to the end of its retention, where a coarse one has nothing', async () => {
  for (const [name, days, every] of [
    ['fine', 20, '10m'],
    ['daily', 15, '1d'],
  ])
    await sql(`CREATE MATERIALIZED VIEW labs.${name} WITH (retention = ${days}d)
      AS DOWNSAMPLE labs.raw EVERY ${every}`);
  await clocked.advance('1d');
  await expire();
  await endRetention(20, 20);
  expect(await sql('SELECT count(*) FROM labs.fine')).toBe('20');
  expect(await instant('count_over_time(level[1h])', 120)).toBe('60');
});

describe('after the samples have expired', () => {
  beforeEach(async () => {
    await downsample();
    await expire();
  });

  test('a DELETE with a sub-query reaches the view if it uses only labels of its own table', async () => {
    await sql("CREATE TABLE labs.retired AS SELECT now() AS time, 'north' AS job, 1 AS n");
    const deletion = (condition: string) =>
      sql(`DELETE FROM labs.raw r WHERE EXISTS (SELECT 1 FROM labs.retired o WHERE ${condition})`);
    await expect(deletion('o.time > r.time')).rejects.toThrow("uses 'time' cannot be repeated");
    expect(await instant('sum_over_time(level[1h])', 120)).toBe('270');
    await deletion('o.job = r.job AND o.n = 1 AND o.time > ago(1d)');
    expect(await sql('SELECT count(*) FROM labs.hourly')).toBe('0');
  });

  test('an exact result has no note, and any other has one', async () => {
    expect(await instant('sum_over_time(level[1h])', 120)).toBe('270');
    expect(await sql(select('sum_over_time(level[1h])', 120))).toBe('270.0');
    expect(await instant('sum_over_time(level[1h])', 100)).toContain('estimated');
    expect(await instant('resets(level[1h])', 120)).toContain('resets() needs raw samples');
    expect(await instant('level[1h]', 120)).toContain('estimated');
    expect(await instant('level', 120, { max_source_resolution: 0 })).toContain(
      'excludes the downsampled view labs.hourly',
    );
    const listed = await client.call('series', { 'match[]': 'level', start, end: at(60) });
    expect(listed.data).toEqual([{ __name__: 'level', job: 'north' }]);
  });

  test('SQL fails instead of giving an estimate, in every protocol', async () => {
    const { server } = clocked;
    const { url: endpoint, accessKeyId, secretAccessKey } = server;
    const credentials = { accessKeyId, secretAccessKey };
    const s3 = new S3Client({ endpoint, region: 'us-east-1', credentials, forcePathStyle: true });
    await s3.send(new CreateBucketCommand({ Bucket: 'files' }));
    const estimate = select('sum_over_time(level[1h])', 100);
    const remedy = 'Make the times, the step and the ranges multiples of 1h';
    for (const statement of [
      estimate,
      `CREATE TABLE labs.copy AS SELECT now() AS time, value FROM (${estimate})`,
      `UNLOAD (${estimate}) TO 's3://files/out/' WITH (format = 'CSV')`,
    ])
      await expect(sql(statement)).rejects.toThrow(remedy);
    expect((await trinoCall(server, estimate)).error?.message).toContain(remedy);
    const request = { method: 'POST', headers: trinoHeaders(server), body: estimate };
    expect(await (await fetch(`${server.url}/v1/query`, request)).text()).toContain(remedy);
    await expect(sql(select('resets(level[1h])', 120))).rejects.toThrow('resets() needs them');
  });

  test('remote read fails unless it has chosen a resolution', async () => {
    const read = (parameters?: string) => client.read('level', at(30), at(120), parameters);
    expect((await read()).error).toContain('Add max_source_resolution=auto');
    const { series = [] } = await read('max_source_resolution=auto');
    expect(series[0]?.samples.map((sample) => sample.readDoubleLE(1))).toEqual([0, 1, 0]);
    expect(await read('max_source_resolution=0')).toEqual({ series: [] });
  });

  test('a backfill is read for as long as the view, whichever series it has', async () => {
    await retain(30);
    await write('south', () => 7);
    await write('north', (minute) => minute % 10, { last: 60 });
    await write('unwanted', () => 1);
    const expectWhole = async () => {
      expect(await instant('sum_over_time(level{job!="unwanted"}[2h])', 120)).toBe('540 840');
      expect(await sql(select('sum(level{job!="unwanted"})', 37))).toBe('14.0');
      expect((await client.call('label/job/values', { start })).data).toContain('south');
    };
    await expectWhole();
    await clocked.advance('1d');
    await expectWhole();
    await retain(2);
    await clocked.advance('30d');
    await expectWhole();
    // This changes the same bins of the view, which still lack the other series.
    await sql(`DELETE FROM labs.raw WHERE job = 'north'`);
    await clocked.advance('30d');
    expect(await instant('sum_over_time(level[2h])', 120)).toBe('840 120');
    await clocked.advance('80d');
    expect(await sql('SHOW OBJECTS FROM labs.raw')).toBe('');
  });

  test('a backfill between the samples of a bin is read, and makes an estimate', async () => {
    await retain(30);
    await write('north', () => 99, { first: 20, last: 21, earlySeconds: 10 });
    expect(await instant('max_over_time(level[1h])', 60)).toMatch(/^99 .*estimated/);
    expect(await instant('level', 21)).toMatch(/^99 .*estimated/);
    expect(await instant('level', 60)).toBe('0');
    expect(await instant('max_over_time(level[1h])', 120)).toBe('9');
  });
});

test('remote read of expired OpenTelemetry metrics fails, as the view has other names', async () => {
  const point = { timeUnixNano: `${at(5)}000000000`, asDouble: 1 };
  await postOtlp(clocked.server, exportOf(gauge('tank.level', point)), {
    'x-tessera-db': 'labs/raw',
  });
  await downsample();
  expect((await client.read('tank.level', start, at(10))).series).toHaveLength(1);
  await expire();
  expect((await client.read('tank.level', start, at(10))).error).toContain('OpenTelemetry');
});
