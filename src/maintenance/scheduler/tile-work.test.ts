import { describe, expect, it } from 'vitest';
import { START_MS } from '../../../test/support/components/new-catalog.ts';
import { type IngestWorld, newIngest } from '../../../test/support/components/new-ingest.ts';
import { newMagnetic } from '../../../test/support/components/new-magnetic.ts';
import { HandLog } from '../../../test/support/models/memory-model.ts';
import { assertDefined } from '../../base/assert.ts';
import type { ShardId } from '../../base/brand.ts';
import type { RejectedReports } from '../../magnetic/api.ts';
import {
  createMemoryStore,
  followCatalog,
  type MemoryStore,
  openGenerations,
} from '../../memory/api.ts';
import { InMemoryLogs } from '../../substrate/wal/api.ts';
import { tileSettings } from '../policy/tile-settings.ts';
import type { Sealer } from '../seal/sealer.ts';
import { TileScheduler } from './tile-scheduler.ts';
import { JoinAbandoned, TileWork, type TileWorkOptions } from './tile-work.ts';

const SHARD = 0 as ShardId;

async function partsOf(world: IngestWorld): Promise<TileWorkOptions> {
  const { catalog, ingest, memory } = world;
  return {
    catalog,
    ingest,
    memory,
    magnetic: await newMagnetic(),
    sealer: {
      seal: () => Promise.reject(new Error('nothing is sealed here')),
      stop: async () => {},
    },
    reports: { write: async () => {} } as unknown as RejectedReports,
    settings: tileSettings({ hotRowsMax: 1000, shards: 1 }),
    metrics: undefined,
    clock: world.clock,
    timers: { after: () => () => {} },
    reached: () => {},
  };
}

async function newWork(world: IngestWorld): Promise<TileWork> {
  return new TileWork(await partsOf(world));
}

const record = (second: number, value: number, version = 1) => ({
  Dimensions: [{ Name: 'host', Value: 'a' }],
  MeasureName: 'cpu',
  MeasureValue: String(value),
  Time: String(START_MS - 60_000 + second * 1000),
  Version: version,
});

/** Lets the log make everything durable until all of it has an answer. */
async function settled<T>(log: HandLog, answers: Promise<T>): Promise<T> {
  let isOver = false;
  const over = answers.finally(() => {
    isOver = true;
  });
  while (!isOver) {
    await log.settleAll();
    await new Promise(setImmediate);
  }
  return over;
}

describe('a cut', () => {
  it('has no row above it, also of writes that waited for their turn', async () => {
    const log = new HandLog();
    const world = await newIngest({ log });
    const { catalog, memory } = world;
    const work = await newWork(world);
    const tiles = () => catalog.state.tiles.within(world.table().id);
    const first = assertDefined(tiles()[0], 'a tile');

    const inFlight = world.write([record(5, 1)]);
    await new Promise(setImmediate);
    // The first record can only be judged when the row under way is there; the second one is the
    // newest row of all.
    const waiting = world.write([record(5, 2, 2), record(50, 3)]);
    await new Promise(setImmediate);
    const cut = work.run(first.id, { kind: 'cut', parts: 1 });
    const answers = await settled(log, Promise.all([inFlight, waiting, cut]));
    expect(answers.slice(0, 2)).toEqual([
      { RecordsIngested: { Total: 1, MemoryStore: 1, MagneticStore: 0 } },
      { RecordsIngested: { Total: 2, MemoryStore: 2, MagneticStore: 0 } },
    ]);

    const [low, high] = tiles();
    expect(low?.id).toBe(first.id);
    const at = BigInt(START_MS - 60_000 + 5_000) * 1_000_000n + 1n;
    expect(low?.rectangle.timeHi).toBe(at);
    const newest = (tile: typeof low) =>
      memory.extentOf(assertDefined(tile?.active, 'active'))?.newest;
    expect(newest(low)).toBe(at - 1n);
    expect(newest(high)).toBe(at - 1n + 45_000_000_000n);
    expect(world.rows()).toHaveLength(2);
  });

  it('is left out where there is no row, and below a tile that has rows up to its end', async () => {
    const world = await newIngest();
    const work = await newWork(world);
    const tiles = () => world.catalog.state.tiles.within(world.table().id);
    const { id } = assertDefined(tiles()[0], 'a tile');
    await work.run(id, { kind: 'cut', parts: 1 });
    expect(tiles()).toHaveLength(1);
    await world.write([record(1, 1)]);
    await work.run(id, { kind: 'cut', parts: 1 });
    expect(tiles()).toHaveLength(2);
    await work.run(id, { kind: 'cut', parts: 1 });
    expect(tiles()).toHaveLength(2);
  });
});

