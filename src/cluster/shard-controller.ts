/**
 * Makes sure that every shard has an owner, and that this member owns the shards that it should.
 *
 *   replica ── should be owned here, and its owner is gone or the load uneven ──► take over:
 *      ▲          1. read all metadata     is that still so?
 *      │          2. open the log          which refuses appends of the old owner from now on
 *      │          3. record the new owner  all members know it, and what the old one did with tiles
 *      │          4. own the shard         missing entries are applied, and writes are accepted
 *      └──────── the log or the metadata says that another member has taken over ◄── owner
 *
 * Several members may try at once. The log lets one of them win, and the others notice and follow.
 * The first step prevents a member that was cut off, and believes all others lost, from taking the
 * log. It also prevents any take-over while the metadata have no leader and cannot be written.
 *
 * A member whose clock is wrong owns no shards, because it would run scheduled queries too early or
 * too late, and seal rows at wrong times.
 *
 * When the leader of the metadata is lost, nothing can be recorded for some seconds, and no shard
 * can be taken over. So members in the zone of the leader own no shards while there are others.
 * Then the loss of one zone costs either owners or the leader, never both.
 */
import type { ShardId } from '../base/brand.ts';
import {
  MEMBER_SILENCE_MS,
  SHARD_HELD_MS,
  SHARD_MOVE_AFTER_MS,
  SHARD_RETRY_MS,
  SHARD_WATCH_MS,
} from '../base/limits/cluster.ts';
import type { Catalog } from '../catalog/api.ts';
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
import type { Member, Members } from './members.ts';
import { type Fits, placeOwners, placeShards } from './placement.ts';

/**
 * Interval at which the zone of the metadata's leader is looked up. It changes only when a zone is
 * lost or restarted.
 */
const LEADER_WATCH_MS = 2000;

/** Pause between two attempts while the log of a shard is gone, which only people can mend. */
const LOST_RETRY_MS = 30_000;

export interface ShardControllerOptions {
  readonly shards: number;
  readonly logs: FollowedLogs;
  readonly logName: (shard: ShardId) => string;
  readonly memory: MemoryStore;
  readonly catalog: Catalog;
  readonly members: Members;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Resolves with the zone of the metadata's leader, if it is known. */
  readonly metadataZone: () => Promise<string | undefined>;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  /** Called when the rows of the shard turn out to differ from its log. */
  readonly onDiverged: (shard: ShardId) => void;
}

export class ShardController {
  readonly #options: ShardControllerOptions;
  readonly #logs = new Map<ShardId, SharedLog>();
  /** Shards that this member is taking over or giving up. */
  readonly #changing = new Map<ShardId, Promise<void>>();
  readonly #endings: (() => void)[] = [];
  #startMs = 0;
  /** The time when each shard was last known to have an owner that accepts rows. */
  readonly #heldMs = new Map<ShardId, number>();
  #metadataZone: string | undefined;
  #isAskingLeader = false;
  /** The members that can own shards, and the time since when these are the same. */
  #present = { names: '', sinceMs: 0 };
  #isStopped = false;

  constructor(options: ShardControllerOptions) {
    this.#options = options;
  }

