/**
 * Tests that plans which are made from an earlier one are the same as if planned from the start.
 */

import * as fc from 'fast-check';
import { beforeAll, describe, expect, it, test } from 'vitest';
import { OWNER, START_MS } from '../../../../test/support/components/new-catalog.ts';
import { type IngestWorld, newIngest } from '../../../../test/support/components/new-ingest.ts';
import { newMagnetic } from '../../../../test/support/components/new-magnetic.ts';
import { prepareAtOnce } from '../../../../test/support/sql/prepare-at-once.ts';
import { FastPaths } from '../../../base/fast-paths.ts';
import { PLAN_CACHE_CONSTANTS_MAX } from '../../../base/limits/query.ts';
import type { MagneticStore } from '../../../magnetic/api.ts';
import { CatalogLookup } from '../../resolve/catalog-lookup.ts';
import { fingerprintOf, PlanCache, positionsOf } from './plan-cache.ts';

let world: IngestWorld;
let magnetic: MagneticStore;

beforeAll(async () => {
  world = await newIngest();
  magnetic = await newMagnetic();
  await writeMeasures(
    0,
    ['cpu', 'DOUBLE', '1.5'],
    ['jobs', 'BIGINT', '7'],
    ['state', 'VARCHAR', 'x'],
  );
});

async function writeMeasures(
  second: number,
  ...measures: readonly (readonly [string, string, string])[]
) {
  const answer = await world.write(
    ['a', 'b', "it's"].map((host, at) => ({
      Dimensions: [
        { Name: 'host', Value: host },
        { Name: 'region', Value: 'eu' },
      ],
      MeasureName: 'm',
      MeasureValueType: 'MULTI',
      MeasureValues: measures.map(([Name, Type, Value]) => ({ Name, Type, Value })),
      Time: String(START_MS - at * 60_000 + second * 1000),
    })),
  );
  expect(answer).toHaveProperty('RecordsIngested');
}

/** Returns the prepared statement or the error, without what differs between any two snapshots. */
function prepared(sql: string, forms?: PlanCache): unknown {
  const { catalog, memory, clock } = world;
  const deps = {
    catalog: catalog.own,
    memory,
    magnetic,
    clock,
    caller: OWNER,
    ...(forms === undefined ? {} : { forms }),
  };
  try {
    const statement = prepareAtOnce(sql, deps);
    if (statement.kind !== 'query') return statement.kind;
    statement.release();
    const { columns, bytesScanned } = statement;
    return {
      bytesScanned,
      columns: columns.map(({ name, type }) => ({ name, type })),
      physical: statement.physical,
    };
  } catch (error) {
    return String(error);
  }
}

const text = fc
  .constantFrom('a', 'b', "it's", 'ä', '', 'nobody', 'a longer one')
  .map((value) => `'${value.replaceAll("'", "''")}'`);
const number = fc.constantFrom('0', '1', '90', '2147483647', '2147483648', '1700000000000');
const moment = fc.oneof(
  fc
    .integer({ min: -200, max: 10 })
    .map((minute) => `from_milliseconds(${START_MS + minute * 60_000})`),
  fc.constantFrom(
    "'2024-02-30 00:00:00'",
    "'2023-11-14 22:00:00'",
    "'no time'",
    'now()',
    'ago(5m)',
  ),
);

/** Conditions of several forms, with random constants. */
const CONDITIONS: readonly fc.Arbitrary<string>[] = [
  text.map((value) => `host = ${value}`),
  fc.tuple(text, text).map(([a, b]) => `host IN (${a}, ${b})`),
  fc.tuple(text, text).map(([a, b]) => `(host = ${a} OR region <> ${b})`),
  text.map((value) => `state = ${value}`),
  moment.map((value) => `time >= ${value}`),
  fc.tuple(moment, moment).map(([a, b]) => `time BETWEEN ${a} AND ${b}`),
  number.map((value) => `cpu > ${value}`),
  number.map((value) => `cpu < -${value}`),
  fc.tuple(number, number).map(([a, b]) => `jobs BETWEEN ${a} AND ${b}`),
  number.map((value) => `jobs + ${value} > 3`),
];
const SELECTS: readonly ((where: string) => string)[] = [
  (where) =>
    `SELECT bin(time, 1m) AS t, max(cpu) FROM iot.sensors WHERE ${where} GROUP BY 1 ORDER BY t`,
  (where) => `SELECT host, count(*) FROM iot.sensors WHERE ${where} GROUP BY host LIMIT 3`,
  (where) => `SELECT * FROM iot.sensors WHERE ${where}`,
  (where) => `SELECT time, cpu FROM iot.sensors WHERE ${where} ORDER BY time DESC LIMIT 2`,
  (where) =>
    `SELECT host FROM (SELECT host, 5 AS five FROM iot.sensors) WHERE five < 6 AND ${where.startsWith('host =') ? where : 'true'}`,
  (where) =>
    `SELECT host, avg(cpu) FROM iot.sensors WHERE ${where} GROUP BY host HAVING avg(cpu) > 1`,
  // The constants in front of the conditions differ, too.
  (where) =>
    `SELECT round(avg(cpu), ${where.length % 3}), count_if(cpu > ${where.length % 2})
       FROM iot.sensors WHERE ${where}`,
];

