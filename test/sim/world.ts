/**
 * All components of a server between its network and its disk, in this process: catalog, ingest,
 * memory store, magnetic store, maintenance scheduler, and DuckDB for queries and seals.
 *
 * A world can be stopped or killed. Its environment outlives it: logs, objects in a temporary
 * directory, the clock and the engines.
 */

import { assertDefined } from '../../src/base/assert.ts';
import type { ShardId } from '../../src/base/brand.ts';
import { BulkLoads, type BulkLoadsOptions } from '../../src/bulk/api.ts';
import type { Catalog } from '../../src/catalog/api.ts';
import { catalogModel, createCatalog, storedObjects } from '../../src/catalog/api.ts';
import { type Engine, openEngine, readRows } from '../../src/engine/api.ts';
import { ManualClock } from '../../src/host/clock.ts';
import type { Disk } from '../../src/host/files/disk.ts';
import { nodeDisk } from '../../src/host/files/node-disk.ts';
import { newTemporaryDirectory, removeDirectory } from '../../src/host/files/scratch-directory.ts';
import type { MemoryBudget } from '../../src/host/memory/memory-budget.ts';
import { createRegistry } from '../../src/host/metrics/metrics.ts';
import { type Random, systemRandom } from '../../src/host/random.ts';
import { Ingest } from '../../src/ingest/api.ts';
import {
  MagneticStore,
  magneticMetrics,
  objectReports,
  RejectedReports,
} from '../../src/magnetic/api.ts';
import { type CrashPoint, TileScheduler, type TileSettings } from '../../src/maintenance/api.ts';
import { TileWork } from '../../src/maintenance/scheduler/tile-work.ts';
import {
  createMemoryStore,
  followCatalog,
  type MemoryStore,
  openGenerations,
} from '../../src/memory/api.ts';
import type { ResultRow } from '../../src/query/execute/api.ts';
import { registerFunctions } from '../../src/query/functions/register-functions.ts';
import { EarlierRows, LastValueCache, ObjectCache, Overlaps } from '../../src/scan/api.ts';
import { decodeObject } from '../../src/scan/read/decode-object.ts';
import { addSlabConsumers } from '../../src/server/memory-budget.ts';
import { guardOwnLog, openMetadata } from '../../src/substrate/metadata/api.ts';
import { DirectoryObjects } from '../../src/substrate/objects/api.ts';
import type { Log } from '../../src/substrate/wal/api.ts';
import type { Transactions } from '../../src/transactions/api.ts';
import { InProcessWorkers } from '../support/components/in-process-workers.ts';
import { START_MS } from '../support/components/new-catalog.ts';
import { newTransactions } from '../support/components/new-transactions.ts';
import { seededRandom } from '../support/seeded-random.ts';
import { INJECTED, InPlaceSealer } from './in-place-sealer.ts';
import { MortalObjects } from './mortal-objects.ts';
import { SimLogs } from './sim-logs.ts';
import { SimMemory, STORE_BYTES_MAX } from './sim-memory.ts';

const MB = 1024 * 1024;
/** The size of the object cache, which fits only some of the objects. */
const RESIDENT_BYTES_MAX = 200_000;

/** Objects of a simulation need not survive the machine. */
const unsyncedDisk: Disk = {
  ...nodeDisk,
  readAtOnce: () => undefined,
  syncDirectory: async () => {},
  async open(path, mode) {
    const file = await nodeDisk.open(path, mode);
    return {
      path: file.path,
      write: (buffers, position) => file.write(buffers, position),
      read: (into, position) => file.read(into, position),
      datasync: async () => {},
      truncate: (bytes) => file.truncate(bytes),
      size: () => file.size(),
      modifiedMs: () => file.modifiedMs(),
      close: () => file.close(),
    };
  },
};

export interface Ground {
  readonly logs: SimLogs;
  readonly simMemory: SimMemory;
  readonly directory: string;
  readonly clock: ManualClock;
  readonly random: Random;
  readonly settings: TileSettings;
  readonly queryEngine: Engine;
  readonly sealEngine: Engine;
  leave(): Promise<void>;
}

