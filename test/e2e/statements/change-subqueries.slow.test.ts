/** DELETE and UPDATE with sub-queries change the rows that a SELECT with them shows. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { PrepareQueryCommand } from '@aws-sdk/client-timestream-query';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { SPOOLED_ROWS_MAX, SPOOLED_SUBQUERIES_MAX } from '../../../src/base/limits/query.ts';
import { someOf } from '../../harness/scale.ts';
import { trinoHeaders } from '../../support/clients/trino-call.ts';
import { type ClockedServer, startClockedServer } from '../../support/servers/clocked-server.ts';

let clocked: ClockedServer;
const run = async (sql: string) => (await clocked.rows(sql)).join(' ');
const day = (number: number | string) => `(TIMESTAMP '2025-03-01 00:00:00' + ${number} * 1d)`;

let tables = 0;
/** Has 24 rows in several objects. The room of every fourth one is NULL. */
async function newTable(): Promise<string> {
  const table = `labs.t${++tables}`;
  await run(
    `CREATE TABLE ${table} (time timestamp, site varchar, room varchar, n bigint, v double)`,
  );
  for (const first of [0, 12]) {
    await run(`INSERT INTO ${table}
      SELECT ${day('(n / 4)')}, 'x', nullif(chr(97 + n % 4), 'd'), n, n % 5
      FROM UNNEST(sequence(${first}, ${first + 11})) AS numbers (n)`);
    // This seals the rows.
    await run(`DELETE FROM ${table} WHERE n < 0`);
  }
  return table;
}

beforeAll(async () => {
  clocked = await startClockedServer({});
  await run(`CREATE TABLE labs.inc (time, room, w) AS VALUES
    (${day(1)}, 'a', 1), (${day(1)}, 'b', 2), (${day(4)}, 'c', 3), (${day(9)}, 'a', 4)`);
  await run('CREATE TABLE labs.names (old varchar PRIMARY KEY, new varchar)');
  await run("INSERT INTO labs.names VALUES ('a', 'attic'), ('b', 'bath'), ('z', NULL)");
  await run('CREATE VIEW labs.heavy AS SELECT * FROM labs.inc WHERE w > 1');
  await run(`CREATE MATERIALIZED VIEW labs.daily AS
    SELECT bin(time, 1d) AS time, sum(w) AS w FROM labs.inc GROUP BY 1`);
});
afterAll(() => clocked?.server.dispose());
const spoolFiles = () => readdir(join(clocked.server.dataDir, 'magnetic', 'drafts'));
// Background work may be writing a file of its own.
afterEach(() => vi.waitFor(async () => expect(await spoolFiles()).toEqual([]), 20_000));

const SAME_KEY = 'i.time = t.time AND i.room = t.room';

/** `$t` stands for the changed table. */
const CONDITIONS = [
  'room IN (SELECT room FROM labs.heavy)',
  'room NOT IN (SELECT old FROM labs.names)',
  'time IN (SELECT time FROM labs.inc)',
  'time NOT IN (SELECT time FROM labs.inc)',
  'time IN (SELECT CAST(time AS date) FROM labs.daily WHERE w = 3)',
  '(room, time) IN (SELECT room, time FROM labs.inc)',
  '(time, room) NOT IN (SELECT time, room FROM labs.inc)',
  `EXISTS (SELECT 1 FROM labs.inc i WHERE ${SAME_KEY} AND i.w > 1)`,
  `NOT EXISTS (SELECT * FROM labs.inc i WHERE ${SAME_KEY})`,
  `EXISTS (SELECT 1 FROM labs.inc i WHERE ${SAME_KEY}) OR n = 0`,
  'EXISTS (SELECT 1 FROM labs.inc i WHERE i.time < t.time AND i.w = 3)',
  `EXISTS (SELECT count(*) FROM labs.inc i WHERE ${SAME_KEY}) AND n < 3`,
  'EXISTS (SELECT 1 FROM labs.inc) AND n = 7',
  'time >= (SELECT max(time) FROM labs.heavy WHERE w < 4)',
  '(SELECT min(time) FROM labs.inc) > time',
  'time BETWEEN (SELECT min(time) FROM labs.inc) AND (SELECT min(time) + 1d FROM labs.inc)',
  'time < ALL (SELECT time FROM labs.inc)',
  'time > ANY (SELECT time FROM labs.inc)',
  'time > ALL (SELECT time FROM labs.inc WHERE w > 9) AND n = 1',
  'v > (SELECT avg(v) FROM $t)',
  'n = (SELECT max(n) FROM $t o WHERE o.room = t.room)',
  `v < (SELECT sum(w) FROM labs.inc i WHERE i.room = t.room GROUP BY t.site)`,
  'n < (SELECT count(*) FROM labs.inc GROUP BY t.site)',
  'n IN (SELECT w + t.n % 2 FROM labs.inc)',
  '(SELECT t.n) = 5',
  'contains((SELECT array_agg(time) FROM labs.inc), time)',
  'n IN (VALUES 1, 2) OR n IN (SELECT w * 5 FROM labs.inc ORDER BY w DESC LIMIT 1)',
  `EXISTS (WITH i AS (SELECT * FROM labs.inc), j AS (SELECT * FROM i WHERE ${SAME_KEY})
    SELECT 1 FROM j JOIN labs.names ON room = old)`,
  `EXISTS (SELECT 1 FROM labs.inc i, labs.names WHERE i.room = old AND i.time = t.time
    AND EXISTS (SELECT 1 FROM labs.heavy h WHERE h.room = t.room AND h.w >= i.w))`,
  'n IN (SELECT w FROM labs.inc WHERE room = t.room UNION SELECT 23)',
  "n < (SELECT count(*) FROM information_schema.tables WHERE table_name = 'inc')",
];

