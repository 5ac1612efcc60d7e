/** What operators see of a backup's safeguards, through real servers and commands. */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import {
  type ClockedServer,
  clockedServerOf,
  createDatabase,
  point,
} from '../support/servers/clocked-server.ts';
import { clientsOf, makeDataDir, runCommand, startTessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';

const PASSPHRASE = 'sixteen characters or more';

let root: string;
let target: string;

beforeEach(async () => {
  root = await makeDataDir();
  target = `${root}/target`;
  return () => rm(root, { recursive: true, force: true });
});

async function serve(name: string, ...flags: readonly string[]): Promise<ClockedServer> {
  const args = ['--backup', target, '--query-workers', '1', ...flags];
  const server = await startTessera({ dataDir: `${root}/${name}`, args });
  onTestFinished(() => server.kill());
  return clockedServerOf(server);
}

/** Starts the original server, with one row. */
async function serveWithRow(...flags: readonly string[]): Promise<ClockedServer> {
  const clocked = await serve('data', ...flags);
  await createDatabase(clocked.server);
  await clocked.createTable('rows');
  await clocked.write('rows', [point('a', Date.now(), 1)]);
  return clocked;
}

function refusedStart(name: string, ...flags: readonly string[]) {
  return runCommand([
    'serve',
    '--port',
    '0',
    '--data',
    `${root}/${name}`,
    '--backup',
    target,
    ...flags,
  ]);
}

function backup(command: string, ...flags: readonly string[]) {
  return runCommand(['backup', command, target, ...flags]);
}

test('an empty directory never hides a backup, and can be restored by one flag', async () => {
  expect(await (await serveWithRow()).server.stop()).toBe(0);
  await mkdir(`${root}/volume/lost+found`, { recursive: true });
  const refused = await refusedStart('volume');
  expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('--restore-if-empty') });
  expect(await readdir(`${root}/volume`)).toEqual(['lost+found']);

  // The leftovers of a killed restore are not served, and are replaced.
  await mkdir(`${root}/volume/log/shard-0`, { recursive: true });
  await writeFile(`${root}/volume/restore-incomplete`, '');
  expect((await refusedStart('volume')).stderr).toContain('has not finished');
  for (const host of ['b', 'c']) {
    const clocked = await serve('volume', '--restore-if-empty');
    await clocked.write('rows', [point(host, Date.now(), 1)]);
    expect(await clocked.server.stop()).toBe(0);
  }
  await mkdir(`${root}/other/lost+found`, { recursive: true });
  const { stdout } = await backup('restore', '--into', `${root}/other`);
  expect(stdout).toMatch(
    /^restored 1 table, 3 rows, .*\n {2}timeline {2}\w+ \(forked from .*\n {2}time /,
  );
});

test('a restore requires a choice between two diverged timelines, until one is deleted', async () => {
  const original = await serveWithRow();
  await original.server.stop();
  await backup('restore', '--into', `${root}/drill`);
  for (const [name, rows] of [
    ['data', 2],
    ['drill', 1],
  ] as const) {
    const clocked = await serve(name);
    const nowMs = Date.now();
    await clocked.write(
      'rows',
      Array.from({ length: rows }, (_, at) => point(name, nowMs - at, 1)),
    );
    await clocked.server.stop();
  }
  const [first, second] = (await backup('list', '--json')).stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(second.parent).toBe(first.timeline);
  const asked = await backup('restore', '--into', `${root}/restored`);
  expect(asked.code).toBe(1);
  expect(asked.stderr).toMatch(
    new RegExp(`--timeline ID\\n  ${first.timeline} .*\\n  ${second.timeline} `),
  );
  expect(existsSync(`${root}/restored`)).toBe(false);
  expect((await backup('verify')).stdout.match(/^whole: /gm)).toHaveLength(2);
  expect((await backup('verify', '--timeline', second.timeline)).stdout).toContain(' 2 rows');

  expect((await backup('forget', second.timeline)).stderr).toContain('--force');
  expect((await backup('forget', second.timeline, '--force')).code).toBe(0);
  expect((await backup('restore', '--into', `${root}/restored`)).stdout).toContain(' 3 rows');
});

test('a failing backup shows in /ready, doctor, SHOW BACKUPS and the exit code', async () => {
  await mkdir(`${root}/volume`);
  await symlink(`${root}/volume`, target);
  const clocked = await serveWithRow('--backup-stop-timeout', '1');
  await expect.poll(() => clocked.metric('tessera_backup_lag_seconds')).toBe(0);
  // A rename replaces the link atomically, so the backup has no moment in which to recreate it.
  await writeFile(`${root}/unmounted`, 'not a directory');
  await rename(`${root}/unmounted`, target);
  await clocked.write('rows', [point('b', Date.now(), 2)]);
  await expect.poll(() => clocked.metric('tessera_backup_failing')).toBe(1);
  expect(await clocked.metric('tessera_backup_lag_seconds')).toBeGreaterThan(0);
  expect((await clocked.rows('SHOW BACKUPS'))[0]?.[8]).toContain('ENOTDIR');
  const ready = async () => await (await fetch(`${clocked.server.url}/ready?fresh`)).text();
  await expect.poll(ready).toContain('backup-failing');
  const doctor = await runCommand(['doctor', '--data', clocked.server.dataDir]);
  expect(doctor).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('The backup is failing'),
  });
  expect(await clocked.server.stop()).toBe(4);

  await rm(target);
  await symlink(`${root}/volume`, target);
  expect(await (await serve('data')).server.stop()).toBe(0);
  expect((await backup('verify')).stdout).toContain(' 2 rows');
});

