/**
 * Tests that kernels and SQL give the same answers. The rows are random, with several layouts,
 * NULLs, late rows and upserts, in one tile or two. So are groupings, aggregates and conditions.
 */
import fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { BothWays } from '../../../../test/differential/both-ways.ts';
import { type IngestWorld, newIngest } from '../../../../test/support/new-ingest.ts';
import {
  AROUND,
  at,
  changed,
  changes,
  FIRST,
  ordered,
  query,
  type Row,
  rowQuery,
  rows,
  write,
} from '../../../../test/support/random-statements.ts';
import { assertDefined } from '../../../base/assert.ts';

let ways: BothWays;
beforeAll(async () => {
  ways = await BothWays.open();
});
afterAll(() => ways.close());

async function newWorld(first: readonly Row[], late: readonly Row[]): Promise<IngestWorld> {
  const world = await newIngest();
  await write(world, [FIRST], 1);
  await write(world, first, 1);
  await write(world, late, 2);
  return world;
}

const data = fc.record({ first: rows, upserts: changes, second: rows });

test('a kernel and SQL give the same answers', async () => {
  await fc.assert(
    fc.asyncProperty(
      data,
      fc.array(query, { minLength: 8, maxLength: 8 }),
      async ({ first, upserts }, queries) => {
        const world = await newWorld(first, changed(first, upserts));
        for (const each of queries) {
          await ways.expectSame(world, each);
        }
      },
    ),
    { numRuns: 10 },
  );
});

test('a kernel over two tiles finds the groups that they share', async () => {
  await fc.assert(
    fc.asyncProperty(
      data,
      fc.array(query, { minLength: 5, maxLength: 5 }),
      async ({ first, second }, queries) => {
        const world = await newWorld(first, []);
        await world.catalog.own.createTable({ database: 'iot', table: 'others' });
        const taken = new Set(first.map((each) => each.second));
        // No time is in both tables. Otherwise the last row of a group could be either of two.
        await write(
          world,
          [FIRST, ...second.filter((each) => !taken.has(each.second))],
          1,
          'others',
        );
        for (const each of queries) {
          await ways.expectSame(world, each, true);
        }
      },
    ),
    { numRuns: 6 },
  );
});

test('a kernel over decoded objects gives the same answers', async () => {
  await fc.assert(
    fc.asyncProperty(
      data,
      fc.array(query, { minLength: 6, maxLength: 6 }),
      fc.array(rowQuery, { minLength: 6, maxLength: 6 }),
      async ({ first, upserts }, queries, statements) => {
        const world = await newWorld(first, []);
        await ways.seal(world);
        await write(world, changed(first, upserts), 2);
        for (const each of queries) await ways.expectSame(world, each);
        for (const { sql } of statements) await ways.expectSameRows(world, sql);
      },
    ),
    { numRuns: 6 },
  );
});

test('groups made of parts of the rows, merged, are those of all', async () => {
  await fc.assert(
    fc.asyncProperty(
      data,
      fc.array(fc.integer({ min: -10, max: 4010 }), { maxLength: 4 }),
      fc.array(query, { minLength: 8, maxLength: 8 }),
      async ({ first, upserts }, cuts, queries) => {
        const world = await newWorld(first, changed(first, upserts));
        for (const each of queries) await ways.expectSameOfParts(world, each, cuts);
      },
    ),
    { numRuns: 12 },
  );
});

test('a result that needs no SQL is in the same order, from and up to the same row', async () => {
  await fc.assert(
    fc.asyncProperty(
      data,
      fc.array(ordered, { minLength: 6, maxLength: 6 }),
      async ({ first, upserts }, statements) => {
        const world = await newWorld(first, changed(first, upserts));
        for (const sql of statements) {
          await ways.expectSameOrder(world, sql);
        }
      },
    ),
    { numRuns: 10 },
  );
});

test('rows that need no SQL are the same, and in the same order', async () => {
  await fc.assert(
    fc.asyncProperty(
      data,
      fc.array(rowQuery, { minLength: 8, maxLength: 8 }),
      async ({ first, upserts }, statements) => {
        const world = await newWorld(first, changed(first, upserts));
        for (const { sql, isOrdered } of statements) {
          if (isOrdered) await ways.expectSameOrder(world, sql);
          else await ways.expectSameRows(world, sql);
          if (!isOrdered) await ways.expectSameRows(world, sql, { threads: 3 });
        }
      },
    ),
    { numRuns: 10 },
  );
});

