/** What the maintenance policy needs to know about generations: their age, rate and time extent. */
import type { GenerationId } from '../base/brand.ts';
import { type Clock, nowNanos } from '../host/clock.ts';
import type { MemoryStore, TimeExtent } from '../memory/api.ts';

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

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** The age and the rate of a generation count from its first mention. */
  track(generation: GenerationId): void {
    this.#statsOf(generation);
  }

  forget(generation: GenerationId): void {
    this.#stats.delete(generation);
  }

  /** The age of the oldest generation that has rows. */
  oldestMs(): number {
    const nowMs = this.#deps.clock.elapsedMs();
    let sinceMs = nowMs;
    for (const [generation, { sinceElapsedMs }] of this.#stats) {
      if (this.#rowsOf(generation) > 0) sinceMs = Math.min(sinceMs, sinceElapsedMs);
    }
    return nowMs - sinceMs;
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

  /** Makes the next call of `extentOf` exact for every generation. */
  expireExtents(): void {
    for (const stats of this.#stats.values()) stats.extentRows = -1;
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
