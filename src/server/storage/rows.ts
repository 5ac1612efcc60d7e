/**
 * Opens the hot rows of a server. A single server owns all of them, with one WAL. In a cluster each
 * member owns some shards and has replicas of others (docs/internals/shards.md).
 */

import type { LogIndex, ShardId } from '../../base/brand.ts';
import { SHARD_WATCH_MS } from '../../base/limits/cluster.ts';
import type { Catalog, MemberFormats } from '../../catalog/api.ts';
import {
  CatalogBarrier,
  ClusterReaders,
  forgetMember,
  isMeantFor,
  type KnownMember,
  MemberHealth,
  Members,
  membersFor,
  memberTag,
  missedBy,
  Peers,
  type PeersOptions,
  ReadBarrier,
  type ReadFragments,
  raiseShardCount,
  ShardController,
  ShardLoads,
  ShardReplicas,
  serveForgetting,
  WORKLOADS,
  WriteFence,
} from '../../cluster/api.ts';
import type { Clock } from '../../host/clock.ts';
import type { MemberRole } from '../../host/config/config.ts';
import type { Logger } from '../../host/logger.ts';
import type { Registry } from '../../host/metrics/metrics.ts';
import type { HttpPost } from '../../host/network/http-post.ts';
import { VERSION } from '../../host/process/version.ts';
import type { Timers } from '../../host/timers.ts';
import {
  createMemoryStore,
  followCatalog,
  type MemoryStore,
  openGenerations,
  type RecoveryOptions,
  type RecoverySummary,
  type SealedTiles,
} from '../../memory/api.ts';
import type { MemberReport } from '../../statements/api.ts';
import type { Logs } from '../../substrate/wal/api.ts';
import { allShards, FIRST_SHARD } from '../../tiles/api.ts';
import { type ClusterUsage, clusterMetrics } from '../metrics.ts';
import { SHARD_LOG, shardLogName } from './data-directory.ts';
import type { ClusterSubstrate } from './storage.ts';

export interface Rows {
  /** The name of this process among the members. */
  readonly name: string;
  readonly memory: MemoryStore & SealedTiles;
  readonly shards: number;
  /** Forwards rows to the members that own them; undefined for a single server. */
  readonly peers: Peers | undefined;
  readonly catalogBarrier: CatalogBarrier | undefined;
  /** The other processes that hold and read rows; undefined for a single server. */
  readonly others: ClusterReaders | undefined;
  /** The formats that the members advertise, from which the catalog learns what is allowed. */
  readonly formats: MemberFormats;
  /** Resolves with the highest RECORDS_FORMAT that all members support. */
  commonFormat(): Promise<number>;
  /** Adds shards up to this total; undefined for a single server. */
  readonly raiseShardCount: ((total: number) => Promise<void>) | undefined;
  /** Resolves with whether the member was known; undefined for a single server. */
  readonly forgetMember: ((name: string) => Promise<boolean>) | undefined;
  /** Whether a member of a release up to 0.6.0 has been heard, which needs the shared token. */
  needsSharedToken(): boolean;
  /** Returns why this member cannot serve now, if it cannot. */
  problem(): string | undefined;
  /** Whether this process is the one that runs scheduled queries. */
  runsSchedules(): boolean;
  /** Describes the processes that store rows. */
  members(): readonly MemberReport[];
  /**
   * How far this machine's clock is ahead of most members, negative if it is behind; undefined for
   * a single server.
   */
  readonly clockAheadMs: (() => number) | undefined;
  /** Exchanges the trusted time with the other members; undefined for a single server. */
  readonly trustedTime:
    | { announce(nowMs: () => number): void; ofMembers(): readonly number[] }
    | undefined;
  /** The end positions of all shards' WALs; undefined for a single server. */
  readonly written: WrittenRows | undefined;
  /** The ids of all queries that this process runs begin with this. */
  readonly idPrefix: string;
  /** Resolves when all rows can be queried. */
  recover(options: RecoveryOptions): Promise<RecoverySummary>;
  /** Hands the shards that this member owns over to others, if some can take them. */
  leave(): Promise<void>;
  close(): Promise<void>;
}

