/** Statements of Trino clients that are as long as pandas and dbt make them, and longer ones. */
import { beforeAll, expect, test } from 'vitest';
import {
  LONG_STATEMENT_NODES_MAX,
  PREPARED_PLAIN_CHARS_MAX,
  QUERY_STRING_BYTES_MAX,
  STATEMENT_TOKENS_MAX,
  TRINO_STATEMENT_BYTES_MAX,
} from '../../../src/base/limits/query.ts';
import { trinoCall } from '../../support/clients/trino-call.ts';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const server = sharedTessera();
const call = (sql: string, headers: Record<string, string> = {}) =>
  trinoCall(server, sql, { 'x-trino-schema': 'long', ...headers });

beforeAll(() => rowsOf(server.query, 'CREATE SCHEMA long'));

const ROWS = 1000;
const list = <T>(length: number, item: (at: number) => T) =>
  Array.from({ length }, (_, at) => item(at));
const doubleAt = (row: number, column: number) => Math.sin(row + column + 0.5);
const timeAt = (row: number) =>
  new Date(Date.UTC(2025, 2, 1, 9, 0, row)).toISOString().slice(0, 19);

/** Creates a table for a frame of doubles. Returns the parts of its INSERT, and a check. */
async function frame(table: string, width: number) {
  const names = list(width, (at) => `c${at}`);
  await call(`CREATE TABLE ${table} (time timestamp, ${names.map((name) => `${name} double`)})`);
  const values = list(ROWS, (row) => [
    `TIMESTAMP '${timeAt(row).replace('T', ' ')}'`,
    ...list(width, (column) => `DOUBLE '${doubleAt(row, column)}'`),
  ]);
  const insertOf = (rows: readonly (readonly string[])[]) =>
    `INSERT INTO ${table} VALUES ${rows.map((row) => `(${row.join(', ')})`).join(', ')}`;
  return {
    literal: insertOf(values),
    prepared: insertOf(values.map((row) => row.map(() => '?'))),
    using: `USING ${values.flat().join(',')}`,
    async expectStored() {
      const { rows } = await call(`SELECT ${names} FROM ${table} ORDER BY time`);
      expect(rows).toEqual(list(ROWS, (row) => list(width, (column) => doubleAt(row, column))));
    },
  };
}

test('INSERT takes a thousand wide rows', async () => {
  const { literal, expectStored } = await frame('literal', 100);
  expect(await call(literal)).toMatchObject({ error: undefined, updateCount: ROWS });
  await expectStored();
});

test('EXECUTE IMMEDIATE takes them as parameters, up to the limit', async () => {
  const { prepared, using, expectStored } = await frame('immediate', 130);
  const sql = `EXECUTE IMMEDIATE '${prepared}' ${using}`;
  expect(sql.length).toBeGreaterThan(TRINO_STATEMENT_BYTES_MAX * 0.95);
  expect(await call(sql)).toMatchObject({ error: undefined, updateCount: ROWS });
  await expectStored();
});

test('a long prepared statement fits into a header', async () => {
  const { prepared, using, expectStored } = await frame('prepared', 60);
  const header = (await call(`PREPARE q FROM ${prepared}`)).changes['x-trino-added-prepare']!;
  expect(header.length).toBeLessThan(PREPARED_PLAIN_CHARS_MAX);
  const answer = await call(`EXECUTE q ${using}`, { 'x-trino-prepared-statement': header });
  expect(answer).toMatchObject({ error: undefined, updateCount: ROWS });
  await expectStored();

  const damaged = { 'x-trino-prepared-statement': header.slice(0, 100) };
  expect((await call('EXECUTE q', damaged)).error?.message).toContain('damaged');
});

test('a prepared statement that does not fit is refused with advice', async () => {
  const { error } = await call(`PREPARE q FROM VALUES ${list(20_000, Math.sin)}`);
  expect(error?.message).toContain('EXECUTE IMMEDIATE');
});

test('a long VALUES list has the same rows as a short one', async () => {
  const controls = String.fromCharCode(...list(31, (at) => at + 1));
  const rows = [
    `('', 'a', true, 1, 9223372036854775807, -0e0, DATE '1969-12-31', now(), NULL, ARRAY[1], 1e0)`,
    `('it''s\u0001\u0002,😀', '${controls}', false, -2, -1, 5e-324, NULL, NULL, NULL, NULL, nan())`,
    `(NULL, NULL, NULL, NULL, CAST(NULL AS bigint), DOUBLE '-Infinity', DATE '2025-03-01',
      TIMESTAMP '2025-03-01 09:00:00.123456789', NULL, ARRAY[], NULL)`.replace(/\s+/g, ' '),
    `('\u0000', '', true, 0, 0, DOUBLE 'NaN', NULL, DATE '2025-03-01', NULL, ARRAY[NULL], 2)`,
  ].map((row) => row.replace('now()', "TIMESTAMP '1969-01-01 00:00:00'"));
  const short = await call(`VALUES ${rows}`);
  expect(short.rows).toHaveLength(rows.length);
  const long = await call(`VALUES ${list(100, () => rows)}`);
  expect(long.types).toEqual(short.types);
  expect(long.rows).toEqual(list(100, () => short.rows).flat());
});

test('a statement above a limit is refused, and the message names the limit', async () => {
  const text = `SELECT '${'x'.repeat(TRINO_STATEMENT_BYTES_MAX)}'`;
  await expect(call(text)).rejects.toThrow(`413: The statement is longer than 4194304 bytes`);
  const ones = '1,'.repeat(TRINO_STATEMENT_BYTES_MAX / 2 - 100);
  for (const sql of [`VALUES ${ones}1`, `EXECUTE IMMEDIATE 'SELECT ?' USING ${ones}1`])
    expect((await call(sql)).error?.message).toContain(`more than ${STATEMENT_TOKENS_MAX} names`);
});

test('only literals in VALUES may be that many', async () => {
  const numbers = list(LONG_STATEMENT_NODES_MAX, (at) => -100_000 - at);
  for (const sql of [`SELECT 1 IN (${numbers})`, `VALUES ${numbers.map((each) => `abs(${each})`)}`])
    expect((await call(sql)).error?.message).toContain('IN (VALUES …)');
  const { rows } = await call(
    `SELECT -100007 IN (VALUES ${numbers}), 7 IN (VALUES ${numbers}, abs(-7))`,
  );
  expect(rows).toEqual([[true, true]]);
});

test('a string may fill the statement', async () => {
  const quotes = TRINO_STATEMENT_BYTES_MAX / 2 - 100;
  const { rows, error } = await call(`SELECT length('${"''".repeat(quotes)}')`);
  expect({ rows, error }).toEqual({ rows: [[quotes]], error: undefined });
});

test('the Query API keeps its own limit', async () => {
  const sql = `SELECT '${'x'.repeat(QUERY_STRING_BYTES_MAX)}'`;
  await expect(rowsOf(server.query, sql)).rejects.toThrow(String(QUERY_STRING_BYTES_MAX));
});
