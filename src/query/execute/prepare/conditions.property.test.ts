/**
 * Tests that conditions on measures choose the same rows in a kernel as in SQL, in objects with
 * many rows of a series. Their values change slowly, so that whole blocks of rows pass or do not.
 */

import * as fc from 'fast-check';
import { test } from 'vitest';
import { withDatabase } from '../../../../test/differential/database.ts';
import { scaled } from '../../../../test/harness/scale.ts';
import {
  expectSameRows,
  FIRST,
  type Row,
  write,
} from '../../../../test/support/sql/random-statements.ts';

const ROWS = 2500;
/** Some of them lie between two numbers of single precision, or beyond all of them. */
const LEVELS = ['0', '0.1', '-7.3', '16777217', '16777216', '1e300', '-1e300', '1e-310', '90'];
const INTEGERS = ['0', '-1', '16777217', '9007199254740993', '9223372036854775807', '12'];

/** The value of each row, which stays the same for as many rows as are told, or is missing. */
const stretches = (values: readonly string[]) =>
  fc
    .array(
      fc.record({
        value: fc.constantFrom(...values, undefined),
        rows: fc.constantFrom(1, 3, 120, 128, 400, 1100),
      }),
      { minLength: 6, maxLength: 30 },
    )
    .map((all) => all.flatMap(({ value, rows }) => Array<string | undefined>(rows).fill(value)));

const data = fc.record({ doubles: stretches(LEVELS), integers: stretches(INTEGERS) });

const operator = fc.constantFrom('<', '<=', '>', '>=', '=', '<>');
const comparison = fc.oneof(
  fc.tuple(fc.constant('d'), operator, fc.constantFrom(...LEVELS.map((text) => `${text}e0`))),
  fc.tuple(fc.constant('b'), operator, fc.constantFrom(...INTEGERS)),
);
const condition = fc
  .tuple(
    fc.array(
      fc.tuple(fc.boolean(), comparison).map(([isNegated, [column, sign, value]]) => {
        const text = `${column} ${sign} ${value.replace(/e(-?\d+)e0$/, 'e$1')}`;
        return isNegated ? `NOT (${text})` : text;
      }),
      { minLength: 1, maxLength: 3 },
    ),
    fc.constantFrom(' AND ', ' OR '),
  )
  .map(([all, between]) => all.join(between));

test('conditions choose the rows that SQL chooses', async () => {
  await fc.assert(
    fc.property(
      data,
      fc.array(condition, { minLength: 12, maxLength: 12 }),
      async ({ doubles, integers }, conditions) => {
        await withDatabase(async (database) => {
          const rows = Array.from({ length: ROWS }, (_, second): Row => {
            const [d, b] = [doubles[second], integers[second]];
            const cells = [
              ...(d === undefined ? [] : [{ Name: 'd', Type: 'DOUBLE', Value: d }]),
              ...(b === undefined ? [] : [{ Name: 'b', Type: 'BIGINT', Value: b }]),
              { Name: 'o', Type: 'BOOLEAN', Value: 'true' },
            ];
            return { host: 'a', region: undefined, measure: 'm', second, cells };
          });
          await write(database, [FIRST, ...rows], 1);
          await database.seal('sensors', { cut: false });
          await database.cacheObjects('sensors', ['default', 'divided']);
          for (const where of conditions) {
            await expectSameRows(
              database,
              `SELECT count(*), max(time) FROM iot.sensors WHERE ${where}`,
            );
            const all = `SELECT time, d, b FROM iot.sensors WHERE ${where}`;
            await expectSameRows(database, all, { executors: ['divided'] });
            // SQL gets the rows that are left, and decides the rest.
            const other = `SELECT count(*) FROM iot.sensors WHERE d = -7.3e0 OR ${where}`;
            const rest = `SELECT time, d FROM iot.sensors WHERE (${where}) AND d % 2 <> (${other})`;
            await expectSameRows(database, rest, { executors: ['divided'] });
          }
        });
      },
    ),
    { numRuns: scaled(6) },
  );
});
