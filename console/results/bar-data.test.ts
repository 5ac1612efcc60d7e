import { expect, test } from 'vitest';
import { barsOf } from './bar-data.ts';
import { ResultRows } from './rows.ts';

function result(types: readonly string[], rows: readonly (readonly string[])[]): ResultRows {
  const result = new ResultRows();
  result.append({
    QueryId: 'Q',
    ColumnInfo: types.map((ScalarType, at) => ({ Name: `c${at}`, Type: { ScalarType } })),
    Rows: rows.map((row) => ({ Data: row.map((ScalarValue) => ({ ScalarValue })) })),
  });
  return result;
}

test('groups become bars, labelled by their string or integer keys', () => {
  const groups = result(
    ['VARCHAR', 'DOUBLE'],
    [
      ['east', '1.5'],
      ['west', '2.5'],
    ],
  );
  expect(barsOf(groups)).toEqual({
    names: ['c1'],
    bars: [
      { label: 'east', values: [1.5] },
      { label: 'west', values: [2.5] },
    ],
    more: 0,
  });
  const hours = result(
    ['BIGINT', 'BIGINT'],
    [
      ['8', '100'],
      ['9', '50'],
    ],
  );
  expect(barsOf(hours)?.bars.map(({ label }) => label)).toEqual(['8', '9']);
});

test('only the largest groups are charted, and ungrouped rows are not', () => {
  const many = Array.from({ length: 100 }, (_, at) => [`g${at}`, String(at)]);
  expect(barsOf(result(['VARCHAR', 'BIGINT'], many))).toMatchObject({ more: 70 });
  const rows = result(
    ['VARCHAR', 'BIGINT'],
    [
      ['a', '1'],
      ['a', '2'],
    ],
  );
  expect(barsOf(rows)).toBeUndefined();
  const times = result(
    ['TIMESTAMP', 'VARCHAR', 'BIGINT'],
    [
      ['t', 'a', '1'],
      ['u', 'b', '2'],
    ],
  );
  expect(barsOf(times)).toBeUndefined();
});
