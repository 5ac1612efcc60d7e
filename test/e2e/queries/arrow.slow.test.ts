/** The endpoint /v1/query: authentication, policies, streaming, failures, and `tessera export`. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  CreateAccessKeyCommand,
  CreateUserCommand,
  DeleteAccessKeyCommand,
  DeleteUserPolicyCommand,
  IAMClient,
  PutUserPolicyCommand,
} from '@aws-sdk/client-iam';
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import { asyncBufferFromFile, parquetMetadata, parquetReadObjects } from 'hyparquet';
import { compressors } from 'hyparquet-compressors';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { ArrowReader } from '../../../src/codecs/arrow/arrow-reader.ts';
import { awsSigner } from '../../support/clients/aws-signer.ts';
import {
  FAILS_LATE,
  fetchResult,
  manyRows,
  openResult,
  readResult,
  writeLines,
} from '../../support/clients/result-call.ts';
import { runCommand, startTessera, type Tessera } from '../../support/servers/tessera.ts';

/** Far more than the buffers of a connection can hold. */
const HUGE = manyRows(10_000);
const ARROW = 'application/vnd.apache.arrow.stream';
const PARQUET = 'application/vnd.apache.parquet';

let server: Tessera;

beforeAll(async () => {
  server = await startTessera({ args: ['--request-threads', '2'] });
  // The main thread takes the first connections, so later requests pass through other threads.
  await Promise.all([1, 2].map(async () => (await fetch(`${server.url}/health`)).text()));
  await writeLines(server, ['climate,line=a celsius=21.5', 'salaries,name=b amount=1']);
});

afterAll(() => server.dispose());

function get(parameters: Record<string, string>, headers: Record<string, string> = {}) {
  const authorization = `Basic ${btoa(`${server.accessKeyId}:${server.secretAccessKey}`)}`;
  const url = `${server.url}/v1/query?${new URLSearchParams(parameters)}`;
  return fetch(url, { headers: { authorization, ...headers } });
}

function rowsIn(stream: Uint8Array): number {
  const reader = new ArrowReader();
  const batches = reader.add(stream);
  expect(reader.isComplete).toBe(true);
  return batches.reduce((sum, { rows }) => sum + rows, 0);
}

/** Returns the rows of SHOW QUERIES for the generated results, as objects. */
async function openQueries(): Promise<readonly Record<string, string | undefined>[]> {
  const shown = await server.query.send(new QueryCommand({ QueryString: 'SHOW QUERIES' }));
  return shown
    .Rows!.filter((row) => JSON.stringify(row).includes('UNNEST'))
    .map(({ Data }) =>
      Object.fromEntries(shown.ColumnInfo!.map(({ Name }, at) => [Name, Data![at]!.ScalarValue])),
    );
}

async function newUser(UserName: string) {
  const { url, accessKeyId, secretAccessKey } = server;
  const credentials = { accessKeyId, secretAccessKey };
  const iam = new IAMClient({ endpoint: url, region: 'us-east-1', credentials });
  await iam.send(new CreateUserCommand({ UserName }));
  const Resource = 'arn:aws:timestream:*:*:database/plant/table/climate';
  const Statement = [
    { Effect: 'Allow', Action: 'timestream:Select', Resource },
    { Effect: 'Allow', Action: 'timestream:SelectValues', Resource: '*' },
  ];
  const policy = { UserName, PolicyName: 'climate' };
  const PolicyDocument = JSON.stringify({ Version: '2012-10-17', Statement });
  await iam.send(new PutUserPolicyCommand({ ...policy, PolicyDocument }));
  const { AccessKey } = await iam.send(new CreateAccessKeyCommand({ UserName }));
  const { AccessKeyId = '', SecretAccessKey = '' } = AccessKey!;
  return {
    key: { url, accessKeyId: AccessKeyId, secretAccessKey: SecretAccessKey },
    policy: () => iam.send(new DeleteUserPolicyCommand(policy)),
    'access key': () => iam.send(new DeleteAccessKeyCommand({ UserName, AccessKeyId })),
  };
}

