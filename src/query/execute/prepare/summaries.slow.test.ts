/** Tests that summaries of objects give the answers of their rows. */

import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { expectReferenceResult } from '../../../../test/differential/compare.ts';
import { Database, withDatabase } from '../../../../test/differential/database.ts';
import { scaled } from '../../../../test/harness/scale.ts';
import { at, FIRST, type Row, write } from '../../../../test/support/sql/random-statements.ts';

let database: Database;

/** Five rows a second for an hour; quarters, so that sums are exact in any order. */
function rowsFrom(start: number): readonly Row[] {
  return Array.from({ length: 18_000 }, (_, i): Row => {
    const host = ['a', 'b', 'c', 'ä'][i % 4]!;
    const cells = [
      { Name: 'd', Type: 'DOUBLE', Value: `${((i * 7) % 1000) / 4 - 100}` },
      ...(i % 3 === 0 ? [] : [{ Name: 'b', Type: 'BIGINT', Value: `${(i * 31) % 5000}` }]),
    ];
    const region = host === 'a' ? undefined : 'eu';
    return { host, region, measure: i % 8 < 4 ? 'm' : 'n', second: start + i / 5, cells };
  });
}

beforeAll(async () => {
  database = await Database.open();
  await write(database, [FIRST, ...rowsFrom(-3600)], 1);
  await database.seal('sensors', { cut: false });
  await write(database, rowsFrom(0), 1);
  await database.seal('sensors', { cut: false });
  // The newest row is in memory.
  await write(database, [{ ...FIRST, host: 'a', second: 4003 }], 1);
});
afterAll(() => database.close());

const BINS = ['bin(time, 1h)', 'bin(time, 3h)', "date_trunc('day', time)"];
const CHOSEN = ["sum(IF(measure_name = 'm', d))", "count(CASE WHEN host = 'a' THEN b END)"];
const SUMS = 'count(*), count(b), sum(d), avg(d), min(d), max(b), sum(b), min(time), max(time)';

/** This executor has no cache, so it reads either the summary or the file of each object. */
const COLD = { executors: ['cold-default'] } as const;

async function expectSummed(sql: string, isSummed = true): Promise<void> {
  await expectReferenceResult(database, sql, COLD);
  const plan = await database.explain(sql, 'cold-default');
  expect({ sql, isSummed: plan.includes('without reading their rows') }).toEqual({ sql, isSummed });
}

test.each([
  `SELECT ${SUMS} FROM iot.sensors`,
  `SELECT host, ${SUMS} FROM iot.sensors GROUP BY host`,
  `SELECT region, measure_name, ${SUMS} FROM iot.sensors GROUP BY 1, 2`,
  `SELECT bin(time, 1h) AS t, host, ${SUMS} FROM iot.sensors GROUP BY 1, 2`,
  `SELECT bin(time, 2h) AS t, avg(d) FROM iot.sensors WHERE region IS NULL GROUP BY 1`,
  `SELECT host, max_by(d, time), min_by(d, time), max_by(region, time) FROM iot.sensors GROUP BY 1`,
  `SELECT host, avg(d) FROM iot.sensors WHERE host <> 'b' GROUP BY host ORDER BY host LIMIT 2`,
  `SELECT host, sum(d), count(b) FROM iot.sensors WHERE time >= ${at(-3000)} GROUP BY host`,
  'SELECT count(DISTINCT host), count(DISTINCT region), avg(d) FROM iot.sensors',
  `SELECT bin(time, 1h), approx_distinct(host) FROM iot.sensors WHERE host <> 'b' GROUP BY 1`,
  `SELECT host, round(avg(d), 2) FROM iot.sensors GROUP BY host HAVING count(*) > 5`,
  `SELECT host, avg(CASE WHEN measure_name = 'm' THEN d END), max(IF(measure_name = 'n', b)),
     sum(CASE measure_name WHEN 'm' THEN b END) FROM iot.sensors GROUP BY host`,
  "SELECT count(d) FILTER (WHERE host LIKE '_'), min(d) FILTER (WHERE host = 'ä') FROM iot.sensors",
])('the same answer comes from summaries: %s', async (sql) => {
  await expectSummed(sql);
});

test.each([
  `SELECT bin(time, 15m) AS t, avg(d) FROM iot.sensors GROUP BY 1`,
  `SELECT bin(time, 1m) AS t, avg(d) FROM iot.sensors GROUP BY 1`,
  `SELECT avg(d) FROM iot.sensors WHERE d > 3`,
  `SELECT round(stddev(d), 6) FROM iot.sensors`,
  `SELECT host, max(v) FROM iot.sensors GROUP BY host`,
  "SELECT sum(CASE WHEN host = 'a' THEN 1 END), sum(d * 2) FROM iot.sensors",
  `SELECT avg(d) FROM iot.sensors WHERE time > ${at(10)} AND time < ${at(20)}`,
])('rows are read where summaries cannot answer: %s', async (sql) => {
  await expectSummed(sql, false);
});

