/** Small queries that arrive together run side by side in one thread, and share no state. */
import { expect, test } from 'vitest';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const server = sharedTessera();
const rows = (sql: string) => rowsOf(server.query, sql);

const QUERIES = [0, 1, 2].flatMap((host) => {
  const from = `FROM plant.readings WHERE host = 'h${host}'`;
  return [
    `SELECT bin(time, 1m), max(v), count(*) ${from} GROUP BY 1 ORDER BY 1`,
    `SELECT state, sum(v), max_by(v, time) ${from} AND v > ${100 * host} GROUP BY 1 ORDER BY 1`,
    `SELECT time, v, state ${from} AND state LIKE '%${host}' ORDER BY time`,
    `SELECT v, state ${from} ORDER BY v DESC LIMIT 7`,
  ];
});

test('queries that are sent at once return what they return one by one', async () => {
  await rows('CREATE DATABASE plant');
  await rows(`CREATE TABLE plant.readings (
    time timestamp, host varchar, v bigint, state varchar, PRIMARY KEY (host, time))`);
  await rows(`INSERT INTO plant.readings
    SELECT date_add('second', -n, now()), format('h%d', n % 3), n * 7919 % 1009, format('s%d', n % 5)
    FROM UNNEST(sequence(1, 900)) AS u (n)`);
  const expected = [];
  for (const sql of QUERIES) expected.push(await rows(sql));
  expect(new Set(expected.map(String)).size).toBe(QUERIES.length);
  for (let round = 0; round < 20; round++)
    expect(await Promise.all(QUERIES.map(rows))).toEqual(expected);
});
