import { expect, test } from 'vitest';
import { parseStatement } from '../../src/query/parse/api.ts';
import { withTimeBetween } from './zoom.ts';

const NEW =
  "time BETWEEN TIMESTAMP '1970-01-01 00:00:00.001' AND TIMESTAMP '1970-01-01 00:00:00.002'";

test.each([
  [
    "SELECT * FROM d.t WHERE a = 'b' -- why\nORDER BY 1",
    `SELECT * FROM d.t WHERE ${NEW} AND (a = 'b') -- why\nORDER BY 1`,
  ],
  ['SELECT * FROM d.t -- why\nORDER BY 1', `SELECT * FROM d.t WHERE ${NEW} -- why\nORDER BY 1`],
  ['SELECT * FROM d.t WHERE time > ago(1h)', `SELECT * FROM d.t WHERE ${NEW}`],
  [
    "SELECT * FROM d.t WHERE host = 'a' AND time BETWEEN ago(2h) AND ago(1h) GROUP BY x",
    `SELECT * FROM d.t WHERE host = 'a' AND ${NEW} GROUP BY x`,
  ],
  [
    'SELECT * FROM d.t WHERE time >= ago(2h) AND time < now() ORDER BY time',
    `SELECT * FROM d.t WHERE ${NEW} AND true ORDER BY time`,
  ],
  ['SELECT * FROM d.t', `SELECT * FROM d.t WHERE ${NEW}`],
  ['SELECT * FROM d.t LIMIT 5', `SELECT * FROM d.t WHERE ${NEW} LIMIT 5`],
  [
    'SELECT * FROM d.t WHERE a = 1 OR b = 2 LIMIT 5',
    `SELECT * FROM d.t WHERE ${NEW} AND (a = 1 OR b = 2) LIMIT 5`,
  ],
  [
    'SELECT x FROM (SELECT bin(time, 1m) AS x FROM d.t WHERE (time > ago(1d))) WHERE x > 1',
    `SELECT x FROM (SELECT bin(time, 1m) AS x FROM d.t WHERE (${NEW})) WHERE x > 1`,
  ],
  [
    'WITH a AS (SELECT max(time) AS m FROM d.t GROUP BY host) SELECT m FROM a',
    `WITH a AS (SELECT max(time) AS m FROM d.t WHERE ${NEW} GROUP BY host) SELECT m FROM a`,
  ],
])('%s', (sql, expected) => {
  const changed = withTimeBetween(sql, 1, 2);
  expect(changed).toBe(expected);
  parseStatement(changed ?? '');
  expect(withTimeBetween(changed ?? '', 1, 2)).toBe(expected);
});

test('a statement without a table stays as it is', () => {
  expect(withTimeBetween('SELECT 1', 1, 2)).toBeUndefined();
});

test('a longer range is rounded to whole seconds', () => {
  const [from, to] = [Date.UTC(2026, 0, 31, 9, 30, 0, 400), Date.UTC(2026, 0, 31, 9, 45, 0, 400)];
  expect(withTimeBetween('SELECT * FROM d.t', from, to)).toBe(
    "SELECT * FROM d.t WHERE time BETWEEN TIMESTAMP '2026-01-31 09:30:00' AND " +
      "TIMESTAMP '2026-01-31 09:45:01'",
  );
});
