/**
 * Tests that lag() gives the same values whether an operator follows the rows of each series or SQL
 * sorts them. The older rows are in an object, every series goes on in memory, and some rows come
 * late or a second time.
 */

import * as fc from 'fast-check';
import { test } from 'vitest';
import { expectReferenceResult } from '../../../../test/differential/compare.ts';
import { withDatabase } from '../../../../test/differential/database.ts';
import { scaled } from '../../../../test/harness/scale.ts';
import { at, FIRST, rows, write } from '../../../../test/support/sql/random-statements.ts';

const OVER = 'OVER (PARTITION BY host, region, measure_name ORDER BY time)';
const statement = fc
  .record({
    keys: fc.subarray(['host', 'region', 'bin(time, 7m)']),
    aggregates: fc.subarray(
      [
        'max(step + 1)',
        'avg(step)',
        'count(step)',
        'count(*)',
        'sum(earlier)',
        'min(other)',
        'count(earlier) FILTER (WHERE b > 0)',
        'count_if(step > 1)',
        'max_by(b, time)',
        'sum(CASE WHEN o THEN step ELSE earlier END)',
        'avg(abs(d - earlier))',
        'max(b - other)',
        'avg(b - other)',
      ],
      { minLength: 1 },
    ),
    conditions: fc.subarray(
      [`time >= ${at(700)}`, `time < ${at(3100)}`, 'd > 0', 'b IS NOT NULL', "host <> 'b'", 'o'],
      { maxLength: 3 },
    ),
    later: fc.constantFrom('', ' WHERE step > 0', ' WHERE earlier IS NOT NULL AND d < 5'),
  })
  .map(({ keys, aggregates, conditions, later }) => {
    const group = keys.length === 0 ? '' : ` GROUP BY ${keys.join(', ')}`;
    const sql = `SELECT ${[...keys, ...aggregates].join(', ')} FROM (
      SELECT *, d - lag(d) ${OVER} AS step, lag(d) ${OVER} AS earlier, lag(b) ${OVER} AS other
      FROM iot.sensors WHERE ${["host <> 'none'", ...conditions].join(' AND ')})${later}${group}`;
    // The planner drops a window whose values nothing reads.
    const needsWindow = [...aggregates, later].some((text) => /step|earlier|other/.test(text));
    return { sql, needsWindow };
  });

test('the window operator finds the same previous rows as SQL', async () => {
  const statements = fc.array(statement, { minLength: 8, maxLength: 8 });
  await fc.assert(
    fc.property(rows, statements, async (all, asked) => {
      await withDatabase(async (database) => {
        const first = { ...FIRST, second: 0 };
        const isLate = (at_: number): boolean => at_ % 5 === 0;
        const old = all.filter(({ second }, at_) => second < 2000 && !isLate(at_));
        await write(database, [first, ...old], 1);
        await database.seal('sensors', { cut: false });
        await database.cacheObjects('sensors');
        const recent = all.filter(({ second }, at_) => second >= 2000 || isLate(at_));
        await write(database, [...recent, ...old.slice(0, 3)], 2);
        for (const { sql, needsWindow } of asked)
          await expectReferenceResult(
            database,
            sql,
            needsWindow ? { takes: ['series_windows'] } : {},
          );
      });
    }),
    { numRuns: scaled(8) },
  );
});
