/**
 * Errors of a real store, and a bucket that does not allow everything. A member tries again, or
 * says at its start what is wrong.
 */
import type { IncomingMessage } from 'node:http';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { nodeDisk } from '../../../src/host/node-disk.ts';
import { systemRandom } from '../../../src/host/random.ts';
import { systemTimers } from '../../../src/host/timers.ts';
import { openS3Objects, type S3Objects } from '../../../src/substrate/objects/api.ts';
import { type Fate, openLossyGateway } from '../../support/lossy-gateway.ts';
import { listed, text } from '../../support/objects-contract.ts';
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

describe('a store that refuses', () => {
  it.each([
    ['a body that came too slowly', { status: 400, code: 'RequestTimeout' }],
    ['a clock that is wrong', { status: 403, code: 'RequestTimeTooSkewed' }],
    ['too many requests', { status: 503, code: 'SlowDown' }],
  ])('%s is asked again', async (what, refusal) => {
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

  it('what was signed at a wrong time is asked again with its own time', async () => {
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

it('a store is sent large bodies without being asked whether it wants them', async () => {
  const expected: unknown[] = [];
  const objects = await openBehind(({ method, headers }) => {
    if (method === 'PUT') expected.push(headers.expect);
    return 'pass';
  });
  await objects.putIfAbsent('large', new Uint8Array(3_000_000));
  expect(expected.filter((header) => header !== undefined)).toEqual([]);
});

it('a store that is away is waited for by those who want to, and they say so', async () => {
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
    // Requests are repeated for a minute otherwise.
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

describe('a bucket that allows all but', () => {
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
  ])('%s ends the start, and is named', async (action, needs) => {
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

it('a bucket cannot be opened with a wrong secret, or where there is none', async () => {
  const credentials = { ...store.credentials, secretAccessKey: 'wrong' };
  await expect(openBehind(() => 'pass', { credentials })).rejects.toThrow(
    /^the bucket tessera cannot be used: SignatureDoesNotMatch: .*; see --s3-access-key and/,
  );
  await expect(openBehind(() => 'pass', { bucket: 'none' })).rejects.toThrow(
    /^the bucket none cannot be used: NoSuchBucket: .*; see --bucket and --region$/,
  );
});
