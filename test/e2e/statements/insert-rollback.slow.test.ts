/** An INSERT or CREATE TABLE … AS that does not finish leaves nothing, and takes nothing away. */
import { rm } from 'node:fs/promises';
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import { WriteRecordsCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { makeDataDir, startTessera, type Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';
import { beginStatement, STALLING } from '../../support/workloads/open-statements.ts';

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

const begin = (sql: string, rowsMin = 1) => beginStatement(server, sql, rowsMin);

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
  const first = await begin(insert, 25_000);
  const second = await begin(`CREATE TABLE plant.unfinished AS ${ENDLESS}`);
  await expect.poll(() => count('plant.unfinished')).toBe(0);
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
  const { ended } = await begin(`INSERT INTO plant.dropped ${ENDLESS}`);
  await rows('DROP TABLE plant.dropped');
  expect(await ended).toMatch(/being removed\.$/);
  await rows('UNDELETE TABLE plant.dropped');
  expect(await count('plant.dropped')).toBe(0);
  await expect.poll(() => rows('UPDATE plant.dropped SET host = host WHERE true')).toEqual([['0']]);
  expect(await count('plant.dropped')).toBe(0);
});

test.each(['hot', 'sealed'])(
  'a write of a %s row of an INSERT waits for its end',
  async (table) => {
    const name = `plant.${table}`;
    await rows(`CREATE TABLE ${name} ${COLUMNS}`);
    const insert = await begin(`INSERT INTO ${name}
    SELECT from_unixtime(${START_SECONDS}) + n * 1s, 'a', 1.0 FROM ${STALLING}`);
    // A mutation seals the rows that it may change.
    if (table === 'sealed')
      expect(await rows(`UPDATE ${name} SET v = 2 WHERE true`)).toEqual([['0']]);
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
              Time: String(START_SECONDS + 1),
              TimeUnit: 'SECONDS',
            },
          ],
        }),
      );
    await expect(write('a')).rejects.toThrow('An INSERT that has not finished');
    await write('other');

    expect(await insert.cancel()).toMatch(/cancelled query\. Its rows are being removed/);
    await expect.poll(() => write('a')).toBeDefined();
    expect(await rows(`SELECT host FROM ${name} ORDER BY 1`)).toEqual([['a'], ['other']]);
  },
);
