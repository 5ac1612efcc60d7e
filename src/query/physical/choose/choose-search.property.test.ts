/** Tests that a bound on the first sort key never removes a row of the result. */

import * as fc from 'fast-check';
import { afterAll, beforeAll, test } from 'vitest';
import { expectReferenceResult } from '../../../../test/differential/compare.ts';
import { Database } from '../../../../test/differential/database.ts';
import { scaled } from '../../../../test/harness/scale.ts';
import { at, FIRST, type Row, write } from '../../../../test/support/sql/random-statements.ts';

/** The doubles of each object. The last ones stay in the memory store. */
const DOUBLES: readonly (readonly (string | undefined)[])[] = [
  ['900', '-900', '1'],
  ['1e300', '-800', '2'],
  ['1e300', undefined],
  ['1e299', '0.30000000000000004', '-0.0'],
  [undefined, undefined],
  ['0.1', '0.1', '0.3'],
  ['0', '-1e299', undefined],
  ['0.30000000000000004', '1e-300'],
  ['-1.5e300', '-1'],
  ['7', '7', '-7'],
  ['8', undefined, '-3'],
];

function rowsOf(object: number): readonly Row[] {
  return DOUBLES[object]!.map((double, row) => {
    const integer = BigInt((object * 5 + row) % 7) + (row === 1 ? -(2n ** 62n) : 2n ** 62n);
    const cells = [
      { Name: 'v', Type: 'VARCHAR', Value: `row ${row} of ${object}` },
      ...(double === undefined ? [] : [{ Name: 'd', Type: 'DOUBLE', Value: double }]),
      ...(object % 4 === 2 ? [] : [{ Name: 'b', Type: 'BIGINT', Value: `${integer}` }]),
    ];
    return { host: 'abc'[row]!, region: 'eu', measure: 'm', second: 10 * object + row + 1, cells };
  });
}

let database: Database;
beforeAll(async () => {
  database = await Database.open();
  await write(database, [FIRST], 1);
  for (const object of DOUBLES.keys()) {
    await write(database, rowsOf(object), 1);
    if (object < DOUBLES.length - 1) await database.seal('sensors', { cut: false });
    // The statistics of the first object still have its deleted and its replaced value.
    if (object === 0) await database.execute("DELETE FROM iot.sensors WHERE host = 'b'");
  }
  await write(
    database,
    [{ ...rowsOf(9)[0]!, cells: [{ Name: 'd', Type: 'DOUBLE', Value: '0' }] }],
    2,
  );
});
afterAll(() => database.close());

const statements = fc
  .record({
    key: fc.constantFrom('d', 'd', 'b'),
    order: fc.constantFrom('DESC', 'ASC', 'DESC', 'ASC', 'DESC NULLS FIRST'),
    condition: fc.oneof(
      fc.constant('true'),
      fc.constantFrom("host = 'a'", `time > ${at(32)}`, "v LIKE 'row 1%'", 'd < 1'),
    ),
    offset: fc.constantFrom(0, 0, 2),
    limit: fc.oneof(fc.integer({ min: 1, max: 7 }), fc.integer({ min: 0, max: 30 })),
  })
  .map(
    ({ key, order, condition, offset, limit }) =>
      `SELECT time, d, b, upper(v) FROM iot.sensors ${condition === 'true' ? '' : `WHERE ${condition}`}
       ORDER BY ${key} ${order}, time, host OFFSET ${offset} LIMIT ${limit}`,
  );

test('top-N over objects returns the rows of the reference mode', async () => {
  await fc.assert(
    fc.property(statements, async (sql) => {
      await expectReferenceResult(database, sql, {
        executors: ['cold-default', 'files'],
        isOrdered: true,
      });
    }),
    { numRuns: scaled(100) },
  );
});
