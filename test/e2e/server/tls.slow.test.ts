/**
 * A server with a certificate: everything on its port is HTTPS, and the certificate can be replaced
 * while clients are connected.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { connect, type TLSSocket } from 'node:tls';
import { CreateDatabaseCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Authority, type KeyPair, newAuthority } from '../../support/servers/certificates.ts';
import { runCommand, startTessera, type Tessera } from '../../support/servers/tessera.ts';

const DAY_MS = 86_400_000;

let directory: string;
let authority: Authority;
let server: Tessera;
let flags: readonly string[];

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'tessera-tls-'));
  authority = await newAuthority();
  writeFileSync(join(directory, 'ca.pem'), authority.cert);
  mount(await authority.issue(['localhost', '127.0.0.1']));
  flags = [
    '--tls-cert',
    join(directory, 'now', 'tls.crt'),
    '--tls-key',
    join(directory, 'now', 'tls.key'),
  ];
  server = await startTessera({ args: flags, authority: authority.cert });
});

afterAll(async () => {
  await server?.dispose();
  rmSync(directory, { recursive: true, force: true });
});

let version = 0;
/** Replaces both files at once, as Kubernetes does with a secret. */
function mount({ cert, key }: KeyPair): void {
  const own = join(directory, `version-${++version}`);
  mkdirSync(own);
  writeFileSync(join(own, 'tls.crt'), `${cert}\n${authority.cert}`);
  writeFileSync(join(own, 'tls.key'), key);
  symlinkSync(own, join(directory, 'next'));
  renameSync(join(directory, 'next'), join(directory, 'now'));
}

/** Runs a module as a program that trusts the authority by an environment variable. */
async function run(program: string, environment: Readonly<Record<string, string>> = {}) {
  const child = spawn(process.execPath, ['--input-type=module', '--eval', program], {
    env: {
      ...process.env,
      NODE_EXTRA_CA_CERTS: join(directory, 'ca.pem'),
      AWS_ENDPOINT_URL_TIMESTREAM_WRITE: server.url,
      AWS_ENDPOINT_URL_TIMESTREAM_QUERY: server.url,
      AWS_REGION: 'us-east-1',
      AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true',
      AWS_ACCESS_KEY_ID: server.accessKeyId,
      AWS_SECRET_ACCESS_KEY: server.secretAccessKey,
      ...environment,
    },
  });
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr)]);
  return { stdout, stderr };
}

async function handshake(): Promise<TLSSocket> {
  const { hostname: host, port } = new URL(server.url);
  const socket = connect({ host, port: Number(port), ca: authority.cert });
  await once(socket, 'secureConnect');
  return socket;
}

/** Returns the serial number of the certificate that new connections get. */
async function served(): Promise<string | undefined> {
  const socket = await handshake();
  const serialNumber = socket.getPeerX509Certificate()?.serialNumber;
  socket.destroy();
  return serialNumber;
}

test('SDKs discover the server, and its other endpoints use the same certificate', async () => {
  const found = await run(`
    import { CreateDatabaseCommand, TimestreamWriteClient } from '@aws-sdk/client-timestream-write';
    import { QueryCommand, TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
    import { CreateBucketCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
    await new TimestreamWriteClient({}).send(new CreateDatabaseCommand({ DatabaseName: 'found' }));
    const url = process.env.AWS_ENDPOINT_URL_TIMESTREAM_WRITE;
    const token = [process.env.AWS_ACCESS_KEY_ID, process.env.AWS_SECRET_ACCESS_KEY].join(':');
    const line = await fetch(url + '/api/v2/write?bucket=found', {
      method: 'POST',
      headers: { authorization: 'Token ' + token },
      body: 'weather,city=Rome celsius=21.5',
    });
    const s3 = new S3Client({ endpoint: url, forcePathStyle: true });
    await s3.send(new CreateBucketCommand({ Bucket: 'files' }));
    const put = { Bucket: 'files', Key: 'a/b', Body: 'text' };
    const { $metadata } = await s3.send(new PutObjectCommand(put));
    const pages = await Promise.all(['/console', '/metrics'].map((path) => fetch(url + path)));
    for (const page of pages) await page.text();
    const sql = { QueryString: 'SELECT celsius FROM found.weather' };
    const { Rows } = await new TimestreamQueryClient({}).send(new QueryCommand(sql));
    const all = [line, ...pages].map(({ status }) => status);
    console.log(...all, $metadata.httpStatusCode, Rows[0].Data[0].ScalarValue);
  `);
  expect(found).toEqual({ stdout: '204 200 200 200 21.5\n', stderr: '' });
});

