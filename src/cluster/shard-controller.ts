/**
 * Handles failover and rebalancing: ensures that every shard has an owner, and that this member
 * owns the shards assigned to it.
 *
 *   replica ── assigned here, and the owner is down or the load is uneven ──► take over:
 *      ▲          1. catch up on metadata  check that the takeover is still needed
 *      │          2. open the WAL          this fences off the old owner's appends
 *      │          3. record the new owner  all members learn it, and the old owner's tile changes
 *      │          4. own the shard         apply missing entries, then accept writes
 *      └──────── the WAL or the metadata shows that another member has taken over ◄── owner
 *
 * Several members may try at once. The WAL lets one win; the others notice and follow it. Step 1
 * stops a partitioned member, to which all others appear down, from taking the WAL. It also blocks
 * takeovers while the metadata log has no leader and cannot be written.
 *
 * A query member owns shards only while no other member is available (roles.ts).
 *
 * A member with a skewed clock owns no shards, because it would run scheduled queries and seal rows
 * at the wrong times.
 *
 * Losing the metadata leader blocks commits, and therefore takeovers, for a few seconds. Members in
 * the leader's zone own no shards if other members are available, so a zone outage loses either
 * owners or the leader, never both. While a zone is out, a takeover may have to wait for an
 * election, so no shard is taken from a healthy owner then.
 */

import type { ShardId } from '../base/brand.ts';
import {
  MEMBER_HEARTBEAT_MS,
  MEMBER_SILENCE_MS,
  SHARD_HELD_MS,
  SHARD_MOVE_AFTER_MS,
  SHARD_RETRY_MS,
  SHARD_WATCH_MS,
  ZONE_OUT_MS_MAX,
} from '../base/limits/cluster.ts';
import type { Catalog } from '../catalog/api.ts';
import { BackgroundTask } from '../host/background-task.ts';
import type { Clock } from '../host/clock.ts';
import type { Logger } from '../host/logger.ts';
import type { Timers } from '../host/timers.ts';
import { type MemoryStore, NotOwner } from '../memory/api.ts';
import {
  type FollowedLogs,
  LogDiverged,
  LogIncomplete,
  type SharedLog,
  StaleWriter,
} from '../substrate/wal/api.ts';
import { allShards } from '../tiles/api.ts';
import type { Member, Members } from './members.ts';
import { type Fits, placeOwners, placeShards } from './placement.ts';
import { membersFor } from './roles.ts';

/**
 * Polling interval for the metadata leader's zone, which changes only when a zone fails or
 * restarts.
 */
const LEADER_WATCH_MS = 2000;

/** A member that was cut off has heard all live members after this time. */
const HEARING_MS = 3 * MEMBER_HEARTBEAT_MS;

/** Retry interval while a shard's WAL is lost, which requires operator intervention. */
const LOST_RETRY_MS = 30_000;

export interface ShardControllerOptions {
  readonly logs: FollowedLogs;
  readonly logName: (shard: ShardId) => string;
  readonly memory: MemoryStore;
  readonly catalog: Catalog;
  readonly members: Members;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Resolves with the metadata leader's zone, if known. */
  readonly metadataZone: () => Promise<string | undefined>;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  /** As in ReadBarrier. */
  readonly isAnnounced: (shard: ShardId) => Promise<boolean>;
  /** Called when the shard's rows have diverged from its WAL. */
  readonly onDiverged: (shard: ShardId) => void;
}

export class ShardController {
  readonly #options: ShardControllerOptions;
  readonly #logs = new Map<ShardId, SharedLog>();
  /** Shards that this member is taking over or giving up. */
  readonly #changing = new Map<ShardId, Promise<void>>();
  readonly #disposers: (() => void)[] = [];
  #startMs = 0;
  /** The time when each shard was last known to have an owner that accepts rows. */
  readonly #heldMs = new Map<ShardId, number>();
  #metadataZone: string | undefined;
  /** The current candidates for ownership, and when that set last changed. */
  #present = { names: '', sinceMs: 0 };
  /** When this member last heard no other one, which more often means that it is cut off. */
  #aloneMs = Number.NEGATIVE_INFINITY;
  #isStopped = false;

  constructor(options: ShardControllerOptions) {
    this.#options = options;
  }

