/** Objects that no tile has any more: how long they stay, over several processes. */

import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { Registry } from 'prom-client';
import { afterEach, describe, expect, it } from 'vitest';
import { pinOf } from '../../../test/support/components/new-magnetic.ts';
import { newObject } from '../../../test/support/models/tile-history.ts';
import type { TableId } from '../../base/brand.ts';
import { SPARE_OBJECT_KEPT_MS, UNIQUE_OBJECT_KEPT_MS } from '../../base/limits/store.ts';
import { ManualClock } from '../../host/clock.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { systemRandom } from '../../host/random.ts';
import { systemTimers } from '../../host/timers.ts';
import {
  DirectoryObjects,
  InMemoryObjects,
  type RangedObjects,
} from '../../substrate/objects/api.ts';
import { type NamedFile, tileObjectToJson } from '../../tiles/api.ts';
import { MagneticStore, magneticMetrics, type ObjectReferences, type StoredFile } from '../api.ts';
import type { FoundObjects } from './reconcile-objects.ts';

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup();
});

/**
 * A disk with objects, the keys that tiles have, and a clock. Processes use them one after the
 * other.
 */
class World {
  readonly clock = new ManualClock(Date.parse('2026-12-20T10:00:00Z'));
  readonly live = new Set<string>();
  manifests: readonly NamedFile[] = [];
  readonly directory: string;
  readonly objects: RangedObjects;
  #timers: (() => void)[] = [];
  #stores = 0;

  constructor(directory: string, objects: RangedObjects) {
    this.directory = directory;
    this.objects = objects;
  }

  /** `meanwhile` runs when the metadata have been read for the first time. */
  async start(
    guards: Omit<ObjectReferences, 'live'> = {},
    meanwhile?: (store: MagneticStore) => Promise<void>,
  ): Promise<FoundObjects & { readonly store: MagneticStore }> {
    this.#stores += 1;
    const directory = `${this.directory}/magnetic-${this.#stores}`;
    await mkdir(directory);
    const after = (_: number, callback: () => void) => {
      this.#timers.push(callback);
      return () => {};
    };
    const store = await MagneticStore.open({
      objects: this.objects,
      directory,
      fileBytesMax: 2 ** 30,
      disk: nodeDisk,
      random: systemRandom,
      metrics: magneticMetrics(new Registry(), () => ({ objects: 0, bytes: 0 })),
      logger: { warn: () => {} },
      timers: { ...systemTimers, after },
      clock: this.clock,
    });
    const waiting = meanwhile ? [meanwhile] : [];
    const live = async () => {
      const state = { keys: new Set(this.live), manifests: this.manifests };
      await waiting.pop()?.(store);
      return state;
    };
    return { store, ...(await store.collectGarbage({ ...guards, live })) };
  }

  /** Ends the processes that were started before. */
  end(): void {
    this.#timers = [];
  }

