/**
 * Small random tables, and statements that a kernel has to compute. Unlike the grammar of the
 * differential test, they have late rows, several layouts and extreme values in few rows.
 */
import * as fc from 'fast-check';
import { assertDefined } from '../../../src/base/assert.ts';
import { type Expectation, expectReferenceResult, KERNEL } from '../../differential/compare.ts';
import type { Database, Executor } from '../../differential/database.ts';
import { START_MS } from '../components/new-catalog.ts';

// --- rows ---

const MEASURES = [
  ['d', 'DOUBLE', fc.constantFrom('0.5', '-1.25', '0', '-0.0', '3.75', '100.125', '2', '1e6')],
  ['b', 'BIGINT', fc.constantFrom('0', '-1', '7', '4294967296', '-4294967297', '12')],
  ['big', 'BIGINT', fc.constantFrom('9223372036854775807', '-9223372036854775808', '1')],
  ['o', 'BOOLEAN', fc.constantFrom('true', 'false')],
  ['v', 'VARCHAR', fc.constantFrom('x', 'y', 'grün', ' ')],
  ['ts', 'TIMESTAMP', fc.constantFrom('1700000000000', '5', '1700000000001')],
] as const;

/** Every measure may be missing: then the row has another layout, or is NULL in its chunk. */
const cells = fc
  .tuple(...MEASURES.map(([, , values]) => fc.option(values as fc.Arbitrary<string>, { freq: 3 })))
  .map((values) =>
    values.flatMap((Value, at) => {
      const measure = assertDefined(MEASURES[at], 'a measure');
      return Value === null ? [] : [{ Name: measure[0], Type: measure[1], Value }];
    }),
  )
  .filter((values) => values.length > 0);

export interface Row {
  readonly host: string;
  readonly region: string | undefined;
  readonly measure: string;
  /** After the start of the data; may be a fraction. */
  readonly second: number;
  readonly cells: readonly {
    readonly Name: string;
    readonly Type: string;
    readonly Value: string;
  }[];
}

const row: fc.Arbitrary<Row> = fc.record({
  host: fc.constantFrom('a', 'b', 'c', 'ä'),
  region: fc.constantFrom('eu', 'us', undefined),
  measure: fc.constantFrom('m', 'n'),
  second: fc.integer({ min: 0, max: 4000 }),
  cells,
});

/** Times are unique, so the last row of a group is unambiguous. */
export const rows = fc.uniqueArray(row, { selector: ({ second }) => second, maxLength: 120 });

/** New measures for some of the existing rows. */
export const changes = fc.uniqueArray(fc.tuple(fc.nat(), cells), {
  selector: ([at_]) => at_ % 40,
  maxLength: 20,
});

export function changed(
  all: readonly Row[],
  upserts: readonly (readonly [number, Row['cells']])[],
) {
  return upserts.flatMap(([at_, values]) => {
    const old = all[at_ % 40];
    return old === undefined ? [] : [{ ...old, cells: values }];
  });
}

function recordOf({ host, region, measure, second, cells: values }: Row): object {
  const dimensions = [
    { Name: 'host', Value: host },
    ...(region === undefined ? [] : [{ Name: 'region', Value: region }]),
  ];
  return {
    Dimensions: dimensions,
    MeasureName: measure,
    MeasureValueType: 'MULTI',
    MeasureValues: values,
    Time: `${START_MS - 4_000_000 + second * 1000}`,
  };
}

/** Creates the schema's columns in a fixed order. No query selects this row. */
export const FIRST: Row = {
  host: 'none',
  region: 'none',
  measure: 'm',
  second: 3_999_999 / 1000,
  cells: MEASURES.map(([Name, Type]) => ({ Name, Type, Value: Type === 'BOOLEAN' ? 'true' : '1' })),
};

export async function write(
  database: Database,
  all: readonly Row[],
  version: number,
  table = 'sensors',
): Promise<void> {
  for (let from = 0; from < all.length; from += 100)
    await database.write(table, all.slice(from, from + 100).map(recordOf), version);
}

// --- statements ---

