/** Tests GROUP BY with aliases and with FILL against a model and hand-computed results. */
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runPruned } from '../../../test/support/sql/pruned-run.ts';
import { openTestEngine } from '../../../test/support/sql/test-run.ts';
import type { Engine } from '../../engine/api.ts';

let engine: Engine;
beforeAll(async () => {
  engine = await openTestEngine();
});
afterAll(() => engine.close());

const WIDTH = 4;

const rows = fc.array(
  fc.record({
    host: fc.constantFrom('a', 'b', null),
    time: fc.integer({ min: -8, max: 30 }),
    value: fc.option(fc.integer({ min: -9, max: 9 }), { freq: 4 }),
  }),
  { maxLength: 8 },
);

const bound = fc.option(
  fc.record({ time: fc.integer({ min: -12, max: 34 }), isStrict: fc.boolean() }),
  { freq: 3 },
);

const statement = fc.record({
  method: fc.constantFrom('PREVIOUS', 'LINEAR', 'NULL', '-1'),
  isKeyed: fc.boolean(),
  from: bound,
  to: bound,
  /** A condition of an outer query, which must not change the filled values. */
  outer: fc.constantFrom('true', "host = 'a'", 't >= from_nanoseconds(12)'),
});

function filledSeries(values: readonly (number | null)[], method: string): (number | null)[] {
  return values.map((value, at) => {
    if (value !== null || method === 'NULL') return value;
    const before = values.findLastIndex((each, index) => index < at && each !== null);
    const after = values.findIndex((each, index) => index > at && each !== null);
    const [a = null, b = null] = [values[before], values[after]];
    if (method === 'PREVIOUS') return a;
    if (method !== 'LINEAR') return Number(method);
    return a === null || b === null ? null : a + (b - a) * ((at - before) / (after - before));
  });
}

test('every series has every bin of the range, with the values of the method', async () => {
  await fc.assert(
    fc.property(rows, statement, async (all, { method, isKeyed, from, to, outer }) => {
      const conditions = [
        from ? `time ${from.isStrict ? '>' : '>='} from_nanoseconds(${from.time})` : 'true',
        to ? `from_nanoseconds(${to.time}) ${to.isStrict ? '>' : '>='} time` : 'true',
      ];
      const sql = `SELECT * FROM (
        SELECT ${isKeyed ? 'host' : "'a' AS host"}, bin(time, ${WIDTH}ns) AS t, sum(measure_value::double)
        FROM db.cpu WHERE ${conditions.join(' AND ')} GROUP BY t ${isKeyed ? ', host' : ''} FILL (${method})
      ) WHERE ${outer} ORDER BY host, t`;
      const low = from ? from.time + Number(from.isStrict) : undefined;
      const high = to ? to.time - Number(to.isStrict) : undefined;
      const kept = all.filter(({ time }) => time >= (low ?? time) && time <= (high ?? time));
      const times = kept.map(({ time }) => time);
      const [first, last] = [low ?? Math.min(...times), high ?? Math.max(...times)];
      const bins: number[] = [];
      for (let t = Math.floor(first / WIDTH) * WIDTH; first <= last && t <= last; t += WIDTH)
        bins.push(t);
      const hosts = isKeyed
        ? ['a', 'b', null].filter((host) => kept.some((row) => row.host === host))
        : ['a'];
      const expected = hosts.flatMap((host) => {
        const sums = bins.map((t) => {
          const values = kept
            .filter(
              (row) => (!isKeyed || row.host === host) && row.time >= t && row.time < t + WIDTH,
            )
            .flatMap(({ value }) => value ?? []);
          return values.length === 0 ? null : values.reduce((a, b) => a + b);
        });
        return filledSeries(sums, method)
          .map((value, at) => [host, BigInt(bins[at]!), value] as const)
          .filter(([, t]) =>
            outer.startsWith('t ') ? t >= 12n : outer === 'true' || host === 'a',
          );
      });
      const cpu = all.map(({ host, time, value }) => ({
        host,
        time: BigInt(time),
        'measure_value::double': value,
      }));
      expect(await runPruned(engine, sql, { cpu }), sql).toEqual(expected);
    }),
    { numRuns: 100 },
  );
});

const POINTS = `WITH p AS (SELECT from_nanoseconds(n) AS time, k, v
  FROM (VALUES (0, 'x', 10), (3, 'x', 20), (3, 'x', 21)) t (n, k, v))`;
const run = async (select: string) => (await runPruned(engine, `${POINTS} ${select}`, {})).flat();
const BINS = 'FROM p GROUP BY bin(time, 1ns)';
const IN_ORDER = 'ORDER BY bin(time, 1ns)';

