import { expect, test } from 'vitest';
import { parseStatement } from './api.ts';

test.each([
  ['upsert into a.b VALUES (1)', 'UPSERT', 'Use INSERT'],
  ['TRUNCATE TABLE a.b', 'TRUNCATE', 'DELETE FROM'],
  ['TRUNCATE "a".b', 'TRUNCATE', 'DELETE FROM'],
  ['GRANT SELECT ON a.b TO c', 'GRANT', 'IAM policies'],
  ['CREATE UNIQUE INDEX i ON a.b (c)', 'CREATE UNIQUE INDEX', 'index=False'],
  ["COPY a.b FROM 'x.csv'", 'COPY', 'tessera import'],
  ['CREATE OR REPLACE TABLE a.b AS SELECT 1', 'CREATE OR REPLACE TABLE', 'DROP TABLE'],
  ['PIVOT a.b ON device USING avg(x)', 'PIVOT', 'FILTER (WHERE'],
  ['BEGIN;', 'BEGIN', 'no transactions'],
  ['USE plant', 'USE', 'database.table'],
  ['EXPLAIN INSERT INTO a.b SELECT 1', 'EXPLAIN INSERT', 'the query'],
])('%s is named as unsupported', (sql, name, advice) => {
  expect(() => parseStatement(sql)).toThrow(`line 1:1: ${name} is not supported. `);
  expect(() => parseStatement(sql)).toThrow(advice);
});

test.each(['merge', 'truncate(1.5)', 'begin here', 'SELEC 1', 'CREATE', 'hello world'])(
  '%s is a syntax error',
  (text) => {
    expect(() => parseStatement(text)).toThrow(/^The query syntax is invalid at line 1:1$/);
  },
);

test('RETURNING is still an alias, unless mutation_id follows', () => {
  const insert = (sql: string) => parseStatement(`INSERT INTO a.b SELECT * FROM a.c ${sql}`);
  expect(insert('returning')).toMatchObject({ returnsId: false });
  expect(insert('RETURNING mutation_id')).toMatchObject({ returnsId: true });
});

test.each([
  ["a.b PIVOT (avg(x) FOR device IN ('a'))", 'PIVOT', 'FILTER (WHERE'],
  ["(SELECT * FROM a.b) AS t PIVOT (avg(x) FOR device IN ('a')) p", 'PIVOT', 'FILTER (WHERE'],
  ['a.b UNPIVOT (value FOR name IN (x, y))', 'UNPIVOT', 'UNNEST'],
  ['a.b t UNPIVOT INCLUDE NULLS (value FOR name IN (x))', 'UNPIVOT', 'UNNEST'],
  ['a.b ASOF JOIN a.c TOLERANCE 10s', 'TOLERANCE', 'b.time >= a.time - 10s'],
  ['a.b t ASOF JOIN a.c q ON (symbol) TOLERANCE 100T', 'TOLERANCE', 'ASOF LEFT JOIN'],
  ["a.b ASOF JOIN a.c USING (time) TOLERANCE INTERVAL '1' SECOND", 'TOLERANCE', 'WHERE'],
])('FROM %s is named as unsupported', (from, name, advice) => {
  expect(() => parseStatement(`SELECT * FROM ${from}`)).toThrow(`${name} is not supported. `);
  expect(() => parseStatement(`SELECT * FROM ${from}`)).toThrow(advice);
});

test.each(['pivot (a, b)', 'pivot', 'unpivot (a)', 'tolerance LIMIT 1'])(
  '%s is still an alias',
  (alias) => {
    const statement = JSON.stringify(parseStatement(`SELECT * FROM a.b ${alias}`), (_, value) =>
      typeof value === 'bigint' ? Number(value) : value,
    );
    expect(statement).toContain('"aliased"');
  },
);