const KEYS = ['host', 'region', 'measure_name'] as const;
/** Keys whose values differ within a series. None is -0, which is in one group with 0. */
const VALUE_KEYS = [
  'v',
  'o',
  'b',
  'ts',
  'd + 0e0',
  'floor(d / 2) * 2 + 1',
  'b * 2',
  'big',
  'CASE WHEN d > 1 THEN d END',
  'coalesce(b, big)',
  'nullif(d + 0e0, 2)',
] as const;
const BINS = [
  'bin(time, 1m)',
  'bin(time, 7s)',
  'bin(time, 3h)',
  "date_trunc('minute', time)",
  "date_trunc('hour', time)",
] as const;
export const at = (second: number) => `from_milliseconds(${START_MS - 4_000_000 + second * 1000})`;
/** Their sums are exact, because threads of SQL add up rows in any order. */
const AGGREGATES = [
  'count(*)',
  'count(1)',
  'count(time)',
  'count(d)',
  'count(v)',
  'count(o)',
  'count(region)',
  'sum(d)',
  'avg(d)',
  'min(d)',
  'max(d)',
  'sum(b)',
  'avg(b)',
  'min(b)',
  'max(b)',
  'sum(big)',
  'min(big)',
  'max(big)',
  'min(ts)',
  'max(ts)',
  'min(time)',
  'max(time)',
  'stddev(d)',
  'stddev_pop(b)',
  'variance(d)',
  'var_pop(d)',
  'var_samp(b)',
  'corr(d, b)',
  'covar_pop(d, d / 2)',
  'covar_samp(d, CASE WHEN b > 0 THEN d END)',
  'regr_slope(d, d * 2)',
  'regr_intercept(d * 2, d) FILTER (WHERE o)',
  'max_by(d, time)',
  'min_by(d, time)',
  'max_by(b, time)',
  'min_by(v, time)',
  'max_by(v, time)',
  'max_by(o, time)',
  'max_by(ts, time)',
  'min_by(host, time)',
  'max_by(region, time)',
  'max_by(measure_name, time)',
  'max_by(time, time)',
  'approx_percentile(d, 0.5)',
  'approx_percentile(d, 1)',
  'approx_percentile(b, 0.29)',
  'count(DISTINCT host)',
  'count(DISTINCT region)',
  'approx_distinct(measure_name)',
  'approx_distinct(d)',
  'approx_distinct(big, 0.1)',
  'approx_distinct(ts)',
  'approx_percentile(big, 0.0)',
  'approx_percentile(d, ARRAY[0.1, 0.95, 0.95])',
  'create_time_series(time, d)',
  'create_time_series(time, b)',
  'create_time_series(time, ts)',
  'sum(d * 2 - b)',
  'avg(-d / 4)',
  'max(d % 2)',
  'min(abs(d) + sqrt(d))',
  'sum(ceil(d))',
  'count(floor(d) + 0.5)',
  'stddev(d + d)',
  'approx_percentile(d + b, 0.5)',
  'approx_distinct(d * b)',
  'min(b / 0e0)',
  'max(CAST(b AS double))',
  'sum(truncate(d))',
  'sum(b - 7)',
  'avg(b + b)',
  'max(CASE WHEN b < 100 THEN b * 3 END)',
  'min(big * 0 + b)',
  'avg(abs(b - 7))',
  'max(abs(b))',
  'count_if(d > b)',
  'count_if(o)',
  'sum(CASE WHEN d > 1 THEN 1 ELSE 0 END)',
  "avg(CASE WHEN host = 'a' THEN d END)",
  "sum(CASE WHEN region = 'eu' THEN b ELSE -1 END)",
  "max(CASE WHEN host = 'a' THEN d WHEN b > 0 THEN b ELSE 5 END)",
  'min(IF(o, ts))',
  `sum(IF(time < ${at(2000)}, d))`,
  'avg(coalesce(d, b, 7))',
  'sum(nullif(b, 7))',
  'count(*) FILTER (WHERE d > 1 OR o)',
  'avg(d) FILTER (WHERE b > 0)',
  "min(b) FILTER (WHERE measure_name = 'm')",
  'max(coalesce(big, b))',
  'count(coalesce(d, b))',
] as const;
const CONDITIONS = [
  `time >= ${at(1000)}`,
  `time < ${at(3000)}`,
  `${at(2500)} > time`,
  `time BETWEEN ${at(500)} AND ${at(3500)}`,
  'time > ago(1h)',
  "host = 'a'",
  "host <> 'b'",
  "'b' = host",
  "host IN ('a', 'ä')",
  "host < 'c'",
  "host > 'b'",
  'region IS NULL',
  'region IS NOT NULL',
  "NOT (region = 'eu')",
  "region <> 'eu'",
  "(host = 'a' OR region = 'us')",
  "(host = 'b' OR NOT region IN ('eu'))",
  "measure_name = 'm'",
  "measure_name IN ('m', 'q')",
  "host BETWEEN 'a' AND 'b'",
  'd > 1',
  'd <= 3.75',
  'd <> 2',
  '0 = d',
  'd BETWEEN 0 AND 4',
  'd < -1e0',
  'd IS NULL',
  'd IS NOT NULL',
  'b >= 7',
  'b > 1.5',
  'b BETWEEN -1 AND 7',
  'b <> 0',
  'b < 4294967296',
  'o',
  'NOT o',
  'o = true',
  'o IS NULL',
  "v = 'x'",
  "v IN ('y', 'grün')",
  "v > 'x'",
  "v <> ' '",
  `ts >= ${at(4000)}`,
  `ts < from_milliseconds(0)`,
  'd > b',
  'd = d',
  'NOT (d < b)',
  'b <> big',
  'b <= big',
  'd + b > 5',
  'd * d <> b / 2e0',
  '(d > 2 OR b > 0)',
  "(host = 'a' AND d > 0 OR host = 'b' AND b > 0)",
  'NOT (d > 1 AND b > 0)',
  "(NOT o OR v = 'x')",
  `(d > 2 OR time < ${at(1500)})`,
  `NOT (b = 7 OR time < ${at(900)})`,
  'b IN (7, 12)',
  'b NOT IN (7, 12)',
  'coalesce(d, 3) > 2',
  'd + b IS NULL',
  'd / 0 > 1',
  "host LIKE '_'",
  "host LIKE 'ä%'",
  "host NOT LIKE '%a%'",
  "v LIKE 'gr_n'",
  "v LIKE '%n'",
  'mod(d, 2) > 0',
  'b + 1 < 9',
  '(b - 7 = 0 OR abs(b) * 2 > 20)',
  'NOT (b + b >= 14)',
  "region LIKE 'e!%' ESCAPE '!'",
  "(region LIKE 'e%' OR v LIKE '')",
  'o <> true',
] as const;

