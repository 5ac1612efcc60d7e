/**
 * Objects in a bucket of a real store: the contract of all object stores, network faults, and
 * servers that read each other's objects.
 */

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { Registry } from 'prom-client';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { TableId } from '../../../src/base/brand.ts';
import { readWhole } from '../../../src/host/files/disk.ts';
import { nodeDisk } from '../../../src/host/files/node-disk.ts';
import { systemRandom } from '../../../src/host/random.ts';
import { systemTimers } from '../../../src/host/timers.ts';
import { MagneticStore, magneticMetrics } from '../../../src/magnetic/api.ts';
import { openS3Buckets, RestrictedBuckets } from '../../../src/substrate/buckets/api.ts';
import { openS3Objects, type S3Objects } from '../../../src/substrate/objects/api.ts';
import { pinOf } from '../../support/components/new-magnetic.ts';
import { contentOf, describeBuckets } from '../../support/contracts/buckets-contract.ts';
import { describeObjects, listed, text } from '../../support/contracts/objects-contract.ts';
import { type Fate, openLossyGateway } from '../../support/faults/lossy-gateway.ts';
import { seededRandom } from '../../support/seeded-random.ts';
import { LISTED_MAX } from '../../support/servers/s3-server.ts';
import { BUCKET, store } from '../shared-s3-server.ts';

/** Every test has a cell of its own, so that it finds no objects. */
let cells = 0;
let directory: string;
const cleanups: (() => void | Promise<void>)[] = [];

beforeAll(async () => {
  directory = await mkdtemp(`${tmpdir()}/tessera-s3-objects-`);
});
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});
afterAll(async () => {
  await rm(directory, { recursive: true });
});

async function openObjects(endpoint = store.endpoint): Promise<S3Objects> {
  cells += 1;
  const objects = await openS3Objects({
    access: { ...store, endpoint },
    bucket: BUCKET,
    prefix: `cell-${cells}`,
    disk: nodeDisk,
    random: systemRandom,
    timers: systemTimers,
  });
  cleanups.push(() => objects.close());
  return objects;
}

async function openBehind(decide: (request: IncomingMessage) => Fate): Promise<S3Objects> {
  const gateway = await openLossyGateway(store.endpoint, decide);
  cleanups.push(() => gateway.close());
  return await openObjects(gateway.endpoint);
}

describeObjects('in a bucket', async () => ({
  objects: await openObjects(),
  disk: nodeDisk,
  directory: await mkdtemp(`${directory}/`),
}));

let buckets = 0;

async function openStoreBuckets() {
  const options = { access: store, disk: nodeDisk, random: systemRandom, timers: systemTimers };
  const opened = await openS3Buckets(options);
  cleanups.push(() => opened.close());
  buckets += 1;
  const bucket = `exchange-${buckets}`;
  await store.newBucket(bucket);
  return { buckets: opened, bucket, disk: nodeDisk, directory: await mkdtemp(`${directory}/`) };
}

describeBuckets('in a store, of which an account may use some', async () => {
  const opened = await openStoreBuckets();
  return {
    ...opened,
    buckets: new RestrictedBuckets(opened.buckets, (bucket) => bucket !== BUCKET),
  };
});

it('a bucket in a store is neither read nor changed for an account that may not use it', async () => {
  const { buckets: all, bucket } = await openStoreBuckets();
  const given = new RestrictedBuckets(all, (name) => name !== bucket);
  await all.put(bucket, 'k', text('1'));
  await writeFile(`${directory}/other`, '2');
  const attempts = [
    () => given.find(bucket, 'k'),
    () => given.list(bucket, '').next(),
    () => given.read(bucket, 'k').next(),
    () => given.put(bucket, 'k', text('2')),
    () => given.putFile(bucket, 'k', `${directory}/other`),
    () => given.delete(bucket, 'k'),
  ];
  for (const attempt of attempts)
    await expect(attempt()).rejects.toMatchObject({ kind: 'refused' });
  expect(await contentOf(all, bucket, 'k')).toBe('1');
});