test('a kernel inside of a larger statement changes none of its rows', async () => {
  await fc.assert(
    fc.asyncProperty(data, async ({ first, upserts }) => {
      const world = await newWorld(first, changed(first, upserts));
      for (const sql of AROUND) await ways.expectSameRows(world, sql);
    }),
    { numRuns: 6 },
  );
});

test('a kernel goes through many chunks, and hands over many blocks of results', async () => {
  const world = await newIngest();
  await write(world, [FIRST], 1);
  const count = 27_000;
  const long = Array.from({ length: count }, (_, i): Row => {
    // Most rows are out of order, and there is a gap in time.
    const at_ = (i * 7) % count;
    return {
      host: assertDefined(['a', 'b', 'c'][at_ % 3], 'a host'),
      region: undefined,
      measure: 'm',
      second: at_ / 10 + (at_ > 20_000 ? 300 : 0),
      cells: [
        { Name: 'd', Type: 'DOUBLE', Value: `${at_ / 8}` },
        ...(at_ % 5 === 0 ? [] : [{ Name: 'b', Type: 'BIGINT', Value: `${at_}` }]),
      ],
    };
  });
  await write(world, long, 1);
  const statements = [
    ...['1ms', '1s', '1m', '7m', '1h', '1d'].map(
      (bin) => `SELECT host, bin(time, ${bin}) AS t, avg(d), sum(b), min(b), max(d), count(b)
        FROM iot.sensors GROUP BY host, bin(time, ${bin})`,
    ),
    `SELECT bin(time, 1s), max_by(d, time), count(*) FROM iot.sensors
       WHERE time BETWEEN ${at(700)} AND ${at(2500)} AND b > 100 GROUP BY bin(time, 1s)`,
    'SELECT count(*), sum(b), avg(b), max(time) FROM iot.sensors WHERE d > 100 AND d < 1000',
  ];
  for (const sql of statements) {
    const own = await ways.expectSameRows(world, sql);
    expect(own).not.toHaveProperty('error');
    await ways.expectSameRows(world, sql, { cuts: [900, 2200] });
  }
  const [whole] = statements;
  const result = await ways.answer(world, assertDefined(whole, 'a statement'), { kernels: true });
  expect(result).toHaveProperty('rows.length', count + 1);
});

test('a series with two values for a time is refused in the same words', async () => {
  const world = await newIngest();
  const row = { region: undefined, measure: 'm', cells: FIRST.cells };
  await write(
    world,
    [FIRST, { ...row, host: 'a', second: 1 }, { ...row, host: 'b', second: 1 }],
    1,
  );
  const sql = 'SELECT measure_name, create_time_series(time, d) FROM iot.sensors GROUP BY 1';
  expect(await ways.expectSameRows(world, sql)).toEqual({
    isInternal: false,
    error: 'create_time_series() has two values for 2023-11-14 21:06:41.123000000',
  });
});

test('results beyond what a double holds are the same, or fail in the same words', async () => {
  const world = await newIngest();
  const large = ['1.7e308', '1.6e308', '-1e308', '1e200'].map(
    (Value, at_): Row => ({
      ...FIRST,
      host: 'a',
      second: at_,
      cells: [{ Name: 'd', Type: 'DOUBLE', Value }],
    }),
  );
  await write(world, [FIRST, ...large], 1);
  for (const aggregate of ['sum', 'avg', 'stddev', 'stddev_pop', 'variance', 'var_pop', 'max']) {
    const sql = `SELECT ${aggregate}(d) FROM iot.sensors WHERE host = 'a'`;
    await ways.expectSameRows(world, sql);
    await ways.expectSameRows(world, sql, { cuts: [1, 2] });
  }
});

test('integers that overflow fail in the same words, and only in rows that count', async () => {
  const world = await newIngest();
  const large = ['9223372036854775807', '5', '-9223372036854775808'].map(
    (Value, at_): Row => ({
      ...FIRST,
      host: 'a',
      second: at_,
      cells: [{ Name: 'big', Type: 'BIGINT', Value }],
    }),
  );
  await write(world, [FIRST, ...large], 1);
  for (const value of ['big + 1', 'big - 6', 'big * 3', 'big * -1', 'abs(big)']) {
    for (const condition of ['big > 5', 'big < 5', 'big = 5']) {
      await ways.expectSameRows(
        world,
        `SELECT max(${value}) FROM iot.sensors WHERE host = 'a' AND ${condition}`,
      );
    }
    await ways.expectSameRows(
      world,
      `SELECT sum(CASE WHEN big = 5 THEN ${value} END) FROM iot.sensors WHERE host = 'a'`,
    );
  }
});
