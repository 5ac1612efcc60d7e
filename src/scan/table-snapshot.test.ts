/** Tests that a snapshot stays consistent if its table changes while remote rows are fetched. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { BothWays } from '../../test/differential/both-ways.ts';
import { type IngestWorld, newIngest } from '../../test/support/new-ingest.ts';
import { type Row, write } from '../../test/support/random-statements.ts';

/** Rows are sent as groups only if there are many. */
const ROWS = Array.from({ length: 10_000 }, (_, at): Row => {
  const cells = [{ Name: 'b', Type: 'BIGINT', Value: '1' }];
  return { host: 'a', region: undefined, measure: 'm', second: at / 5, cells };
});

let ways: BothWays;
beforeAll(async () => {
  ways = await BothWays.open();
});
afterAll(() => ways.close());

test.each<[string, (world: IngestWorld) => Promise<unknown>]>([
  ['nothing changes', async () => {}],
  ['they are sealed', (world) => ways.seal(world)],
  [
    'some are written again, into the next generation',
    async (world) => {
      await ways.roll(world);
      await write(world, ROWS.slice(0, 7), 2);
    },
  ],
])('rows count once if meanwhile %s', async (_, change) => {
  const world = await newIngest();
  await write(world, ROWS, 1);
  const sql = 'SELECT host, sum(b) FROM iot.sensors GROUP BY host';
  const answer = await ways.remoteAnswer(world, sql, () => change(world));
  expect(answer).toEqual({ rows: [['a', '10000']] });
});

const SENSORS = { database: 'iot', table: 'sensors' };
const FEW = ROWS.slice(0, 3);

test('rows that differ only in a dimension that was added meanwhile stay distinct', async () => {
  const world = await newIngest();
  await write(world, FEW, 1);
  await ways.seal(world);
  await write(world, FEW, 2);
  const answer = await ways.remoteAnswer(world, 'SELECT sum(b) FROM iot.sensors', async () => {
    await ways.roll(world);
    await write(
      world,
      FEW.map((row) => ({ ...row, region: 'eu' })),
      2,
    );
  });
  expect(answer).toEqual({ rows: [['6']] });
});

test.each<[string, (world: IngestWorld) => Promise<unknown>, RegExp]>([
  ['its table is deleted', ({ catalog }) => catalog.own.deleteTable(SENSORS), /sensors/],
  [
    'a column that it reads is dropped',
    ({ catalog }) =>
      catalog.own.alterTable({ ...SENSORS, change: { kind: 'drop-column', column: 'b' } }),
    /'b'/,
  ],
])('a query is planned again if meanwhile %s', async (_, change, message) => {
  const world = await newIngest();
  await write(world, FEW, 1);
  const answer = ways.remoteAnswer(world, 'SELECT sum(b) FROM iot.sensors', () => change(world));
  await expect(answer).rejects.toThrow(message);
});
