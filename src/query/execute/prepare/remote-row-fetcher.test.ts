/** Tests that rows count once if their tile changes while another member sends their groups. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { BothWays } from '../../../../test/support/both-ways.ts';
import { type IngestWorld, newIngest } from '../../../../test/support/new-ingest.ts';
import { type Row, write } from '../../../../test/support/random-statements.ts';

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
  const answer = await ways.broughtAnswer(world, sql, () => change(world));
  expect(answer).toEqual({ rows: [['a', '10000']] });
});
