/** What all statements that change something share: retries by ClientToken, and the audit log. */
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type ClockedServer, startClockedServer } from '../../support/servers/clocked-server.ts';

const ARGS = ['--log-level', 'info'];

let clocked: ClockedServer;

beforeAll(async () => {
  clocked = await startClockedServer({ args: ARGS });
  await clocked.rows(
    'CREATE TABLE labs.events (time timestamp, door varchar, badge bigint) WITH (append_only = true)',
  );
});
afterAll(() => clocked.server.dispose());

let tokens = 0;

/** Returns a function that sends the statement, always with the same token. */
function retried(QueryString: string) {
  const ClientToken = `${++tokens}`.padStart(32, '0');
  return async () =>
    (await clocked.server.query.send(new QueryCommand({ QueryString, ClientToken }))).Rows;
}

test('a change can be repeated for an hour, and a query for five minutes', async () => {
  const changes = [
    retried('CREATE TABLE labs.scratch (time timestamp, v bigint)'),
    retried('DROP TABLE labs.scratch'),
    retried("DELETE FROM labs.events WHERE door = 'east' RETURNING mutation_id"),
    retried("INSERT INTO labs.events VALUES (now(), 'east', 1) RETURNING mutation_id"),
  ];
  const query = retried('SELECT count(*) FROM labs.events');
  const results = [];
  for (const send of changes) results.push(await send());
  await query();
  await clocked.rows('CREATE TABLE labs.scratch (time timestamp, v bigint)');
  await clocked.advance('59m');
  for (const [at, send] of changes.entries()) expect(await send()).toEqual(results[at]);
  await expect(query()).rejects.toThrow('can no longer be repeated');
  await clocked.advance('2m');
  for (const send of changes) await expect(send()).rejects.toThrow('can no longer be repeated');
  expect(await clocked.rows('SELECT count(*) FROM labs.events')).toEqual([['1']]);
  expect(await clocked.rows('SELECT count(*) FROM labs.scratch')).toEqual([['0']]);
});

test('after a restart, a retry gets its result although it would be invalid by now', async () => {
  await clocked.rows('CREATE TABLE labs.doors (time timestamp, door varchar, a bigint, b bigint)');
  const changes = [
    retried('ALTER TABLE labs.doors RENAME COLUMN a TO c'),
    retried(
      "INSERT INTO labs.doors (time, door, b) VALUES (now(), 'east', 1) RETURNING mutation_id",
    ),
    retried('DELETE FROM labs.doors WHERE b = 1'),
    retried('ALTER TABLE labs.doors DROP COLUMN b'),
    retried('CREATE TABLE labs.doors_copy AS SELECT * FROM labs.events'),
  ];
  const results = [];
  for (const send of changes) results.push(await send());
  const { dataDir } = clocked.server;
  await clocked.server.kill();
  clocked = await startClockedServer({ dataDir, args: ARGS });
  for (const [at, send] of changes.entries()) expect(await send()).toEqual(results[at]);
  await expect(retried('ALTER TABLE labs.doors DROP COLUMN b')()).rejects.toThrow('does not exist');
});

test.each([
  ['UpdateTable', 'ALTER TABLE labs.events ADD COLUMN door varchar'],
  ['WriteRecords', "INSERT INTO labs.events VALUES (now() + 2d, 'west', 2)"],
  ['DeleteRecords', 'DELETE FROM labs.events WHERE 1 / (badge - badge) = 1'],
  ['UpdateRecords', 'UPDATE labs.events SET badge = 1 / (badge - badge) WHERE true'],
  ['CreateTable', 'CREATE TABLE labs.copy AS SELECT now() + 2d AS time, 1 AS v'],
])('a failure is audited as a refusal of %s', async (operation, sql) => {
  await clocked.rows("INSERT INTO labs.events VALUES (now(), 'west', 3)");
  await expect(clocked.rows(sql)).rejects.toThrow();
  const line = new RegExp(
    `"trail":"refusal","operation":"${operation}".*"outcome":"ValidationException"`,
  );
  await expect.poll(() => clocked.server.log()).toMatch(line);
});
