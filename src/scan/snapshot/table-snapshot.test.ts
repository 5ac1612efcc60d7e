/** Tests that a snapshot stays consistent if its table changes while remote rows are fetched. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { Database } from '../../../test/differential/database.ts';
import { type Row, write } from '../../../test/support/sql/random-statements.ts';

const ROWS = Array.from({ length: 100 }, (_, at): Row => {
  const cells = [{ Name: 'b', Type: 'BIGINT', Value: '1' }];
  return { host: 'a', region: undefined, measure: 'm', second: at / 5, cells };
});

let database: Database;
beforeEach(async () => {
  database = await Database.open();
});
afterEach(() => database.close());

/** Runs a query on a member without hot rows, and makes a change while it fetches them. */
function queryDuring(sql: string, change: () => Promise<unknown>) {
  database.duringNextFetch(change);
  return database.query(sql, 'remote');
}

test.each<[string, () => Promise<unknown>]>([
  ['nothing changes', async () => {}],
  ['they are sealed', () => database.seal('sensors', { cut: false })],
  [
    'some are written again, into the next generation',
    async () => {
      await database.roll('sensors');
      await write(database, ROWS.slice(0, 7), 2);
    },
  ],
])('rows count once if meanwhile %s', async (_, change) => {
  await write(database, ROWS, 1);
  const sql = 'SELECT host, sum(b) FROM iot.sensors GROUP BY host';
  const answer = await queryDuring(sql, change);
  expect(answer).toEqual({ rows: [['a', '100']] });
});

const SENSORS = { database: 'iot', table: 'sensors' };
const FEW = ROWS.slice(0, 3);

test('rows that differ only in a dimension that was added meanwhile stay distinct', async () => {
  await write(database, FEW, 1);
  await database.seal('sensors', { cut: false });
  await write(database, FEW, 2);
  const answer = await queryDuring('SELECT sum(b) FROM iot.sensors', async () => {
    await database.roll('sensors');
    await write(
      database,
      FEW.map((row) => ({ ...row, region: 'eu' })),
      2,
    );
  });
  expect(answer).toEqual({ rows: [['6']] });
});

test.each<[string, () => Promise<unknown>, RegExp]>([
  ['its table is deleted', () => database.world.catalog.own.deleteTable(SENSORS), /sensors/],
  [
    'a column that it reads is dropped',
    () =>
      database.world.catalog.own.alterTable({
        ...SENSORS,
        change: { kind: 'drop-column', column: 'b' },
      }),
    /'b'/,
  ],
])('a query is planned again if meanwhile %s', async (_, change, message) => {
  await write(database, FEW, 1);
  const answer = queryDuring('SELECT sum(b) FROM iot.sensors', change);
  expect(await answer).toEqual({ error: expect.stringMatching(message), isInternal: false });
});
