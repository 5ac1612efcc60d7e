/** How long objects live: drafts, puts, pins, retirement, orphans. */

import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { crc32 } from 'node:zlib';
import { Registry } from 'prom-client';
import { afterEach, describe, expect, it } from 'vitest';
import { pinOf } from '../../test/support/components/new-magnetic.ts';
import type { TableId } from '../base/brand.ts';
import { nodeDisk } from '../host/files/node-disk.ts';
import { systemRandom } from '../host/random.ts';
import { DirectoryObjects, InMemoryObjects, type RangedObjects } from '../substrate/objects/api.ts';
import { MagneticStore, magneticMetrics, type StoredFile } from './api.ts';

const TABLE = 5 as TableId;
const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup();
});

interface Parts {
  readonly store: MagneticStore;
  readonly objects: RangedObjects;
  readonly directory: string;
  readonly registry: Registry;
  readonly warnings: string[];
}

type Implementation = (directory: string) => Promise<RangedObjects>;

const implementations: Record<string, Implementation> = {
  'a folder': (directory) =>
    DirectoryObjects.open({
      directory: `${directory}/objects`,
      disk: nodeDisk,
      random: systemRandom,
    }),
  memory: async () => new InMemoryObjects(nodeDisk),
};

async function open(create: Implementation): Promise<Parts> {
  const directory = await mkdtemp(`${tmpdir()}/tessera-magnetic-`);
  cleanups.push(() => rm(directory, { recursive: true }));
  return openIn(directory, await create(directory));
}

async function openIn(directory: string, objects: RangedObjects): Promise<Parts> {
  await mkdir(`${directory}/magnetic`, { recursive: true });
  const registry = new Registry();
  const warnings: string[] = [];
  const store = await MagneticStore.open({
    objects,
    directory: `${directory}/magnetic`,
    fileBytesMax: 2 ** 30,
    disk: nodeDisk,
    random: systemRandom,
    metrics: magneticMetrics(registry, () => ({ objects: 3, bytes: 4 })),
    logger: { warn: (_fields: unknown, message?: string) => warnings.push(message ?? '') },
  });
  return { store, objects, directory, registry, warnings };
}

async function put({ store }: Pick<Parts, 'store'>, text: string): Promise<StoredFile> {
  const staged = store.newStagingPath();
  await writeFile(staged, text);
  return await store.put(TABLE, staged);
}

async function keysOf(objects: RangedObjects): Promise<string[]> {
  const keys: string[] = [];
  for await (const key of objects.list('')) keys.push(key);
  return keys;
}

