/**
 * Arrays as sets, weighted percentiles and combinations, against slow versions of the definitions.
 */

import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import { openTestEngine } from '../../../test/support/sql/test-run.ts';
import { type Engine, readRows, type VectorValue } from '../../engine/api.ts';

let engine: Engine;

beforeAll(async () => {
  engine = await openTestEngine();
});
afterAll(() => engine.close());

async function one(sql: string): Promise<VectorValue> {
  const rows = await readRows(engine, `SELECT ${sql}`);
  return rows[0]?.[0] ?? null;
}

const NULL = 'CAST(NULL AS VARCHAR)';
const items: fc.Arbitrary<string[]> = fc.array(
  fc.constantFrom("'a'", "'b'", "'1:a'", "''", NULL, "'💰'"),
  {
    maxLength: 8,
  },
);
const listText = (list: readonly string[]) => `CAST([${list.join(', ')}] AS VARCHAR[])`;
/** The same elements as rows and arrays, whose keys are made of several parts. */
const nestedText = (list: readonly string[]) =>
  `CAST([${list.map((item) => `{'a': [${item}, 'x'], 'b': 1}`).join(', ')}] AS STRUCT(a VARCHAR[], b INTEGER)[])`;

const positionsWhere = (list: readonly string[], keeps: (item: string, at: number) => boolean) =>
  list.flatMap((item, at) => (keeps(item, at) ? [BigInt(at + 1)] : []));

test('set functions keep first occurrences, in order, and NULL is a value', async () => {
  await fc.assert(
    fc.property(items, items, async (a, b) => {
      const first = (item: string, at: number) => a.indexOf(item) === at;
      const expected = {
        fn_distinct_positions: positionsWhere(a, first),
        fn_intersect_positions: positionsWhere(
          a,
          (item, at) => first(item, at) && b.includes(item),
        ),
        fn_except_positions: positionsWhere(a, (item, at) => first(item, at) && !b.includes(item)),
      };
      for (const [name, positions] of Object.entries(expected)) {
        for (const text of [listText, nestedText]) {
          const args = name === 'fn_distinct_positions' ? [text(a)] : [text(a), text(b)];
          expect(await one(`${name}(${args.join(', ')})`)).toEqual(positions);
        }
      }
      const groups = (await one(`fn_group_positions(${listText(a)})`)) as readonly bigint[][];
      expect(groups.flat().toSorted()).toEqual(positionsWhere(a, () => true).toSorted());
      for (const group of groups) {
        const members = new Set(group.map((position) => a[Number(position) - 1]));
        expect(members.size).toBe(1);
      }
    }),
    { numRuns: scaled(60) },
  );
});

test('a weighted percentile equals that of the values repeated by their weights', async () => {
  const weighted = fc.array(
    fc.record({ v: fc.integer({ min: -5, max: 5 }), w: fc.integer({ min: 1, max: 4 }) }),
    { minLength: 1, maxLength: 8 },
  );
  const percentile = fc.constantFrom(0, 0.1, 0.25, 0.5, 0.75, 1);
  await fc.assert(
    fc.property(weighted, percentile, async (points, p) => {
      const sorted = points.toSorted((a, b) => a.v - b.v);
      const written = sorted.flatMap(({ v, w }) => new Array<number>(w).fill(v));
      const rank = Math.min(Math.floor(p * written.length), written.length - 1);
      const list = `CAST([${sorted.map(({ v, w }) => `{'v': ${v}, 'w': ${w}}`).join()}] AS STRUCT(v BIGINT, w BIGINT)[])`;
      const expected = BigInt(written[rank] ?? 0);
      const found = one(`fn_weighted_percentile(${list}, [${p}::DOUBLE, 0], 0.5::DOUBLE)`);
      expect(await found).toEqual([expected, BigInt(written[0] ?? 0)]);
    }),
    { numRuns: scaled(100) },
  );
});

test('combinations are ordered by their last element first', async () => {
  expect(await one('fn_combinations(CAST(4 AS BIGINT), CAST(2 AS BIGINT))')).toEqual(
    [
      [1, 2],
      [1, 3],
      [2, 3],
      [1, 4],
      [2, 4],
      [3, 4],
    ].map((choice) => choice.map(BigInt)),
  );
  expect(await one('fn_combinations(CAST(2 AS BIGINT), CAST(0 AS BIGINT))')).toEqual([[]]);
  expect(await one('fn_combinations(CAST(2 AS BIGINT), CAST(3 AS BIGINT))')).toEqual([]);
  await expect(one('fn_combinations(CAST(9 AS BIGINT), CAST(6 AS BIGINT))')).rejects.toThrow(
    'combination size must not exceed 5',
  );
});
