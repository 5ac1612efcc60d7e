/**
 * Tests objects that no tile references any more. They are set aside for some days, and return if
 * older metadata that references them is restored. The tests are consecutive days of one data
 * directory.
 */
import { cp, mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DeleteTableCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Life, point, retention, startLife } from '../support/life.ts';

const ROWS = 50;
const COUNT = 'SELECT count(*) FROM life.kept';
/** Deleted tables free their files at once. */
const ARGS = ['--keep-deleted', '0'];

let life: Life;

beforeAll(async () => {
  life = await startLife({ args: ARGS });
  const now = await life.now();
  for (const [table, days] of [
    ['kept', 30],
    ['expiring', 2],
  ] as const) {
    await life.createTable(table, retention(1, days));
    const rows = Array.from({ length: ROWS }, (_, at) => point('a', now - at * 1000, at));
    await life.write(table, rows);
  }
  await life.advance('3h');
  expect(await life.objects('tiles/')).toHaveLength(2);
});
afterAll(() => life?.server.dispose());

async function restart(): Promise<void> {
  life = await startLife({ args: ARGS, dataDir: life.server.dataDir });
}

test('expired objects stay for a week', async () => {
  const before = await life.objects('tiles/');
  await life.advance('3d');
  expect(await life.metric('tessera_magnetic_objects')).toBe(1);
  await expect.poll(() => life.objects('set-aside/tiles/')).toHaveLength(1);
  const left = await life.objects('tiles/');
  expect(left).toHaveLength(1);
  const gone = before.filter((key) => !left.includes(key));
  expect(await life.objects('set-aside/tiles/')).toEqual(gone.map((key) => `set-aside/${key}`));
});

test('orphans are set aside with a warning that says how many and where', async () => {
  const directory = join(life.server.dataDir, 'objects', 'tiles', '77');
  await mkdir(directory);
  for (const name of ['a', 'b']) await writeFile(join(directory, `${name}.parquet`), name);
  await life.server.stop();
  await restart();
  expect(life.server.log()).toMatch(/"objects":2,.*no tile has.*set-aside\//);
  expect(await readdir(directory)).toEqual([]);
  expect(await life.objects('set-aside/tiles/77')).toHaveLength(2);
  // The server's clock is that of the machine again, three days earlier.
  expect(await life.metric('tessera_magnetic_objects_set_aside')).toBe(3);
  expect(await life.rows(COUNT)).toEqual([[`${ROWS}`]]);
});

test('a table is recovered by restoring metadata from before its deletion', async () => {
  const { dataDir } = life.server;
  await life.server.stop();
  const backup = join(dataDir, 'earlier');
  for (const name of await readdir(dataDir)) {
    const isLeftOut = ['objects', 'earlier'].includes(name);
    if (!isLeftOut) await cp(join(dataDir, name), join(backup, name), { recursive: true });
  }
  await restart();
  expect(life.server.log()).not.toContain('no tile has');
  const kept = { DatabaseName: 'life', TableName: 'kept' };
  await life.server.write.send(new DeleteTableCommand(kept));
  await expect.poll(() => life.objects('tiles/')).toEqual([]);
  await life.server.stop();
  for (const name of await readdir(backup)) {
    await rm(join(dataDir, name), { recursive: true });
    await cp(join(backup, name), join(dataDir, name), { recursive: true });
  }
  await restart();
  expect(await life.rows(COUNT)).toEqual([[`${ROWS}`]]);
  expect(await life.objects('set-aside/tiles/77')).toHaveLength(2);
});