export interface Query {
  readonly keys: readonly string[];
  readonly aggregates: readonly string[];
  readonly conditions: readonly string[];
}

/** The query around a grouping stays in SQL, and reads the kernel's output. */
export const AROUND: readonly string[] = [
  'SELECT host, count(*) AS n FROM iot.sensors GROUP BY host HAVING count(*) > 3 ORDER BY n DESC',
  'SELECT DISTINCT host, region FROM iot.sensors',
  'SELECT DISTINCT bin(time, 5m) FROM iot.sensors WHERE d > 0',
  'SELECT count(*) FROM (SELECT host FROM iot.sensors GROUP BY host)',
  `WITH w AS (SELECT host, bin(time, 5m) AS t, sum(d) AS s, count(b) AS n FROM iot.sensors
     GROUP BY host, bin(time, 5m))
   SELECT a.host, a.t, a.s, b.n FROM w a JOIN w b ON a.host = b.host AND a.t = b.t WHERE a.n >= 0`,
  `SELECT host, max(s) FROM (SELECT host, bin(t, 1m) AS m, sum(x) AS s
     FROM (SELECT host, time AS t, d AS x FROM iot.sensors WHERE b > 0) GROUP BY host, bin(t, 1m))
   GROUP BY host`,
  `SELECT host, d FROM iot.sensors WHERE d >= (SELECT avg(d) FROM iot.sensors)
     AND host IN (SELECT host FROM iot.sensors WHERE o GROUP BY host)`,
  `SELECT x.host, x.n, y.m FROM (SELECT host, count(*) AS n FROM iot.sensors GROUP BY host) x
   LEFT JOIN (SELECT host, max_by(v, time) AS m FROM iot.sensors WHERE measure_name = 'n'
     GROUP BY host) y ON x.host = y.host`,
  `SELECT host, avg(d) AS a FROM iot.sensors GROUP BY host UNION ALL
   SELECT region, max(d) FROM iot.sensors WHERE time < ago(10m) GROUP BY region`,
  `SELECT host, p.time, p.value FROM (SELECT host, create_time_series(time, d) AS s
     FROM iot.sensors GROUP BY host) CROSS JOIN UNNEST(s) AS p WHERE p.value > 0`,
  `SELECT host, count(*) FROM (SELECT host, create_time_series(time, d) AS s FROM iot.sensors
     GROUP BY host ORDER BY host LIMIT 3) GROUP BY host`,
  `SELECT max(time) - min(time), sum(big) FROM iot.sensors WHERE host = 'nobody'`,
];

export const query: fc.Arbitrary<Query> = fc
  .record({
    keys: fc.subarray([...KEYS]),
    values: fc.oneof(fc.constant([]), fc.subarray([...VALUE_KEYS], { maxLength: 1 })),
    bin: fc.option(fc.constantFrom(...BINS), { freq: 3 }),
    aggregates: fc.subarray([...AGGREGATES], { minLength: 1, maxLength: 8 }),
    conditions: fc.uniqueArray(fc.constantFrom(...CONDITIONS), { maxLength: 3 }),
  })
  .map(({ keys, values, bin, aggregates, conditions }) => ({
    keys: [...keys, ...values, ...(bin === null ? [] : [bin])],
    aggregates,
    conditions: ["host <> 'none'", ...conditions],
  }));

