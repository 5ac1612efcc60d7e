/** Tests ASOF JOIN, with pruned scans, against a nested loop and hand-computed results. */

import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { listsOf, runPruned } from '../../../test/support/sql/pruned-run.ts';
import { lowered, openTestEngine } from '../../../test/support/sql/test-run.ts';
import type { Engine } from '../../engine/api.ts';

let engine: Engine;
beforeAll(async () => {
  engine = await openTestEngine();
});
afterAll(() => engine.close());

type Row = { readonly host: string | null; readonly time: bigint; readonly code: bigint | null };
type Pair = readonly [left: Row, right: Row | undefined];

const rows = fc.uniqueArray(
  fc.record({
    host: fc.constantFrom('a', 'a', 'b', null),
    time: fc.bigInt(0n, 11n),
    code: fc.constantFrom(0n, 1n, 2n, null),
  }),
  { selector: ({ time }) => time, maxLength: 9, size: 'max' },
);

const COMPARE = {
  '>=': (a: bigint, b: bigint) => a >= b,
  '>': (a: bigint, b: bigint) => a > b,
  '<=': (a: bigint, b: bigint) => a <= b,
  '<': (a: bigint, b: bigint) => a < b,
};
const SWAPPED = { '>=': '<=', '>': '<', '<=': '>=', '<': '>' };

const CONDITIONS: readonly (readonly [string, (pair: Pair) => boolean])[] = [
  ["l.host = 'a'", ([l]) => l.host === 'a'],
  ["r.host = 'a'", ([, r]) => r?.host === 'a'],
  ['l.time >= from_nanoseconds(5)', ([l]) => l.time >= 5n],
  ['l.time <= from_nanoseconds(7)', ([l]) => l.time <= 7n],
  ['r.time >= from_nanoseconds(4)', ([, r]) => r !== undefined && r.time >= 4n],
  ['r.time < from_nanoseconds(6)', ([, r]) => r !== undefined && r.time < 6n],
  ['r.code = 1', ([, r]) => r?.code === 1n],
  ['r.code IS NULL', ([, r]) => (r?.code ?? null) === null],
  ['l.code = r.code', ([l, r]) => l.code !== null && l.code === r?.code],
  ['l.host = r.host', ([l, r]) => l.host !== null && l.host === r?.host],
  ['l.time = r.time', ([l, r]) => l.time === r?.time],
  ['l.time > r.time + 1ns', ([l, r]) => r !== undefined && l.time > r.time + 1n],
  ['r.code IN (SELECT 2)', ([, r]) => r?.code === 2n],
];

const statement = fc.record({
  operator: fc.constantFrom('>=' as const, '>' as const, '<=' as const, '<' as const),
  isLeft: fc.boolean(),
  keys: fc.shuffledSubarray(['host' as const, 'code' as const]),
  isSwapped: fc.boolean(),
  isFiltered: fc.boolean(),
  shift: fc.constantFrom(0n, 0n, 2n),
  conditions: fc.subarray([...CONDITIONS], { maxLength: 2 }),
  limit: fc.constantFrom(2, 100),
});

