/** Builds the write path, and the maintenance of tiles: seals, compactions, expiry and erasures. */

import type { Callers } from '../../access/api.ts';
import { TableRestores } from '../../backup/api.ts';
import { NATS_USED_SHARE_MAX } from '../../base/limits/substrate.ts';
import { BulkLoads, type BulkLoadsOptions, bulkLimits } from '../../bulk/api.ts';
import type { CellDirectory } from '../../cells/api.ts';
import { limitSeriesCaches } from '../../host/memory/series-cache-limits.ts';
import { randomHex } from '../../host/random.ts';
import { Ingest } from '../../ingest/api.ts';
import { storedSeries } from '../../jobs/api.ts';
import {
  bucketReports,
  RejectedReports,
  ReportQueue,
  type ReportSink,
} from '../../magnetic/api.ts';
import {
  Erasures,
  FailingTiles,
  inlineManifest,
  type ReachCrashPoint,
  RemoteCompaction,
  TileOffloader,
  TileScheduler,
  type TileSettings,
  tileSettings,
  waitForRepair,
} from '../../maintenance/api.ts';
import type { MemoryStore } from '../../memory/api.ts';
import type { QueryEngine } from '../../query/execute/api.ts';
import { EarlierRows, type ObjectCache, type Overlaps } from '../../scan/api.ts';
import { shardOf } from '../../tiles/api.ts';
import type { ServerDeps } from '../deps.ts';
import { tableMetrics } from '../metrics.ts';
import type { DiskUsage, ObjectWriter } from '../platform.ts';
import { lastKnownMs } from '../storage/last-known-time.ts';
import { isFirst, runningMembers } from '../storage/rows.ts';
import type { ClusterSubstrate, Storage } from '../storage/storage.ts';
import type { Stores } from '../storage/stores.ts';
import type { Supervisor } from '../supervisor.ts';
import { newSealer } from './sealer.ts';

export interface Writing {
  readonly ingest: Ingest;
  readonly sealer: ObjectWriter;
  readonly tileScheduler: TileScheduler;
  readonly bulkLoads: BulkLoads;
  readonly tableRestores: TableRestores;
  readonly erasures: Erasures;
  readonly offloader: TileOffloader;
  /** Where reports for users are stored, and the rejected records that wait for one. */
  readonly reports: ReportSink;
  readonly losses: ReportQueue;
}

/** The background work needs all rows to be recovered before the supervisor starts it. */
export function openWriting(
  context: ServerDeps,
  storage: Storage,
  stores: Stores & {
    readonly callers: Callers;
    readonly cells: CellDirectory;
    readonly engine: QueryEngine;
    readonly objectCache: ObjectCache;
    readonly overlapFinder: Overlaps;
    readonly disk: DiskUsage;
  },
  supervisor: Supervisor,
): Writing {
  const { catalog, rows } = stores;
  const { memory } = rows;
  const { timers } = context.platform;
  const sink = bucketReports({ ...context, ...storage, buckets: stores.buckets });
  const reports = newReports(context, sink, stores);
  const losses = new ReportQueue(reports, timers);
  tableMetrics(context.registry, catalog);
  const failing = new FailingTiles({ catalog, memory, settings: tileSettingsOf(context, stores) });
  const ingest = newIngest(context, storage, { ...stores, losses, failing });
  const forSealers = { ...context, ...stores, memory, spillDir: storage.spillDir };
  const sealer = newSealer(forSealers);
  const { others: compactors } = rows;
  const remote = compactors && new RemoteCompaction({ ...context, compactors, memory, timers });
  const parts = { ...stores, memory, ingest, reports, sealer, failing, remote };
  const scheduler = newTileScheduler(context, storage, parts);
  rows.trustedTime?.announce(() => Number(scheduler.trustedNow() / 1_000_000n));
  limitSeriesCaches();
  const offloader = new TileOffloader({
    ...context,
    ...stores,
    timers,
    residentTilesMax: context.config.residentTilesMax,
    retiling: () => tileSettingsOf(context, stores),
    isOurs: () => isFirst(memory),
    dropsAt: () => scheduler.trustedNow(),
  });
  const erasures = newErasures(context, stores, scheduler);
  supervisor.add('work', 'maintenance', {
    async start() {
      scheduler.start();
      // Queries must find every row in its tile.
      await waitForRepair({ catalog, memory, timers });
    },
    stop: () => scheduler.stop().then(() => losses.flush()),
  });
  const bulkLoads = newBulkLoads(context, { ...parts, scheduler }, (thread) =>
    newSealer(forSealers, thread),
  );
  supervisor.add('work', 'bulk loads', bulkLoads);
  supervisor.add('work', 'offloader', offloader);
  supervisor.add('work', 'erasures', erasures);
  // Reports are also flushed before maintenance stops, because a seal may outlast the time limit.
  supervisor.add('work', 'reports', { stop: () => losses.flush() });
  const tableRestores = newTableRestores(context, storage, stores);
  const maintenance = { sealer, tileScheduler: scheduler, tableRestores, erasures, offloader };
  return { ingest, bulkLoads, ...maintenance, reports: sink, losses };
}