describe('a request', () => {
  test('selects its format with a parameter or with Accept', async () => {
    const typeOf = async (parameters: Record<string, string>, accept: string) =>
      (await get({ sql: 'SELECT 1', ...parameters }, { accept })).headers.get('content-type');
    expect(await typeOf({}, '*/*')).toBe(ARROW);
    expect(await typeOf({}, `${ARROW};q=0.5, ${PARQUET}`)).toBe(PARQUET);
    expect(await typeOf({ format: 'arrow' }, PARQUET)).toBe(ARROW);
    const response = await get({ sql: 'SELECT * FROM climate', database: 'plant' });
    expect(rowsIn(new Uint8Array(await response.arrayBuffer()))).toBe(1);
  });

  test.each([
    [{}, 'parameter sql'],
    [{ sql: 'SELECT 1', format: 'csv' }, 'arrow or parquet'],
    [{ sql: 'SELECT * FROM plant.missing' }, 'does not exist'],
    [{ sql: 'SELECT 1 / (count(*) - 1) FROM plant.climate' }, 'by zero'],
    [{ sql: 'DELETE FROM plant.climate WHERE time < now()' }, 'read-only'],
    [{ sql: 'ALTER TABLE plant.climate RENAME TO weather' }, 'read-only'],
    [{ sql: "UNLOAD (SELECT * FROM plant.climate) TO 's3://files/a'" }, 'read-only'],
  ])('with %o gets an HTTP error', async (parameters, message) => {
    const response = await get(parameters);
    expect([response.status, await response.text()]).toEqual([
      400,
      expect.stringContaining(message),
    ]);
    expect(rowsIn((await fetchResult(server, 'SELECT * FROM plant.climate')).body)).toBe(1);
  });

  test('is rejected if it is too long, has a wrong secret, or is cross-site', async () => {
    expect((await fetchResult(server, `SELECT 1${' '.repeat(300_000)}`)).status).toBe(413);
    expect((await fetch(`${server.url}/v1/query?sql=SELECT+1`)).status).toBe(401);
    expect((await fetchResult({ ...server, secretAccessKey: 'x' }, 'SELECT 1')).status).toBe(401);
    expect((await get({ sql: 'SELECT 1' }, { 'sec-fetch-site': 'cross-site' })).status).toBe(403);
  });

  test('may be signed, and the signature covers its body', async () => {
    const { host, hostname } = new URL(server.url);
    const { headers } = await awsSigner(server).sign({
      method: 'POST',
      protocol: 'http:',
      hostname,
      path: '/v1/query',
      headers: { host },
      body: 'SELECT 1',
    });
    const post = (body: string) =>
      fetch(`${server.url}/v1/query`, { method: 'POST', headers, body });
    expect((await post('SELECT 1')).status).toBe(200);
    expect(await (await post('SELECT 2')).text()).toContain('InvalidSignatureException');
  });

  test('reads only the tables that its policies allow, and a denial is logged', async () => {
    const { key } = await newUser('reader');
    expect(rowsIn((await fetchResult(key, 'SELECT * FROM plant.climate')).body)).toBe(1);
    expect((await fetchResult(key, 'SELECT * FROM plant.salaries')).status).toBe(403);
    const denials = () => server.log().match(/^.*AccessDeniedException.*$/gm) ?? [];
    await expect.poll(denials).toContainEqual(expect.stringContaining('table/salaries'));
  });
});

describe('a large result', () => {
  test('arrives completely, in many pages', async () => {
    expect(rowsIn((await fetchResult(server, manyRows(200))).body)).toBe(200_000);
    const { body } = await fetchResult(server, manyRows(200), 'parquet');
    const metadata = parquetMetadata(Uint8Array.from(body).buffer);
    expect([metadata.num_rows, metadata.row_groups.length]).toEqual([200_000n, 3]);
  });

  test('waits for a client that does not read, and is cancelled when it leaves', async () => {
    const response = await openResult(server, HUGE);
    await expect.poll(openQueries).toMatchObject([{ state: 'has more pages' }]);
    response.destroy();
    await expect.poll(openQueries).toEqual([]);
  });

  test('is cancelled if its client leaves before the first row', async () => {
    const sql = `SELECT count(*) FROM (${HUGE}) CROSS JOIN UNNEST(sequence(1, 999)) AS u(c)
      WHERE n % c = 77`;
    const authorization = `Token ${server.accessKeyId}:${server.secretAccessKey}`;
    const sent = request(`${server.url}/v1/query`, { method: 'POST', headers: { authorization } });
    sent.on('error', () => {}).end(sql);
    await expect.poll(openQueries).toHaveLength(1);
    sent.destroy();
    await expect.poll(openQueries).toEqual([]);
  });

  test.each(['arrow', 'parquet'])('in %s breaks the connection if it fails', async (format) => {
    const { status, body, isComplete } = await fetchResult(server, FAILS_LATE, format);
    expect([status, isComplete]).toEqual([200, false]);
    expect(String(body.subarray(-1000))).toContain('Division by zero');
  });

  test.each(['policy', 'access key'] as const)('stops when the %s is deleted', async (what) => {
    const user = await newUser(what.replace(' ', '-'));
    const response = await openResult(user.key, HUGE);
    await user[what]();
    const { body, isComplete } = await readResult(response);
    expect(isComplete).toBe(false);
    expect(String(body.subarray(-1000))).toContain('AccessDeniedException');
    expect(await openQueries()).toEqual([]);
  });
});