test.each<[string, unknown[]]>([
  ['SELECT v / 10 AS Tens, count(*) FROM p GROUP BY tens ORDER BY 1', [1, 1n, 2, 2n]],
  ['SELECT v / 10 AS tens FROM p GROUP BY ROLLUP (tens) ORDER BY 1', [1, 2, null]],
  // A column takes precedence over an alias, even if it belongs to an enclosing query.
  ['SELECT v / 10 AS v FROM p GROUP BY v ORDER BY 1', [1, 2, 2]],
  ['SELECT (SELECT count(*) AS o FROM p GROUP BY o) FROM (VALUES 1) t (o)', [3n]],
  [`SELECT min(v) ${BINS} FILL (LINEAR) ${IN_ORDER}`, [10, 13, 17, 20]],
  [
    `SELECT count(*), max(k) ${BINS} FILL (0, PREVIOUS) ${IN_ORDER}`,
    [1n, 'x', 0n, 'x', 0n, 'x', 2n, 'x'],
  ],
  [`SELECT min(v) + 1 ${BINS} FILL (0) HAVING min(v) < 15 ${IN_ORDER}`, [11, 1, 1]],
  [
    `SELECT sum(min(v)) OVER (${IN_ORDER}) ${BINS} FILL (PREVIOUS) ORDER BY 1`,
    [10n, 20n, 30n, 50n],
  ],
  ['SELECT bin(time, 1ns) AS t FROM p GROUP BY t, 1 FILL (NULL) ORDER BY t DESC LIMIT 2', [3n, 2n]],
  ['SELECT v AS fill FROM p fill GROUP BY fill ORDER BY fill', [10, 20, 21]],
  [
    `SELECT count(*) FROM p WHERE time BETWEEN from_nanoseconds(1) AND from_nanoseconds(9) AND time < from_nanoseconds(5) GROUP BY bin(time, 1ns) FILL (0) ${IN_ORDER}`,
    [0n, 0n, 2n, 0n],
  ],
  [
    'SELECT max(nullif(v, 21)) FROM p GROUP BY bin(if(v < 21, time), 3ns) FILL (PREVIOUS) ORDER BY 1',
    [10, 20, null],
  ],
  [
    `SELECT (SELECT count(*) FROM (SELECT min(v) AS m ${BINS} FILL (PREVIOUS)) WHERE m = o.v) FROM p o ORDER BY v`,
    [3n, 1n, 0n],
  ],
])('%s', async (select, expected) => {
  expect(await run(select)).toEqual(expected);
});

test.each([
  [
    "1d, 'Europe/Berlin'",
    '2026-03-28 12:00',
    '2026-03-30 12:00',
    ['03-27 23', '03-28 23', '03-29 22'],
  ],
  [
    "1h, 'Europe/Berlin'",
    '2026-10-25 00:00',
    '2026-10-25 02:00',
    ['10-25 00', '10-25 01', '10-25 02'],
  ],
  [
    "INTERVAL '1' MONTH",
    '2026-01-31 00:00',
    '2026-03-01 00:00',
    ['01-01 00', '02-01 00', '03-01 00'],
  ],
  [
    "7d, TIMESTAMP '2024-01-01 00:00'",
    '2026-03-01 00:00',
    '2026-03-02 00:00',
    ['02-23 00', '03-02 00'],
  ],
])('FILL lists the bins of bin(time, %s)', async (grid, from, to, expected) => {
  const select = `SELECT date_format(bin(time, ${grid}), '%m-%d %H') FROM p
    WHERE time BETWEEN '${from}' AND '${to}' GROUP BY bin(time, ${grid}) FILL (NULL) ORDER BY 1`;
  expect(await run(select)).toEqual(expected);
});

const upTo = (nanos: number) => `time BETWEEN from_nanoseconds(0) AND from_nanoseconds(${nanos})`;

test('FILL produces as many bins as its limit allows', async () => {
  const filled = `SELECT min(v) AS m FROM p WHERE ${upTo(99_999)} GROUP BY bin(time, 1ns) FILL (PREVIOUS)`;
  expect(await run(`SELECT count(m) FROM (${filled})`)).toEqual([100_000n]);
});

test.each([
  ['SELECT count(*) AS n FROM p GROUP BY n', 'GROUP BY clause cannot contain aggregations'],
  ['SELECT v AS x, k AS x FROM p GROUP BY x', "Column 'x' is ambiguous"],
  ['SELECT v AS x FROM p GROUP BY x + 1', "Column 'x' does not exist"],
  ['SELECT k FROM p GROUP BY k FILL (0)', 'exactly one GROUP BY key that is a call of bin()'],
  [`SELECT 1 ${BINS}, bin(time, 2ns) FILL (0)`, 'exactly one GROUP BY key'],
  [`SELECT 1 ${BINS}, ROLLUP (k) FILL (0)`, 'cannot be used with grouping sets'],
  ['SELECT 1 FROM p GROUP BY bin(time, 1h, k) FILL (0)', 'requires a constant width'],
  [`SELECT max(k) ${BINS} FILL (LINEAR)`, 'requires numbers'],
  [`SELECT count(*) ${BINS} FILL (0.5)`, 'type double for an aggregate of type bigint'],
  [`SELECT count(*) ${BINS} FILL (prev)`, 'FILL takes PREVIOUS, LINEAR, NULL or a constant'],
  [`SELECT count(*) ${BINS} FILL (v + 1)`, 'FILL takes PREVIOUS, LINEAR, NULL or a constant'],
  [`SELECT count(*) ${BINS} FILL (0, 1)`, 'FILL has 2 methods'],
  [`SELECT (SELECT k) ${BINS}, k FILL (0)`, 'A sub-query cannot refer to the keys'],
  [`SELECT (SELECT min(v) + o ${BINS}, o FILL (0)) FROM (VALUES 1) t (o)`, 'enclosing query'],
  [
    `SELECT 1 FROM p WHERE ${upTo(100_000)} GROUP BY bin(time, 1ns) FILL (0)`,
    'more than 100000 bins',
  ],
  [`SELECT 1 FROM p WHERE ${upTo(9e15)} GROUP BY bin(time, 1ns) FILL (0)`, 'more than 100000 bins'],
  [
    `SELECT 1 FROM p, UNNEST(sequence(1, 501)) u (s) WHERE ${upTo(9999)} GROUP BY s, bin(time, 1ns) FILL (0)`,
    'more than 5000000 rows, and the query has 501 series',
  ],
])('%s is rejected', async (select, message) => {
  await expect(run(select)).rejects.toThrow(message);
});
