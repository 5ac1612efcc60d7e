/**
 * Tests a server whose clients are served by different threads. Idle connections occupy the main
 * thread, so the connections of each new client go to request threads.
 */
import { randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { connect as connectSecure } from 'node:tls';
import {
  CreateAccessKeyCommand,
  CreateUserCommand,
  DeleteAccessKeyCommand,
  DeleteUserPolicyCommand,
  IAMClient,
  PutUserPolicyCommand,
} from '@aws-sdk/client-iam';
import {
  CreateBucketCommand,
  GetObjectCommand,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { CancelQueryCommand, QueryCommand } from '@aws-sdk/client-timestream-query';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  DeleteTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { needs } from '../../harness/needs.ts';
import { signedHeaders } from '../../support/clients/sign.ts';
import { newAuthority } from '../../support/servers/certificates.ts';
import { metric } from '../../support/servers/metric.ts';
import { occupyMainThread } from '../../support/servers/occupy-main-thread.ts';
import {
  clientsOf,
  makeDataDir,
  runCommand,
  startTessera,
  type Tessera,
} from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

type Clients = Pick<Tessera, 'write' | 'query'>;

const IN_THREADS = 'tessera_query_fast_paths_total{path="request_threads"}';
const DECODED = 'tessera_write_requests_decoded_total{by="thread"}';
const THREADS = ['--request-threads', '2'];
const NOW_MS = Date.now();

async function open({ url }: Tessera): Promise<Socket> {
  const socket = connect(Number(new URL(url).port), '127.0.0.1').on('error', () => {});
  await once(socket, 'connect');
  return socket;
}

function newClients(server: Parameters<typeof clientsOf>[0], authority?: string): Clients {
  const clients = clientsOf(server, authority);
  onTestFinished(() => {
    clients.write.destroy();
    clients.query.destroy();
  });
  return clients;
}

function write({ write: client }: Clients, table: string, at: number, value = `${at}`) {
  const record = {
    Dimensions: [{ Name: 'host', Value: 'a' }],
    MeasureName: 'cpu',
    MeasureValue: value,
    MeasureValueType: 'BIGINT' as const,
    Time: `${NOW_MS - at}`,
  };
  const input = { DatabaseName: 'iot', TableName: table, Records: [record] };
  return client.send(new WriteRecordsCommand(input));
}

const countOf = (table: string) => `SELECT count(*) FROM iot.${table} WHERE host = 'a'`;

describe('a server with request threads', needs('request-threads'), () => {
  let server: Tessera;
  let settings: {
    readonly endpoint: string;
    readonly region: string;
    readonly credentials: Pick<Tessera, 'accessKeyId' | 'secretAccessKey'>;
  };
  beforeAll(async () => {
    server = await startTessera({ args: THREADS });
    const { url: endpoint, accessKeyId, secretAccessKey } = server;
    settings = { endpoint, region: 'us-east-1', credentials: { accessKeyId, secretAccessKey } };
    await occupyMainThread(server.url);
    await server.write.send(new CreateDatabaseCommand({ DatabaseName: 'iot' }));
  });
  afterAll(() => server?.dispose());

  async function newTable(TableName: string, rows: number): Promise<void> {
    await server.write.send(new CreateTableCommand({ DatabaseName: 'iot', TableName }));
    for (let at = 0; at < rows; at++) await write(server, TableName, at);
  }

  /** Repeats the statement until the client's thread has run it itself. */
  async function learn({ query }: Clients, sql: string): Promise<void> {
    const before = await metric(server.url, IN_THREADS);
    for (let tries = 0; tries < 10; tries++) await rowsOf(query, sql);
    expect(await metric(server.url, IN_THREADS)).toBeGreaterThan(before);
  }

  test('shows every acknowledged write to the next query, in any thread', async () => {
    await newTable('fresh', 0);
    const clients = [newClients(server), newClients(server), newClients(server)];
    const [decoded, run] = [
      await metric(server.url, DECODED),
      await metric(server.url, IN_THREADS),
    ];
    for (let at = 0; at < 90; at++) {
      await write(clients[at % 3]!, 'fresh', at);
      expect(await rowsOf(clients[at % 2]!.query, countOf('fresh'))).toEqual([[`${at + 1}`]]);
    }
    expect(await metric(server.url, DECODED)).toBe(decoded + 90);
    expect(await metric(server.url, IN_THREADS)).toBeGreaterThan(run + 70);
  });

  test('counts each request once', async () => {
    await newTable('counted', 1);
    const clients = newClients(server);
    const requests = 'tessera_http_requests_total{operation="Query",status="200"}';
    const statements = 'tessera_query_statements_total{outcome="finished"}';
    const read = () => Promise.all([requests, statements].map((name) => metric(server.url, name)));
    const before = await read();
    await learn(clients, countOf('counted'));
    expect(await read()).toEqual(before.map((count) => count + 10));
    expect(await metric(server.url, 'tessera_http_requests_in_flight')).toBe(0);
  });

  test('reports the errors of writes as the main thread does', async () => {
    await newTable('strict', 1);
    const clients = newClients(server);
    await expect(write(clients, 'strict', 0, '7')).rejects.toMatchObject({
      name: 'RejectedRecordsException',
      RejectedRecords: [{ RecordIndex: 0, ExistingVersion: 1 }],
    });
    await expect(write(clients, 'strict', 1, 'x')).rejects.toThrow(/Invalid value x/);
    await expect(write(clients, 'absent', 1)).rejects.toMatchObject({
      name: 'ResourceNotFoundException',
    });
  });

  test('follows changes of a table at once', async () => {
    await newTable('altered', 3);
    const clients = newClients(server);
    const sql = countOf('altered');
    await learn(clients, sql);
    await rowsOf(server.query, 'DELETE FROM iot.altered WHERE measure_value::bigint = 1');
    expect(await rowsOf(clients.query, sql)).toEqual([['2']]);
    await server.write.send(new DeleteTableCommand({ DatabaseName: 'iot', TableName: 'altered' }));
    await expect(rowsOf(clients.query, sql)).rejects.toThrow(/does not exist/);
    await newTable('altered', 1);
    await learn(clients, sql);
    expect(await rowsOf(clients.query, sql)).toEqual([['1']]);
    await rowsOf(server.query, 'ALTER TABLE iot.altered RENAME COLUMN host TO node');
    await expect(rowsOf(clients.query, sql)).rejects.toThrow(/host/);
  });

  test('obeys a removed policy and a deleted key at once', async () => {
    await newTable('guarded', 1);
    const iam = new IAMClient(settings);
    onTestFinished(() => iam.destroy());
    const policy = { UserName: 'ann', PolicyName: 'all' };
    const Statement = [{ Effect: 'Allow', Action: 'timestream:*', Resource: '*' }];
    const PolicyDocument = JSON.stringify({ Version: '2012-10-17', Statement });
    const allow = () => iam.send(new PutUserPolicyCommand({ ...policy, PolicyDocument }));
    await iam.send(new CreateUserCommand({ UserName: 'ann' }));
    await allow();
    const { AccessKey } = await iam.send(new CreateAccessKeyCommand({ UserName: 'ann' }));
    const { AccessKeyId = '', SecretAccessKey: secretAccessKey = '' } = AccessKey ?? {};
    const ann = newClients({ url: server.url, accessKeyId: AccessKeyId, secretAccessKey });
    const expectBoth = async (name: string): Promise<void> => {
      await expect(rowsOf(ann.query, countOf('guarded'))).rejects.toMatchObject({ name });
      await expect(write(ann, 'guarded', 9)).rejects.toMatchObject({ name });
    };
    await learn(ann, countOf('guarded'));
    await write(ann, 'guarded', 1);
    await iam.send(new DeleteUserPolicyCommand(policy));
    await expectBoth('AccessDeniedException');
    await allow();
    await learn(ann, countOf('guarded'));
    await iam.send(new DeleteAccessKeyCommand({ UserName: 'ann', AccessKeyId }));
    await expectBoth('UnrecognizedClientException');
    expect(await rowsOf(server.query, countOf('guarded'))).toEqual([['2']]);
  });

  test('gives a repeated client token the first result, in any thread', async () => {
    await newTable('repeated', 1);
    const [first, second] = [newClients(server), newClients(server)];
    const input = { QueryString: countOf('repeated'), ClientToken: randomUUID() };
    await learn(first, input.QueryString);
    const before = await metric(server.url, IN_THREADS);
    const { $metadata: _, ...result } = await first.query.send(new QueryCommand(input));
    expect(await metric(server.url, IN_THREADS)).toBe(before + 1);
    await write(first, 'repeated', 1);
    for (const { query } of [first, second]) {
      expect(await query.send(new QueryCommand(input))).toMatchObject(result);
      const other = query.send(new QueryCommand({ ...input, MaxRows: 5 }));
      await expect(other).rejects.toThrow(/other parameters/);
    }
  });

  test('continues and cancels a query in another thread than it began in', async () => {
    await newTable('paged', 5);
    const [first, second] = [newClients(server), newClients(server)];
    const input = { QueryString: 'SELECT time FROM iot.paged', MaxRows: 2 };
    await learn(first, input.QueryString);
    const { NextToken, QueryId, Rows } = await first.query.send(new QueryCommand(input));
    const next = await second.query.send(new QueryCommand({ ...input, NextToken }));
    expect([Rows?.length, next.Rows?.length]).toEqual([2, 2]);
    await first.query.send(new CancelQueryCommand({ QueryId }));
    const last = second.query.send(new QueryCommand({ ...input, NextToken: next.NextToken }));
    await expect(last).rejects.toMatchObject({ name: 'ConflictException' });
  });

  test('streams large bodies in both directions', async () => {
    const s3 = new S3Client({ ...settings, forcePathStyle: true });
    onTestFinished(() => s3.destroy());
    const [file, Body] = [{ Bucket: 'files', Key: 'large' }, randomBytes(9_000_001)];
    await s3.send(new CreateBucketCommand(file));
    await s3.send(new PutObjectCommand({ ...file, Body }));
    const read = await s3.send(new GetObjectCommand(file));
    expect(Body.equals((await read.Body?.transformToByteArray()) ?? Buffer.alloc(0))).toBe(true);
  });

  test('ends a forwarded request whose client has disconnected', async () => {
    const socket = await open(server);
    const headers = signedHeaders(server, 'Timestream_20181101.ListDatabases', Buffer.from('{}'));
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
    socket.write(`POST / HTTP/1.1\r\n${lines.join('')}content-length: 900000\r\n\r\n{`);
    const inFlight = () => metric(server.url, 'tessera_http_requests_in_flight');
    await expect.poll(inFlight).toBe(1);
    socket.destroy();
    await expect.poll(inFlight).toBe(0);
  });

  test('throttles wrong signatures as the main thread does', async () => {
    const { query } = newClients({ ...server, secretAccessKey: 'wrong' });
    const names = new Set<string>();
    for (let tries = 0; tries < 500 && names.size < 2; tries++) {
      await rowsOf(query, countOf('fresh')).catch(({ name }: Error) => names.add(name));
    }
    expect([...names]).toEqual(['InvalidSignatureException', 'ThrottlingException']);
    expect(server.log()).not.toMatch(/"level":50/);
  });
});

test('request threads follow a manual clock', needs('request-threads'), async () => {
  const server = await startTessera({ args: [...THREADS, '--clock', 'manual'] });
  onTestFinished(() => server.dispose());
  await occupyMainThread(server.url);
  await server.write.send(new CreateDatabaseCommand({ DatabaseName: 'iot' }));
  await server.write.send(new CreateTableCommand({ DatabaseName: 'iot', TableName: 'timed' }));
  await write(server, 'timed', 0);
  const sql = `${countOf('timed')} AND time > ago(1h)`;
  for (let tries = 0; tries < 5; tries++) expect(await rowsOf(server.query, sql)).toEqual([['1']]);
  await runCommand(['clock', 'advance', '2h', '--endpoint', server.url]);
  const before = await metric(server.url, IN_THREADS);
  expect(await rowsOf(server.query, sql)).toEqual([['0']]);
  expect(await metric(server.url, IN_THREADS)).toBe(before + 1);
});

test('a request thread finishes its requests at shutdown', needs('request-threads'), async () => {
  const server = await startTessera({ args: THREADS });
  onTestFinished(() => server.dispose());
  await occupyMainThread(server.url);
  const socket = await open(server);
  const body = Buffer.from('{"QueryString":"SELECT 1"}');
  const headers = signedHeaders(server, 'Timestream_20181101.Query', body);
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
  socket.write(`POST / HTTP/1.1\r\n${lines.join('')}content-length: ${body.length}\r\n\r\n`);
  await expect.poll(() => metric(server.url, 'tessera_http_requests_in_flight')).toBe(1);
  const stopped = server.stop();
  await expect.poll(() => fetch(`${server.url}/health`).catch(() => 'closed')).toBe('closed');
  socket.write(body);
  expect(String(await once(socket, 'data'))).toMatch(/^HTTP\/1.1 200 .*Connection: close/s);
  expect(await stopped).toBe(0);
});

test('request threads speak TLS, with renewed certificates', needs('request-threads'), async () => {
  const [dataDir, authority] = [await makeDataDir(), await newAuthority()];
  const [certFile, keyFile] = [join(dataDir, 'cert.pem'), join(dataDir, 'key.pem')];
  const issue = async (name: string): Promise<void> => {
    const { cert, key } = await authority.issue([name, '127.0.0.1']);
    await Promise.all([writeFile(certFile, cert), writeFile(keyFile, key)]);
  };
  await issue('first');
  const args = [...THREADS, '--tls-cert', certFile, '--tls-key', keyFile];
  const server = await startTessera({ args, dataDir, authority: authority.cert });
  onTestFinished(() => server.dispose());
  const address = { port: Number(new URL(server.url).port), host: '127.0.0.1', ca: authority.cert };
  const handshake = async () => {
    const socket = connectSecure(address).on('error', () => {});
    await once(socket, 'secureConnect');
    return socket;
  };
  await occupyMainThread(server.url, authority.cert);
  await server.write.send(new CreateDatabaseCommand({ DatabaseName: 'iot' }));
  await server.write.send(new CreateTableCommand({ DatabaseName: 'iot', TableName: 'secure' }));
  await write(server, 'secure', 0);
  expect(await rowsOf(server.query, countOf('secure'))).toEqual([['1']]);
  await issue('second');
  const nameOfNext = async () => {
    const socket = await handshake();
    const { CN } = socket.getPeerCertificate().subject;
    socket.destroy();
    return CN;
  };
  await expect.poll(nameOfNext, { timeout: 15_000, interval: 250 }).toBe('second');
});