  start(): void {
    const { timers, catalog, clock } = this.#options;
    this.#startMs = clock.elapsedMs();
    const leaderPoller = new BackgroundTask({
      timers,
      intervalMs: LEADER_WATCH_MS,
      runsAtStart: true,
      run: () => this.#pollLeaderZone(),
    });
    this.#disposers.push(
      timers.every(SHARD_WATCH_MS, () => this.#reconcile()),
      () => void leaderPoller.stop(),
      catalog.onChange((change) => {
        if (change.kind === 'shard-owned') this.#reconcile();
      }),
    );
    leaderPoller.start();
  }

  /** Call when the WAL has rejected an append because another member owns the shard. */
  lost(shard: ShardId): void {
    this.#change(shard, () => this.#release(shard));
  }

  /**
   * Whether no other member had accepted rows for the shard as of `agoMs` before the call. Waits
   * for the WAL's servers to respond.
   */
  async isOurs(shard: ShardId, agoMs: number): Promise<boolean> {
    const log = this.#logs.get(shard);
    try {
      await log?.confirm(agoMs);
      return this.#logs.has(shard);
    } catch {
      // The shard has a newer owner, which may have failed since. On an idle shard, no rejected
      // append would reveal that to this member.
      if (this.#logs.get(shard) === log) this.lost(shard);
      return false;
    }
  }

  /** Waits until other members have taken over the shards of this one, or until `untilMs`. */
  async handOver(untilMs: number): Promise<void> {
    const { members, clock, timers, memory, catalog } = this.#options;
    members.leave();
    const ownsAny = () => allShards(catalog.state).some((shard) => memory.isOwned(shard));
    while (clock.elapsedMs() < untilMs && ownsAny()) {
      if (members.present.every(({ isLeaving }) => isLeaving)) return;
      await timers.sleep(SHARD_WATCH_MS);
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const end of this.#disposers.splice(0)) end();
    await Promise.all(this.#changing.values());
    for (const log of this.#logs.values()) await log.close();
  }

  #reconcile(): void {
    const { members, memory, catalog, clock } = this.#options;
    // Until the first heartbeats arrive, every shard would appear to have no owner.
    if (clock.elapsedMs() - this.#startMs < MEMBER_SILENCE_MS) return;
    if (members.present.length === 1 && members.known.length > 0) this.#aloneMs = clock.elapsedMs();
    const requested = this.#shardsToTakeOver();
    for (const shard of allShards(catalog.state)) {
      const isOurs = catalog.state.owners.get(shard) === members.self.name;
      if (requested.has(shard)) this.#change(shard, () => this.#takeOver(shard));
      else if (memory.isOwned(shard) && !isOurs) this.#change(shard, () => this.#release(shard));
    }
  }

  /** Returns the shards that this member does not own and should take over now. */
  #shardsToTakeOver(): ReadonlySet<ShardId> {
    const { members, memory, catalog, clock } = this.#options;
    const { staying, self } = members;
    const ingesting = membersFor('ingest', staying);
    const candidates = this.#candidates(ingesting);
    const names = candidates.join(' ');
    if (names !== this.#present.names || this.#isZoneOut())
      this.#present = { names, sinceMs: clock.elapsedMs() };
    const isSettled = clock.elapsedMs() - this.#present.sinceMs > SHARD_MOVE_AFTER_MS;
    const { shards, owners } = catalog.state;
    const loadOf = (shard: ShardId) => loadAmong(staying, shard);
    const placement = { shards, members: candidates, owners, loadOf, fits: this.#fits(ingesting) };
    const requested = new Set<ShardId>();
    for (const [shard, should] of placeOwners(placement)) {
      if (should !== self.name || memory.isOwned(shard)) continue;
      // A healthy owner keeps the shard until its rows are here, or writes would wait for them.
      const canMove = isSettled && self.holds.has(shard);
      if (canMove || this.#isOrphan(shard, staying)) requested.add(shard);
    }
    return requested;
  }

  /** Whether all members of a zone have lately become silent, without having left. */
  readonly #isZoneOut = (): boolean => {
    const { all, present } = this.#options.members;
    const isServed = (zone: string) => present.some((member) => member.zone === zone);
    return all.some(
      ({ member, silentMs }) =>
        silentMs < ZONE_OUT_MS_MAX && !member.isLeaving && !isServed(member.zone),
    );
  };

  /** Whether none of the other members that are staying accepts rows of the shard. */
  #isOrphan(shard: ShardId, staying: readonly Member[]): boolean {
    const { members, catalog } = this.#options;
    const owner = catalog.state.owners.get(shard);
    if (owner === members.self.name) return true;
    return !this.#isHeld(
      shard,
      staying.find(({ name }) => name === owner),
    );
  }

  /**
   * Whether the owner is live and accepts rows, or was recorded only recently. An owner that has
   * lost the WAL or cannot read it is live but accepts no rows.
   */
  #isHeld(shard: ShardId, owner: Member | undefined): boolean {
    const nowMs = this.#options.clock.elapsedMs();
    if (owner === undefined) return false;
    if (owner.owns.has(shard)) this.#heldMs.set(shard, nowMs);
    const heldMs = this.#heldMs.get(shard) ?? nowMs;
    this.#heldMs.set(shard, heldMs);
    return nowMs - heldMs < SHARD_HELD_MS;
  }

  /**
   * A new owner should already have the shard's rows. Prefer a member that will also keep them,
   * because it is assigned its zone's replica.
   */
  #fits(staying: readonly Member[]): readonly Fits[] {
    const { shards } = this.#options.catalog.state;
    const byName = new Map(staying.map((member) => [member.name, member]));
    const homes = new Map(
      [...new Set(staying.map(({ zone }) => zone))].map((zone) => {
        const members = staying.filter((member) => member.zone === zone);
        return [
          zone,
          placeShards(
            shards,
            members.map(({ name }) => name),
          ),
        ] as const;
      }),
    );
    const holds: Fits = (name, shard) => byName.get(name)?.holds.has(shard) === true;
    const keeps: Fits = (name, shard) =>
      holds(name, shard) && homes.get(byName.get(name)!.zone)?.get(shard) === name;
    return [keeps, holds];
  }

  /** Returns the names of the members that may own shards. */
  #candidates(staying: readonly Member[]): readonly string[] {
    const apart = staying.filter(({ zone }) => zone !== this.#metadataZone);
    return (apart.length > 0 ? apart : staying).map(({ name }) => name);
  }

  async #pollLeaderZone(): Promise<void> {
    // Keep the last known zone while there is no leader or no response.
    const zone = await this.#options.metadataZone().catch(() => undefined);
    this.#metadataZone = zone ?? this.#metadataZone;
  }

