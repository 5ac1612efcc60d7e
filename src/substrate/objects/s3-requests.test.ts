import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { PutObjectCommand } from '@aws-sdk/client-s3';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { systemTimers, type Timers } from '../../host/timers.ts';
import { S3Requests } from './s3-requests.ts';

/** Timers whose pauses take no time. */
const timers: Timers = { ...systemTimers, sleep: () => Promise.resolve() };
const access = {
  endpoint: 'http://127.0.0.1:1',
  region: 'us-east-1',
  credentials: { accessKeyId: 'any', secretAccessKey: 'any' },
};
const requests = new S3Requests(access, timers);
afterEach(() => requests.close());

// The test uses no real names, because looking them up would send requests to foreign servers.
it.each(['EAI_AGAIN', 'ENOTFOUND', 'ECONNREFUSED'])(
  'what ends with %s is tried again',
  async (code) => {
    let tries = 0;
    const answer = await requests.try(async () => {
      tries += 1;
      if (tries < 3) throw Object.assign(new Error(code), { code });
      return tries;
    });
    expect(answer).toBe(3);
  },
);

it('a large upload may outlast the silence that ends other requests', async () => {
  const held = new Map<string, () => void>();
  const server = createServer((request, response) => {
    held.set(request.url?.split('?')[0] ?? '', () =>
      request.resume().on('end', () => response.setHeader('etag', '"1"').end()),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const slow = new S3Requests({ ...access, endpoint }, timers, { usualMs: 50, uploadMs: 600_000 });
  onTestFinished(() => {
    slow.close();
    server.close().closeAllConnections();
  });
  const put = (Key: string, Body: Uint8Array) =>
    slow.clientFor(Body).send(new PutObjectCommand({ Bucket: 'bucket', Key, Body }));
  const large = put('large', Buffer.alloc(1_000_000));
  await expect.poll(() => held.has('/bucket/large')).toBe(true);
  await expect(put('small', Buffer.alloc(1))).rejects.toMatchObject({ name: 'TimeoutError' });
  held.get('/bucket/large')?.();
  expect((await large).$metadata.httpStatusCode).toBe(200);
});