describe('a seal', () => {
  it('waits for the writes to a generation that another member freezes meanwhile', async () => {
    const log = new HandLog();
    const world = await newIngest({ log });
    const { catalog, memory } = world;
    const { id } = assertDefined(catalog.state.tiles.within(world.table().id)[0], 'a tile');
    await settled(log, world.write([record(1, 1)]));
    const parts = await partsOf(world);
    const sealedRows: number[] = [];
    let inFlight: Promise<unknown> | undefined;
    const watched: Partial<MemoryStore> = {
      extentOf: (generation) => memory.extentOf(generation),
      snapshot(generation, request) {
        const taken = memory.snapshot(generation, request);
        sealedRows.push(taken.statistics.rows);
        return taken;
      },
      usageOf: (generation) => memory.usageOf(generation),
      snapshotsOfReplaced: (...args) => memory.snapshotsOfReplaced(...args),
      // While the first generation is drained, a write opens the next one, which is frozen too.
      async freeze(generation) {
        await memory.freeze(generation);
        if (inFlight !== undefined) return;
        inFlight = world.write([record(2, 2)]);
        for (let turn = 0; turn < 10; turn++) await new Promise(setImmediate);
        await catalog.commit(() => ({ kind: 'generation-frozen', tile: id }));
      },
    };

    const work = new TileWork({ ...parts, memory: watched as MemoryStore });
    const sealing = work.seal(id).catch((error: Error) => error.message);
    for (let turn = 0; turn < 50; turn++) await new Promise(setImmediate);
    expect(await settled(log, sealing)).toBe('nothing is sealed here');
    await inFlight;
    expect(sealedRows).toEqual([1, 1]);
  });
});

describe('a replay of more rows than fit in memory', () => {
  it('seals the frozen generation of a tile whose active one is deferred', async () => {
    const log = await new InMemoryLogs().open('shard-0', { writer: 'test' });
    const world = await newIngest({ log });
    const { catalog, clock } = world;
    const { id } = assertDefined(catalog.state.tiles.within(world.table().id)[0], 'a tile');
    await world.write([record(1, 1), record(2, 2)]);
    await catalog.commit(() => ({ kind: 'generation-frozen', tile: id }));
    await world.write([record(3, 3)]);

    const memory = createMemoryStore({ memoryLimitBytes: 1 });
    openGenerations(memory, catalog);
    followCatalog(memory, catalog);
    const sealedRows: number[][] = [];
    const errors: unknown[] = [];
    const seal: Sealer['seal'] = async ({ generations }) => {
      sealedRows.push(generations.map(({ statistics }) => statistics.rows));
      return { written: [], displaced: [], replaced: [], replacingLoads: [], rejected: [] };
    };
    const scheduler = new TileScheduler({
      ...(await partsOf(world)),
      memory,
      sealer: { seal, stop: async () => {} },
      clock,
      timers: { after: () => () => {}, every: () => () => {}, sleep: async () => {} },
      logger: { info: () => {}, warn: () => {}, error: (what: unknown) => void errors.push(what) },
    });
    await memory.own(SHARD, log, { makeSpace: () => scheduler.makeSpace() });
    expect(errors).toEqual([]);
    expect(sealedRows).toEqual([[2]]);
    expect(memory.usage().rows).toBe(1);
  });
});

