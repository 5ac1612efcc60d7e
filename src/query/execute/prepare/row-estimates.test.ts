/** Tests which statements pay for telling DuckDB how many rows their objects have. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Database } from '../../../../test/differential/database.ts';
import { OWNER } from '../../../../test/support/components/new-catalog.ts';
import { prepareAtOnce } from '../../../../test/support/sql/prepare-at-once.ts';
import { FIRST, write } from '../../../../test/support/sql/random-statements.ts';

let database: Database;
beforeAll(async () => {
  database = await Database.open();
  await write(database, [FIRST], 1);
  await database.seal('sensors', { cut: false });
});
afterAll(() => database.close());

test.each([
  [false, 'SELECT * FROM iot.sensors ORDER BY time LIMIT 3'],
  [false, 'SELECT host, count(*) FROM iot.sensors GROUP BY 1'],
  [true, "SELECT time FROM iot.sensors JOIN (VALUES 'h1') AS v (host) USING (host)"],
  [true, "SELECT 'h1' IN (SELECT host FROM iot.sensors)"],
])('whether there is an estimate is %s for %s', (expected, sql) => {
  const { magnetic, world } = database;
  const { catalog, memory, clock } = world;
  const deps = { catalog: catalog.own, caller: OWNER, memory, magnetic, clock };
  const prepared = prepareAtOnce(`/*+ NO_FAST_PATHS */ ${sql}`, deps);
  if (prepared.kind !== 'query') return expect.fail('no query');
  prepared.release();
  const { root } = prepared.physical;
  const text = root.kind === 'sql' ? String(root.text) : '';
  expect(text).toContain('read_parquet');
  expect(text.includes('repeat_row')).toBe(expected);
});
