/**
 * Assigns slots for kernel-run.ts when a query groups only by dimensions, the measure name and a
 * time bin. A slot is the index of a result row in the arrays of the aggregates' states. Its key is
 * a series group (all series with the same values of those columns) and the start of a bin.
 *
 * The slots are the same as those of a GroupTable, which is a hash table. But hashing is rarely
 * needed, because series groups are read one after another and the bins of each series ascend:
 *
 *     a bin after all others of its group          gets the next slot
 *     the bin in the slot after the previous one   is found there: series mostly have the same bins
 *     any other bin                                is looked up in a hash table, built on demand
 */
import { GroupTable } from '../../../base/collections/group-table.ts';
import { compareInt64 } from '../../../base/numbers/int64.ts';
import { extendedInts, newInts } from '../small-arrays.ts';

/** A key has three integers: the series group, and the low and high 32 bits of the bin's start. */
export const BINNED_INTS = 3;
const GROUP = 0;
const LOW = 1;
const HIGH = 2;

export class BinSlots {
  count = 0;
  /** The number of slots that are allocated. */
  capacity: number;
  /** The keys, with one array for each of their integers, which is indexed by slot. */
  readonly cells: Int32Array[];
  /** The first slot of the current group of series, and the one with its latest bin. */
  #first = 0;
  #latest = 0;
  /** The slot that was returned last. */
  #previous = 0;
  /** The hash table, with the keys of the slots below `#index.count`. #lookUp() adds the others. */
  #index: GroupTable | undefined;
  readonly #indexed = new Int32Array(BINNED_INTS);

  /** `expected` is an estimate of the number of slots. */
  constructor(expected: number) {
    this.capacity = Math.max(1, expected);
    this.cells = [newInts(this.capacity), newInts(this.capacity), newInts(this.capacity)];
  }

  /** Removes all keys, but keeps the allocated memory. */
  clear(): void {
    this.count = 0;
    this.#index?.clear();
  }

  /** All keys of one group of series must be requested before those of the next. */
  slotOf(key: Int32Array): number {
    this.#previous = this.#find(key);
    if (this.#previous === this.count) this.#add(key);
    return this.#previous;
  }

  /** Returns the slot of the key, or `count` if the key is new. */
  #find(key: Int32Array): number {
    const { count, cells } = this;
    if (count === 0 || cells[GROUP]![this.#first] !== key[GROUP]) {
      this.#first = count;
      this.#latest = count;
      return count;
    }
    const lows = cells[LOW]!;
    const highs = cells[HIGH]!;
    const low = key[LOW]!;
    const high = key[HIGH]!;
    const order = compareInt64(low, high, lows[this.#latest]!, highs[this.#latest]!);
    if (order > 0) this.#latest = count;
    if (order >= 0) return this.#latest;
    const previous = this.#previous;
    const next = previous + 1 < count ? previous + 1 : this.#first;
    if (lows[next] === low && highs[next] === high) return next;
    // A bin that spans two slices is requested twice in a row.
    if (lows[previous] === low && highs[previous] === high) return previous;
    return this.#lookUp(key);
  }

  #lookUp(key: Int32Array): number {
    this.#index ??= new GroupTable(BINNED_INTS, this.capacity);
    const indexed = this.#indexed;
    for (let slot = this.#index.count; slot < this.count; slot++) {
      for (let at = 0; at < BINNED_INTS; at++) indexed[at] = this.cells[at]![slot]!;
      this.#index.slotOf(indexed);
    }
    return this.#index.slotOf(key);
  }

  #add(key: Int32Array): void {
    const { cells } = this;
    if (this.count === this.capacity) {
      this.capacity *= 2;
      for (const [at, old] of cells.entries()) cells[at] = extendedInts(old, this.capacity);
    }
    const slot = this.count++;
    cells[GROUP]![slot] = key[GROUP]!;
    cells[LOW]![slot] = key[LOW]!;
    cells[HIGH]![slot] = key[HIGH]!;
  }
}
