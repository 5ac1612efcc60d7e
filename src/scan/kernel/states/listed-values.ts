/**
 * Computes exact percentiles of doubles, as an accumulator (accumulator.ts) that
 * aggregate-states.ts creates if the planner has set `isExact`. It keeps all values of each slot
 * (the index of a group) in a list, and finds a percentile by quickselect. That is several times
 * faster than filling the histograms of percentiles.ts for hundreds of groups.
 *
 * The lists cannot be cleared, sent or merged, so one thread must read all rows of a group and keep
 * all its groups until the end.
 */
import { assert } from '../../../base/assert.ts';
import { grownInts } from '../../../base/collections/group-table.ts';
import type { ResultColumn } from '../results/results.ts';
import type { ColumnView } from '../rows/column-view.ts';
import { NO_DOUBLES, NO_INTS } from '../rows/vector.ts';
import { extendedDoubles } from '../small-arrays.ts';
import type { MergingAccumulator, Runs } from './accumulator.ts';
import { rankOf } from './percentiles.ts';

/** The memory of an array apart from its values. */
const ARRAY_BYTES = 128;

export class ListedValues implements MergingAccumulator {
  bytes = 0;
  readonly #view: ColumnView;
  /** The numbers of each slot. NaN, which sorts last, is only counted. */
  readonly #lists: Float64Array[] = [];
  #sizes = NO_INTS;
  #nans = NO_INTS;
  /**
   * The rank that was selected last in each slot. The list is partitioned around it, so a further
   * percentile has to search only one side.
   */
  readonly #selected = new Map<number, number>();

  constructor(view: ColumnView) {
    this.#view = view;
  }

  reserve(slots: number): void {
    this.#sizes = grownInts(this.#sizes, slots);
    this.#nans = grownInts(this.#nans, slots);
    while (this.#lists.length < slots) this.#lists.push(NO_DOUBLES);
  }

  add({ count, slots, from, until }: Runs): void {
    const { doubles, base, valid, isAbsent } = this.#view;
    for (let i = 0; i < count && !isAbsent; i++) {
      const slot = slots[i]!;
      let size = this.#sizes[slot]!;
      const list = this.#listOf(slot, size + until[i]! - from[i]!);
      for (let at = from[i]!, end = until[i]!; at < end; at++) {
        if (valid !== undefined && valid[at] === 0) continue;
        const value = doubles[base + at]!;
        if (Number.isNaN(value)) this.#nans[slot]!++;
        else list[size++] = value;
      }
      this.#sizes[slot] = size;
    }
  }

  column(percentile: number): ResultColumn {
    return {
      write: (out, from, until) => {
        const { doubles } = out;
        for (let slot = from; slot < until; slot++) {
          const size = this.#sizes[slot]!;
          const total = size + this.#nans[slot]!;
          const rank = rankOf(percentile, total);
          if (total === 0) out.setNull(slot - from);
          else doubles[slot - from] = rank < size ? this.#select(slot, rank) : Number.NaN;
        }
      },
    };
  }

  readonly clear = inOneBlock;
  readonly shared = inOneBlock;
  readonly merge = inOneBlock;

  #select(slot: number, rank: number): number {
    const earlier = this.#selected.get(slot) ?? 0;
    this.#selected.set(slot, rank);
    const list = this.#lists[slot]!;
    if (rank < earlier) return select(list, earlier, rank);
    return select(list.subarray(earlier), this.#sizes[slot]! - earlier, rank - earlier);
  }

  #listOf(slot: number, size: number): Float64Array {
    const old = this.#lists[slot]!;
    if (size <= old.length) return old;
    const list = extendedDoubles(old, 2 * size);
    this.#lists[slot] = list;
    this.bytes += list.byteLength - (old.byteLength || -ARRAY_BYTES);
    return list;
  }
}

function inOneBlock(): never {
  assert(false, 'listed values stay in one block');
}

/** After this many partitions the rest is sorted, which bounds the time for any order of values. */
const PARTITIONS_MAX = 48;

/**
 * Returns the value that index `rank` would have if the first `size` values were sorted. It
 * reorders them (Hoare's quickselect).
 */
export function select(values: Float64Array, size: number, rank: number): number {
  let [first, last] = [0, size - 1];
  for (let round = 0; first < last && round < PARTITIONS_MAX; round++) {
    const pivot = pivotOf(values, first, last, rank);
    let [low, high] = [first, last];
    while (low <= high) {
      while (values[low]! < pivot) low++;
      while (values[high]! > pivot) high--;
      if (low > high) break;
      const moved = values[low]!;
      values[low++] = values[high]!;
      values[high--] = moved;
    }
    if (high < rank) first = low;
    if (rank < low) last = high;
  }
  if (first < last) values.subarray(first, last + 1).sort();
  return values[rank]!;
}

const SAMPLE = new Float64Array(32);

/**
 * Chooses a pivot from a sorted sample, a little nearer to the median than the requested rank. The
 * rank then most likely falls into the smaller part, so most values are discarded at once.
 */
function pivotOf(values: Float64Array, first: number, last: number, rank: number): number {
  const step = (last - first) / SAMPLE.length;
  if (step < 8) return values[(first + last) >> 1]!;
  for (let at = 0; at < SAMPLE.length; at++) SAMPLE[at] = values[first + Math.floor(at * step)]!;
  const at = Math.floor((rank - first) / step);
  return SAMPLE.sort()[2 * at < SAMPLE.length ? at + 2 : at - 2]!;
}
