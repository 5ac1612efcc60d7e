/** Two single servers as cells, through restores, erasures and changes of their credentials file. */
import { cp, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { CreateAccessKeyCommand, CreateUserCommand, IAMClient } from '@aws-sdk/client-iam';
import {
  CreateBucketCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePorts } from '../../src/cli/processes/free-ports.ts';
import { clientsOf, runCommand, startTessera, type Tessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';

const CELLS = ['cell1', 'cell2'] as const;
type Cell = (typeof CELLS)[number];
const key = { accountId: '222222222222', accessKeyId: 'MOVER', secretAccessKey: 'dummy-secret' };
const authorization = `Token ${key.accessKeyId}:${key.secretAccessKey}`;
const WAIT = { timeout: 60_000, interval: 250 };

let directory: string;
let ports: Record<Cell, number>;
const running = new Map<Cell, Tessera>();
const path = (name: string) => join(directory, name);
const files = () => ['--cells-file', path('cells.json'), '--credentials-file', path('keys.json')];
const urlOf = (cell: Cell) => `http://127.0.0.1:${ports[cell]}`;
const settings = (cell: Cell) => ({
  endpoint: urlOf(cell),
  region: 'us-east-1',
  credentials: { ...key },
});
const setCredentials = (contents: object) => writeFile(path('keys.json'), JSON.stringify(contents));
const sql = async (cell: Cell, text: string) => `${await rowsOf(running.get(cell)!.query, text)}`;
const count = (cell: Cell) => sql(cell, 'SELECT count(*) FROM plant.readings');

async function start(cell: Cell): Promise<void> {
  const args = [...files(), '--cell', cell, '--port', `${ports[cell]}`, '--query-workers', '1'];
  running.set(cell, await startTessera({ dataDir: path(cell), args, key }));
}

/** Restarts a cell, and changes its files while it is down. */
async function restart(cell: Cell, meanwhile: () => Promise<unknown> = async () => {}) {
  await running.get(cell)!.stop();
  await meanwhile();
  await start(cell);
}

async function command(name: string, ...args: readonly string[]) {
  const account = name === 'list' ? [] : [key.accountId];
  const { code, stdout, stderr } = await runCommand([
    'cells',
    name,
    ...account,
    ...args,
    ...files(),
  ]);
  return `${code} ${stdout}${stderr}`;
}

async function write(cell: Cell, device: string): Promise<string> {
  const request = {
    method: 'POST',
    headers: { authorization },
    body: `readings,device=${device} n=1i`,
  };
  const response = await fetch(`${urlOf(cell)}/api/v2/write?bucket=plant&create=all`, request);
  return `${response.status} ${await response.text()}`;
}

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tessera-cells-'));
  const [cell1, cell2] = await freePorts(2);
  ports = { cell1: cell1!, cell2: cell2! };
  const cells = CELLS.map((cell) => [cell, { ingest: urlOf(cell), query: urlOf(cell) }]);
  const file = { cells: Object.fromEntries(cells), defaultCell: 'cell1' };
  await writeFile(path('cells.json'), JSON.stringify(file));
  await setCredentials({ keys: [key] });
  await Promise.all(CELLS.map(start));
  await restart('cell2', () => cp(path('cell2'), path('empty'), { recursive: true }));
});

afterAll(async () => {
  await Promise.all([...running.values()].map((server) => server.kill()));
  await rm(directory, { recursive: true, force: true });
});

test('a move waits for an upload without a pause, and keeps the identities of tables and files', async () => {
  for (const device of ['d1', 'd2']) expect(await write('cell1', device)).toBe('204 ');
  const s3 = new S3Client({ ...settings('cell1'), forcePathStyle: true });
  await s3.send(new CreateBucketCommand({ Bucket: 'files' }));
  const Body = new PassThrough();
  Body.write('x'.repeat(65_536));
  const upload = s3.send(
    new PutObjectCommand({ Bucket: 'files', Key: 'slow', Body, ContentLength: 65_537 }),
  );
  await s3.send(new PutObjectCommand({ Bucket: 'files', Key: 'early', Body: 'a' }));
  const identities = async () => {
    const table = `${urlOf('cell1')}/v1/namespaces/plant/tables/readings`;
    const text = await (await fetch(table, { headers: { authorization } })).text();
    const listed = await s3.send(new ListObjectsV2Command({ Bucket: 'files', Prefix: 'early' }));
    return [JSON.parse(text).metadata['table-uuid'], listed.Contents];
  };
  const before = await identities();
  const moving = command('move', '--to', 'cell2', '--max-pause', '2');
  await sleep(6000);
  Body.end('y');
  await upload;
  expect(await moving).toMatch(/^0 .*cell2 serves/s);
  expect(running.get('cell1')!.log()).not.toContain('was not completed in time');
  expect(await identities()).toEqual(before);
});

