/**
 * Keeps a histogram for each group of a GROUP BY, from which percentiles.ts computes percentiles.
 * It counts how often each value occurs in each slot, which is the index of a group. A value is a
 * double or a bigint, and is handled as a cell of 64 bits with a low and a high half.
 *
 *     slot 0 ─► 8 buckets    (7: 20 times)  free  (9: 4 times)  free …
 *     slot 1 ─► 8 buckets    …
 *
 * Each slot has an open-addressing hash table, and all tables share the same arrays. A slot with
 * more than VALUES_EXACT_MAX distinct values is coarsened: it drops as many low bits as necessary
 * and merges the values that become equal. The one nearest to zero represents them.
 *
 * The final state of a slot therefore depends only on its values, not on their order or on how they
 * were divided among threads and processes.
 */

import { grownInts } from '../../../base/collections/group-table.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import { VALUES_EXACT_MAX } from '../../../operators/api.ts';
import { grownDoubles } from './accumulator.ts';

/**
 * While rows are added, a table is coarsened only at this many values, so that it happens less
 * often. It is coarsened again before it is read, so the result is the same as if it never had more
 * than VALUES_EXACT_MAX.
 */
const VALUES_HELD_MAX = 2 * VALUES_EXACT_MAX;
/**
 * At least 7 of the 52 bits of a double's fraction are kept, so a value is off by less than 0.8 %.
 */
const BITS_DROPPED_MAX = 45;
/**
 * The value of `dropped` for a slot that has never been coarsened. Only such a slot holds bigints
 * as integers. Coarsening converts them to doubles.
 */
const STORED = -1;
const BUCKETS_MIN = 8;
const LIMB = 2 ** 32;

/** Cells of a column. `valid[row]` is 0 for rows that do not count. */
export interface CountedCells {
  readonly doubles: Float64Array;
  readonly ints: Int32Array;
  readonly base: number;
  readonly valid: Uint8Array | undefined;
}

/** The histograms of several slots, one after the other. Each value has two halves in `cells`. */
export type CountedValues = {
  /** How many values each slot has. */
  readonly sizes: Int32Array;
  /** How many bits each slot has dropped, or -1 if its values are as they were stored. */
  readonly dropped: Int32Array;
  readonly cells: Int32Array;
  readonly counts: Float64Array;
};

/**
 * Integers in [0, SMALL_MAX), such as percentages, are first counted in a plain array. This takes a
 * third of the time.
 */
const SMALL_MAX = 256;
const SMALL_COUNTS = new Int32Array(SMALL_MAX);
const SMALL_DOUBLES = new Int32Array(Float64Array.from(SMALL_COUNTS, (_, at) => at).buffer);
const SMALL_INTEGERS = Int32Array.from({ length: 2 * SMALL_MAX }, (_, at) => (at & 1 ? 0 : at / 2));
/** With fewer rows, going through all SMALL_MAX counts afterwards costs more than it saves. */
const SMALL_ROWS_MIN = 256;

/** Integers as doubles, for the rows that are being added. */
const CONVERTED = new Float64Array(CHUNK_ROWS_MAX);
const CONVERTED_INTS = new Int32Array(CONVERTED.buffer);

export class ValueCounts {
  readonly #isInteger: boolean;
  /** The buckets of all tables, each with two halves. A bucket is free if its count is 0. */
  #cells: Int32Array = new Int32Array(2 * BUCKETS_MIN);
  #counts: Float64Array = new Float64Array(BUCKETS_MIN);
  /** The number of allocated buckets. Bucket 0 stays free, and is the table of every empty slot. */
  #bucketsUsed = 1;
  /** Free lists of unused tables: their first buckets, by table size. */
  readonly #unused = new Map<number, number[]>();
  /** For each slot: its first bucket, its number of buckets, and how many are occupied. */
  #first: Int32Array = new Int32Array(0);
  #buckets: Int32Array = new Int32Array(0);
  #taken: Int32Array = new Int32Array(0);
  /** For each slot, how many low bits of its values are ignored, or STORED. */
  #dropped: Int32Array = new Int32Array(0);

