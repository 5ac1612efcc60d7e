import { describe, expect, test } from 'vitest';
import { parseStatement } from '../../src/query/parse/api.ts';
import { ResultRows } from '../results/rows.ts';
import {
  deletionOfAll,
  deletionOfMarked,
  readTable,
  undoStatement,
  withMutationId,
} from './deletion.ts';

const COLUMNS = ['pump', 'measure_name', 'time', 'flow'];
const rows = new ResultRows();
rows.append({
  QueryId: 'q',
  ColumnInfo: COLUMNS.map((Name) => ({
    Name,
    Type: { ScalarType: Name === 'time' ? 'TIMESTAMP' : 'VARCHAR' },
  })),
  Rows: [
    ["o'hara", 'm', '2026-01-31 09:30:00.000000000', '1'],
    ["o'hara", 'm', '2026-01-31 09:31:00.000000000', '2'],
    [null, 'm', '2026-01-31 09:31:00.000000000', '3'],
  ].map((row) => ({
    Data: row.map((text) => (text === null ? { NullValue: true } : { ScalarValue: text })),
  })),
});
const keys = ['pump', 'measure_name'];

function marked(sql: string, ...rowsMarked: number[]): string | undefined {
  const table = readTable(sql);
  return table && deletionOfMarked(table, rows, { marked: rowsMarked, keys });
}

describe('deletionOfAll()', () => {
  test.each([
    ['SELECT * FROM a.b', 'DELETE FROM a.b\nWHERE true'],
    [
      `SELECT bin(time, 1m), avg(x) FROM "a-b".c WHERE x > 1 AND time > ago(1h) GROUP BY 1 LIMIT 5`,
      'DELETE FROM "a-b".c\nWHERE x > 1 AND time > ago(1h)',
    ],
  ])('reuses the WHERE clause of %s', (sql, expected) => {
    const table = readTable(sql);
    expect(table && deletionOfAll(table)).toBe(expected);
  });

  test.each([
    'SELECT 1',
    'SHOW DATABASES',
    'SELECT * FROM a.b JOIN a.c USING (time)',
    'WITH x AS (SELECT * FROM a.b) SELECT * FROM x',
    'SELECT * FROM (SELECT * FROM a.b)',
    'SELECT * FROM a.b UNION SELECT * FROM a.c',
    'SELECT FROM',
  ])('finds no single table in %s', (sql) => {
    expect(readTable(sql)).toBeUndefined();
  });
});

describe('deletionOfMarked()', () => {
  test('identifies rows by time, dimensions and measure name', () => {
    expect(marked('SELECT * FROM a.b WHERE flow > 0', 0)).toBe(
      "DELETE FROM a.b\nWHERE pump = 'o''hara' AND measure_name = 'm' AND " +
        "time = TIMESTAMP '2026-01-31 09:30:00'",
    );
    expect(marked('SELECT pump, measure_name, time, flow FROM a.b', 0, 1, 2)).toBe(
      "DELETE FROM a.b\nWHERE (pump = 'o''hara' AND measure_name = 'm' AND time IN " +
        "(TIMESTAMP '2026-01-31 09:30:00', TIMESTAMP '2026-01-31 09:31:00'))" +
        " OR (pump IS NULL AND measure_name = 'm' AND " +
        "time = TIMESTAMP '2026-01-31 09:31:00')",
    );
  });

  test('keeps the WHERE clause if the result lacks a key column', () => {
    expect(marked("SELECT time, flow FROM a.b WHERE pump = 'x'", 0)).toBe(
      "DELETE FROM a.b\nWHERE (pump = 'x') AND (time = TIMESTAMP '2026-01-31 09:30:00')",
    );
  });

  test('cannot identify rows without the time column', () => {
    expect(marked('SELECT bin(time, 1h) AS time, flow FROM a.b', 0)).toBeUndefined();
    expect(marked('SELECT flow FROM a.b', 0)).toBeUndefined();
  });
});

test.each(['', ';', ' -- why', "; -- it's; over", ' RETURNING mutation_id;'])(
  'a DELETE that ends with "%s" returns its mutation id',
  (end) => {
    const sql = withMutationId(`DELETE FROM a.b WHERE c = ';'${end}`);
    expect(parseStatement(sql)).toMatchObject({ kind: 'delete', returnsId: true });
  },
);

test('a DELETE is undone by its id instead of its condition, unless it was permanent', () => {
  const sql = 'DELETE FROM a."b-c" WHERE time > ago(1h)';
  expect(undoStatement(sql, 'ID')).toBe(`UNDELETE FROM a."b-c" MUTATION 'ID'`);
  expect(undoStatement(`${sql} PERMANENTLY`, 'ID')).toBeUndefined();
});
