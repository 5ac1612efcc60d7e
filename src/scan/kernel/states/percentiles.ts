/**
 * Computes approx_percentile(), as an accumulator (accumulator.ts) that aggregate-states.ts
 * creates. The result is the value of rank floor(p·n) among n values, counted from zero, as in SQL.
 *
 * Each slot (the index of a group) has a histogram of its values (value-counts.ts). The result is
 * exact while a slot has at most VALUES_EXACT_MAX distinct values. Beyond that, the histogram
 * merges neighbouring values, and the result is approximate.
 */
import { assertDefined } from '../../../base/assert.ts';
import type { ResultColumn } from '../results/results.ts';
import type { ColumnView } from '../rows/column-view.ts';
import type { MergingAccumulator, Runs } from './accumulator.ts';
import { type CountedValues, isStored, ValueCounts } from './value-counts.ts';

/** Added to p, so that a rounding error cannot put p·n just below a whole number. */
const RANK_SHIFT = 1e-10;
/** With more buckets than this in all histograms, of 16 bytes each, the state counts as large. */
const BUCKETS_MAX = 2 ** 21;
const INTEGER_MAX = 2n ** 63n - 1n;

export class Percentiles implements MergingAccumulator {
  readonly #view: ColumnView;
  readonly #type: 'double' | 'integer';
  readonly #values: ValueCounts;
  /** The sorted histograms of the slots that were written last, for further percentiles of them. */
  #written: (CountedValues & { readonly from: number; readonly until: number }) | undefined;

  constructor(view: ColumnView, type: 'double' | 'integer') {
    this.#view = view;
    this.#type = type;
    this.#values = new ValueCounts(type);
  }

  get isLarge(): boolean {
    return this.#values.buckets > BUCKETS_MAX;
  }

  reserve(slots: number): void {
    this.#values.reserve(slots);
  }

  clear(slots: number): void {
    this.#written = undefined;
    this.#values.clear(slots);
  }

  add({ count, slots, from, until }: Runs): void {
    this.#written = undefined;
    if (this.#view.isAbsent) return;
    for (let i = 0; i < count; i++) {
      this.#values.addRows(slots[i]!, this.#view, from[i]!, until[i]!);
    }
  }

  shared(slots: number): CountedValues {
    return this.#values.values(0, slots, 'any');
  }

  merge(state: CountedValues, slotOf: Int32Array): void {
    this.#written = undefined;
    this.#values.merge(state, slotOf);
  }

  /** Returns the results for one percentile, or lists with those for several. */
  column(percentiles: number | readonly number[]): ResultColumn {
    const all = typeof percentiles === 'number' ? [percentiles] : percentiles;
    return {
      write: (out, from, until) => {
        const values = this.#valuesOf(from, until);
        const { lists } = typeof percentiles === 'number' ? { lists: undefined } : out;
        let first = 0;
        for (let row = 0; row < until - from; row++) {
          const end = first + values.sizes[row]!;
          if (first === end) {
            out.setNull(row);
            continue;
          }
          const to = lists === undefined ? row : lists.startList(row, all.length);
          const { cells32 } = lists === undefined ? out : lists.child;
          for (const [at, index] of indexesOf(all, values.counts.subarray(first, end)).entries()) {
            this.#put(values, { row, place: first + index }, cells32, to + at);
          }
          first = end;
        }
      },
    };
  }

  #valuesOf(from: number, until: number): CountedValues {
    if (this.#written?.from !== from || this.#written.until !== until) {
      this.#written = { from, until, ...this.#values.values(from, until, 'ascending') };
    }
    return this.#written;
  }

  /**
   * Writes one value of a histogram to row `to` of `out`. A histogram of integers that has merged
   * values holds doubles, which are converted back.
   */
  #put(
    { cells, dropped }: CountedValues,
    { row, place: index }: { readonly row: number; readonly place: number },
    out: Int32Array,
    to: number,
  ): void {
    let [low, high] = [cells[index * 2]!, cells[index * 2 + 1]!];
    if (this.#type === 'integer' && !isStored(dropped[row]!)) {
      const double = new Float64Array(Int32Array.of(low, high).buffer);
      const rounded = BigInt(Math.round(assertDefined(double[0], 'a value')));
      const integer = rounded > INTEGER_MAX ? INTEGER_MAX : rounded;
      low = Number(BigInt.asIntN(32, integer));
      high = Number(integer >> 32n);
    }
    out[to * 2] = low;
    out[to * 2 + 1] = high;
  }
}

/** Returns the index of each percentile among ascending values with these counts. */
function indexesOf(percentiles: readonly number[], counts: Float64Array): readonly number[] {
  const total = counts.reduce((sum, count) => sum + count, 0);
  return percentiles.map((p) => {
    const rank = rankOf(p, total);
    let index = 0;
    for (let seen = counts[0]!; seen <= rank; seen += counts[index]!) index++;
    return index;
  });
}

/** Computes the rank as DuckDB does, so that it is rounded in the same way. */
export function rankOf(percentile: number, total: number): number {
  const share = Math.min(1, percentile + RANK_SHIFT);
  return Math.max(1, total - Math.floor(total - share * total)) - 1;
}
