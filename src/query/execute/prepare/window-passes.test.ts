/**
 * Tests that windows give the same rows in passes as at once. The table has an object with a
 * deletion list, late rows, upserts, hot rows, two measure names and a dimension that some rows
 * lack.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { expectReferenceResult } from '../../../../test/differential/compare.ts';
import { Database, withDatabase } from '../../../../test/differential/database.ts';
import { OWNER } from '../../../../test/support/components/new-catalog.ts';
import { newMagnetic } from '../../../../test/support/components/new-magnetic.ts';
import { prepareAtOnce } from '../../../../test/support/sql/prepare-at-once.ts';
import { FIRST, type Row, write } from '../../../../test/support/sql/random-statements.ts';

function rowOf(at: number, value = (at * 37) % 101): Row {
  const cells = [
    { Name: 'b', Type: 'BIGINT', Value: `${value}` },
    { Name: 'v', Type: 'VARCHAR', Value: `a text of more than twelve bytes ${value % 5}` },
  ].slice(0, at % 9 === 0 ? 1 : 2);
  const region = ['eu', 'us', undefined][at % 3];
  return { host: `h${at % 11}`, region, measure: at % 4 === 0 ? 'm' : 'n', second: at, cells };
}

let database: Database;
beforeAll(async () => {
  database = await Database.open();
  const all = Array.from({ length: 900 }, (_, at) => rowOf(at));
  const isSealed = ({ second }: Row): boolean => second < 600 && second % 17 !== 0;
  await write(database, [FIRST, ...all.filter(isSealed)], 1);
  await database.seal('sensors', { cut: false });
  await database.execute("DELETE FROM iot.sensors WHERE host = 'h3'");
  await write(database, [...all.filter((row) => !isSealed(row)), rowOf(1, -5), rowOf(300, -7)], 2);
});
afterAll(() => database.close());

const HOST = 'OVER (PARTITION BY host ORDER BY time';
const STEPS = `SELECT host, time, b - lag(b) ${HOST}) AS step FROM iot.sensors`;

test.each([
  STEPS,
  `SELECT *, lead(v, 2, 'none') ${HOST} DESC) FROM iot.sensors`,
  'SELECT time, row_number() OVER (PARTITION BY region, measure_name ORDER BY time) FROM iot.sensors',
  `SELECT time, sum(b) ${HOST}), avg(b) ${HOST} ROWS 3 PRECEDING), array_agg(v) ${HOST} ROWS 1 PRECEDING)
     FROM iot.sensors WHERE b > 10`,
  `SELECT time, rank() OVER (PARTITION BY b % 2, host ORDER BY b), lag(b) ${HOST}) FROM iot.sensors`,
  `SELECT time, sum(step) ${HOST}) FROM (${STEPS}) WHERE step > 0`,
  `SELECT time, sum(step) OVER (ORDER BY time) FROM (${STEPS})`,
  `SELECT count(*), sum(step) FROM (${STEPS}) WHERE step < 0`,
  `SELECT count(*) FROM (${STEPS}) WHERE step < 0`,
  `SELECT host, max(step) FROM (${STEPS}) GROUP BY host`,
  `${STEPS} ORDER BY step DESC, time LIMIT 20`,
  `${STEPS} WHERE b > 1000`,
  `WITH a AS (SELECT host AS h, time, b FROM iot.sensors WHERE b > 3),
     s AS (SELECT time, lag(b) OVER (PARTITION BY h ORDER BY time) AS earlier FROM a)
     SELECT * FROM s WHERE earlier > 50`,
  `WITH s AS (${STEPS}) SELECT a.time, c.time FROM s a JOIN s c ON a.step = -c.step AND a.host = c.host`,
  `WITH s AS (${STEPS}) SELECT time, (SELECT max(step) FROM s WHERE s.host = o.host) FROM s o`,
  `${STEPS} UNION ALL ${STEPS} WHERE region IS NULL`,
])('passes give the rows of %s', async (sql) => {
  await expectReferenceResult(database, sql, { executors: ['cold'], takes: ['window_passes'] });
});

const NUMBERED = `SELECT b, row_number() ${HOST} DESC) AS n FROM iot.sensors`;

test.each([
  [true, `SELECT * FROM (${NUMBERED}) WHERE n > 1`],
  [false, `SELECT * FROM (${NUMBERED}) WHERE n = 1`],
  [false, `WITH r AS (${NUMBERED}) SELECT max(b) FROM r WHERE n <= 3`],
  [false, 'SELECT count(*) OVER (PARTITION BY host) FROM iot.sensors'],
  [false, 'SELECT lag(b) OVER (PARTITION BY b ORDER BY time) FROM iot.sensors'],
  [false, `/*+ NO_FAST_PATHS */ ${STEPS}`],
])('whether passes are planned is %s for %s', async (expected, sql) => {
  await withDatabase(async (hot) => {
    await write(hot, [FIRST, rowOf(1), rowOf(2)], 1);
    const { catalog, memory, clock } = hot.world;
    const deps = { catalog: catalog.own, caller: OWNER, memory, clock, engineBytesMax: 1 };
    const hinted = sql.startsWith('/*') ? sql : `/*+ NO_FAST_PATHS(series_windows) */ ${sql}`;
    const prepared = prepareAtOnce(hinted, { ...deps, magnetic: await newMagnetic() });
    if (prepared.kind !== 'query') return expect.fail('no query');
    prepared.release();
    expect(prepared.planned.fastPaths.used.has('window_passes')).toBe(expected);
  });
});