test('a passphrase is added, changed and removed only by rekey', async () => {
  await (await serveWithRow()).server.stop();
  const passphrases = ['', PASSPHRASE, `${PASSPHRASE}, changed`, ''];
  for (const [at, next] of passphrases.slice(1).entries()) {
    const refused = await refusedStart('data', '--backup-key', next);
    expect(refused).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('TESSERA_BACKUP_KEY'),
    });
    const old = { TESSERA_BACKUP_KEY: passphrases[at] };
    const command = ['backup', 'rekey', target, ...(next === '' ? ['--remove'] : [])];
    expect((await runCommand(command, { ...old, TESSERA_BACKUP_NEW_KEY: next })).stderr).toBe('');
    expect((await runCommand(['backup', 'verify', target], old)).code).toBe(1);
    const verified = await runCommand(['backup', 'verify', target], { TESSERA_BACKUP_KEY: next });
    expect(verified.stdout, verified.stderr).toContain(' 1 row,');
  }
  expect(await (await serve('data')).server.stop()).toBe(0);
});

test('only the operator sees the target, and a table is restored within its account', async () => {
  const own = { accessKeyId: 'TSRAOWN', secretAccessKey: 'own' };
  const tenant = { accessKeyId: 'TSRAOTHER', secretAccessKey: 'other', accountId: '111111111111' };
  await mkdir(`${root}/data`);
  await writeFile(`${root}/data/credentials.json`, JSON.stringify({ keys: [own, tenant] }));
  const clocked = await serveWithRow();
  const { url } = clocked.server;
  const clients = clientsOf({ url, ...tenant });
  const ofTenant = clockedServerOf({ ...clocked.server, ...clients });
  await createDatabase(ofTenant.server);
  await ofTenant.createTable('rows');
  await ofTenant.write('rows', [point('tenant', Date.now(), 1)]);
  expect((await clocked.rows('SHOW BACKUPS'))[0]?.[0]).toBe(target);
  expect((await rowsOf(clients.query, 'SHOW BACKUPS'))[0]?.[0]).toBeNull();

  await expect.poll(() => clocked.metric('tessera_backup_lag_seconds')).toBe(0);
  const key = {
    AWS_ACCESS_KEY_ID: tenant.accessKeyId,
    AWS_SECRET_ACCESS_KEY: tenant.secretAccessKey,
  };
  const table = ['--table', 'labs.rows', '--as', 'labs.copy', '--account', tenant.accountId];
  const restored = await runCommand(
    ['backup', 'restore', target, ...table, '--endpoint', url],
    key,
  );
  expect(restored.code, restored.stderr).toBe(0);
  expect(await ofTenant.rows('SELECT host FROM labs.copy')).toEqual([['tenant']]);
});

test.each([
  [/"length":\d+/, '"length":1000000000000'],
  [/"length":\d+/, '"length":70'],
  [/"codec":"\w+"/, '"codec":"other"'],
  [/^.*/, 'null'],
])('a checkpoint whose %s is %s is reported as damaged', async (pattern, replacement) => {
  const clocked = await serveWithRow();
  await clocked.server.stop();
  for (const name of await readdir(`${target}/points`, { recursive: true })) {
    if (!name.includes('/')) continue;
    const path = `${target}/points/${name}`;
    await writeFile(path, (await readFile(path, 'latin1')).replace(pattern, replacement), 'latin1');
  }
  expect((await backup('verify')).stderr).toMatch(/^tessera: points\/\S+ is damaged: [^\n]*\n$/);
});

async function runAgainst(store: RequestListener, command: string) {
  const server = createServer(store);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return await runCommand(['backup', command, 's3://copies/one'], {
    TESSERA_BACKUP_ENDPOINT: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    TESSERA_BACKUP_ACCESS_KEY: 'any',
    TESSERA_BACKUP_SECRET_KEY: 'any',
  });
}

test('a listing that ends with an empty continuation token is complete', async () => {
  const page = '<ListBucketResult><NextContinuationToken/></ListBucketResult>';
  const { stderr } = await runAgainst((_, response) => response.end(page), 'list');
  expect(stderr).toContain('there is no backup in s3://copies/one');
});

test('a file in an archive storage class is named in one line', async () => {
  const { stderr } = await runAgainst(({ url = '' }, response) => {
    const contents = '<Contents><Key>one/repository.json</Key></Contents>';
    if (url.includes('list-type')) response.end(`<ListBucketResult>${contents}</ListBucketResult>`);
    else response.writeHead(403).end('<Error><Code>InvalidObjectState</Code></Error>');
  }, 'verify');
  expect(stderr).toMatch(/^tessera: repository.json cannot be read: .* archive storage class.*\n$/);
});
