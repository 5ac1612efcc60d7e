/**
 * The memory store of one process of a cluster. It owns some shards, follows the others, and learns
 * with a delay which generations and owners have been recorded.
 *
 * The record stands for the metadata of all nodes. A change of a generation is recorded only if it
 * comes from the node that is recorded as the owner at that moment.
 */
import type { GenerationId, LogIndex, ShardId } from '../../src/base/brand.ts';
import type { Random } from '../../src/host/random.ts';
import { createMemoryStore, type MemoryStore } from '../../src/memory/api.ts';
import type { FollowedLogs, LogFollower } from '../../src/substrate/wal/api.ts';
import { nextTurn, TABLE } from '../support/models/memory-model.ts';

export type Change =
  | { readonly kind: 'opened' | 'frozen' | 'sealed'; readonly generation: GenerationId }
  | { readonly kind: 'taken'; readonly shard: ShardId; readonly node: ReplicaNode };

export class SharedRecord {
  readonly changes: Change[] = [];
  readonly owners = new Map<ShardId, ReplicaNode>();
  readonly shardOf: (generation: GenerationId) => ShardId;

  constructor(shards: number) {
    this.shardOf = (generation) => (generation % shards) as ShardId;
  }

  add(change: Change): void {
    this.changes.push(change);
    if (change.kind === 'taken') this.owners.set(change.shard, change.node);
  }
}

export interface ReplicaGround {
  readonly logs: FollowedLogs;
  readonly record: SharedRecord;
  readonly shards: number;
  readonly random: Random;
}

export class ReplicaNode {
  readonly name: string;
  readonly memory: MemoryStore;
  /** Generations that are known to this node and not frozen. */
  readonly writable = new Set<GenerationId>();
  readonly faults: unknown[] = [];
  readonly #ground: ReplicaGround;
  readonly #followers = new Map<ShardId, LogFollower>();
  #known = 0;

  constructor(name: string, ground: ReplicaGround) {
    this.name = name;
    this.#ground = ground;
    this.memory = createMemoryStore({
      memoryLimitBytes: 2 ** 30,
      catchUp: async () => {
        for (let turns = ground.random.integer(3); turns > 0; turns--) await nextTurn();
        this.learn();
      },
      onLost: (shard) => void this.follow(shard),
    });
    this.learn();
    for (let shard = 0; shard < ground.shards; shard++) void this.follow(shard as ShardId);
  }

  /** Applies the next recorded changes; all of them if no count is given. */
  learn(count = Number.POSITIVE_INFINITY): void {
    const { changes } = this.#ground.record;
    const until = Math.min(changes.length, this.#known + count);
    for (; this.#known < until; this.#known++) this.#take(changes[this.#known]!);
  }

  #take(change: Change): void {
    if (change.kind === 'taken') {
      // A node that writes nothing would not learn from the log that it has lost the shard.
      const isLost = change.node !== this && this.memory.isOwned(change.shard);
      if (isLost) void this.follow(change.shard);
      return;
    }
    const { generation } = change;
    switch (change.kind) {
      case 'opened':
        this.memory.openGeneration(generation, TABLE, this.#ground.record.shardOf(generation));
        this.writable.add(generation);
        return;
      case 'frozen':
        void this.memory.freeze(generation);
        this.writable.delete(generation);
        return;
      default:
        this.memory.drop(generation);
    }
  }

  async follow(shard: ShardId): Promise<void> {
    try {
      await this.memory.disown(shard);
      const follower = await this.#ground.logs.follow(`shard-${shard}`);
      this.#followers.set(shard, follower);
      await this.memory.replicate(shard, follower);
    } catch (error) {
      this.faults.push(error);
    }
  }

  /**
   * Forgets a shard's rows, as when another member of the zone holds them, and follows its log
   * again.
   */
  async forget(shard: ShardId): Promise<void> {
    await this.#followers.get(shard)?.close();
    if (this.memory.forget(shard)) void this.follow(shard);
  }

  /** Once the WAL has been opened, appends by the previous owner are rejected. */
  async own(shard: ShardId): Promise<void> {
    const log = await this.#ground.logs.open(`shard-${shard}`, { writer: this.name });
    this.#ground.record.add({ kind: 'taken', shard, node: this });
    this.learn();
    try {
      await this.memory.own(shard, log);
    } catch (error) {
      // Another node was faster, and nobody would read the log here otherwise.
      void this.follow(shard);
      throw error;
    }
    // The shard may have a new owner by now, which a node that writes nothing would not learn from
    // the log.
    if (this.#ground.record.owners.get(shard) !== this) void this.follow(shard);
  }

  /** Waits until the node has all entries that the log had at the time of the call. */
  async arrive(shard: ShardId): Promise<boolean> {
    const follower = await this.#ground.logs.follow(`shard-${shard}`);
    const { durable } = await follower.bounds();
    await follower.close();
    return this.memory.waitApplied(shard, durable as LogIndex, AbortSignal.timeout(60_000));
  }
}
