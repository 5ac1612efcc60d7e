/** Tests the verifier with AWS's own signer, and with requests in which something is wrong. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { awsSigner } from '../../../test/support/clients/aws-signer.ts';
import { SignatureVerifier, type SignedRequest } from './sigv4.ts';

const SECRET = 'wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY';
const KEY = 'AKIDEXAMPLE';
const NOW = Date.UTC(2026, 0, 31, 23, 59, 59);
const verifier = () => new SignatureVerifier((id) => (id === KEY ? SECRET : undefined));

function signer({ key = KEY, secret = SECRET, service }: SignOptions = {}) {
  return awsSigner({ accessKeyId: key, secretAccessKey: secret }, service);
}

function unsigned(body: string, headers: Record<string, string> = {}) {
  return {
    method: 'POST',
    protocol: 'http:',
    hostname: 'localhost',
    path: '/',
    query: {},
    body,
    headers: {
      host: 'localhost:8453',
      'content-type': 'application/x-amz-json-1.0',
      'x-amz-target': 'Timestream_20181101.DescribeDatabase',
      ...headers,
    },
  };
}

interface SignOptions {
  readonly body?: string;
  readonly headers?: Record<string, string>;
  readonly atMs?: number;
  readonly service?: string;
  readonly secret?: string;
  readonly key?: string;
}

async function sign(options: SignOptions = {}): Promise<SignedRequest> {
  const body = options.body ?? '{"DatabaseName":"iot"}';
  const signed = await signer(options).sign(unsigned(body, options.headers), {
    signingDate: new Date(options.atMs ?? NOW),
  });
  return { method: 'POST', url: '/', headers: signed.headers, body: Buffer.from(body) };
}

const nameOf = (request: SignedRequest, nowMs = NOW): string => {
  try {
    verifier().verify(request, nowMs);
    return 'accepted';
  } catch (error) {
    return `${(error as Error).name}: ${(error as Error).message}`;
  }
};

describe('SignatureVerifier.verify()', () => {
  test('accepts what the SDK signed and says who and where', async () => {
    expect(verifier().verify(await sign(), NOW)).toEqual({
      accessKeyId: KEY,
      region: 'eu-central-1',
    });
  });

  test('accepts any body and any header values', async () => {
    const header = fc.stringMatching(/^[a-z0-9 ;=/.+-]{1,40}$/);
    await fc.assert(
      fc.property(fc.string(), header, async (body, value) => {
        expect(nameOf(await sign({ body, headers: { 'x-amz-extra': value } }))).toBe('accepted');
      }),
      { numRuns: 50 },
    );
  });

  test('verifies each request of a client that it knows', async () => {
    const known = verifier();
    const verify = (request: SignedRequest, nowMs = NOW) => known.verify(request, nowMs);
    const [first, second] = [await sign(), await sign({ body: '{"DatabaseName":"other"}' })];
    verify(first);
    expect(verify(second)).toEqual({ accessKeyId: KEY, region: 'eu-central-1' });
    expect(() => verify({ ...second, body: first.body })).toThrow(/signature we calculated/);
    const { authorization } = second.headers;
    const forged = { ...second.headers, authorization: `${authorization?.slice(0, -4)}0000` };
    expect(() => verify({ ...second, headers: forged })).toThrow(/signature we calculated/);
    expect(() => verify(second, NOW + 16 * 60_000)).toThrow(/Signature expired/);
  });

  test('refuses a body changed by one byte', async () => {
    const request = await sign();
    const body = Buffer.from(request.body);
    body[3] = (body[3] ?? 0) ^ 1;
    expect(nameOf({ ...request, body })).toMatch(/^InvalidSignatureException: The request signat/);
  });

  test('refuses a changed signed header, a wrong secret, and a missing one', async () => {
    const request = await sign();
    const moved = { ...request.headers, host: 'elsewhere:8453' };
    expect(nameOf({ ...request, headers: moved })).toMatch(/^InvalidSignatureException/);
    expect(nameOf(await sign({ secret: 'no' }))).toMatch(/^InvalidSignatureException/);
    expect(nameOf(await sign({ key: 'AKIDOTHER' }))).toMatch(/^UnrecognizedClientException/);
  });

  test('refuses stamps more than 15 minutes away in either direction', async () => {
    const request = await sign();
    expect(nameOf(request, NOW + 14 * 60_000)).toBe('accepted');
    expect(nameOf(request, NOW + 16 * 60_000)).toMatch(/^InvalidSignatureException: Signature exp/);
    expect(nameOf(request, NOW - 16 * 60_000)).toMatch(/Signature not yet current/);
  });

  test('refuses another service in the scope', async () => {
    expect(nameOf(await sign({ service: 'dynamodb' }))).toMatch(/correct service: 'timestream'/);
  });

  test('tells an absent header from an incomplete one, and never echoes a signature', async () => {
    const request = await sign();
    const without = { ...request.headers };
    delete without['authorization'];
    expect(nameOf({ ...request, headers: without })).toBe(
      'MissingAuthenticationTokenException: Request is missing Authentication Token',
    );
    const given = String(request.headers['authorization']);
    const partial = { ...request.headers, authorization: given.replace('Credential=', 'X=') };
    const text = nameOf({ ...request, headers: partial });
    expect(text).toMatch(/^IncompleteSignatureException: .*requires 'Credential' parameter/);
    expect(text).not.toContain(given.slice(given.indexOf('Signature=') + 10));
    const basic = { ...request.headers, authorization: 'Basic dGVzdA==' };
    expect(nameOf({ ...request, headers: basic })).toMatch(/^IncompleteSignatureException/);
  });

  test('takes a body that its signer has left out, as it says', async () => {
    const headers = { 'x-amz-content-sha256': 'UNSIGNED-PAYLOAD' };
    const request = await sign({ headers });
    expect(nameOf(request)).toBe('accepted');
    expect(nameOf({ ...request, body: Buffer.from('{}') })).toBe('accepted');
    expect(nameOf({ ...(await sign()), headers: request.headers })).toBe('accepted');
    const signed = await sign();
    const claimed = { ...signed.headers, ...headers };
    expect(nameOf({ ...signed, headers: claimed, body: Buffer.from('{}') })).toMatch(/^InvalidSig/);
  });
});

describe('a presigned URL', () => {
  const body = '{"DatabaseName":"iot"}';

  async function presign(expiresIn?: number): Promise<SignedRequest> {
    const options = { signingDate: new Date(NOW), ...(expiresIn !== undefined && { expiresIn }) };
    const { query = {}, headers } = await signer().presign(unsigned(body), options);
    const url = `/?${new URLSearchParams(query as Record<string, string>)}`;
    return { method: 'POST', url, headers, body: Buffer.from(body) };
  }

  test('is taken until it expires', async () => {
    const request = await presign(7200);
    expect(nameOf(request)).toBe('accepted');
    expect(nameOf(request, NOW + 7_199_000)).toBe('accepted');
    expect(nameOf(request, NOW + 7_201_000)).toMatch(/Signature expired: .* - 120 min/);
    expect(nameOf(request, NOW - 16 * 60_000)).toMatch(/Signature not yet current/);
  });

  test('covers its parameters and the body', async () => {
    const request = await presign();
    expect(nameOf({ ...request, body: Buffer.from('{}') })).toMatch(/^InvalidSignature/);
    expect(nameOf({ ...request, url: `${request.url}&x=1` })).toMatch(/^InvalidSignature/);
    const other = request.url.replace('DescribeDatabase', 'DeleteDatabase');
    expect(nameOf({ ...request, url: other })).toMatch(/^InvalidSignature/);
    const target = { 'x-amz-target': 'Timestream_20181101.DeleteDatabase' };
    const headers = { ...request.headers, ...target };
    expect(nameOf({ ...request, headers })).toMatch(/'x-amz-target' must be a signed header/);
  });

  test('is refused when a part is missing', async () => {
    const request = await presign();
    const without = (name: string) =>
      nameOf({ ...request, url: request.url.replace(`${name}=`, 'x=') });
    expect(without('X-Amz-Date')).toMatch(/^IncompleteSignature.*must include 'X-Amz-Date'/);
    expect(without('X-Amz-Credential')).toMatch(/must include 'X-Amz-Credential'/);
    const endless = request.url.replace('X-Amz-Expires=3600', 'X-Amz-Expires=9999999');
    expect(nameOf({ ...request, url: endless })).toMatch(/from 1 to 604800/);
  });
});