describe('a tile of another process', () => {
  it('is left alone until it is ours', async () => {
    const world = await newIngest();
    const tiles = () => world.catalog.state.tiles.within(world.table().id);
    await world.write(Array.from({ length: 50 }, (_, at) => record(at, at)));
    let isOwned = false;
    const scheduler = new TileScheduler({
      ...(await partsOf(world)),
      settings: tileSettings({ hotRowsMax: 20, shards: 1 }),
      isOwned: () => isOwned,
      clock: world.clock,
      timers: { after: () => () => {}, every: () => () => {}, sleep: async () => {} },
      logger: { info: () => {}, warn: () => {}, error: () => {} },
    });
    scheduler.start();
    await scheduler.settle();
    expect(tiles()).toHaveLength(1);
    isOwned = true;
    await scheduler.settle();
    expect(tiles().length).toBeGreaterThan(1);
    await scheduler.stop();
  });

  it('is not changed by a work that began when it was ours', async () => {
    const world = await newIngest();
    const tiles = () => world.catalog.state.tiles.within(world.table().id);
    await world.write([record(1, 1)]);
    const work = new TileWork({ ...(await partsOf(world)), isOwned: () => false });
    const { id, active } = assertDefined(tiles()[0], 'a tile');
    await work.run(id, { kind: 'cut', parts: 1 });
    await work.run(id, { kind: 'expire' });
    expect(tiles()).toMatchObject([{ id, active, frozen: [] }]);
  });
});

describe('a tile that joins a window', () => {
  /** The seal of the row that arrives during the first seal calls `whileHeld`. */
  async function join(
    whileHeld: (write: () => Promise<unknown>, expire: () => void) => Promise<void>,
  ) {
    const world = await newIngest();
    const tiles = () => world.catalog.state.tiles.within(world.table().id);
    let [seals, expire] = [0, () => {}];
    const seal = async () => {
      if (seals++ === 0) await world.write([record(21, 1)]);
      else await whileHeld(() => world.write([record(22, 1)]), expire);
      return { written: [], displaced: [], replaced: [], replacingLoads: [], rejected: [] };
    };
    const after = (_: number, callback: () => void) => {
      expire = callback;
      return () => {};
    };
    const sealer = { seal, stop: async () => {} };
    const work = new TileWork({ ...(await partsOf(world)), sealer, timers: { after } });
    await world.write([record(1, 1)]);
    await work.run(tiles()[0]!.id, { kind: 'cut', parts: 1 });
    await world.write([record(20, 1)]);
    const [low, high] = tiles();
    return { tiles, low: low!, joined: work.run(high!.id, { kind: 'join', below: low!.id }) };
  }

  it('keeps writes waiting until they can go to a new generation of the window', async () => {
    let waiting: Promise<unknown> | undefined;
    const { tiles, low, joined } = await join(async (write) => {
      waiting = write();
      await new Promise(setImmediate);
    });
    await joined;
    await waiting;
    expect(tiles()).toMatchObject([
      { id: low.id, frozen: [low.active], active: expect.any(Number) },
    ]);
  });

  it('lets them through if its seal takes too long', async () => {
    const { tiles, joined } = await join(async (write, expire) => {
      expire();
      await write();
    });
    await expect(joined).rejects.toThrow(JoinAbandoned);
    expect(tiles()).toHaveLength(2);
  });
});

describe.each(['before', 'after'])(
  'a shard that is lost %s a seal begins, and taken again',
  (when) => {
    it('keeps its rows, as another owner may have added some that the seal has not read', async () => {
      const log = await new InMemoryLogs().open('shard-0', { writer: 'test' });
      const world = await newIngest({ log });
      const { catalog, memory } = world;
      await world.write([record(1, 1)]);
      const { id } = assertDefined(catalog.state.tiles.within(world.table().id)[0], 'a tile');
      await catalog.commit(() => ({ kind: 'generation-frozen', tile: id }));
      if (when === 'before') await memory.disown(SHARD);
      const seal = async () => {
        await catalog.ownShard(SHARD, 'test');
        await memory.own(SHARD, log);
        return { written: [], displaced: [], replaced: [], replacingLoads: [], rejected: [] };
      };
      const work = new TileWork({
        ...(await partsOf(world)),
        sealer: { seal, stop: async () => {} },
        isOwned: () => memory.isOwned(SHARD),
      });
      await work.seal(id);
      expect(catalog.state.tiles.tile(id)?.frozen).toHaveLength(1);
    });
  },
);
