import { expect, test } from 'vitest';
import { differencesOf } from './differences.ts';

const COLUMNS = [{ Name: 'x', Type: { ScalarType: 'DOUBLE' as const } }];

function result(...values: readonly string[]) {
  return { columns: COLUMNS, rows: values.map((ScalarValue) => ({ Data: [{ ScalarValue }] })) };
}

test('the last digits of a double and the order of rows are ignored', () => {
  const found = result('2.0', '0.3');
  expect(differencesOf('SELECT x', result('0.30000000000000004', '2.0'), found)).toEqual([]);
});

test('rows that only one side returns are reported', () => {
  expect(differencesOf('SELECT x', result('1.0', '1.0'), result('1.0', '3.0'))).toEqual([
    '1 rows are missing, such as ["1"]',
    '1 rows are extra, such as ["3"]',
  ]);
});

test('row order matters if the statement has ORDER BY', () => {
  const [a, b] = [result('1.0', '2.0'), result('2.0', '1.0')];
  expect(differencesOf('SELECT x FROM t ORDER BY x', a, b)).toEqual([
    'the rows are in a different order',
  ]);
  expect(differencesOf('SELECT x FROM (SELECT 1 ORDER BY 1)', a, b)).toEqual([]);
});

test('rows with equal sort keys may be in any order', () => {
  const columns = [...COLUMNS, { Name: 'host', Type: { ScalarType: 'VARCHAR' as const } }];
  const pairs = (...rows: readonly (readonly string[])[]) => ({
    columns,
    rows: rows.map((row) => ({ Data: row.map((ScalarValue) => ({ ScalarValue })) })),
  });
  const [a, b] = [pairs(['1.0', 'a'], ['1.0', 'b']), pairs(['1.0', 'b'], ['1.0', 'a'])];
  expect(differencesOf('SELECT * FROM t ORDER BY x DESC LIMIT 9', a, b)).toEqual([]);
  expect(differencesOf('SELECT * FROM t ORDER BY 1, t.host', a, b)).toHaveLength(1);
});

test('differing columns are reported by name and type', () => {
  const other = { columns: [{ Name: 'x', Type: { ScalarType: 'BIGINT' as const } }], rows: [] };
  const expected = ['the columns are x bigint instead of x double'];
  expect(differencesOf('SELECT x', result(), other)).toEqual(expected);
});
