/**
 * Builds the write path, and the background work: maintenance, scheduled queries, loads and
 * erasures.
 */

import { AuditLog, type Callers } from '../../access/api.ts';
import { tableResource } from '../../base/caller.ts';
import { BATCH_LOAD_MEMORY_SHARE } from '../../base/limits/batch-load.ts';
import { NATS_USED_SHARE_MAX } from '../../base/limits/substrate.ts';
import type { AlterTable } from '../../catalog/api.ts';
import { limitSeriesCaches } from '../../host/memory/series-cache-limits.ts';
import { randomHex } from '../../host/random.ts';
import { Ingest } from '../../ingest/api.ts';
import {
  BatchLoadScheduler,
  type InsertRollbacks,
  type QueryNotifications,
  type QueryScheduler,
  storedSeries,
} from '../../jobs/api.ts';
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
  type PausingWrites,
  type ReachCrashPoint,
  RemoteCompaction,
  rowChanges,
  TableRestores,
  TileOffloader,
  TileScheduler,
  type TileSettings,
  tableChanges,
  tileSettings,
  viewObjects,
  waitForRepair,
} from '../../maintenance/api.ts';
import type { MemoryStore } from '../../memory/api.ts';
import {
  CHANGE_ACTIONS,
  type ChangeRows,
  type ChangeTable,
  type QueryService,
  type TableStatements,
} from '../../query/execute/api.ts';
import { EarlierRows, type ObjectCache, type Overlaps } from '../../scan/api.ts';
import { shardOf } from '../../tiles/api.ts';
import type { ServerDeps } from '../deps.ts';
import { tableMetrics } from '../metrics.ts';
import type { DiskUsage, ObjectWriter } from '../platform.ts';
import { lastKnownMs } from '../storage/last-known-time.ts';
import { isFirst, runningMembers } from '../storage/rows.ts';
import type { ClusterSubstrate, Storage } from '../storage/storage.ts';
import type { Stores } from '../storage/stores.ts';
import type { Notifying } from './notifications.ts';
import { newSchedules } from './schedules.ts';
import { newSealer } from './sealer.ts';
import { newTableStatements } from './table-statements.ts';

export interface Writing {
  readonly ingest: Ingest;
  readonly sealer: ObjectWriter;
  readonly tileScheduler: TileScheduler;
  readonly schedules: QueryScheduler;
  readonly notifications: QueryNotifications;
  readonly changeRows: ChangeRows;
  readonly changeTable: ChangeTable;
  readonly tableStatements: TableStatements;
  readonly tableRestores: TableRestores;
  /** Seals rows until the memory store has free space. Works even before background work starts. */
  makeSpace(): Promise<void>;
  /**
   * Begins the background work, which needs all rows to be recovered. Resolves when queries would
   * find every row in its tile.
   */
  begin(): Promise<void>;
  /** Does all background work that is due now. */
  settle(): Promise<void>;
  stop(): Promise<void>;
}

export function startWriting(
  context: ServerDeps,
  storage: Storage,
  stores: Stores & {
    readonly callers: Callers;
    readonly isHere: (accountId: string) => boolean;
    readonly queries: QueryService;
    readonly objectCache: ObjectCache;
    readonly overlapFinder: Overlaps;
    readonly disk: DiskUsage;
    readonly notifying: Notifying;
  },
): Writing {
  const { catalog, rows, callers, queries, buckets, notifying, isHere } = stores;
  const { notifications } = notifying;
  const { memory } = rows;
  const sink = bucketReports({ ...context, ...storage, buckets: stores.buckets });
  const reports = newReports(context, sink, stores);
  const losses = new ReportQueue(reports, context.platform.timers);
  tableMetrics(context.registry, catalog);
  const failing = new FailingTiles({ catalog, memory, settings: tileSettingsOf(context, stores) });
  const ingest = newIngest(context, storage, { ...stores, losses, failing });
  const sealer = newSealer({ ...context, ...stores, memory, spillDir: storage.spillDir });
  const scheduler = newTileScheduler(context, storage, {
    ...stores,
    memory,
    ingest,
    reports,
    sealer,
    failing,
  });
  rows.trustedTime?.announce(() => Number(scheduler.trustedNow() / 1_000_000n));
  limitSeriesCaches();
  const isOurs = (): boolean => isFirst(memory);
  const deps = { ...context, creatorOf: callers.creatorOf, catalog, ingest, isOurs, isHere };
  const hasCapacity = (): boolean => !memory.isFull(BATCH_LOAD_MEMORY_SHARE);
  const { statements, rollbacks, pausingWrites, writeAtomically } = newTableStatements(
    context,
    stores,
    { ...deps, queries, hasCapacity },
  );
  const schedules = newSchedules({
    ...deps,
    writeAtomically,
    isOurs: rows.runsSchedules,
    queries,
    workers: () => rows.others?.workers.length ?? 0,
    viewObjects: viewObjects({ ...stores, memory, scheduler }),
    notifications,
    reports: sink,
  });
  const erasures = newErasures(context, stores, scheduler);
  const offloader = new TileOffloader({
    ...context,
    ...stores,
    timers: context.platform.timers,
    residentTilesMax: context.config.residentTilesMax,
    retiling: () => tileSettingsOf(context, stores),
    isOurs,
    dropsAt: () => scheduler.trustedNow(),
  });
  const loads = new BatchLoadScheduler({
    ...deps,
    buckets,
    timers: context.platform.timers,
    hasCapacity,
  });
  return {
    ingest,
    sealer,
    tileScheduler: scheduler,
    schedules,
    notifications,
    changeRows: newRowChanges(context, stores, { scheduler, pausingWrites }),
    changeTable: newTableChanges(context, stores),
    tableStatements: statements,
    tableRestores: newTableRestores(context, storage, stores),
    makeSpace: () => scheduler.makeSpace(),
    async begin() {
      scheduler.start();
      schedules.start();
      loads.start();
      erasures.start();
      await waitForRepair({ catalog, memory, timers: context.platform.timers });
      await rollbacks.start();
      offloader.start();
    },
    async settle() {
      await loads.settle();
      await schedules.settle();
      await erasures.settle();
      await schedules.settleViews(() => offloader.settle(() => scheduler.settle()));
      await losses.flush();
    },
    stop: () =>
      stopWriting({
        loads,
        rollbacks,
        schedules,
        notifying,
        losses,
        purges: erasures,
        offloader,
        scheduler,
      }),
  };
}

