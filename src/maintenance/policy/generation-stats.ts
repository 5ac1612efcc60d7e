/** What the maintenance policy needs to know about generations: their age, rate and time extent. */
import type { GenerationId } from '../../base/brand.ts';
import { PriorityQueue } from '../../base/collections/priority-queue.ts';
import { type Clock, nowNanos } from '../../host/clock.ts';
import type { MemoryStore, TimeExtent } from '../../memory/api.ts';

/** How long a generation's time extent is cached. Computing it scans all its series. */
const EXTENT_MS = 10_000;

interface Stats {
  readonly sinceNanos: bigint;
  readonly sinceElapsedMs: number;
  readonly sinceRows: number;
  extent: TimeExtent | undefined;
  extentMs: number;
  extentRows: number;
}

type Deps = { readonly clock: Clock; readonly memory: Pick<MemoryStore, 'usageOf' | 'extentOf'> };

export class GenerationStats {
  readonly #deps: Deps;
  readonly #stats = new Map<GenerationId, Stats>();
  /** The generations that have got rows, by the time of their first mention. */
  readonly #written = new PriorityQueue<GenerationId>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** The age and the rate of a generation count from its first mention. */
  track(generation: GenerationId): void {
    this.#statsOf(generation);
  }

  /** Records that the generation has got rows. */
  written(generation: GenerationId): void {
    this.#written.lower(generation, this.#statsOf(generation).sinceElapsedMs);
  }

  forget(generation: GenerationId): void {
    this.#written.delete(generation);
    this.#stats.delete(generation);
  }

  /** The age of the oldest generation that has rows. */
  oldestMs(): number {
    const nowMs = this.#deps.clock.elapsedMs();
    const written = this.#written;
    // A member discards the rows of a shard that it no longer replicates.
    while (written.first !== undefined && this.#rowsOf(written.first) === 0) {
      written.delete(written.first);
    }
    return Math.max(0, nowMs - written.lowest);
  }

  /** In nanoseconds. `now` is the time of the wall clock. */
  ageOf(generation: GenerationId, now: bigint): bigint {
    const { sinceNanos, sinceElapsedMs } = this.#statsOf(generation);
    // The wall clock can be moved manually. The monotonic clock covers backward jumps.
    const passed = BigInt(Math.floor(this.#deps.clock.elapsedMs() - sinceElapsedMs)) * 1_000_000n;
    const byClock = now - sinceNanos;
    return byClock > passed ? byClock : passed;
  }

  /** In rows per second. */
  rateOf(generation: GenerationId): number {
    const { sinceElapsedMs, sinceRows } = this.#statsOf(generation);
    const seconds = Math.max(1, (this.#deps.clock.elapsedMs() - sinceElapsedMs) / 1000);
    return (this.#rowsOf(generation) - sinceRows) / seconds;
  }

  /** The result may be some seconds old, unless the rows have doubled since. */
  extentOf(generation: GenerationId): TimeExtent | undefined {
    const { memory, clock } = this.#deps;
    const stats = this.#statsOf(generation);
    const rows = this.#rowsOf(generation);
    if (stats.extentRows === rows) return stats.extent;
    const elapsedMs = clock.elapsedMs();
    if (elapsedMs - stats.extentMs >= EXTENT_MS || rows >= stats.extentRows * 2) {
      stats.extent = memory.extentOf(generation);
      stats.extentMs = elapsedMs;
      stats.extentRows = rows;
    }
    return stats.extent;
  }

  /** When the cached extent will be computed again; infinite if it is exact. */
  extentRefreshMs(generation: GenerationId): number {
    const { extentRows, extentMs } = this.#statsOf(generation);
    const isExact = extentRows < 0 || extentRows === this.#rowsOf(generation);
    return isExact ? Number.POSITIVE_INFINITY : extentMs + EXTENT_MS;
  }

  /** Makes the next call of `extentOf` exact. */
  expireExtent(generation: GenerationId): void {
    const stats = this.#stats.get(generation);
    if (stats !== undefined) stats.extentRows = -1;
  }

  #rowsOf(generation: GenerationId): number {
    return this.#deps.memory.usageOf(generation)?.rows ?? 0;
  }

  #statsOf(generation: GenerationId): Stats {
    let stats = this.#stats.get(generation);
    if (stats === undefined) {
      const { clock } = this.#deps;
      stats = {
        sinceNanos: nowNanos(clock),
        sinceElapsedMs: clock.elapsedMs(),
        sinceRows: this.#rowsOf(generation),
        extent: undefined,
        extentMs: Number.NEGATIVE_INFINITY,
        extentRows: -1,
      };
      this.#stats.set(generation, stats);
    }
    return stats;
  }
}
