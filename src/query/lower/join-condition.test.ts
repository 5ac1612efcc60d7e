/** Joins of enough rows for DuckDB to choose its range join. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { lowered, openTestEngine } from '../../../test/support/sql/test-run.ts';
import { renderSql } from '../../base/text/sql-template.ts';
import { type Engine, readRows } from '../../engine/api.ts';

let engine: Engine;

beforeAll(async () => {
  engine = await openTestEngine();
});
afterAll(() => engine.close());

const CODES = Array.from({ length: 6000 }, (_, code) => code);

/** Returns DuckDB's SQL for a query of db.status, which has a row for each code. */
function engineSql(sql: string): string {
  const { template, scans } = lowered(sql);
  return renderSql(template, (id) => {
    const { columns } = scans.find(({ scan }) => scan === id)!;
    const list = columns.map(({ name }) => `range AS ${name}`);
    return `(SELECT ${list.join(', ')} FROM range(${CODES.length}))`;
  });
}

const ROWS = `(SELECT code, code + 2 AS till, code % 3 AS k, code % 5 AS j, code % 7 AS v FROM db.status)`;

type Test = (a: number, b: number) => boolean;
const FURTHER: readonly (readonly [string, Test])[] = [
  [
    'a.k <> b.j AND abs(a.v - b.k) > 2',
    (a, b) => a % 3 !== b % 5 && Math.abs((a % 7) - (b % 3)) > 2,
  ],
  ['a.k < b.j AND a.v > 2', (a, b) => a % 3 < b % 5 && a % 7 > 2],
  ['a.k IS DISTINCT FROM b.j AND b.v > 2', (a, b) => a % 3 !== b % 5 && b % 7 > 2],
  [
    'b.j BETWEEN a.k AND a.v AND a.j + b.v > 4',
    (a, b) => b % 5 >= a % 3 && b % 5 <= a % 7 && (a % 5) + (b % 7) > 4,
  ],
];

describe.each(FURTHER)('a join on a range and %s', (further, matches) => {
  const on = `b.code BETWEEN a.code AND a.till AND ${further}`;
  const pairs = CODES.flatMap((a) =>
    CODES.slice(a, a + 3).flatMap((b) => (matches(a, b) ? [[a, b] as const] : [])),
  );
  const unmatched = (side: 0 | 1) => {
    const matched = new Set(pairs.map((pair) => pair[side]));
    return BigInt(CODES.reduce((sum, code) => sum + (matched.has(code) ? 0 : code), 0));
  };

  test.each([
    ['LEFT', unmatched(0), null],
    ['RIGHT', null, unmatched(1)],
    ['FULL', unmatched(0), unmatched(1)],
  ])(
    'pads the rows without a match in a %s JOIN, and remains a range join',
    async (type, ...sums) => {
      const sql = engineSql(`SELECT count(a.code + b.code), sum(IF(b.code IS NULL, a.code)),
      sum(IF(a.code IS NULL, b.code)) FROM ${ROWS} a ${type} JOIN ${ROWS} b ON ${on}`);
      expect(await readRows(engine, sql)).toEqual([[BigInt(pairs.length), ...sums]]);
      expect(String(await readRows(engine, `EXPLAIN (FORMAT json) ${sql}`))).toContain('IE_JOIN');
    },
  );

  test.each([
    ['IS NULL', `LEFT JOIN ${ROWS} b ON ${on} WHERE b.code IS NULL`],
    ['NOT EXISTS', `WHERE NOT EXISTS (SELECT 1 FROM ${ROWS} b WHERE ${on})`],
  ])('finds the rows without a match by %s', async (_, rest) => {
    const sql = engineSql(`SELECT sum(a.code) FROM ${ROWS} a ${rest}`);
    expect(await readRows(engine, sql)).toEqual([[unmatched(0)]]);
  });
});
