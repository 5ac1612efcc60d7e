/**
 * Tests which groupings are divided, so that a kernel makes smaller groups and SQL those of the
 * statement. divided-grouping.property.test.ts compares the answers.
 */

import { expect, test } from 'vitest';
import { TEST_NOW, TEST_SCHEMA } from '../../../test/support/sql/test-schema.ts';
import { FastPaths } from '../../base/fast-paths.ts';
import { analyse } from '../analyse/api.ts';
import { parseStatement } from '../parse/api.ts';
import { planQuery } from './api.ts';
import { printPlan } from './print-plan.ts';

/** What EXPLAIN says, without the numbers of columns. */
function explained(sql: string): readonly string[] {
  const context = { nowNanos: TEST_NOW, fastPaths: new FastPaths() };
  const query = analyse(parseStatement(sql), TEST_SCHEMA);
  if (query.kind !== 'query') throw new Error(`${sql} is no query`);
  const lines = printPlan(planQuery(query, context));
  return lines.map((line) => line.replace(/\$\d+/g, '$').trim());
}

const D = '"measure_value::double"';

test('a grouping by a part of the time is made of bins', () => {
  const sql = `SELECT hour(time), avg(${D}) FROM db.cpu
    WHERE day_of_week(time) < 6 AND host = 'a' GROUP BY 1`;
  expect(explained(sql)).toEqual([
    'Project [$, $]',
    'Compute $ := ($ / $)',
    'Aggregate [$] $ := sum($), $ := sum($)',
    'Compute $ := hour($)',
    'Filter (day_of_week($) < 6)',
    'Tile kernel 1',
    'Aggregate [$] $ := sum(measure_value::double), $ := count(measure_value::double)',
    "Compute $ := bin(time, interval '0 01:00:00.000000000')",
    "Filter (host = 'a')",
    'Scan 1 "db"."cpu" [host, time, measure_value::double]',
  ]);
});

test.each([
  ['hour(time)', '0 01:00'],
  ['minute(time + 2h)', '0 00:01'],
  ['day_of_week(time - 5h)', '0 01:00'],
  ['day_of_week(time + 100m)', '0 00:20'],
  ["date_trunc('month', time)", '1 00:00'],
  ["date_trunc('hour', time + 330m)", '0 00:30'],
  ['bin(time, 100d)', '1 00:00'],
  ['bin(time, 7h), bin(time, 21h)', '0 07:00'],
  ['CAST(time AS date)', '1 00:00'],
  ["date_format(time, '%Y-%m %H h')", '0 01:00'],
  ["format_datetime(time, 'yyyy-MM-dd HH:mm')", '0 00:01'],
  ["concat(host, date_format(time, '%W'))", '1 00:00'],
])('%s has one value in bins of %s', (keys, span) => {
  const lines = explained(`SELECT ${keys}, count(*) FROM db.cpu GROUP BY ${keys}`);
  expect(lines).toContain(`Compute $ := bin(time, interval '${span}:00.000000000')`);
});

test.each([
  'SELECT upper(host), count(*) FROM db.cpu GROUP BY 1',
  `SELECT host, region, count(*), max_by(${D}, time) FROM db.cpu GROUP BY ROLLUP (region, host)`,
  'SELECT max(host), count(DISTINCT upper(region)) FROM db.cpu',
  `SELECT count(*) FILTER (WHERE upper(host) = 'A') FROM db.cpu`,
  'SELECT count(*) FROM db.cpu WHERE host = region',
  `SELECT sum(${D}) FROM db.cpu WHERE regexp_like(host, '^(a[0-9])+')`,
  'SELECT DISTINCT upper(host) FROM db.cpu',
  "SELECT count(DISTINCT date_trunc('day', time)) FROM db.cpu",
])('%s is made of smaller groups', (sql) => {
  const lines = explained(sql);
  const kernel = lines.indexOf('Tile kernel 1');
  expect(lines.slice(0, kernel)).toContainEqual(expect.stringMatching(/^Aggregate/));
  expect(lines.slice(kernel)).toContainEqual(expect.stringMatching(/^Aggregate/));
});

test.each([
  'SELECT second(time), count(*) FROM db.cpu GROUP BY 1',
  "SELECT date_format(time, '%T'), count(*) FROM db.cpu GROUP BY 1",
  'SELECT hour(time), stddev("measure_value::double") FROM db.cpu GROUP BY 1',
  'SELECT count(*) FROM db.cpu WHERE random() < 0.5',
  'SELECT count(*) FROM db.cpu WHERE host = (SELECT max(host) FROM db.status)',
  'SELECT sum(hour(time)) FROM db.cpu',
  'SELECT hour(time), array_agg(DISTINCT host ORDER BY host) FROM db.cpu GROUP BY 1',
  `SELECT upper(host), count(DISTINCT region) FILTER (WHERE ${D} > 1) FROM db.cpu GROUP BY 1`,
  'SELECT count(*) FROM db.cpu WHERE 1 = 2 OR NULL',
])('%s is left to SQL', (sql) => {
  expect(explained(sql)).not.toContain('Tile kernel 1');
});
