/** A limit on series knows the series of a table from its rows, and not only from what it has seen. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runCommand, startTessera, type Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

let server: Tessera;
let flooded = 0;

const sql = (text: string) => rowsOf(server.query, text);

/** Resolves with the number of lines that were rejected. */
async function write(table: string, lines: readonly string[]): Promise<number> {
  const response = await fetch(`${server.url}/write?db=shop&rp=${table}`, {
    method: 'POST',
    body: lines.join('\n'),
    headers: { authorization: `Token ${server.accessKeyId}:${server.secretAccessKey}` },
  });
  if (response.status === 204) return 0;
  const text = await response.text();
  expect(text).toContain('active series');
  return Number(/dropped=(\d+)/.exec(text)![1]);
}

const healthy = (tag = 'path') => [1, 2, 3].map((n) => `requests,job=web,${tag}=${n} v=1`);
const flood = () => Array.from({ length: 10 }, () => `requests,job=bad,user=${++flooded} v=1`);

beforeAll(async () => {
  server = await startTessera();
  await sql('CREATE SCHEMA shop');
});
afterAll(() => server.dispose());

test('stored series pass a limit that is set during a flood, also after a restart', async () => {
  await write('restarted', [...healthy(), ...flood()]);
  await sql('ALTER TABLE shop.restarted SET PROPERTIES series_per_metric = 5');
  expect([await write('restarted', flood()), await write('restarted', healthy())]).toEqual([10, 0]);
  await server.stop();
  server = await startTessera({ dataDir: server.dataDir });
  expect([await write('restarted', flood()), await write('restarted', healthy())]).toEqual([10, 0]);
});

test('doctor names a table whose limit rejects writes', async () => {
  const doctor = async () => (await runCommand(['doctor', '--data', server.dataDir])).stdout;
  await expect
    .poll(doctor)
    .toContain('A limit on the series of shop.restarted has rejected writes');
});

test('deleted series free their places, and the others keep theirs', async () => {
  await write('deleted', healthy());
  await sql('ALTER TABLE shop.deleted SET PROPERTIES series_per_metric = 5');
  expect(await write('deleted', flood())).toBe(8);
  await sql("DELETE FROM shop.deleted WHERE job = 'bad'");
  expect([await write('deleted', flood()), await write('deleted', healthy())]).toEqual([8, 0]);
});

test('a series stays known when its dimensions are renamed or updated', async () => {
  await write('changed', [...healthy(), 'other,job=web,zone=a v=1']);
  await sql('ALTER TABLE shop.changed SET PROPERTIES series_per_job = 1');
  await sql('ALTER TABLE shop.changed RENAME COLUMN path TO route');
  expect(await write('changed', [...healthy('path'), ...healthy('route')])).toBe(0);
  await sql("UPDATE shop.changed SET zone = 'b' WHERE route = '1'");
  expect(await write('changed', ['requests,job=web,route=1,zone=b v=1'])).toBe(0);
  expect(await write('changed', ['requests,job=web,route=1 v=1'])).toBe(1);
});

test('the series of many metrics with labels of their own are all known', async () => {
  const lines = (value: string) =>
    Array.from({ length: 90 }, (_, n) => `it's_${n},label.${n}=${value} v=1`);
  await write('wide', lines('a'));
  await sql('ALTER TABLE shop.wide SET PROPERTIES series_per_metric = 1');
  expect([await write('wide', lines('b')), await write('wide', lines('a'))]).toEqual([90, 0]);
});

test.each([
  [
    'appended',
    "(time timestamp, id integer, v double) WITH (dimensions = ARRAY['id'], append_only = true)",
  ],
  ['keyed', '(day timestamp, id integer, v double, PRIMARY KEY (day, id))'],
  ['listed', '(id integer PRIMARY KEY, v double)'],
])('the series of a table with %s rows are known', async (table, definition) => {
  await sql(`CREATE TABLE shop.${table} ${definition}`);
  await write(table, ['m,id=1 v=1', 'm,id=1 v=2']);
  await sql(`ALTER TABLE shop.${table} SET PROPERTIES series_per_metric = 1`);
  expect(await write(table, ['m,id=2 v=1'])).toBe(1);
  expect(await write(table, ['m,id=1 v=3'])).toBe(0);
});
