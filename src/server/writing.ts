/** Makes what stores rows, and the background work that moves them on. */
import { AuditLog, type Callers } from '../access/api.ts';
import type { WriteThreads } from '../api/api.ts';
import { tableResource } from '../base/caller.ts';
import { BATCH_LOAD_MEMORY_SHARE } from '../base/limits/batch-load.ts';
import { NATS_USED_SHARE_MAX } from '../base/limits/substrate.ts';
import { Ingest } from '../ingest/api.ts';
import { BatchLoadScheduler, type QueryNotifications, type QueryScheduler } from '../jobs/api.ts';
import { bucketReports, RejectedReports, ReportQueue, type ReportSink } from '../magnetic/api.ts';
import {
  Erasures,
  type ReachCrashPoint,
  rowChanges,
  TableRestores,
  TileScheduler,
  type TileSettings,
  tableChanges,
  tileSettings,
  waitForRepair,
} from '../maintenance/api.ts';
import type { MemoryStore } from '../memory/api.ts';
import {
  CHANGE_ACTIONS,
  type ChangeRows,
  type ChangeTable,
  type QueryService,
} from '../query/execute/api.ts';
import { EarlierRows, type ObjectCache, type Overlaps } from '../scan/api.ts';
import { shardOf } from '../tiles/api.ts';
import type { ServerDeps } from './deps.ts';
import { newWriteThreads } from './endpoints.ts';
import type { Notifying } from './notifications.ts';
import type { DiskUsage, ObjectWriter } from './platform.ts';
import { isFirst } from './rows.ts';
import { newSchedules } from './schedules.ts';
import type { ClusterSubstrate, Storage } from './storage.ts';
import type { Stores } from './stores.ts';

export interface Writing {
  readonly ingest: Ingest;
  readonly writeThreads: WriteThreads;
  readonly sealer: ObjectWriter;
  readonly tileScheduler: TileScheduler;
  readonly schedules: QueryScheduler;
  readonly notifications: QueryNotifications;
  readonly changeRows: ChangeRows;
  readonly changeTable: ChangeTable;
  readonly tableRestores: TableRestores;
  /** Seals rows until there is room in memory, also before background work begins. */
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
  parts: ServerDeps,
  storage: Storage,
  stores: Stores & {
    readonly callers: Callers;
    readonly queries: QueryService;
    readonly objectCache: ObjectCache;
    readonly rivals: Overlaps;
    readonly disk: DiskUsage;
    readonly notifying: Notifying;
  },
): Writing {
  const { catalog, rows, callers, queries, buckets, notifying } = stores;
  const { notifications } = notifying;
  const { memory } = rows;
  const sink = bucketReports({ ...parts, ...storage, buckets: stores.buckets });
  const reports = newReports(parts, sink, stores);
  const losses = new ReportQueue(reports, parts.platform.timers);
  const ingest = newIngest(parts, storage, { ...stores, losses });
  const sealer = newSealer(parts, storage, stores);
  const scheduler = newKeeper(parts, { ...stores, memory, ingest, reports, sealer });
  const writeThreads = newWriteThreads(parts, callers);
  const isOurs = (): boolean => isFirst(memory);
  const deps = { ...parts, creatorOf: callers.creatorOf, catalog, ingest, isOurs };
  const schedules = newSchedules({ ...deps, queries, notifications, reports: sink });
  const hasCapacity = (): boolean => !memory.isFull(BATCH_LOAD_MEMORY_SHARE);
  const purges = newPurges(parts, stores, scheduler);
  const loads = new BatchLoadScheduler({
    ...deps,
    buckets,
    timers: parts.platform.timers,
    hasCapacity,
  });
  return {
    ingest,
    writeThreads,
    sealer,
    tileScheduler: scheduler,
    schedules,
    notifications,
    changeRows: newRowChanges(parts, stores, scheduler),
    changeTable: newTableChanges(parts, stores),
    tableRestores: newTableRestores(parts, storage, stores),
    makeSpace: () => scheduler.makeSpace(),
    async begin() {
      scheduler.start();
      schedules.start();
      loads.start();
      purges.start();
      await waitForRepair({ catalog, memory, timers: parts.platform.timers });
    },
    async settle() {
      await loads.settle();
      await schedules.settle();
      await purges.settle();
      await scheduler.settle();
      await losses.flush();
    },
    stop: () =>
      stopWriting({ loads, schedules, notifying, writeThreads, losses, purges, scheduler }),
  };
}

interface WritingParts {
  readonly loads: BatchLoadScheduler;
  readonly schedules: QueryScheduler;
  readonly notifying: Notifying;
  readonly writeThreads: WriteThreads;
  readonly losses: ReportQueue;
  readonly purges: Erasures;
  readonly scheduler: TileScheduler;
}

async function stopWriting(all: WritingParts): Promise<void> {
  await all.loads.stop();
  await all.schedules.stop();
  const notified = all.notifying.stop();
  await all.writeThreads.stop();
  // A seal that is under way may take longer than the server waits.
  await all.losses.flush();
  await notified;
  await all.purges.stop();
  await all.scheduler.stop();
  await all.losses.flush();
}

