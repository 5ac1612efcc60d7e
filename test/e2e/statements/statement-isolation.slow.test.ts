/** Nobody sees, copies, restores or builds on the rows of a statement that has not committed. */

import { rm } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { scaled } from '../../harness/scale.ts';
import { loadTable, rowCount } from '../../support/clients/iceberg-client.ts';
import {
  makeDataDir,
  runCommand,
  startTessera,
  type Tessera,
} from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';
import { beginStatement, STALLING } from '../../support/workloads/open-statements.ts';

const START = `from_milliseconds(${Date.now() - 600_000})`;
const READINGS = '(time timestamp, host varchar, v bigint)';
const NUMBERS =
  '(SELECT a * 1000 + b AS n FROM UNNEST(sequence(0, 29)) AS x (a), UNNEST(sequence(1, 1000)) AS y (b))';

let server: Tessera;

const rows = (sql: string) => rowsOf(server.query, sql);
const value = async (sql: string) => (await rows(sql))[0]?.[0];
const count = async (table: string) => Number(await value(`SELECT count(*) FROM ${table}`));
const outcome = (sql: string) => value(sql).catch((error: Error) => `${error}`);
/** A mutation seals the rows that it may change. */
const seal = (table: string) => rows(`DELETE FROM ${table} WHERE v = -1`);

beforeAll(async () => {
  server = await startTessera();
  await rows('CREATE SCHEMA plant');
});

afterAll(() => server?.dispose());

test('queries, copies, views and Iceberg lack the rows of an open INSERT', async () => {
  await rows(`CREATE TABLE plant.readings ${READINGS}`);
  await rows(`CREATE MATERIALIZED VIEW plant.hourly AS
    SELECT bin(time, 1h) AS time, count(*) AS n FROM plant.readings GROUP BY 1`);
  await rows(`INSERT INTO plant.readings VALUES (${START}, 'first', 1)`);
  const insert = await beginStatement(
    server,
    `INSERT INTO plant.readings SELECT ${START} + n * 1ms, 'a', n FROM ${STALLING}`,
  );
  for (const place of ['hot', 'sealed']) {
    if (place === 'sealed') await seal('plant.readings');
    expect(await rows('SELECT host, v FROM plant.readings')).toEqual([['first', '1']]);
    expect(await value('SELECT max_by(host, time) FROM plant.readings')).toBe('first');
    expect(await value('SELECT sum(n) FROM plant.hourly')).toBe('1');
    expect(await value(`CREATE TABLE plant.copy_${place} AS SELECT * FROM plant.readings`)).toBe(
      '1',
    );
    // Iceberg takes a new snapshot after a mutation.
    await rows(`UPDATE plant.readings SET v = 1 WHERE host = 'first'`);
    expect(rowCount(await loadTable(server, 'plant.readings'))).toBe(1);
  }
  await insert.cancel();
  expect(await count('plant.readings')).toBe(1);
});

test('a restore lacks the rows and the tables of statements that were open', async () => {
  const backup = await makeDataDir();
  await rows('CREATE SCHEMA saved');
  await rows(`CREATE TABLE saved.readings ${READINGS}`);
  await rows(`INSERT INTO saved.readings VALUES (${START}, 'first', 1)`);
  const query = `SELECT ${START} + n * 1ms AS time, 'a' AS host, n AS v FROM ${STALLING}`;
  const insert = await beginStatement(server, `INSERT INTO saved.readings ${query}`);
  const create = await beginStatement(server, `CREATE TABLE saved.unfinished AS ${query}`, 1);
  await seal('saved.readings');
  const data = ['--data', server.dataDir];
  expect(await runCommand(['backup', 'create', backup, ...data])).toMatchObject({ code: 0 });
  await insert.cancel();
  await create.cancel();
  const into = ['--database', 'saved', '--as', 'restored', '--endpoint', server.url];
  const key = {
    AWS_ACCESS_KEY_ID: server.accessKeyId,
    AWS_SECRET_ACCESS_KEY: server.secretAccessKey,
  };
  expect(await runCommand(['backup', 'restore', backup, ...into], key)).toMatchObject({ code: 0 });
  expect(await rows('SHOW TABLES FROM restored')).toEqual([['readings']]);
  expect(await rows('SELECT host FROM restored.readings')).toEqual([['first']]);
  await rm(backup, { recursive: true });
});

