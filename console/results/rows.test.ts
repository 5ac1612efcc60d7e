import { expect, test } from 'vitest';
import type { Datum } from '../server/query.ts';
import { ResultRows } from './rows.ts';

const NULL: Datum = { NullValue: true };

function rowsOf(type: string, values: readonly (string | null)[]): ResultRows {
  const rows = new ResultRows();
  rows.append({
    QueryId: 'Q',
    ColumnInfo: [{ Name: 'x', Type: { ScalarType: type } }],
    Rows: values.map((text) => ({ Data: [text === null ? NULL : { ScalarValue: text }] })),
  });
  return rows;
}

function sorted(rows: ResultRows, isDescending: boolean): readonly (string | null)[] {
  return Array.from(rows.order(0, isDescending), (row) => rows.text(row, 0));
}

test('numbers sort numerically and strings lexically, with NULL last', () => {
  const numbers = rowsOf('DOUBLE', ['10.0', null, '9.0', '1.0E1']);
  expect(sorted(numbers, false)).toEqual(['9.0', '10.0', '1.0E1', null]);
  expect(sorted(numbers, true)).toEqual(['10.0', '1.0E1', '9.0', null]);
  expect(sorted(rowsOf('VARCHAR', ['b', null, 'a']), false)).toEqual(['a', 'b', null]);
});

test('integers are sorted exactly', () => {
  const rows = rowsOf('BIGINT', ['9007199254740993', '-5', null, '9007199254740992']);
  expect(sorted(rows, false)).toEqual(['-5', '9007199254740992', '9007199254740993', null]);
});

test('a time keeps all of its digits', () => {
  const time = '2026-01-31 09:30:00.123456789';
  expect(rowsOf('TIMESTAMP', [time]).text(0, 0)).toBe(time);
});

test('nested values are formatted in SQL notation', () => {
  const rows = new ResultRows();
  const info = { Type: { ScalarType: 'BIGINT' } };
  const point = { Time: '2026-01-31 09:30:00.000000000', Value: NULL };
  rows.append({
    QueryId: 'Q',
    ColumnInfo: [
      { Name: 'a', Type: { ArrayColumnInfo: info } },
      { Name: 's', Type: { TimeSeriesMeasureValueColumnInfo: info } },
    ],
    Rows: [{ Data: [{ ArrayValue: [{ ScalarValue: '1' }, NULL] }, { TimeSeriesValue: [point] }] }],
  });
  expect(rows.columns.map(({ type }) => type)).toEqual(['array(bigint)', 'timeseries(bigint)']);
  expect([rows.text(0, 0), rows.text(0, 1)]).toEqual([
    '[1, NULL]',
    '[{time: 2026-01-31 09:30:00.000000000, value: NULL}]',
  ]);
});