function textOf({ keys, aggregates, conditions }: Query): string {
  const group = keys.length === 0 ? '' : ` GROUP BY ${keys.join(', ')}`;
  const list = [...keys, ...aggregates].join(', ');
  return `SELECT ${list} FROM iot.sensors WHERE ${conditions.join(' AND ')}${group}`;
}

/**
 * Fails unless a kernel computes the groups of the reference mode. The order in which rows are read
 * decides the last digits of a moment, and whether an extreme is 0 or -0.
 */
export async function expectSameGroups(
  database: Database,
  query: Query,
  executors: readonly Executor[] = ['default'],
): Promise<void> {
  const columns = [...query.keys.map(() => ''), ...query.aggregates];
  const approximate = columns.map((text) => /^(stddev|var|corr|covar|regr)/.test(text));
  await expectReferenceResult(database, textOf(query), {
    executors,
    approximate,
    tolerance: 1e-9,
    signed: columns.map(
      (text, at) => !approximate[at] && !/^(min|max|approx_percentile)\(d/.test(text),
    ),
    mayFail: true,
    // Without a cache, SQL may be the better way to read the objects.
    ...(!executors.includes('cold-default') && { takes: KERNEL }),
  });
}

/** Fails unless a kernel or a search returns the rows of the reference mode. */
export function expectSameRows(database: Database, sql: string, how: Expectation = {}) {
  return expectReferenceResult(database, sql, { takes: KERNEL, ...how });
}

/** Group keys are unique, so ordering by all of them is deterministic. */
export const ordered = fc
  .record({
    keys: fc.shuffledSubarray(['host', 'region', 'measure_name', 'bin(time, 1m)'], {
      minLength: 1,
    }),
    condition: fc.constantFrom('', 'WHERE d > 3', `WHERE time < ${at(3000)}`),
    first: fc.option(fc.constantFrom(...['min(d)', 'max(big)', 'count(b)', 'max_by(o, time)'])),
    computed: fc.subarray([
      'round(avg(d), 2)',
      'round(sum(d))',
      'max(d) - min(d) + 1',
      'count(*) / 3e0',
      '-count(b) * 1e0',
      'round(avg(d) / 0, 1)',
      'sqrt(avg(d)) * 2',
      'round(1e2 * count(d) / count(*), 1)',
      'round(max(b) / 7e0, 15)',
      'coalesce(min(d) + 1, 0)',
    ]),
    directions: fc.array(fc.constantFrom('', ' DESC', ' NULLS FIRST', ' DESC NULLS LAST'), {
      minLength: 5,
      maxLength: 5,
    }),
    rows: fc.constantFrom('', ' LIMIT 3', ' LIMIT 0', ' LIMIT 1000', ' OFFSET 2 LIMIT 4'),
  })
  .map(({ keys, condition, first, computed, directions, rows: limit }) => {
    const by = [...(first === null ? [] : [first]), ...keys].map((key, i) => key + directions[i]);
    const items = ['count(*) AS n', ...keys.map((key, i) => `${key} AS k${i}`), ...computed];
    return `SELECT ${items.join(', ')}
      FROM iot.sensors ${condition} GROUP BY ${keys.join(', ')} ORDER BY ${by.join(', ')}${limit}`;
  });

/** Times are unique, so ordering by time is deterministic. */
export const rowQuery = fc
  .record({
    columns: fc.subarray(['host', 'region', 'measure_name', 'time', 'd', 'b', 'v', 'o', 'ts'], {
      minLength: 1,
    }),
    conditions: fc.uniqueArray(fc.constantFrom(...CONDITIONS), { maxLength: 3 }),
    order: fc.constantFrom(
      ...['', ' ORDER BY time DESC LIMIT 5', ' ORDER BY time LIMIT 7', ' ORDER BY time LIMIT 0'],
      ...[' ORDER BY time DESC LIMIT 1000', ' ORDER BY time DESC OFFSET 3 LIMIT 4'],
      ...[' ORDER BY time, d DESC, host LIMIT 6'],
    ),
  })
  .map(({ columns, conditions, order }) => ({
    isOrdered: order !== '',
    sql: `SELECT ${columns.map((name, i) => `${name} AS c${i}`).join(', ')} FROM iot.sensors
      WHERE ${["host <> 'none'", ...conditions].join(' AND ')}${order}`,
  }));