export interface WrittenRows {
  /** Returns a token that changes soon after rows are written. */
  changeToken(): string;
  /**
   * Returns for each shard the index after its last entry: all that was acknowledged before the
   * call, by any member. Throws when a shard has no owner for long.
   */
  ends(): Promise<ReadonlyMap<ShardId, LogIndex>>;
}

interface RowsOptions {
  readonly catalog: Catalog;
  readonly memoryLimitBytes: number;
  /** The RECORDS_FORMAT that this process admits to (compatibility.ts). */
  readonly recordsFormat: number;
  readonly registry: Registry;
  readonly logger: Logger;
}

/** Whether this process runs the cluster-wide singleton tasks, as the owner of the first shard. */
export function isFirst(memory: MemoryStore): boolean {
  return memory.isOwned(FIRST_SHARD);
}

export function runningMembers(rows: Pick<Rows, 'members'>): readonly string[] {
  const running = rows.members().filter(({ state }) => state === 'running' || state === 'leaving');
  return running.map(({ name }) => name);
}

export async function ownRows(
  logs: Logs,
  options: RowsOptions & { readonly url: string },
): Promise<Rows> {
  const { catalog, memoryLimitBytes, recordsFormat, registry, url } = options;
  const memory = createMemoryStore({ memoryLimitBytes, registry });
  const log = await logs.open(SHARD_LOG, { writer: `tessera-${process.pid}` });
  const report = reportOfOnly(url);
  return {
    name: report.name,
    memory,
    get shards() {
      return catalog.state.shards;
    },
    peers: undefined,
    catalogBarrier: undefined,
    others: undefined,
    formats: { self: report, present: [{ name: report.name, recordsFormat }], hasHeardAll: true },
    commonFormat: () => Promise.resolve(recordsFormat),
    raiseShardCount: undefined,
    forgetMember: undefined,
    needsSharedToken: () => false,
    problem: () => undefined,
    runsSchedules: () => isFirst(memory),
    members: () => [report],
    clockAheadMs: undefined,
    trustedTime: undefined,
    written: undefined,
    idPrefix: '',
    async recover(options) {
      openGenerations(memory, catalog);
      // Tiles may be sealed during WAL replay, to free memory for the remaining entries.
      followCatalog(memory, catalog);
      return await memory.own(FIRST_SHARD, log, options);
    },
    leave: () => Promise.resolve(),
    close: () => log.close(),
  };
}

/** The longest that a member takes to hand over its shards. Each takes some milliseconds. */
const LEAVE_MS_MAX = 5000;
const NO_ROWS: RecoverySummary = { entries: 0, rows: 0, bytes: 0, skippedEntries: 0 };

export interface SharedRowsOptions extends RowsOptions {
  readonly self: Readonly<Record<'name' | 'zone' | 'url' | 'token', string>>;
  readonly role: MemberRole;
  /** The number of shards that a new cluster gets. An existing one keeps its own. */
  readonly shards: number;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Sends requests to other processes, by default with the token that older releases expect. */
  readonly post: HttpPost;
  readonly takeHere: PeersOptions['takeHere'];
  readonly readHere: ReadFragments;
}

