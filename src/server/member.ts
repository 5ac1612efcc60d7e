/**
 * The composition root: builds everything behind the HTTP listener in dependency order, and stops
 * it in the reverse order. A single server and a member of a cluster are both built here.
 *
 *   listener (503 but for /health) → metadata → catalog → WAL → memory store recovered ─┐
 *                                                             → query workers started  ─┼→ ready
 *                                                             → warm-up                ─┘
 *
 * Production (processes/server.ts) and the simulation (test/sim/cell) both call startMember(), so
 * the simulation has every feature that is wired here. To keep it so, this file and those that it
 * calls reach the machine only through Storage and Platform.
 */

import { type AuditLog, type Callers, unusableKeysGauge } from '../access/api.ts';
import type { TableSnapshots } from '../api/api.ts';
import {
  cellRoute,
  forwardingQueryService,
  type MemberHandlers,
  makeOperations,
  memberRoutes,
  type ServingPeer,
} from '../api/api.ts';
import { assertDefined } from '../base/assert.ts';
import { UnusableDependency } from '../base/unusable-dependency.ts';
import type { CallCell, Cell, CellDirectory, CellSecrets } from '../cells/api.ts';
import {
  isSameToken,
  newMemberToken,
  serveTableShards,
  sharedMemberToken,
} from '../cluster/api.ts';
import { replayRefusal } from '../host/config/memory-plan.ts';
import type { AccessKey, Credentials } from '../host/credentials.ts';
import { boundBacktracking } from '../host/process/compiler.ts';
import type { BufferedRoute } from '../http/buffered-route.ts';
import type { RecoverySummary } from '../memory/api.ts';
import type { SnapshotLender } from '../query/execute/api.ts';
import type { ChangeDeps, QueryService } from '../statements/api.ts';
import { createQueryService } from '../statements/api.ts';
import { ServerBackup } from './backup/backup.ts';
import { type Moves, startMoves } from './cells/moves.ts';
import type { ServerDeps } from './deps.ts';
import { cellMetrics, diskMetrics } from './metrics.ts';
import { callersOf, memberOf } from './network/endpoints.ts';
import { newChanges } from './services/changes.ts';
import { watchClock } from './services/clock-watch.ts';
import type { Jobs } from './services/jobs.ts';
import { openJobs } from './services/jobs.ts';
import { watchDisk } from './services/query-workers.ts';
import { newQueryEngine, openReading } from './services/reading.ts';
import { newTableSnapshots } from './services/tables.ts';
import { openWriting, type Writing } from './services/writing.ts';
import { warnAboutSettings } from './setting-warnings.ts';
import { startMarking } from './storage/compatibility.ts';
import type { SharedRowsOptions } from './storage/rows.ts';
import type { Storage } from './storage/storage.ts';
import { openStores, type Stores } from './storage/stores.ts';
import { Supervisor } from './supervisor.ts';

/** What a listener needs before the member can serve. */
export interface ListenerDeps {
  readonly callers: Callers;
  readonly cells: CellDirectory;
  /** Whether the account of this access key belongs to this cell. */
  readonly serves: (accessKeyId?: string) => boolean;
  /** Routes for other members and cells, which are served even during recovery. */
  readonly memberRoutes: readonly BufferedRoute[];
}

/** Accepts the requests of clients and other members. */
export interface Listener {
  readonly url: string;
  readonly auditLog: AuditLog;
  /** Starts passing the requests of clients to the member. */
  serve(services: MemberServices): void;
  /** Resolves when the requests in progress have been answered. */
  drain(): Promise<void>;
}

export interface MemberOptions<L extends Listener> {
  readonly parts: ServerDeps;
  readonly storage: Storage;
  readonly credentials: Credentials;
  readonly cells: CellDirectory;
  /** Present if there are other cells. */
  readonly otherCells?:
    | { readonly secrets: CellSecrets; readonly callCell: (cell: Cell) => CallCell }
    | undefined;
  readonly listen: (deps: ListenerDeps) => Promise<L>;
}

export interface MemberServices {
  readonly stores: Stores;
  readonly queries: QueryService;
  /** Takes the snapshots for the queries of request threads. */
  readonly lender: SnapshotLender;
  readonly writing: Writing;
  readonly changes: ChangeDeps;
  readonly jobs: Jobs;
  readonly snapshots: TableSnapshots;
  readonly operations: ReturnType<typeof makeOperations>;
}