test.each(someOf(CONDITIONS, 6))('%s', async (template) => {
  const table = await newTable();
  const condition = template.replace('$t', table);
  const selected = await clocked.rows(`SELECT n FROM ${table} t WHERE ${condition} ORDER BY n`);
  const count = String(selected.length);
  expect(selected.length % 24, 'some rows match, but not all').toBeGreaterThan(0);
  expect(await run(`EXPLAIN DELETE FROM ${table} t WHERE ${condition}`)).toBe(count);

  expect(await run(`DELETE FROM ${table} AS t WHERE ${condition}`)).toBe(count);
  const left = `SELECT count(*), count_if(n IN (${selected})) FROM ${table}`;
  expect(await run(left)).toBe(`${24 - selected.length},0`);
  await run(`UNDELETE FROM ${table} WHERE true`);

  expect(await run(`UPDATE ${table} t SET v = -1 WHERE ${condition}`)).toBe(count);
  expect(await clocked.rows(`SELECT n FROM ${table} WHERE v = -1 ORDER BY n`)).toEqual(selected);
});

test.each([
  'time IN (SELECT time FROM labs.inc WHERE w > 9)',
  'time > (SELECT max(time) FROM labs.inc WHERE w > 9)',
  'room NOT IN (SELECT new FROM labs.names)',
])('no row matches %s', async (condition) => {
  expect(await run(`DELETE FROM ${await newTable()} WHERE ${condition}`)).toBe('0');
});

describe('SET', () => {
  test('takes values from other tables, and from the old rows of its own', async () => {
    const table = await newTable();
    await run(`UPDATE ${table} t SET v = (SELECT w FROM labs.inc i WHERE ${SAME_KEY}),
      n = n - (SELECT max(n) FROM ${table}) WHERE n IN (4, 6, 18, 23)`);
    expect(await run(`SELECT n, v FROM ${table} WHERE n < 0 ORDER BY n`)).toBe(
      '-19,1.0 -17, -5,3.0',
    );
  });

  test('renames series by a lookup table', async () => {
    const table = await newTable();
    const count =
      await run(`UPDATE ${table} SET room = (SELECT new FROM labs.names WHERE old = room)
      WHERE room IN (SELECT old FROM labs.names)`);
    expect(count).toBe('12');
    expect(await run(`SELECT DISTINCT room FROM ${table} ORDER BY 1`)).toBe('attic bath c ');
  });
});

test('UNDELETE takes them too, and PERMANENTLY erases by them', async () => {
  const table = await newTable();
  await run(`DELETE FROM ${table} WHERE true`);
  const inIncrement = 'time IN (SELECT time FROM labs.inc)';
  expect(
    await run(`DELETE FROM ${table} WHERE n IN (SELECT 3 + w FROM labs.inc) PERMANENTLY`),
  ).toBe('4');
  expect(await run(`UNDELETE FROM ${table} WHERE ${inIncrement}`)).toBe('4');
});