export async function shareRows(
  substrate: ClusterSubstrate,
  options: SharedRowsOptions,
): Promise<Rows> {
  const { catalog, memoryLimitBytes, registry, logger, self, post, takeHere, readHere } = options;
  const { bus, logs, natsServers, natsState } = substrate;
  const { clock, timers } = options;
  // Listing the logs takes as long as their slowest server, and members can start without it.
  logs.list().catch((err: unknown) => logger.error({ err }, 'listing the WAL streams failed'));
  await catalog.fixShards(options.shards);
  const memory = createMemoryStore({
    memoryLimitBytes,
    registry,
    catchUp: () => catalog.catchUp(),
    onLost: (shard) => sharing.scheduler.lost(shard),
  });
  const sharing = shareShards(substrate, { ...options, memory });
  const { members, health, copies, scheduler, barrier, catalogBarrier, isHeld } = sharing;
  const { probes } = health;
  const stopForgetting = serveForgetting(bus, members);
  clusterMetrics(registry, () =>
    usageOf({ shards: catalog.state.shards, memory, members, copies, natsServers, natsState }),
  );
  const fence = new WriteFence(bus, self.name);
  const pass = () => barrier.passAll();
  const deps = { bus, clock, timers, members, probes, post };
  const untilCurrent = () => catalogBarrier.untilCurrent();
  const others = new ClusterReaders({
    ...deps,
    pass: () => barrier.pass(),
    untilCurrent,
    isHeld,
    readHere,
  });
  return {
    name: self.name,
    memory,
    get shards() {
      return catalog.state.shards;
    },
    others,
    catalogBarrier,
    formats: members,
    async commonFormat() {
      while (!members.hasHeardAll) await timers.sleep(SHARD_WATCH_MS);
      return members.commonFormat;
    },
    raiseShardCount: (total) =>
      raiseShardCount(total, { catalog, members, logs, logName: shardLogName, untilOwned: pass }),
    forgetMember: (name) => forgetMember(name, bus, members),
    needsSharedToken: () => members.known.some(({ token }) => token === undefined),
    problem: () => health.problem,
    runsSchedules: () => runsSchedules(members, memory),
    members: () => members.all.map(reportOf),
    clockAheadMs: () => members.clockAheadMs,
    trustedTime: {
      announce(nowMs) {
        members.trustedMs = nowMs;
      },
      ofMembers: () => members.trustedTimes,
    },
    written: { changeToken: () => changeTokenOf(members, clock), ends: pass },
    peers: new Peers({ ...deps, catalog, fence, takeHere }),
    idPrefix: memberTag(self.name),
    async recover({ onProgress }) {
      openGenerations(memory, catalog);
      followCatalog(memory, catalog);
      copies.start();
      scheduler.start();
      // A new replica must first read all unsealed rows.
      while (!copies.isComplete || !(await isPassed(pass()))) {
        onProgress?.({ ...NO_ROWS, rows: memory.usage().rows });
        await timers.sleep(SHARD_WATCH_MS);
        members.requireOwnIdentity();
      }
      members.started();
      return { ...NO_ROWS, rows: memory.usage().rows };
    },
    leave: () => scheduler.handOver(clock.elapsedMs() + LEAVE_MS_MAX),
    async close() {
      barrier.stop();
      catalogBarrier.stop();
      stopForgetting();
      health.stop();
      members.stop();
      others.stop();
      fence.stop();
      await scheduler.stop();
      await copies.stop();
    },
  };
}

/** Builds membership tracking, shard ownership, replication, and the read barriers. */
function shareShards(
  { bus, logs, metadataZone, store }: ClusterSubstrate,
  options: SharedRowsOptions & { readonly memory: MemoryStore & SealedTiles },
) {
  const { memory, catalog, self, role, logger, clock, timers, post } = options;
  let copies: ShardReplicas | undefined;
  const isHeld = (shard: ShardId): boolean => copies?.isHeld(shard) === true;
  const all = () => allShards(catalog.state);
  const loads = new ShardLoads(memory, clock);
  const owned = () =>
    new Map(
      all()
        .filter((shard) => memory.isOwned(shard))
        .map((shard) => [shard, loads.of(shard)]),
    );
  const members = new Members({
    bus,
    clock,
    timers,
    owned,
    held: () => all().filter(isHeld),
    applied: (shard) => memory.applied(shard),
    self: { ...self, role, version: VERSION },
    recordsFormat: options.recordsFormat,
  });
  const deps = { logs, logName: shardLogName, memory, members, clock, timers, logger };
  const ownCopies = new ShardReplicas({ shards: () => catalog.state.shards, ...deps });
  copies = ownCopies;
  const onDiverged = (shard: ShardId): void => ownCopies.reread(shard);
  const isAnnounced = (shard: ShardId): Promise<boolean> => barrier.isAnnounced(shard);
  const scheduler = new ShardController({
    catalog,
    metadataZone: (): MemberHealth['metadataZone'] => health.metadataZone,
    onDiverged,
    isAnnounced,
    ...deps,
  });
  const catalogBarrier = new CatalogBarrier({ bus, members, catalog, clock, timers });
  const barrier = new ReadBarrier({
    self: self.name,
    bus,
    memory,
    catalog,
    clock,
    timers,
    isHeld,
    isOurs: (shard, agoMs): Promise<boolean> => scheduler.isOurs(shard, agoMs),
    untilCurrent: () => catalogBarrier.untilCurrent(),
  });
  const askOwners = () => barrier.passAll();
  const health = new MemberHealth({ ...deps, catalog, post, metadataZone, store, askOwners });
  return { members, health, copies: ownCopies, scheduler, barrier, catalogBarrier, isHeld };
}