test('rows that an open upsert has replaced stay visible, and only they cannot be changed', async () => {
  await rows('CREATE TABLE plant.people (id integer PRIMARY KEY, v bigint, note varchar)');
  await rows('INSERT INTO plant.people (id, v) VALUES (1, 0), (2, 0), (-1, 0), (-2, 0)');
  const blocker = await beginStatement(
    server,
    `INSERT INTO plant.people SELECT 100000 + n, 1, 'wide enough to fill a buffer' FROM ${STALLING}`,
  );
  // An upsert sorts its rows, so it can stall only by waiting for a row of another statement.
  const upsert = await beginStatement(
    server,
    `INSERT INTO plant.people SELECT if(n = 30000, 100001, n), 2, NULL FROM ${NUMBERS}
      ON CONFLICT DO UPDATE`,
    1,
  );
  const people = () => rows('SELECT id, v FROM plant.people ORDER BY id');
  // Each attempt first seals the rows of both statements.
  await expect
    .poll(() => outcome('UPDATE plant.people SET v = 0 WHERE id = 1'), { timeout: 120_000 })
    .toMatch('An INSERT');
  await expect(rows('DELETE FROM plant.people WHERE id = 1')).rejects.toThrow('An INSERT');
  expect(await value('DELETE FROM plant.people WHERE id = -1')).toBe('1');
  expect(await value('UPDATE plant.people SET v = 7 WHERE id = -2')).toBe('1');
  const left = [
    ['-2', '7'],
    ['1', '0'],
    ['2', '0'],
  ];
  expect(await people()).toEqual(left);
  expect(rowCount(await loadTable(server, 'plant.people'))).toBe(3);

  await upsert.cancel();
  await blocker.cancel();
  expect(await people()).toEqual(left);
  await expect.poll(() => outcome('DELETE FROM plant.people WHERE id = 1')).toBe('1');
  expect(await count('plant.people')).toBe(2);
});

test('a view gets the rows that were sealed, and its bins refreshed, before their commit', async () => {
  await rows(`CREATE TABLE plant.viewed ${READINGS}`);
  await rows(`CREATE MATERIALIZED VIEW plant.totals AS
    SELECT bin(time, 1m) AS time, count(*) AS n FROM plant.viewed GROUP BY 1`);
  const blocker = await beginStatement(
    server,
    `INSERT INTO plant.viewed SELECT ${START} + n * 1ms, 'a', 1 FROM ${STALLING}`,
  );
  const waiting = await beginStatement(
    server,
    `INSERT INTO plant.viewed SELECT ${START} + if(n = 30000, 1ms, n * 1ms - 1d), 'a', 1
      FROM ${NUMBERS} ORDER BY n`,
  );
  await seal('plant.viewed');
  const stale = "SELECT stale_bins FROM system.metadata.materialized_views WHERE name = 'totals'";
  await expect.poll(() => value(stale), { timeout: 60_000, interval: 250 }).toBe('0');
  expect(await value('SELECT count(*) FROM plant.totals')).toBe('0');
  await blocker.cancel();
  expect(await waiting.ended).toBe('');
  expect(await value('SELECT sum(n) FROM plant.totals')).toBe('30000');
});

test('a deadlock has one victim, and appends have none', async () => {
  const insertBoth = (table: string, conflict = '') =>
    Promise.all(
      ['ASC', 'DESC'].map((order, v) =>
        outcome(`INSERT INTO ${table} SELECT ${START} + n * 1ms, 'a', ${v}
          FROM ${NUMBERS} ORDER BY n ${order} ${conflict}`),
      ),
    );
  await rows(`CREATE TABLE plant.log ${READINGS} WITH (append_only = true)`);
  expect(await insertBoth('plant.log')).toEqual(['30000', '30000']);
  expect(await count('plant.log')).toBe(60_000);

  await rows(`CREATE TABLE plant.keyed ${READINGS}`);
  const [loser, winner] = (await insertBoth('plant.keyed', 'ON CONFLICT DO NOTHING')).toSorted(
    (a, b) => Number(a === '30000') - Number(b === '30000'),
  );
  expect(winner).toBe('30000');
  // If one statement is through before the other begins, that one finds all keys taken.
  expect(loser).toMatch(/^0$|^ThrottlingException: Deadlock.*No rows were stored/);
  expect(await rows('SELECT count(*), count(DISTINCT v) FROM plant.keyed')).toEqual([
    ['30000', '1'],
  ]);
});

test('an UPDATE of an old row succeeds beside a stream of INSERTs, and changes all or none of each', async () => {
  await rows(`CREATE TABLE plant.busy ${READINGS}`);
  await rows("INSERT INTO plant.busy VALUES (ago(30d), 'old', 0)");
  const rounds = scaled(5, 2);
  let isDone = false;
  const writers = ['a', 'b', 'c'].map(async (writer) => {
    for (let at = 0; !isDone; at++) {
      await rows(`INSERT INTO plant.busy SELECT ago(n * 1h), '${writer}${at}', 0
        FROM UNNEST(sequence(1, 50)) AS x (n)`);
    }
  });
  try {
    for (let round = 1; round <= rounds; round++) {
      expect(Number(await value('UPDATE plant.busy SET v = v + 1 WHERE true')) % 50).toBe(1);
      const partial = `SELECT host FROM plant.busy WHERE host <> 'old'
        GROUP BY 1 HAVING count(*) <> 50 OR min(v) <> max(v)`;
      expect(await rows(partial)).toEqual([]);
    }
  } finally {
    isDone = true;
    await Promise.all(writers);
  }
  expect(await value("SELECT v FROM plant.busy WHERE host = 'old'")).toBe(`${rounds}`);
});