describe('tessera export', () => {
  async function exported(sql: string, format: string, endpoint = server.url) {
    const to = mkdtempSync(join(tmpdir(), 'tessera-export-'));
    onTestFinished(() => rmSync(to, { recursive: true }));
    const args = ['export', sql, '--format', format, '--to', to, '--endpoint', endpoint];
    const key = {
      AWS_ACCESS_KEY_ID: server.accessKeyId,
      AWS_SECRET_ACCESS_KEY: server.secretAccessKey,
    };
    return { to, ...(await runCommand(args, key)) };
  }

  test('and tessera query keep formulas in CSV, and say how many there are', async () => {
    const sql = `SELECT '=1+1' AS "@a", -1 AS b, '-1' AS c, 'a-b' AS d`;
    const csv = '@a,b,c,d\n=1+1,-1,-1,a-b\n';
    const warning = /would evaluate 3 cells .* --format xlsx\n/;
    const { to, stderr } = await exported(sql, 'csv');
    expect(readFileSync(join(to, '0001.csv'), 'utf8')).toBe(csv);
    expect(stderr).toMatch(warning);
    expect((await exported(sql, 'json')).stderr).not.toContain('spreadsheet');
    const query = (text: string) => runCommand(['query', text, '--data', server.dataDir]);
    expect(await query(sql)).toEqual({
      code: 0,
      stdout: csv,
      stderr: expect.stringMatching(warning),
    });
    expect((await query('SELECT -1.5')).stderr).not.toContain('spreadsheet');
  });

  async function parquetIn(directory: string) {
    const file = await asyncBufferFromFile(join(directory, '0001.parquet'));
    return await parquetReadObjects({ file, compressors });
  }

  test('writes Arrow, and reports the error of a result that fails late', async () => {
    const { to, stderr } = await exported(manyRows(30), 'arrow');
    expect(stderr).toContain('30,000 rows');
    expect(rowsIn(readFileSync(join(to, '0001.arrows')))).toBe(30_000);
    const failed = await exported(FAILS_LATE, 'arrow');
    expect([failed.code, failed.stderr]).toEqual([1, expect.stringContaining('Division by zero')]);
  });

  test('downloads Parquet, but stores arrays as strings', async () => {
    const flat = await exported('SELECT celsius FROM plant.climate', 'parquet');
    expect(await parquetIn(flat.to)).toEqual([{ celsius: 21.5 }]);
    expect(String(readFileSync(join(flat.to, '0001.parquet')))).toContain('tessera version');
    const nested = await exported('SELECT ARRAY[1, 2] AS list', 'parquet');
    expect(await parquetIn(nested.to)).toEqual([{ list: expect.any(String) }]);
  });

  test('writes Parquet from a server that lacks the endpoint', async () => {
    const older = createServer((incoming, response) => {
      const { method, url, headers } = incoming;
      if (url !== '/') return void response.writeHead(404).end();
      const forwarded = request(server.url, { method, headers }, (reply) => {
        reply.pipe(response.writeHead(reply.statusCode!, reply.headers));
      });
      incoming.pipe(forwarded);
    });
    await once(older.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void older.close());
    const url = `http://127.0.0.1:${(older.address() as AddressInfo).port}`;
    const { to } = await exported('SELECT celsius FROM plant.climate', 'parquet', url);
    expect(await parquetIn(to)).toEqual([{ celsius: 21.5 }]);
    expect((await exported('SELECT 1', 'arrow', url)).stderr).toContain('cannot return Arrow');
  });
});

describe('times', () => {
  const parquet = async (sql: string, more = {}) =>
    (await get({ sql, format: 'parquet', ...more })).arrayBuffer();

  test('with a zone keep their instants when summer time ends', async () => {
    const file =
      await parquet(`SELECT DISTINCT (TIMESTAMP '2025-10-26 00:30' + n * 1h) AT TIME ZONE 'Europe/Berlin' AS t
      FROM UNNEST(ARRAY[0, 1]) AS hours (n) ORDER BY 1`);
    const rows = await parquetReadObjects({ file, compressors });
    expect(rows.map(({ t }) => t)).toEqual([
      new Date('2025-10-26T00:30Z'),
      new Date('2025-10-26T01:30Z'),
    ]);
    expect(parquetMetadata(file).schema[1]?.logical_type).toMatchObject({ isAdjustedToUTC: true });
  });

  test.each([
    [{}, false],
    [{ timestamps: 'utc' }, true],
  ])('with %o are marked as UTC: %s', async (more, isAdjustedToUTC) => {
    const sql = 'SELECT max(time), create_time_series(time, line) FROM plant.climate';
    const { schema } = parquetMetadata(await parquet(sql, more));
    const types = schema.flatMap(({ logical_type: type }) => type ?? []);
    expect(types).toMatchObject([
      { isAdjustedToUTC },
      { type: 'LIST' },
      { isAdjustedToUTC },
      { type: 'STRING' },
    ]);
    expect((await (await get({ sql, ...more })).text()).includes('UTC')).toBe(isAdjustedToUTC);
  });
});
