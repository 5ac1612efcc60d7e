import { expect, test } from 'vitest';
import { renderTable, TableText } from './render.ts';

const HEADS = [
  { name: 'host', type: 'varchar' },
  { name: 'time', type: 'timestamp' },
  { name: 'cpu', type: 'double' },
];
const TIME = '2026-01-31 09:30:00.000000000';
const LONG = 'a host with a name that is longer than most others';

const longest = (text: string) => Math.max(...text.split('\n').map(({ length }) => length));

test('a table has its natural width in a wide terminal', () => {
  const wide = renderTable(HEADS, [[LONG, TIME, '1.5']], 120);
  expect(wide).toContain(`│ ${LONG} │ ${TIME} │`);
  expect(renderTable(HEADS, [[LONG, TIME, '1.5']])).toBe(wide);
});

test('long strings wrap in a narrow terminal, but times and numbers do not', () => {
  const text = renderTable(HEADS, [[LONG, TIME, '1.5']], 70);
  expect(longest(text)).toBeLessThanOrEqual(70);
  expect(text).toContain(` │ ${TIME} │ `);
  const lines = [...text.matchAll(/^│ (.*?) *│/gm)].map(([, part]) => part).slice(2);
  expect(lines.join('').replaceAll(' ', '')).toBe(LONG.replaceAll(' ', ''));
});

test('rows are printed vertically if their columns do not fit', () => {
  const rows = [
    ['a', TIME, '1.5'],
    ['b', null, '2.5'],
  ];
  expect(renderTable(HEADS, rows, 40).trimEnd().split('\n')).toEqual([
    'row 1',
    '  host  a',
    `  time  ${TIME}`,
    '  cpu   1.5',
    'row 2',
    '  host  b',
    '  time  NULL',
    '  cpu   2.5',
  ]);
  expect(renderTable(HEADS, [], 40)).toContain('host');
});

test('the header is repeated for later rows only if a column gets wider', () => {
  const table = new TableText([
    { name: 'at', type: '' },
    { name: 'n', type: 'bigint' },
  ]);
  const text =
    table.rows([['a', '10']]) + table.rows([['b', null]]) + table.rows([['日本語', '1']]);
  expect((text + table.end()).trimEnd().split('\n')).toEqual([
    '┌────┬────────┐',
    '│ at │      n │',
    '│    │ bigint │',
    '├────┼────────┤',
    '│ a  │     10 │',
    '│ b  │   NULL │',
    '└────┴────────┘',
    '┌────────┬────────┐',
    '│ at     │      n │',
    '│        │ bigint │',
    '├────────┼────────┤',
    '│ 日本語 │      1 │',
    '└────────┴────────┘',
  ]);
});
