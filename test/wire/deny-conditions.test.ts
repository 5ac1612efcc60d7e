/** A policy's conditional Deny holds in every protocol, however the request arrives. */
import { once } from 'node:events';
import { connect } from 'node:net';
import * as iam from '@aws-sdk/client-iam';
import { ListBucketsCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { compressed, readRequestOf } from '../support/clients/messages.ts';
import { exportOf, gauge } from '../support/clients/otlp.ts';
import { type Signer, signedHeaders } from '../support/clients/sign.ts';
import { trinoCall } from '../support/clients/trino-call.ts';
import {
  type ClockedServer,
  point,
  startClockedServer,
} from '../support/servers/clocked-server.ts';

type Headers = Record<string, string>;

const TABLE = { DatabaseName: 'labs', TableName: 'rows' };
let clocked: ClockedServer;

beforeAll(async () => {
  clocked = await startClockedServer({});
  await clocked.createTable('rows');
  await clocked.write('rows', [point('a', await clocked.now(), 1)]);
});
afterAll(() => clocked.server.dispose());

function settingsOf({ url: endpoint, accessKeyId, secretAccessKey }: Signer) {
  return { endpoint, region: 'us-east-1', credentials: { accessKeyId, secretAccessKey } };
}

const userDeniedFrom = (name: string, range: string) =>
  userDeniedIf(name, { IpAddress: { 'aws:SourceIp': range } });

async function userDeniedIf(UserName: string, Condition: object): Promise<Signer> {
  const client = new iam.IAMClient(settingsOf(clocked.server));
  await client.send(new iam.CreateUserCommand({ UserName }));
  const all = { Action: '*', Resource: '*' };
  const Statement = [
    { Effect: 'Allow', ...all },
    { Effect: 'Deny', ...all, Condition },
  ];
  const PolicyDocument = JSON.stringify({ Version: '2012-10-17', Statement });
  await client.send(new iam.PutUserPolicyCommand({ UserName, PolicyName: 'net', PolicyDocument }));
  const { AccessKey } = await client.send(new iam.CreateAccessKeyCommand({ UserName }));
  const { AccessKeyId: accessKeyId = '', SecretAccessKey: secretAccessKey = '' } = AccessKey ?? {};
  return { url: clocked.server.url, accessKeyId, secretAccessKey };
}

function signed(user: Signer, operation: string, request: object) {
  const body = Buffer.from(JSON.stringify(request));
  return { body, headers: signedHeaders(user, `Timestream_20181101.${operation}`, body) };
}

test.each(['before', 'after'])('a client resets its connection %s it is accepted', async (when) => {
  const user = await userDeniedFrom(when, '127.0.0.0/8');
  const { pid, url } = clocked.server;
  const open = () =>
    Promise.all(
      Array.from({ length: 12 }, async () => {
        const socket = connect(Number(new URL(url).port), '127.0.0.1').on('error', () => {});
        await once(socket, 'connect');
        return socket;
      }),
    );
  const accepted = when === 'after' ? await open() : undefined;
  const nowMs = await clocked.now();
  process.kill(pid, 'SIGSTOP');
  try {
    for (const [at, socket] of (accepted ?? (await open())).entries()) {
      const Records = [point(`denied-${at}`, nowMs, 1)];
      const { body, headers } = signed(user, 'WriteRecords', { ...TABLE, Records });
      const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
      const request = `POST / HTTP/1.1\r\n${lines.join('')}content-length: ${body.length}\r\n\r\n${body}`;
      await new Promise((resolve) => socket.write(request, resolve));
      await once(socket.resetAndDestroy(), 'close');
    }
  } finally {
    process.kill(pid, 'SIGCONT');
  }
  // These writes become durable after any that the server has read from those connections.
  for (const version of [1, 2, 3]) await clocked.write('rows', [point(when, nowMs, 1, version)]);
  expect(await clocked.rows("SELECT host FROM labs.rows WHERE host LIKE 'denied%'")).toEqual([]);
});

describe('behind a proxy', () => {
  let user: Signer;
  beforeAll(async () => {
    user = await userDeniedFrom('proxied', '192.0.2.0/24');
  });

  const send = (path: string, init: RequestInit) => async (more: Headers) => {
    const authorization = `Bearer ${user.accessKeyId}:${user.secretAccessKey}`;
    const headers = { authorization, ...init.headers, ...more };
    const response = await fetch(user.url + path, { method: 'POST', ...init, headers });
    const text = await response.text();
    return response.ok ? 'allowed' : text;
  };
  const call = (operation: string, request: object) => (more: Headers) =>
    send('/', signed(user, operation, request))(more);
  const bySdk = (Client: typeof S3Client, command: unknown) => (more: Headers) => {
    const client = new Client(settingsOf(user));
    client.middlewareStack.add(
      (next) => (args) => {
        Object.assign((args.request as { headers: Headers }).headers, more);
        return next(args);
      },
      { step: 'deserialize' },
    );
    return client.send(command as ListBucketsCommand).then(() => 'allowed', String);
  };
  const sample = { timeUnixNano: `${Date.now()}000000`, asInt: '1' };

  test.each(
    Object.entries({
      WriteRecords: call('WriteRecords', { ...TABLE, Records: [point('b', Date.now(), 1)] }),
      Query: call('Query', { QueryString: 'SELECT count(*) FROM labs.rows' }),
      DescribeTable: call('DescribeTable', TABLE),
      'line protocol': send('/api/v2/write?bucket=labs/rows', { body: 'm,host=a v=1' }),
      Prometheus: send('/api/v1/read?db=labs/rows', {
        headers: { 'content-encoding': 'snappy', 'content-type': 'application/x-protobuf' },
        body: Uint8Array.from(compressed(readRequestOf(0n, 1n, []))),
      }),
      PromQL: send('/prometheus/labs/rows/api/v1/query?query=load', { method: 'GET' }),
      'promql()': call('Query', { QueryString: "SELECT * FROM promql(labs.rows, 'load')" }),
      OTLP: send('/v1/metrics', {
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(exportOf(gauge('load', sample))),
      }),
      Arrow: send('/v1/query', { body: 'SELECT count(*) FROM labs.rows' }),
      Iceberg: send('/v1/namespaces/labs/tables/rows', { method: 'GET' }),
      Trino: async (more: Headers) =>
        (await trinoCall(user, 'SELECT count(*) FROM labs.rows', more)).error?.message ?? 'allowed',
      S3: bySdk(S3Client, new ListBucketsCommand({})),
      IAM: bySdk(iam.IAMClient as never, new iam.ListUsersCommand({})),
    }),
  )('%s is denied for a denied or unknown client', async (_, attempt) => {
    const from = (addresses: string) => attempt({ 'x-forwarded-for': addresses });
    expect(await from('198.51.100.1, [2001:db8::1]:80')).toBe('allowed');
    expect(await from('198.51.100.1, 192.0.2.7:80')).toContain('explicit deny');
    expect(await from('unknown')).toContain('source address is not known');
  });
});

test('a Deny on tag keys holds for their removal from a policy, and for their absence', async () => {
  const protective = await userDeniedIf('tags', {
    'ForAnyValue:StringEquals': { 'aws:TagKeys': 'team' },
  });
  const untag = new iam.UntagPolicyCommand({
    PolicyArn: 'arn:aws:iam::000000000000:policy/any',
    TagKeys: ['team'],
  });
  await expect(new iam.IAMClient(settingsOf(protective)).send(untag)).rejects.toThrow(
    'explicit deny',
  );
  const demanding = await userDeniedIf('no-tags', { Null: { 'aws:TagKeys': 'true' } });
  const create = new iam.CreateUserCommand({ UserName: 'untagged' });
  await expect(new iam.IAMClient(settingsOf(demanding)).send(create)).rejects.toThrow(
    'explicit deny',
  );
});
