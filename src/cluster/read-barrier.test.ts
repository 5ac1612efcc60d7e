/** Tests what a query waits for before it reads rows. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { InProcessBus } from '../../test/support/components/in-process-bus.ts';
import {
  batchOf,
  columnTypes,
  SHARD,
  seriesNamed,
  TABLE,
  TILE,
} from '../../test/support/models/memory-model.ts';
import type { ShardId } from '../base/brand.ts';
import type { Catalog } from '../catalog/api.ts';
import { systemClock } from '../host/clock.ts';
import { systemTimers } from '../host/timers.ts';
import { createMemoryStore } from '../memory/api.ts';
import { InMemoryLogs } from '../substrate/wal/api.ts';
import { CatalogBarrier } from './catalog-barrier.ts';
import { Members } from './members.ts';
import { ReadBarrier } from './read-barrier.ts';

const stateWith = (tile: number) => ({
  shards: 1,
  owners: new Map([[SHARD, 'owner']]),
  next: { tile },
});

it('does not wait for a copy that lags, because other members have the rows', async () => {
  const bus = new InProcessBus(systemTimers);
  const catalog = { state: stateWith(1), catchUp: async () => {} } as unknown as Catalog;
  const [owner, copy] = ['owner', 'copy'].map((self) => {
    const memory = createMemoryStore({ memoryLimitBytes: 2 ** 26 });
    memory.openGeneration(TILE, TABLE, SHARD);
    const barrier = new ReadBarrier({
      self,
      bus,
      memory,
      catalog,
      clock: systemClock,
      timers: systemTimers,
      isHeld: () => true,
      untilCurrent: () => undefined,
      isOurs: async () => self === 'owner',
    });
    return { memory, barrier };
  });
  await owner!.memory.own(SHARD, await new InMemoryLogs().open('shard-0', { writer: 'owner' }));
  const rows = [{ series: seriesNamed('a'), time: 1n, version: 1n, cells: new Map([[4, 1]]) }];
  await owner!.memory.write(TILE, batchOf(owner!.memory, rows), columnTypes);
  expect(await copy!.barrier.passAll()).toEqual(new Map([[SHARD, 1]]));
  expect(copy!.memory.applied(SHARD)).toBe(0);
  for (const { barrier } of [owner!, copy!]) barrier.stop();
});

it('knows all generations that the owner knows, before it asks others for their rows', async () => {
  const bus = new InProcessBus(systemTimers);
  const lagging = {
    state: stateWith(1),
    async catchUp() {
      this.state = stateWith(2);
    },
  };
  const memory = createMemoryStore({ memoryLimitBytes: 2 ** 26 });
  await memory.own(SHARD, await new InMemoryLogs().open('shard-0', { writer: 'owner' }));
  const catalogs = { owner: { state: stateWith(2) }, other: lagging };
  const barriers = Object.entries(catalogs).map(([self, catalog]) => {
    return new ReadBarrier({
      self,
      bus,
      memory,
      clock: systemClock,
      timers: systemTimers,
      isHeld: () => self === 'owner',
      isOurs: async () => true,
      catalog: catalog as unknown as Catalog,
      untilCurrent: () => undefined,
    });
  });
  await barriers[1]!.pass();
  expect(lagging.state.next.tile).toBe(2);
  for (const barrier of barriers) barrier.stop();
});

it('lets a member that was silent read what others have recorded meanwhile', async () => {
  const bus = new InProcessBus(systemTimers);
  const state = stateWith(1);
  let recorded = 0;
  let known = 0;
  const catalog = {
    state,
    async catchUp() {
      known = recorded;
    },
  } as unknown as Catalog;
  const deps = { bus, catalog, clock: systemClock, timers: systemTimers };
  const members = ['owner', 'silent'].map((name) => {
    const self = { name, zone: name, url: '' };
    return new Members({ ...deps, self, owned: () => new Map(), held: () => [] });
  });
  const catalogBarrier = new CatalogBarrier({ ...deps, members: members[1]! });
  const memory = createMemoryStore({ memoryLimitBytes: 2 ** 26 });
  await memory.own(SHARD, await new InMemoryLogs().open('shard-0', { writer: 'silent' }));
  const barrier = new ReadBarrier({
    ...deps,
    self: 'owner',
    memory,
    isHeld: () => true,
    isOurs: async () => true,
    untilCurrent: () => catalogBarrier.untilCurrent(),
  });
  recorded = 1;
  await barrier.pass();
  expect(known).toBe(1);
  for (const each of [barrier, catalogBarrier, ...members]) each.stop();
});

it('catches up after a silence without waiting for a query', async () => {
  const bus = new InProcessBus(systemTimers);
  const catalog = { catchUp: async () => {} } as unknown as Catalog;
  const deps = { bus, catalog, clock: systemClock, timers: systemTimers };
  const members = ['silent', 'other'].map((name) => {
    const self = { name, zone: name, url: '' };
    return new Members({ ...deps, self, owned: () => new Map(), held: () => [] });
  });
  members[1]!.health = { ...members[1]!.health, hears: ['silent'] };
  const barrier = new CatalogBarrier({ ...deps, members: members[0]! });
  const catchUp = vi.spyOn(catalog, 'catchUp');
  await vi.waitFor(() => expect(catchUp).toHaveBeenCalled(), { timeout: 10_000 });
  for (const each of [barrier, ...members]) each.stop();
});

const ADDED = 1 as ShardId;

/** Returns the barriers of the owners of the first and of an added shard, and of a third member. */
async function withAddedShard(knowing: readonly string[], addedOwner: string | undefined) {
  const bus = new InProcessBus(systemTimers);
  const before = { ...stateWith(1), earlierShards: [] };
  const owners = new Map(before.owners);
  if (addedOwner !== undefined) owners.set(ADDED, addedOwner);
  const after = { ...before, owners, shards: 2, earlierShards: [{ belowTile: 1, shards: 1 }] };
  const barrierOf = async (self: string, owned?: ShardId) => {
    const catalog = {
      state: knowing.includes(self) ? after : before,
      async catchUp() {
        this.state = after;
      },
    };
    const memory = createMemoryStore({ memoryLimitBytes: 2 ** 26 });
    const log = await new InMemoryLogs().open('shard', { writer: self });
    if (owned !== undefined) await memory.own(owned, log);
    const barrier = new ReadBarrier({
      self,
      bus,
      memory,
      clock: systemClock,
      timers: systemTimers,
      isHeld: () => true,
      isOurs: async () => true,
      catalog: catalog as unknown as Catalog,
      untilCurrent: () => undefined,
    });
    onTestFinished(() => barrier.stop());
    return { barrier, catalog };
  };
  return await Promise.all([
    barrierOf('owner', SHARD),
    barrierOf('second', ADDED),
    barrierOf('third'),
  ]);
}

it('waits for an added shard that only other members have heard of', async () => {
  const [, , third] = await withAddedShard(['owner', 'second'], 'second');
  expect([...(await third.barrier.passAll()).keys()]).toEqual([SHARD, ADDED]);
});

it('lets a query begin without a shard whose owner does not answer', async () => {
  const [, second, third] = await withAddedShard(['owner', 'second'], 'second');
  second.barrier.stop();
  const { due, complete } = await third.barrier.pass();
  await complete!(() => [SHARD]);
  expect([...due.keys()]).toEqual([SHARD]);
});

it('gives an added shard no owner until the owner of the first shard knows of it', async () => {
  const [first, second] = await withAddedShard(['second'], undefined);
  expect(await second.barrier.isAnnounced(ADDED)).toBe(false);
  await first.catalog.catchUp();
  expect(await second.barrier.isAnnounced(ADDED)).toBe(true);
});
