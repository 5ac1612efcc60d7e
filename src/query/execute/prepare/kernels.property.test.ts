/**
 * Tests that kernels and SQL give the same answers. The rows are random, with several layouts,
 * NULLs, late rows and upserts, in one tile or two. So are groupings, aggregates and conditions.
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Database, withDatabase } from '../../../../test/differential/database.ts';
import { scaled } from '../../../../test/harness/scale.ts';
import {
  AROUND,
  at,
  changed,
  changes,
  expectSameGroups,
  expectSameRows,
  FIRST,
  ordered,
  query,
  type Row,
  rowQuery,
  rows,
  write,
} from '../../../../test/support/sql/random-statements.ts';
import { assertDefined } from '../../../base/assert.ts';

async function load(database: Database, first: readonly Row[], late: readonly Row[]) {
  await write(database, [FIRST], 1);
  await write(database, first, 1);
  await write(database, late, 2);
}

/** Starts a new tile after the rows before each of these seconds. */
async function writeInTiles(database: Database, all: readonly Row[], cuts: readonly number[]) {
  const ends = [...cuts.toSorted((a, b) => a - b), Infinity];
  for (const [at_, end] of ends.entries()) {
    const own = all.filter(({ second }) => second >= (ends[at_ - 1] ?? -Infinity) && second < end);
    await write(database, own, 1);
    if (own.length > 0 && end < Infinity) await database.cut('sensors');
  }
}

/** These merge the groups of several threads, and of several processes. */
const IN_PARTS = ['divided', 'remote'] as const;

const data = fc.record({ first: rows, upserts: changes });

test('a kernel and SQL give the same answers', async () => {
  await fc.assert(
    fc.property(
      data,
      fc.array(query, { minLength: 8, maxLength: 8 }),
      async ({ first, upserts }, queries) => {
        await withDatabase(async (database) => {
          await load(database, first, changed(first, upserts));
          for (const each of queries) {
            await expectSameGroups(database, each);
          }
        });
      },
    ),
    { numRuns: scaled(10) },
  );
});

test('a kernel over decoded objects gives the same answers', async () => {
  await fc.assert(
    fc.property(
      data,
      fc.array(query, { minLength: 6, maxLength: 6 }),
      fc.array(rowQuery, { minLength: 6, maxLength: 6 }),
      async ({ first, upserts }, queries, statements) => {
        await withDatabase(async (database) => {
          await load(database, first, []);
          await database.seal('sensors', { cut: false });
          await database.cacheObjects('sensors');
          await write(database, changed(first, upserts), 2);
          for (const each of queries) await expectSameGroups(database, each);
          for (const { sql } of statements) await expectSameRows(database, sql);
        });
      },
    ),
    { numRuns: scaled(6) },
  );
});

test('groups of several tiles are those of all rows, also if each part is grouped alone', async () => {
  await fc.assert(
    fc.property(
      data,
      fc.uniqueArray(fc.integer({ min: 1, max: 3990 }), { maxLength: 4 }),
      fc.array(query, { minLength: 8, maxLength: 8 }),
      async ({ first, upserts }, cuts, queries) => {
        await withDatabase(async (database) => {
          await writeInTiles(database, [FIRST, ...first], cuts);
          await write(database, changed(first, upserts), 2);
          for (const each of queries)
            await expectSameGroups(database, each, ['default', ...IN_PARTS]);
          expect((await database.fastPathCounts()).has('remote_aggregation')).toBe(true);
        });
      },
    ),
    { numRuns: scaled(12) },
  );
});

test('a result that needs no SQL is in the same order, from and up to the same row', async () => {
  await fc.assert(
    fc.property(
      data,
      fc.array(ordered, { minLength: 6, maxLength: 6 }),
      async ({ first, upserts }, statements) => {
        await withDatabase(async (database) => {
          await load(database, first, changed(first, upserts));
          for (const sql of statements) {
            await expectSameRows(database, sql, { isOrdered: true });
          }
        });
      },
    ),
    { numRuns: scaled(10) },
  );
});

test('rows that need no SQL are the same, and in the same order', async () => {
  await fc.assert(
    fc.property(
      data,
      fc.array(rowQuery, { minLength: 8, maxLength: 8 }),
      async ({ first, upserts }, statements) => {
        await withDatabase(async (database) => {
          await load(database, first, changed(first, upserts));
          for (const { sql, isOrdered } of statements) {
            if (isOrdered) await expectSameRows(database, sql, { isOrdered: true });
            else await expectSameRows(database, sql);
            if (!isOrdered) await expectSameRows(database, sql, { executors: ['divided'] });
          }
        });
      },
    ),
    { numRuns: scaled(10) },
  );
});

