/**
 * Tests errors from a real store, and a bucket with restricted permissions. A member either
 * retries, or reports the problem at startup.
 */
import type { IncomingMessage } from 'node:http';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { nodeDisk } from '../../../src/host/files/node-disk.ts';
import { systemRandom } from '../../../src/host/random.ts';
import { systemTimers } from '../../../src/host/timers.ts';
import { openS3Objects, type S3Objects } from '../../../src/substrate/objects/api.ts';
import { listed, text } from '../../support/contracts/objects-contract.ts';
import { type Fate, openLossyGateway } from '../../support/faults/lossy-gateway.ts';
import { BUCKET, store } from '../shared-s3-server.ts';

const HOUR_MS = 3_600_000;

const cleanups: (() => void | Promise<void>)[] = [];

afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function openBehind(
  decide: (request: IncomingMessage) => Fate,
  { bucket = BUCKET, credentials = store.credentials } = {},
): Promise<S3Objects> {
  const gateway = await openLossyGateway(store.endpoint, decide);
  cleanups.push(() => gateway.close());
  const objects = await openS3Objects({
    access: { endpoint: gateway.endpoint, region: store.region, credentials },
    bucket,
    prefix: 'cell',
    disk: nodeDisk,
    random: systemRandom,
    timers: systemTimers,
  });
  cleanups.push(() => objects.close());
  return objects;
}

describe('a request that the store rejects', () => {
  it.each([
    ['a body that came too slowly', { status: 400, code: 'RequestTimeout' }],
    ['a clock that is wrong', { status: 403, code: 'RequestTimeTooSkewed' }],
    ['too many requests', { status: 503, code: 'SlowDown' }],
  ])('%s is retried', async (what, refusal) => {
    let refused = 0;
    const objects = await openBehind(({ url = '' }) => {
      if (!url.includes('/data/')) return 'pass';
      refused += 1;
      return refused % 2 === 1 ? refusal : 'pass';
    });
    const key = `data/${refusal.code}`;
    expect(await objects.putIfAbsent(key, text(what))).toBe('stored');
    expect(await objects.get(key)).toEqual(text(what));
    expect(refused).toBe(4);
  });

  it("for clock skew is retried with the store's time", async () => {
    // Without conditional puts the first request is a HEAD, and its error has no text.
    const objects = await openBehind(({ headers }) => ('if-none-match' in headers ? 501 : 'pass'));
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + HOUR_MS });
    cleanups.push(() => void vi.useRealTimers());
    expect(await objects.putIfAbsent('late/a', text('1'))).toBe('stored');
    vi.setSystemTime(Date.now() - 2 * HOUR_MS);
    expect(await objects.putIfAbsent('late/a', text('2'))).toBe('present');
    expect(await listed(objects, 'late/')).toEqual(['late/a']);
  });
});

it('large bodies are sent without waiting for 100 Continue', async () => {
  const expected: unknown[] = [];
  const objects = await openBehind(({ method, headers }) => {
    if (method === 'PUT') expected.push(headers.expect);
    return 'pass';
  });
  await objects.putIfAbsent('large', new Uint8Array(3_000_000));
  expect(expected.filter((header) => header !== undefined)).toEqual([]);
});

it('callers can opt to wait for an unavailable store, and report that they are waiting', async () => {
  let isAway = true;
  const gateway = await openLossyGateway(store.endpoint, () => (isAway ? 503 : 'pass'));
  cleanups.push(() => gateway.close());
  const { region, credentials } = store;
  const options = {
    access: { endpoint: gateway.endpoint, region, credentials },
    bucket: BUCKET,
    prefix: 'cell',
    disk: nodeDisk,
    random: systemRandom,
    // Otherwise requests are retried for a minute.
    timers: {
      ...systemTimers,
      after: (_: number, call: () => void) => systemTimers.after(50, call),
    },
  };
  await expect(openS3Objects(options)).rejects.toThrow('cannot be used');
  const said: string[] = [];
  const onSilence = (sentence: string): void => {
    said.push(sentence);
    isAway = said.length < 2;
  };
  const objects = await openS3Objects({ ...options, onSilence });
  cleanups.push(() => objects.close());
  expect(said).toHaveLength(2);
  expect(said[0]).toMatch(/^the bucket tessera cannot be used: /);
});

describe('a bucket that allows everything except', () => {
  const denied = { status: 403, code: 'AccessDenied' };

  it.each<[string, (request: { method: string; url: string }) => boolean]>([
    ['s3:PutObject', ({ method }) => method === 'PUT'],
    ['s3:GetObject', ({ method, url }) => method === 'GET' && !url.includes('list-type')],
    ['s3:ListBucket', ({ url }) => url.includes('list-type')],
    ['s3:DeleteObject', ({ method, url }) => method === 'DELETE' && !url.includes('uploadId')],
    [
      's3:AbortMultipartUpload',
      ({ method, url }) => method === 'DELETE' && url.includes('uploadId'),
    ],
  ])('%s fails startup with an error that names the action', async (action, needs) => {
    const opening = openBehind(({ method = '', url = '' }) =>
      needs({ method, url }) ? denied : 'pass',
    );
    await expect(opening).rejects.toMatchObject({
      name: 'UnusableDependency',
      message:
        `the bucket ${BUCKET} cannot be used: its store refuses ${action} to these credentials ` +
        '(AccessDenied); what members need to be allowed is listed in docs/guides/cluster.md',
    });
  });
});

it('opening a bucket fails with a wrong secret, or if it does not exist', async () => {
  const credentials = { ...store.credentials, secretAccessKey: 'wrong' };
  await expect(openBehind(() => 'pass', { credentials })).rejects.toThrow(
    /^the bucket tessera cannot be used: SignatureDoesNotMatch: .*; see --s3-access-key and/,
  );
  await expect(openBehind(() => 'pass', { bucket: 'none' })).rejects.toThrow(
    /^the bucket none cannot be used: NoSuchBucket: .*; see --bucket and --region$/,
  );
});
