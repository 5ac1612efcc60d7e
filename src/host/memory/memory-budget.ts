/**
 * The memory budget of the process. It knows how much memory each consumer holds, and keeps the
 * resident size below the limit by making consumers give way, the cheapest first:
 *
 *   pressure   resident size     what gives way
 *   normal                       free pages that allocators retain
 *   high       from 80 %         garbage of worker threads, and the memory that the object cache
 *                                has borrowed
 *   critical   from 92 %         all caches, and garbage of the main thread
 *   sustained  critical for 1 s  the memory store, which seals earlier and throttles writes
 *
 * The share of each component is set in config/memory-plan.ts and enforced by the component.
 * Queries are stopped by query/execute/run/memory-watch.ts, which calls `reclaim()` first.
 */

import {
  MEMORY_CHECK_MS,
  MEMORY_PRESSURE_CRITICAL,
  MEMORY_PRESSURE_HIGH,
  MEMORY_PRESSURE_HYSTERESIS,
  MEMORY_RECLAIM_MS,
  MEMORY_RETAINED_SHARE_MAX,
} from '../../base/limits/memory.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { CACHES, THREAD_CACHES } from '../metrics/cache-counts.ts';
import type { Timers } from '../timers.ts';
import type { ProcessMemory } from './process-memory.ts';
import type { Cache, Reclaim, ThreadUsage } from './thread-memory.ts';

/** The values of the `consumer` label of the metric. */
const CONSUMERS = [
  'runtime',
  'memory_store',
  ...CACHES,
  'remote_rows',
  'free_slabs',
  'series_cache',
  'open_results',
  'request_bodies',
  'bulk_loads',
  'query_engine',
  'sealing_engine',
  'main_heap',
  'request_heap',
  'query_heap',
  'sealing_heap',
] as const;

export type ConsumerName = (typeof CONSUMERS)[number];
export type MemoryPressure = 'normal' | 'high' | 'critical' | 'sustained';

/** A component of the main thread that holds memory. */
export interface MemoryConsumer {
  readonly name: ConsumerName;
  readonly bytes: () => number;
  /** Whether the bytes are in the main thread's heap or buffers, from which they are subtracted. */
  readonly isInHeap?: true;
  /** Called when the pressure changes. */
  readonly onPressure?: (pressure: MemoryPressure) => void;
  /** Empties a cache. */
  readonly evict?: () => void;
}

/** Describes a cache in the main thread's heap. */
export function cacheInHeap(name: ConsumerName, cache: Cache): MemoryConsumer {
  return { name, bytes: () => cache.bytes, isInHeap: true, evict: () => cache.clear() };
}

/** The side of the budget that components use. */
export type MemoryConsumers = Pick<MemoryBudget, 'add'>;

export interface MemoryBudgetOptions {
  readonly limitBytes: number;
  readonly process: Pick<ProcessMemory, 'residentBytes' | 'heapBytes'> & {
    /** Resident bytes of the executable and its libraries. */
    codeBytes(): number;
  };
  readonly threads: {
    usage(): readonly ThreadUsage[];
    request(reclaim: Reclaim): void;
  };
  /** The garbage collector of the main thread. */
  readonly heap: {
    /** Adjusts how far heaps may grow, given the bytes of all heaps. */
    tune(heapBytes: number, isUnderPressure: boolean): void;
    collect(): void;
  };
  readonly timers: Pick<Timers, 'every'>;
}

const RECLAIM_CHECKS = Math.ceil(MEMORY_RECLAIM_MS / MEMORY_CHECK_MS);

export class MemoryBudget {
  readonly #options: MemoryBudgetOptions;
  readonly #consumers: MemoryConsumer[] = [];
  #pressure: MemoryPressure = 'normal';
  #checks = 0;
  #criticalChecks = 0;
  /** The check at which memory was last reclaimed in each way. */
  readonly #reclaimedAt = { trim: 0, collect: -RECLAIM_CHECKS, evict: -RECLAIM_CHECKS };
  /** Memory of Node.js and DuckDB themselves, apart from their code. */
  #baselineBytes = 0;
  /** Bytes that no consumer explained after the last trim. Undefined until they are measured. */
  #untrimmableBytes: number | undefined = 0;

  constructor(options: MemoryBudgetOptions) {
    this.#options = options;
  }

  get limitBytes(): number {
    return this.#options.limitBytes;
  }

  get pressure(): MemoryPressure {
    return this.#pressure;
  }

  add(consumer: MemoryConsumer): void {
    this.#consumers.push(consumer);
  }

  /** Checks the memory periodically, until the returned function is called. */
  watch(): () => void {
    return this.#options.timers.every(MEMORY_CHECK_MS, () => this.check());
  }

