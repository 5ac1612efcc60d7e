/** Tests that the warning of a statement reaches the clients that can show it. */
import { expect, test } from 'vitest';
import { trinoCall } from '../../support/clients/trino-call.ts';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { runCommand } from '../../support/servers/tessera.ts';

const server = sharedTessera();

/** It has enough rows for several pages. */
const SQL = `SELECT rpad(CAST(n / 10 AS varchar), 500, 'x') AS n
  FROM UNNEST(sequence(1, 5000)) AS t (n) GROUP BY n`;

test('a Trino client gets the warning', async () => {
  const { rows, warnings } = await trinoCall(server, SQL);
  expect(rows).toHaveLength(5000);
  expect(warnings).toMatchObject([{ message: expect.stringContaining("by the column 'n'") }]);
});

const query = (sql: string) =>
  runCommand(['query', sql, '--endpoint', server.url], {
    AWS_ACCESS_KEY_ID: server.accessKeyId,
    AWS_SECRET_ACCESS_KEY: server.secretAccessKey,
    AWS_EC2_METADATA_DISABLED: 'true',
  });

test('both clients get the warning of a statement that alters a table', async () => {
  const shorten = (days: number) => `ALTER TABLE plant.brief SET PROPERTIES retention = ${days}d`;
  await trinoCall(server, 'CREATE SCHEMA plant');
  await trinoCall(server, 'CREATE TABLE plant.brief (time timestamp, host varchar, v double)');
  const { warnings } = await trinoCall(server, shorten(30));
  expect(warnings).toMatchObject([{ message: expect.stringContaining('are hidden now') }]);
  expect((await query(shorten(3))).stderr).toMatch(/^warning: Rows from before .* are hidden now/);
});

test('SET DATA TYPE warns when it rounds, unless the statement says how to convert', async () => {
  await trinoCall(server, 'CREATE SCHEMA lab');
  await trinoCall(server, 'CREATE TABLE lab.t AS SELECT now() AS time, 1.5e0 AS a, 1.5e0 AS b');
  const convert = async (column: string, rest: string) =>
    (await trinoCall(server, `ALTER TABLE lab.t ALTER COLUMN ${column} SET DATA TYPE ${rest}`))
      .warnings;
  expect(await convert('a', 'bigint')).toMatchObject([
    { message: expect.stringContaining("Any fractions of 'a' have been rounded") },
  ]);
  expect(await convert('b', 'bigint USING CAST(floor(b) AS bigint)')).toEqual([]);
  expect(await convert('b', 'double')).toEqual([]);
  expect((await trinoCall(server, 'SELECT a, b FROM lab.t')).rows).toEqual([[2, 1]]);
});

test('tessera query prints the warning once', async () => {
  const { code, stderr } = await query(SQL);
  expect(code, stderr).toBe(0);
  expect(stderr.match(/^warning: GROUP BY n groups by the column 'n'/gm)).toHaveLength(1);
});
