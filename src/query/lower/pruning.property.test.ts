/**
 * Pruning changes no answer: over only the rows that satisfy its scan plans, a query gives the same
 * result as over all rows. SQL may then leave out the conditions that the scans decide.
 */

import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import { isRequested } from '../../../test/support/sql/pruned-run.ts';
import { lowered, openTestEngine, runLowered } from '../../../test/support/sql/test-run.ts';
import { TEST_NOW } from '../../../test/support/sql/test-schema.ts';
import type { Engine } from '../../engine/api.ts';
import type { ScanPlan } from '../plan/api.ts';

let engine: Engine;

beforeAll(async () => {
  engine = await openTestEngine();
});
afterAll(() => engine.close());

const names = fc.constantFrom('a', 'b', 'c', null);
const MINUTE = 60_000_000_000n;

const row = fc.record({
  region: names,
  host: names,
  measure_name: fc.constantFrom('m', 'n'),
  time: fc.integer({ min: -4, max: 4 }).map((minutes) => TEST_NOW + BigInt(minutes) * MINUTE),
  'measure_value::double': fc.constantFrom(0.5, 1, null),
  code: fc.constantFrom(1n, 2n, null),
});

const literals = fc.constantFrom("'a'", "'b'", 'NULL', 'host');
const times = fc.constantFrom('now()', 'ago(2m)', 'now() + 1m', "'2024-01-01 00:03:00'", 'NULL');
const comparisons = fc.constantFrom('=', '<>', '<', '<=', '>', '>=');

function leaf(alias: string): fc.Arbitrary<string> {
  return fc.oneof(
    fc.tuple(comparisons, times).map(([sign, time]) => `${alias}.time ${sign} ${time}`),
    fc.tuple(times, times).map(([low, high]) => `${alias}.time BETWEEN ${low} AND ${high}`),
    fc
      .tuple(comparisons, literals)
      .map(([sign, text]) => `${alias}.host ${sign} ${text.replace('host', `${alias}.host`)}`),
    fc
      .array(literals, { minLength: 1, maxLength: 3 })
      .map((all) => `${alias}.host IN (${all.join(', ').replaceAll('host', `${alias}.host`)})`),
    fc.constantFrom(`${alias}.measure_name = 'm'`, `${alias}.host IS NULL`),
  );
}

function condition(...aliases: readonly string[]): fc.Arbitrary<string> {
  const { tree } = fc.letrec<{ tree: string }>((tie) => ({
    tree: fc.oneof(
      { maxDepth: 3, withCrossShrink: true },
      fc.oneof(...aliases.map(leaf)),
      fc
        .tuple(tie('tree'), fc.constantFrom('AND', 'OR'), tie('tree'))
        .map((parts) => `(${parts.join(' ')})`),
      tie('tree').map((inner) => `NOT (${inner})`),
    ),
  }));
  return tree;
}

/** Conditions on one measure often contradict each other. The scan then reads nothing. */
const ofMeasures = fc
  .constantFrom(
    ['db.cpu', 'measure_value::double', '0.25', '0.5', '0.75', '1', '1.5', '-1e300', '1e300'],
    ['db.status', 'code', '0', '1', '2', '3', '1.5'],
  )
  .chain(([table, column, ...values]) =>
    fc
      .array(fc.tuple(comparisons, fc.constantFrom(...values)), { minLength: 2, maxLength: 3 })
      .map((all) => all.map(([sign, value]) => `${column} ${sign} ${value}`).join(' AND '))
      .map((where) => `SELECT count(*) FROM ${table} WHERE ${where}`),
  );

const joins = fc.constantFrom('JOIN', 'LEFT JOIN', 'RIGHT JOIN', 'FULL JOIN');

const queries = fc.oneof(
  { arbitrary: ofMeasures, weight: 3 },
  condition('a').map((where) => `SELECT host, time FROM db.cpu a WHERE ${where}`),
  condition('a').map((where) => `SELECT count(*) FROM db.cpu a WHERE ${where}`),
  fc.tuple(joins, condition('a', 'b'), condition('a', 'b')).map(
    ([join, on, where]) =>
      `SELECT a.host, a.time, b.host, b.time, code FROM db.cpu a ${join} db.status b
         ON a.host = b.host AND ${on} WHERE ${where}`,
  ),
  fc.tuple(condition('a'), condition('g')).map(
    ([where, having]) =>
      `SELECT * FROM (SELECT host, time, measure_name, count(*) AS n FROM db.cpu a WHERE ${where}
         GROUP BY host, time, measure_name) g WHERE ${having}`,
  ),
  fc
    .tuple(
      condition('w'),
      condition('w'),
      fc.constantFrom('UNION', 'UNION ALL', 'EXCEPT', 'INTERSECT'),
    )
    .map(
      ([first, second, operator]) =>
        `WITH w AS (SELECT host, time, measure_name FROM db.cpu)
         SELECT * FROM w WHERE ${first} ${operator} SELECT * FROM w WHERE ${second}`,
    ),
);

function bag(rows: readonly (readonly unknown[])[]): readonly string[] {
  return rows.map((each) => each.map(String).join()).toSorted();
}

test('pruning by the scan plans changes no answer', async () => {
  await fc.assert(
    fc.property(queries, fc.array(row, { maxLength: 8 }), async (sql, rows) => {
      const query = lowered(sql);
      const whole = await runLowered(engine, query, () => rows);
      const wanted = (scan: ScanPlan) => rows.filter((each) => isRequested(each, scan));
      const pruned = await runLowered(engine, query, wanted);
      expect(bag(pruned)).toEqual(bag(whole));
      const decided = await runLowered(engine, lowered(sql, true), wanted);
      expect(bag(decided)).toEqual(bag(whole));
    }),
    { numRuns: scaled(240) },
  );
});
