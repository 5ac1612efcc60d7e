/**
 * Holds the rows of this member's part of the shards. Each zone has one copy of every shard, which
 * its members share out among themselves.
 *
 *     placed here ──► followed from the oldest entry ──► held, once all is applied that the log had
 *                                                         │      at the beginning
 *     placed elsewhere, and held by another member of the zone ──► forgotten
 *
 * A copy lags behind its owner a little. Queries make sure that it is new enough (read-barrier.ts).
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
import type { Member, Members } from './members.ts';
import { placeShards } from './placement.ts';

export interface ShardCopiesOptions {
  readonly shards: number;
  readonly logs: FollowedLogs;
  readonly logName: (shard: ShardId) => string;
  readonly memory: MemoryStore;
  readonly members: Members;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

interface Copy {
  readonly end: AbortController;
  following: Promise<void>;
  follower: LogFollower | undefined;
  isHeld: boolean;
  /** Whether entries were read that differ from those of the log. */
  isWrong: boolean;
}

export class ShardCopies {
  readonly #options: ShardCopiesOptions;
  readonly #copies = new Map<ShardId, Copy>();
  #stopWatching = (): void => {};
  #startMs = 0;
  /** The members that share the copy of this zone, and the time since when they do. */
  #zone = { names: '', sinceMs: 0 };

  constructor(options: ShardCopiesOptions) {
    this.#options = options;
  }

  start(): void {
    const { timers, clock } = this.#options;
    this.#startMs = clock.elapsedMs();
    this.#stopWatching = timers.every(SHARD_WATCH_MS, () => this.#look());
  }

  /** Whether the shard's rows are here, except for the latest ones. */
  isHeld(shard: ShardId): boolean {
    return this.#options.memory.isOwned(shard) || this.#copies.get(shard)?.isHeld === true;
  }

  /**
   * Reads all rows of the shard again. Some of them are not in the log, because a NATS server was
   * wrong for a while, so none can be trusted.
   */
  reread(shard: ShardId): void {
    this.#options.logger.warn(
      { shard },
      'rows are not those of the log; reading all of them again',
    );
    const copy = this.#copies.get(shard);
    if (copy === undefined) {
      this.#options.memory.forget(shard);
      return;
    }
    copy.isWrong = true;
    void copy.follower?.close();
  }

  /**
   * Whether this member holds all shards that it should. False until there was time to hear the
   * other members.
   */
  get isComplete(): boolean {
    return this.#copies.size > 0 && this.missing === 0;
  }

  /** The number of shards that this member should hold, and whose rows it has not read yet. */
  get missing(): number {
    return [...this.#copies.keys()].filter((shard) => !this.isHeld(shard)).length;
  }

  async stop(): Promise<void> {
    this.#stopWatching();
    await Promise.all([...this.#copies.keys()].map((shard) => this.#end(shard)));
  }

  #look(): void {
    const { shards, members, clock } = this.#options;
    if (clock.elapsedMs() - this.#startMs < MEMBER_SILENCE_MS) return;
    const { self } = members;
    const zone = members.present.filter((one) => one.zone === self.zone && !one.isLeaving);
    const names = zone.map(({ name }) => name);
    if (`${names}` !== this.#zone.names) {
      this.#zone = { names: `${names}`, sinceMs: clock.elapsedMs() };
    }
    const isSettled = clock.elapsedMs() - this.#zone.sinceMs > SHARD_MOVE_AFTER_MS;
    // A member that is leaving keeps its rows, because others may still read them.
    if (self.isLeaving || (!isSettled && this.#copies.size > 0)) return;
    for (const [shard, member] of placeShards(shards, names)) {
      if (member === self.name) this.#begin(shard);
      else this.#forget(shard, zone);
    }
  }

  #begin(shard: ShardId): void {
    if (this.#copies.has(shard)) return;
    const copy: Copy = {
      end: new AbortController(),
      follower: undefined,
      isHeld: false,
      isWrong: false,
      following: Promise.resolve(),
    };
    this.#copies.set(shard, copy);
    copy.following = this.#follow(shard, copy);
    void this.#arrive(shard, copy);
  }

  /** Drops the shard's rows if another member of the zone holds them. */
  #forget(shard: ShardId, zone: readonly Member[]): void {
    const { memory, members, logger } = this.#options;
    if (memory.isOwned(shard) || memory.applied(shard) === 0) return;
    if (!zone.some(({ name, holds }) => name !== members.self.name && holds.has(shard))) return;
    void this.#end(shard).then(() => {
      if (!this.#copies.has(shard) && memory.forget(shard)) {
        logger.info({ shard }, 'another member of the zone holds the shard now');
      }
    });
  }

  async #end(shard: ShardId): Promise<void> {
    const copy = this.#copies.get(shard);
    if (copy === undefined) return;
    this.#copies.delete(shard);
    copy.end.abort();
    await copy.follower?.close();
    await copy.following;
  }

  async #follow(shard: ShardId, copy: Copy): Promise<void> {
    const { logs, logName, memory, logger, timers } = this.#options;
    const { signal } = copy.end;
    while (!signal.aborted) {
      if (copy.isWrong) this.#beginAnew(shard, copy);
      try {
        // There is nothing to follow while this member owns the shard.
        if (!memory.isOwned(shard)) {
          copy.follower = await logs.follow(logName(shard));
          if (!signal.aborted) await memory.replicate(shard, copy.follower);
          await copy.follower.close();
        }
      } catch (error) {
        if (error instanceof LogClosed) continue;
        if (error instanceof LogDiverged) this.reread(shard);
        else logger.warn({ err: error, shard }, 'a shard is not followed; trying again');
      }
      if (!signal.aborted) await timers.sleep(SHARD_RETRY_MS);
    }
  }

  /**
   * Drops all rows of the shard, unless this member has come to own it. In that case its rows were
   * compared with the log again.
   */
  #beginAnew(shard: ShardId, copy: Copy): void {
    copy.isWrong = false;
    if (!this.#options.memory.forget(shard) || !copy.isHeld) return;
    copy.isHeld = false;
    void this.#arrive(shard, copy);
  }

  async #arrive(shard: ShardId, copy: Copy): Promise<void> {
    const { memory, timers } = this.#options;
    const { signal } = copy.end;
    while (!signal.aborted && !copy.isHeld) {
      // A log that has not had an owner yet has no end.
      const end = await copy.follower?.bounds().catch(() => undefined);
      if (end === undefined) await timers.sleep(SHARD_RETRY_MS);
      else copy.isHeld = await memory.waitApplied(shard, end.durable, signal);
    }
  }
}
