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