function newIngest(
  { clock, platform, registry, config, logger }: ServerDeps,
  { cluster }: Storage,
  stores: Stores & {
    readonly callers: Callers;
    readonly engine: QueryEngine;
    readonly disk: DiskUsage;
    readonly losses: ReportQueue;
    readonly failing: FailingTiles;
    readonly objectCache: ObjectCache;
    readonly overlapFinder: Overlaps;
  },
): Ingest {
  const { catalog, rows, disk, losses, magnetic, objectCache, overlapFinder } = stores;
  const { memory, peers: others } = rows;
  const logDisk = cluster ? natsDisk(cluster) : config.inMemory ? undefined : disk;
  const earlier = new EarlierRows({
    catalog,
    memory,
    magnetic,
    objectCache,
    overlapFinder,
    onFailed: (err) => logger.warn({ err }, 'failed to check rows for conflicts with an object'),
  });
  const reading = { catalog, engine: stores.engine, creatorOf: stores.callers.creatorOf };
  return new Ingest({
    catalog,
    memory,
    clock,
    timers: platform.timers,
    registry,
    logger,
    losses,
    earlier,
    storedSeries: (table, sinceMs) => storedSeries(reading, table, sinceMs),
    checkTile: (tile) => stores.failing.checkWrite(tile),
    inlineManifest: (manifest) => inlineManifest(stores, manifest),
    newOrigin: () => randomHex(platform.random, 8),
    ...(others && { others }),
    ...(logDisk && { disk: logDisk }),
  });
}

/**
 * A cluster's WAL is on the disks of the NATS servers, any two of which hold all rows. Each stream
 * holds either the rows of many tables or the metadata.
 */
function natsDisk({ natsState }: ClusterSubstrate) {
  return {
    isOfNats: true,
    get isShort() {
      const { servers, streams } = natsState();
      let full = 0;
      for (const { used = 0 } of servers.values()) if (used > NATS_USED_SHARE_MAX) full++;
      if (full > 1) return true;
      for (const used of streams.values()) if (used > NATS_USED_SHARE_MAX) return true;
      return false;
    },
  } as const;
}

function newReports(
  { clock, logger, platform }: ServerDeps,
  sink: ReportSink,
  { magneticMetrics: metrics }: Stores,
): RejectedReports {
  return new RejectedReports({ sink, clock, random: platform.random, metrics, logger });
}

/** When tiles are cut and sealed. */
export function tileSettingsOf({ config }: ServerDeps, { catalog }: Stores): TileSettings {
  const current = () =>
    tileSettings({
      hotRowsMax: config.tileRows,
      shards: catalog.state.shards,
      storeBytesMax: config.memoryStoreBytesMax,
      keepDeletedMs: config.keepDeletedMs,
    });
  return {
    ...current(),
    // It depends on the number of shards, which can grow.
    get splitPartsMax() {
      return current().splitPartsMax;
    },
  };
}

function newTileScheduler(
  context: ServerDeps,
  storage: Storage,
  stores: Stores & {
    readonly memory: MemoryStore;
    readonly ingest: Ingest;
    readonly reports: RejectedReports;
    readonly objectCache: ObjectCache;
    readonly sealer: ObjectWriter;
    readonly failing: FailingTiles;
    readonly remote: RemoteCompaction | undefined;
  },
): TileScheduler {
  const { config, clock, logger, registry } = context;
  const { catalog, memory } = stores;
  const { timers } = context.platform;
  return new TileScheduler({
    ...stores,
    ...(!config.inMemory && { keptIn: { disk: context.platform.disk, directory: config.dataDir } }),
    isOwned: (tile) => memory.isOwned(shardOf(tile, catalog.state)),
    settings: tileSettingsOf(context, stores),
    reached: crashingAt(context),
    lastKnownMs: () => lastKnownMs(context, storage, stores),
    clock,
    timers,
    logger,
    registry,
  });
}

function newBulkLoads(
  context: ServerDeps,
  stores: Stores & {
    readonly disk: DiskUsage;
    readonly ingest: Ingest;
    readonly scheduler: TileScheduler;
    readonly remote: RemoteCompaction | undefined;
  },
  startSealer: BulkLoadsOptions['startSealer'],
): BulkLoads {
  const { config, platform, clock, logger, registry } = context;
  const { catalog, magnetic, disk, ingest, scheduler } = stores;
  const { memory, catalogBarrier } = stores.rows;
  return new BulkLoads({
    ...{ catalog, magnetic, memory, disk, ingest, scheduler, clock, logger, registry, startSealer },
    remote: stores.remote,
    limits: platform.bulkLimits ?? bulkLimits(config.processBytesMax, config.queryWorkers),
    objectRowsMax: tileSettingsOf(context, stores).objectRowsMax,
    isOwned: (tile) => memory.isOwned(shardOf(tile, catalog.state)),
    catalogBarrier: async () => await catalogBarrier?.pass(),
    reached: crashingAt(context),
    files: platform.disk,
    timers: platform.timers,
    memoryBudget: platform.memoryBudget,
  });
}

function newErasures(
  context: ServerDeps,
  stores: Stores & { readonly cells: CellDirectory },
  scheduler: TileScheduler,
): Erasures {
  const { name, memory, catalogBarrier } = stores.rows;
  return new Erasures({
    ...context,
    ...stores,
    memory,
    scheduler,
    oldCopyIn(id) {
      const table = stores.catalog.tableById(id);
      return table && stores.cells.oldCopyIn(stores.catalog.forAccount(table.account).accountId);
    },
    member: name,
    runningMembers: () => runningMembers(stores.rows),
    timers: context.platform.timers,
    keptMs: context.config.keepDeletedMs,
    isOurs: () => isFirst(memory),
    catalogBarrier: async () => await catalogBarrier?.pass(),
  });
}

function newTableRestores(
  { clock, platform: { disk } }: ServerDeps,
  { objects }: Storage,
  { catalog, magnetic }: Stores,
): TableRestores {
  return new TableRestores({ catalog, magnetic, objects, disk, clock });
}

/** Kills the process at the crash point that a test has selected. */
export function crashingAt({ config }: ServerDeps): ReachCrashPoint {
  return (point) => {
    if (point === config.crashAt) process.kill(process.pid, 'SIGKILL');
  };
}
