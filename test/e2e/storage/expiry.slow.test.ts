/** Queries, mutations, materialized views and storage agree on which rows have expired. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type ClockedServer, startClockedServer } from '../../support/servers/clocked-server.ts';
import { runCommand } from '../../support/servers/tessera.ts';
import { warningOf } from '../../support/sql/warning.ts';

let clocked: ClockedServer;
beforeAll(async () => {
  clocked = await startClockedServer({ tileRows: 10_000 });
  // The tests count in days. The minutes that they add must not carry the clock past midnight.
  const dayMs = 86_400_000;
  await clocked.advance(`${Math.ceil(dayMs - ((await clocked.now()) % dayMs)) + 60_000}ms`);
});
afterAll(() => clocked?.server.dispose());

const one = async (sql: string) => (await clocked.rows(sql))[0]?.[0];
const keep = (table: string, period: string) =>
  one(`ALTER TABLE labs.${table} SET PROPERTIES retention = ${period}`);
const stateOf = (view: string, column: string) =>
  one(`SELECT ${column} FROM system.metadata.materialized_views WHERE name = '${view}'`);
const doctor = async () => (await runCommand(['doctor', '--data', clocked.server.dataDir])).stdout;
const fill = (table: string, fromDay: number, toDay: number) =>
  one(
    `INSERT INTO labs.${table} SELECT ago(n * 1d), 'a', 1 FROM UNNEST(sequence(${fromDay}, ${toDay})) AS days (n)`,
  );

/** Creates a table, and with a total its view `<table>_days`. */
async function create(table: string, retention: string, total?: string): Promise<void> {
  await one(
    `CREATE TABLE labs.${table} (time timestamp, host varchar, v bigint) WITH (retention = ${retention})`,
  );
  if (total === undefined) return;
  await one(`CREATE MATERIALIZED VIEW labs.${table}_days AS
    SELECT bin(time, 1d) AS time, ${total} AS total FROM labs.${table} GROUP BY 1`);
}

async function pass(time: string): Promise<void> {
  for (const by of [time, '11m', '11m']) await clocked.advance(by);
}

test('a backfill in one object loses its expired rows long before its newest ones', async () => {
  await create('long', '100d');
  await fill('long', 0, 99);
  await pass('20d');
  await keep('long', '200d');
  expect(await one('SELECT count(*) FROM labs.long')).toBe('81');
});

test('deleted rows do not come back with a longer retention', async () => {
  await create('hidden', '10d');
  await fill('hidden', 0, 9);
  await keep('hidden', '8d');
  expect(await one('DELETE FROM labs.hidden WHERE true')).toBe('9');
  await keep('hidden', '10d');
  expect(await one('SELECT count(*) FROM labs.hidden')).toBe('0');
});

test('a late record that has lost by its version does not come back instead of the row', async () => {
  await clocked.createTable('outdated', {
    RetentionProperties: {
      MemoryStoreRetentionPeriodInHours: 1,
      MagneticStoreRetentionPeriodInDays: 100,
    },
    MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
  });
  const now = await clocked.now();
  const record = (days: number, Version: number) => ({
    Dimensions: [{ Name: 'host', Value: 'a' }],
    MeasureName: 'version',
    MeasureValue: String(Version),
    Time: String(now - days * 86_400_000),
    Version,
  });
  const stored = [99, 85, 1].map((days) => record(days, 2));
  await clocked.write('outdated', stored);
  await pass('1h');
  await clocked.write('outdated', [record(85, 1)]);
  // The oldest row becomes overdue, and the second one expires while the late record is in memory.
  await pass('20d');
  await keep('outdated', '200d');
  const versions = 'SELECT DISTINCT measure_value::double FROM labs.outdated';
  expect(await clocked.rows(versions)).toEqual([['2.0']]);
  const oldest = 'SELECT count(*) FROM labs.outdated WHERE time < ago(110d)';
  expect(await one(oldest)).toBe('0');
});

test('a statement that shortens the retention by mistake can be taken back for a day', async () => {
  const count = (table: string) => one(`SELECT count(*) FROM labs.${table}`);
  const tables = ['mistaken', '"mistaken$markers"'];
  for (const table of tables) {
    await create(table, '300d');
    await fill(table, 1, 200);
  }
  await pass('1h');
  const shorten = 'ALTER TABLE labs.mistaken SET PROPERTIES retention = 30d';
  expect(await warningOf(clocked.server, shorten)).toMatch(
    /^Rows from before .* UTC are hidden now\. They will be deleted at .* UTC, unless/,
  );
  expect(await count('mistaken')).toBe('30');
  await pass('23h');
  const lengthen = 'ALTER TABLE labs.mistaken SET PROPERTIES retention = 300d';
  expect(await warningOf(clocked.server, lengthen)).toBeUndefined();
  for (const table of tables) expect(await count(table)).toBe('200');

  await one(shorten);
  await pass('1d');
  await one(lengthen);
  for (const table of tables) expect(Number(await count(table))).toBeLessThanOrEqual(30);
});

