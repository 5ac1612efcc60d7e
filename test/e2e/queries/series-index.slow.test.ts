/** Queries of a fleet read only their series, and return what a scan of all objects returns. */
import { readFile, rm, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { inTurns } from '../../harness/scale.ts';
import { type ClockedServer, startClockedServer } from '../../support/servers/clocked-server.ts';

const METERS = 6000;
const READINGS = 30;
const START = "TIMESTAMP '2026-01-01 00:00:00'";

/** Every seventh meter has no feeder, and every hundredth stops half way. */
async function load(clocked: ClockedServer): Promise<void> {
  await clocked.rows(`CREATE TABLE labs.fleet
    (time timestamp, meter varchar, feeder varchar, kwh double, n bigint,
      isOn boolean, note varchar)
    WITH (dimensions = ARRAY['meter', 'feeder'], memory_retention = 1h)`);
  for (let from = 0; from < READINGS; from += 10) {
    await clocked.rows(`INSERT INTO labs.fleet SELECT ${START} + r * 15m,
        'm' || lpad(CAST(m AS varchar), 5, '0'), if(m % 7 > 0, 'f' || CAST(m % 300 AS varchar)),
        m + r / 4.0, if(r % 3 > 0, m * r), r % 2 = 0, if(r % 5 = 0, 'note ' || CAST(m AS varchar))
      FROM UNNEST(sequence(${from}, ${from + 9})) AS a(r),
        UNNEST(sequence(0, ${METERS - 1})) AS b(m)
      WHERE m % 100 > 0 OR r < ${READINGS / 2}`);
    await clocked.advance('2h');
  }
}

const QUERIES = [
  "SELECT * FROM labs.fleet WHERE meter = 'm03141'",
  "SELECT * FROM labs.fleet WHERE meter IN ('m00000', 'm05999', 'm02048', 'none', 'a')",
  `SELECT time, kwh FROM labs.fleet WHERE feeder = 'f17' AND time BETWEEN ${START} + 2h AND ${START} + 3h`,
  "SELECT meter, n FROM labs.fleet WHERE meter LIKE 'm0123%' AND NOT feeder = 'f33'",
  "SELECT meter, count(*) FROM labs.fleet WHERE meter LIKE '%777' OR feeder = 'f5' GROUP BY 1",
  "SELECT meter, sum(kwh) FROM labs.fleet WHERE regexp_like(meter, '^m0(12|45)0[0-3]$') GROUP BY 1",
  "SELECT meter, sum(kwh) FROM labs.fleet WHERE regexp_like(meter, '^m01239?4') GROUP BY 1",
  "SELECT count(*) FROM labs.fleet WHERE meter BETWEEN 'm01000' AND 'm01020' AND feeder IS NULL",
  "SELECT meter, max_by(kwh, time) FROM labs.fleet WHERE feeder = 'f100' GROUP BY 1",
  "SELECT time, kwh FROM labs.fleet WHERE meter = 'm00200' ORDER BY time DESC LIMIT 7",
  "SELECT time, meter FROM labs.fleet WHERE feeder = 'f1' ORDER BY time, meter LIMIT 25",
  `SELECT time FROM labs.fleet WHERE meter = 'm00001' AND time < ${START} + 4h ORDER BY time DESC LIMIT 1`,
  "SELECT time FROM labs.fleet WHERE meter = 'm00001' AND kwh < 2 ORDER BY time DESC LIMIT 1",
  "SELECT kwh - lag(kwh) OVER (ORDER BY time) FROM labs.fleet WHERE meter = 'm00042'",
  'SELECT DISTINCT feeder FROM labs.fleet',
  'SELECT approx_distinct(meter) FROM labs.fleet',
  'SELECT count(DISTINCT feeder) FROM labs.fleet',
  "SELECT DISTINCT meter FROM labs.fleet WHERE feeder = 'f200'",
];

const nextQueries = inTurns(QUERIES, 2);

describe.each([
  ['local files', []],
  ['a remote store', ['--in-memory', '--disk-cache-limit', '16M']],
])('with %s', (place, args) => {
  let clocked: ClockedServer;
  beforeAll(async () => {
    clocked = await startClockedServer({
      tileRows: 200_000,
      args: [...args, '--object-cache-limit', '1M'],
    });
    await load(clocked);
  });
  afterAll(() => clocked.server.dispose());

  const sorted = async (sql: string) => (await clocked.rows(sql)).map((row) => row.join()).sort();
  async function expectSameAsScan(sql: string): Promise<void> {
    const found = await sorted(sql);
    expect(found).not.toEqual([]);
    expect(found).toEqual(await sorted(`/*+ NO_FAST_PATHS */ ${sql}`));
  }

  test.each(nextQueries())('%s', async (sql) => {
    expect(await clocked.explain(sql)).toMatch(/Fast paths: .*series_index/);
    await expectSameAsScan(sql);
  });

  test('the newest row is read from the newest object that has one', async () => {
    const newest = (meter: string) =>
      clocked.explain(
        `SELECT kwh FROM labs.fleet WHERE meter = '${meter}' ORDER BY time DESC LIMIT 1`,
      );
    for (const meter of ['m00001', 'm00100'])
      expect(await newest(meter)).toMatch(/series indexes: 1 series, .* 1 rows/);
  });

  test('a condition that most series pass is left to a scan', async () => {
    const sql = "SELECT avg(kwh) FROM labs.fleet WHERE meter LIKE 'm0%'";
    expect(await clocked.explain(sql)).not.toContain('series_index');
  });

  test('hot rows amend the rows that a lookup finds, and a DELETE removes some', async () => {
    await clocked.rows(`UPDATE labs.fleet SET kwh = -1 WHERE meter = 'm03141' AND n IS NULL`);
    await clocked.rows(`INSERT INTO labs.fleet (time, meter, feeder, kwh)
      VALUES (${START} + 1m, 'm03141', 'f141', 5), (${START} + 1d, 'm00200', 'f200', 6)`);
    await clocked.rows(`DELETE FROM labs.fleet WHERE feeder = 'f100' AND time > ${START} + 1h`);
    for (const sql of QUERIES.filter((each) => /m03141|00'/.test(each)))
      await expectSameAsScan(sql);
  });

  if (place !== 'local files') return;
  test('a damaged range is never returned', async () => {
    // Background work has ended after this, but replaced objects may still be deleted.
    await clocked.advance('1s');
    for (const key of await clocked.objects('tiles/')) {
      const path = `${clocked.server.dataDir}/objects/${key}`;
      const bytes = await readFile(path).catch(() => undefined);
      if (bytes === undefined) continue;
      await rm(path, { force: true });
      await writeFile(
        path,
        bytes.map((byte, at) => (at % 50 ? byte : byte ^ 1)),
      );
    }
    const unread = "SELECT note FROM labs.fleet WHERE meter = 'm04500'";
    await expect(clocked.rows(unread)).rejects.toThrow('are damaged');
  });
});
