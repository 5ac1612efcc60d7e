/**
 * Maintains this member's shard replicas. Each zone has one replica of every shard, and divides the
 * replicas among its members. With roles, a zone's ingest members share one replica, for failover,
 * and its query members share another.
 *
 *     assigned here ──► WAL replayed from its oldest entry ──► held, once it has caught up with
 *                                                              the WAL's end as of the start
 *     assigned elsewhere, and held by another member of the zone ──► dropped
 *
 * A replica lags slightly behind the owner. Queries wait for it to catch up (read-barrier.ts).
 */
import type { ShardId } from '../base/brand.ts';
import {
  MEMBER_SILENCE_MS,
  SHARD_MOVE_AFTER_MS,
  SHARD_RETRY_MS,
  SHARD_WATCH_MS,
} from '../base/limits/cluster.ts';
import type { Clock } from '../host/clock.ts';
import type { Logger } from '../host/logger.ts';
import type { Timers } from '../host/timers.ts';
import type { MemoryStore } from '../memory/api.ts';
import {
  type FollowedLogs,
  LogClosed,
  LogDiverged,
  type LogFollower,
} from '../substrate/wal/api.ts';
import { allShards } from '../tiles/api.ts';
import type { Member, Members } from './members.ts';
import { placeShards } from './placement.ts';
import { isMeantFor, WORKLOADS } from './roles.ts';

export interface ShardReplicasOptions {
  /** Returns the current number of shards. */
  readonly shards: () => number;
  readonly logs: FollowedLogs;
  readonly logName: (shard: ShardId) => string;
  readonly memory: MemoryStore;
  readonly members: Members;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

interface Replica {
  readonly end: AbortController;
  following: Promise<void>;
  follower: LogFollower | undefined;
  isHeld: boolean;
  /** Whether the replica has applied entries that differ from the WAL's. */
  isWrong: boolean;
}

export class ShardReplicas {
  readonly #options: ShardReplicasOptions;
  readonly #replicas = new Map<ShardId, Replica>();
  #stopWatching = (): void => {};
  #startMs = 0;
  #hasAssignment = false;
  /** The members that share this zone's replicas, and when that set last changed. */
  #zone = { names: '', sinceMs: 0 };

  constructor(options: ShardReplicasOptions) {
    this.#options = options;
  }

  start(): void {
    const { timers, clock } = this.#options;
    this.#startMs = clock.elapsedMs();
    this.#stopWatching = timers.every(SHARD_WATCH_MS, () => this.#reconcile());
  }

  /** Whether the shard's rows are here, except for the latest ones. */
  isHeld(shard: ShardId): boolean {
    return this.#options.memory.isOwned(shard) || this.#replicas.get(shard)?.isHeld === true;
  }

  /**
   * Rebuilds the replica from the WAL. A NATS server temporarily served rows that are not in the
   * WAL, so none of the replica's rows can be trusted.
   */
  reread(shard: ShardId): void {
    this.#options.logger.warn(
      { shard },
      'a replica has diverged from the WAL; replaying it from the start',
    );
    const replica = this.#replicas.get(shard);
    if (replica === undefined) {
      this.#options.memory.forget(shard);
      return;
    }
    replica.isWrong = true;
    void replica.follower?.close();
  }

  /**
   * Whether this member holds all its assigned shards. False until there has been time to receive
   * the other members' heartbeats.
   */
  get isComplete(): boolean {
    return this.#hasAssignment && this.missing === 0;
  }

