/** Tests that questions answered without reading objects have the answers of their rows. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { expectReferenceResult } from '../../../../test/differential/compare.ts';
import { withDatabase } from '../../../../test/differential/database.ts';
import { scaled } from '../../../../test/harness/scale.ts';
import {
  at,
  FIRST,
  type Row,
  rows,
  write,
} from '../../../../test/support/sql/random-statements.ts';

const second = fc.integer({ min: -100, max: 4100 });
const condition = fc.oneof(
  fc.constant(''),
  second.map((from) => `WHERE time >= ${at(from)}`),
  second.map((until) => `WHERE time < ${at(until)}`),
  fc.tuple(second, second).map(([a, b]) => `WHERE time BETWEEN ${at(a)} AND ${at(b)}`),
  fc.constant("WHERE host = 'a'"),
);
const statement = fc
  .record({
    items: fc.subarray(['count(*)', 'min(time)', 'max(time)', 'count(d)'], { minLength: 1 }),
    condition,
  })
  .map(({ items, condition: where }) => `SELECT ${items.join(', ')} FROM iot.sensors ${where}`);

/** The rows of three periods: two are objects, the last is in memory, and some of it comes late. */
const history = fc.record({ periods: fc.tuple(rows, rows, rows), late: rows });

test('numbers of rows and their times are those of the rows', async () => {
  await fc.assert(
    fc.property(
      history,
      fc.array(statement, { minLength: 8, maxLength: 8 }),
      async ({ periods, late }, statements) => {
        await withDatabase(async (database) => {
          const within = (all: readonly Row[], period: number): readonly Row[] =>
            all.map((row) => ({ ...row, second: period * 1300 + row.second / 4 }));
          for (const [period, own] of periods.entries()) {
            await write(
              database,
              [{ ...FIRST, second: period * 1300 + 1 / 8 }, ...within(own, period)],
              1,
            );
            if (period < 2) await database.seal('sensors', { cut: false });
          }
          await write(database, within(late.slice(0, 3), 1), 2);
          for (const sql of statements)
            await expectReferenceResult(database, sql, { executors: ['cold-default'] });
        });
      },
    ),
    { numRuns: scaled(25) },
  );
});

test('a question about all rows opens no object', async () => {
  await withDatabase(async (database) => {
    await write(database, [FIRST], 1);
    await database.seal('sensors', { cut: false });
    const plan = await database.explain(
      'SELECT count(*), max(time) FROM iot.sensors',
      'cold-default',
    );
    expect(plan).toContain('1 objects answered without reading their rows');
    expect(plan).toContain('Tile kernel');
  });
});