test('each left row is joined with the nearest right row, whatever WHERE says', async () => {
  await fc.assert(
    fc.property(rows, rows, statement, async (left, right, options) => {
      const { operator, isLeft, keys, isSwapped, isFiltered, shift, conditions, limit } = options;
      const time = shift === 0n ? 'l.time' : `l.time - ${shift}ns`;
      const inequality = isSwapped
        ? `r.time ${SWAPPED[operator]} ${time}`
        : `${time} ${operator} r.time`;
      const sql = `SELECT l.time, r.time, r.code
        FROM (SELECT host, time, measure_value::bigint AS code FROM db.cpu) l
        ASOF ${isLeft ? 'LEFT' : ''} JOIN (SELECT * FROM db.status ${isFiltered ? 'WHERE code > 0' : ''}) r
        ON ${inequality} ${keys.map((key) => `AND r.${key} = l.${key}`).join(' ')}
        WHERE ${['true', ...conditions.map(([text]) => text)].join(' AND ')}
        ORDER BY r.time DESC, l.time LIMIT ${limit}`;
      const expected = left
        .map((l): Pair => {
          const candidates = right
            .filter((r) => !isFiltered || (r.code ?? 0n) > 0n)
            .filter((r) => keys.every((key) => l[key] !== null && l[key] === r[key]))
            .filter((r) => COMPARE[operator](l.time - shift, r.time))
            .toSorted((a, b) => Number(a.time - b.time));
          return [l, candidates.at(operator.startsWith('>') ? -1 : 0)];
        })
        .filter((pair) => (isLeft || pair[1]) && conditions.every(([, holds]) => holds(pair)))
        .toSorted(([a, x], [b, y]) =>
          Number((y?.time ?? -1n) - (x?.time ?? -1n) || a.time - b.time),
        )
        .slice(0, limit)
        .map(([l, r]) => [l.time, r?.time ?? null, r?.code ?? null]);
      const cpu = left.map((row) => ({ ...row, 'measure_value::bigint': row.code }));
      expect(await runPruned(engine, sql, { cpu, status: right }), sql).toEqual(expected);
    }),
    { numRuns: 200 },
  );
});

const TABLES =
  "WITH a (k, t) AS (VALUES ('x', 1), ('x', 5)), b (k, t, v) AS (VALUES ('x', 1, 10), ('x', 4, 40))";
const run = (select: string) => runPruned(engine, `${TABLES} ${select}`, {});

test.each<[string, unknown[]]>([
  ['SELECT v FROM a l ASOF JOIN b USING (k, t) ORDER BY t', [10, 40]],
  ['SELECT t FROM a l ASOF INNER JOIN b USING (t) ORDER BY t', [1, 5]],
  ['SELECT v FROM a l ASOF LEFT OUTER JOIN b ON l.t < b.t ORDER BY l.t', [40, null]],
  ['SELECT c.v FROM a l ASOF JOIN b ON l.t >= b.t ASOF JOIN b c ON b.t > c.t', [10]],
  ['SELECT v FROM a x JOIN (a l ASOF JOIN b ON l.t >= b.t) ON x.t = b.t', [10]],
  ['SELECT v FROM a l ASOF JOIN b ON l.t - (SELECT 2) >= b.t', [10]],
  ['SELECT v FROM a l ASOF JOIN b ON l.t - 1.5 >= b.t', [10]],
  ['SELECT (SELECT max(v) FROM a l ASOF JOIN b ON l.t >= b.t) - t FROM a ORDER BY t', [39, 35]],
  [
    'SELECT (SELECT max(v) FROM (SELECT v FROM a l ASOF JOIN b ON l.t >= b.t) WHERE v < o.t * 8) FROM a o ORDER BY t',
    [null, 10],
  ],
  // Tied rows give one match, and NULL and NaN give none.
  ['SELECT count(*) FROM a l ASOF JOIN (VALUES 1, 1, 1) r (t) ON l.t >= r.t', [2n]],
  [
    'SELECT y FROM (VALUES 1.0, NULL, nan(), infinity()) l (x) ASOF LEFT JOIN (VALUES 0.5, NULL, nan(), infinity()) r (y) ON x <= y ORDER BY x',
    [Infinity, Infinity, null, null],
  ],
  [
    `SELECT y FROM (VALUES (0.0, 1), (0.0, NULL), (nan(), 1)) l (a, x)
      ASOF LEFT JOIN (VALUES (-0.0, 0), (0.0, NULL), (nan(), 0)) r (b, y) ON a = b AND x >= y ORDER BY y`,
    [0, null, null],
  ],
  ['SELECT v FROM a l ASOF LEFT JOIN (SELECT NULL AS t, 1 AS v) r ON l.t >= r.t', [null, null]],
  // Directly after a table, the word is an alias only if the statement uses it as one.
  ['SELECT v FROM a ASOF JOIN b ON a.t >= b.t ORDER BY a.t', [10, 40]],
  ['SELECT v FROM a ASOF LEFT JOIN b ON a.k = b.k AND a.t > b.t ORDER BY a.t', [null, 40]],
  ['SELECT v FROM a asof JOIN b ON asof.t >= b.t ORDER BY v', [10, 10, 40]],
  ['SELECT v FROM a asof JOIN b USING (k, t) ORDER BY v', [10, 40]],
  ['SELECT v FROM a AS asof JOIN b USING (k, t)', [10]],
  ['SELECT v FROM a asof ASOF JOIN b ON asof.t >= b.t ORDER BY v', [10, 40]],
])('%s', async (select, expected) => {
  expect((await run(select)).flat()).toEqual(expected);
});

