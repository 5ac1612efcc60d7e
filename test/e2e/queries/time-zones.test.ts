/** `timestamp with time zone` through both protocols, in expressions, scans and stored rows. */
import { beforeAll, describe, expect, test } from 'vitest';
import { trinoCall } from '../../support/clients/trino-call.ts';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const server = sharedTessera();
const BERLIN = "AT TIME ZONE 'Europe/Berlin'";
const NOON = "TIMESTAMP '2026-07-01 12:00:00'";
/** Clocks in Berlin go forward on 29 March, and back on 25 October. */
const berlin = (local: string) => `TIMESTAMP '2026-${local} Europe/Berlin'`;

async function trino(sql: string, headers: Record<string, string> = {}) {
  const { rows, error } = await trinoCall(server, sql, headers);
  if (error) throw new Error(error.message);
  return rows;
}

const timestream = (sql: string) => rowsOf(server.query, sql);
const short = (value: unknown) => JSON.stringify(value).replaceAll(/:00\.0{9}|"/g, '');

beforeAll(async () => {
  await trino('CREATE SCHEMA zones');
  await trino(`CREATE TABLE zones.hours AS SELECT time, 'Asia/Tokyo' AS zone, 1 AS n FROM UNNEST(
    sequence(TIMESTAMP '2025-10-24 22:00:00', TIMESTAMP '2025-10-27 22:00:00', 1h)) AS t(time)`);
});

test.each([
  [`${NOON} ${BERLIN}`, '2026-07-01 14:00 Europe/Berlin'],
  [`${NOON} AT TIME ZONE 'europe/berlin' `, '2026-07-01 14:00 Europe/Berlin'],
  [`(${NOON} ${BERLIN}) AT TIME ZONE 'Asia/Kolkata'`, '2026-07-01 17:30 Asia/Kolkata'],
  [`${NOON} AT TIME ZONE INTERVAL '-210' MINUTE`, '2026-07-01 08:30 -03:30'],
  [`TIMESTAMP '2026-07-01 14:00 +0200'`, '2026-07-01 14:00 +02:00'],
  [`with_timezone(${NOON}, 'Europe/Berlin')`, '2026-07-01 12:00 Europe/Berlin'],
  [
    `CAST('2026-07-01 14:00 Asia/Tokyo' AS timestamp(3) with time zone)`,
    '2026-07-01 14:00 Asia/Tokyo',
  ],
  [`CAST(${NOON} AS timestamp with time zone)`, '2026-07-01 12:00 UTC'],
  [`TRY_CAST('x' AS timestamp with time zone)`, 'null'],
  [`at_timezone(${NOON}, NULL || '')`, 'null'],
  [`CAST(${NOON} ${BERLIN} AS varchar)`, '2026-07-01 14:00 Europe/Berlin'],
  [`CAST(${NOON} ${BERLIN} AS timestamp)`, '2026-07-01 14:00'],
  [`CAST(${berlin('07-02 00:30')} AS date)`, '2026-07-02'],
  [`now() = now() AT TIME ZONE 'Asia/Kolkata'`, 'true'],
  [`${berlin('07-01 13:00')} < ${NOON}`, 'true'],
  [`${berlin('07-01 14:00')} BETWEEN ${NOON} AND ${NOON}`, 'true'],
  [`${berlin('07-01 14:00')} IN (now(), ${NOON})`, 'true'],
  [`${NOON} IN (SELECT ${berlin('07-01 14:00')})`, 'true'],
  [`${berlin('07-01 14:00')} IS DISTINCT FROM ${NOON}`, 'false'],
  [`ARRAY[${berlin('07-01 14:00')}] = ARRAY[${NOON}]`, 'true'],
  [`greatest(${berlin('07-01 13:00')}, ${NOON})`, '2026-07-01 12:00 UTC'],
  [
    `array_sort(ARRAY[${NOON}, ${berlin('07-01 13:00')}])`,
    '[2026-07-01 13:00 Europe/Berlin,2026-07-01 12:00 UTC]',
  ],
  [
    `array_distinct(ARRAY[${NOON} ${BERLIN}, NULL, ${NOON} ${BERLIN}])`,
    '[2026-07-01 14:00 Europe/Berlin,null]',
  ],
  [`sequence(${berlin('07-01 13:00')}, ${berlin('07-01 14:00')}, 1h)[2]`, '2026-07-01 14:00'],
  [`hour(${berlin('07-01 14:00')})`, '14'],
  [`extract(timezone_minute FROM ${NOON} AT TIME ZONE '-03:30')`, '-30'],
  [`to_unixtime(from_unixtime(60, 'Asia/Tokyo'))`, '60'],
  [`format_datetime(${NOON} ${BERLIN}, 'HH ZZ ZZZ')`, '14 +02:00 Europe/Berlin'],
  [`date_trunc('day', ${berlin('10-25 23:00')})`, '2026-10-25 00:00 Europe/Berlin'],
  [`date_trunc('week', ${berlin('07-01 00:30')})`, '2026-06-29 00:00 Europe/Berlin'],
  [`date_trunc('quarter', ${berlin('07-01 00:30')})`, '2026-07-01 00:00 Europe/Berlin'],
  [`date_trunc('hour', ${NOON} AT TIME ZONE 'Asia/Kolkata')`, '2026-07-01 17:00 Asia/Kolkata'],
  [`date_add('day', 1, ${berlin('03-28 12:00')})`, '2026-03-29 12:00 Europe/Berlin'],
  [`date_add('day', 1, ${berlin('03-28 02:30')})`, '2026-03-29 03:30 Europe/Berlin'],
  [`${berlin('03-28 12:00')} + INTERVAL '24' HOUR`, '2026-03-29 13:00 Europe/Berlin'],
  [`${berlin('04-01 12:00')} - INTERVAL '1' MONTH`, '2026-03-01 12:00 Europe/Berlin'],
  [`date_diff('hour', ${berlin('03-28 12:00')}, ${berlin('03-29 12:00')})`, '23'],
  [`date_diff('day', ${berlin('03-28 12:00')}, ${berlin('03-29 12:00')})`, '1'],
  [`${berlin('07-01 15:00')} - ${NOON}`, '0 01:00:00.000'],
])('for a Trino client, %s is %s', async (expression, expected) => {
  expect(short((await trino(`SELECT ${expression}`))[0]?.[0])).toBe(expected);
});

test('Trino clients are told the type, with the precision that they support', async () => {
  const sql = `SELECT ${NOON} ${BERLIN}`;
  expect((await trinoCall(server, sql)).types).toEqual(['timestamp(9) with time zone']);
  expect(await trinoCall(server, sql, { 'x-trino-client-capabilities': '' })).toMatchObject({
    types: ['timestamp with time zone'],
    rows: [['2026-07-01 14:00:00.000 Europe/Berlin']],
  });
});

describe('as keys', () => {
  const TOKYO = "AT TIME ZONE 'Asia/Tokyo'";
  /** The first two have the same instant, and the last two the same local time. */
  const [A, B, C] = [
    `${NOON} ${TOKYO}`,
    `${NOON} ${BERLIN}`,
    `TIMESTAMP '2026-07-01 05:00:00' ${TOKYO}`,
  ];
  const ROWS = `(VALUES (${A}, 1), (${B}, 2), (${C}, 4), (NULL, 8)) AS r(t, n)`;
  const hours = (query: string) => `SELECT hour(t) FROM (${query}) AS q(t) ORDER BY 1`;
  const of = (...times: string[]) => `(VALUES ${times.join()})`;

  test.each([
    [
      `SELECT hour(t), sum(n) FROM ${ROWS} GROUP BY t ORDER BY 2`,
      '21,3 14,4 null,8',
      '21,1 14,6 null,8',
    ],
    [
      `SELECT hour(t), sum(n), grouping(t) FROM ${ROWS} WHERE n < 8 GROUP BY ROLLUP (t) ORDER BY 2`,
      '21,3,0 14,4,0 null,7,1',
      '21,1,0 14,6,0 null,7,1',
    ],
    [`SELECT hour(t) FROM ${ROWS} WHERE n < 8 GROUP BY t, n ORDER BY n`, '21 14 14', '21 14 14'],
    [`SELECT (SELECT hour(t)) FROM ${ROWS} WHERE n < 4 GROUP BY t ORDER BY 1`, '21', '14 21'],
    [`SELECT count(DISTINCT t), approx_distinct(t) FROM ${ROWS} WHERE n < 4`, '1,1', '2,2'],
    [`SELECT sum(n) OVER (PARTITION BY t) FROM ${ROWS} ORDER BY n`, '3 3 4 8', '1 6 6 8'],
    [`SELECT rank() OVER (ORDER BY t) FROM ${ROWS} ORDER BY n`, '2 2 1 4', '2 2 1 4'],
    [`SELECT n FROM ${ROWS} ORDER BY t, n DESC`, '4 2 1 8', '4 2 1 8'],
    [hours(`SELECT DISTINCT t FROM ${ROWS} WHERE n <> 4`), '21 null', '14 21 null'],
    [hours(`${of(A)} UNION ${of(B, B)}`), '21', '14 21'],
    [hours(`${of(A, A, 'NULL')} INTERSECT ${of(B, 'NULL')}`), '21 null', 'null'],
    [hours(`${of(B, B, B)} INTERSECT ALL ${of(A, A, C)}`), '14 14', '14'],
    [hours(`${of(A, A, C, C)} EXCEPT ${of(B)}`), '14', '21'],
    [hours(`${of(B, B, B)} EXCEPT ALL ${of(A, A, C)}`), '14', '14 14'],
  ])('%s compares instants, but local times in the Timestream API', async (sql, ...expected) => {
    const results = [await trino(sql), await timestream(sql)];
    expect(results.map((rows) => rows.map((row) => row.map(String)).join(' '))).toEqual(expected);
  });

  test('a sub-query cannot use a time that is not a key', async () => {
    const sql = `SELECT (SELECT hour(t)) FROM ${ROWS} GROUP BY n`;
    await expect(trino(sql)).rejects.toThrow('must be an aggregate expression');
  });

  test('FILL keeps a series apart by its time with a zone', async () => {
    const sql = `SELECT hour(start), hour(bin(time, 1h)), count(*) FROM (
        SELECT time, date_trunc('day', time ${BERLIN}) AS start FROM zones.hours)
      WHERE time IN (TIMESTAMP '2025-10-25 01:00', TIMESTAMP '2025-10-25 03:00')
      GROUP BY start, bin(time, 1h) FILL (0) ORDER BY 2`;
    expect((await trino(sql)).join(' ')).toBe('0,1,1 0,2,0 0,3,1');
  });
});

describe('in a table', () => {
  const FROM = "FROM zones.hours WHERE time > TIMESTAMP '2025-01-01 00:00:00'";

  test.each(['', '/*+ NO_FAST_PATHS */'])('days follow the zone %s', async (hint) => {
    const day = `date_trunc('day', time ${BERLIN})`;
    const sql = `SELECT ${hint} ${day}, count(*) ${FROM} GROUP BY 1 HAVING hour(${day}) = 0 ORDER BY 1 DESC LIMIT 3`;
    expect(short(await timestream(sql))).toBe(
      '[[2025-10-27 00:00,24],[2025-10-26 00:00,25],[2025-10-25 00:00,24]]',
    );
    expect(short((await trino(sql))[1])).toBe('[2025-10-26 00:00 Europe/Berlin,25]');
  });

  test('rows are ordered by instant, also in the hour that occurs twice', async () => {
    const sql = `SELECT time ${BERLIN} AS local, hour(time) FROM zones.hours
      WHERE time BETWEEN '2025-10-26 00:00' AND '2025-10-26 02:00' ORDER BY local DESC`;
    expect(short(await timestream(sql))).toBe(
      '[[2025-10-26 03:00,2],[2025-10-26 02:00,1],[2025-10-26 02:00,0]]',
    );
  });

  test('each row can have its own zone, in joins, windows and aggregates', async () => {
    const sql = `WITH z AS (SELECT at_timezone(time, zone) AS time FROM zones.hours)
      SELECT min(z.time), count(*), max(near) FROM zones.hours h JOIN (
        SELECT time, count(*) OVER (ORDER BY time RANGE INTERVAL '2' HOUR PRECEDING) AS near FROM z
      ) z ON z.time = h.time`;
    expect(short(await trino(sql))).toBe('[[2025-10-25 07:00 Asia/Tokyo,73,3]]');
  });

  test.each([
    `time >= date_trunc('day', date_add('day', -1, TIMESTAMP '2025-10-27 12:00' ${BERLIN}))`,
    `time ${BERLIN} >= TIMESTAMP '2025-10-26 00:00 Europe/Berlin'`,
  ])('%s limits the scan', async (condition) => {
    const sql = `SELECT count(*) FROM zones.hours WHERE ${condition}`;
    expect(await trino(sql)).toEqual([[49]]);
    expect((await trino(`EXPLAIN ${sql}`)).join('\n')).toContain('2025-10-25 22:00:00');
  });

  test('INSERT and UPDATE store the instant, and a view keeps the zone', async () => {
    await trino(
      'CREATE TABLE zones.stored (time timestamp, k varchar, at timestamp with time zone)',
    );
    await trino(
      `INSERT INTO zones.stored (time, k, at) VALUES (${berlin('07-01 14:00')}, 'a', now())`,
    );
    await timestream(`UPDATE zones.stored SET at = time ${BERLIN} WHERE time = ${NOON} ${BERLIN}`);
    await trino(`CREATE VIEW zones.local AS SELECT time, at ${BERLIN} AS at FROM zones.stored`);
    expect(short(await trino('SELECT * FROM zones.local WHERE at = time'))).toBe(
      '[[2026-07-01 12:00,2026-07-01 14:00 Europe/Berlin]]',
    );
  });

  test.each([
    [
      `CREATE MATERIALIZED VIEW zones.m AS SELECT bin(time, 1d), max(time ${BERLIN}) AS t FROM zones.hours GROUP BY 1`,
      /cannot have a column of type timestamp with time zone/,
    ],
    [
      `SELECT count(*) ${FROM} GROUP BY bin(time ${BERLIN}, 1d) FILL (NULL)`,
      /Pass the zone to bin/,
    ],
    [
      `SELECT count(*) FROM zones.hours WHERE time AT TIME ZONE 'Nowhere' < now()`,
      /not a valid time zone/,
    ],
  ])('%s is refused', async (sql, message) => {
    await expect(timestream(sql)).rejects.toThrow(message);
  });

  test.each([
    "time < TIMESTAMP '9999-12-31'",
    "time <= '9999-12-31 23:59:59.999'",
    "time BETWEEN DATE '0001-01-01' AND CAST('9999-12-31' AS date)",
    "TIMESTAMP '9999-12-31 00:00 Europe/Berlin' > time",
    "time >= from_iso8601_timestamp('1600-01-01T00:00:00Z')",
    "NOT time > TIMESTAMP '2263-01-01'",
  ])('%s is an open bound', async (condition) => {
    const sql = `SELECT count(*), sum(n) FROM zones.hours WHERE ${condition}`;
    expect([await trino(sql), await timestream(sql)]).toEqual([[[73, 73]], [['73', '73']]]);
  });
});

test('a view that groups by a zoned time keeps the repeated hour apart', async () => {
  const night = "time BETWEEN TIMESTAMP '2025-10-26 00:00:00' AND TIMESTAMP '2025-10-26 01:00:00'";
  await timestream(`CREATE VIEW zones.night AS SELECT time ${BERLIN} AS local, count(*) AS n
    FROM zones.hours WHERE ${night} GROUP BY 1`);
  const sql = 'SELECT hour(local), timezone_hour(local), n FROM zones.night';
  expect(short(await timestream(`${sql} ORDER BY local`))).toBe('[[2,2,1],[2,1,1]]');
  await timestream(`CREATE MATERIALIZED VIEW zones.nights AS SELECT bin(time, 1d),
    count(DISTINCT time ${BERLIN}) AS n FROM zones.hours WHERE ${night} GROUP BY 1`);
  expect(await timestream('SELECT n FROM zones.nights')).toEqual([['2']]);
});
