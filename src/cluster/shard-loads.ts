/**
 * Measures how much is written to each shard whose log is applied here. It is a moving average in
 * which the past counts half as much after each HALF_MS, rounded so that it seldom changes.
 */
import type { ShardId } from '../base/brand.ts';
import { SHARD_LOAD_BYTES } from '../base/limits/cluster.ts';
import type { Clock } from '../host/clock.ts';
import type { MemoryStore } from '../memory/api.ts';

const HALF_MS = 10_000;
/** The shortest time over which writes are measured. */
const STEP_MS = 1000;

interface Load {
  bytes: number;
  atMs: number;
  bytesPerSecond: number;
}

export class ShardLoads {
  readonly #memory: Pick<MemoryStore, 'loggedBytes'>;
  readonly #clock: Clock;
  readonly #loads = new Map<ShardId, Load>();

  constructor(memory: Pick<MemoryStore, 'loggedBytes'>, clock: Clock) {
    this.#memory = memory;
    this.#clock = clock;
  }

  /** Returns 1 for an idle shard, and 1 more for each SHARD_LOAD_BYTES per second. */
  of(shard: ShardId): number {
    return 1 + Math.round(this.#measure(shard).bytesPerSecond / SHARD_LOAD_BYTES);
  }

  #measure(shard: ShardId): Load {
    const atMs = this.#clock.elapsedMs();
    const bytes = this.#memory.loggedBytes(shard);
    const known = this.#loads.get(shard);
    if (known === undefined) {
      const begun = { bytes, atMs, bytesPerSecond: 0 };
      this.#loads.set(shard, begun);
      return begun;
    }
    const pastMs = atMs - known.atMs;
    if (pastMs < STEP_MS) return known;
    const kept = 0.5 ** (pastMs / HALF_MS);
    const lately = (1000 * (bytes - known.bytes)) / pastMs;
    known.bytesPerSecond = kept * known.bytesPerSecond + (1 - kept) * lately;
    known.bytes = bytes;
    known.atMs = atMs;
    return known;
  }
}