describe('objects in a bucket', () => {
  it('are listed beyond the first page', async () => {
    let pages = 0;
    const objects = await openBehind(({ url = '' }) => {
      if (url.includes('list-type') && url.includes('many')) pages += 1;
      return 'pass';
    });
    const keys = Array.from(
      { length: 2 * LISTED_MAX + 1 },
      (_, at) => `many/${String(at).padStart(4, '0')}`,
    );
    const left = keys.values();
    const put = async () => {
      for (const key of left) await objects.putIfAbsent(key, new Uint8Array(0));
    };
    await Promise.all(Array.from({ length: 16 }, put));
    expect(await listed(objects, 'many/')).toEqual(keys);
    expect(pages).toBe(3);
  });

  it('are uploaded from large files in parts, once', async () => {
    const objects = await openObjects();
    const body = Buffer.concat([seededRandom(3).bytes(1_000_003), Buffer.alloc(19_000_000, 'x')]);
    await writeFile(`${directory}/large`, body);
    expect(await objects.putFileIfAbsent('large', `${directory}/large`)).toBe('stored');
    await writeFile(`${directory}/large`, Buffer.alloc(body.length));
    expect(await objects.putFileIfAbsent('large', `${directory}/large`)).toBe('present');
    expect(await objects.getFile('large', `${directory}/got`)).toBe(true);
    expect(body.equals(await readWhole(nodeDisk, `${directory}/got`))).toBe(true);
  });

  it('are put and read while the store restarts', async () => {
    const objects = await openObjects();
    await objects.putIfAbsent('before', text('1'));
    await store.kill();
    const put = objects.putIfAbsent('during', text('2'));
    const read = objects.get('before');
    await store.start();
    expect(await put).toBe('stored');
    expect(await read).toEqual(text('1'));
    expect(await objects.get('during')).toEqual(text('2'));
  });

  it('recognise their own put when its response was lost', async () => {
    const lost: string[] = [];
    const objects = await openBehind(({ method, url = '' }) => {
      if (method !== 'PUT' || !url.includes('/data/') || lost.includes(url)) return 'pass';
      lost.push(url);
      return 'lose';
    });
    expect(await objects.putIfAbsent('data/a', text('1'))).toBe('stored');
    expect(await objects.putIfAbsent('data/a', text('2'))).toBe('present');
    expect(lost).toHaveLength(1);
  });

  it('recognise their own multipart upload when its last response was lost', async () => {
    let completions = 0;
    const objects = await openBehind(({ method, url = '' }) => {
      if (method !== 'POST' || !url.includes('uploadId=')) return 'pass';
      completions += 1;
      return completions === 1 ? 'lose' : 'pass';
    });
    await writeFile(`${directory}/parts`, Buffer.alloc(9_000_000, 'x'));
    expect(await objects.putFileIfAbsent('parts', `${directory}/parts`)).toBe('stored');
    expect(completions).toBe(2);
  });

  it('are read again from the beginning when the connection breaks in the middle', async () => {
    let reads = 0;
    const objects = await openBehind(({ method, url = '' }) => {
      if (method !== 'GET' || !url.includes('/data/')) return 'pass';
      reads += 1;
      return reads % 2 === 1 ? 'lose' : 'pass';
    });
    const body = seededRandom(4).bytes(2_000_000);
    await objects.putIfAbsent('data/a', body);
    expect(await objects.getFile('data/a', `${directory}/again`)).toBe(true);
    expect(Buffer.from(body).equals(await readWhole(nodeDisk, `${directory}/again`))).toBe(true);
    expect(Buffer.from(body).equals((await objects.get('data/a'))!)).toBe(true);
    expect(reads).toBe(4);
  });

  it('are copied server-side, unless they are in another store or must not be read', async () => {
    const [source, far] = [await openObjects(), await openBehind(() => 'pass')];
    const target = await openObjects();
    await source.putIfAbsent('data/a', text('1'));
    expect(await target.copyIfAbsent('copies/a', source, 'data/a')).toBe('stored');
    expect(await target.copyIfAbsent('copies/a', source, 'data/b')).toBe('present');
    expect(await target.copyIfAbsent('copies/b', source, 'data/b')).toBeUndefined();
    expect(await target.copyIfAbsent('copies/b', far, 'data/a')).toBeUndefined();
    await source.delete('data/a');
    expect(await target.get('copies/a')).toEqual(text('1'));
    expect(await listed(target, '')).toEqual(['copies/a']);

    const refusing = await openBehind(({ headers }) =>
      'x-amz-copy-source' in headers ? { status: 403, code: 'AccessDenied' } : 'pass',
    );
    await refusing.putIfAbsent('data/c', text('3'));
    expect(await refusing.copyIfAbsent('copies/c', refusing, 'data/c')).toBeUndefined();
  });

  it('are put only once even if the store lacks conditional writes', async () => {
    const objects = await openBehind(({ headers }) => ('if-none-match' in headers ? 501 : 'pass'));
    expect(await objects.putIfAbsent('k', text('1'))).toBe('stored');
    expect(await objects.putIfAbsent('k', text('2'))).toBe('present');
    expect(await objects.get('k')).toEqual(text('1'));
  });
});

describe('magnetic stores that share a bucket', () => {
  async function openStore(prefix: string): Promise<MagneticStore> {
    const options = { disk: nodeDisk, random: systemRandom, timers: systemTimers };
    const objects = await openS3Objects({ ...options, access: store, bucket: BUCKET, prefix });
    cleanups.push(() => objects.close());
    return await MagneticStore.open({
      ...options,
      objects,
      directory: await mkdtemp(`${directory}/`),
      fileBytesMax: 2 ** 30,
      metrics: magneticMetrics(new Registry(), () => ({ objects: 0, bytes: 0 })),
      logger: { warn: () => {} },
    });
  }

  it("read each other's objects, even ones that were just retired", async () => {
    const [one, other] = [await openStore('shared'), await openStore('shared')];
    const body = seededRandom(5).bytes(500_000);
    const staged = one.newStagingPath();
    await writeFile(staged, body);
    const stored = await one.put(1 as TableId, staged);
    one.retire([stored.key]);
    await one.settled();

    const pin = pinOf(other, [stored]);
    await pin.fetch?.();
    expect(Buffer.from(body).equals(await readWhole(nodeDisk, other.path(stored.key)))).toBe(true);
    pin.release();
    expect(pinOf(other, [stored]).fetch).toBeUndefined();
  });
});
