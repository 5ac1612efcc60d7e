/** Tests the warning about a key of GROUP BY that names a column and not the alias of a select item. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Database } from '../../../../test/differential/database.ts';
import { OWNER } from '../../../../test/support/components/new-catalog.ts';
import { createRegistry } from '../../../host/metrics/metrics.ts';
import { queryMetrics, SmallQueries } from '../../execute/api.ts';

const HOURLY = 'SELECT bin(time, 1h) AS time, max(v) AS v FROM iot.cpu GROUP BY time';
const WARNING =
  "GROUP BY time groups by the column 'time', and not by the select item with that alias. " +
  'To group by the item, write its position, 1, in place of the name, or choose another alias.';

let database: Database;

beforeAll(async () => {
  database = await Database.open();
  await database.execute(`CREATE TABLE iot.cpu AS SELECT bin(now(), 1h) - 1h + n * 1s AS time,
    'a' AS host, n, 1.5 AS v FROM UNNEST(sequence(1, 3)) AS t (n)`);
  await database.execute('CREATE TABLE iot.copy (time timestamp, host varchar, v double)');
});
afterAll(() => database.close());

function query(
  sql: string,
  more: { maxRows?: number; nextToken?: string; clientToken?: string } = {},
) {
  const { signal } = new AbortController();
  const absent = { maxRows: undefined, nextToken: undefined, clientToken: undefined };
  const request = { sql, caller: OWNER, insights: false, signal: () => signal };
  return database.service('default').query({ ...request, ...absent, ...more });
}

test.each([
  HOURLY,
  `${HOURLY}, host`,
  HOURLY.replace('BY time', 'BY TIME'),
  HOURLY.replace('BY time', 'BY ROLLUP (host, time)'),
  `SELECT count(*) FROM (${HOURLY})`,
  `WITH h AS (${HOURLY}) SELECT * FROM h UNION ALL ${HOURLY}`,
  `SELECT 1 WHERE EXISTS (${HOURLY})`,
  `EXPLAIN ${HOURLY}`,
  `EXPLAIN ANALYZE ${HOURLY}`,
  `CREATE TABLE iot.hourly AS ${HOURLY}`,
  `INSERT INTO iot.copy SELECT time, 'a' AS host, max(v) AS v FROM (${HOURLY}) GROUP BY 1`,
  `DELETE FROM iot.copy WHERE time IN (SELECT time FROM (${HOURLY}))`,
  `MERGE INTO iot.copy c USING (SELECT DISTINCT * FROM (${HOURLY})) h ON c.time = h.time AND c.host = 'm'
    WHEN NOT MATCHED THEN INSERT (time, host, v) VALUES (h.time, 'm', h.v)`,
  `CREATE VIEW iot.hours AS ${HOURLY}`,
  `CREATE ALERT iot.hot EVERY 1m AS SELECT max(v) AS v FROM (${HOURLY})`,
])('a shadowed alias gets a warning: %s', async (sql) => {
  expect((await query(sql)).warning).toBe(WARNING);
});

test.each([
  HOURLY.replace('BY time', 'BY 1'),
  HOURLY.replace('BY time', 'BY time, 1'),
  HOURLY.replace('BY time', 'BY time, bin(time, 1h)'),
  HOURLY.replace('BY time', 'BY cpu.time'),
  'SELECT bin(time, 1h) AS hour FROM iot.cpu GROUP BY hour',
  'SELECT bin(time, 1h) AS hour FROM iot.cpu GROUP BY time',
  'SELECT cpu.time AS time FROM iot.cpu GROUP BY time',
  'SELECT time AS raw, bin(time, 1h) AS time FROM iot.cpu GROUP BY time',
  'SELECT CAST(n AS varchar) AS n FROM iot.cpu GROUP BY n',
  'SELECT max(v) AS v FROM iot.cpu GROUP BY v',
  'SELECT rank() OVER (ORDER BY v) AS v FROM iot.cpu GROUP BY v',
])('there is no warning where the groups are as intended: %s', async (sql) => {
  expect((await query(sql)).warning).toBeUndefined();
});

test('the result still has a group for each value of the column, and each page has the warning', async () => {
  const first = await query(HOURLY, { maxRows: 2 });
  const second = await query(HOURLY, { maxRows: 2, nextToken: first.nextToken! });
  expect([first.warning, second.warning]).toEqual([WARNING, WARNING]);
  expect(await database.query(`SELECT count(*) FROM (${HOURLY})`)).toMatchObject({ rows: [['3']] });
});

test('an INSERT also keeps the warning about its rows', async () => {
  const { warning } = await query(`INSERT INTO iot.copy SELECT *, 'b' AS host FROM (${HOURLY})`);
  expect(warning).toContain(`${WARNING} 2 rows were left out`);
});

test('a cached plan, a request thread and a repeated call have the warning', async () => {
  await database.writeLines('sensors', [`load,host=a v=1.5 ${database.world.clock.nowMs()}`]);
  const sqlFor = (host: string) =>
    `SELECT round(v) AS v, count(*) FROM iot.sensors WHERE host = '${host}' GROUP BY v`;
  const { warning } = await query(sqlFor('first'));
  expect(warning).toContain("groups by the column 'v'");
  const hits = async () => (await database.fastPathCounts()).get('plan_cache') ?? 0;
  const before = await hits();
  const sql = sqlFor('a');
  expect((await query(sql)).warning).toBe(warning);
  expect(await hits()).toBe(before + 1);

  const { lender } = database.service('default');
  const { memory, clock } = database.world;
  const metrics = queryMetrics(createRegistry());
  const thread = new SmallQueries({ slabs: memory.slabs, clock, metrics });
  const clientToken = 'x'.repeat(32);
  const inThread = () =>
    thread.run(
      { sql, clientToken, maxRows: undefined, account: '' },
      {
        tableOf: async () => lender.tableOf(sql, OWNER),
        lend: async (loan) => lender.lend(loan, OWNER),
        release: (queryId, kept) => lender.release(queryId, kept),
      },
    );
  // A thread leaves the first statement of each kind to the main thread.
  await inThread();
  const result = await inThread();
  expect(result).toMatchObject({ warning });
  expect(await query(sql, { clientToken })).toMatchObject({ queryId: result?.queryId, warning });
});
