/**
 * Limits the memory of running queries. DuckDB accounts for the memory of its operators, but not
 * for that of expressions and functions, so a few nested functions could exhaust the machine's
 * memory unnoticed. The watch therefore measures the process's resident memory (RSS). If queries
 * hold too much of it, worker-pool.ts stops those that are computing a *page* of their result.
 *
 *   RSS ─┬─ accounted for: memory store, object cache, threads other than query workers
 *        ├─ baseline: held while no page is in progress
 *        └─ the rest, attributed to queries ── over the limit? ──► `onExceeded`
 *
 * When queries near their limit, `reclaim` is called first, to shrink caches and collect garbage.
 * It gets some time to take effect before a query is stopped, unless the process is at its own
 * limit.
 *
 * Memory is checked a few times per second. Between checks, and where DuckDB cannot be interrupted,
 * SQL functions check the free memory before they build large values (functions/size-functions.ts).
 * For this purpose, the workers can read the limit in the shared buffer `ceiling`.
 *
 * Memory that the allocator retains after a query is not charged to the next one. On an idle
 * server, this baseline is measured while no page is in progress. On a server that is never idle,
 * it is measured once all queries that were running at the last stop have ended.
 */
import { QUERY_RECLAIM_SHARE } from '../../../base/limits/memory.ts';
import {
  QUERY_MEMORY_CHECK_MS,
  QUERY_MEMORY_GRACE_MS,
  QUERY_MEMORY_MARGIN_BYTES,
} from '../../../base/limits/query.ts';
import type { MemoryBudget } from '../../../host/memory/memory-budget.ts';
import type { ProcessMemory } from '../../../host/memory/process-memory.ts';
import type { Timers } from '../../../host/timers.ts';

/**
 * The pages in progress, numbered from 1 in start order. Between pages, a run holds only memory
 * that the engine accounts for.
 */
export interface PagesInProgress {
  /** Returns the number of the oldest page that is being made, if there is one. */
  oldest(): number | undefined;
  /** Returns the number of the page that has begun last. */
  newest(): number;
}

export interface MemoryWatchOptions {
  readonly process: ProcessMemory;
  readonly timers: Timers;
  /** Bytes that all running queries may hold together. */
  readonly queryBytesMax: number;
  /** Returns the bytes that stores, caches and the writing and sealing threads hold. */
  readonly accountedBytes: () => number;
  readonly pages: PagesInProgress;
  readonly budget: Pick<MemoryBudget, 'limitBytes' | 'reclaim'>;
  /** Called with the bytes that queries hold if these are too many. */
  readonly onExceeded: (bytes: number) => void;
  /** Called at every check with the bytes that queries hold. */
  readonly onChecked: (bytes: number) => void;
}

/** Number of checks that the threads need to reclaim memory. */
const RECLAIM_CHECKS = 2;

export class MemoryWatch {
  /** One double: the bytes that the process may hold according to the last check. */
  readonly ceiling = new SharedArrayBuffer(8);
  readonly #ceiling = new Float64Array(this.ceiling);
  readonly #options: MemoryWatchOptions;
  readonly #stopTimer: () => void;
  /** Unaccounted bytes that are not attributed to the running queries. */
  #baselineBytes: number;
  /** Bytes that were not accounted for when no page was being made the last time. */
  #idleBytes: number;
  /** Remaining checks of the grace period in which stopped queries free their memory. */
  #grace = 0;
  /** Number of consecutive checks at which queries were near their limit. */
  #reclaiming = 0;
  /** The number of the newest page when queries were last stopped, or 0 if no stop is pending. */
  #stopped = 0;

  constructor(options: MemoryWatchOptions) {
    this.#options = options;
    this.#baselineBytes = this.#unaccounted();
    this.#idleBytes = this.#baselineBytes;
    this.check();
    this.#stopTimer = options.timers.every(QUERY_MEMORY_CHECK_MS, () => this.check());
  }

  /**
   * Measures the memory. If queries hold too much, the first of these that applies happens: wait
   * for reclaimed memory, wait for stopped queries to free theirs, add memory that ended queries
   * have left behind to the baseline, or stop the queries.
   */
  check(): void {
    const { queryBytesMax, process, pages, accountedBytes, onChecked, onExceeded } = this.#options;
    const unaccounted = this.#unaccounted();
    const oldest = pages.oldest();
    if (oldest === undefined || unaccounted < this.#baselineBytes)
      this.#baselineBytes = unaccounted;
    if (oldest === undefined) this.#idleBytes = unaccounted;
    const othersBytes = this.#baselineBytes + process.heapBytes() + accountedBytes();
    const bytesMax = this.#bytesMax(othersBytes);
    this.#ceiling[0] = othersBytes + bytesMax;
    const bytes = Math.max(0, unaccounted - this.#baselineBytes);
    onChecked(bytes);
    const isReclaiming = this.#reclaim(bytes > bytesMax * QUERY_RECLAIM_SHARE);
    if (bytes <= bytesMax) this.#grace = 0;
    else if (isReclaiming) return;
    else if (this.#grace > 0) this.#grace--;
    else if (this.#isLeftBehind(oldest, unaccounted, bytesMax)) {
      this.#baselineBytes = Math.min(unaccounted, this.#idleBytes + queryBytesMax);
      this.#stopped = 0;
    } else {
      this.#stopped = pages.newest();
      this.#grace = Math.ceil(QUERY_MEMORY_GRACE_MS / QUERY_MEMORY_CHECK_MS);
      onExceeded(bytes);
    }
  }

  /**
   * Reclaims memory if queries are near their limit. Returns whether it is worth waiting for that.
   */
  #reclaim(isNearLimit: boolean): boolean {
    const { budget, process } = this.#options;
    this.#reclaiming = isNearLimit ? this.#reclaiming + 1 : 0;
    if (!isNearLimit) return false;
    budget.reclaim();
    return this.#reclaiming <= RECLAIM_CHECKS && process.residentBytes() < budget.limitBytes;
  }

  /**
   * Whether the memory was left behind by queries that have all ended. It counts as such only up to
   * the limit of queries. Otherwise a sequence of large queries could raise the memory of the
   * process step by step.
   */
  #isLeftBehind(oldest: number | undefined, unaccounted: number, bytesMax: number): boolean {
    if (this.#stopped === 0 || oldest === undefined || oldest <= this.#stopped) return false;
    return unaccounted - (this.#idleBytes + this.#options.queryBytesMax) <= bytesMax;
  }

  /**
   * Returns the bytes that queries may hold: their limit, plus a margin for memory that no engine
   * accounts for, as far as the process limit allows.
   */
  #bytesMax(othersBytes: number): number {
    const { process, queryBytesMax } = this.#options;
    const availableBytes = (process.bytesMax ?? Number.POSITIVE_INFINITY) - othersBytes;
    const marginBytes = Math.min(QUERY_MEMORY_MARGIN_BYTES, availableBytes - queryBytesMax);
    return queryBytesMax + Math.max(0, marginBytes);
  }

  stop(): void {
    this.#stopTimer();
  }

  #unaccounted(): number {
    const { process, accountedBytes } = this.#options;
    return process.residentBytes() - process.heapBytes() - accountedBytes();
  }
}