test('commands on this machine trust the certificate of the server, and no other', async () => {
  const query = ['query', 'SELECT 41 + 1', '--data', server.dataDir];
  expect(await runCommand(query)).toMatchObject({ code: 0, stdout: '_col0\n42\n' });
  const stranger = await runCommand(['query', 'SELECT 1', '--endpoint', server.url]);
  expect(stranger.code).toBe(3);
  expect(stranger.stderr).toMatch(
    /the certificate at https:.* was rejected: .*NODE_EXTRA_CA_CERTS/,
  );
});

test('a plain HTTP client is told to use https, and this is logged once', async () => {
  for (let times = 0; times < 2; times++) {
    const [answer] = await once(get(server.url.replace('https:', 'http:')), 'response');
    expect(answer.statusCode).toBe(400);
    expect(await text(answer)).toContain('This port speaks HTTPS: the address has to begin with');
  }
  expect(server.log().match(/a client speaks plain HTTP/g)).toHaveLength(1);
});

test('a gRPC client is told that only HTTP/1.1 is served', async () => {
  const found = await run(`
    import { connect } from 'node:http2';
    connect(process.env.AWS_ENDPOINT_URL_TIMESTREAM_WRITE)
      .request({ ':method': 'POST', 'content-type': 'application/grpc' })
      .on('response', (headers) => console.log(headers['grpc-status']))
      .end()
      .resume();
  `);
  expect(found).toEqual({ stdout: '12\n', stderr: '' });
});

test('a renewed certificate is loaded, and a broken one is not', async () => {
  const open = await handshake();
  const first = await served();
  mount(await authority.issue(['localhost', '127.0.0.1']));
  await expect.poll(served).not.toBe(first);
  const second = await served();
  const { code } = await runCommand(['query', 'SELECT 1', '--data', server.dataDir]);
  expect(code).toBe(0);

  const { cert } = await authority.issue(['localhost']);
  mount({ cert, key: authority.key });
  const refusals = () => server.log().match(/the certificate cannot be renewed/g)?.length ?? 0;
  await expect.poll(refusals).toBe(1);
  const notAfterDate = new Date(Date.now() - DAY_MS);
  const notBeforeDate = new Date(Date.now() - 2 * DAY_MS);
  mount(await authority.issue(['localhost'], { notBeforeDate, notAfterDate }));
  await expect.poll(refusals).toBe(2);
  expect(await served()).toBe(second);

  open.write('GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n');
  expect(String((await once(open, 'data'))[0])).toMatch(/^HTTP\/1\.1 200 /);
  open.destroy();
  await server.write.send(new CreateDatabaseCommand({ DatabaseName: 'after' }));
});

test('startup rejects a mismatched certificate and key, and warns of an expired certificate', async () => {
  const { cert } = await authority.issue(['localhost']);
  mount({ cert, key: authority.key });
  const data = ['--data', join(directory, 'data'), '--port', '0'];
  const refused = await runCommand(['serve', ...data, ...flags]);
  expect(refused.code).toBe(1);
  expect(refused.stderr.split('\n').at(-2)).toMatch(/^tessera: the key in .* does not belong to/);
  const notAfterDate = new Date(Date.now() - DAY_MS);
  const notBeforeDate = new Date(Date.now() - 2 * DAY_MS);
  mount(await authority.issue(['localhost'], { notBeforeDate, notAfterDate }));
  const late = await startTessera({ args: flags });
  expect(late.url).toMatch(/^https:\/\/localhost:/);
  expect(late.log()).toContain('the certificate is expired or not yet valid');
  expect((await runCommand(['query', 'SELECT 1', '--data', late.dataDir])).code).toBe(0);
  await late.dispose();
});