export async function newGround(random: Random, settings: TileSettings): Promise<Ground> {
  const directory = await newTemporaryDirectory();
  for (const name of ['objects', 'magnetic']) await nodeDisk.makeDirectory(`${directory}/${name}`);
  const engineOptions = {
    memoryLimitBytes: 256 * MB,
    threads: 1,
    tempDirectory: `${directory}/spill`,
    allowedDirectories: [`${directory}/objects`, `${directory}/magnetic`],
  };
  const queryEngine = await openEngine(engineOptions);
  registerFunctions(queryEngine);
  const sealEngine = await openEngine(engineOptions);
  return {
    // The logs have their own random generator, because they draw from it in no fixed order.
    logs: new SimLogs(seededRandom(random.integer(2 ** 32))),
    simMemory: new SimMemory(),
    directory,
    clock: new ManualClock(START_MS),
    random,
    settings,
    queryEngine,
    sealEngine,
    async leave() {
      await queryEngine.close();
      await sealEngine.close();
      await removeDirectory(directory);
    },
  };
}

export interface World {
  readonly catalog: Catalog;
  readonly memory: MemoryStore;
  readonly budget: MemoryBudget;
  readonly sealer: InPlaceSealer;
  readonly magnetic: MagneticStore;
  readonly objectCache: ObjectCache;
  readonly lastValueCache: LastValueCache;
  readonly objects: MortalObjects;
  readonly ingest: Ingest;
  readonly scheduler: TileScheduler;
  readonly work: TileWork;
  /** Like `work`, but as if the server had been started with other settings. */
  workWith(settings: Partial<TileSettings>): TileWork;
  readonly transactions: Transactions;
  newBulkLoads(limits: BulkLoadsOptions['limits']): BulkLoads;
  /** Runs the work that is due when the scheduler's timer fires. */
  beat(): void;
  /** The WAL. */
  readonly log: Log;
  /** Errors that were logged but not thrown. */
  readonly faults: unknown[];
  /** Kills the world when its background work reaches this point. */
  dieAt(point: CrashPoint | undefined): void;
  readonly isDead: boolean;
  stop(): Promise<void>;
  /** Kills the world. Nothing of it runs any more when the promise resolves. */
  kill(): Promise<void>;
}

