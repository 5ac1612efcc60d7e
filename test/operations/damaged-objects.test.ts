/**
 * Tests corrupt object files. Queries that need them fail with the reason, other queries still
 * work, and late rows are not compacted with them.
 */
import { copyFile, readdir, readFile, rename, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import {
  type ClockedServer,
  point,
  retention,
  startClockedServer,
} from '../support/servers/clocked-server.ts';
import { runCommand } from '../support/servers/tessera.ts';
import { tracesInFolder } from '../support/servers/traces.ts';

const HOUR = 3_600_000;
const ROWS = 300;
const SUM = 'SELECT count(*), sum(measure_value::bigint) FROM labs.harmed';
const WHOLE = [[String(ROWS), String((ROWS * (ROWS - 1)) / 2)]];
const started: ClockedServer[] = [];

afterEach(async () => {
  for (const { server } of started.splice(0).reverse()) await server.dispose();
});

/** Cached objects do not need their files, so by default the object cache has no capacity. */
async function startWithObjects(
  args: readonly string[] = ['--object-cache-limit', '1K'],
): Promise<{ readonly clocked: ClockedServer; readonly paths: string[] }> {
  const clocked = await startClockedServer({ tileRows: 1000, args });
  started.push(clocked);
  const now = await clocked.now();
  for (const table of ['harmed', 'other']) {
    await clocked.createTable(table, {
      ...retention(1, 30),
      MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
    });
    const rows = Array.from({ length: ROWS }, (_, at) => point(table, now - at * 1000, at));
    await clocked.write(table, rows);
  }
  await clocked.advance('3h');
  expect(await clocked.metric('tessera_memory_rows')).toBe(0);
  const keys = await clocked.objects('tiles/');
  expect(keys).toHaveLength(2);
  return { clocked, paths: keys.map((key) => join(clocked.server.dataDir, 'objects', key)) };
}

async function flip(path: string, at = 0.5): Promise<void> {
  const bytes = await readFile(path);
  const place = Math.floor(bytes.length * at);
  bytes[place] = bytes[place]! ^ 0x10;
  await writeFile(path, bytes);
}

const harms: Record<string, (path: string, other: string) => Promise<void>> = {
  'with a changed byte': (path) => flip(path),
  'that was cut short': (path) => truncate(path, 700),
  'that is gone': (path) => rm(path),
  "with another one's content": (path, other) => copyFile(other, path),
};

/** Corrupts the object at the first path, and restores it from a copy at the end. */
async function expectFailure(
  clocked: ClockedServer,
  paths: readonly string[],
  name: string,
  harm: (path: string, other: string) => Promise<void>,
): Promise<void> {
  expect(await clocked.rows(SUM)).toEqual(WHOLE);
  const copy = join(clocked.server.dataDir, 'copy');
  await copyFile(paths[0]!, copy);
  await harm(paths[0]!, paths[1]!);
  for (let i = 0; i < 3; i++) {
    const failure = await clocked.rows(SUM).catch((error: Error) => error);
    expect(failure, name).toMatchObject({
      name: 'QueryExecutionException',
      message: expect.stringMatching(/^Stored rows of labs\.harmed are (damaged|missing), /),
    });
    expect(String(failure)).not.toContain(clocked.server.dataDir);
    expect(String(failure)).not.toMatch(/retry/i);
  }
  expect(await clocked.metric('tessera_magnetic_objects_lost')).toBe(1);
  expect(await clocked.rows(SUM.replace('harmed', 'other'))).toEqual(WHOLE);

  await rename(copy, paths[0]!);
  expect(await clocked.rows(SUM)).toEqual(WHOLE);
  expect(await clocked.metric('tessera_magnetic_objects_lost')).toBe(0);
}

describe('an object', () => {
  test('that is corrupt fails the queries that need it, until it is repaired', async () => {
    const { clocked, paths } = await startWithObjects();
    for (const [name, harm] of Object.entries(harms))
      await expectFailure(clocked, paths, name, harm);
  });

  test('that is corrupt is not read while it is cached', async () => {
    const { clocked, paths } = await startWithObjects([]);
    await flip(paths[0]!);
    expect(await clocked.rows(SUM)).toEqual(WHOLE);
  });

  test('that changed while the server was stopped is detected after the restart', async () => {
    const { clocked, paths } = await startWithObjects();
    await clocked.server.stop();
    await flip(paths[0]!);
    const next = await startClockedServer({ dataDir: clocked.server.dataDir, tileRows: 1000 });
    started.push(next);
    await expect(next.rows(SUM)).rejects.toThrow('Stored rows of labs.harmed are damaged');
    expect(await next.rows(SUM.replace('harmed', 'other'))).toEqual(WHOLE);
  });

  test('that disappeared while the server was stopped is reported at startup', async () => {
    const { clocked, paths } = await startWithObjects();
    await clocked.server.stop();
    await rm(paths[0]!);
    const next = await startClockedServer({ dataDir: clocked.server.dataDir, tileRows: 1000 });
    started.push(next);
    expect(next.server.log()).toContain(`"key":"${paths[0]!.split('/objects/')[1]}"`);
    expect(next.server.log()).toContain('"table":"labs.harmed"');
    expect(await next.metric('tessera_magnetic_objects_lost')).toBe(1);
    await expect(next.rows(SUM)).rejects.toThrow('Stored rows of labs.harmed are missing');
  });

  test('that is corrupt is not compacted with late rows, which stay where they are', async () => {
    const { clocked, paths } = await startWithObjects();
    const harmed = await readFile(paths[0]!);
    await flip(paths[0]!);
    const late = (await clocked.now()) - 3 * HOUR - 500;
    for (const table of ['harmed', 'other']) await clocked.write(table, [point(table, late, 7)]);
    await clocked.advance('1h');
    expect(await clocked.objects('tiles/')).toContain(paths[0]!.split('/objects/')[1]);
    await expect(clocked.rows(SUM)).rejects.toThrow('Stored rows of labs.harmed are damaged');
    const [[count] = []] = await clocked.rows(SUM.replace('harmed', 'other'));
    expect(count).toBe(String(ROWS + 1));
    expect(await clocked.metric('tessera_memory_rows')).toBe(1);

    // The failing seal is reported, leaves no files, and does not hold up the other table.
    const doctor = () => runCommand(['doctor', '--data', clocked.server.dataDir]);
    await expect
      .poll(async () => (await doctor()).stdout)
      .toContain('Background work on labs.harmed is failing.');
    expect(await clocked.metric('tessera_tiles_failing')).toBe(1);
    const files = await clocked.objects('');
    for (let retry = 0; retry < 3; retry++) await clocked.advance('1m');
    expect(await clocked.objects('')).toEqual(files);
    expect(await readdir(join(clocked.server.dataDir, 'magnetic', 'drafts'))).toEqual([]);
    await clocked.write('other', [point('erased', await clocked.now(), 1)]);
    await clocked.rows("DELETE FROM labs.other WHERE host = 'erased' PERMANENTLY");
    await expect
      .poll(() => clocked.server.log(), { timeout: 30_000 })
      .toMatch(/"table":"labs.other".*are in no file any more/);
    expect(clocked.server.log()).not.toContain('could not be erased');
    expect(await tracesInFolder(clocked.server.dataDir, 'erased')).toEqual([]);
    expect((await clocked.rows(SUM.replace('harmed', 'other')))[0]?.[0]).toBe(String(ROWS + 1));

    // The late row has outlived the truncation of the WAL.
    await clocked.server.kill();
    await writeFile(paths[0]!, harmed);
    const next = await startClockedServer({ dataDir: clocked.server.dataDir, tileRows: 1000 });
    started.push(next);
    expect((await next.rows(SUM))[0]?.[0]).toBe(String(ROWS + 1));
    await next.advance('6h');
    expect(await next.metric('tessera_memory_rows')).toBe(0);
    expect((await next.rows(SUM))[0]?.[0]).toBe(String(ROWS + 1));
    await expect(next.metric('tessera_tiles_failing')).rejects.toThrow('there is no metric');
  });

  test('holds up erasures in other tables while a rollback to 0.5.0 must stay possible', async () => {
    const args = ['--object-cache-limit', '1K', '--compatible-with', '0.5.0'];
    const { clocked, paths } = await startWithObjects(args);
    const harmed = await readFile(paths[0]!);
    await flip(paths[0]!);
    await clocked.write('harmed', [point('harmed', (await clocked.now()) - 3 * HOUR - 500, 7)]);
    await clocked.advance('1h');
    await clocked.rows("DELETE FROM labs.other WHERE host = 'other' PERMANENTLY");
    const log = () => expect.poll(() => clocked.server.log(), { timeout: 30_000 });
    await log().toMatch(/"table":"labs.harmed".*an erasure waits/);
    await writeFile(paths[0]!, harmed);
    await clocked.advance('1h');
    await log().toContain('are in no file any more');
  });
});