test('a statement is planned once even if a summary cannot answer it', async () => {
  const sql = 'SELECT measure_name, max_by(b, time) FROM iot.sensors GROUP BY 1';
  await expectSummed(sql);
});

test('the summary of a decoded object answers, too', async () => {
  await withDatabase(async (large) => {
    const hours = Array.from({ length: 6 }, (_, hour) => rowsFrom(-3600 * hour));
    await write(large, hours.flat(), 1);
    await large.seal('sensors', { cut: false });
    await large.cacheObjects('sensors');
    const isSummed = async (items: string) => {
      const sql = `SELECT host, ${items} FROM iot.sensors GROUP BY host`;
      return (await large.explain(sql)).includes('without reading their rows');
    };
    expect(await isSummed('sum(d), max(time)')).toBe(true);
    expect(await isSummed('max_by(d, time), max(time)')).toBe(true);
    expect(await isSummed('count(DISTINCT region)')).toBe(true);
    expect(await isSummed('stddev(d)')).toBe(false);
  });
});

test('hot rows leave an object to its summary if none of them can replace one of its rows', async () => {
  await withDatabase(async (loaded) => {
    const of = (hosts: string) => rowsFrom(0).filter(({ host }) => hosts.includes(host));
    const [early, late] = [of('b'), of('b')].map((rows, at) =>
      rows.filter(({ second }) => second < 1800 === (at === 0)),
    );
    await write(loaded, [FIRST, ...of('a'), ...early!], 1);
    await loaded.seal('sensors', { cut: false });
    const sql = 'SELECT host, count(*), sum(d) FROM iot.sensors GROUP BY host';
    const expectPlan = async (words: string): Promise<void> => {
      await loaded.settle();
      expect(await loaded.explain(sql, 'cold-default')).toContain(words);
      await expectReferenceResult(loaded, sql, COLD);
    };
    // The rest of one host, and another host as a whole.
    await write(loaded, [...late!, ...of('c')], 1);
    await expectPlan('1 objects answered without reading their rows');
    // One row that is in the object already.
    await write(loaded, of('a').slice(1000, 1001), 2);
    await expectPlan('1 tiles merged by version');
  });
});

const statementOf = (bins: readonly string[], aggregates: readonly string[]) =>
  fc
    .record({
      keys: fc.subarray(['host', 'region', 'measure_name']),
      bin: fc.constantFrom('', ...bins),
      items: fc.subarray([...aggregates], { minLength: 1 }),
      where: fc.constantFrom(
        ...[
          '',
          "WHERE host IN ('a', 'ä')",
          "WHERE NOT (region = 'eu')",
          "WHERE measure_name > 'm'",
        ],
        ...[`WHERE time >= ${at(-900)}`, `WHERE time < ${at(3000)}`, `WHERE time > ${at(-4000)}`],
      ),
    })
    .map(({ keys, bin, items, where }) => {
      const all = [...keys, ...(bin === '' ? [] : [bin])];
      const group = all.length === 0 ? '' : `GROUP BY ${all.join(', ')}`;
      return `SELECT ${[...all, ...items].join(', ')} FROM iot.sensors ${where} ${group}`;
    });

/** What no summary can answer. */
const OF_ROWS = ['count(DISTINCT d)', 'min(d)', 'max_by(d, time)'];

test('little of an object is extracted for one statement, with the same answer', async () => {
  const one = `SELECT bin(time, 1m), max(d) FROM iot.sensors WHERE host = 'c' GROUP BY 1`;
  const plan = await database.explain(one, 'cold-default');
  expect(plan).toContain('divided into 2 fragments');
  await fc.assert(
    fc.property(statementOf(['bin(time, 1m)', 'bin(time, 7s)'], OF_ROWS), async (sql) => {
      await expectReferenceResult(database, sql, COLD);
    }),
    { numRuns: scaled(30) },
  );
});

test('random statements have the same answers, with late and replaced rows', async () => {
  const late = [-3000, -2500, -100].map((second): Row => ({ ...FIRST, host: 'b', second }));
  const replaced = rowsFrom(-3600).slice(40, 60);
  await write(database, [...late, ...replaced.map((row) => ({ ...row, cells: FIRST.cells }))], 2);
  await fc.assert(
    fc.property(statementOf(BINS, [...SUMS.split(', '), ...CHOSEN]), async (sql) => {
      await expectReferenceResult(database, sql, COLD);
    }),
    { numRuns: scaled(60) },
  );
});