test('plans of one form are those that planning from the start gives', async () => {
  const statements = fc
    .tuple(
      fc.constantFrom(...SELECTS),
      fc.subarray([...CONDITIONS], { minLength: 1, maxLength: 3 }),
    )
    .chain(([select, conditions]) =>
      fc.array(
        fc.tuple(...conditions).map((each) => select(each.join(' AND '))),
        {
          minLength: 3,
          maxLength: 5,
        },
      ),
    );
  await fc.assert(
    fc.property(statements, (all) => {
      const forms = new PlanCache();
      for (const sql of all)
        expect({ sql, is: prepared(sql, forms) }).toEqual({ sql, is: prepared(sql) });
    }),
    { numRuns: 400 },
  );
});

function isKnown(forms: PlanCache, sql: string): boolean {
  const { catalog } = world;
  return (
    forms.find(sql, new CatalogLookup(catalog.own.state, OWNER), {
      nowNanos: 0n,
      fastPaths: new FastPaths(),
    }).known !== undefined
  );
}

test('the plan of a statement serves the next of its form, until the table has another column', async () => {
  const forms = new PlanCache();
  const select = (host: string) => `SELECT * FROM iot.sensors WHERE host = '${host}'`;
  prepared(select('a'), forms);
  expect([isKnown(forms, select('b')), isKnown(forms, 'SELECT 1')]).toEqual([true, false]);
  await writeMeasures(1, ['memory', 'DOUBLE', '2.5']);
  expect(isKnown(forms, select('b'))).toBe(false);
  expect(prepared(select('b'), forms)).toEqual(prepared(select('b')));
  expect(isKnown(forms, select('a'))).toBe(true);
});

test('no plan is kept whose aggregates depend on the time of the query', () => {
  const forms = new PlanCache();
  const sql = (since: string) =>
    `SELECT avg(CASE WHEN time > ${since} THEN cpu END) FROM iot.sensors WHERE host = 'a'`;
  prepared(sql('ago(5m)'), forms);
  prepared(sql('from_milliseconds(5)'), forms);
  expect(isKnown(forms, sql('ago(5m)'))).toBe(false);
  expect(isKnown(forms, sql('from_milliseconds(5)'))).toBe(true);
});

function constantsOf(sql: string): readonly string[] | undefined {
  return fingerprintOf(sql)?.constants.map(({ kind, text }) => `${kind} ${text}`);
}

function isSameForm(a: string, b: string): boolean {
  const [left, right] = [fingerprintOf(a), fingerprintOf(b)];
  return left !== undefined && left.text === right?.text;
}

describe('fingerprintOf()', () => {
  it.each([
    ["host = 'a' AND cpu > 90", ['string a', 'integer 90']],
    ["name = 'it''s' OR name = ''''", ["string it's", "string '"]],
    ['time > from_milliseconds(1700000000000)', ['bigint 1700000000000']],
    ['a > 2147483647 OR a > 2147483648', ['integer 2147483647', 'bigint 2147483648']],
    ['ago(15m) 1.5 .5 1e3 cpu_1 host1 t1.c2 "a 5" 12345678901234567890', []],
    ["X'ab' U&'ab' -- 5 'a'\n 6 /* 7 'b' */ 8", ['integer 6', 'integer 8']],
    ['measure_value::double > 5', ['integer 5']],
  ])('finds the plain constants of %s', (sql, expected) => {
    expect(constantsOf(sql)).toEqual(expected);
  });

  it.each([
    ["SELECT 1 WHERE a = 'x'", "SELECT 2 WHERE a = 'it''s'", true],
    ['SELECT 5', 'SELECT 5000000000', false],
    ['SELECT 5', "SELECT '5'", false],
    ['SELECT 5', 'SELECT 5.0', false],
    ['SELECT 5m', 'SELECT 6m', false],
    ["SELECT 'a' x", "SELECT 'a'  x", false],
  ])('%s and %s: the same form is %s', (a, b, expected) => {
    expect(isSameForm(a, b)).toBe(expected);
  });

  it.each(
    [
      ["a = 'x", "a = 'x''", 'a = "x', 'a /* x'],
      ['a = ¬'],
      [`a IN (${'1,'.repeat(PLAN_CACHE_CONSTANTS_MAX)}1)`],
    ].flat(),
  )('has none for %s', (sql) => {
    expect(fingerprintOf(sql)).toBeUndefined();
  });
});

test('positions are those of the parser: lines, and code points within them', () => {
  const sql = "SELECT '𝒳' AS a,\n  7";
  const constants = fingerprintOf(sql)?.constants ?? [];
  expect(positionsOf(sql, constants)).toEqual([
    { line: 1, column: 8 },
    { line: 2, column: 3 },
  ]);
});
