/**
 * Tests objects that no tile references any more. They are set aside for some days, and return if
 * older metadata that references them is restored. The tests are consecutive days of one data
 * directory.
 */
import { cp, mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DeleteTableCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  type ClockedServer,
  point,
  retention,
  startClockedServer,
} from '../support/servers/clocked-server.ts';

const ROWS = 50;
const COUNT = 'SELECT count(*) FROM labs.kept';
/** Deleted tables free their files at once. */
const ARGS = ['--keep-deleted', '0'];

let clocked: ClockedServer;

beforeAll(async () => {
  clocked = await startClockedServer({ args: ARGS });
  const now = await clocked.now();
  for (const [table, days] of [
    ['kept', 30],
    ['expiring', 2],
  ] as const) {
    await clocked.createTable(table, retention(1, days));
    const rows = Array.from({ length: ROWS }, (_, at) => point('a', now - at * 1000, at));
    await clocked.write(table, rows);
  }
  await clocked.advance('3h');
  expect(await clocked.objects('tiles/')).toHaveLength(2);
});
afterAll(() => clocked?.server.dispose());

async function restart(): Promise<void> {
  clocked = await startClockedServer({ args: ARGS, dataDir: clocked.server.dataDir });
}

test('expired objects stay for a week', async () => {
  const before = await clocked.objects('tiles/');
  await clocked.advance('3d');
  expect(await clocked.metric('tessera_magnetic_objects')).toBe(1);
  await expect.poll(() => clocked.objects('set-aside/tiles/')).toHaveLength(1);
  const left = await clocked.objects('tiles/');
  expect(left).toHaveLength(1);
  const gone = before.filter((key) => !left.includes(key));
  expect(await clocked.objects('set-aside/tiles/')).toEqual(gone.map((key) => `set-aside/${key}`));
});

test('orphans are set aside with a warning that says how many and where', async () => {
  const directory = join(clocked.server.dataDir, 'objects', 'tiles', '77');
  await mkdir(directory);
  for (const name of ['a', 'b']) await writeFile(join(directory, `${name}.parquet`), name);
  await clocked.server.stop();
  await restart();
  expect(clocked.server.log()).toMatch(/"objects":2,.*no tile has.*set-aside\//);
  expect(await readdir(directory)).toEqual([]);
  expect(await clocked.objects('set-aside/tiles/77')).toHaveLength(2);
  // The server's clock is that of the machine again, three days earlier.
  expect(await clocked.metric('tessera_magnetic_objects_set_aside')).toBe(3);
  expect(await clocked.rows(COUNT)).toEqual([[`${ROWS}`]]);
});

test('a table is recovered by restoring metadata from before its deletion', async () => {
  const { dataDir } = clocked.server;
  await clocked.server.stop();
  const backup = join(dataDir, 'earlier');
  for (const name of await readdir(dataDir)) {
    const isLeftOut = ['objects', 'earlier'].includes(name);
    if (!isLeftOut) await cp(join(dataDir, name), join(backup, name), { recursive: true });
  }
  await restart();
  expect(clocked.server.log()).not.toContain('no tile has');
  const kept = { DatabaseName: 'labs', TableName: 'kept' };
  await clocked.server.write.send(new DeleteTableCommand(kept));
  await expect.poll(() => clocked.objects('tiles/')).toEqual([]);
  await clocked.server.stop();
  for (const name of await readdir(backup)) {
    await rm(join(dataDir, name), { recursive: true });
    await cp(join(backup, name), join(dataDir, name), { recursive: true });
  }
  await restart();
  expect(await clocked.rows(COUNT)).toEqual([[`${ROWS}`]]);
  expect(await clocked.objects('set-aside/tiles/77')).toHaveLength(2);
});