test('replacing a view with a shorter retention can be taken back too', async () => {
  const replace = (retention: string) =>
    warningOf(
      clocked.server,
      `CREATE OR REPLACE MATERIALIZED VIEW labs.replaced_days WITH (retention = ${retention}) AS
       SELECT bin(time, 1d) AS time, sum(v) AS total FROM labs.replaced GROUP BY 1`,
    );
  await create('replaced', '30d');
  await replace('1000d');
  await fill('replaced', 1, 20);
  await pass('60d');
  expect(await one('SELECT count(*) FROM labs.replaced')).toBe('0');
  expect(await replace('10d')).toMatch(/are hidden now/);
  await pass('12h');
  expect(await one('SELECT count(*) FROM labs.replaced_days')).toBe('0');
  await replace('1000d');
  expect(await one('SELECT sum(total) FROM labs.replaced_days')).toBe('20');
});

test('a correction of the source and of the final bins reaches every bin once', async () => {
  await create('fixed', '3d', 'sum(v)');
  for (let day = 0; day < 12; day++) await fill('fixed', 0, 0).then(() => pass('1d'));
  await one('UPDATE labs.fixed SET v = v * 10 WHERE true');
  const final = `time < '${await stateOf('fixed_days', 'final_before')}'`;
  expect(await one(`UPDATE labs.fixed_days SET total = total * 10 WHERE ${final}`)).not.toBe('0');
  expect(await one('SELECT sum(total) FROM labs.fixed_days')).toBe('120');
});

test('an erasure names the views whose final bins it does not reach', async () => {
  const erase = (condition: string) =>
    warningOf(clocked.server, `DELETE FROM labs.erased WHERE ${condition} PERMANENTLY`);
  await create('erased', '3d', 'sum(v)');
  await one(`CREATE MATERIALIZED VIEW labs.erased_weeks AS
    SELECT bin(time, 7d) AS time, sum(total) AS total FROM labs.erased_days GROUP BY 1`);
  await fill('erased', 0, 2);
  expect(await erase("host = 'b'")).toBeUndefined();
  await pass('10d');
  const warning = /^Data of these rows may remain in labs\.erased_days, /;
  expect(await erase("host = 'a'")).toMatch(warning);
  expect(await erase("host IN (SELECT 'a')")).toMatch(warning);
  expect(await warningOf(clocked.server, 'DELETE FROM labs.erased WHERE true')).toBeUndefined();
});

test('a view follows a backfill below its final bins', async () => {
  await create('older', '3d', 'sum(v)');
  await fill('older', 0, 2);
  await pass('10d');
  await keep('older', '100d');
  await fill('older', 50, 59);
  expect(await one('SELECT sum(total) FROM labs.older_days')).toBe('13');
  await pass('1h');
  await one('DELETE FROM labs.older WHERE time < ago(55d)');
  expect(await one('SELECT sum(total) FROM labs.older_days')).toBe('8');
  const final = `time < '${await stateOf('older_days', 'final_before')}'`;
  await expect(one(`DELETE FROM labs.older_days WHERE ${final}`)).rejects.toThrow(/AND time >=/);
});

test.each([
  ['together', '100d'],
  ['gradually', '25d'],
])('empty bins between rows that expire %s follow a backfill', async (table, time) => {
  const everyOtherDay = (first: number) =>
    one(`INSERT INTO labs.${table}
      SELECT ago(n * 1d), 'a', 1 FROM UNNEST(sequence(${first}, ${first + 28}, 2)) AS days (n)`);
  await create(table, '30d', 'sum(v)');
  await everyOtherDay(0);
  await pass(time);
  await keep(table, '200d');
  expect(Number(await one(`SELECT count(*) FROM labs.${table}`))).toBeLessThan(6);
  await everyOtherDay(Number.parseInt(time, 10) + 1);
  await pass('1h');
  expect(await one(`SELECT sum(total) FROM labs.${table}_days`)).toBe('30');
  expect(await stateOf(`${table}_days`, 'warning')).toBeNull();
});

