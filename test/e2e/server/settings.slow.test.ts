/** Tests that settings which could surprise an operator either do no harm or are reported. */
import { rm } from 'node:fs/promises';
import { CreateTableCommand } from '@aws-sdk/client-timestream-write';
import { expect, onTestFinished, test } from 'vitest';
import { makeDataDir, runCommand, startTessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

const keyFlags = (name: string) => ['--access-key', name, '--secret-key', `${name}-secret`];
const keyOf = (name: string) => ({ accessKeyId: name, secretAccessKey: `${name}-secret` });

/** Returns a function that stops the server of a new data directory, if any, and starts another. */
async function restarts() {
  const dataDir = await makeDataDir();
  let stop: (() => Promise<unknown>) | undefined;
  onTestFinished(async () => {
    await stop?.();
    await rm(dataDir, { recursive: true, force: true });
  });
  return async (args: readonly string[], key = 'FIRST') => {
    await stop?.();
    const server = await startTessera({
      dataDir,
      args: [...keyFlags(key), ...args],
      key: keyOf(key),
    });
    ({ stop } = server);
    const command = (...words: string[]) => runCommand([...words, '--data', dataDir]);
    return { ...server, command, doctor: async () => (await command('doctor')).stdout };
  };
}

test('a log level above info keeps the audit log', async () => {
  const server = await (await restarts())(['--log-level', 'error']);
  await rowsOf(server.query, 'CREATE SCHEMA audited');
  await server.write.send(
    new CreateTableCommand({ DatabaseName: 'audited', TableName: 'sensors' }),
  );
  await fetch(`${server.url}/v1/query?sql=SELECT+1`, { headers: { authorization: 'Token A:B' } });
  const events = () =>
    server
      .log()
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
      .map(({ trail, operation }) => (trail === 'change' ? operation : trail));
  await expect.poll(events).toEqual(['CreateDatabase', 'CreateTable', 'refusal']);
});

test('the doctor reports a forgotten --accept-loss, and users whose keys cannot be decrypted', async () => {
  const restart = await restarts();
  const created = await (await restart([])).command('user', 'create', 'ann');
  expect(created.code, created.stderr).toBe(0);
  const replaced = await restart(['--accept-loss'], 'SECOND');
  await expect.poll(replaced.doctor).toMatch(/1 keys? of users/);
  expect(await replaced.doctor()).toContain('It runs with --accept-loss');
  expect(replaced.log()).toContain('"sealedBy":["FIRST"]');
  const repaired = await restart([]);
  expect(await repaired.doctor()).not.toMatch(/of users|accept-loss/);
});

test('an --account-id that hides the databases of the previous one is reported', async () => {
  const restart = await restarts();
  const other = '123456789012';
  const first = await restart([]);
  for (const name of ['kept', 'given']) await rowsOf(first.query, `CREATE SCHEMA ${name}`);
  expect((await first.command('give', 'given', other)).code).toBe(0);
  const hiding = await restart(['--account-id', other]);
  expect(await rowsOf(hiding.query, 'SHOW DATABASES')).toEqual([['given']]);
  expect(hiding.log()).toMatch(/"databases":1,.*previous account-id are hidden/);
  expect((await restart([])).log()).not.toContain('are hidden');
});
