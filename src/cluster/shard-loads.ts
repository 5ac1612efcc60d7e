/**
 * Measures the write rate of each shard whose WAL is applied locally, as an exponential moving
 * average with a half-life of HALF_LIFE_MS. The result is rounded so that it rarely changes.
 */
import type { ShardId } from '../base/brand.ts';
import { SHARD_LOAD_BYTES } from '../base/limits/cluster.ts';
import type { Clock } from '../host/clock.ts';
import type { MemoryStore } from '../memory/api.ts';

const HALF_LIFE_MS = 10_000;
/** The minimum sampling interval. */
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
    const load = this.#loads.get(shard);
    if (load === undefined) {
      const begun = { bytes, atMs, bytesPerSecond: 0 };
      this.#loads.set(shard, begun);
      return begun;
    }
    const pastMs = atMs - load.atMs;
    if (pastMs < STEP_MS) return load;
    const kept = 0.5 ** (pastMs / HALF_LIFE_MS);
    const recentRate = (1000 * (bytes - load.bytes)) / pastMs;
    load.bytesPerSecond = kept * load.bytesPerSecond + (1 - kept) * recentRate;
    load.bytes = bytes;
    load.atMs = atMs;
    return load;
  }
}