  constructor(type: 'double' | 'integer') {
    this.#isInteger = type === 'integer';
  }

  /** The memory of the tables, in buckets of 16 bytes. */
  get buckets(): number {
    return this.#bucketsUsed;
  }

  reserve(slots: number): void {
    const from = this.#dropped.length;
    this.#first = grownInts(this.#first, slots);
    this.#buckets = grownInts(this.#buckets, slots);
    this.#taken = grownInts(this.#taken, slots);
    this.#dropped = grownInts(this.#dropped, slots).fill(STORED, from);
  }

  clear(slots: number): void {
    this.#counts.fill(0, 0, this.#bucketsUsed);
    this.#bucketsUsed = 1;
    this.#unused.clear();
    for (const ints of [this.#first, this.#buckets, this.#taken]) ints.fill(0, 0, slots);
    this.#dropped.fill(STORED, 0, slots);
  }

  /** Counts the values of the rows `from` up to, not including, `until`. */
  addRows(slot: number, column: CountedCells, from: number, until: number): void {
    for (let row = from; row < until;) {
      const isConverted = this.#isInteger && !this.#hasIntegers(slot);
      const cells = isConverted ? asDoubles(column, row, until) : column;
      if (until - row >= SMALL_ROWS_MIN) row = this.#addSmall(slot, cells, row, until);
      row = this.#addKnown(slot, cells, row, until);
    }
  }

  /** Counts rows with small whole numbers. Returns the first row that has another value. */
  #addSmall(slot: number, column: CountedCells, from: number, until: number): number {
    const count = this.#hasIntegers(slot) ? countIntegers : countDoubles;
    const end = count(column, from, until);
    if (end === from) return end;
    for (let small = 0; small < SMALL_MAX; small++) {
      if (SMALL_COUNTS[small] === 0) continue;
      if (this.#freeOf(slot) === 0) this.#makeSpace(slot);
      const cells = this.#hasIntegers(slot) ? SMALL_INTEGERS : SMALL_DOUBLES;
      this.#add(slot, cells[small * 2]!, cells[small * 2 + 1]!, SMALL_COUNTS[small]!);
    }
    SMALL_COUNTS.fill(0);
    return end;
  }

  /**
   * Counts rows until a new value finds the table full. It then makes space, and returns the row at
   * which the caller must continue, because the table may have moved or been coarsened.
   */
  #addKnown(slot: number, column: CountedCells, from: number, until: number): number {
    const { ints, base, valid } = column;
    const cells = this.#cells;
    const counts = this.#counts;
    const first = this.#first[slot]!;
    const mask = this.#maskOf(slot);
    const dropped = this.#dropped[slot]!;
    const [lowMask, highMask] = [lowMaskOf(dropped), highMaskOf(dropped)];
    let free = this.#freeOf(slot);
    for (let row = from; row < until; row++) {
      if (valid !== undefined && valid[row] === 0) continue;
      const low = ints[(base + row) * 2]!;
      const high = ints[(base + row) * 2 + 1]!;
      let bucket = first + (hashOf(low & lowMask, high & highMask) & mask);
      while (counts[bucket] !== 0) {
        const differingLow = (cells[bucket * 2]! ^ low) & lowMask;
        const differingHigh = (cells[bucket * 2 + 1]! ^ high) & highMask;
        if ((differingLow | differingHigh) === 0) break;
        bucket = first + ((bucket - first + 1) & mask);
      }
      if (counts[bucket] === 0) {
        if (free-- === 0) {
          this.#makeSpace(slot);
          return row;
        }
        cells[bucket * 2] = low;
        cells[bucket * 2 + 1] = high;
        this.#taken[slot]!++;
      } else if (dropped > 0) keepNearest(cells, bucket, low, high);
      counts[bucket]!++;
    }
    return until;
  }

  /** Adds the values that others have counted. `slotOf` maps each of their slots to one of this. */
  merge({ sizes, dropped, cells, counts }: CountedValues, slotOf: Int32Array): void {
    let at = 0;
    for (let other = 0; other < sizes.length; other++) {
      const slot = slotOf[other]!;
      const areStored = isStored(dropped[other]!);
      if (dropped[other]! > this.#dropped[slot]!) this.#drop(slot, dropped[other]!);
      for (const end = at + sizes[other]!; at < end; at++) {
        if (this.#freeOf(slot) === 0) this.#makeSpace(slot);
        const [low, high] = this.#comparable(slot, cells[at * 2]!, cells[at * 2 + 1]!, areStored);
        this.#add(slot, low, high, counts[at]!);
      }
    }
  }

  /** Returns the values of the slots `from` up to, not including, `until`. */
  values(from: number, until: number, order: 'ascending' | 'any'): CountedValues {
    for (let slot = from; slot < until; slot++) this.#settle(slot);
    const sizes = this.#taken.slice(from, until);
    const all = sizes.reduce((sum, size) => sum + size, 0);
    const cells = new Int32Array(2 * all);
    const counts = new Float64Array(all);
    let first = 0;
    for (let slot = from; slot < until; slot++) {
      const end = this.#copy(slot, { cells, counts }, first);
      const Values = this.#hasIntegers(slot) ? BigInt64Array : Float64Array;
      if (order === 'any') first = end;
      else new Values(cells.buffer, first * 8, end - first).sort();
      for (; first < end; first++) {
        const bucket = this.#bucketOf(slot, cells[first * 2]!, cells[first * 2 + 1]!);
        counts[first] = this.#counts[bucket]!;
      }
    }
    return { sizes, dropped: this.#dropped.slice(from, until), cells, counts };
  }

  /**
   * Converts a value to the slot's representation: an integer becomes a double if it is coarsened.
   */
  #comparable(slot: number, low: number, high: number, isAsStored: boolean) {
    const isConverted = this.#isInteger && isAsStored && !this.#hasIntegers(slot);
    return isConverted ? asDouble(low, high) : ([low, high] as const);
  }

  /** Whether the slot's cells are 64-bit integers, and not doubles. */
  #hasIntegers(slot: number): boolean {
    return this.#isInteger && this.#dropped[slot] === STORED;
  }

  #maskOf(slot: number): number {
    return Math.max(1, this.#buckets[slot]!) - 1;
  }

  /** Adds a value to a table that has a free bucket. */
  #add(slot: number, low: number, high: number, count: number): void {
    const bucket = this.#bucketOf(slot, low, high);
    if (this.#counts[bucket] === 0) {
      this.#cells[bucket * 2] = low;
      this.#cells[bucket * 2 + 1] = high;
      this.#taken[slot]!++;
    } else keepNearest(this.#cells, bucket, low, high);
    this.#counts[bucket]! += count;
  }

  /** Returns the bucket of the value, or the free one where it belongs. */
  #bucketOf(slot: number, low: number, high: number): number {
    const first = this.#first[slot]!;
    const mask = this.#maskOf(slot);
    const dropped = this.#dropped[slot]!;
    const [lowMask, highMask] = [lowMaskOf(dropped), highMaskOf(dropped)];
    let bucket = first + (hashOf(low & lowMask, high & highMask) & mask);
    while (this.#counts[bucket] !== 0) {
      const differingLow = (this.#cells[bucket * 2]! ^ low) & lowMask;
      const differingHigh = (this.#cells[bucket * 2 + 1]! ^ high) & highMask;
      if ((differingLow | differingHigh) === 0) break;
      bucket = first + ((bucket - first + 1) & mask);
    }
    return bucket;
  }

  /** Returns how many more values the slot can take before it must grow or be coarsened. */
  #freeOf(slot: number): number {
    return this.#buckets[slot]! / 2 - this.#taken[slot]!;
  }

  /** Makes the slot coarser if it has many values, or else its table larger. */
  #makeSpace(slot: number): void {
    if (this.#taken[slot]! >= VALUES_HELD_MAX) this.#settle(slot);
    if (this.#freeOf(slot) > 0) return;
    const size = this.#taken[slot]!;
    const old = { cells: new Int32Array(2 * size), counts: new Float64Array(size) };
    this.#copy(slot, old, 0);
    const buckets = this.#buckets[slot]!;
    // Medium-sized tables grow in fewer steps, because each step rehashes all values.
    const isMedium = buckets >= 64 && buckets <= VALUES_EXACT_MAX;
    this.#giveTable(slot, Math.max(BUCKETS_MIN, buckets * (isMedium ? 4 : 2)));
    for (let at = 0; at < size; at++) {
      this.#add(slot, old.cells[at * 2]!, old.cells[at * 2 + 1]!, old.counts[at]!);
    }
  }

  /** Gives the slot an empty table with `buckets` buckets, a power of two. */
  #giveTable(slot: number, buckets: number): void {
    const [from, size] = [this.#first[slot]!, this.#buckets[slot]!];
    if (size > 0) {
      this.#counts.fill(0, from, from + size);
      const unused = this.#unused.get(size);
      if (unused === undefined) this.#unused.set(size, [from]);
      else unused.push(from);
    }
    let first = this.#unused.get(buckets)?.pop();
    if (first === undefined) {
      first = this.#bucketsUsed;
      this.#bucketsUsed += buckets;
      const length = Math.max(this.#bucketsUsed, this.#counts.length * 2);
      if (this.#bucketsUsed > this.#counts.length) {
        this.#cells = grownInts(this.#cells, length * 2);
        this.#counts = grownDoubles(this.#counts, length);
      }
    }
    this.#first[slot] = first;
    this.#buckets[slot] = buckets;
    this.#taken[slot] = 0;
  }

  /** Drops the fewest bits with which the slot has no more than VALUES_EXACT_MAX values. */
  #settle(slot: number): void {
    const dropped = this.#dropped[slot]!;
    const size = this.#taken[slot]!;
    if (size <= VALUES_EXACT_MAX || dropped === BITS_DROPPED_MAX) return;
    const cells = new Int32Array(2 * size);
    this.#copy(slot, { cells, counts: new Float64Array(size) }, 0);
    if (this.#hasIntegers(slot)) {
      for (let at = 0; at < 2 * size; at += 2) {
        [cells[at], cells[at + 1]] = asDouble(cells[at]!, cells[at + 1]!);
      }
    }
    this.#drop(slot, Math.max(dropped, bitsToDrop(cells)));
  }

  /** Drops `bits` low bits of each value, and merges the values that become equal. */
  #drop(slot: number, bits: number): void {
    const wereStored = isStored(this.#dropped[slot]!);
    const size = this.#taken[slot]!;
    const old = { cells: new Int32Array(2 * size), counts: new Float64Array(size) };
    this.#copy(slot, old, 0);
    const first = this.#first[slot]!;
    this.#counts.fill(0, first, first + this.#buckets[slot]!);
    this.#taken[slot] = 0;
    this.#dropped[slot] = bits;
    for (let at = 0; at < size; at++) {
      const [low, high] = [old.cells[at * 2]!, old.cells[at * 2 + 1]!];
      const cell = this.#comparable(slot, low, high, wereStored);
      this.#add(slot, cell[0], cell[1], old.counts[at]!);
    }
  }

  /** Copies the values of a slot to index `to` onwards. Returns the index after the last one. */
  #copy(slot: number, into: Pick<CountedValues, 'cells' | 'counts'>, to: number): number {
    const first = this.#first[slot]!;
    let next = to;
    for (let bucket = first; bucket < first + this.#buckets[slot]!; bucket++) {
      if (this.#counts[bucket] === 0) continue;
      into.cells[next * 2] = this.#cells[bucket * 2]!;
      into.cells[next * 2 + 1] = this.#cells[bucket * 2 + 1]!;
      into.counts[next++] = this.#counts[bucket]!;
    }
    return next;
  }
}

/** Returns whether a slot with this number of dropped bits holds its values unchanged. */
export function isStored(dropped: number): boolean {
  return dropped === STORED;
}

function lowMaskOf(dropped: number): number {
  return dropped >= 32 ? 0 : -1 << Math.max(0, dropped);
}

function highMaskOf(dropped: number): number {
  return dropped > 32 ? -1 << (dropped - 32) : -1;
}

function hashOf(low: number, high: number): number {
  const mixed = Math.imul(low, 0x85ebca6b) ^ Math.imul(high ^ (high >>> 12), 0x9e3779b1);
  return mixed ^ (mixed >>> 15);
}

/** Of two values that are counted together, the one nearer to zero stays. Their signs are equal. */
function keepNearest(cells: Int32Array, bucket: number, low: number, high: number): void {
  const known = cells[bucket * 2 + 1]!;
  const isNearer = high === known ? low >>> 0 < cells[bucket * 2]! >>> 0 : high >>> 0 < known >>> 0;
  if (!isNearer) return;
  cells[bucket * 2] = low;
  cells[bucket * 2 + 1] = high;
}

/**
 * Returns the fewest low bits to drop so that at most VALUES_EXACT_MAX distinct values are left,
 * but no more than BITS_DROPPED_MAX.
 */
function bitsToDrop(cells: Int32Array): number {
  const sorted = new BigUint64Array(cells.buffer).sort();
  const halves = new Int32Array(sorted.buffer);
  // Counts adjacent values by the highest bit in which they differ. Each such pair is one more
  // distinct value as long as that bit is kept.
  const differing = new Int32Array(64);
  for (let at = 2; at < halves.length; at += 2) {
    const high = halves[at + 1]! ^ halves[at - 1]!;
    const low = halves[at]! ^ halves[at - 2]!;
    if (high !== 0) differing[63 - Math.clz32(high)]!++;
    else if (low !== 0) differing[31 - Math.clz32(low)]!++;
  }
  let left = 1;
  let bits = 64;
  while (bits > 0 && left + differing[bits - 1]! <= VALUES_EXACT_MAX) left += differing[--bits]!;
  return Math.min(bits, BITS_DROPPED_MAX);
}

const SCRATCH = new Float64Array(1);
const SCRATCH_INTS = new Int32Array(SCRATCH.buffer);

function asDouble(low: number, high: number): readonly [low: number, high: number] {
  SCRATCH[0] = high * LIMB + (low >>> 0);
  return [SCRATCH_INTS[0]!, SCRATCH_INTS[1]!];
}

/**
 * Counts whole numbers below SMALL_MAX in SMALL_COUNTS. Returns the first row with another value.
 */
function countDoubles(column: CountedCells, from: number, until: number): number {
  const { doubles, ints, base, valid } = column;
  for (let row = from; row < until; row++) {
    if (valid !== undefined && valid[row] === 0) continue;
    const value = doubles[base + row]!;
    const small = value | 0;
    // The sign is read from its bit, because -0 passes every comparison that 0 does.
    if (small !== value || ints[(base + row) * 2 + 1]! < 0 || small >= SMALL_MAX) return row;
    SMALL_COUNTS[small]!++;
  }
  return until;
}

function countIntegers({ ints, base, valid }: CountedCells, from: number, until: number): number {
  for (let row = from; row < until; row++) {
    if (valid !== undefined && valid[row] === 0) continue;
    const low = ints[(base + row) * 2]!;
    if (ints[(base + row) * 2 + 1] !== 0 || low < 0 || low >= SMALL_MAX) return row;
    SMALL_COUNTS[low]!++;
  }
  return until;
}

/** Returns the rows of an integer column as doubles. */
function asDoubles({ ints, base, valid }: CountedCells, from: number, until: number): CountedCells {
  for (let row = from; row < until; row++) {
    const at = (base + row) * 2;
    CONVERTED[row] = ints[at + 1]! * LIMB + (ints[at]! >>> 0);
  }
  return { doubles: CONVERTED, ints: CONVERTED_INTS, base: 0, valid };
}
