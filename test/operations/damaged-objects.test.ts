/**
 * Tests corrupt object files. Queries that need them fail with the reason, other queries still
 * work, and late rows are not compacted with them.
 */
import { copyFile, readdir, readFile, rename, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { type Life, point, retention, startLife } from '../support/life.ts';
import { runCommand } from '../support/tessera.ts';
import { tracesInFolder } from '../support/traces.ts';

const HOUR = 3_600_000;
const ROWS = 300;
const SUM = 'SELECT count(*), sum(measure_value::bigint) FROM life.harmed';
const WHOLE = [[String(ROWS), String((ROWS * (ROWS - 1)) / 2)]];
const lives: Life[] = [];

afterEach(async () => {
  for (const { server } of lives.splice(0).reverse()) await server.dispose();
});

/** Cached objects do not need their files, so by default the object cache has no capacity. */
async function startWithObjects(
  args: readonly string[] = ['--object-cache-limit', '1K'],
): Promise<{ readonly life: Life; readonly paths: string[] }> {
  const life = await startLife({ tileRows: 1000, args });
  lives.push(life);
  const now = await life.now();
  for (const table of ['harmed', 'other']) {
    await life.createTable(table, {
      ...retention(1, 30),
      MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
    });
    const rows = Array.from({ length: ROWS }, (_, at) => point(table, now - at * 1000, at));
    await life.write(table, rows);
  }
  await life.advance('3h');
  expect(await life.metric('tessera_memory_rows')).toBe(0);
  const keys = await life.objects('tiles/');
  expect(keys).toHaveLength(2);
  return { life, paths: keys.map((key) => join(life.server.dataDir, 'objects', key)) };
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
  life: Life,
  paths: readonly string[],
  name: string,
  harm: (path: string, other: string) => Promise<void>,
): Promise<void> {
  expect(await life.rows(SUM)).toEqual(WHOLE);
  const copy = join(life.server.dataDir, 'copy');
  await copyFile(paths[0]!, copy);
  await harm(paths[0]!, paths[1]!);
  for (let i = 0; i < 3; i++) {
    const failure = await life.rows(SUM).catch((error: Error) => error);
    expect(failure, name).toMatchObject({
      name: 'QueryExecutionException',
      message: expect.stringMatching(/^Stored rows of life\.harmed are (damaged|missing), /),
    });
    expect(String(failure)).not.toContain(life.server.dataDir);
    expect(String(failure)).not.toMatch(/retry/i);
  }
  expect(await life.metric('tessera_magnetic_objects_lost')).toBe(1);
  expect(await life.rows(SUM.replace('harmed', 'other'))).toEqual(WHOLE);

  await rename(copy, paths[0]!);
  expect(await life.rows(SUM)).toEqual(WHOLE);
  expect(await life.metric('tessera_magnetic_objects_lost')).toBe(0);
}

describe('an object', () => {
  test('that is corrupt fails the queries that need it, until it is repaired', async () => {
    const { life, paths } = await startWithObjects();
    for (const [name, harm] of Object.entries(harms)) await expectFailure(life, paths, name, harm);
  });

  test('that is corrupt is not read while it is cached', async () => {
    const { life, paths } = await startWithObjects([]);
    await flip(paths[0]!);
    expect(await life.rows(SUM)).toEqual(WHOLE);
  });

  test('that changed while the server was stopped is detected after the restart', async () => {
    const { life, paths } = await startWithObjects();
    await life.server.stop();
    await flip(paths[0]!);
    const next = await startLife({ dataDir: life.server.dataDir, tileRows: 1000 });
    lives.push(next);
    await expect(next.rows(SUM)).rejects.toThrow('Stored rows of life.harmed are damaged');
    expect(await next.rows(SUM.replace('harmed', 'other'))).toEqual(WHOLE);
  });

  test('that disappeared while the server was stopped is reported at startup', async () => {
    const { life, paths } = await startWithObjects();
    await life.server.stop();
    await rm(paths[0]!);
    const next = await startLife({ dataDir: life.server.dataDir, tileRows: 1000 });
    lives.push(next);
    expect(next.server.log()).toContain(`"key":"${paths[0]!.split('/objects/')[1]}"`);
    expect(next.server.log()).toContain('"table":"life.harmed"');
    expect(await next.metric('tessera_magnetic_objects_lost')).toBe(1);
    await expect(next.rows(SUM)).rejects.toThrow('Stored rows of life.harmed are missing');
  });

  test('that is corrupt is not compacted with late rows, which stay where they are', async () => {
    const { life, paths } = await startWithObjects();
    const harmed = await readFile(paths[0]!);
    await flip(paths[0]!);
    const late = (await life.now()) - 3 * HOUR - 500;
    for (const table of ['harmed', 'other']) await life.write(table, [point(table, late, 7)]);
    await life.advance('1h');
    expect(await life.objects('tiles/')).toContain(paths[0]!.split('/objects/')[1]);
    await expect(life.rows(SUM)).rejects.toThrow('Stored rows of life.harmed are damaged');
    const [[count] = []] = await life.rows(SUM.replace('harmed', 'other'));
    expect(count).toBe(String(ROWS + 1));
    expect(await life.metric('tessera_memory_rows')).toBe(1);

    // The failing seal is reported, leaves no files, and does not hold up the other table.
    const doctor = () => runCommand(['doctor', '--data', life.server.dataDir]);
    await expect
      .poll(async () => (await doctor()).stdout)
      .toContain('Background work on life.harmed is failing.');
    expect(await life.metric('tessera_tiles_failing')).toBe(1);
    const files = await life.objects('');
    for (let retry = 0; retry < 3; retry++) await life.advance('1m');
    expect(await life.objects('')).toEqual(files);
    expect(await readdir(join(life.server.dataDir, 'magnetic', 'drafts'))).toEqual([]);
    await life.write('other', [point('erased', await life.now(), 1)]);
    await life.rows("DELETE FROM life.other WHERE host = 'erased' PERMANENTLY");
    await expect
      .poll(() => life.server.log(), { timeout: 30_000 })
      .toMatch(/"table":"life.other".*are in no file any more/);
    expect(life.server.log()).not.toContain('could not be erased');
    expect(await tracesInFolder(life.server.dataDir, 'erased')).toEqual([]);
    expect((await life.rows(SUM.replace('harmed', 'other')))[0]?.[0]).toBe(String(ROWS + 1));

    // The late row has outlived the truncation of the WAL.
    await life.server.kill();
    await writeFile(paths[0]!, harmed);
    const next = await startLife({ dataDir: life.server.dataDir, tileRows: 1000 });
    lives.push(next);
    expect((await next.rows(SUM))[0]?.[0]).toBe(String(ROWS + 1));
    await next.advance('6h');
    expect(await next.metric('tessera_memory_rows')).toBe(0);
    expect((await next.rows(SUM))[0]?.[0]).toBe(String(ROWS + 1));
    await expect(next.metric('tessera_tiles_failing')).rejects.toThrow('there is no metric');
  });

  test('holds up erasures in other tables while a rollback to 0.5.0 must stay possible', async () => {
    const args = ['--object-cache-limit', '1K', '--compatible-with', '0.5.0'];
    const { life, paths } = await startWithObjects(args);
    const harmed = await readFile(paths[0]!);
    await flip(paths[0]!);
    await life.write('harmed', [point('harmed', (await life.now()) - 3 * HOUR - 500, 7)]);
    await life.advance('1h');
    await life.rows("DELETE FROM life.other WHERE host = 'other' PERMANENTLY");
    const log = () => expect.poll(() => life.server.log(), { timeout: 30_000 });
    await log().toMatch(/"table":"life.harmed".*an erasure waits/);
    await writeFile(paths[0]!, harmed);
    await life.advance('1h');
    await log().toContain('are in no file any more');
  });
});