export interface Member<L extends Listener = Listener> extends MemberServices {
  readonly listener: L;
  /** The access keys of the accounts that this cell serves. */
  readonly keys: readonly AccessKey[];
  readonly recovered: RecoverySummary;
  /** Answers the requests in progress, then stops all components in order. */
  stop(): Promise<StopOutcome>;
}

export interface StopOutcome {
  /** False if the backup may lack acknowledged writes. */
  readonly isBackedUp: boolean;
}

/** Resolves when the member serves. */
export async function startMember<L extends Listener>(
  options: MemberOptions<L>,
): Promise<Member<L>> {
  const { parts: context, storage, credentials, cells, otherCells } = options;
  const { config, logger, readiness, clock, platform } = context;
  const callers = callersOf(config, credentials, logger);
  const serves = (accessKeyId?: string): boolean => cells.isHere(callers.accountOf(accessKeyId));
  const forMembers: MemberHandlers = { callerOf: callers.callerOf };
  const [token, sharedToken] = [
    newMemberToken(platform.random),
    sharedMemberToken(credentials.keys),
  ];
  let needsSharedToken = () => false;
  const peer: ServingPeer = {
    accepts: (given) =>
      isSameToken(given, token) || (needsSharedToken() && isSameToken(given, sharedToken)),
    name: undefined,
    isReady: () => readiness.isReady,
  };
  let moves: Moves | undefined;
  const routes = [
    ...(storage.cluster ? memberRoutes(forMembers, peer) : []),
    ...(otherCells ? [cellRoute(() => moves?.service, otherCells.secrets)] : []),
  ];
  const listener = await options.listen({ callers, cells, serves, memberRoutes: routes });
  const { url, auditLog } = listener;
  peer.name = config.cluster && memberOf(config.cluster, url).name;

  const backup = new ServerBackup(context, storage);
  const metrics = diskMetrics(context.registry, () => backup.status);
  if (!config.inMemory && !config.cluster && !config.backup) metrics.withoutBackup.set(1);
  const disk = await watchDisk(context, storage.spillDir, metrics);
  const self = {
    url,
    token,
    sharedToken,
    disk,
    storeRule: callers.storeRule,
    ...localHandlers(forMembers),
  };
  const stores = await openStores(context, storage, self);
  const { catalog, magnetic, rows } = stores;
  ({ needsSharedToken } = rows);
  readiness.require(rows.problem);
  cells.follow(catalog);
  const keys = credentials.keys.filter((key) => serves(key.accessKeyId));
  await catalog.migrateSharedDatabases(keys.map((key) => callers.accountOf(key.accessKeyId)));
  await callers.open(catalog, rows.catalogBarrier);
  unusableKeysGauge(context.registry, () => callers.unusableKeys().length);
  warnAboutSettings(context, catalog);

  const supervisor = new Supervisor(logger, platform.timers);
  supervisor.add('resources', 'storage', { stop: () => storage.release() });
  supervisor.add('resources', 'stores', { stop: () => stores.close() });
  const reading = openReading(context, stores, storage, disk);
  const { workerPool, objectCache, lastValueCache } = reading;
  supervisor.add('resources', 'queries', {
    stop: () => Promise.all([objectCache.stop(), lastValueCache.stop(), workerPool.stop()]),
  });
  const warm = platform.warmUp({ workerPool, magnetic });

  // Each of these calls only those before it.
  const { creatorOf } = callers;
  const engine = newQueryEngine(context, stores, reading);
  const forWriting = { ...stores, ...reading, callers, engine, disk, cells };
  const writing = openWriting(context, storage, forWriting, supervisor);
  const changes = newChanges(context, stores, writing, { engine, creatorOf });
  const local = createQueryService({
    engine,
    changes,
    buckets: stores.buckets,
    members: rows.members,
    idPrefix: rows.idPrefix,
    backups: (caller) => backup.reportsFor(caller),
  });
  const queries = forwardingQueryService(local, rows.peers, config.region);
  const isHere = (accountId: string) =>
    cells.isHere(accountId) && cells.objectionTo(accountId) === undefined;
  const forJobs = { stores, writing, changes, queries, creatorOf, isHere };
  const jobs = await openJobs(context, forJobs, supervisor);
  // It stops before the jobs, so that they do not wait for a long rollback.
  supervisor.add('work', 'transactions', changes.transactions);

  Object.assign(forMembers, { readFragments: reading.readFragments, ingest: writing.ingest });
  const recovered = await recover(context, stores, writing);
  // A start that has failed before this point leaves the way back to the previous release open.
  const marking = await startMarking(context, stores);
  // Closing the metadata waits for a mark that is being written.
  if (marking) supervisor.add('watchers', 'marking', { stop: () => void marking.stop() });
  await workerPool.started();
  await warm;
  // Statements run from here on, and this thread matches their patterns against series indexes.
  boundBacktracking();
  const accountOf = (accessKeyId: string): string => callers.accountOf(accessKeyId);
  cellMetrics(context.registry, cells);
  if (config.cell !== undefined || catalog.state.placements.size > 0) {
    const { callCell } = otherCells ?? {};
    moves = startMoves(context, storage, stores, { cells, accountOf, callCell });
    supervisor.add('work', 'moves', { stop: () => moves?.stop() });
    // Nothing may run for an account before the other cells have had their say about it.
    await moves.compared;
  }
  await supervisor.start();
  await backup.start({ ...stores, metrics: metrics.backup, disk });

  const forOperations = { auditLog, queries, cells, clock };
  const operations = makeOperations({ ...stores, ...writing, ...jobs, ...rows, ...forOperations });
  forMembers.operations = operations;
  const snapshots = newTableSnapshots(context, {
    ...stores,
    ...writing,
    ...reading,
    disk,
    engine,
    creatorOf,
  });
  const services = {
    stores,
    queries,
    lender: local.lender,
    writing,
    changes,
    jobs,
    snapshots,
    operations,
  };
  listener.serve(services);
  readiness.ready();
  supervisor.add('watchers', 'clock', { stop: watchClock(context, rows) });
  const bus = storage.cluster?.bus;
  const stopHints = bus && serveTableShards({ bus, self: rows.name, catalog, accountOf });
  if (stopHints) supervisor.add('watchers', 'routing hints', { stop: stopHints });
  const running = { ...services, listener, backup, supervisor };
  return { ...services, listener, keys, recovered, stop: () => stop(context, running) };
}

