/**
 * Takes shards over and gives them up. takeover-policy.ts decides when.
 *
 *   replica ── the policy wants the shard here ──► take over:
 *      ▲          1. catch up on metadata  check that the takeover is still needed
 *      │          2. open the WAL          this fences off the old owner's appends
 *      │          3. record the new owner  all members learn it, and the old owner's tile changes
 *      │          4. own the shard         apply missing entries, then accept writes
 *      └──────── the WAL or the metadata shows that another member has taken over ◄── owner
 *
 * Several members may try at once. The WAL lets one win; the others notice and follow it. Step 1
 * stops a partitioned member, to which all others appear down, from taking the WAL. It also blocks
 * takeovers while the metadata log has no leader and cannot be written.
 */

import type { ShardId } from '../base/brand.ts';
import {
  MEMBER_HEARTBEAT_MS,
  MEMBER_SILENCE_MS,
  SHARD_HELD_MS,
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
import { allShards } from '../tiles/api.ts';
import type { Members } from './members.ts';
import { TakeoverPolicy, type TakeoverPolicyOptions } from './takeover-policy.ts';

/** A member that was cut off has heard all live members after this time. */
const HEARING_MS = 3 * MEMBER_HEARTBEAT_MS;

/** Retry interval while a shard's WAL is lost, which requires operator intervention. */
const LOST_RETRY_MS = 30_000;

export interface ShardControllerOptions extends Pick<TakeoverPolicyOptions, 'metadataZone'> {
  readonly logs: FollowedLogs;
  readonly logName: (shard: ShardId) => string;
  readonly memory: MemoryStore;
  readonly catalog: Catalog;
  readonly members: Members;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  /** As in ReadBarrier. */
  readonly isAnnounced: (shard: ShardId) => Promise<boolean>;
  /** Called when the shard's rows have diverged from its WAL. */
  readonly onDiverged: (shard: ShardId) => void;
}

export class ShardController {
  readonly #options: ShardControllerOptions;
  readonly #policy: TakeoverPolicy;
  readonly #logs = new Map<ShardId, SharedLog>();
  /** Shards that this member is taking over or giving up. */
  readonly #changing = new Map<ShardId, Promise<void>>();
  readonly #disposers: (() => void)[] = [];
  #startMs = 0;
  /** When this member last heard no other one, which more often means that it is cut off. */
  #aloneMs = Number.NEGATIVE_INFINITY;
  #isStopped = false;

  constructor(options: ShardControllerOptions) {
    this.#options = options;
    this.#policy = new TakeoverPolicy(options);
  }

  start(): void {
    const { timers, catalog, clock } = this.#options;
    this.#startMs = clock.elapsedMs();
    this.#disposers.push(
      timers.every(SHARD_WATCH_MS, () => this.#reconcile()),
      catalog.onChange((change) => {
        if (change.kind === 'shard-owned') this.#reconcile();
      }),
    );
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
    const requested = this.#policy.shardsToTakeOver();
    for (const shard of allShards(catalog.state)) {
      const isOurs = catalog.state.owners.get(shard) === members.self.name;
      if (requested.has(shard)) this.#change(shard, () => this.#takeOver(shard));
      else if (memory.isOwned(shard) && !isOurs) this.#change(shard, () => this.#release(shard));
    }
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
      clock.elapsedMs() - startMs < SHARD_HELD_MS && this.#policy.shardsToTakeOver().has(shard);
    if (!isWanted()) return;
    try {
      const isKnown = catalog.state.owners.has(shard);
      const log = await logs.open(logName(shard), {
        writer,
        isWanted,
        isKnown,
        isSplit: this.#policy.isSplit,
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
