/** Tests that a server reads and parses only a bounded amount for an unauthenticated caller. */
import { request } from 'node:http';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  FORM_FIELDS_MAX,
  IAM_BODY_BYTES_MAX,
  INFLUXQL_BODY_BYTES_MAX,
  REQUEST_BODY_BYTES_MAX,
  UNAUTHENTICATED_BODY_BYTES_MAX,
} from '../../src/base/limits/requests.ts';
import { awsSigner } from '../support/clients/aws-signer.ts';
import { type RawRequest, rawRequest } from '../support/clients/raw-request.ts';
import { signedHeaders } from '../support/clients/sign.ts';
import { expectNoErrorsIn } from '../support/servers/logged-errors.ts';
import { startTessera, type Tessera } from '../support/servers/tessera.ts';

const TARGET = 'Timestream_20181101.ListDatabases';
const GZIP = { 'content-encoding': 'gzip' };

let server: Tessera;

beforeAll(async () => {
  server = await startTessera({ args: ['--clock', 'manual'] });
});
afterAll(() => server.dispose());

const send = (given: RawRequest) => rawRequest(server.url, given);
const fields = (count: number) => Array.from({ length: count }, () => 'a').join('&');
const bearer = () => ({ authorization: `Bearer ${server.accessKeyId}:${server.secretAccessKey}` });

/** Headers that name the server's access key for a service, with a signature that is wrong. */
function wronglySigned(service: string, signed = 'host;x-amz-date;x-amz-target') {
  const stamp = new Date().toISOString().replace(/[-:]|\.\d{3}/g, '');
  const credential = `${server.accessKeyId}/${stamp.slice(0, 8)}/us-east-1/${service}/aws4_request`;
  const parameters = `Credential=${credential}, SignedHeaders=${signed}, Signature=${'0'.repeat(64)}`;
  return {
    'x-amz-date': stamp,
    authorization: `AWS4-HMAC-SHA256 ${parameters}`,
    ...(service === 'timestream' && { 'x-amz-target': TARGET }),
  };
}

describe('a route that needs no credentials', () => {
  test.each([
    ['POST', '/v1/oauth/tokens'],
    ['POST', '/clock/advance'],
    ['GET', '/health'],
    ['GET', '/ready'],
    ['GET', '/metrics'],
    ['GET', '/console'],
    ['GET', '/ping'],
    ['GET', '/v1/info'],
  ])('accepts only a small body, compressed or not: %s %s', async (method, path) => {
    const largest = 'a'.repeat(UNAUTHENTICATED_BODY_BYTES_MAX);
    expect((await send({ method, path, body: largest })).status).not.toBe(413);
    const body = `${largest}a`;
    expect((await send({ method, path, body })).status).toBe(413);
    expect((await send({ method, path, headers: GZIP, body: gzipSync(body) })).status).toBe(413);
  });
});

describe('the number of fields is limited', () => {
  const tooMany = { status: 400, text: expect.stringContaining(`${FORM_FIELDS_MAX} fields`) };

  test.each(['/', '/health', '/write', '/v1/config', '/v1/statement', '/bucket/key'])(
    'in the query string of %s',
    async (path) => {
      const get = (count: number) => send({ method: 'GET', path: `${path}?${fields(count)}` });
      expect(await get(FORM_FIELDS_MAX)).not.toEqual(tooMany);
      expect(await get(FORM_FIELDS_MAX + 1)).toEqual(tooMany);
    },
  );

  test('in the form of a token request', async () => {
    const post = (count: number) =>
      send({ method: 'POST', path: '/v1/oauth/tokens', body: fields(count) });
    expect((await post(FORM_FIELDS_MAX)).status).toBe(401);
    expect(await post(FORM_FIELDS_MAX + 1)).toEqual(tooMany);
  });

  test('in the form of an InfluxQL query, whose size is limited as well', async () => {
    const post = (body: string) =>
      send({ method: 'POST', path: '/query', headers: bearer(), body });
    expect(await post(fields(FORM_FIELDS_MAX + 1))).toEqual(tooMany);
    expect((await post('a'.repeat(INFLUXQL_BODY_BYTES_MAX + 1))).status).toBe(413);
    expect((await post(`q=${'"\\'.repeat(20_000)}`)).status).toBe(400);
  });
});

describe('a request signed with SigV4', () => {
  test.each(['timestream', 'iam', 'sts'])(
    'is not decompressed before its signature is verified: %s',
    async (service) => {
      const headers = { ...wronglySigned(service), ...GZIP };
      for (const body of ['not gzip', gzipSync(Buffer.alloc(REQUEST_BODY_BYTES_MAX + 1))]) {
        expect((await send({ method: 'POST', path: '/', headers, body })).status).toBe(403);
      }
    },
  );

  test.each(['iam', 'sts'])('has a smaller body limit for %s', async (service) => {
    const body = 'a'.repeat(IAM_BODY_BYTES_MAX + 1);
    const answer = await send({ method: 'POST', path: '/', headers: wronglySigned(service), body });
    expect(answer.text).toContain(`larger than ${IAM_BODY_BYTES_MAX} bytes`);
  });

  test('is rejected from its headers alone if it names no valid access key', async () => {
    const unknownKey = signedHeaders({ ...server, accessKeyId: 'NOBODY' }, TARGET, Buffer.alloc(0));
    for (const credentials of [{ 'x-amz-target': TARGET }, unknownKey]) {
      // The body is never sent. A server that looked at it first would answer 413.
      const headers = { ...credentials, 'content-length': `${100 * REQUEST_BODY_BYTES_MAX}` };
      const status = await new Promise((resolve, reject) => {
        const sent = request(server.url, { method: 'POST', headers }, (response) => {
          resolve(response.statusCode);
          sent.destroy();
        });
        sent.on('error', reject).flushHeaders();
      });
      expect(status).toBe(403);
    }
  });

  test.each(['timestream', 'iam', 's3'])('may list each header only once: %s', async (service) => {
    const signed = `host;x-amz-target${';long'.repeat(1000)}`;
    const headers = { ...wronglySigned(service, signed), long: 'a'.repeat(8000) };
    const answer = await send({ method: 'POST', path: '/', headers });
    expect(answer.text).toContain('SignedHeaders lists a header more than once');
  });

  test.each(['constructor', '__proto__', 'set-cookie'])('may list the header %s', async (name) => {
    const signed = wronglySigned('timestream', `host;x-amz-target;${name}`);
    const headers = { ...signed, 'set-cookie': 'a' };
    expect((await send({ method: 'POST', path: '/', headers })).status).toBe(403);
  });

  test('acts as the key that signed it, whichever other key its header mentions', async () => {
    const { hostname, port, host } = new URL(server.url);
    const path = '/v1/namespaces';
    const { headers } = await awsSigner(server).sign({
      method: 'GET',
      protocol: 'http:',
      hostname,
      port: Number(port),
      path,
      headers: { host },
    });
    const authorization = `${headers['authorization']}, x Credential=NOBODY/`;
    const answer = await send({ method: 'GET', path, headers: { ...headers, authorization } });
    expect(answer.status, answer.text).toBe(200);
  });
});

test('none of these requests is logged as a failure of the server', () => {
  expectNoErrorsIn(server.log());
});
