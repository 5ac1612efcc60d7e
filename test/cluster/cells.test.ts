/** Two clusters as cells, which share their NATS servers, and have their cells file in the store. */
import { rm, writeFile } from 'node:fs/promises';
import { DeleteObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { freePorts } from '../../src/cli/processes/free-ports.ts';
import { connectNats } from '../../src/substrate/nats/api.ts';
import { testScale } from '../harness/scale.ts';
import { type CommonParts, startCommonParts } from '../support/servers/cluster.ts';
import { clientsOf, makeDataDir, runCommand } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';
import { writeDuring } from '../support/workloads/moving-writers.ts';

/** Each has 10,000 rows. */
const HOSTS = Math.ceil(1000 * Math.min(1, testScale) ** 2);
const FILE = { Bucket: 'tessera', Key: 'cells.json' };
const keyOf = (digit: string) => ({
  accountId: digit.repeat(12),
  accessKeyId: `KEY${digit}`,
  secretAccessKey: `secret${digit}`,
});
const [moves, stays] = [keyOf('1'), keyOf('2')];
let parts: CommonParts;
let directory: string;
let store: S3Client;
let files: readonly string[];
let ports: readonly number[];

const urlOf = (at: number) => `http://127.0.0.1:${ports[at]}`;
const start = (name: string, zone: 'a' | 'b', cell: string, ...more: readonly string[]) =>
  parts.startProcess(name, zone, [...files, '--shards', '2', '--cell', cell, ...more]);

beforeAll(async () => {
  [parts, directory, ports] = await Promise.all([startCommonParts(), makeDataDir(), freePorts(2)]);
  await writeFile(`${directory}/keys.json`, JSON.stringify({ keys: [moves, stays] }));
  files = [
    '--cells-file',
    's3://tessera/cells.json',
    '--credentials-file',
    `${directory}/keys.json`,
  ];
  const [one, two] = [0, 1].map((at) => ({ ingest: urlOf(at), query: urlOf(at) }));
  const { endpoint, region, credentials } = parts.s3;
  store = new S3Client({ endpoint, region, credentials, forcePathStyle: true });
  await store.send(
    new PutObjectCommand({
      ...FILE,
      Body: JSON.stringify({ cells: { one, two }, defaultCell: 'one' }),
    }),
  );
});

afterAll(async () => {
  await parts.dispose();
  await rm(directory, { recursive: true });
});

test('a cluster that becomes a cell does not start empty', async () => {
  await (await parts.startProcess('one-a', 'a', ['--shards', '2'])).stop();
  await expect(start('one-a', 'a', 'one')).rejects.toThrow(
    'add --deployment cell to keep its tables',
  );
  await expect(start('one-b', 'b', 'one')).rejects.toThrow('add --deployment cell to join it');
  await parts.s3.newBucket('other');
  await expect(parts.startProcess('one-a', 'a', ['--bucket', 'other'])).rejects.toThrow(
    'correct --bucket',
  );
});

test('an account moves under writes, and its cell starts while the cells file is unavailable', async ({
  annotate,
}) => {
  const gateway = (at: number) => ['--role', 'gateway', '--port', `${ports[at]}`];
  const [member] = await Promise.all([
    start('two-a', 'a', 'two', '--deployment', 'two'),
    start('two-b', 'b', 'two', '--deployment', 'two'),
    start('two-gateway', 'a', 'two', ...gateway(1)),
    start('one-a', 'a', 'one', '--deployment', 'cell'),
    start('one-b', 'b', 'one', '--deployment', 'cell'),
    start('one-gateway', 'a', 'one', '--deployment', 'cell', ...gateway(0)),
  ]);
  const url = urlOf(0);
  const sql = (text: string) => rowsOf(clientsOf({ ...moves, url }).query, text);
  await sql('CREATE SCHEMA plant');
  const load = `CREATE TABLE IF NOT EXISTS plant.readings AS
    SELECT ago(4h) + r * 1s AS time, CAST(h AS varchar) AS host, r * h % 9973 AS v
    FROM UNNEST(sequence(1, 10000)) AS a(r) CROSS JOIN UNNEST(sequence(1, ${HOSTS})) AS b(h)`;
  // Members that have just started on a busy machine may take each other for lost.
  const unlessTransient = (error: Error) =>
    /^(ServiceUnavailable|Throttling)Exception$/.test(error.name) ? false : Promise.reject(error);
  await vi.waitUntil(() => sql(load).catch(unlessTransient), { timeout: 600_000, interval: 500 });
  const totals = () => sql('SELECT count(*), sum(v) FROM plant.readings');
  const before = await totals();
  expect(before[0]![0]).toBe(`${HOSTS * 10_000}`);
  const { endpoint, credentials } = parts.s3;
  const move = async () => {
    const environment = {
      TESSERA_S3_ACCESS_KEY: credentials.accessKeyId,
      TESSERA_S3_SECRET_KEY: credentials.secretAccessKey,
    };
    const args = [moves.accountId, '--to', 'two', '--max-pause', '9', '--s3-endpoint', endpoint];
    expect(await runCommand(['cells', 'move', ...args, ...files], environment)).toMatchObject({
      code: 0,
    });
  };
  await writeDuring({ ...stays, url }, async () => {
    const longestMs = await writeDuring({ ...moves, url }, move);
    await annotate(
      `${before[0]![0]} rows have moved; the longest write took ${Math.round(longestMs)} ms`,
    );
  });
  await store.send(new DeleteObjectCommand(FILE));
  await member.stop();
  expect((await start('two-a', 'a', 'two')).log()).toContain('starting with the last copy');
  expect(await totals()).toEqual(before);
}, 900_000);

test('a process returns to the NATS server of its zone', async () => {
  const connection = await connectNats({ servers: parts.nats.addresses, name: 'test', near: 'c' });
  const wait = { timeout: 90_000, interval: 200 };
  await parts.nats.stop('c');
  await vi.waitFor(() => expect(connection.info?.server_name).toMatch(/a|b/), wait);
  await parts.nats.start('c');
  await vi.waitFor(() => expect(connection.info?.server_name).toBe('c'), wait);
  await connection.flush();
  await connection.close();
});
