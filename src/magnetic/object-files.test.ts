/** Local copies of objects in a bucket are fetched once, checked, and kept within a limit. */
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { crc32 } from 'node:zlib';
import { Registry } from 'prom-client';
import { afterEach, describe, expect, it } from 'vitest';
import { systemClock } from '../host/clock.ts';
import { nodeDisk } from '../host/node-disk.ts';
import { InMemoryObjects } from '../substrate/objects/api.ts';
import { magneticMetrics } from './metrics.ts';
import { ObjectChecks, type StoredFile } from './object-checks.ts';
import { ObjectFiles } from './object-files.ts';

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup();
});

/** Counts fetches. The test says what each of them finds. */
class ScriptedObjects extends InMemoryObjects {
  readonly fetched: string[] = [];
  onFetch: (key: string, path: string) => Promise<boolean | undefined> = async () => undefined;

  override async getFile(key: string, path: string): Promise<boolean> {
    this.fetched.push(key);
    return (await this.onFetch(key, path)) ?? (await super.getFile(key, path));
  }
}

interface Parts {
  readonly objects: ScriptedObjects;
  readonly directory: string;
  open(bytesMax?: number): Promise<ObjectFiles>;
  /** Stores an object of this size. */
  put(name: string, bytes: number): Promise<StoredFile>;
}

async function newParts(): Promise<Parts> {
  const directory = await mkdtemp(`${tmpdir()}/tessera-object-files-`);
  cleanups.push(() => rm(directory, { recursive: true }));
  const objects = new ScriptedObjects(nodeDisk);
  return {
    objects,
    directory,
    open: async (bytesMax = 1000) => {
      const metrics = magneticMetrics(new Registry(), () => ({ objects: 0, bytes: 0 }));
      const deps = { disk: nodeDisk, metrics, logger: { warn: () => {} } };
      const checks = await ObjectChecks.open({ ...deps, directory, clock: systemClock });
      return await ObjectFiles.open({ ...deps, objects, directory, bytesMax, checks });
    },
    async put(name, bytes) {
      const key = `tiles/1/${name}`;
      const body = Buffer.alloc(bytes, name);
      await objects.putIfAbsent(key, body);
      return { key, bytes, crc32: crc32(body) };
    },
  };
}

async function read(files: ObjectFiles, ...objects: readonly StoredFile[]): Promise<void> {
  const pin = files.pin(objects);
  try {
    await pin.fetch?.();
    for (const { key, bytes } of objects) {
      expect(await readFile(files.path(key))).toEqual(Buffer.alloc(bytes, key.slice(8)));
    }
  } finally {
    pin.release();
  }
}

