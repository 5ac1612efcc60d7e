import { expect, test } from 'vitest';
import { planFacts } from './plan-facts.ts';

const LINES = [
  'Project [host]',
  '  Scan 1 "lab"."runs" [host]',
  '',
  'Scan 1: 3 of 10 tiles, 7 pruned; 4 of 9 objects, 5 pruned; 20 hot series, 2000001 rows, ' +
    '5 bytes; nothing to prune by',
  '',
  'Time: parse 0.40 ms, analyse 0.82 ms, first page 149.14 ms, all 200.14 ms',
  'Result: 1160 rows in 2 pages, 131963 bytes',
];

test('timings, tiles and objects are parsed from the plan', () => {
  const { tree, steps, scans } = planFacts(LINES);
  expect(tree).toEqual(LINES.slice(0, 2));
  expect(steps).toEqual([
    { name: 'parse', ms: 0.4 },
    { name: 'analyse', ms: 0.82 },
    { name: 'first page', ms: 149.14 },
    { name: 'later pages', ms: 51 },
  ]);
  expect(scans).toMatchObject([
    { name: 'Scan 1', tiles: { read: 3, all: 10 }, objects: { read: 4, all: 9 }, rows: 2_000_001 },
  ]);
});

test('a scan without a time predicate gets advice to add one', () => {
  expect(planFacts(LINES).advice).toEqual([expect.stringContaining('ago(1d)')]);
  const limited = LINES.map((line) =>
    line.replace('nothing to prune by', "pruned by time >= '2026'"),
  );
  expect(planFacts(limited).advice).toEqual([]);
});

test('the operators are parsed with their depth and their figures', () => {
  const operators = [
    'Operators:',
    '  sql  (3 rows, 90 bytes, 1.25 ms)',
    '    parquet scan 1: 2 files  (at most 500 rows, 4000 bytes)',
  ];
  expect(planFacts(LINES.toSpliced(3, 0, ...operators, '')).operators).toMatchObject([
    { depth: 0, name: 'sql', rows: 3, bytes: 90, ms: 1.25 },
    { depth: 1, name: 'parquet scan 1: 2 files', rows: 500, bytes: 4000, ms: undefined },
  ]);
});
