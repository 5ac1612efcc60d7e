/** Tests that rows deleted PERMANENTLY are soon erased from every file of the server. */
import { randomBytes } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import {
  type ClockedServer,
  point,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';
import { makeDataDir } from '../../support/servers/tessera.ts';
import { tracesInFolder } from '../../support/servers/traces.ts';

/** Compression leaves strings without repetition unchanged. */
const SECRET = randomBytes(40).toString('base64url');

let clocked: ClockedServer;

beforeAll(async () => {
  clocked = await startClockedServer({});
  for (const table of ['people', 'others']) await clocked.createTable(table);
});
afterAll(() => clocked?.server.dispose());

const secret = (timeMs: number) => ({
  // The metadata lists the values of a low-cardinality dimension.
  ...point(SECRET, timeMs, 0),
  MeasureName: 'note',
  MeasureValue: SECRET,
  MeasureValueType: 'VARCHAR' as const,
});

const traces = () => tracesInFolder(clocked.server.dataDir, SECRET);

test('a permanent DELETE leaves no trace in logs or objects, and cannot be undone', async () => {
  const now = await clocked.now();
  const rows = Array.from({ length: 50 }, (_, at) => point(`h${at}`, now - at, at));
  await clocked.write('people', [...rows, secret(now - 100)]);
  await clocked.write('others', rows);
  await clocked.advance('2d');
  await clocked.write('people', [secret(await clocked.now())]);
  const of = "FROM labs.people WHERE measure_name = 'note'";
  expect(await clocked.rows(`DELETE ${of}`)).toEqual([['2']]);
  const before = await traces();
  for (const trace of [/^log\/shard-0\//, /^log\/metadata\//, /\.parquet$/]) {
    expect(before).toContainEqual(expect.stringMatching(trace));
  }
  // Rows that were deleted before count, too.
  expect(await clocked.rows(`DELETE ${of} PERMANENTLY`)).toEqual([['2']]);
  const done = '"table":"labs.people","seconds":';
  await expect.poll(() => clocked.server.log(), { timeout: 60_000 }).toContain(done);
  expect(await traces()).toEqual([]);
  await expect(clocked.rows(`UNDELETE ${of}`)).rejects.toThrow(
    'What was deleted PERMANENTLY cannot be brought back.',
  );
  expect(await clocked.rows('SELECT count(*) FROM labs.people')).toEqual([['50']]);
  expect(await clocked.rows('SELECT count(*) FROM labs.others')).toEqual([['50']]);
  await clocked.server.stop();
  clocked = await startClockedServer({ dataDir: clocked.server.dataDir });
  expect(await clocked.rows('SELECT count(*) FROM labs.people')).toEqual([['50']]);
});

const erased = (table: string) =>
  clocked.server.log().includes(`"table":"labs.${table}","seconds":`);

test('a restart does not repeat an erasure, and an Iceberg snapshot delays only its table', async () => {
  const backup = await makeDataDir();
  onTestFinished(() => rm(backup, { recursive: true, force: true }));
  await clocked.server.stop();
  clocked = await startClockedServer({
    dataDir: clocked.server.dataDir,
    args: ['--backup', backup],
  });
  const { url, accessKeyId, secretAccessKey } = clocked.server;
  const headers = { authorization: `Bearer ${accessKeyId}:${secretAccessKey}` };
  for (const table of ['read', 'unread']) {
    await clocked.createTable(table);
    await clocked.write(table, [secret(await clocked.now())]);
  }
  expect((await fetch(`${url}/v1/namespaces/labs/tables/read`, { headers })).status).toBe(200);
  for (const table of ['read', 'unread']) {
    expect(await clocked.rows(`DELETE FROM labs."${table}" WHERE true PERMANENTLY`)).toEqual([
      ['1'],
    ]);
  }
  await expect.poll(() => erased('unread'), { timeout: 120_000 }).toBe(true);
  expect([erased('read'), erased('people')]).toEqual([false, false]);

  // Snapshots end with the process, and the next one finishes the erasure.
  await clocked.server.stop();
  clocked = await startClockedServer({
    dataDir: clocked.server.dataDir,
    args: ['--backup', backup],
  });
  await expect.poll(() => erased('read'), { timeout: 120_000 }).toBe(true);
  expect(await traces()).toEqual([]);
  await clocked.server.stop();
});

test('erasures of several tables complete beside each other and beside writes', async () => {
  const own = await startClockedServer({});
  let running = own.server;
  onTestFinished(() => running.dispose());
  const tables = ['first', 'second', 'third', 'fourth'];
  const now = await own.now();
  for (const table of ['written', ...tables]) await own.createTable(table);
  for (const table of tables) await own.write(table, [secret(now)]);
  let [written, isWriting] = [0, true];
  const writers = Array.from({ length: 8 }, async () => {
    while (isWriting) await own.write('written', [point('h', now - written++, 0)]);
  });
  const isErased = (table: string) => running.log().includes(`"table":"labs.${table}","seconds":`);
  try {
    await Promise.all(
      tables.map((table) => own.rows(`DELETE FROM labs."${table}" WHERE true PERMANENTLY`)),
    );
    await expect.poll(() => tables.filter(isErased), { timeout: 60_000 }).toEqual(tables);
  } finally {
    isWriting = false;
    await Promise.all(writers);
  }
  expect(await tracesInFolder(running.dataDir, SECRET)).toEqual([]);
  await running.kill();
  const restarted = await startClockedServer({ dataDir: running.dataDir });
  running = restarted.server;
  expect(await restarted.rows('SELECT count(*) FROM labs.written')).toEqual([[`${written}`]]);
});