test.each([
  ['a l ASOF JOIN b ON l.k = b.k', 'exactly one inequality'],
  ['a l ASOF JOIN b ON l.t >= b.t AND l.t < b.v', 'but the condition has 2'],
  ['a l ASOF JOIN b ON l.t >= b.t AND b.v = 1', 'must compare the left side with the right side'],
  ['a l ASOF JOIN b ON l.t >= b.t OR l.k = b.k', 'must compare the left side with the right side'],
  ['a l ASOF JOIN b ON l.t <> b.t', 'must compare the left side with the right side'],
  ['a l ASOF JOIN b ON l.t + b.v > b.t', 'must compare the left side with the right side'],
  ['a l ASOF JOIN b ON ARRAY[l.t] > ARRAY[b.t]', 'cannot compare values of type array'],
  ['a l ASOF RIGHT JOIN b ON l.t >= b.t', 'syntax is invalid'],
  ['a l ASOF JOIN LATERAL (SELECT l.t) r ON l.t >= r.t', 'cannot be used with UNNEST or LATERAL'],
  ['a AS asof JOIN b ON a.t >= b.t', "Column 'a.t' does not exist"],
  ['a o WHERE EXISTS (SELECT 1 FROM a l ASOF JOIN b ON l.t + o.t >= b.t)', 'enclosing query'],
])('%s is rejected', (from, message) => {
  expect(() => lowered(`${TABLES} SELECT 1 FROM ${from}`)).toThrow(message);
});

test('the right side is pruned only by keys and by the end of the left range', () => {
  const { scans } = lowered(`SELECT code FROM db.cpu l ASOF JOIN db.status r USING (host, time)
    WHERE host = 'a' AND r.measure_name = 's' AND time >= from_nanoseconds(5) AND time < from_nanoseconds(9)`);
  expect(scans.map(listsOf)).toEqual([{ host: ['a'] }, { host: ['a'] }]);
  expect(scans.map(({ pruning }) => pruning.time)).toEqual([
    { from: 5n, until: 9n },
    { until: 9n },
  ]);
});

test('a join of many rows with NULL keys agrees with a window', async () => {
  const select = `, n AS (
      SELECT x * 300 + y AS t, nullif(CAST(y % 7 AS varchar), '3') AS g, nullif(x % 5, 0) AS h
      FROM UNNEST(sequence(0, 299)) xs (x), UNNEST(sequence(0, 299)) ys (y))
    SELECT count(r.t), count_if(r.t IS DISTINCT FROM l.earlier)
    FROM (
      SELECT *, if(g <> '' AND h > 0, lag(t) OVER (PARTITION BY g, h ORDER BY t)) AS earlier
      FROM n) l
    ASOF LEFT JOIN n r ON l.g = r.g AND l.h = r.h AND l.t > r.t`;
  // 240 values of x and 257 of y have keys, and 24 rows are the first of their partition.
  expect(await run(select)).toEqual([[240n * 257n - 24n, 0n]]);
});
