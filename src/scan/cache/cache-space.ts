/**
 * The memory that decoded objects and packed columns share. The least recently used entry of either
 * kind is evicted first. It stays in memory while it is being read, even beyond the budget.
 */
import { LRUCache } from 'lru-cache';
import type { MemoryPressure } from '../../host/memory/memory-budget.ts';
import type { CacheCounts } from '../../host/metrics/cache-counts.ts';
import type { Timers } from '../../host/timers.ts';

export interface CacheSpaceOptions {
  /** The cache's own budget in bytes, which it gives up only under critical memory pressure. */
  readonly bytesMax: number;
  /** Additional memory that the cache may use while nothing else needs it. */
  readonly spare?: { readonly bytes: () => number; readonly timers: Timers };
}

export interface SpaceEntry {
  readonly bytes: number;
  /** Frees the memory. It is called once. */
  drop(): void;
}

/** Interval at which the cache releases memory that is needed by the memory store. */
const TRIM_MS = 1000;

export class CacheSpace {
  readonly stop: () => void;
  readonly #options: CacheSpaceOptions;
  readonly #entries = new LRUCache<SpaceEntry, CacheCounts>({
    // The budget changes over time, so #trim() does the eviction.
    maxSize: Number.MAX_SAFE_INTEGER,
    sizeCalculation: (_, { bytes }) => Math.max(1, bytes),
    dispose(counts, entry, reason) {
      entry.drop();
      counts.disposeAfter(counts, entry, reason);
    },
  });
  #pressure: MemoryPressure = 'normal';

  constructor(options: CacheSpaceOptions) {
    this.#options = options;
    this.stop = options.spare?.timers.every(TRIM_MS, () => this.#trim()) ?? (() => {});
  }

  get bytesMax(): number {
    const { bytesMax, spare } = this.#options;
    if (this.#pressure === 'normal') return bytesMax + (spare?.bytes() ?? 0);
    return this.#pressure === 'high' ? bytesMax : 0;
  }

  get pressure(): MemoryPressure {
    return this.#pressure;
  }

  get bytes(): number {
    return this.#entries.calculatedSize;
  }

  /** Under pressure the cache stops borrowing. Under critical pressure it keeps nothing. */
  setPressure(pressure: MemoryPressure): void {
    this.#pressure = pressure;
    this.#trim();
  }

  /** An entry that exceeds the whole budget is dropped at once. */
  add(entry: SpaceEntry, counts: CacheCounts): void {
    if (entry.bytes > this.bytesMax) entry.drop();
    else this.#entries.set(entry, counts);
    this.#trim();
  }

  /** Marks the entry as the most recently used one, and returns it. */
  used<Entry extends SpaceEntry>(entry: Entry | undefined): Entry | undefined {
    if (entry !== undefined) this.#entries.get(entry);
    return entry;
  }

  delete(entry: SpaceEntry | undefined): void {
    if (entry !== undefined) this.#entries.delete(entry);
  }

  clear(): void {
    this.#entries.clear();
  }

  #trim(): void {
    const { bytesMax } = this;
    while (this.bytes > bytesMax) this.#entries.pop();
  }
}
