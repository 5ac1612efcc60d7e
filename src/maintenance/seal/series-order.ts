/**
 * Sorts the runs of all sources into the row order of objects, and finds those of the same series.
 * Strings compare bytewise and NULL sorts last.
 *
 * It is a most-significant-digit radix sort whose digits are the key columns. Each column splits
 * the groups of runs that are equal so far, so only one column is in memory at a time:
 *
 *     runs           │ 0  1  2  3  4 │       region  b  a  b  a  a
 *     by region      │ 1  3  4 │ 0  2 │      host    x  y  x  x  y
 *     then by host   │ 3 │ 1  4 │ 0  2 │
 *
 * If even one column is too large, each window of its bytes is a digit.
 */

import { assert } from '../../base/assert.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import type { KeyColumn } from '../../magnetic/api.ts';
import type { ByteWindow, StringPool } from './string-pool.ts';
import type { SpanRows } from './time-spans.ts';

export interface SeriesOrder {
  /**
   * The sorted runs, which are numbered consecutively through all sources. Those of one series are
   * in the order of their sources.
   */
  readonly runs: Int32Array;
  /** For each index of `runs`, 1 if a series begins there. */
  readonly isFirst: Uint8Array;
}

export type SourceRuns = Pick<SpanRows, 'source' | 'runs'>;

const WINDOW_BYTES_MIN = 16;
/** A run number and a rank, each below this bound, fit in one double. */
const RUNS_MAX = 2 ** 26;

/** Returns the order in which the sources have their runs, each of which is a series. */
export function sourceOrder(sources: readonly SourceRuns[]): SeriesOrder {
  const count = sumOf(sources, ({ runs }) => runs.length);
  return {
    runs: new Int32Array(count).map((_, run) => run),
    isFirst: new Uint8Array(count).fill(1),
  };
}

/** `keys` has the most significant column first. The pool is cleared, and filled up to `bytesMax`. */
export async function sortSeries(
  sources: readonly SourceRuns[],
  keys: readonly KeyColumn[],
  { strings, bytesMax }: { readonly strings: StringPool; readonly bytesMax: number },
): Promise<SeriesOrder> {
  const order = sourceOrder(sources);
  const count = order.runs.length;
  assert(count < RUNS_MAX, 'the series of an object can be sorted');
  order.isFirst.fill(0, 1);
  const length = Math.max(WINDOW_BYTES_MIN, Math.floor(bytesMax / count));
  const sorter = new RunSorter(order, strings);
  for (const key of keys) {
    for (let from = 0, hasMore = true; hasMore && !sorter.isDone; from += length) {
      hasMore = await sorter.split(sources, key, { from, length });
    }
  }
  return order;
}

class RunSorter {
  readonly #order: SeriesOrder;
  readonly #strings: StringPool;
  /** For each run, the code of its current digit, or -1 for NULL. */
  readonly #codes: Int32Array;
  /** For each run, 1 if no other run has the same digits so far. */
  readonly #isAlone: Uint8Array;
  readonly #sortKeys: Float64Array;
  #alone = 0;

  constructor(order: SeriesOrder, strings: StringPool) {
    const count = order.runs.length;
    this.#order = order;
    this.#strings = strings;
    this.#codes = new Int32Array(count).fill(-1);
    this.#isAlone = new Uint8Array(count);
    this.#sortKeys = new Float64Array(count);
  }

  get isDone(): boolean {
    return this.#alone >= this.#codes.length - 1;
  }

  /** Splits the groups by one digit. Returns whether a string may continue after the window. */
  async split(
    sources: readonly SourceRuns[],
    key: KeyColumn,
    window: ByteWindow,
  ): Promise<boolean> {
    const strings = this.#strings;
    let hasMore = false;
    let first = 0;
    strings.clear();
    for (const { source, runs } of sources) {
      await source.readKey(key, runs, (at, text) => {
        if (this.#isAlone[first + at] === 1) return;
        const code = strings.add(text, window);
        this.#codes[first + at] = code;
        hasMore ||= strings.byteLength(code) === window.length;
      });
      first += runs.length;
    }
    if (strings.size === 0) return false;
    const ranks = ranksOf(strings);
    const { isFirst } = this.#order;
    for (let from = 0, until = 1; from < isFirst.length; from = until++) {
      while (until < isFirst.length && isFirst[until] === 0) until++;
      if (until - from > 1) this.#splitGroup(from, until, ranks);
    }
    this.#codes.fill(-1);
    return hasMore;
  }

  #splitGroup(from: number, until: number, ranks: Int32Array): void {
    const { runs, isFirst } = this.#order;
    const sortKeys = this.#sortKeys;
    let isSorted = true;
    for (let at = from; at < until; at++) {
      const code = this.#codes[runs[at]!]!;
      sortKeys[at] = (code < 0 ? ranks.length : ranks[code]!) * RUNS_MAX + runs[at]!;
      if (at > from && sortKeys[at]! < sortKeys[at - 1]!) isSorted = false;
    }
    if (!isSorted) sortKeys.subarray(from, until).sort();
    for (let at = from, previous = -1; at < until; at++) {
      const rank = Math.floor(sortKeys[at]! / RUNS_MAX);
      runs[at] = sortKeys[at]! - rank * RUNS_MAX;
      if (rank !== previous) isFirst[at] = 1;
      previous = rank;
    }
    for (let at = from; at < until; at++) {
      if (isFirst[at] === 0 || (at + 1 < until && isFirst[at + 1] === 0)) continue;
      this.#isAlone[runs[at]!] = 1;
      this.#alone++;
    }
  }
}

/** Returns the rank of each string of the pool. Equal strings have the same rank. */
function ranksOf(strings: StringPool): Int32Array {
  const sorted = new Int32Array(strings.size)
    .map((_, code) => code)
    .sort((a, b) => strings.compare(a, b));
  const ranks = new Int32Array(strings.size);
  for (let at = 1, rank = 0; at < sorted.length; at++) {
    if (strings.compare(sorted[at - 1]!, sorted[at]!) !== 0) rank++;
    ranks[sorted[at]!] = rank;
  }
  return ranks;
}