  start(): void {
    const { timers, catalog, clock } = this.#options;
    this.#startMs = clock.elapsedMs();
    this.#endings.push(
      timers.every(SHARD_WATCH_MS, () => this.#look()),
      timers.every(LEADER_WATCH_MS, () => void this.#askLeader()),
      catalog.onChange((change) => {
        if (change.kind === 'shard-owned') this.#look();
      }),
    );
    void this.#askLeader();
  }

  /** To be called when the log has refused an append, because another member owns the shard. */
  lost(shard: ShardId): void {
    this.#change(shard, () => this.#giveUp(shard));
  }

  /**
   * Whether no other member had accepted rows of the shard up to `agoMs` before the call. Waits
   * until the servers of the log have answered.
   */
  async isOurs(shard: ShardId, agoMs: number): Promise<boolean> {
    const log = this.#logs.get(shard);
    try {
      await log?.confirm(agoMs);
      return this.#logs.has(shard);
    } catch {
      // The shard has a newer owner, which may have failed since. Without writes to the shard, no
      // refused append would tell this member.
      if (this.#logs.get(shard) === log) this.lost(shard);
      return false;
    }
  }

  /** Waits until other members have taken over the shards of this one, or until `untilMs`. */
  async handOver(untilMs: number): Promise<void> {
    const { members, clock, timers, memory, shards } = this.#options;
    members.leave();
    const all = Array.from({ length: shards }, (_, shard) => shard as ShardId);
    while (clock.elapsedMs() < untilMs && all.some((shard) => memory.isOwned(shard))) {
      if (members.present.every(({ isLeaving }) => isLeaving)) return;
      await timers.sleep(SHARD_WATCH_MS);
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const end of this.#endings.splice(0)) end();
    await Promise.all(this.#changing.values());
    for (const log of this.#logs.values()) await log.close();
  }

  #look(): void {
    const { members, shards, memory, catalog, clock } = this.#options;
    // Before the others have been heard, every shard would seem to have no owner.
    if (clock.elapsedMs() - this.#startMs < MEMBER_SILENCE_MS) return;
    const wanted = this.#wanted();
    for (let shard = 0 as ShardId; shard < shards; shard = (shard + 1) as ShardId) {
      const isOurs = catalog.state.owners.get(shard) === members.self.name;
      if (wanted.has(shard)) this.#change(shard, () => this.#takeOver(shard));
      else if (memory.isOwned(shard) && !isOurs) this.#change(shard, () => this.#giveUp(shard));
    }
  }

  /** Returns the shards that this member does not own and should take over now. */
  #wanted(): ReadonlySet<ShardId> {
    const { members, shards, memory, catalog, clock } = this.#options;
    const wrong = members.withWrongClocks;
    const staying = members.present.filter(({ isLeaving, name }) => !isLeaving && !wrong.has(name));
    const candidates = this.#candidates(staying);
    const names = candidates.join(' ');
    if (names !== this.#present.names) this.#present = { names, sinceMs: clock.elapsedMs() };
    const isSettled = clock.elapsedMs() - this.#present.sinceMs > SHARD_MOVE_AFTER_MS;
    const { owners } = catalog.state;
    const loadOf = (shard: ShardId) => loadAmong(staying, shard);
    const places = { shards, members: candidates, owners, loadOf, fits: this.#fits(staying) };
    const wanted = new Set<ShardId>();
    for (const [shard, should] of placeOwners(places)) {
      if (should !== members.self.name || memory.isOwned(shard)) continue;
      if (isSettled || this.#isOrphan(shard, staying)) wanted.add(shard);
    }
    return wanted;
  }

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
   * Whether the owner is there and accepts rows, or has only just been recorded. An owner that has
   * lost the log or cannot read it is there but accepts no rows.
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
   * A new owner should have the shard's rows already. Best is a member that also keeps them,
   * because it holds the shard for its zone.
   */
  #fits(staying: readonly Member[]): readonly Fits[] {
    const { shards } = this.#options;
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

  async #askLeader(): Promise<void> {
    if (this.#isAskingLeader) return;
    this.#isAskingLeader = true;
    // While there is no leader, or no answer, the last known zone counts.
    const zone = await this.#options.metadataZone().catch(() => undefined);
    this.#metadataZone = zone ?? this.#metadataZone;
    this.#isAskingLeader = false;
  }

  /** Makes one change of a shard at a time. The next #look() finds out what remains to be done. */
  #change(shard: ShardId, change: () => Promise<void>): void {
    if (this.#changing.has(shard) || this.#isStopped) return;
    const { logger, timers, onDiverged } = this.#options;
    const changing = change()
      .catch(async (error) => {
        if (error instanceof LogDiverged) onDiverged(shard);
        logger.warn({ err: error, shard }, 'a shard did not change its owner; trying again');
        await timers.sleep(error instanceof LogIncomplete ? LOST_RETRY_MS : SHARD_RETRY_MS);
      })
      .finally(() => this.#changing.delete(shard));
    this.#changing.set(shard, changing);
  }

  async #takeOver(shard: ShardId): Promise<void> {
    const { logs, logName, members, catalog, memory, clock, logger } = this.#options;
    await catalog.catchUp();
    const startMs = clock.elapsedMs();
    const writer = members.self.name;
    // An owner that comes back in time keeps the shard. After a while the metadata may be outdated,
    // and the next attempt reads them again.
    const isWanted = () => clock.elapsedMs() - startMs < SHARD_HELD_MS && this.#wanted().has(shard);
    if (!isWanted()) return;
    try {
      const isKnown = catalog.state.owners.has(shard);
      const log = await logs.open(logName(shard), { writer, isWanted, isKnown });
      await this.#logs.get(shard)?.close();
      this.#logs.set(shard, log);
      await catalog.ownShard(shard, writer);
      await memory.own(shard, log);
      logger.info({ shard, ms: Math.round(clock.elapsedMs() - startMs) }, 'shard taken over');
    } catch (error) {
      await this.#giveUp(shard);
      const isOvertaken = error instanceof StaleWriter || error instanceof NotOwner;
      if (!isOvertaken) throw error;
    }
  }

  async #giveUp(shard: ShardId): Promise<void> {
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