/**
 * With roles, the query member whose name sorts first runs scheduled queries. Two members may
 * briefly disagree about that, as in any failover, and the scheduler records each run only once.
 */
function runsSchedules(members: Members, memory: MemoryStore): boolean {
  if (members.present.every(({ role }) => role === 'all')) return isFirst(memory);
  const serving = members.staying.filter(({ isStarting }) => !isStarting);
  return membersFor('query', serving)[0]?.name === members.self.name;
}

function changeTokenOf({ present }: Members, clock: Clock): string {
  const ends = present.flatMap(({ owns, applied }) => {
    // Members of older versions do not report their applied positions.
    if (applied.size < owns.size) return `${clock.nowMs()}`;
    return [...applied].map(([shard, index]) => `${shard}:${index}`);
  });
  return ends.sort().join();
}

function usageOf({
  shards,
  memory,
  members,
  copies,
  natsServers,
  natsState,
}: Pick<ClusterSubstrate, 'natsServers' | 'natsState'> & {
  readonly shards: number;
  readonly memory: MemoryStore & SealedTiles;
  readonly members: Members;
  readonly copies: ShardReplicas;
}): ClusterUsage {
  const byZone = new Map<string, number>();
  for (const { member, isPresent } of members.all) {
    byZone.set(member.zone, (byZone.get(member.zone) ?? 0) + (isPresent ? 1 : 0));
  }
  const { present, self } = members;
  const owned = new Set(present.flatMap(({ owns }) => [...owns.keys()]));
  const byRole = WORKLOADS.map(
    (role) => [role, present.filter((member) => isMeantFor(role, member)).length] as const,
  );
  return {
    clockAheadMs: members.clockAheadMs,
    missedBy: self.health?.faults ? missedBy(self, members.others) : [],
    members: byZone,
    membersByRole: new Map(byRole),
    isRoleSuspended: members.find(self.name)?.role !== self.role,
    natsServers: natsServers(),
    natsState: natsState(),
    shardsOwned: self.owns.size,
    shardsWithoutOwner: allShards({ shards }).filter((shard) => !owned.has(shard)).length,
    copiesMissing: copies.missing,
    copiesBehind: entriesBehind(members, memory, copies),
  };
}

/** The largest lag of a local replica behind the position that its owner reported, in entries. */
function entriesBehind(members: Members, memory: MemoryStore, copies: ShardReplicas): number {
  const behind = members.present.flatMap(({ applied }) =>
    [...applied].map(([shard, reported]) =>
      copies.isHeld(shard) ? reported - memory.applied(shard) : 0,
    ),
  );
  return Math.max(0, ...behind);
}

/** Describes a member for SHOW MEMBERS. */
function reportOf({ member, isPresent, silentMs }: KnownMember): MemberReport {
  const { name, zone, url, isLeaving, owns, version, role = 'all' } = member;
  return {
    name,
    zone,
    url,
    silentMs,
    version,
    role,
    state: isPresent ? (isLeaving ? 'leaving' : 'running') : isLeaving ? 'left' : 'silent',
    // Others take over the shards of one that is gone.
    shards: isPresent ? owns.size : 0,
  };
}

function reportOfOnly(url: string): MemberReport {
  const { host: name } = new URL(url);
  return {
    name,
    zone: '',
    url,
    state: 'running',
    shards: 1,
    silentMs: 0,
    version: VERSION,
    role: 'all',
  };
}

function isPassed(passing: Promise<unknown>): Promise<boolean> {
  return passing.then(
    () => true,
    () => false,
  );
}
