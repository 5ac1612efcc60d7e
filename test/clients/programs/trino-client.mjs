/** Uses a server as Trino's client for Node does: trino-client.mjs PACKAGE URL KEY SECRET. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';

const [, , directory, server, key, secret] = process.argv;
const { BasicAuth, Trino } = createRequire(`${directory}/`)('trino-client');
const auth = new BasicAuth(key, secret);
const trino = Trino.create({ server, catalog: 'tessera', schema: 'plant', auth });

async function run(sql) {
  const rows = [];
  let failure;
  for await (const { data = [], error } of await trino.query(sql)) {
    rows.push(...data);
    failure = error;
  }
  return { rows, errorName: failure?.errorName };
}

assert.deepEqual((await run('SELECT line, celsius FROM climate')).rows, [['a', 21.5]]);
assert.equal((await run('SELECT * FROM long')).rows.length, 30_000);
assert.equal((await run('SELECT * FROM nothing')).errorName, 'TABLE_NOT_FOUND');

await run("CREATE TABLE node AS SELECT TIMESTAMP '2025-07-01 12:00' AS time, 'a' AS k, 1 AS v");
assert.deepEqual((await run("SELECT time AT TIME ZONE '+02:00' FROM node")).rows, [
  ['2025-07-01 14:00:00.000 +02:00'],
]);
assert.deepEqual((await run('DELETE FROM node WHERE true')).rows, [[1]]);
await run('DROP TABLE node');
