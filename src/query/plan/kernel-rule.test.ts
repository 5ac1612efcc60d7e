/** Tests which groupings a tile scan kernel computes, and which are left to SQL. */

import { expect, test } from 'vitest';
import { TEST_NOW, TEST_SCHEMA } from '../../../test/support/sql/test-schema.ts';
import { FastPaths } from '../../base/fast-paths.ts';
import { analyse } from '../analyse/api.ts';
import { parseStatement } from '../parse/api.ts';
import { planQuery } from './api.ts';
import { printPlan } from './print-plan.ts';

function planned(sql: string) {
  const context = { nowNanos: TEST_NOW, fastPaths: new FastPaths() };
  const query = analyse(parseStatement(sql), TEST_SCHEMA);
  if (query.kind !== 'query') throw new Error(`${sql} is no query`);
  return planQuery(query, context);
}

const kernels = (sql: string) => planned(sql).scans.map(({ kernel }) => kernel !== undefined);
const D = '"measure_value::double"';

test.each([
  'SELECT count(*) FROM db.cpu',
  `SELECT host, bin(time, 1m), avg(${D}), max(time) FROM db.cpu GROUP BY 1, 2`,
  `SELECT host, max_by(${D}, time) FROM db.cpu WHERE time > ago(1h) GROUP BY host`,
  `SELECT region FROM db.cpu WHERE host IN ('a', 'b') AND ${D} > 9e1 GROUP BY region`,
  `SELECT date_trunc('hour', time), stddev(${D}) FROM db.cpu GROUP BY 1`,
  // As Superset writes bins of five minutes.
  `SELECT date_trunc('MINUTE', CAST(time AS timestamp)) - interval '1' minute *
     (minute(CAST(time AS timestamp)) % 5), avg(${D}) FROM db.cpu GROUP BY 1`,
  `SELECT host, create_time_series(time, ${D}) FROM db.cpu GROUP BY host`,
  'SELECT DISTINCT host, region FROM db.cpu',
  'SELECT count(DISTINCT host), count(*), approx_distinct(region) FROM db.cpu',
  `SELECT approx_distinct(${D}), avg(${D}) FROM db.cpu`,
  `SELECT approx_percentile(${D}, 0.5), approx_percentile(${D}, ARRAY[0.1, 1]) FROM db.cpu`,
  `SELECT host FROM (SELECT host, ${D} AS d FROM db.cpu WHERE NOT host = 'a') WHERE d > 0
     GROUP BY host HAVING sum(d) > 1`,
  `SELECT count(*) FILTER (WHERE ${D} > 1) FROM db.cpu`,
  `SELECT sum(${D} * 2) FROM db.cpu`,
  `SELECT avg(CASE WHEN measure_name = 'x' THEN ${D} END), count_if(${D} > 1) FROM db.cpu`,
  "SELECT count(*) FROM db.cpu WHERE host LIKE 'a%'",
  `SELECT count(*) FROM db.cpu WHERE host = 'a' OR ${D} > 1`,
  `SELECT count(*) FROM db.cpu WHERE NOT ${D} > 1`,
  `SELECT floor(${D} / 2) * 2, host, max_by(${D}, time) FROM db.cpu GROUP BY 1, 2`,
  `SELECT DISTINCT ${D} FROM db.cpu`,
  `SELECT floor(${D}), approx_percentile(${D}, 0.5) FROM db.cpu GROUP BY 1`,
  `SELECT round(${D}) > 1, count(*) FROM db.cpu GROUP BY 1`,
  `SELECT count(DISTINCT ${D}) FROM db.cpu`,
])('%s is computed by a kernel', (sql) => {
  expect(kernels(sql)).toEqual([true]);
});

test.each([
  'SELECT host, time, count(*) FROM db.cpu GROUP BY host, time',
  'SELECT sum(hour(time)) FROM db.cpu',
  `SELECT sum(normal_cdf(0, 1, ${D})) FROM db.cpu`,
  `SELECT count(*) FROM db.cpu WHERE sin(${D}) > 0.5`,
  `SELECT sum(CAST(${D} AS bigint) + 1) FROM db.cpu`,
  `SELECT count(*) FROM db.cpu WHERE mod(CAST(${D} AS bigint), 7) = 3`,
  `SELECT sum(TRY_CAST(${D} AS bigint)) FROM db.cpu`,
  `SELECT max(CASE WHEN ${D} > 1 THEN 1 ELSE 0 END) FROM db.cpu`,
  `SELECT max_by(${D}, ${D}) FROM db.cpu`,
  'SELECT create_time_series(time, host) FROM db.cpu',
  `SELECT create_time_series(time, ${D} + 1) FROM db.cpu`,
  `SELECT approx_distinct(${D}, 0.01) FROM db.cpu`,
  `SELECT approx_percentile(${D}, 2, 0.5) FROM db.cpu`,
  `SELECT approx_percentile(${D}, 1.5) FROM db.cpu`,
  "SELECT count(*) FROM db.cpu WHERE time <> '2024-01-01 00:00:00'",
  'SELECT host FROM db.cpu ORDER BY time DESC LIMIT 5',
])('%s is left to SQL', (sql) => {
  expect(kernels(sql)).toEqual([false]);
});

test('a correlated sub-query is left to SQL, one that is not is computed by a kernel', () => {
  const correlated = `SELECT host, (SELECT count(*) FROM db.cpu b WHERE b.host = a.host)
    FROM db.cpu a`;
  expect(kernels(correlated)).toEqual([false, false]);
  expect(kernels('SELECT host FROM db.cpu WHERE time = (SELECT max(time) FROM db.cpu)')).toEqual([
    false,
    true,
  ]);
});

test('EXPLAIN shows what a kernel computes under its name', () => {
  const plan = planned(
    "SELECT host, count(*) AS n FROM db.cpu WHERE host <> 'a' GROUP BY host HAVING count(*) > 1",
  );
  const lines = printPlan(plan).map((line) => line.replace(/\$\d+/g, '$'));
  expect(lines).toEqual([
    'Project [host, $]',
    '  Filter ($ > 1)',
    expect.stringMatching(/^ {4}Tile kernel \d+$/),
    '      Aggregate [host] $ := count()',
    "        Filter (host <> 'a')",
    expect.stringMatching(/^ {10}Scan \d+ "db"."cpu" \[host\]$/),
  ]);
});
