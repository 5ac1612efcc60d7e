/** The features that depend on how rows are stored, on objects that re-tiling has written. */
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { loadTable, rowCount } from '../../support/clients/iceberg-client.ts';
import { type ClockedServer, startClockedServer } from '../../support/servers/clocked-server.ts';
import { expectNoErrorsIn } from '../../support/servers/logged-errors.ts';
import { makeDataDir, runCommand } from '../../support/servers/tessera.ts';
import {
  expectRetiled,
  FLEET_HOSTS,
  FLEET_READINGS,
  FLEET_TILE_ROWS,
  hostOf,
  retile,
  writeFleet,
} from '../../support/workloads/retiled-table.ts';

const MINUTE = 60_000;
const DAY = 24 * 60 * MINUTE;
const MAGNETIC_DAYS = 30;
const ROWS = FLEET_HOSTS * FLEET_READINGS;
const SUM = (ROWS * (FLEET_HOSTS - 1)) / 2;

let clocked: ClockedServer;
let fromMs: number;
beforeAll(async () => {
  clocked = await startClockedServer({
    tileRows: FLEET_TILE_ROWS,
    args: ['--iceberg-snapshot-ttl', '0'],
  });
  fromMs = await writeFleet(clocked, 'fleet', MAGNETIC_DAYS);
  await retile(clocked, 'fleet');
});
afterAll(() => clocked.server.dispose());

async function totals(of = clocked): Promise<readonly number[]> {
  const rows = await of.rows('SELECT count(*), sum(measure_value::bigint) FROM labs.fleet');
  return rows.flat().map(Number);
}

const icebergRows = async () => rowCount(await loadTable(clocked.server, 'labs.fleet'));

test('SHOW OBJECTS lists ranges of keys in order, and prunes as a query does', async () => {
  const objects = await clocked.rows('SHOW OBJECTS FROM labs.fleet');
  expect(objects.reduce((sum, row) => sum + Number(row[4]), 0)).toBe(ROWS);
  const keys = objects.filter(([tile]) => tile === objects[0]![0]).map((row) => `${row[7]}`);
  expect(keys[0]).toMatch(/^measure_name load, host host-000 to host-\d+$/);
  expect(keys).toEqual(keys.toSorted());
  for (const where of [`HOST = '${hostOf(7)}'`, "host = 'z'", "measure_name = 'load'"]) {
    const listed = await clocked.rows(`SHOW OBJECTS FROM labs.fleet WHERE ${where}`);
    const left = listed.filter((row) => `${row.at(-1)}` === 'false').length;
    const plan = await clocked.explain(`SELECT * FROM labs.fleet WHERE ${where}`);
    expect(plan).toContain(`; ${left} of ${objects.length} objects`);
  }
  await expect(clocked.rows("SHOW OBJECTS FROM labs.fleet WHERE time = 'a'")).rejects.toThrow(
    'takes a dimension or measure_name',
  );
});

test('a view is built from them, and follows a DELETE and its undoing, as does Iceberg', async () => {
  await clocked.rows(`CREATE MATERIALIZED VIEW labs.minutes AS
    SELECT bin(time, 1m), count(*) AS n, sum(measure_value::bigint) AS total FROM labs.fleet GROUP BY 1`);
  const expectEverywhere = async (rows: number, sum: number) => {
    expect(await icebergRows()).toBe(rows);
    for (const by of ['0s', '1h']) {
      await clocked.advance(by);
      const bins = await clocked.rows('SELECT sum(n), sum(total) FROM labs.minutes');
      expect([await totals(), bins.flat().map(Number)]).toEqual(Array(2).fill([rows, sum]));
    }
  };
  await expectEverywhere(ROWS, SUM);
  // One minute of all series is in every object of the window.
  const [[, mutation] = []] = await clocked.rows(
    `DELETE FROM labs.fleet WHERE time = from_milliseconds(${fromMs + MINUTE}) RETURNING mutation_id`,
  );
  await expectEverywhere(ROWS - FLEET_HOSTS, SUM - SUM / FLEET_READINGS);
  await clocked.rows(`UNDELETE FROM labs.fleet MUTATION '${mutation}'`);
  await expectEverywhere(ROWS, SUM);
  await expectRetiled(clocked, 'fleet');
  await clocked.rows('DROP MATERIALIZED VIEW labs.minutes');
});

test('a backup restores them with their layout', async () => {
  const directory = await makeDataDir();
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
  const [target, dataDir] = [join(directory, 'backup'), join(directory, 'data')];
  for (const command of [
    ['backup', 'create', target, '--data', clocked.server.dataDir],
    ['backup', 'restore', target, '--into', dataDir],
  ]) {
    const { code, stderr } = await runCommand(command);
    expect(code, stderr).toBe(0);
  }
  const copy = await startClockedServer({ tileRows: FLEET_TILE_ROWS, dataDir });
  try {
    expect(await totals(copy)).toEqual([ROWS, SUM]);
    await expectRetiled(copy, 'fleet');
  } finally {
    await copy.server.stop();
  }
});

test('erasure leaves no trace of a host that was the bound of a range of keys', async () => {
  // On the shared server, the erasure would wait for the Iceberg snapshots to expire.
  const own = await startClockedServer({ tileRows: FLEET_TILE_ROWS });
  onTestFinished(() => own.server.dispose());
  await writeFleet(own, 'fleet');
  await retile(own, 'fleet');
  const erased = hostOf(0);
  expect(await filesWith(own, erased)).not.toEqual([]);
  await own.rows(`DELETE FROM labs.fleet WHERE host = '${erased}' PERMANENTLY`);
  await own.advance('1h');
  await expect.poll(own.server.log, { timeout: 20_000 }).toContain('in no file any more');
  expect(await filesWith(own, erased)).toEqual([]);
  expect(await totals(own)).toEqual([ROWS - FLEET_READINGS, SUM]);
  await expectRetiled(own, 'fleet');
});

test('retention hides the old half of each of them, and then removes them', async () => {
  const half = FLEET_READINGS / 2;
  const cutMs = fromMs + (half - 0.5) * MINUTE + MAGNETIC_DAYS * DAY + 60 * MINUTE;
  await clocked.advance(`${cutMs - (await clocked.now())}ms`);
  const rows = FLEET_HOSTS * half;
  expect(await totals()).toEqual([rows, SUM / 2]);
  expect(await icebergRows()).toBe(rows);
  const one = `SELECT count(*) FROM labs.fleet WHERE host = '${hostOf(111)}'`;
  expect(Number((await clocked.rows(one))[0]?.[0])).toBe(half);
  await clocked.advance('3d');
  expect(await clocked.rows('SHOW OBJECTS FROM labs.fleet')).toEqual([]);
  expectNoErrorsIn(clocked.server.log());
});

async function filesWith({ server }: ClockedServer, text: string): Promise<readonly string[]> {
  const found: string[] = [];
  for (const entry of await readdir(server.dataDir, { recursive: true })) {
    // This also skips directories, and files that have been deleted since the listing.
    const bytes = await readFile(join(server.dataDir, entry)).catch(() => undefined);
    if (bytes?.includes(text)) found.push(entry);
  }
  return found;
}