  /** The number of assigned shards whose replicas have not caught up yet. */
  get missing(): number {
    return [...this.#replicas.keys()].filter((shard) => !this.isHeld(shard)).length;
  }

  async stop(): Promise<void> {
    this.#stopWatching();
    await Promise.all([...this.#replicas.keys()].map((shard) => this.#end(shard)));
  }

  #reconcile(): void {
    const { shards, members, clock } = this.#options;
    if (clock.elapsedMs() - this.#startMs < MEMBER_SILENCE_MS) return;
    const { self } = members;
    const zone = members.present.filter((one) => one.zone === self.zone && !one.isLeaving);
    const groups = WORKLOADS.map((workload) =>
      zone.filter((member) => isMeantFor(workload, member)),
    ).filter((group) => group.some(({ name }) => name === self.name));
    const names = groups.map((group) => group.map(({ name }) => name));
    if (names.join(' ') !== this.#zone.names) {
      this.#zone = { names: names.join(' '), sinceMs: clock.elapsedMs() };
    }
    const isSettled = clock.elapsedMs() - this.#zone.sinceMs > SHARD_MOVE_AFTER_MS;
    // A member that is leaving keeps its rows, because others may still read them.
    if (self.isLeaving || (!isSettled && this.#replicas.size > 0)) return;
    const placements = names.map((group) => placeShards(shards(), group));
    for (const shard of allShards({ shards: shards() })) {
      if (placements.some((placed) => placed.get(shard) === self.name)) this.#begin(shard);
      else this.#drop(shard, groups);
    }
    this.#hasAssignment = true;
  }

  #begin(shard: ShardId): void {
    if (this.#replicas.has(shard)) return;
    const replica: Replica = {
      end: new AbortController(),
      follower: undefined,
      isHeld: false,
      isWrong: false,
      following: Promise.resolve(),
    };
    this.#replicas.set(shard, replica);
    replica.following = this.#follow(shard, replica);
    void this.#awaitCatchUp(shard, replica);
  }

  /** Drops the shard's rows if another member holds them, in each group that shares a replica. */
  #drop(shard: ShardId, groups: readonly (readonly Member[])[]): void {
    const { memory, members, logger } = this.#options;
    if (memory.isOwned(shard) || memory.applied(shard) === 0) return;
    const isOtherHolder = ({ name, holds }: Member) =>
      name !== members.self.name && holds.has(shard);
    if (!groups.every((group) => group.some(isOtherHolder))) return;
    void this.#end(shard).then(() => {
      if (!this.#replicas.has(shard) && memory.forget(shard)) {
        logger.info({ shard }, 'another member of the zone holds the shard now');
      }
    });
  }

  async #end(shard: ShardId): Promise<void> {
    const replica = this.#replicas.get(shard);
    if (replica === undefined) return;
    this.#replicas.delete(shard);
    replica.end.abort();
    await replica.follower?.close();
    await replica.following;
  }

  async #follow(shard: ShardId, replica: Replica): Promise<void> {
    const { logs, logName, memory, logger, timers } = this.#options;
    const { signal } = replica.end;
    while (!signal.aborted) {
      if (replica.isWrong) this.#reset(shard, replica);
      try {
        // There is nothing to follow while this member owns the shard.
        if (!memory.isOwned(shard)) {
          const follower = await logs.follow(logName(shard));
          replica.follower = follower;
          try {
            if (!signal.aborted) await memory.replicate(shard, follower);
          } finally {
            await follower.close();
          }
        }
      } catch (error) {
        if (error instanceof LogClosed) continue;
        if (error instanceof LogDiverged) this.reread(shard);
        else logger.warn({ err: error, shard }, 'replication of a shard failed; retrying');
      }
      if (!signal.aborted) await timers.sleep(SHARD_RETRY_MS);
    }
  }

  /**
   * Drops all rows of the shard, unless this member has become its owner. In that case the rows
   * have already been checked against the WAL.
   */
  #reset(shard: ShardId, replica: Replica): void {
    replica.isWrong = false;
    if (!this.#options.memory.forget(shard) || !replica.isHeld) return;
    replica.isHeld = false;
    void this.#awaitCatchUp(shard, replica);
  }

  async #awaitCatchUp(shard: ShardId, replica: Replica): Promise<void> {
    const { memory, timers } = this.#options;
    const { signal } = replica.end;
    while (!signal.aborted && !replica.isHeld) {
      // A WAL that has never had an owner has no bounds.
      const end = await replica.follower?.bounds().catch(() => undefined);
      if (end === undefined) await timers.sleep(SHARD_RETRY_MS);
      else replica.isHeld = await memory.waitApplied(shard, end.durable, signal);
    }
  }
}
