/** Tests that objects with deletion lists answer as objects do that never had these rows. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { expectReferenceResult } from '../../../../test/differential/compare.ts';
import { Database, EXECUTORS, REFERENCE_HINT } from '../../../../test/differential/database.ts';
import { at, FIRST, type Row, write } from '../../../../test/support/sql/random-statements.ts';

let database: Database;

function rowsOf(seconds: { readonly from: number; readonly until: number }): readonly Row[] {
  return Array.from({ length: (seconds.until - seconds.from) * 5 }, (_, i): Row => {
    const cells = [
      { Name: 'd', Type: 'DOUBLE', Value: `${((i * 7) % 1000) / 4}` },
      ...(i % 3 === 0 ? [] : [{ Name: 'v', Type: 'VARCHAR', Value: `text ${i % 11}` }]),
    ];
    const second = seconds.from + Math.floor(i / 5);
    return { host: 'abcde'[i % 5]!, region: 'eu', measure: 'm', second, cells };
  });
}

/** A whole series, rows all over the others, a stretch of time, and the last rows of an object. */
const isDeleted = ({ host, second }: Row) =>
  host === 'b' || second % 7 === 3 || (second >= 600 && second < 900) || second >= 3650;
const SECOND = `date_diff('second', ${at(0)}, time)`;
const DELETED = `host = 'b' OR ${SECOND} % 7 = 3 OR ${SECOND} BETWEEN 600 AND 899 OR ${SECOND} >= 3650`;

beforeAll(async () => {
  database = await Database.open();
  await database.world.catalog.own.createTable({ database: 'iot', table: 'without' });
  // The first object has a summary, and the second is too small for one.
  const objects = [rowsOf({ from: 0, until: 3600 }), rowsOf({ from: 3600, until: 3700 })];
  for (const table of ['sensors', 'without']) {
    await write(database, [{ ...FIRST, second: 1 }], 1, table);
    for (const rows of objects) {
      await write(
        database,
        rows.filter((row) => table === 'sensors' || !isDeleted(row)),
        2,
        table,
      );
      await database.seal(table, { cut: false });
    }
  }
  await database.execute(`DELETE FROM iot.sensors WHERE ${DELETED}`);
  // Some of these rows were deleted with a higher version. Others lose to those that are there.
  const again = rowsOf({ from: 1000, until: 1010 });
  for (const table of ['sensors', 'without']) await write(database, again, 1, table);
  await database.cacheObjects('sensors');
});
afterAll(() => database.close());

test.each([
  'SELECT count(*) FROM iot.sensors',
  `SELECT count(*), min(time), max(time) FROM iot.sensors WHERE time >= ${at(3600)}`,
  `SELECT count(*) FROM iot.sensors WHERE time >= ${at(3600)}`,
  'SELECT host, count(*), sum(d), max(v), max_by(d, time) FROM iot.sensors GROUP BY 1',
  'SELECT bin(time, 1h), count(DISTINCT host), sum(d) FROM iot.sensors GROUP BY 1',
  `SELECT bin(time, 1m), sum(d) FROM iot.sensors WHERE host = 'c' AND time < ${at(950)} GROUP BY 1`,
  `SELECT host, time, d, v FROM iot.sensors WHERE time BETWEEN ${at(590)} AND ${at(1020)}`,
])('SQL, decoded objects and extracted rows agree: %s', async (sql) => {
  const reference = sql.replace('iot.sensors', 'iot.without');
  const expected = await expectReferenceResult(database, sql, { reference, executors: EXECUTORS });
  expect(expected).toHaveProperty('rows.0');
  await expectReferenceResult(database, REFERENCE_HINT + sql, { reference });
});
