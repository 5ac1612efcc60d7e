/** Tests that objects with deletion lists answer as objects do that never had these rows. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { BothWays } from '../../../../test/differential/both-ways.ts';
import { START_MS } from '../../../../test/support/new-catalog.ts';
import { type IngestWorld, newIngest } from '../../../../test/support/new-ingest.ts';
import { at, FIRST, type Row, write } from '../../../../test/support/random-statements.ts';

let ways: BothWays;
let listed: IngestWorld;
let without: IngestWorld;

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
/** The time of second 0. */
const FIRST_MS = START_MS - 4_000_000;
const SECOND = `((time // 1000000 - ${FIRST_MS}) // 1000)`;
const DELETED = `d0 = 'b' OR ${SECOND} % 7 = 3 OR ${SECOND} BETWEEN 600 AND 899 OR ${SECOND} >= 3650`;

beforeAll(async () => {
  ways = await BothWays.open();
  [listed, without] = [await newIngest(), await newIngest()];
  // The first object has a summary, and the second is too small for one.
  const objects = [rowsOf({ from: 0, until: 3600 }), rowsOf({ from: 3600, until: 3700 })];
  for (const world of [listed, without]) {
    await write(world, [{ ...FIRST, second: 1 }], 1);
    for (const rows of objects) {
      await write(world, world === listed ? rows : rows.filter((row) => !isDeleted(row)), 2);
      await ways.seal(world);
    }
  }
  await ways.thin(listed, DELETED);
  // Some of these rows were deleted with a higher version. Others lose to those that are there.
  const again = rowsOf({ from: 1000, until: 1010 });
  for (const world of [listed, without]) await write(world, again, 1);
});
afterAll(() => ways.close());

const bagOf = (answer: Awaited<ReturnType<BothWays['answer']>>) =>
  'rows' in answer ? answer.rows.map((row) => JSON.stringify(row)).toSorted() : answer.error;

test.each([
  'SELECT count(*) FROM iot.sensors',
  `SELECT count(*), min(time), max(time) FROM iot.sensors WHERE time >= ${at(3600)}`,
  `SELECT count(*) FROM iot.sensors WHERE time >= ${at(3600)}`,
  'SELECT host, count(*), sum(d), max(v), max_by(d, time) FROM iot.sensors GROUP BY 1',
  'SELECT bin(time, 1h), count(DISTINCT host), sum(d) FROM iot.sensors GROUP BY 1',
  `SELECT bin(time, 1m), sum(d) FROM iot.sensors WHERE host = 'c' AND time < ${at(950)} GROUP BY 1`,
  `SELECT host, time, d, v FROM iot.sensors WHERE time BETWEEN ${at(590)} AND ${at(1020)}`,
])('SQL, decoded objects and extracted rows agree: %s', async (sql) => {
  const expected = bagOf(await ways.answer(without, sql, { kernels: false }));
  expect(expected).toContainEqual(expect.stringMatching(/^\["/));
  expect(bagOf(await ways.answer(listed, sql, { kernels: false }))).toEqual(expected);
  expect(bagOf(await ways.summedAnswer(listed, sql))).toEqual(expected);
  expect(bagOf(await ways.answer(listed, sql, { kernels: true }))).toEqual(expected);
});
