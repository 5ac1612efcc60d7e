/** The life of a table whose older tiles are in manifests, through a real server. */
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  type ClockedServer,
  createDatabase,
  point,
  retention,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';
import { makeDataDir, runCommand } from '../../support/servers/tessera.ts';

const HOUR_MS = 3_600_000;
const DAYS = 6;
const HOSTS = ['a', 'b', 'c', 'd'];
const TOTALS = 'SELECT count(*), sum(measure_value::bigint) FROM labs.old';

let root: string;
let clocked: ClockedServer;
let startMs: number;
/** The first test needs this, because a marked data directory has only the newest snapshots. */
let compatibility = ['--compatible-with', '0.5.0'];
/** The value of each row, by its host and time. */
const model = new Map<string, number>();

function start(residentTiles = 0): Promise<ClockedServer> {
  const flags = ['--backup', `${root}/backup`, '--query-workers', '1', '--auth', 'none'];
  const args = [...flags, ...compatibility, '--resident-tiles', String(residentTiles)];
  return startClockedServer({ tileRows: 100, dataDir: `${root}/data`, args });
}

async function write(rows: readonly (readonly [string, number, number])[], version = 1) {
  await clocked.write(
    'old',
    rows.map(([host, timeMs, value]) => point(host, timeMs, value, version)),
  );
  for (const [host, timeMs, value] of rows) model.set(`${host} ${timeMs}`, value);
}

function totals(isIncluded: (host: string, timeMs: number) => boolean = () => true) {
  const values = [...model].flatMap(([key, value]) => {
    const [host = '', timeMs] = key.split(' ');
    return isIncluded(host, Number(timeMs)) ? value : [];
  });
  return [[values.length, values.reduce((sum, value) => sum + value, 0)].map(String)];
}

async function rows(sql: string, on = clocked) {
  return (await on.rows(sql)).map((row) => row.map((value) => value && String(value)));
}

const offloaded = () => clocked.metric('tessera_magnetic_offloaded_tiles');
const at = (timeMs: number) => `from_milliseconds(${timeMs})`;

async function restart(): Promise<void> {
  const nowMs = await clocked.now();
  expect(await clocked.server.stop()).toBe(0);
  clocked = await start();
  await clocked.advance(`${Math.max(1, Math.ceil((nowMs - (await clocked.now())) / 1000))}s`);
}

beforeAll(async () => {
  root = await makeDataDir();
  clocked = await start(1000);
  await createDatabase(clocked.server);
  const late = { MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true } };
  await clocked.createTable('old', { ...retention(1, 30), ...late });
  startMs = (await clocked.now()) - (DAYS + 1) * 24 * HOUR_MS;
  for (let day = 0; day < DAYS; day++) {
    const hours = Array.from({ length: 24 }, (_, hour) => day * 24 + hour);
    await write(
      hours.flatMap((hour) => HOSTS.map((host) => [host, startMs + hour * HOUR_MS, hour] as const)),
    );
    await clocked.advance('11m');
  }
});

afterAll(async () => {
  await clocked?.server.kill();
  await rm(root, { recursive: true, force: true });
});

test('an index stays in the released format until it exceeds its budget', async () => {
  const newestSnapshot = async () => (await clocked.objects('metadata/')).at(-1);
  expect(await offloaded()).toBe(0);
  await restart();
  expect(await newestSnapshot()).toMatch(/-v9\.json$/);
  expect(await offloaded()).toBeGreaterThanOrEqual(DAYS);
  await restart();
  expect(await newestSnapshot()).toMatch(/-v10\.json$/);
  compatibility = [];
  await restart();
});

test('queries see offloaded tiles, and read only the manifests that they need', async () => {
  await write([['a', await clocked.now(), 1]]);
  const reads = () => clocked.metric('tessera_magnetic_manifests_read_total');
  const before = await reads();
  expect(await rows('SELECT count(*) FROM labs.old WHERE time > ago(1h)')).toEqual([['1']]);
  expect(await reads()).toBe(before);
  expect(await rows(TOTALS)).toEqual(totals());
  expect(await reads()).toBe(before + 1);
  const tiles = await clocked.rows('SHOW TILES FROM labs.old');
  expect(tiles[0]?.[0]).toBeNull();
  expect(Number(tiles[0]?.[10])).toBe(DAYS * 24 * HOSTS.length);
});

test('a late row replaces an offloaded one, and its tile is offloaded again', async () => {
  await write([['b', startMs + 30 * HOUR_MS, 1000]], 2);
  expect(await offloaded()).toBe(0);
  expect(await rows(TOTALS)).toEqual(totals());
  await clocked.advance('11m');
  expect(await offloaded()).toBeGreaterThanOrEqual(DAYS);
  expect(await rows(TOTALS)).toEqual(totals());
});

test('a mutation inlines a manifest only if it changes its rows', async () => {
  const before = await offloaded();
  await clocked.rows('DELETE FROM labs.old WHERE measure_value::bigint < 0');
  // More tiles may have been offloaded in the background.
  expect(await offloaded()).toBeGreaterThanOrEqual(before);
  const condition = `host = 'c' AND time < ${at(startMs + 20 * HOUR_MS)}`;
  await clocked.rows(`DELETE FROM labs.old WHERE ${condition}`);
  await clocked.advance('1m');
  expect(await offloaded()).toBeGreaterThan(0);
  expect(await rows(TOTALS)).toEqual(
    totals((host, timeMs) => host !== 'c' || timeMs >= startMs + 20 * HOUR_MS),
  );
  await clocked.rows(`UNDELETE FROM labs.old WHERE ${condition}`);
  expect(await rows(TOTALS)).toEqual(totals());
});