  /** Measures the fixed overhead of the runtime. Call it once, when the threads have started. */
  measureBaseline(): void {
    this.#baselineBytes = Math.max(0, this.#unexplainedBytes());
  }

  /** Returns the bytes of every consumer. No byte is counted twice. */
  usage(): Readonly<Record<ConsumerName, number>> {
    const { process, threads } = this.#options;
    const usage = Object.fromEntries(CONSUMERS.map((name) => [name, 0])) as Record<
      ConsumerName,
      number
    >;
    usage.runtime = process.codeBytes() + this.#baselineBytes;
    usage.main_heap = process.heapBytes();
    for (const { name, bytes, isInHeap } of this.#consumers) {
      const held = isInHeap ? Math.min(bytes(), usage.main_heap) : bytes();
      usage[name] += held;
      if (isInHeap) usage.main_heap -= held;
    }
    for (const { kind, heapBytes, engineBytes, cacheBytes } of threads.usage()) {
      usage[`${kind}_heap`] += Math.max(0, heapBytes - sumOf(cacheBytes, (bytes) => bytes));
      for (const [at, name] of THREAD_CACHES.entries()) usage[name] += cacheBytes[at] ?? 0;
      if (kind !== 'request') usage[`${kind}_engine`] += engineBytes;
    }
    return usage;
  }

  /** Bytes of the threads that serve requests and seal, for which no query is responsible. */
  backgroundBytes(): number {
    return sumOf(this.#options.threads.usage(), ({ kind, heapBytes, engineBytes }) =>
      kind === 'query' ? 0 : heapBytes + engineBytes,
    );
  }

  /**
   * Frees garbage and, unless the process has memory to spare, evicts all caches. The other threads
   * follow within one check interval.
   */
  reclaim(): void {
    if (this.#pressure === 'normal') this.#requestIfDue('collect');
    else if (this.#requestIfDue('evict')) for (const { evict } of this.#consumers) evict?.();
  }

  check(): void {
    const { process, threads, heap } = this.#options;
    this.#checks++;
    this.#setPressure(this.#measurePressure());
    const heapBytes = process.heapBytes() + sumOf(threads.usage(), (thread) => thread.heapBytes);
    heap.tune(heapBytes, this.#pressure !== 'normal');
    if (this.#pressure === 'normal') this.#trimIfRetaining();
    else if (this.#pressure === 'high') this.#requestIfDue('collect');
    else {
      this.reclaim();
      heap.collect();
    }
  }

  #measurePressure(): MemoryPressure {
    const { process, limitBytes } = this.#options;
    const share = process.residentBytes() / limitBytes;
    const reaches = (threshold: number, wasReached: boolean): boolean =>
      share >= threshold - (wasReached ? MEMORY_PRESSURE_HYSTERESIS : 0);
    const isCritical = reaches(MEMORY_PRESSURE_CRITICAL, this.#criticalChecks > 0);
    this.#criticalChecks = isCritical ? this.#criticalChecks + 1 : 0;
    if (isCritical) return this.#criticalChecks > RECLAIM_CHECKS ? 'sustained' : 'critical';
    return reaches(MEMORY_PRESSURE_HIGH, this.#pressure !== 'normal') ? 'high' : 'normal';
  }

  #setPressure(pressure: MemoryPressure): void {
    if (pressure === this.#pressure) return;
    this.#pressure = pressure;
    for (const { onPressure } of this.#consumers) onPressure?.(pressure);
  }

  /**
   * Memory that no consumer explains is mostly free pages that malloc retains. What remains after a
   * trim is something else, so it does not cause another one.
   */
  #trimIfRetaining(): void {
    if (this.#checks % RECLAIM_CHECKS !== 0) return;
    const bytes = Math.max(0, this.#unexplainedBytes());
    this.#untrimmableBytes = Math.min(this.#untrimmableBytes ?? bytes, bytes);
    const retainedMax = this.#options.process.residentBytes() * MEMORY_RETAINED_SHARE_MAX;
    if (bytes - this.#untrimmableBytes > retainedMax && this.#requestIfDue('trim')) {
      this.#untrimmableBytes = undefined;
    }
  }

  #requestIfDue(reclaim: Reclaim): boolean {
    if (this.#checks - this.#reclaimedAt[reclaim] < RECLAIM_CHECKS) return false;
    this.#reclaimedAt[reclaim] = this.#checks;
    this.#options.threads.request(reclaim);
    return true;
  }

  #unexplainedBytes(): number {
    const explained = sumOf(Object.values(this.usage()), (bytes) => bytes);
    return this.#options.process.residentBytes() - explained;
  }
}
