/** Imports into tables with typed keys, and tables whose time column is only a guess. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type ClockedServer, startClockedServer } from '../../support/servers/clocked-server.ts';
import { runCommand } from '../../support/servers/tessera.ts';

let clocked: ClockedServer;
beforeAll(async () => {
  clocked = await startClockedServer({});
  await run('CREATE SCHEMA brief WITH (retention = 2d)');
});
afterAll(() => clocked?.server.dispose());

const run = async (sql: string) => (await clocked.rows(sql)).join(' ');

function imported(table: string, text: string, ...flags: readonly string[]) {
  const { dataDir } = clocked.server;
  const path = join(dataDir, 'rows.csv');
  writeFileSync(path, text);
  const files = ['--progress', `${path}.progress`, '--rejected', `${path}.rejected`];
  const target = ['--data', dataDir, '--table', table, '--create'];
  return runCommand(['import', path, ...target, ...files, ...flags]);
}

describe('a key column is converted like any other', () => {
  const FORECAST = '(valid timestamp, issued timestamp, kw double, PRIMARY KEY (valid, issued))';

  test.each([
    ['zone', '2025-07-20 00:00,2025-07-20 12:00', ['--timezone', 'America/Denver']],
    ['offset', '2025-07-20T08:00:00+02:00,2025-07-20T20:00:00+02:00', []],
    ['german', '20.07.2025 06:00,20.07.2025 18:00', ['--dimensions', 'issued']],
    ['epoch', '1752991200,1753034400', []],
  ])('a timestamp: %s', async (name, times, flags) => {
    await run(`CREATE TABLE labs."${name}" ${FORECAST}`);
    await imported(`labs.${name}`, `issued,valid,kw\n${times},5.5\n`, ...flags);
    expect(await run(`SELECT hour(issued), hour(valid) FROM labs."${name}"`)).toBe('6,18');
  });

  test('every row with a bad timestamp is rejected for that reason', async () => {
    await run(`CREATE TABLE labs.bad ${FORECAST}`);
    const rows = ['soon,2025-07-20', 'soon,2025-07-21', '2025-07-19,2025-07-22'];
    const { stderr } = await imported('labs.bad', `issued,valid,kw\n${rows.join(',1\n')},1\n`);
    expect(stderr.match(/Column issued: 'soon'/g)).toHaveLength(2);
    expect(await run('SELECT count(*) FROM labs.bad')).toBe('1');
  });

  test('integers and booleans', async () => {
    await run('CREATE TABLE labs.typed (n bigint, up boolean, v double, PRIMARY KEY (n, up))');
    await imported('labs.typed', 'n;up;v\n1.250;ja;1,5\n-999;nein;2,5\n7;ja;3,5\n');
    expect(await run('SELECT n, up FROM labs.typed ORDER BY 1')).toBe(
      '-999,false 7,true 1250,true',
    );
  });

  test('the timestamps of a list are in the zone of the flag', async () => {
    const flags = ['--key', 'id', '--timezone', '+02:00'];
    await imported('labs.seen', 'id,seen\na,2025-07-20 08:00\n', ...flags);
    expect(await run('SELECT hour(seen) FROM labs.seen')).toBe('6');
  });
});

describe('a guessed time column', () => {
  const today = async () => new Date(await clocked.now()).toISOString().slice(0, 10);

  test('is reported, and its rows outlive the retention of the database', async () => {
    const day = await today();
    const columns = '(id varchar, installed date, kw double)';
    const select = `SELECT 'a' AS id, DATE '${day}' AS installed`;
    const notes = [
      await run(`CREATE TABLE brief.declared ${columns}`),
      await run(`CREATE TABLE brief.selected AS ${select}`),
      (await imported('brief.imported', `id,installed,kw\na,${day},1\n`)).stderr,
      (await imported('brief.appended', `id,installed,kw\na,${day},1\n`, '--append-only')).stderr,
    ];
    for (const note of notes) expect(note).toContain('lookup = true');
    await run(`INSERT INTO brief.declared VALUES ('a', DATE '${day}', 1)`);
    // The time column of these is no guess.
    expect(
      await run(`CREATE TABLE brief.stated WITH (time_column = 'installed') AS ${select}`),
    ).toBe('1');
    expect(await run(`CREATE TABLE brief.named AS ${select.replace('installed', 'ts')}`)).toBe('1');
    await imported('brief.flagged', `id,installed,kw\na,${day},1\n`, '--time', 'installed');

    for (const step of ['1d', '9d', '1h']) await clocked.advance(step);
    const counts = async (tables: string) => {
      const each = tables.split(' ').map((name) => `(SELECT count(*) FROM brief.${name})`);
      return await run(`SELECT ${each}`);
    };
    expect(await counts('declared selected imported appended')).toBe('1,1,1,1');
    expect(await counts('stated named flagged')).toBe('0,0,0');
  });

  test.each([
    "INSERT INTO brief.declared VALUES ('b', NULL, 1)",
    "INSERT INTO brief.declared (id) VALUES ('b')",
    "INSERT INTO brief.declared VALUES ('b', now(), 1) ON CONFLICT (id) DO NOTHING",
    "UPDATE brief.declared SET installed = now() WHERE id = 'a'",
    'ALTER TABLE brief.declared DROP COLUMN installed',
    'ALTER TABLE brief.declared RENAME COLUMN installed TO since',
  ])('is named as the cause when this fails: %s', async (sql) => {
    await expect(run(sql)).rejects.toThrow(/'installed' is the time column.*lookup = true/);
  });
});

test.each([
  'DELETE FROM labs.typed',
  'DELETE FROM labs.typed PERMANENTLY',
  'UPDATE labs.typed SET v = 1;',
])('%s says what is missing', async (sql) => {
  await expect(run(sql)).rejects.toThrow('a WHERE clause is required');
});

test('a view without final bins has no final_before', async () => {
  await run('CREATE TABLE labs.source (time timestamp, host varchar, v double)');
  await run(`CREATE MATERIALIZED VIEW labs.hours AS
    SELECT bin(time, 1h) AS time, host, sum(v) AS v FROM labs.source GROUP BY 1, 2`);
  const isNull = 'SELECT final_before IS NULL FROM system.metadata.materialized_views';
  expect(await run(isNull)).toBe('true');
});
