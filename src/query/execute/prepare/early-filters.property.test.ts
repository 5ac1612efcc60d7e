/**
 * Tests that statements have the same answers whether or not rows are left out before SQL reads
 * them. Conditions must not be moved to where they would hold for other rows.
 */

import * as fc from 'fast-check';
import { test } from 'vitest';
import { withDatabase } from '../../../../test/differential/database.ts';
import { scaled } from '../../../../test/harness/scale.ts';
import {
  expectSameRows,
  FIRST,
  rows,
  write,
} from '../../../../test/support/sql/random-statements.ts';

/** A kernel makes these groups, as is expected of all statements that are compared. */
const SOME = '(SELECT count(*) FROM iot.sensors) > 0';

const joined = (type: string): string =>
  `SELECT a.time, a.d, b.b, b.five, c.d FROM iot.sensors a
     ${type} JOIN (SELECT time, d, b, 5 AS five FROM iot.sensors WHERE d > 1) b
       ON a.time = b.time AND b.b >= 0 AND a.d < 4
     ${type} JOIN iot.sensors c ON c.time = a.time AND c.d <> 2 AND c.host <> 'b'`;

const STATEMENTS: readonly string[] = [
  ...['INNER', 'LEFT', 'RIGHT', 'FULL'].flatMap((type) => [
    `${joined(type)} WHERE a.d > 0 AND ${SOME}`,
    `${joined(type)} WHERE b.five IS NULL AND c.d IS NULL AND ${SOME}`,
    `${joined(type)} WHERE coalesce(b.b, 1) = 1 AND (a.d IS NULL OR a.d > 1) AND ${SOME}`,
  ]),
  `SELECT * FROM (SELECT time, d, lag(d) OVER (PARTITION BY host ORDER BY time) AS p
     FROM iot.sensors WHERE b > 0) WHERE d > 1 AND p > 0 AND ${SOME}`,
  `SELECT * FROM (SELECT time, d FROM iot.sensors ORDER BY time, host, d LIMIT 9)
     WHERE d > 1 AND ${SOME}`,
  `SELECT * FROM (SELECT DISTINCT d, b FROM iot.sensors WHERE b <> 3) WHERE d > 1 AND ${SOME}`,
  `SELECT * FROM (SELECT d FROM iot.sensors WHERE d < 3 UNION ALL SELECT d * 2 FROM iot.sensors)
     WHERE d > 1 AND ${SOME}`,
  `WITH w AS (SELECT time, d, d * 2 AS e FROM iot.sensors WHERE host <> 'c')
     SELECT x.d, y.e FROM w x JOIN w y ON x.time = y.time WHERE x.d > 1 AND y.e < 4 AND ${SOME}`,
  `SELECT time, d FROM iot.sensors a WHERE b >= 0 AND ${SOME} AND EXISTS (
     SELECT 1 FROM iot.sensors c WHERE c.time = a.time AND c.d >= a.d AND c.b < 5)`,
  `SELECT time, e FROM (SELECT time, host, d + 1 AS e FROM iot.sensors WHERE d > 0)
     WHERE e > 2 AND host LIKE '%a%' AND ${SOME}`,
  `SELECT host, array_agg(d ORDER BY time, d) FROM iot.sensors WHERE d > 1 AND ${SOME}
     GROUP BY host HAVING count(*) > 1`,
];

test('rows that SQL never gets would have been left out', async () => {
  await fc.assert(
    fc.property(rows, async (all) => {
      await withDatabase(async (database) => {
        await write(database, [FIRST, ...all], 1);
        for (const sql of STATEMENTS)
          await expectSameRows(database, sql, { executors: ['divided'] });
      });
    }),
    { numRuns: scaled(8) },
  );
});
