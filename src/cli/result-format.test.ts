import { expect, test } from 'vitest';
import type { RowFormat } from './flags.ts';
import { resultText } from './result-format.ts';

const COLUMNS = [
  { name: 'host', type: 'varchar' },
  { name: 'load', type: 'double' },
];
const ROWS = [
  ['a|b\t"c"', '1.0E10'],
  [null, 'NaN'],
];

function written(format: RowFormat, rows = ROWS): string {
  const text = resultText(format, COLUMNS);
  return text.rows(rows.slice(0, 1)) + text.rows(rows.slice(1)) + text.end();
}

test('CSV and TSV keep every character', () => {
  expect(written('csv')).toBe('host,load\n"a|b\t""c""",1.0E10\n,NaN\n');
  expect(written('tsv')).toBe('host\tload\na|b\\t"c"\t1.0E10\n\\N\tNaN\n');
});

test('CSV and TSV do not escape formulas, because programs read them', () => {
  expect(written('csv', [['=1+1', '-Infinity']])).toBe('host,load\n=1+1,-Infinity\n');
  expect(written('tsv', [['=1+1', '-Infinity']])).toBe('host\tload\n=1+1\t-Infinity\n');
});

test('JSON and JSON Lines output is valid', () => {
  const objects = [
    { host: 'a|b\t"c"', load: 1e10 },
    { host: null, load: 'NaN' },
  ];
  expect(JSON.parse(written('json'))).toEqual(objects);
  expect(
    written('jsonl')
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line)),
  ).toEqual(objects);
  expect(JSON.parse(written('json', []))).toEqual([]);
});

test('Markdown escapes characters that would break the table, and right-aligns numbers', () => {
  const lines = written('markdown').split('\n');
  expect(lines.slice(0, 3)).toEqual([
    '| host | load |',
    '| --- | ---: |',
    '| a\\|b&#9;"c" | 1.0E10 |',
  ]);
});

test('a result without rows still names its columns', () => {
  expect(written('csv', [])).toBe('host,load\n');
});

test('a table shows the control characters of the data instead of sending them', () => {
  const text = written('table', [['\u001b[2Jgone\u009b', '1.0']]);
  expect(text).toContain('\\x1b[2Jgone\\x9b');
  expect(text).not.toContain('\u001b[2J');
});

test('JSON keeps both columns with the same name', () => {
  const heads = ['time', 'host', 'Time', 'time_2'].map((name) => ({ name, type: 'varchar' }));
  const text = (format: RowFormat) => {
    const result = resultText(format, heads);
    return result.rows([['a', 'b', 'c', 'd']]) + result.end();
  };
  const object = { time: 'a', host: 'b', Time_3: 'c', time_2: 'd' };
  expect(JSON.parse(text('json'))).toEqual([object]);
  expect(JSON.parse(text('jsonl'))).toEqual(object);
  expect(text('csv')).toBe('time,host,Time,time_2\na,b,c,d\n');
});

test('an empty string is an empty field in every row of a page', () => {
  const rows = ['a', 'b', 'c'].map((host) => [host, '']);
  expect(written('csv', rows)).toBe('host,load\na,\nb,\nc,\n');
  expect(written('tsv', rows)).toBe('host\tload\na\t\nb\t\nc\t\n');
});
