/** An INSERT or CREATE TABLE … AS that does not finish leaves nothing, and takes nothing away. */
import { rm } from 'node:fs/promises';
import { CancelQueryCommand, QueryCommand } from '@aws-sdk/client-timestream-query';
import { WriteRecordsCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { rowsOf } from '../support/rows.ts';
import { makeDataDir, startTessera, type Tessera } from '../support/tessera.ts';

const START_SECONDS = 1_735_689_600;
const COLUMNS = '(time timestamp, host varchar, v double)';
/** Ten million rows, of which the tests let only some thousands be stored. */
const ENDLESS = `SELECT from_unixtime(${START_SECONDS}) + a * 1s AS time,
  concat('h', CAST(b AS varchar)) AS host, 1.0 AS v
  FROM UNNEST(sequence(1, 1000)) AS x(a), UNNEST(sequence(1, 10000)) AS y(b)`;

let dataDir: string;
let server: Tessera;

const rows = (sql: string) => rowsOf(server.query, sql);
const count = async (table: string) => Number((await rows(`SELECT count(*) FROM ${table}`))[0]![0]);
const start = () => startTessera({ dataDir, args: ['--tile-rows', '10000'] });

async function restart(): Promise<void> {
  await server.kill();
  server = await start();
}

/** Resolves when the table has more than `rowsMin` rows. `ended` has the statement's error. */
async function begin(sql: string, table: string, rowsMin = 1) {
  const ended = rows(sql).then(
    () => '',
    (error: Error) => error.message,
  );
  await expect.poll(() => count(table)).toBeGreaterThan(rowsMin);
  return { ended };
}

async function cancelInsert(): Promise<void> {
  const running = (await rows('SHOW QUERIES')).find((row) => row.join().includes('sequence'));
  await server.query.send(new CancelQueryCommand({ QueryId: String(running?.[0]) }));
}

beforeAll(async () => {
  dataDir = await makeDataDir();
  server = await start();
  await rows('CREATE SCHEMA plant');
});

afterAll(async () => {
  await server?.kill();
  await rm(dataDir, { recursive: true, force: true });
});

test('a crash leaves no rows, measure names or table of the statements that it interrupts', async () => {
  await rows(`CREATE TABLE plant.crashed ${COLUMNS}`);
  await rows("INSERT INTO plant.crashed VALUES (now(), 'earlier', 7)");
  const insert = `INSERT INTO plant.crashed (time, host, v, measure_name) SELECT *, 'new' FROM (${ENDLESS})`;
  const first = await begin(insert, 'plant.crashed', 25_000);
  const second = await begin(`CREATE TABLE plant.unfinished AS ${ENDLESS}`, 'plant.unfinished');
  await restart();
  await Promise.all([first.ended, second.ended]);

  await rows('UNDELETE FROM plant.crashed WHERE true');
  expect(await rows('SELECT host FROM plant.crashed')).toEqual([['earlier']]);
  expect((await rows('SHOW MEASURES FROM plant.crashed')).map(([name]) => name)).toEqual([
    'metrics',
  ]);
  await expect(count('plant.unfinished')).rejects.toThrow('does not exist');
  await expect(rows('UNDELETE TABLE plant.unfinished')).rejects.toThrow();
});

test('a retry after a crash gets the result of the attempt that succeeded', async () => {
  await rows(`CREATE TABLE plant.retried ${COLUMNS}`);
  const QueryString = "INSERT INTO plant.retried VALUES (now(), 'a', 1) RETURNING mutation_id";
  const request = { QueryString, ClientToken: 'x'.repeat(32) };
  const first = await server.query.send(new QueryCommand(request));
  await restart();
  expect((await server.query.send(new QueryCommand(request))).Rows).toEqual(first.Rows);
  expect(await count('plant.retried')).toBe(1);
});

test('a table that is dropped and restored has no rows of the INSERT that this stopped', async () => {
  await rows(`CREATE TABLE plant.dropped ${COLUMNS}`);
  const { ended } = await begin(`INSERT INTO plant.dropped ${ENDLESS}`, 'plant.dropped');
  await rows('DROP TABLE plant.dropped');
  expect(await ended).toMatch(/being removed\.$/);
  await rows('UNDELETE TABLE plant.dropped');
  await expect.poll(() => count('plant.dropped')).toBe(0);
});

test.each([
  ['hot', 1],
  ['sealed', 60_000],
])('a write of a %s row of an INSERT succeeds only when that has ended', async (table, rowsMin) => {
  const name = `plant.${table}`;
  await rows(`CREATE TABLE ${name} ${COLUMNS}`);
  const { ended } = await begin(`INSERT INTO ${name} ${ENDLESS}`, name, rowsMin);
  const [[seconds, host] = []] = await rows(
    `SELECT CAST(to_unixtime(time) AS bigint), host FROM ${name} ORDER BY time, host LIMIT 1`,
  );
  const write = (Value: string) =>
    server.write.send(
      new WriteRecordsCommand({
        DatabaseName: 'plant',
        TableName: table,
        Records: [
          {
            Dimensions: [{ Name: 'host', Value }],
            MeasureName: 'metrics',
            MeasureValueType: 'MULTI',
            MeasureValues: [{ Name: 'v', Value: '1', Type: 'DOUBLE' }],
            Time: String(seconds),
            TimeUnit: 'SECONDS',
          },
        ],
      }),
    );
  await expect(write(String(host))).rejects.toThrow('An INSERT that has not finished');
  await expect(rows(`UPDATE ${name} SET v = 2 WHERE true`)).rejects.toThrow('An INSERT');
  await write('other');

  await cancelInsert();
  expect(await ended).toMatch(/cancelled query\. Its rows are being removed/);
  await expect.poll(() => write(String(host))).toBeDefined();
  expect(await rows(`SELECT host FROM ${name} ORDER BY 1`)).toEqual([[host], ['other']]);
});
