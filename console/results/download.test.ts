import { expect, test } from 'vitest';
import { textOfRows } from './download.ts';
import { ResultRows } from './rows.ts';

const ALL = { from: 0, until: 10 };

function sample(): ResultRows {
  const rows = new ResultRows();
  const types = ['VARCHAR', 'DOUBLE', 'BOOLEAN'];
  rows.append({
    QueryId: 'Q',
    ColumnInfo: types.map((ScalarType, at) => ({ Name: `c${at}`, Type: { ScalarType } })),
    Rows: [
      { Data: [{ ScalarValue: 'a|b "c"\nd' }, { ScalarValue: '1.0E10' }, { ScalarValue: 'true' }] },
      { Data: [{ NullValue: true }, { ScalarValue: 'NaN' }, { NullValue: true }] },
    ],
  });
  return rows;
}

test('CSV quotes fields only when necessary, and writes NULL as an empty field', () => {
  const text = textOfRows(sample(), 'csv', ALL);
  expect(text).toBe('c0,c1,c2\n"a|b ""c""\nd",1.0E10,true\n,NaN,\n');
});

test('each line of JSON Lines is valid JSON', () => {
  const [first = '', second = ''] = textOfRows(sample(), 'jsonl', ALL).trimEnd().split('\n');
  expect(JSON.parse(first)).toEqual({ c0: 'a|b "c"\nd', c1: 1e10, c2: true });
  expect(JSON.parse(second)).toEqual({ c0: null, c1: 'NaN', c2: null });
});

test('Markdown escapes characters that would break the table', () => {
  const lines = textOfRows(sample(), 'markdown', ALL).trimEnd().split('\n');
  expect(lines).toHaveLength(4);
  expect(lines[2]).toBe('| a\\|b "c"<br>d | 1.0E10 | true |');
});

test('JSON Lines keeps both columns with the same name', () => {
  const rows = new ResultRows();
  rows.append({
    QueryId: 'Q',
    ColumnInfo: ['1', '2'].map(() => ({ Name: 'host', Type: { ScalarType: 'VARCHAR' } })),
    Rows: [{ Data: [{ ScalarValue: 'a' }, { ScalarValue: 'b' }] }],
  });
  expect(JSON.parse(textOfRows(rows, 'jsonl', ALL))).toEqual({ host: 'a', host_2: 'b' });
  expect(textOfRows(rows, 'csv', ALL)).toBe('host,host\na,b\n');
});