test('the times of a sub-query spare the other objects', async () => {
  const table = await newTable();
  // The condition fails for a row of the last day, which the sub-query does not have.
  const failing = 'if(n = 23, 1 / (n - 23), 1) = 1';
  const early = `(SELECT * FROM labs.inc WHERE w < 3) i`;
  for (const condition of [
    `EXISTS (SELECT 1 FROM ${early} WHERE ${SAME_KEY})`,
    `(room, time) IN (SELECT room, time FROM ${early})`,
  ]) {
    expect(await run(`UPDATE ${table} t SET v = 0 WHERE ${failing} AND ${condition}`)).toBe('2');
  }
  await expect(run(`UPDATE ${table} SET v = 0 WHERE ${failing}`)).rejects.toThrow(/by zero/);
});

test('the markers of metrics follow', async () => {
  for (const name of ['metrics', '"metrics$markers"'])
    await run(`CREATE TABLE labs.${name} AS SELECT time, room, w FROM labs.inc`);
  await run(
    'DELETE FROM labs.metrics m WHERE EXISTS (SELECT 1 FROM labs.names WHERE old = m.room)',
  );
  expect(await run('SELECT room FROM labs."metrics$markers"')).toBe('c');
});

test('PrepareQuery finds the parameters of a sub-query', async () => {
  const QueryString =
    'DELETE FROM labs.names WHERE old IN (SELECT room FROM labs.inc WHERE w > @w)';
  const { Parameters } = await clocked.server.query.send(
    new PrepareQueryCommand({ QueryString, ValidateOnly: true }),
  );
  expect(Parameters).toEqual([{ Name: 'w', Type: { ScalarType: 'BIGINT' } }]);
});

test.each([
  ['DELETE FROM $t WHERE n = (SELECT w FROM labs.inc)', /multiple rows/i],
  ['DELETE FROM $t WHERE n IN (SELECT 1 / (w - 1) FROM labs.inc)', /by zero/],
  ['DELETE FROM $t WHERE n IN (SELECT w FROM labs.missing)', /does not exist/],
  ['DELETE FROM $t WHERE n IN (SELECT i.ts_load FROM labs.inc i)', /ts_load/],
  ['DELETE FROM labs.heavy WHERE w IN (SELECT n FROM $t)', /is a view/],
  [
    'UPDATE $t t SET v = (SELECT w FROM labs.inc i WHERE i.room = t.room) WHERE true',
    /multiple rows/i,
  ],
  [
    'UPDATE $t t SET room = (SELECT max(room) FROM labs.inc WHERE w = n) WHERE true',
    /only on dimensions/,
  ],
])('an invalid statement changes nothing: %s', async (sql, message) => {
  const table = await newTable();
  const before = await run(`SELECT * FROM ${table} ORDER BY n`);
  await expect(run(sql.replace('$t', table))).rejects.toThrow(message);
  expect(await run(`SELECT * FROM ${table} ORDER BY n`)).toBe(before);
});

test('the number of sub-queries is limited', async () => {
  const table = await newTable();
  const deletion = (length: number) => {
    const values = Array.from({ length }, (_, at) => `(SELECT max(w) + ${at} FROM labs.inc)`);
    return run(`DELETE FROM ${table} WHERE n IN (${values})`);
  };
  await expect(deletion(SPOOLED_SUBQUERIES_MAX + 1)).rejects.toThrow('more than 40 sub-queries');
  expect(await deletion(SPOOLED_SUBQUERIES_MAX)).toBe('20');
});

describe('a sub-query with very many rows', () => {
  const NUMBERS = 'UNNEST(sequence(1, 10000)) a (x), UNNEST(sequence(1, 10000)) b (y)';
  const deletion = (from: string) =>
    `DELETE FROM labs.names WHERE EXISTS (SELECT 1 FROM ${from} WHERE old IS NULL)`;

  test('is refused', async () => {
    const sql = deletion(`${NUMBERS}, (VALUES 1, 2) c (z)`);
    await expect(run(sql)).rejects.toThrow(`at most ${SPOOLED_ROWS_MAX} rows`);
  });

  test('leaves no file when it is cancelled', async () => {
    const { url } = clocked.server;
    const headers = trinoHeaders(clocked.server);
    const body = deletion(`(SELECT 1 FROM ${NUMBERS}, UNNEST(sequence(1, 10000)) c (z)
      WHERE sin(x * y + z) > 0.9999999) d`);
    const begun = await fetch(`${url}/v1/statement`, { method: 'POST', headers, body });
    const { nextUri } = (await begun.json()) as { nextUri: string };
    const waiting = fetch(nextUri, { headers });
    await vi.waitFor(async () => expect(await spoolFiles()).not.toEqual([]), 20_000);
    await fetch(nextUri, { method: 'DELETE', headers });
    await waiting;
  });
});
