/**
 * Tests statements that are large enough to be split across all query workers. Their results, pages
 * and errors must match those of small statements.
 */
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startTessera, type Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const HOSTS = 50;
const ROWS_PER_HOST = 2000;
const LINES = 10_000;
const START_MS = Date.now() - ROWS_PER_HOST * 1000;
/** The sum of these values over few rows exceeds a bigint. */
const LARGE = 2n ** 62n;
const COLUMNS = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
/** Aggregates of which each reads a column, so that the rows count as millions of cells. */
const MANY = COLUMNS.flatMap((name) =>
  ['stddev', 'avg', 'min', 'count', 'max'].map((kind) => `${kind}(${name}) AS ${kind}_${name}`),
).join(', ');

let server: Tessera;

beforeAll(async () => {
  server = await startTessera();
  const { url, accessKeyId, secretAccessKey } = server;
  const target = `${url}/api/v2/write?bucket=plant/log&create=all&precision=ms`;
  const headers = { authorization: `Token ${accessKeyId}:${secretAccessKey}` };
  const lines = Array.from({ length: HOSTS * ROWS_PER_HOST }, (_, at) => {
    const host = at % HOSTS;
    const second = Math.floor(at / HOSTS);
    const fields = COLUMNS.map((name) => `${name}=${second}i`).join(',');
    return `log,host=h${host} large=${LARGE}i,${fields} ${START_MS + second * 1000}`;
  });
  for (let from = 0; from < lines.length; from += LINES) {
    const body = lines.slice(from, from + LINES).join('\n');
    expect((await fetch(target, { method: 'POST', headers, body })).status).toBe(204);
  }
});
afterAll(() => server.dispose());

const linesOf = async (sql: string) =>
  (await rowsOf(server.query, `EXPLAIN ANALYZE ${sql}`)).map(([line]) => String(line)).join('\n');

test('all query workers read a fragment, both standalone and inside SQL', async () => {
  const grouped = `SELECT host, ${MANY}, count(*) AS c FROM plant.log GROUP BY host`;
  const inSql = `SELECT *, row_number() OVER (ORDER BY host) FROM (${grouped})`;
  for (const sql of [grouped, inSql]) {
    const plan = await linesOf(sql);
    expect(plan).toContain('divided into 2 fragments for the query workers');
    expect(plan).toMatch(/Fragments of scan 1: 2 read, 1 by query worker 1, 1 by query worker 2/);
  }
  const rows = await rowsOf(server.query, grouped);
  expect(rows).toHaveLength(HOSTS);
  for (const row of rows) expect(row.slice(-2)).toEqual([`${ROWS_PER_HOST - 1}`, '2000']);
  const numbered = await rowsOf(server.query, inSql);
  const hosts = rows.toSorted(([a], [b]) => (String(a) < String(b) ? -1 : 1));
  expect(numbered.toSorted((a, b) => Number(a.at(-1)) - Number(b.at(-1)))).toEqual(
    hosts.map((row, at) => [...row, `${at + 1}`]),
  );
});

test('later pages return the remaining groups', async () => {
  const QueryString = `SELECT host, ${MANY} FROM plant.log GROUP BY host ORDER BY host`;
  const hosts: unknown[] = [];
  let NextToken: string | undefined;
  do {
    const page = await server.query.send(new QueryCommand({ QueryString, MaxRows: 7, NextToken }));
    hosts.push(...(page.Rows ?? []).map(({ Data }) => Data?.[0]?.ScalarValue));
    NextToken = page.NextToken;
  } while (NextToken !== undefined);
  expect(hosts).toEqual(Array.from({ length: HOSTS }, (_, host) => `h${host}`).toSorted());
});

test('an error that arises only when fragments are combined is reported as usual', async () => {
  const small = 'SELECT sum(large) FROM plant.log';
  const told = await rowsOf(server.query, small).catch((error: Error) => error.message);
  expect(told).toContain('overflow');
  const all = `SELECT sum(large), ${MANY} FROM plant.log`;
  await expect(rowsOf(server.query, all)).rejects.toThrow(String(told));
});

test('a client disconnect cancels the statement, and the next one is served', async () => {
  const QueryString = `SELECT host, ${MANY} FROM plant.log GROUP BY host`;
  const calls = Array.from({ length: 10 }, (_, at) => {
    const abortSignal = AbortSignal.timeout(1 + at);
    return server.query.send(new QueryCommand({ QueryString }), { abortSignal });
  });
  await Promise.allSettled(calls);
  expect(await rowsOf(server.query, 'SELECT count(*) FROM plant.log')).toEqual([['100000']]);
  const rows = await rowsOf(server.query, QueryString);
  expect(rows).toHaveLength(HOSTS);
});

test('integers beyond the precision of a double are computed exactly', async () => {
  const remainders = `SELECT host, sum(large % 10), ${MANY} FROM plant.log GROUP BY host`;
  const rows = await rowsOf(server.query, remainders);
  expect(rows).toHaveLength(HOSTS);
  for (const row of rows) expect(row[1]).toBe(`${(LARGE % 10n) * BigInt(ROWS_PER_HOST)}`);
  const few = "SELECT count(*) FROM plant.log WHERE large % 10 = 4 AND a < 7 AND host = 'h3'";
  expect(await rowsOf(server.query, few)).toEqual([['7']]);
});

test('an error in the last row is detected before the first of many groups is sent', async () => {
  const sum = `sum(10 / (a - ${ROWS_PER_HOST - 1}))`;
  const QueryString = `SELECT host, bin(time, 1s), ${sum} FROM plant.log GROUP BY 1, 2`;
  const first = server.query.send(new QueryCommand({ QueryString, MaxRows: 5 }));
  await expect(first).rejects.toThrow('Division by zero');
});