export async function openWorld(ground: Ground): Promise<World> {
  const { clock, settings, directory, simMemory } = ground;
  const faults: unknown[] = [];
  const logger = {
    warn: (...what: unknown[]) => void faults.push(what),
    error: (...what: unknown[]) => void faults.push(what),
    info: () => {},
  };
  const logs = ground.logs.owner();
  const disk = { directory: `${directory}/objects`, disk: unsyncedDisk, random: systemRandom };
  const objects = new MortalObjects(await DirectoryObjects.open(disk));
  const metadata = await openMetadata({
    log: guardOwnLog(await logs.open('metadata')),
    objects,
    model: catalogModel,
    prefix: 'metadata',
    snapshotRecords: 60,
    onSnapshotFailed: (error) => faults.push(error),
    onLost: (error) => faults.push(error),
  });
  const log = await logs.open('shard-0');
  const catalog = createCatalog({ metadata, clock, accountId: '000000000000' });
  const metrics = magneticMetrics(createRegistry(), () => ({ objects: 0, bytes: 0 }));
  const magnetic = await MagneticStore.open({
    objects,
    directory: `${directory}/magnetic`,
    fileBytesMax: 2 ** 30,
    disk: unsyncedDisk,
    random: systemRandom,
    metrics,
    logger,
  });
  await magnetic.collectGarbage({ live: async () => ({ keys: objectKeys(catalog) }) });
  catalog.onChange((change) => {
    if (!('tiles' in change)) return;
    magnetic.retire(change.tiles.retired);
    objectCache.forget([...change.tiles.retired].map((key) => magnetic.path(key)));
  });
  const memory = createMemoryStore({ memoryLimitBytes: STORE_BYTES_MAX });
  const objectCache = new ObjectCache({
    memory,
    magnetic,
    bytesMax: RESIDENT_BYTES_MAX,
    decode: ({ resident }) => decodeObject(resident),
    pack: (request) => workers.pack(request),
    onFailed: (error) => faults.push(error),
  });
  const workers = new InProcessWorkers(ground.queryEngine, memory, { workers: 1 });
  const lastValueCache = new LastValueCache({
    catalog,
    memory,
    magnetic,
    bytesMax: RESIDENT_BYTES_MAX,
    read: (request, signal) => workers.read(request, signal),
    onFailed: (error) => faults.push(error),
  });
  const budget = simMemory.newBudget();
  addSlabConsumers(budget, memory, objectCache, lastValueCache);
  simMemory.notify(budget);
  openGenerations(memory, catalog);
  followCatalog(memory, catalog);
  const ingest = new Ingest({
    catalog,
    memory,
    clock,
    timers: { after: () => () => {}, sleep: (ms) => simMemory.sleep(ms) },
    earlier: new EarlierRows({
      ...{ catalog, memory, magnetic, objectCache },
      overlapFinder: new Overlaps({ catalog, memory, magnetic, disk: unsyncedDisk }),
      onFailed: (error) => faults.push(error),
    }),
  });
  const sealer = new InPlaceSealer(ground.sealEngine, memory.slabs, simMemory.counters);
  let deadline: CrashPoint | undefined;
  let isDead = false;
  const die = (): void => {
    isDead = true;
    logs.kill();
    dying = Promise.all([objects.kill(), sealer.kill()]);
  };
  let dying: Promise<unknown> = Promise.resolve();
  const parts = {
    catalog,
    ingest,
    memory,
    magnetic,
    sealer,
    reports: new RejectedReports({
      sink: objectReports(objects),
      clock,
      random: systemRandom,
      metrics,
      logger,
    }),
    settings,
    reached: (point: CrashPoint) => {
      if (point === deadline && !isDead) die();
    },
  };
  const beats: (() => void)[] = [];
  const timers = {
    after: () => () => {},
    every: (_: number, callback: () => void) => {
      beats.push(callback);
      return () => {};
    },
    sleep: async () => {},
  };
  const scheduler = new TileScheduler({ ...parts, clock, timers, logger });
  await memory.own(0 as ShardId, log, {
    makeSpace() {
      simMemory.counters.replayPasses++;
      return scheduler.makeSpace();
    },
  });
  scheduler.start();
  const workWith: World['workWith'] = (changed) =>
    new TileWork({
      clock,
      timers,
      ...parts,
      settings: { ...settings, ...changed },
      metrics: undefined,
    });
  return {
    catalog,
    memory,
    budget,
    sealer,
    magnetic,
    objectCache,
    lastValueCache,
    objects,
    ingest,
    scheduler,
    beat: () => {
      for (const callback of beats) callback();
    },
    work: workWith({}),
    workWith,
    transactions: newTransactions({
      ...parts,
      clock,
      scheduler,
      timers,
      ingest,
      engine: {
        sqlOverFiles: () => async (sql) => (await readRows(ground.queryEngine, sql)) as ResultRow[],
        rows: () => assertDefined<never>(undefined, 'a query engine'),
      },
    }),
    newBulkLoads: (limits) =>
      new BulkLoads({
        ...{ ...parts, clock, scheduler, timers, limits },
        objectRowsMax: settings.objectRowsMax,
        startSealer: () => sealer,
        isOwned: () => true,
        catalogBarrier: async () => {},
        disk: { isShort: false, isLow: false },
        files: nodeDisk,
        logger: {
          warn({ err }: { err: Error }) {
            if (!err.message.includes(INJECTED)) faults.push(err);
          },
        },
      }),
    log,
    faults,
    dieAt(point) {
      deadline = point;
    },
    get isDead() {
      return isDead;
    },
    async stop() {
      await Promise.all([scheduler.stop(), objectCache.stop(), lastValueCache.stop()]);
      await magnetic.settled();
      await log.close();
      await metadata.close();
      logs.kill();
    },
    async kill() {
      if (!isDead) die();
      await Promise.all([dying, objectCache.stop(), lastValueCache.stop()]);
    },
  };
}

/** The keys of all objects that belong to tiles. */
export function objectKeys({ state }: Catalog): ReadonlySet<string> {
  const keys = storedObjects(state).map(({ key }) => key);
  return new Set(keys);
}