function newIngest(
  { clock, registry, config, logger }: ServerDeps,
  { cluster }: Storage,
  stores: Stores & {
    readonly disk: DiskUsage;
    readonly losses: ReportQueue;
    readonly objectCache: ObjectCache;
    readonly rivals: Overlaps;
  },
): Ingest {
  const { catalog, rows, disk, losses, magnetic, objectCache, rivals } = stores;
  const { memory, shards, peers: others, olderMembers } = rows;
  const logDisk = cluster ? natsDisk(cluster) : config.inMemory ? undefined : disk;
  const earlier = new EarlierRows({
    memory,
    magnetic,
    objectCache,
    rivals,
    onFailed: (err) => logger.warn({ err }, 'rows could not be compared with those of an object'),
  });
  return new Ingest({
    catalog,
    memory,
    clock,
    registry,
    losses,
    shards,
    earlier,
    hasOlderMembers: () => olderMembers().length > 0,
    ...(others && { others }),
    ...(logDisk && { disk: logDisk }),
  });
}

/**
 * The log of a cluster is on the disks of the NATS servers, of which any two keep all rows. Each
 * stream holds rows of many tables, or the metadata.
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

function newSealer(
  { config, platform }: ServerDeps,
  { spillDir }: Storage,
  { magnetic, rows, disk }: Stores & { readonly disk: DiskUsage },
): ObjectWriter {
  return platform.startSealer({
    settings: {
      memoryBytesMax: config.sealMemoryBytesMax,
      allowedDirectories: magnetic.engineDirs,
      tempDir: `${spillDir}/seal`,
      spillLimit: disk.sealingLimit,
    },
    memory: rows.memory,
  });
}

/** When tiles are cut and sealed. */
export function tileSettingsOf({ config }: ServerDeps, { rows }: Stores): TileSettings {
  return tileSettings({
    hotRowsMax: config.tileRows,
    shards: rows.shards,
    storeBytesMax: config.memoryStoreBytesMax,
    keepDeletedMs: config.keepDeletedMs,
  });
}

function newKeeper(
  parts: ServerDeps,
  stores: Stores & {
    readonly memory: MemoryStore;
    readonly ingest: Ingest;
    readonly reports: RejectedReports;
    readonly objectCache: ObjectCache;
    readonly sealer: ObjectWriter;
  },
): TileScheduler {
  const { config, clock, logger, registry } = parts;
  const { memory, rows } = stores;
  return new TileScheduler({
    ...stores,
    ...(!config.inMemory && { keptIn: { disk: parts.platform.disk, folder: config.dataDir } }),
    isOwned: (tile) => memory.isOwned(shardOf(tile, rows.shards)),
    settings: tileSettingsOf(parts, stores),
    reached: crashingAt(parts),
    clock,
    timers: parts.platform.timers,
    logger,
    registry,
  });
}

function newPurges(parts: ServerDeps, stores: Stores, scheduler: TileScheduler): Erasures {
  const { name, memory, members, catalogBarrier } = stores.rows;
  const running = () => members().filter(({ state }) => state === 'running' || state === 'leaving');
  return new Erasures({
    ...parts,
    ...stores,
    memory,
    scheduler,
    member: name,
    runningMembers: () => running().map((member) => member.name),
    timers: parts.platform.timers,
    keptMs: parts.config.keepDeletedMs,
    isOurs: () => isFirst(memory),
    told: async () => await catalogBarrier?.pass(),
  });
}

function newRowChanges(parts: ServerDeps, stores: Stores, scheduler: TileScheduler): ChangeRows {
  const { memory, shards, catalogBarrier, olderMembers } = stores.rows;
  const auditLog = new AuditLog({ ...parts, clock: parts.platform.clock });
  const changeRows = rowChanges({
    ...stores,
    clock: parts.clock,
    memory,
    scheduler,
    timers: parts.platform.timers,
    reached: crashingAt(parts),
    keepsDeleted: parts.config.keepDeletedMs > 0,
    keepDeletedMs: parts.config.keepDeletedMs,
    isOwned: (tile) => memory.isOwned(shardOf(tile, shards)),
    olderMembers,
    told: async () => await catalogBarrier?.pass(),
  });
  return async (change, signal) => {
    const result = await changeRows(change, signal);
    const { accountId, accessKeyId } = change.caller;
    const { address, requestId } = change.sentBy ?? {};
    const operation = CHANGE_ACTIONS[change.kind];
    const resource = tableResource(change.name);
    const by = { accountId, accessKeyId, address, requestId };
    auditLog.changed({ operation, resource, ...by, ...result });
    return result;
  };
}

function newTableChanges(parts: ServerDeps, { catalog, rows }: Stores): ChangeTable {
  const { catalogBarrier, olderMembers } = rows;
  const auditLog = new AuditLog({ ...parts, clock: parts.platform.clock });
  const told = async () => await catalogBarrier?.pass();
  const changeTable = tableChanges({ catalog, olderMembers, told });
  return async (request, { caller, sentBy }) => {
    await changeTable(request, { caller });
    const { accountId, accessKeyId } = caller;
    const { address, requestId } = sentBy ?? {};
    const by = { accountId, accessKeyId, address, requestId };
    const isLoss = request.change.kind === 'drop-column';
    const operation = isLoss ? CHANGE_ACTIONS.delete : 'UpdateTable';
    auditLog.changed({ operation, resource: tableResource(request), ...by });
  };
}

function newTableRestores(
  { clock, platform: { disk } }: ServerDeps,
  { objects }: Storage,
  { catalog, magnetic, rows: { olderMembers } }: Stores,
): TableRestores {
  return new TableRestores({ catalog, magnetic, objects, disk, clock, olderMembers });
}

/** Ends the process where a test wants it. */
function crashingAt({ config }: ServerDeps): ReachCrashPoint {
  return (point) => {
    if (point === config.crashAt) process.kill(process.pid, 'SIGKILL');
  };
}