test('a cell that is restored to before the move refuses the account, whose old copy is revived', async () => {
  await restart('cell2', async () => {
    await rm(path('cell2'), { recursive: true });
    await cp(path('empty'), path('cell2'), { recursive: true });
  });
  const cause = 'cell1 knows of a move that cell2 has forgotten';
  for (const cell of CELLS) expect(await write(cell, 'd3')).toMatch(RegExp(`^503 .*${cause}`));
  expect(await command('list')).toMatch(RegExp(`^1 .*refused: .*${cause}`, 's'));
  const signed = { AWS_ACCESS_KEY_ID: key.accessKeyId, AWS_SECRET_ACCESS_KEY: key.secretAccessKey };
  const doctor = async () =>
    (await runCommand(['doctor', '--endpoint', urlOf('cell2')], signed)).stdout;
  await expect.poll(doctor).toContain(`The cells disagree about account ${key.accountId}`);
  expect(await command('move', '--to', 'cell1')).toContain(cause);
  expect(await command('remove', '--from', 'cell1', '--keep', '0')).toContain(cause);

  expect(await command('revive', '--in', 'cell1')).toMatch(/^0 .*cell1 serves/s);
  for (const cell of CELLS) expect(await count(cell)).toBe('2');
  expect(await command('revive', '--in', 'cell2')).toContain('add --force');
  expect(await command('move', '--to', 'cell2')).toContain('give it up with `cells remove` first');
  expect(await command('remove', '--from', 'cell2', '--keep', '0')).toMatch(/^0 /);
});

test('an erasure is complete only when the old copy has gone too', async () => {
  const card = 'card-7f3a91c4e8';
  expect(await write('cell1', card)).toBe('204 ');
  expect(await command('move', '--to', 'cell2')).toMatch(/^0 /);
  await running.get('cell1')!.stop();
  await sql('cell2', `DELETE FROM plant.readings WHERE device = '${card}' PERMANENTLY`);
  const log = () => running.get('cell2')!.log();
  await expect.poll(log, WAIT).toContain('an erasure waits until another cell');
  const completed = () => log().split('are in no file any more').length;
  const before = completed();
  await start('cell1');
  await expect.poll(completed, WAIT).toBeGreaterThan(before);
  const found: string[] = [];
  for (const name of await readdir(directory, { recursive: true }))
    if ((await readFile(path(name)).catch(() => '')).includes(card)) found.push(name);
  expect(found).toEqual([]);
  expect(await count('cell1')).toBe('2');
});

test("a user's key is never unknown while keys and the secret of the cells change", async () => {
  const iam = new IAMClient(settings('cell2'));
  /** Resolves with the answer to a key of the second cell that the first one has not seen yet. */
  const answerToNewUser = async () => {
    const UserName = `user${Date.now()}`;
    await iam.send(new CreateUserCommand({ UserName }));
    const { AccessKey } = await iam.send(new CreateAccessKeyCommand({ UserName }));
    const user = {
      accessKeyId: AccessKey!.AccessKeyId!,
      secretAccessKey: AccessKey!.SecretAccessKey!,
    };
    const { query } = clientsOf({ ...user, url: urlOf('cell1') });
    const { name } = await rowsOf(query, 'SELECT * FROM plant.readings').catch((error) => error);
    expect(['ServiceUnavailableException', 'AccessDeniedException']).toContain(name);
    return name;
  };
  const keys = [key, { accessKeyId: 'SECOND', secretAccessKey: 'another-dummy-secret' }];
  const [old, next] = ['the-first-dummy-secret', 'the-second-dummy-secret'];
  await setCredentials({ keys });
  await restart('cell1');
  await expect.poll(answerToNewUser, WAIT).toBe('AccessDeniedException');
  for (const cellSecrets of [[old], [next, old], [next]]) {
    await setCredentials({ keys, cellSecrets });
    if (cellSecrets.length === 1) await restart('cell1');
    await expect.poll(answerToNewUser, WAIT).toBe('AccessDeniedException');
  }
});
