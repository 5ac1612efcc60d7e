/**
 * A per-thread cache of object summaries, in three representations:
 *
 *     packed     as stored in the file; the smallest, and saves opening the file
 *     arrays     unpacked
 *     coarse     rolled up into longer spans, or across series
 *
 * Within the same budget it holds the row groups from the footers of objects, and arrays that
 * readers have computed from objects without a summary.
 *
 * Objects are immutable, so entries never become stale. Under memory pressure, arrays are evicted
 * first, then footers, and each kind is evicted in LRU order. The compact representations therefore
 * survive a statement that reads the summaries of very many objects.
 */

import { LRUCache } from 'lru-cache';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { ALL_TIMES } from '../../base/types.ts';
import type { RowGroup } from '../../codecs/parquet/api.ts';
import { CacheCounts } from '../../host/metrics/cache-counts.ts';
import type { FetchFile } from '../cache/object-pins.ts';
import { CoarseSummary, type SummaryDetail } from './coarse-summary.ts';
import { bytesOfArray, type ObjectSummary, readSummary, type SummedFile } from './read-summary.ts';
import type { SummaryArray } from './summary-format.ts';

interface CachedSummary {
  readonly columns: readonly number[];
  readonly summary: ObjectSummary;
}

export interface SummaryProjection {
  /** Ids of the measure columns. */
  readonly columns: readonly number[];
  readonly detail?: SummaryDetail;
  /** Present if the file may lack the summary. */
  readonly fetch?: FetchFile | undefined;
}

const COUNTS = new CacheCounts('summary_cache');

/** The caches share one memory budget, which #trim() enforces. */
const SHARED = { maxSize: Number.MAX_SAFE_INTEGER, disposeAfter: COUNTS.disposeAfter };
/** The largest share of the memory that coarse summaries take. */
const COARSE_SHARE_MAX = 1 / 2;
/** Heap memory of a footer, and of the location of each of its column chunks. */
const FOOTER_BYTES = 400;
const CHUNK_LOCATION_BYTES = 300;

export class SummaryCache {
  readonly #bytesMax: number;
  readonly #packed = new LRUCache<string, CachedSummary>({
    ...SHARED,
    sizeCalculation: ({ summary }) => summary.memoryBytes,
  });
  /** Arrays have the path of their object and their name in it as keys. */
  readonly #arrays = new LRUCache<string, SummaryArray>({
    ...SHARED,
    sizeCalculation: bytesOfArray,
  });
  readonly #footers = new LRUCache<string, readonly RowGroup[]>({
    ...SHARED,
    sizeCalculation: (groups) =>
      FOOTER_BYTES + sumOf(groups, ({ columns }) => columns.size) * CHUNK_LOCATION_BYTES,
  });
  /** Coarse summaries have the path of their object and their detail as keys. */
  readonly #coarse: LRUCache<string, CoarseSummary>;

  readonly #computing = new Map<string, Promise<Int32Array>>();

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
    this.#coarse = new LRUCache<string, CoarseSummary>({
      maxSize: Math.max(1, Math.floor(bytesMax * COARSE_SHARE_MAX)),
      sizeCalculation: (coarse) => coarse.memoryBytes,
      disposeAfter: COUNTS.disposeAfter,
    });
  }

  get bytes(): number {
    const summaries = this.#packed.calculatedSize + this.#coarse.calculatedSize;
    return summaries + this.#arrays.calculatedSize + this.#footers.calculatedSize;
  }

  clear(): void {
    for (const cache of [this.#packed, this.#arrays, this.#coarse, this.#footers]) cache.clear();
  }

  footerOf(path: string): readonly RowGroup[] | undefined {
    return COUNTS.found(this.#footers.get(path));
  }

  keepFooter(path: string, groups: readonly RowGroup[]): void {
    this.#footers.set(path, groups);
    this.#trim();
  }

  /** Resolves with an array that is computed from an object, once for all concurrent callers. */
  async computed(
    { path, name }: { readonly path: string; readonly name: string },
    compute: () => Promise<Int32Array>,
  ): Promise<Int32Array> {
    const key = `${path} computed ${name}`;
    for (let other = this.#computing.get(key); other; other = this.#computing.get(key)) {
      // The other caller may fail for a reason of its own, such as a cancellation.
      const array = await other.catch(() => undefined);
      if (array !== undefined) return array;
    }
    const cached = COUNTS.found(this.#arrays.get(key));
    if (cached instanceof Int32Array) return cached;
    const computing = compute().finally(() => this.#computing.delete(key));
    this.#computing.set(key, computing);
    const array = await computing;
    this.#arrays.set(key, array);
    this.#trim();
    return array;
  }

  /**
   * Passes the summary of an object with these measure columns to `use`, or undefined if the object
   * has none. Without `detail` it has all cells. Otherwise it has as few as the detail allows, and
   * `use` may be called twice.
   */
  async read<T>(
    file: SummedFile,
    { columns, detail, fetch }: SummaryProjection,
    use: (summary: ObjectSummary | undefined) => T,
  ): Promise<T> {
    const name = detail && `${file.path} ${detail.spanNanos} ${detail.isBySeries}`;
    const coarse = name === undefined ? undefined : this.#coarse.get(name);
    const used = coarse?.use(columns, use);
    if (used !== undefined) return COUNTS.found(used).result;
    const summary = await this.#whole(file, { columns, fetch });
    let result: T;
    if (name === undefined || detail === undefined || !hasMore(summary, detail)) {
      result = use(summary);
    } else {
      const own = coarse ?? new CoarseSummary(summary, detail);
      result = own.useWith(summary, columns, use);
      // The cache recomputes an entry's size only if it is removed and inserted again.
      this.#coarse.delete(name);
      this.#coarse.set(name, own);
    }
    this.#trim();
    return result;
  }

  #trim(): void {
    for (const cache of [this.#arrays, this.#footers, this.#packed]) {
      while (this.bytes > this.#bytesMax && cache.size > 0) cache.pop();
    }
  }

  async #whole(
    file: SummedFile,
    { columns, fetch }: SummaryProjection,
  ): Promise<ObjectSummary | undefined> {
    const { path } = file;
    const cached = this.#packed.get(path);
    const hasColumns = columns.every((id) => cached?.columns.includes(id));
    const found = COUNTS.found(hasColumns ? cached : undefined);
    if (found !== undefined) return found.summary;
    const all = [...new Set([...(cached?.columns ?? []), ...columns])];
    const arrays = {
      get: (name: string) => this.#arrays.get(`${path} ${name}`),
      set: (name: string, array: SummaryArray) => this.#arrays.set(`${path} ${name}`, array),
    };
    const request = { ...ALL_TIMES, columns: all };
    const summary = await readSummary(file, request, { fetch, arrays });
    if (summary !== undefined) this.#packed.set(path, { columns: all, summary });
    return summary;
  }
}

function hasMore(
  summary: ObjectSummary | undefined,
  { isBySeries, spanNanos }: SummaryDetail,
): summary is ObjectSummary {
  return summary !== undefined && (!isBySeries || spanNanos > summary.spanNanos);
}