interface WritingComponents {
  readonly loads: BatchLoadScheduler;
  readonly rollbacks: InsertRollbacks;
  readonly schedules: QueryScheduler;
  readonly notifying: Notifying;
  readonly losses: ReportQueue;
  readonly purges: Erasures;
  readonly offloader: TileOffloader;
  readonly scheduler: TileScheduler;
}

async function stopWriting(all: WritingComponents): Promise<void> {
  await all.loads.stop();
  await all.rollbacks.stop();
  await all.schedules.stop();
  const notified = all.notifying.stop();
  // Flush reports first: a seal in progress may outlast the shutdown timeout.
  await all.losses.flush();
  await notified;
  await all.purges.stop();
  await all.offloader.stop();
  await all.scheduler.stop();
  await all.losses.flush();
}

function newIngest(
  { clock, platform, registry, config, logger }: ServerDeps,
  { cluster }: Storage,
  stores: Stores & {
    readonly callers: Callers;
    readonly queries: QueryService;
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
  const reading = { catalog, queries: stores.queries, creatorOf: stores.callers.creatorOf };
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
  },
): TileScheduler {
  const { config, clock, logger, registry } = context;
  const { catalog, memory } = stores;
  const { others: compactors } = stores.rows;
  const { timers } = context.platform;
  return new TileScheduler({
    ...stores,
    remote: compactors && new RemoteCompaction({ compactors, memory, clock, timers, logger }),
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

function newErasures(context: ServerDeps, stores: Stores, scheduler: TileScheduler): Erasures {
  const { name, memory, catalogBarrier } = stores.rows;
  return new Erasures({
    ...context,
    ...stores,
    memory,
    scheduler,
    member: name,
    runningMembers: () => runningMembers(stores.rows),
    timers: context.platform.timers,
    keptMs: context.config.keepDeletedMs,
    isOurs: () => isFirst(memory),
    catalogBarrier: async () => await catalogBarrier?.pass(),
  });
}

function newRowChanges(
  context: ServerDeps,
  stores: Stores,
  others: { readonly scheduler: TileScheduler; readonly pausingWrites: PausingWrites },
): ChangeRows {
  const { memory, catalogBarrier } = stores.rows;
  const auditLog = new AuditLog({ ...context, clock: context.platform.clock });
  const changeRows = rowChanges({
    ...stores,
    clock: context.clock,
    memory,
    ...others,
    timers: context.platform.timers,
    reached: crashingAt(context),
    keepsDeleted: context.config.keepDeletedMs > 0,
    keepDeletedMs: context.config.keepDeletedMs,
    isOwned: (tile) => memory.isOwned(shardOf(tile, stores.catalog.state)),
    catalogBarrier: async () => await catalogBarrier?.pass(),
  });
  return async (change, signal) => {
    const result = await changeRows(change, signal);
    if (change.replacement !== undefined) return result;
    const { accountId, accessKeyId } = change.caller;
    const { address, requestId } = change.sentBy ?? {};
    const operation = CHANGE_ACTIONS[change.kind];
    const resource = tableResource(change.name);
    const by = { accountId, accessKeyId, address, requestId };
    auditLog.changed({ operation, resource, ...by, ...result });
    return result;
  };
}

const ALTER_OPERATIONS: Partial<Record<AlterTable['change']['kind'], string>> = {
  'drop-column': CHANGE_ACTIONS.delete,
  'create-view': 'CreateTable',
  'drop-view': 'DeleteTable',
};

function newTableChanges(context: ServerDeps, { catalog, rows }: Stores): ChangeTable {
  const { catalogBarrier } = rows;
  const auditLog = new AuditLog({ ...context, clock: context.platform.clock });
  const passCatalogBarrier = async () => await catalogBarrier?.pass();
  const changeTable = tableChanges({ catalog, catalogBarrier: passCatalogBarrier });
  return async (request, { caller, sentBy }) => {
    await changeTable(request, { caller });
    const { accountId, accessKeyId } = caller;
    const { address, requestId } = sentBy ?? {};
    const by = { accountId, accessKeyId, address, requestId };
    const operation = ALTER_OPERATIONS[request.change.kind] ?? 'UpdateTable';
    auditLog.changed({ operation, resource: tableResource(request), ...by });
  };
}

function newTableRestores(
  { clock, platform: { disk } }: ServerDeps,
  { objects }: Storage,
  { catalog, magnetic }: Stores,
): TableRestores {
  return new TableRestores({ catalog, magnetic, objects, disk, clock });
}

/** Kills the process at the crash point that a test has selected. */
function crashingAt({ config }: ServerDeps): ReachCrashPoint {
  return (point) => {
    if (point === config.crashAt) process.kill(process.pid, 'SIGKILL');
  };
}
