/** Requests that AWS's signers can make, although no SDK sends them for this service by itself. */
import { request as begin } from 'node:http';
import { text } from 'node:stream/consumers';
import { describe, expect, test } from 'vitest';
import { awsSigner } from '../support/clients/aws-signer.ts';
import { sharedTessera } from '../support/servers/shared-tessera.ts';

const server = sharedTessera();

const BODY = '{"QueryString":"SELECT 1"}';

function unsigned(headers: Record<string, string> = {}) {
  const { hostname, host } = new URL(server.url);
  const target = 'Timestream_20181101.Query';
  return {
    method: 'POST',
    protocol: 'http:',
    hostname,
    path: '/',
    query: {},
    body: BODY,
    headers: { host, 'x-amz-target': target, ...headers },
  };
}

/** Resolves with the status and the name of the error, if it is one. */
async function post(
  path: string,
  headers: Record<string, string | string[]>,
  body = BODY,
): Promise<string> {
  return await new Promise((resolve, reject) => {
    const request = begin(`${server.url}${path}`, { method: 'POST', headers }, async (response) => {
      const { __type = '' } = JSON.parse(await text(response)) as { __type?: string };
      resolve(`${response.statusCode} ${__type.replace(/^.*#/, '')}`.trim());
    });
    request.on('error', reject).end(body);
  });
}

describe('a signed request', () => {
  test('can have its signature in the URL', async () => {
    const { query = {}, headers } = await awsSigner(server).presign(unsigned());
    const path = `/?${new URLSearchParams(query as Record<string, string>)}`;
    expect(await post(path, headers)).toBe('200');
    expect(await post(path, { ...headers, 'x-amz-target': 'Timestream_20181101.Query' })).toBe(
      '200',
    );
    expect(await post(path, headers, '{}')).toBe('403 InvalidSignatureException');
    expect(await post(`${path}&x=1`, headers)).toBe('403 InvalidSignatureException');
  });

  test('can have a header twice', async () => {
    const { headers } = await awsSigner(server).sign(unsigned({ 'x-amz-meta': 'a,b' }));
    expect(await post('/', { ...headers, 'x-amz-meta': ['a', 'b'] })).toBe('200');
    expect(await post('/', { ...headers, 'x-amz-meta': ['b', 'a'] })).toBe(
      '403 InvalidSignatureException',
    );
  });

  test('can leave its payload unsigned', async () => {
    const left = { 'x-amz-content-sha256': 'UNSIGNED-PAYLOAD' };
    const { headers } = await awsSigner(server).sign(unsigned(left));
    expect(await post('/', headers)).toBe('200');
  });
});
