/**
 * Every route matches its whole path and its own methods. Any other request gets a 404, whether the
 * server authenticates callers or not, and whether the request has credentials or not.
 */
import { CreateDatabaseCommand, CreateTableCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type RawRequest, rawRequest } from '../support/clients/raw-request.ts';
import { signedHeaders } from '../support/clients/sign.ts';
import { startTessera, type Tessera } from '../support/servers/tessera.ts';

const TABLE = '/v1/namespaces/plant/tables/sensors';
const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'DELETE', 'PATCH', 'OPTIONS'];

/** The methods of each path. HEAD is served wherever GET is. */
const ROUTES: Readonly<Record<string, readonly string[]>> = {
  '/health': ['GET'],
  '/ready': ['GET'],
  '/metrics': ['GET'],
  '/console': ['GET'],
  '/clock': ['GET'],
  '/clock/advance': ['POST'],
  '/ping': ['GET'],
  '/query': ['GET', 'POST'],
  '/write': ['POST'],
  '/api/v2/write': ['POST'],
  '/api/v3/write_lp': ['POST'],
  '/api/v1/write': ['POST'],
  '/api/v1/read': ['POST'],
  '/api/v1/prom/write': ['POST'],
  '/api/v1/prom/read': ['POST'],
  // The other two are answered with 405.
  '/v1/metrics': ['POST', 'GET', 'DELETE'],
  '/v1/info': ['GET'],
  '/v1/statement': ['GET', 'POST', 'DELETE'],
  '/v1/config': ['GET'],
  '/v1/oauth/tokens': ['POST'],
  '/v1/namespaces': ['GET', 'POST'],
  '/v1/namespaces/plant': ['GET', 'DELETE'],
  '/v1/namespaces/plant/tables': ['GET', 'POST'],
  [TABLE]: ['GET', 'POST', 'DELETE'],
  [`${TABLE}/metrics`]: ['POST'],
};

/** Paths that resemble a route. The suffix has three segments, so that it is no valid name. */
function nearMisses(path: string): readonly string[] {
  const suffixed = [`${path}/`, `${path}/x/y/z`, `${path}/x/y/metrics`];
  const prefixed = [`/x${path}`, `/v1/x${path}`, `/${path}`, `/x${path.slice(1)}`];
  const endsInName = /\/(plant|sensors)$/.test(path);
  const misspelt = endsInName ? [] : [`${path}x`, path.slice(0, -1)];
  return [...suffixed, ...prefixed, ...misspelt, path.toUpperCase()];
}

describe.each([
  { auth: 'sigv4', hasCredentials: true },
  { auth: 'sigv4', hasCredentials: false },
  { auth: 'none', hasCredentials: false },
])('with --auth $auth, and credentials: $hasCredentials', ({ auth, hasCredentials }) => {
  let server: Tessera;

  beforeAll(async () => {
    const key = { accessKeyId: 'any', secretAccessKey: 'any' };
    const args = ['--auth', auth, '--clock', 'manual'];
    server = await startTessera(auth === 'none' ? { args, key } : { args });
    await server.write.send(new CreateDatabaseCommand({ DatabaseName: 'plant' }));
    const table = { DatabaseName: 'plant', TableName: 'sensors' };
    await server.write.send(new CreateTableCommand(table));
  });
  afterAll(() => server.dispose());

  async function statusOf(request: RawRequest): Promise<number> {
    const token = `Bearer ${server.accessKeyId}:${server.secretAccessKey}`;
    const headers = { ...(hasCredentials && { authorization: token }), ...request.headers };
    return (await rawRequest(server.url, { ...request, headers })).status;
  }

  /** Returns the requests that are not answered with 404, each with its status. */
  async function found(requests: readonly RawRequest[]): Promise<readonly string[]> {
    const lines: string[] = [];
    for (const request of requests) {
      const status = await statusOf(request);
      if (status !== 404) lines.push(`${request.method} ${request.path}: ${status}`);
    }
    return lines;
  }

  /** Without authentication, an unsigned `PUT /name` is the CreateBucket operation of S3. */
  const createsBucket = ({ method, path }: RawRequest) =>
    auth === 'none' && method === 'PUT' && /^\/[^/]+\/?$/.test(path);

  test.each(Object.entries(ROUTES))('%s is matched exactly', async (path, methods) => {
    const served = methods.includes('GET') ? [...methods, 'HEAD'] : methods;
    expect(await found(served.map((method) => ({ method, path })))).toHaveLength(served.length);

    const others = METHODS.filter((method) => !served.includes(method));
    expect(await found(others.map((method) => ({ method, path })))).toEqual([]);

    const misses = nearMisses(path).flatMap((miss) =>
      METHODS.map((method) => ({ method, path: miss })),
    );
    expect(await found(misses.filter((request) => !createsBucket(request)))).toEqual([]);
  });

  test('endpoints of protocols that the server does not speak are not found', async () => {
    const body = JSON.stringify({ resourceMetrics: [], padding: ' '.repeat(1_000_000) });
    const form = { 'content-type': 'multipart/form-data; boundary=x' };
    const requests = [
      ...['/v1/logs', '/v1/traces', '/api/v1/otlp/v1/metrics', '/api/v2/query'].map((path) => ({
        method: 'POST',
        path,
        body,
      })),
      { method: 'POST', path: '/v1/traces', headers: form },
      { method: 'GET', path: '/api/v1/query?query=up' },
      { method: 'GET', path: '/api/v2/buckets?org=plant' },
      { method: 'DELETE', path: '/v1/stage/1' },
      { method: 'GET', path: '/favicon.ico' },
    ];
    expect(await found(requests)).toEqual([]);
  });

  test('the Timestream, IAM and STS APIs are served only at the root', async () => {
    const target = 'Timestream_20181101.ListDatabases';
    const scoped = (service: string) => ({
      authorization: `AWS4-HMAC-SHA256 Credential=any/20260101/us-east-1/${service}/aws4_request`,
    });
    const calls = [
      { headers: { 'x-amz-target': target }, body: '{}' },
      { headers: signedHeaders(server, target, Buffer.from('{}')), body: '{}' },
      { headers: scoped('iam'), body: 'Action=ListUsers' },
      { headers: scoped('sts'), body: 'Action=GetCallerIdentity' },
    ];
    for (const call of calls) {
      expect(await statusOf({ ...call, method: 'POST', path: '/' })).not.toBe(404);
      const misses = [
        ...['/x', '//', '/v1/traces', '/health'].map((path) => ({ method: 'POST', path })),
        ...['PUT', 'DELETE', 'PATCH'].map((method) => ({ method, path: '/' })),
      ];
      expect(await found(misses.map((miss) => ({ ...call, ...miss })))).toEqual([]);
    }
  });

  test('the scan report of an Iceberg engine needs credentials', async () => {
    const status = await statusOf({ method: 'POST', path: `${TABLE}/metrics`, body: '{}' });
    expect(status).toBe(hasCredentials || auth === 'none' ? 204 : 401);
  });

  if (auth !== 'none') return;
  test('unsigned S3 requests reach a bucket that exists', async () => {
    expect(await statusOf({ method: 'PUT', path: '/files' })).toBe(200);
    expect(await statusOf({ method: 'PUT', path: '/files/v1/metrics', body: 'x' })).toBe(200);
    const read = await rawRequest(server.url, { method: 'GET', path: '/files/v1/metrics' });
    expect(read).toEqual({ status: 200, text: 'x' });
  });
});
