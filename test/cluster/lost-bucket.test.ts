/** The runbook for a cluster that has lost its bucket, while its NATS servers and members still run. */
import { expect, onTestFinished, test } from 'vitest';
import { startCommonParts } from '../support/servers/cluster.ts';
import { newS3Account } from '../support/servers/s3-server.ts';
import { runCommand, type Tessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';

const TARGET = 's3://backups/plant';

test('with a backup no acknowledged row is lost, and without one the hot rows remain', async () => {
  const [parts, other] = await Promise.all([startCommonParts(), newS3Account()]);
  onTestFinished(() => parts.dispose().then(other.dispose));
  for (const bucket of ['backups', 'restored', 'empty']) await other.newBucket(bucket);
  const storeFlags = (prefix: string) => [
    ...[`--${prefix}-endpoint`, other.endpoint],
    ...[`--${prefix}-access-key`, other.credentials.accessKeyId],
    ...[`--${prefix}-secret-key`, other.credentials.secretAccessKey],
  ];
  const start = (name: string, ...args: readonly string[]) =>
    parts.startProcess(name, 'a', ['--shards', '1', ...args]);
  const sum = async ({ query }: Tessera, where = 'true') =>
    `${await rowsOf(query, `SELECT sum(n) FROM plant.readings WHERE ${where}`)}`;
  const member = await start('first', '--backup', TARGET, ...storeFlags('backup'));
  const run = (sql: string) => rowsOf(member.query, sql);
  await run('CREATE SCHEMA plant');
  await run('CREATE TABLE plant.readings (time timestamp, host varchar, n bigint)');
  await run("INSERT INTO plant.readings VALUES (ago(3h), 'a', 1), (ago(3h), 'b', 2)");
  // The statement moves the rows to an object.
  await run("UPDATE plant.readings SET n = 10 WHERE host = 'b'");
  const lag = async () =>
    /^tessera_backup_lag_seconds (\S+)/m.exec(
      await (await fetch(`${member.url}/metrics`)).text(),
    )?.[1];
  await expect.poll(lag, { timeout: 60_000 }).toBe('0');
  await parts.s3.dispose();
  await run("INSERT INTO plant.readings VALUES (now(), 'c', 100)");
  expect(await member.stop()).toBe(0);

  const renewed = ['--deployment', 'second', '--bucket', 'restored', ...storeFlags('s3')];
  const restore = ['backup', 'restore', TARGET, '--into-cluster', ...parts.argsOf('any', 'a')];
  const restored = await runCommand([...restore, ...renewed, ...storeFlags('backup')]);
  expect(restored.code, restored.stderr).toBe(0);
  expect(await sum(await start('second', ...renewed))).toBe('111');

  const unprotected = await start('third', '--bucket', 'empty', ...storeFlags('s3'));
  expect(await sum(unprotected, 'time > ago(1h)')).toBe('100');
  await expect(sum(unprotected, 'n > 5')).rejects.toThrow(/missing/);
  const copy = 'CREATE TABLE plant.rescued AS SELECT * FROM plant.readings WHERE time > ago(1h)';
  await rowsOf(unprotected.query, copy);
  await rowsOf(unprotected.query, 'DROP TABLE plant.readings');
  await rowsOf(unprotected.query, 'ALTER TABLE plant.rescued RENAME TO readings');
  expect(await sum(unprotected)).toBe('100');
});
