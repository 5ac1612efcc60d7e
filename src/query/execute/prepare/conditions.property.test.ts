/**
 * Tests that conditions on measures choose the same rows in a kernel as in SQL, in objects with
 * many rows of a series. Their values change slowly, so that whole blocks of rows pass or do not.
 */
import fc from 'fast-check';
import { afterAll, beforeAll, test } from 'vitest';
import { BothWays } from '../../../../test/differential/both-ways.ts';
import { newIngest } from '../../../../test/support/new-ingest.ts';
import { FIRST, type Row, write } from '../../../../test/support/random-statements.ts';

let ways: BothWays;
beforeAll(async () => {
  ways = await BothWays.open();
});
afterAll(() => ways.close());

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
    fc.asyncProperty(
      data,
      fc.array(condition, { minLength: 12, maxLength: 12 }),
      async ({ doubles, integers }, conditions) => {
        const world = await newIngest();
        const rows = Array.from({ length: ROWS }, (_, second): Row => {
          const [d, b] = [doubles[second], integers[second]];
          const cells = [
            ...(d === undefined ? [] : [{ Name: 'd', Type: 'DOUBLE', Value: d }]),
            ...(b === undefined ? [] : [{ Name: 'b', Type: 'BIGINT', Value: b }]),
            { Name: 'o', Type: 'BOOLEAN', Value: 'true' },
          ];
          return { host: 'a', region: undefined, measure: 'm', second, cells };
        });
        await write(world, [FIRST, ...rows], 1);
        await ways.seal(world);
        for (const where of conditions) {
          await ways.expectSameRows(
            world,
            `SELECT count(*), max(time) FROM iot.sensors WHERE ${where}`,
          );
          const all = `SELECT time, d, b FROM iot.sensors WHERE ${where}`;
          await ways.expectSameRows(world, all, { threads: 2 });
          // SQL gets the rows that are left, and decides the rest.
          const other = `SELECT count(*) FROM iot.sensors WHERE d = -7.3e0 OR ${where}`;
          const rest = `SELECT time, d FROM iot.sensors WHERE (${where}) AND d % 2 <> (${other})`;
          await ways.expectSameRows(world, rest, { threads: 2 });
        }
      },
    ),
    { numRuns: 6 },
  );
});