test('a permanent delete leaves the value of a dimension in no manifest', async () => {
  const secret = 'host-to-be-forgotten';
  const holders = async () => {
    const files = await readdir(`${root}/data`, { recursive: true, withFileTypes: true });
    const paths = files.filter((one) => one.isFile()).map((one) => join(one.parentPath, one.name));
    const texts = await Promise.all(paths.map((path) => readFile(path, 'latin1').catch(() => '')));
    return paths.filter((_, index) => texts[index]!.includes(secret));
  };
  await clocked.write('old', [point(secret, startMs + 50 * HOUR_MS, 1)]);
  await clocked.advance('11m');
  expect((await holders()).some((path) => path.includes('/objects/manifests/'))).toBe(true);
  await clocked.rows(`DELETE FROM labs.old WHERE host = '${secret}' PERMANENTLY`);
  await expect.poll(holders, { timeout: 60_000, interval: 250 }).toEqual([]);
  await clocked.advance('11m');
  expect(await rows(TOTALS)).toEqual(totals());
});

test('backups, inspection and Iceberg include offloaded tiles', async () => {
  expect(await offloaded()).toBeGreaterThan(0);
  const iceberg = await fetch(`${clocked.server.url}/v1/namespaces/labs/tables/old`);
  expect(await iceberg.text()).toContain(`"total-records":"${model.size}"`);
  const snapshot = await runCommand(['backup', 'create', `${root}/copy`, '--data', `${root}/data`]);
  expect(snapshot).toMatchObject({ code: 0 });
  const table = ['--table', 'labs.old', '--as', 'labs.again', '--data', `${root}/data`];
  expect(await runCommand(['backup', 'restore', `${root}/copy`, ...table])).toMatchObject({
    code: 0,
  });
  expect(await rows(TOTALS.replace('labs.old', 'labs.again'))).toEqual(totals());
  await restart();
  const restore = await runCommand([
    'backup',
    'restore',
    `${root}/backup`,
    '--into',
    `${root}/new`,
  ]);
  expect(restore.stdout).toContain('restored 2 tables');
  const restored = await startClockedServer({ dataDir: `${root}/new` });
  try {
    expect(await restored.metric('tessera_magnetic_manifests')).toBeGreaterThan(0);
    expect(await rows(TOTALS, restored)).toEqual(totals());
  } finally {
    await restored.server.kill();
  }
  const objects = await runCommand(['inspect', 'objects', `${root}/new`, '--verify']);
  expect(objects).toMatchObject({ code: 0, stdout: expect.stringContaining('manifests/') });
  expect(objects.stdout + objects.stderr).not.toContain('orphan');
  const tiles = await runCommand(['inspect', 'tile', `${root}/new`, '--table', 'labs.old']);
  expect(tiles.stdout.match(/^tile /gm)?.length).toBeGreaterThan(DAYS);
});

test('a damaged manifest fails only the statements that need it, until it is restored', async () => {
  const [key] = await clocked.objects('manifests/1/');
  const path = `${root}/data/objects/${key}`;
  const whole = await readFile(path);
  await writeFile(path, Buffer.from(whole).fill(' ', 20, 21));
  await restart();
  await expect(clocked.rows(TOTALS)).rejects.toThrow('Stored rows of labs.old are damaged');
  await expect(write([['a', startMs, 5]], 2)).rejects.toThrow('damaged');
  expect(await rows('SELECT count(*) FROM labs.old WHERE time > ago(1m)')).toEqual([['0']]);
  expect(await clocked.metric('tessera_magnetic_objects_lost')).toBe(1);
  const inspected = await runCommand(['inspect', 'objects', `${root}/data`]);
  expect(inspected).toMatchObject({ code: 1, stderr: expect.stringContaining('1 damaged') });
  await writeFile(path, whole);
  expect(await rows(TOTALS)).toEqual(totals());
  expect(await clocked.metric('tessera_magnetic_objects_lost')).toBe(0);
});

test('offloaded tiles expire', async () => {
  const before = await clocked.objects('tiles/1/');
  await clocked.updateTable('old', retention(1, 4));
  await clocked.advance('1m');
  const horizonMs = (await clocked.now()) - (4 * 24 + 1) * HOUR_MS;
  expect(await rows(TOTALS)).toEqual(totals((_, timeMs) => timeMs >= horizonMs));
  await expect
    .poll(async () => (await clocked.objects('tiles/1/')).length)
    .toBeLessThan(before.length - 1);
  expect(await offloaded()).toBeGreaterThan(0);
});

test('a lost manifest expires with its rows, and its table can then be erased from', async () => {
  const lost = await clocked.objects('manifests/1/');
  expect(lost).not.toEqual([]);
  await clocked.server.stop();
  for (const key of lost) await rm(`${root}/data/objects/${key}`, { force: true });
  clocked = await start();
  await clocked.advance('30d');
  await clocked.advance('30d');
  await write([['last', await clocked.now(), 1]]);
  await clocked.rows("DELETE FROM labs.old WHERE host = 'last' PERMANENTLY");
  await expect.poll(() => clocked.objects('tiles/1/'), { timeout: 60_000 }).toEqual([]);
  expect(await rows('SELECT count(*) FROM labs.old')).toEqual([['0']]);
});