describe('cached object files', () => {
  it('are fetched only once, even for concurrent readers', async () => {
    const { objects, open, put } = await newParts();
    const [a, b] = [await put('a', 10), await put('b', 10)];
    const files = await open();
    await Promise.all([read(files, a), read(files, a, b), read(files, b)]);
    expect(objects.fetched.toSorted()).toEqual([a.key, b.key]);
    expect(files.pin([a, b]).fetch).toBeUndefined();
  });

  it('are evicted in LRU order, but not while pinned', async () => {
    const { directory, open, put } = await newParts();
    const [a, b, c, d] = await Promise.all(['a', 'b', 'c', 'd'].map((name) => put(name, 400)));
    const files = await open(1000);
    const pin = files.pin([a!]);
    await pin.fetch?.();
    await read(files, b!);
    await read(files, c!);
    await files.settled();
    expect(await readdir(directory)).toEqual(['tiles-1-a', 'tiles-1-c']);
    pin.release();
    await read(files, d!);
    await files.settled();
    expect(await readdir(directory)).toEqual(['tiles-1-a', 'tiles-1-d']);
    await read(files, b!, c!);
    await files.settled();
    expect(await readdir(directory)).toEqual(['tiles-1-b', 'tiles-1-c']);
  });

  it('exceed the limit only while they are pinned, which fits() foretells', async () => {
    const { directory, open, put } = await newParts();
    const [a, b] = [await put('a', 600), await put('b', 1200)];
    const files = await open(1000);
    expect([[a, a], [b], [a, b]].map((some) => files.fits(some))).toEqual([true, false, false]);
    const pin = files.pin([a, b]);
    await pin.fetch?.();
    expect(await readdir(directory)).toEqual(['tiles-1-a', 'tiles-1-b']);
    expect([files.fits([a]), files.fits([await put('c', 1)])]).toEqual([true, false]);
    pin.release();
    await files.settled();
    expect(await readdir(directory)).toEqual([]);
  });

  it('are fetched again after a failure, which is reported to all waiters', async () => {
    const { objects, directory, open, put } = await newParts();
    const a = await put('a', 10);
    const files = await open();
    objects.onFetch = async (_key, path) => {
      await writeFile(path, 'half');
      throw new Error('the line is cut');
    };
    const reads = await Promise.allSettled([read(files, a), read(files, a)]);
    expect(reads.map((one) => one.status === 'rejected' && one.reason.message)).toEqual([
      'the line is cut',
      'the line is cut',
    ]);
    await files.settled();
    expect(await readdir(directory)).toEqual([]);
    objects.onFetch = async () => undefined;
    await read(files, a);
    expect(objects.fetched).toHaveLength(2);
  });

  it('are reported as missing if the object does not exist', async () => {
    const { objects, open, put } = await newParts();
    const a = await put('a', 10);
    await objects.delete(a.key);
    await expect(read(await open(), a)).rejects.toThrow('Stored rows are missing');
  });

  it('are fetched again if they arrive corrupted, and fail if that persists', async () => {
    const { objects, directory, open, put } = await newParts();
    const a = await put('a', 10);
    const files = await open();
    objects.onFetch = async (_key, path) => {
      if (objects.fetched.length > 1) return undefined;
      await writeFile(path, 'aaaaaaaaab');
      return true;
    };
    await read(files, a);
    expect(objects.fetched).toHaveLength(2);

    const b = await put('b', 10);
    objects.onFetch = async (_key, path) => writeFile(path, 'x').then(() => true);
    await expect(read(files, b)).rejects.toThrow('Stored rows are damaged');
    await files.settled();
    expect(await readdir(directory)).toEqual(['tiles-1-a']);
  });

  it('are reused from a previous process if they are intact', async () => {
    const { objects, directory, open, put } = await newParts();
    const [whole, torn, short] = [await put('a', 10), await put('b', 10), await put('c', 10)];
    await read(await open(), whole, torn, short);
    objects.fetched.length = 0;
    await writeFile(`${directory}/tiles-1-b`, 'bbbbbbbbb\0');
    await writeFile(`${directory}/tiles-1-c`, 'ccc');
    const files = await open();
    await read(files, whole, torn, short);
    expect(objects.fetched.toSorted()).toEqual([torn.key, short.key]);
  });

  it('from a previous process are removed if they exceed the size limit', async () => {
    const { directory, open, put } = await newParts();
    await read(await open(), await put('a', 400), await put('b', 400));
    const files = await open(500);
    await files.settled();
    expect(await readdir(directory)).toHaveLength(1);
  });

  it('are not fetched for readers that cancelled while queued', async () => {
    const { objects, open, put } = await newParts();
    const all = await Promise.all(Array.from({ length: 20 }, (_, at) => put(`${at}`, 10)));
    const files = await open();
    let letGo = (): void => {};
    const held = new Promise<void>((resolve) => {
      letGo = resolve;
    });
    objects.onFetch = () => held.then(() => undefined);
    const pin = files.pin(all);
    const fetched = pin.fetch?.();
    await new Promise((resolve) => setImmediate(resolve));
    pin.release();
    letGo();
    await fetched;
    expect(objects.fetched.length).toBeLessThan(all.length);
    objects.onFetch = async () => undefined;
    await read(files, ...all);
  });
});
