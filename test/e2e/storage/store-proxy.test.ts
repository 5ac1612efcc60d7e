/**
 * Tests the clients of an object store behind a reverse proxy that answers by itself, as it does
 * while it has no route to the store. Its responses must not be taken for facts about objects.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { type ObjectStore, openObjectStore } from '../../../src/cli/cluster/object-store.ts';
import { nodeDisk } from '../../../src/host/files/node-disk.ts';
import { systemRandom } from '../../../src/host/random.ts';
import { systemTimers, type Timers } from '../../../src/host/timers.ts';
import { S3Buckets } from '../../../src/substrate/buckets/s3-buckets.ts';
import { S3Objects } from '../../../src/substrate/objects/s3-objects.ts';
import { contentOf } from '../../support/contracts/buckets-contract.ts';
import { listed, text } from '../../support/contracts/objects-contract.ts';
import {
  type Fate,
  type LossyGateway,
  openLossyGateway,
} from '../../support/faults/lossy-gateway.ts';

const BUCKET = 'tessera';
const ATTEMPTS = 4;
const PAGES: readonly (readonly [string, Fate])[] = [
  ['404 and a line of text', { status: 404, text: '404 page not found\n' }],
  ['404 and HTML', { status: 404, text: '<html><body><h1>Not Found</h1></body></html>' }],
  ['404 and no body', 404],
  ['200 and no body', 200],
  ['200 and HTML', { status: 200, text: '<html><body><p>Back soon</p></body></html>' }],
  ['200 and a line of text', { status: 200, text: 'OK\n' }],
];

let decide: (request: IncomingMessage) => Fate = () => 'pass';
let directory: string;
let store: ObjectStore;
let proxy: LossyGateway;
let objects: S3Objects;
let buckets: S3Buckets;
let keys = 0;
/** The key of an object with the content `rows`. Each test has its own. */
let key: string;

/** Pauses take no time, and the time for retries is up after a few of them. */
function countingTimers(): Timers {
  let pauses = 0;
  let expire = () => {};
  return {
    ...systemTimers,
    after(_, call) {
      [pauses, expire] = [0, call];
      return () => {};
    },
    async sleep() {
      pauses += 1;
      if (pauses === ATTEMPTS - 1) expire();
    },
  };
}

/** Lets the proxy answer the next requests, and forward all later ones. */
function answerNext(count: number, fate: Fate): void {
  let left = count;
  decide = () => (left-- > 0 ? fate : 'pass');
}

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tessera-proxy-'));
  const [region, logger] = ['us-east-1', pino({ level: 'silent' })];
  store = await openObjectStore({ directory, region, bucket: BUCKET, logger });
  proxy = await openLossyGateway(store.endpoint, (request) => decide(request));
  const credentials = { accessKeyId: 'any', secretAccessKey: 'any' };
  const access = { endpoint: proxy.endpoint, region, credentials };
  const options = { access, disk: nodeDisk, random: systemRandom, timers: countingTimers() };
  objects = await S3Objects.open({ ...options, bucket: BUCKET, prefix: 'cell' });
  buckets = new S3Buckets(options);
});
beforeEach(async () => {
  decide = () => 'pass';
  key = `object-${keys++}`;
  await objects.putIfAbsent(key, text('rows'));
});
afterAll(async () => {
  objects?.close();
  buckets?.close();
  await proxy?.close();
  await store?.stop();
  await rm(directory, { recursive: true, force: true });
});

describe.each(PAGES)('a proxy that answers with %s', (_, page) => {
  const briefly = <T>(request: () => Promise<T>): Promise<T> => {
    answerNext(2, page);
    return request();
  };

  test('for a moment only delays reads', async () => {
    const name = `cell/${key}`;
    expect(await briefly(() => objects.get(key))).toEqual(text('rows'));
    expect(await briefly(() => objects.getRange(key, 1, 2))).toEqual(text('ow'));
    expect(await briefly(() => objects.getFile(key, join(directory, key)))).toBe(true);
    expect(await briefly(() => listed(objects, key))).toEqual([key]);
    expect(await briefly(() => buckets.find(BUCKET, name))).toMatchObject({ bytes: 4 });
    expect(await briefly(() => contentOf(buckets, BUCKET, name))).toHaveLength(4);
    expect(await briefly(() => objects.get('absent'))).toBeUndefined();
    expect(await briefly(() => buckets.find(BUCKET, 'absent'))).toBeUndefined();
  });

  test('for a moment only delays changes', async () => {
    const [other, copy] = [`${key}-other`, `${key}-copy`];
    expect(await briefly(() => objects.putIfAbsent(other, text('other')))).toBe('stored');
    expect(await briefly(() => objects.copyIfAbsent(other, objects, key))).toBe('present');
    expect(await objects.get(other)).toEqual(text('other'));
    expect(await briefly(() => objects.copyIfAbsent(copy, objects, key))).toBe('stored');
    await briefly(() => objects.delete(key));
    await briefly(() => buckets.delete(BUCKET, `cell/${other}`));
    expect(await listed(objects, key)).toEqual([copy]);
  });

  test('for good fails every request, and the error names the proxy', async () => {
    decide = () => page;
    const path = join(directory, key);
    await writeFile(path, 'rows');
    const message = expect.stringContaining('proxy');
    for (const request of [
      () => objects.get(key),
      () => objects.getRange(key, 0, 1),
      () => objects.putFileIfAbsent('new', path),
      () => objects.copyIfAbsent('new', objects, key),
      () => objects.delete(key),
      () => listed(objects, ''),
    ]) {
      await expect(request(), String(request)).rejects.toMatchObject({ message });
    }
    // A batch load waits for a store that is unavailable, but skips a file that is missing.
    for (const request of [
      () => buckets.find(BUCKET, `cell/${key}`),
      () => contentOf(buckets, BUCKET, `cell/${key}`),
      () => buckets.put(BUCKET, 'new', text('rows')),
      () => buckets.delete(BUCKET, `cell/${key}`),
    ]) {
      await expect(request(), String(request)).rejects.toMatchObject({ kind: 'unavailable' });
    }
  });
});

test('the objects of a missing bucket do not count as lost or deleted', async () => {
  decide = () => ({ status: 404, code: 'NoSuchBucket' });
  await expect(objects.get(key)).rejects.toMatchObject({ name: 'NoSuchBucket' });
  await expect(objects.delete(key)).rejects.toMatchObject({ name: 'NoSuchBucket' });
  await expect(buckets.find(BUCKET, key)).rejects.toMatchObject({ kind: 'no-bucket' });
});

test('a store may answer the deletion of a missing object with a bare 404', async () => {
  decide = ({ method }) => (method === 'DELETE' ? 404 : 'pass');
  await objects.delete('absent');
  await expect(objects.delete(key)).rejects.toThrow('404');
});

test('a failed precondition does not prove that an object is present', async () => {
  answerNext(1, 412);
  await expect(objects.putIfAbsent('unstored', text('rows'))).rejects.toMatchObject({
    $metadata: { httpStatusCode: 412 },
  });
});