test('a kernel inside of a larger statement changes none of its rows', async () => {
  await fc.assert(
    fc.property(data, async ({ first, upserts }) => {
      await withDatabase(async (database) => {
        await load(database, first, changed(first, upserts));
        for (const sql of AROUND) await expectSameRows(database, sql, { mayFail: true });
      });
    }),
    { numRuns: scaled(6) },
  );
});

test('a kernel goes through many chunks, and hands over many blocks of results', async () => {
  await withDatabase(async (database) => {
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
    await writeInTiles(database, [FIRST, ...long], [900, 2200]);
    const statements = [
      ...['1ms', '1s', '1m', '7m', '1h', '1d'].map(
        (bin) => `SELECT host, bin(time, ${bin}) AS t, avg(d), sum(b), min(b), max(d), count(b)
        FROM iot.sensors GROUP BY host, bin(time, ${bin})`,
      ),
      `SELECT bin(time, 1s), max_by(d, time), count(*) FROM iot.sensors
       WHERE time BETWEEN ${at(700)} AND ${at(2500)} AND b > 100 GROUP BY bin(time, 1s)`,
      'SELECT count(*), sum(b), avg(b), max(time) FROM iot.sensors WHERE d > 100 AND d < 1000',
    ];
    for (const sql of statements)
      await expectSameRows(database, sql, { executors: ['default', ...IN_PARTS] });
    const [whole] = statements;
    const result = await database.query(assertDefined(whole, 'a statement'));
    expect(result).toHaveProperty('rows.length', count + 1);
  });
});

test('a series with two values for a time is refused in the same words', async () => {
  await withDatabase(async (database) => {
    const row = { region: undefined, measure: 'm', cells: FIRST.cells };
    await write(
      database,
      [FIRST, { ...row, host: 'a', second: 1 }, { ...row, host: 'b', second: 1 }],
      1,
    );
    const sql = 'SELECT measure_name, create_time_series(time, d) FROM iot.sensors GROUP BY 1';
    expect(await expectSameRows(database, sql, { mayFail: true })).toEqual({
      isInternal: false,
      error: expect.stringContaining(
        'create_time_series() has two values for 2023-11-14 21:06:41.123000000',
      ),
    });
  });
});

test('results beyond what a double holds are the same, or fail in the same words', async () => {
  await withDatabase(async (database) => {
    const large = ['1.7e308', '1.6e308', '-1e308', '1e200'].map(
      (Value, at_): Row => ({
        ...FIRST,
        host: 'a',
        second: at_,
        cells: [{ Name: 'd', Type: 'DOUBLE', Value }],
      }),
    );
    await writeInTiles(database, [FIRST, ...large], [1, 2]);
    for (const aggregate of ['sum', 'avg', 'stddev', 'stddev_pop', 'variance', 'var_pop', 'max']) {
      const sql = `SELECT ${aggregate}(d) FROM iot.sensors WHERE host = 'a'`;
      await expectSameRows(database, sql, { executors: ['default', ...IN_PARTS] });
    }
  });
});

test('integers that overflow fail in the same words, and only in rows that count', async () => {
  await withDatabase(async (database) => {
    const large = ['9223372036854775807', '5', '-9223372036854775808'].map(
      (Value, at_): Row => ({
        ...FIRST,
        host: 'a',
        second: at_,
        cells: [{ Name: 'big', Type: 'BIGINT', Value }],
      }),
    );
    await write(database, [FIRST, ...large], 1);
    for (const value of ['big + 1', 'big - 6', 'big * 3', 'big * -1', 'abs(big)']) {
      for (const condition of ['big > 5', 'big < 5', 'big = 5']) {
        await expectSameRows(
          database,
          `SELECT max(${value}) FROM iot.sensors WHERE host = 'a' AND ${condition}`,
          { mayFail: true },
        );
      }
      await expectSameRows(
        database,
        `SELECT sum(CASE WHEN big = 5 THEN ${value} END) FROM iot.sensors WHERE host = 'a'`,
        { mayFail: true },
      );
    }
  });
});