describe.each(Object.entries(implementations))('a magnetic store in %s', (_name, create) => {
  it('turns staging files into objects, with their size and checksum', async () => {
    const parts = await open(create);
    const { store, objects, directory, registry } = parts;
    const body = 'x'.repeat(3_000_000);
    const staged = store.newStagingPath();
    await writeFile(staged, body);
    const stored = await store.put(TABLE, staged);
    expect(stored).toEqual({
      key: expect.stringMatching(/^tiles\/5\/[0-9a-f]{24}\.parquet$/),
      bytes: body.length,
      crc32: crc32(body),
    });
    expect(await readFile(store.path(stored.key), 'utf8')).toBe(body);
    expect(await keysOf(objects)).toEqual([stored.key]);
    expect(await readdir(`${directory}/magnetic/drafts`)).toEqual([]);
    const [readable] = [...store.engineDirs].filter((one) =>
      store.path('tiles/1/a').startsWith(one),
    );
    expect(readable).toBeDefined();
    expect(store.engineDirs.some((one) => staged.startsWith(one))).toBe(true);
    const metrics = await registry.metrics();
    expect(metrics).toContain('tessera_magnetic_objects_written_total 1');
    expect(metrics).toContain(`tessera_magnetic_written_bytes_total ${body.length}`);
    expect(metrics).toContain('tessera_magnetic_bytes 4');
  });

  it('discards staging files, whether or not they were written', async () => {
    const { store, directory } = await open(create);
    const staged = store.newStagingPath();
    await store.discard(staged);
    await writeFile(staged, 'x');
    await store.discard(staged);
    expect(await readdir(`${directory}/magnetic/drafts`)).toEqual([]);
  });

  it('deletes a retired object at once, or when its last pin is released', async () => {
    const parts = await open(create);
    const { store, objects, registry } = parts;
    const stored = await Promise.all(['a', 'b', 'c', 'd'].map((text) => put(parts, text)));
    const [free, once, twice, kept] = stored.map(({ key }) => key);
    const first = pinOf(store, stored.slice(1));
    const second = pinOf(store, stored.slice(2, 3));
    store.retire([free!, once!, twice!]);
    await store.settled();
    expect(await keysOf(objects)).toEqual([once, twice, kept].toSorted());
    expect(await readFile(store.path(once!), 'utf8')).toBe('b');
    await expect(readFile(store.path(free!))).rejects.toThrow('ENOENT');
    first.release();
    await store.settled();
    expect(await keysOf(objects)).toEqual([twice, kept].toSorted());
    second.release();
    await store.settled();
    expect(await keysOf(objects)).toEqual([kept]);
    const metrics = await registry.metrics();
    expect(metrics).toContain('tessera_magnetic_objects_retired_total 3');
    expect(metrics).toContain('tessera_magnetic_objects_deleted_total 3');
  });

  it('keeps a retired object readable while it is held, and rejects releasing twice', async () => {
    const parts = await open(create);
    const { store, objects } = parts;
    const stored = await put(parts, 'a');
    const { release, pin: pinHeld } = store.borrow([stored]);
    store.retire([stored.key]);
    const pin = pinHeld([stored]);
    await pin.fetch?.();
    expect(await readFile(store.path(stored.key), 'utf8')).toBe('a');
    pin.release();
    await store.settled();
    expect(await keysOf(objects)).toEqual([stored.key]);
    release();
    await store.settled();
    expect(await keysOf(objects)).toEqual([]);
    expect(release).toThrow('released once');
  });

  it('keeps what is retired during a snapshot, but does not wait for later snapshots', async () => {
    const parts = await open(create);
    const { store, objects } = parts;
    const [early, late] = [await put(parts, 'a'), await put(parts, 'b')];
    const first = store.snapshot({ state: [early, late] });
    store.retire([early.key]);
    const second = store.snapshot({ state: [late] });
    store.retire([late.key]);
    await store.settled();
    const pin = first.pin(first.state);
    await pin.fetch?.();
    expect(await readFile(store.path(early.key), 'utf8')).toBe('a');
    pin.release();
    first.release();
    await store.settled();
    expect(await keysOf(objects)).toEqual([late.key]);
    second.release();
    await store.settled();
    expect(await keysOf(objects)).toEqual([]);
  });

  it('gives no objects from a released snapshot, or from a hold on others', async () => {
    const parts = await open(create);
    const [kept, other] = [await put(parts, 'a'), await put(parts, 'b')];
    const snapshot = parts.store.snapshot({ state: [kept, other] });
    const held = snapshot.hold([kept]);
    snapshot.release();
    expect(() => snapshot.pin([kept])).toThrow('a hold that is in force');
    expect(() => held.pin([other])).toThrow('only objects that are held');
    parts.store.retire([kept.key, other.key]);
    await parts.store.settled();
    expect(await keysOf(parts.objects)).toEqual([kept.key]);
  });

  it('verifies an object again if its file has changed or verification is forced', async () => {
    const { store, warnings } = await open(create);
    const stored = await put({ store }, 'abc');
    expect(pinOf(store, [stored]).fetch).toBeUndefined();
    await pinOf(store, [stored], { forceVerify: true }).fetch?.();
    await writeFile(store.path(stored.key), 'abd');
    expect(store.isAvailableLocally(stored)).toBe(false);
    const fetched = pinOf(store, [stored]).fetch?.();
    // Copies are fetched again; an object that is a local file is lost.
    if (!store.path(stored.key).includes('/objects/')) return await fetched;
    await expect(fetched).rejects.toThrow('Stored rows are damaged');
    await writeFile(store.path(stored.key), 'abc');
    await pinOf(store, [stored]).fetch?.();
    expect(warnings).toHaveLength(2);
  });

  it('reports a failed deletion and continues', async () => {
    const parts = await open(create);
    const { key } = await put(parts, 'a');
    parts.objects.delete = () => Promise.reject(new Error('no'));
    parts.store.retire([key]);
    await parts.store.settled();
    expect(parts.warnings).toEqual(['an object of the magnetic store was not deleted']);
    expect(await parts.registry.metrics()).toContain('tessera_magnetic_deletions_failed_total 1');
  });
});

describe('magnetic store startup', () => {
  it('removes staging files and orphans, but no live, recent or foreign files', async () => {
    const before = await open(implementations['a folder']!);
    const { key: live } = await put(before, 'live');
    const { key: orphan } = await put(before, 'orphan');
    await before.objects.putIfAbsent('metadata/x', new Uint8Array(1));
    await writeFile(before.store.newStagingPath(), 'unfinished');

    const after = await openIn(before.directory, before.objects);
    expect(await readdir(`${after.directory}/magnetic/drafts`)).toEqual([]);
    const { key: fresh } = await put(after, 'fresh');
    const found = await after.store.collectGarbage({
      live: async () => ({ keys: new Set([live, 'tiles/5/lost']) }),
    });
    expect(found).toEqual({ orphans: 1, lost: ['tiles/5/lost'] });
    expect(await keysOf(after.objects)).toEqual(['metadata/x', ...[live, fresh].toSorted()]);
    expect(await keysOf(after.objects)).not.toContain(orphan);
  });
});