interface Running extends MemberServices {
  readonly listener: Listener;
  readonly backup: ServerBackup;
  readonly supervisor: Supervisor;
}

async function stop({ readiness, logger }: ServerDeps, running: Running): Promise<StopOutcome> {
  const { stores, queries, snapshots, listener, backup, supervisor } = running;
  readiness.draining();
  await supervisor.stop('watchers');
  await stores.rows.leave();
  await listener.drain();
  queries.stop();
  snapshots.close();
  const isQuiet = await supervisor.stop('work');
  // The backup has its own timeout, and runs even if background work has not stopped.
  const isBackedUp = await backup.stop();
  if (isQuiet && (await supervisor.stop('resources'))) logger.info('stopped');
  return { isBackedUp };
}

/** Handles requests between members for the cases in which this member is itself the target. */
function localHandlers(handlers: MemberHandlers): Pick<SharedRowsOptions, 'takeHere' | 'readHere'> {
  return {
    takeHere: (decoded, rows) =>
      assertDefined(handlers.ingest, 'ingest').writeShards(decoded, rows),
    readHere: (request, signal) =>
      assertDefined(handlers.readFragments, 'a reader')(request, signal),
  };
}

async function recover(
  { readiness, config }: ServerDeps,
  { rows }: Stores,
  { tileScheduler }: Writing,
): Promise<RecoverySummary> {
  // Seals can free memory even before background work has started.
  const makeSpace = () => tileScheduler.makeSpace();
  const recovered = await rows.recover({
    makeSpace,
    onOverflow() {
      const refusal = replayRefusal(config, rows.memory.usage().usedBytes);
      if (refusal !== undefined) throw new UnusableDependency(refusal);
    },
    onProgress: ({ bytes, rows: count }) =>
      readiness.starting({ step: `replaying the log: ${bytes} bytes, ${count} rows` }),
  });
  // A full memory store refuses writes, so the server is not ready yet.
  if (config.cluster === undefined && rows.memory.isFull()) await makeSpace();
  return recovered;
}