  /** Runs one transition per shard at a time. The next #reconcile() picks up any remaining work. */
  #change(shard: ShardId, change: () => Promise<void>): void {
    if (this.#changing.has(shard) || this.#isStopped) return;
    const { logger, timers, onDiverged } = this.#options;
    const changing = change()
      .catch(async (error) => {
        if (error instanceof LogDiverged) onDiverged(shard);
        logger.warn({ err: error, shard }, 'shard failover failed; retrying');
        await timers.sleep(error instanceof LogIncomplete ? LOST_RETRY_MS : SHARD_RETRY_MS);
      })
      .finally(() => this.#changing.delete(shard));
    this.#changing.set(shard, changing);
  }

  async #takeOver(shard: ShardId): Promise<void> {
    const { logs, logName, members, catalog, memory, clock, logger, isAnnounced } = this.#options;
    await catalog.catchUp();
    // The metadata may arrive before the heartbeats of the new owner.
    if (clock.elapsedMs() - this.#aloneMs < HEARING_MS)
      await this.#options.timers.sleep(HEARING_MS);
    if (!(await isAnnounced(shard))) return;
    const startMs = clock.elapsedMs();
    const writer = members.self.name;
    // An owner that recovers in time keeps the shard. After a while the metadata may be stale, so
    // leave it to the next attempt, which catches up again.
    const isWanted = () =>
      clock.elapsedMs() - startMs < SHARD_HELD_MS && this.#shardsToTakeOver().has(shard);
    if (!isWanted()) return;
    try {
      const isKnown = catalog.state.owners.has(shard);
      const log = await logs.open(logName(shard), {
        writer,
        isWanted,
        isKnown,
        isZoneOut: this.#isZoneOut,
      });
      await this.#logs.get(shard)?.close();
      this.#logs.set(shard, log);
      await catalog.ownShard(shard, writer);
      await memory.own(shard, log);
      logger.info({ shard, ms: Math.round(clock.elapsedMs() - startMs) }, 'shard taken over');
    } catch (error) {
      await this.#release(shard);
      const isOvertaken = error instanceof StaleWriter || error instanceof NotOwner;
      if (!isOvertaken) throw error;
    }
  }

  async #release(shard: ShardId): Promise<void> {
    const log = this.#logs.get(shard);
    this.#logs.delete(shard);
    await this.#options.memory.disown(shard);
    await log?.close();
  }
}

/** Returns the load that the shard's owner announces, or that of an idle shard. */
function loadAmong(members: readonly Member[], shard: ShardId): number {
  return members.find(({ owns }) => owns.has(shard))?.owns.get(shard) ?? 1;
}
