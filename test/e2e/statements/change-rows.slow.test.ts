/**
 * Tests DELETE and UPDATE where the statement model does not reach: errors, retries, the audit log,
 * and the files and read paths below them.
 */
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import { TimestreamWriteClient, WriteRecordsCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  type ClockedServer,
  point,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';

const HOSTS = 5;
const MINUTE = 60_000;

/** The value of each row that is left, by host and time. */
const left = new Map<string, { readonly host: string; readonly value: number }>();
let clocked: ClockedServer;

beforeAll(async () => {
  clocked = await startClockedServer({ tileRows: 500 });
  await clocked.createTable('loads', {
    MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
  });
  // Six days of rows: the older ones are in objects by the end, the newest are in memory.
  for (let day = 0; day < 6; day++) {
    const now = await clocked.now();
    const rows = Array.from({ length: 300 }, (_, at) => {
      const [host, timeMs] = [`h${at % HOSTS}`, now - at * MINUTE];
      left.set(`${host} ${timeMs}`, { host, value: at });
      return point(host, timeMs, at);
    });
    await clocked.write('loads', rows);
    if (day < 5) await clocked.advance('1d');
  }
  expect((await clocked.objects('tiles/')).length).toBeGreaterThan(1);
  expect(await clocked.metric('tessera_memory_rows')).toBeGreaterThan(0);
});
afterAll(() => clocked?.server.dispose());

/** Runs queries that are served by the tile index, summaries, kernels and SQL. */
async function expectLeft(): Promise<void> {
  const values = [...left.values()];
  const sumOf = (some: typeof values) => some.reduce((sum, { value }) => sum + value, 0);
  const hosts = [...new Set(values.map(({ host }) => host))].sort();
  const groups = hosts.map((name) => {
    const some = values.filter(({ host }) => host === name);
    return [name, `${some.length}`, `${sumOf(some)}`];
  });
  expect(await clocked.rows('SELECT count(*) FROM labs.loads')).toEqual([[`${values.length}`]]);
  const grouped = 'SELECT host, count(*), sum(measure_value::bigint) FROM labs.loads GROUP BY host';
  expect(await clocked.rows(`${grouped} ORDER BY host`)).toEqual(groups);
  const rows = await clocked.rows('SELECT host, to_milliseconds(time) FROM labs.loads');
  expect(rows.map(([host, timeMs]) => `${host} ${timeMs}`).sort()).toEqual([...left.keys()].sort());
  const sql = "SELECT count(*) FROM labs.loads WHERE concat(host, '') <> '' AND random() < 2";
  expect(await clocked.rows(sql)).toEqual([[`${values.length}`]]);
}

async function expectDeleted(condition: string, isTaken: (value: number, host: string) => boolean) {
  const taken = [...left].filter(([, { host, value }]) => isTaken(value, host));
  expect(taken.length).toBeGreaterThan(0);
  const statement = `DELETE FROM labs.loads WHERE ${condition}`;
  const answer = [[`${taken.length}`]];
  expect(await clocked.rows(`EXPLAIN ${statement}`)).toEqual(answer);
  expect(await clocked.rows(statement)).toEqual(answer);
  for (const [key] of taken) left.delete(key);
  await expectLeft();
  expect(await clocked.rows(statement)).toEqual([['0']]);
}

test('rows are deleted by dimensions and measures, in memory and in objects', async () => {
  await expectLeft();
  await expectDeleted(
    "host = 'h1' AND measure_value::bigint > 100",
    (value, host) => host === 'h1' && value > 100,
  );
  await expectDeleted('measure_value::bigint % 100 = 7', (value) => value % 100 === 7);
  await expectDeleted("regexp_like(host, '[23]$')", (_, host) => /[23]$/.test(host));
});

test('the audit log records who deleted how many rows', () => {
  expect(clocked.server.log()).toMatch(
    /"operation":"DeleteRecords",.*"address":"127.0.0.1","requestId":"\w+","rows":[1-9]\d*,/,
  );
});

test('an automatic client retry does not resurrect deleted rows', async () => {
  const [[key, { host, value }] = ['', { host: '', value: 0 }]] = left;
  const timeMs = Number(key.split(' ')[1]);
  const condition = `host = '${host}' AND time = from_milliseconds(${timeMs})`;
  const { url: endpoint, accessKeyId, secretAccessKey } = clocked.server;
  const command = new WriteRecordsCommand({
    DatabaseName: 'labs',
    TableName: 'loads',
    Records: [point(host, timeMs, value)],
  });
  const client = new TimestreamWriteClient({
    endpoint,
    region: 'us-east-1',
    credentials: { accessKeyId, secretAccessKey },
    maxAttempts: 2,
  });
  let attempts = 0;
  client.middlewareStack.add(
    (next) => async (request) => {
      const answer = await next(request);
      if (attempts++ > 0) return answer;
      expect(await clocked.rows(`DELETE FROM labs.loads WHERE ${condition}`)).toEqual([['1']]);
      throw Object.assign(new Error('the answer is lost'), { code: 'ECONNRESET' });
    },
    { step: 'finalizeRequest', priority: 'low' },
  );
  expect(await client.send(command)).toMatchObject({ RecordsIngested: { Total: 1 } });
  expect(attempts).toBe(2);
  left.delete(key);
  await expectLeft();
  // A deleted row that comes in a new request is stored.
  await clocked.write('loads', [point(host, timeMs, value)]);
  left.set(key, { host, value });
  await expectLeft();
});

test('background work does not resurrect deleted rows, and their files are removed after a day', async () => {
  await clocked.advance('2h');
  await expectLeft();
  await clocked.advance('25h');
  await expectLeft();
  expect(await clocked.rows('UNDELETE FROM labs.loads WHERE true')).toEqual([['0']]);
  const files = await clocked.objects('tiles/');
  expect(await clocked.metric('tessera_magnetic_objects')).toBe(files.length);
  await clocked.server.stop();
  clocked = await startClockedServer({ tileRows: 500, dataDir: clocked.server.dataDir });
  await expectLeft();
});

test('an UPDATE changes measures, and runs only once if the request is retried', async () => {
  const QueryString =
    "UPDATE labs.loads SET measure_value::bigint = measure_value::bigint - 1000 WHERE host = 'h0'";
  const command = { QueryString, ClientToken: 'c'.repeat(40) };
  const ask = async () => {
    const { Rows } = await clocked.server.query.send(new QueryCommand(command));
    return Rows?.[0]?.Data?.[0]?.ScalarValue;
  };
  const changed = [...left].filter(([, { host }]) => host === 'h0');
  for (const [key, { host, value }] of changed) left.set(key, { host, value: value - 1000 });
  expect(await ask()).toBe(`${changed.length}`);
  await expectLeft();
  await clocked.server.stop();
  clocked = await startClockedServer({ tileRows: 500, dataDir: clocked.server.dataDir });
  expect(await ask()).toBe(`${changed.length}`);
  await expectLeft();
});

test('back-to-back mutations respect pending deletion lists, which are later removed', async () => {
  const value = 'measure_value::bigint';
  const change = (sql: string, remainder: number, how = '') =>
    clocked.rows(`${sql} WHERE ${value} > 0 AND ${value} % 7 = ${remainder}${how}`);
  await change('DELETE FROM labs.loads', 1);
  await change('DELETE FROM labs.loads', 2);
  await change('DELETE FROM labs.loads', 3);
  await change(`UPDATE labs.loads SET ${value} = ${value} + 700`, 4);
  await change('DELETE FROM labs.loads', 5);
  await change('UNDELETE FROM labs.loads', 2);
  await change('DELETE FROM labs.loads', 5, ' PERMANENTLY');
  await change('DELETE FROM labs.loads', 6);
  for (const [key, row] of left) {
    if ([1, 3, 5, 6].includes(row.value % 7)) left.delete(key);
    if (row.value % 7 === 4) left.set(key, { ...row, value: row.value + 700 });
  }
  await expectLeft();
  await clocked.advance('25h');
  await expectLeft();
  const tiles = await clocked.rows('SHOW TILES FROM labs.loads');
  const objects = tiles.reduce((sum, tile) => sum + Number(tile[9]), 0);
  expect(await clocked.metric('tessera_magnetic_objects')).toBe(objects);
});

test.each([
  ['DELETE FROM labs.loads', /syntax is invalid at line 1:23/],
  ['DELETE FROM labs.nowhere WHERE true', /Table labs.nowhere does not exist/],
  ['DELETE FROM labs.loads WHERE host', /WHERE clause must evaluate to a boolean/],
  ['DELETE FROM labs.loads WHERE 1 / (length(host) - 2) = 1', /[Dd]ivision by zero/],
  ['UPDATE labs.loads SET time = now() WHERE true', /but not 'time'/],
  ['UPDATE labs.loads SET measure_value::bigint = 0.5 WHERE true', /types don't match/],
  [
    'UPDATE labs.loads SET measure_value::bigint = max(1) WHERE true',
    /cannot contain aggregations/,
  ],
])('an invalid statement changes nothing: %s', async (sql, message) => {
  await expect(clocked.rows(sql)).rejects.toThrow(message);
  await expectLeft();
});

test('a mutation selects rows by a value that looks like generated SQL', async () => {
  const host = 'tile_scan(0)';
  await clocked.createTable('quoted');
  const now = await clocked.now();
  await clocked.write('quoted', [point(host, now, 1), point('other', now, 2)]);
  expect(await clocked.rows(`DELETE FROM labs.quoted WHERE host = '${host}'`)).toEqual([['1']]);
  expect(await clocked.rows('SELECT host FROM labs.quoted')).toEqual([['other']]);
});

test('the retry of a DELETE that found nothing leaves the rows that were written since', async () => {
  await clocked.createTable('retried');
  await clocked.write('retried', [point('other', await clocked.now(), 1)]);
  const QueryString = "DELETE FROM labs.retried WHERE host = 'later'";
  const command = { QueryString, ClientToken: 'd'.repeat(40) };
  const ask = async () => (await clocked.server.query.send(new QueryCommand(command))).Rows;
  expect(await ask()).toEqual([{ Data: [{ ScalarValue: '0' }] }]);
  await clocked.write('retried', [point('later', await clocked.now(), 2)]);
  await clocked.server.stop();
  clocked = await startClockedServer({ tileRows: 500, dataDir: clocked.server.dataDir });
  expect(await ask()).toEqual([{ Data: [{ ScalarValue: '0' }] }]);
  expect(await clocked.rows('SELECT count(*) FROM labs.retried')).toEqual([['2']]);
});