  /** Lets time pass, then returns the objects that exist, wherever they are. */
  async after(ms: number, store: MagneticStore): Promise<string[]> {
    this.clock.advance(ms);
    for (const callback of this.#timers.splice(0)) callback();
    await store.settled();
    const keys = (await this.keys('')).filter((key) => key.endsWith('.parquet'));
    return keys.map((key) => key.replace('set-aside/', ''));
  }

  async keys(prefix: string): Promise<string[]> {
    const keys: string[] = [];
    for await (const key of this.objects.list(prefix)) keys.push(key);
    return keys;
  }

  async put(store: MagneticStore): Promise<StoredFile> {
    const staged = store.newStagingPath();
    await writeFile(staged, 'rows');
    const stored = await store.put(5 as TableId, staged);
    this.live.add(stored.key);
    return stored;
  }

  /** Replaces the live objects by a manifest that has them. */
  async offload(store: MagneticStore, files: readonly StoredFile[]): Promise<NamedFile> {
    const objects = files.map(({ key }) => tileObjectToJson(newObject(key, 0n, 0n)));
    const nodes = [[1, [], null, ...objects] as const];
    const manifest = await store.putManifest(5 as TableId, { v: 1, numbers: [], texts: [], nodes });
    for (const { key } of files) this.live.delete(key);
    this.live.add(manifest.key);
    this.manifests = [...this.manifests, manifest];
    return manifest;
  }
}

const kinds: Record<string, (directory: string) => Promise<RangedObjects>> = {
  'a folder': (directory) =>
    DirectoryObjects.open({
      directory: `${directory}/objects`,
      disk: nodeDisk,
      random: systemRandom,
    }),
  'a bucket': async () => new InMemoryObjects(nodeDisk),
};

describe.each(Object.entries(kinds))('objects of %s that no tile has', (_, create) => {
  async function newWorld(): Promise<World> {
    const directory = await mkdtemp(`${tmpdir()}/tessera-aside-`);
    cleanups.push(() => rm(directory, { recursive: true }));
    return new World(directory, await create(directory));
  }

  describe('do not include those in manifests', () => {
    async function offloaded() {
      const world = await newWorld();
      const { store } = await world.start();
      const object = await world.put(store);
      return { world, store, object, manifest: await world.offload(store, [object]) };
    }

    it('at a start, or in an erasure', async () => {
      const { world, object } = await offloaded();
      world.end();
      const { store, orphans, lost } = await world.start();
      expect({ orphans, lost }).toEqual({ orphans: 0, lost: [] });
      expect(await (await store.beginErasure(5 as TableId))()).toBe(true);
      expect(await world.after(UNIQUE_OBJECT_KEPT_MS, store)).toEqual([object.key]);
    });

    it('when an apparent orphan has been committed and offloaded since', async () => {
      const world = await newWorld();
      const object = await world.put((await world.start()).store);
      world.live.clear();
      world.end();
      const { store, orphans } = await world.start();
      expect(orphans).toBe(1);
      await world.offload(store, [object]);
      expect(await world.after(UNIQUE_OBJECT_KEPT_MS, store)).toEqual([object.key]);
    });

    it('when the manifest is unreadable', async () => {
      const { world, object, manifest } = await offloaded();
      await world.objects.delete(manifest.key);
      world.end();
      const { store, orphans, lost } = await world.start();
      expect({ orphans, lost }).toEqual({ orphans: 0, lost: [manifest.key] });
      await expect(store.beginErasure(5 as TableId)).rejects.toThrow('is missing');
      expect(await world.after(UNIQUE_OBJECT_KEPT_MS, store)).toEqual([object.key]);
    });

    it.each([true, false])(
      'unless their table is gone (%s), also after a restart',
      async (isGone) => {
        const { world, store, object, manifest } = await offloaded();
        world.live.clear();
        world.manifests = [];
        store.retire([manifest.key], 'dropped');
        await store.settled();
        world.end();
        const next = await world.start({ isTableGone: () => isGone });
        expect(next.orphans).toBe(0);
        const pin = pinOf(next.store, [object]);
        expect(await world.after(SPARE_OBJECT_KEPT_MS, next.store)).toEqual([object.key]);
        pin.release();
        await world.after(1, next.store);
        expect(await world.keys('')).toEqual(isGone ? [] : [object.key]);
      },
    );
  });

  it('may come and go while a start is still comparing the store with the metadata', async () => {
    const world = await newWorld();
    const replaced = await world.put((await world.start()).store);
    world.end();
    let added: StoredFile | undefined;
    const { store, orphans, lost } = await world.start({}, async (running) => {
      added = await world.put(running);
      world.live.delete(replaced.key);
      running.retire([replaced.key]);
      await running.settled();
    });
    expect({ orphans, lost }).toEqual({ orphans: 0, lost: [] });
    expect(await world.after(UNIQUE_OBJECT_KEPT_MS, store)).toEqual([added?.key]);
  });

  it('stay for a day when their rows are elsewhere, and for a week when they are not', async () => {
    const world = await newWorld();
    const { store } = await world.start();
    const [replaced, expired] = [await world.put(store), await world.put(store)];
    world.live.clear();
    store.retire([replaced.key], 'replaced');
    store.retire([expired.key], 'expired');
    expect(await world.after(SPARE_OBJECT_KEPT_MS - 1, store)).toHaveLength(2);
    expect(await world.after(1, store)).toEqual([expired.key]);
    expect(await world.after(UNIQUE_OBJECT_KEPT_MS - SPARE_OBJECT_KEPT_MS - 1, store)).toHaveLength(
      1,
    );
    expect(await world.after(1, store)).toEqual([]);
    expect(await world.keys('')).toEqual([]);
  });

  it('stay for a day as well if the clock is believed meanwhile', async () => {
    const world = await newWorld();
    const { store } = await world.start();
    const { key } = await world.put(store);
    world.live.clear();
    Object.assign(world.clock, { skewMs: () => SPARE_OBJECT_KEPT_MS });
    store.retire([key], 'replaced');
    expect(await world.after(2 * SPARE_OBJECT_KEPT_MS - 1, store)).toEqual([key]);
    expect(await world.after(1, store)).toEqual([]);
  });

  it('are not as old as others that are recorded with them', async () => {
    const world = await newWorld();
    const { store } = await world.start();
    const [early, late] = [await world.put(store), await world.put(store)];
    world.live.clear();
    store.retire([early.key], 'replaced');
    world.clock.advance(SPARE_OBJECT_KEPT_MS / 2);
    store.retire([late.key], 'replaced');
    await store.settled();
    world.end();
    const next = await world.start();
    expect(await world.after(SPARE_OBJECT_KEPT_MS - 1, next.store)).toContain(late.key);
  });

  it('are counted from the day on which they were retired, by later processes too', async () => {
    const world = await newWorld();
    const { store } = await world.start();
    const { key } = await world.put(store);
    world.live.clear();
    store.retire([key], 'expired');
    await store.settled();
    world.end();
    world.clock.advance(UNIQUE_OBJECT_KEPT_MS - 1000);
    const next = await world.start();
    expect(next.orphans).toBe(0);
    expect(await world.after(999, next.store)).toEqual([key]);
    expect(await world.after(1, next.store)).toEqual([]);
  });

  it('are found by the next start when nobody has set them aside', async () => {
    const world = await newWorld();
    const before = await world.start();
    const { key } = await world.put(before.store);
    world.live.clear();
    world.end();
    const { store, orphans } = await world.start();
    expect(orphans).toBe(1);
    expect(await world.after(UNIQUE_OBJECT_KEPT_MS - 1, store)).toEqual([key]);
    expect(await world.after(1, store)).toEqual([]);
  });

  it('are brought back when a tile has them again, as after metadata was restored', async () => {
    const world = await newWorld();
    const before = await world.start();
    const { key } = await world.put(before.store);
    world.live.clear();
    before.store.retire([key], 'replaced');
    await before.store.settled();
    world.end();
    world.live.add(key).add('tiles/5/lost.parquet');
    const { store, lost } = await world.start();
    expect(lost).toEqual(['tiles/5/lost.parquet']);
    expect(await world.keys('tiles/')).toEqual([key]);
    expect(await world.after(UNIQUE_OBJECT_KEPT_MS, store)).toEqual([key]);
    expect(await world.keys('tiles/')).toEqual([key]);
  });

  it('stay until the backup has caught up with their removal', async () => {
    const world = await newWorld();
    let isBackedUp = false;
    const { store } = await world.start({ watchBackup: () => () => isBackedUp });
    const { key } = await world.put(store);
    world.live.clear();
    store.retire([key], 'replaced');
    expect(await world.after(UNIQUE_OBJECT_KEPT_MS, store)).toEqual([key]);
    isBackedUp = true;
    expect(await world.after(1, store)).toEqual([]);
  });

  describe('and that another process has uploaded', () => {
    async function beginErasure(fenceCommits: (world: World, key: string) => boolean) {
      const world = await newWorld();
      const uploader = await world.start();
      const { store } = await world.start({ fenceCommits: async () => fenceCommits(world, key) });
      const { key } = await world.put(uploader.store);
      world.live.clear();
      const areGone = await (await store.beginErasure(5 as TableId))();
      return { areGone, left: (await world.keys('tiles/')).length };
    }

    it('are erased once its commit can no longer succeed', async () => {
      expect(await beginErasure(() => true)).toEqual({ areGone: true, left: 0 });
    });

    it('stay as long as its commit cannot be fenced', async () => {
      expect(await beginErasure(() => false)).toEqual({ areGone: false, left: 1 });
    });

    it('stay if its commit comes before the fence', async () => {
      const commit = (world: World, key: string) => world.live.add(key).has(key);
      expect(await beginErasure(commit)).toEqual({ areGone: true, left: 1 });
    });
  });

  it('are set aside again when the record of them is damaged', async () => {
    const world = await newWorld();
    await world.objects.putIfAbsent('set-aside/x.json', new TextEncoder().encode('{"v":1,"sin'));
    const before = await world.start();
    const { key } = await world.put(before.store);
    world.live.clear();
    world.end();
    const { store, orphans } = await world.start();
    expect(orphans).toBe(1);
    expect(await world.after(1, store)).toEqual([key]);
  });
});
