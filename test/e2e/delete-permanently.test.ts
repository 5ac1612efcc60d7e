/** Rows that are deleted PERMANENTLY are in no file of the server soon afterwards. */
import { randomBytes } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Life, point, startLife } from '../support/life.ts';
import { tracesInFolder } from '../support/traces.ts';

/** Compression leaves texts as they are in which nothing repeats itself. */
const SECRET = randomBytes(40).toString('base64url');

let life: Life;

beforeAll(async () => {
  life = await startLife({});
  for (const table of ['people', 'others']) await life.createTable(table);
});
afterAll(() => life?.server.dispose());

const secret = (timeMs: number) => ({
  // The metadata know the values of a dimension that has few.
  ...point(SECRET, timeMs, 0),
  ...{ MeasureName: 'note', MeasureValue: SECRET, MeasureValueType: 'VARCHAR' as const },
});

const traces = () => tracesInFolder(life.server.dataDir, SECRET);

test('a permanent DELETE leaves no trace in logs and objects, and no UNDELETE', async () => {
  const now = await life.now();
  const rows = Array.from({ length: 50 }, (_, at) => point(`h${at}`, now - at, at));
  await life.write('people', [...rows, secret(now - 100)]);
  await life.write('others', rows);
  await life.advance('2d');
  await life.write('people', [secret(await life.now())]);
  const of = "FROM life.people WHERE measure_name = 'note'";
  expect(await life.rows(`DELETE ${of}`)).toEqual([['2']]);
  const before = await traces();
  for (const trace of [/^log\/shard-0\//, /^log\/metadata\//, /\.parquet$/]) {
    expect(before).toContainEqual(expect.stringMatching(trace));
  }
  // Rows that were deleted before count, too.
  expect(await life.rows(`DELETE ${of} PERMANENTLY`)).toEqual([['2']]);
  const done = '"table":"life.people","seconds":';
  await expect.poll(() => life.server.log(), { timeout: 60_000 }).toContain(done);
  expect(await traces()).toEqual([]);
  await expect(life.rows(`UNDELETE ${of}`)).rejects.toThrow(
    'What was deleted PERMANENTLY cannot be brought back.',
  );
  expect(await life.rows('SELECT count(*) FROM life.people')).toEqual([['50']]);
  expect(await life.rows('SELECT count(*) FROM life.others')).toEqual([['50']]);
  await life.server.stop();
  life = await startLife({ dataDir: life.server.dataDir });
  expect(await life.rows('SELECT count(*) FROM life.people')).toEqual([['50']]);
});