test('a new view has the bins that lost no rows, and reports a backfill into the others', async () => {
  const view = (name: string) =>
    one(`CREATE MATERIALIZED VIEW labs.${name} AS
      SELECT bin(time, 1h) AS time, sum(v) AS v FROM labs.sparse GROUP BY 1`);
  const write = (hours: number, host: string) =>
    one(`INSERT INTO labs.sparse VALUES (from_milliseconds(${startMs}) - ${hours}h, '${host}', 1)`);
  const startMs = await clocked.now();
  await create('sparse', '2d');
  for (const hours of [0, 20]) await write(hours, 'a');
  await pass('10d');
  await keep('sparse', '100d');
  await write(10, 'b');
  await view('sparse_whole');
  expect(await one('SELECT sum(v) FROM labs.sparse_whole')).toBe('1');
  await write(20, 'b');
  await pass('1h');
  await view('sparse_late');
  expect(await stateOf('sparse_late', 'warning')).toMatch(/ignore rows/);
  for (const name of ['whole', 'late']) await one(`DROP MATERIALIZED VIEW labs.sparse_${name}`);
});

test('a backfill into a final bin is reported until the view has been corrected', async () => {
  await create('late', '3d', 'sum(v)');
  await fill('late', 0, 0);
  await pass('10d');
  await keep('late', '100d');
  await one("INSERT INTO labs.late SELECT time, 'b', 5 FROM labs.late_days");
  await pass('1h');
  expect(await stateOf('late_days', 'warning')).toMatch(/^Bins from .* ignore rows/);
  expect(await clocked.metric('tessera_views_incomplete')).toBe(1);
  await expect.poll(doctor, { timeout: 60_000 }).toContain('runbooks.md#view-incomplete');
  const final = `time < '${await stateOf('late_days', 'final_before')}'`;
  await one(`UPDATE labs.late_days SET total = total + 5 WHERE ${final}`);
  expect(await stateOf('late_days', 'warning')).toBeNull();
  expect(await clocked.metric('tessera_views_incomplete')).toBe(0);
});

test('a new view reports that its current bin has lost rows, as does a view of it', async () => {
  const sum = (view: string, source: string) =>
    one(`CREATE MATERIALIZED VIEW labs.${view} AS
      SELECT bin(time, 30d) AS time, sum(v) AS v FROM labs.${source} GROUP BY 1`);
  const binMs = 30 * 86_400_000;
  await pass(`${Math.ceil((binMs - ((await clocked.now()) % binMs)) / 1000)}s`);
  await create('brief', '2d');
  await fill('brief', 0, 0);
  await pass('10d');
  await sum('brief_months', 'brief');
  await sum('brief_stacked', 'brief_months');
  for (const view of ['brief_months', 'brief_stacked'])
    expect(await stateOf(view, 'warning')).toMatch(/^Bins from .* may lack rows/);
  expect(await clocked.metric('tessera_views_incomplete')).toBe(2);
  await create('whole', '2d');
  await sum('whole_months', 'whole');
  expect(await stateOf('whole_months', 'warning')).toBeNull();
  await pass('20d');
  expect(await clocked.metric('tessera_views_incomplete')).toBe(0);
});

test('a view with a longer retention gets back the bins that its source has', async () => {
  await create('short', '100d', 'sum(v)');
  await keep('short_days', '2d');
  await fill('short', 0, 29);
  await pass('10d');
  const tiles = await clocked.rows('SHOW TILES FROM labs.short_days');
  expect(tiles.filter((tile) => tile[10] !== '0')).toEqual([]);
  await keep('short_days', '100d');
  expect(await one('SELECT sum(total) FROM labs.short_days')).toBe('30');
});

test('a bin that fails is reported, holds up no other, and can be repaired', async () => {
  await create('bad', '30d', 'sum(10 / v)');
  await fill('bad', 1, 20);
  await one("INSERT INTO labs.bad VALUES (ago(15d), 'b', 0)");
  await pass('20d');
  expect(await stateOf('bad_days', 'stale_bins')).toBe('1');
  expect(await stateOf('bad_days', 'refresh_error')).toMatch(/failed: Division by zero/);
  expect(await clocked.metric('tessera_views_failing')).toBe(1);
  await expect.poll(doctor, { timeout: 60_000 }).toContain('runbooks.md#view-failing');
  await one('DELETE FROM labs.bad WHERE v = 0');
  await pass('1h');
  expect(await stateOf('bad_days', 'refresh_error')).toBeNull();
  expect(await one('SELECT sum(total) FROM labs.bad_days')).toBe('200');
});

test('a dropped view is restored only while its source has the same columns', async () => {
  await create('moved', '3d', 'sum(v)');
  await fill('moved', 0, 2);
  await one('DROP MATERIALIZED VIEW labs.moved_days');
  await one('ALTER TABLE labs.moved RENAME COLUMN v TO w');
  await expect(one('UNDELETE TABLE labs.moved_days')).rejects.toThrow(/column 'v' of its source/);
  await one('ALTER TABLE labs.moved RENAME COLUMN w TO v');
  await one('UNDELETE TABLE labs.moved_days');
  expect(await one('SELECT sum(total) FROM labs.moved_days')).toBe('3');
});
