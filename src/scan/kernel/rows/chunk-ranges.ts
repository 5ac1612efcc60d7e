/**
 * Maintains zone maps for Parquet objects that are cached in memory as tiles: the minimum and
 * maximum of a numeric column in each chunk (up to 1,024 rows of one series), and in each block of
 * 128 rows within it. comparison.ts uses them to avoid reading rows of which all pass or none do:
 *
 *     usage > 95     12 … 40: none     90 … 98: the rows are read     96 … 99: all
 *
 * A range is computed when a filter first needs it, and cached per thread. Only cached objects have
 * ranges, because their chunks never change. To save memory, the bounds are stored as 32-bit
 * floats, rounded outwards.
 */

import { LRUCache } from 'lru-cache';
import { GroupTable, grownInts } from '../../../base/collections/group-table.ts';
import { CacheCounts } from '../../../host/metrics/cache-counts.ts';
import type { KernelComparison } from '../../../operators/api.ts';
import {
  BLOCK_ROWS,
  type ChunkColumn,
  type ColumnRanges,
  type KnownRanges,
  type Passing,
} from './open-tile.ts';

/**
 * The per-thread cache limit, not counting tiles being read: the ranges of 800 million values.
 * Those of a chunk take 76 bytes per 8 KB column.
 */
const BYTES_MAX = 64 * 1024 * 1024;
const TILES_MAX = 4096;
const LIMB = 2 ** 32;
/** Adjacent float32 values differ by at most this fraction of their value, or by SINGLE_MIN. */
const SINGLE_STEP = 2 ** -23;
const SINGLE_MIN = 2 ** -149;

let bytesKept = 0;

class RangesOfTile implements KnownRanges {
  readonly #columns = new Map<number, RangesOfColumn>();
  #bytes = 0;
  #isKept = true;

  ofColumn(columnId: number): ColumnRanges {
    let column = this.#columns.get(columnId);
    if (column === undefined) {
      column = new RangesOfColumn((bytes) => this.#count(bytes));
      this.#columns.set(columnId, column);
    }
    return column;
  }

  /** Stops counting the memory after an eviction. Running statements may still use the ranges. */
  forget(): void {
    this.#isKept = false;
    bytesKept -= this.#bytes;
  }

  #count(bytes: number): void {
    if (!this.#isKept) return;
    this.#bytes += bytes;
    bytesKept += bytes;
  }
}

class RangesOfColumn implements ColumnRanges {
  /** Numbers the chunks by their addresses. */
  readonly #chunks = new GroupTable(1);
  readonly #address = new Int32Array(1);
  /**
   * The minimum and maximum of each chunk, rounded outwards. Both are NaN if it contains NaN, or an
   * integer that no double can hold. These alone decide most chunks, so they are stored apart from
   * the ranges of blocks.
   */
  #ends: Float32Array = new Float32Array(0);
  /** The minimum and maximum of each block. `#offsets` has the index of each chunk's first one. */
  #blockEnds: Float32Array = new Float32Array(0);
  #offsets: Int32Array = new Int32Array(0);
  #blockEndCount = 0;
  /** The last chunk looked up. Most statements read chunks in the same order. */
  #last = -1;
  readonly #onGrown: (bytes: number) => void;

  constructor(onGrown: (bytes: number) => void) {
    this.#onGrown = onGrown;
  }

  passing(column: ChunkColumn, operator: KernelComparison, value: number): Passing {
    this.#last = this.#numberOf(column);
    const passing = compared(this.#ends, this.#last * 2, operator, value);
    const { reader, slice, slot } = column;
    return passing === 'all' && reader.mayHaveNulls(slice, slot) ? 'some' : passing;
  }

  mayPass(block: number, operator: KernelComparison, value: number): boolean {
    const offset = this.#offsets[this.#last]! + 2 * block;
    return compared(this.#blockEnds, offset, operator, value) !== 'none';
  }

  /**
   * Returns the index of the column's chunk in the arrays, and computes its ranges if it is new.
   */
  #numberOf(column: ChunkColumn): number {
    const address = column.reader.addressOf(column.slice);
    const chunkCount = this.#chunks.count;
    const addresses = this.#chunks.cells[0]!;
    // Tries the previous chunk and the one after it, before the hash table.
    for (
      let chunk = Math.max(0, this.#last);
      chunk < chunkCount && chunk < this.#last + 2;
      chunk++
    ) {
      if (addresses[chunk] === address) return chunk;
    }
    this.#address[0] = address;
    const chunk = this.#chunks.slotOf(this.#address);
    if (chunk === chunkCount) this.#add(column);
    return chunk;
  }

  #add(column: ChunkColumn): void {
    const { reader, slice } = column;
    const { capacity } = reader.blockOf(slice);
    const number = this.#chunks.count - 1;
    const offset = this.#blockEndCount;
    this.#blockEndCount += 2 * Math.ceil(capacity / BLOCK_ROWS);
    this.#reserve();
    this.#offsets[number] = offset;
    const ends = this.#blockEnds;
    let [smallest, largest] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
    for (let from = 0, at = offset; from < capacity; from += BLOCK_ROWS, at += 2) {
      const [low, high] = rangeIn(column, from, Math.min(from + BLOCK_ROWS, capacity));
      ends[at] = below(low);
      ends[at + 1] = above(high);
      // These functions return NaN if one of the numbers is NaN.
      smallest = Math.min(smallest, ends[at]!);
      largest = Math.max(largest, ends[at + 1]!);
    }
    this.#ends[number * 2] = smallest;
    this.#ends[number * 2 + 1] = largest;
  }

  #reserve(): void {
    const before = this.#bytes();
    if (this.#chunks.count > this.#offsets.length) {
      this.#offsets = grownInts(this.#offsets, this.#chunks.capacity);
      this.#ends = grownSingles(this.#ends, this.#chunks.capacity * 2);
    }
    if (this.#blockEndCount > this.#blockEnds.length) {
      const length = Math.max(this.#blockEndCount, this.#blockEnds.length * 2);
      this.#blockEnds = grownSingles(this.#blockEnds, length);
    }
    this.#onGrown(this.#bytes() - before);
  }

  #bytes(): number {
    return this.#offsets.byteLength + this.#ends.byteLength + this.#blockEnds.byteLength;
  }
}

function grownSingles(old: Float32Array, length: number): Float32Array {
  const grown = new Float32Array(length);
  grown.set(old);
  return grown;
}

/**
 * Returns which values satisfy `x operator value`, if their minimum and maximum are `ends[offset]`
 * and `ends[offset + 1]`. Bounds that are NaN give `some`.
 */
export function compared(
  ends: ArrayLike<number>,
  offset: number,
  operator: KernelComparison,
  value: number,
): Passing {
  const smallest = ends[offset]!;
  const largest = ends[offset + 1]!;
  switch (operator) {
    case '<':
      return largest < value ? 'all' : smallest >= value ? 'none' : 'some';
    case '<=':
      return largest <= value ? 'all' : smallest > value ? 'none' : 'some';
    case '>':
      return smallest > value ? 'all' : largest <= value ? 'none' : 'some';
    case '>=':
      return smallest >= value ? 'all' : largest < value ? 'none' : 'some';
    case '=':
      if (smallest === value && largest === value) return 'all';
      return value < smallest || value > largest ? 'none' : 'some';
    case '<>':
      if (value < smallest || value > largest) return 'all';
      return smallest === value && largest === value ? 'none' : 'some';
  }
}

const COUNTS = new CacheCounts('zone_map_cache');

const BY_TILE = new LRUCache<number, RangesOfTile>({
  max: TILES_MAX,
  dispose: (ranges) => ranges.forget(),
  disposeAfter: COUNTS.disposeAfter,
});

/** The zone maps of this thread, for the memory budget. */
export const ZONE_MAPS = {
  get bytes(): number {
    return bytesKept;
  },
  clear: (): void => BY_TILE.clear(),
};

/** Returns the ranges of a tile whose rows never change. */
export function rangesOf(tile: number): KnownRanges {
  let ranges = COUNTS.found(BY_TILE.get(tile));
  if (ranges === undefined) {
    while (bytesKept > BYTES_MAX) BY_TILE.pop();
    ranges = new RangesOfTile();
    BY_TILE.set(tile, ranges);
  }
  return ranges;
}

/**
 * Returns the minimum and maximum of the chunk's rows [from, until), selected or not, or NaN if a
 * value is NaN or an integer too large for a double. Unused rows can only widen the range.
 */
function rangeIn(
  { reader, slice, slot, isInteger }: ChunkColumn,
  from: number,
  until: number,
): readonly [number, number] {
  const slab = reader.slabOf(slice);
  const base = reader.columnByte(slice, slot) >>> 3;
  const doubles = reader.slabs.f64[slab]!;
  const ints = reader.slabs.i32[slab]!;
  let smallest = Number.POSITIVE_INFINITY;
  let largest = Number.NEGATIVE_INFINITY;
  for (let at = base + from; at < base + until; at++) {
    const value = isInteger ? ints[at * 2 + 1]! * LIMB + (ints[at * 2]! >>> 0) : doubles[at]!;
    if (Number.isNaN(value)) return [value, value];
    if (value < smallest) smallest = value;
    if (value > largest) largest = value;
  }
  const isExact = !isInteger || (Number.isSafeInteger(smallest) && Number.isSafeInteger(largest));
  return isExact ? [smallest, largest] : [Number.NaN, Number.NaN];
}

/** Rounds down to a 32-bit float. Returns NaN if the value is above their range. */
function below(value: number): number {
  const nearest = Math.fround(value);
  return nearest <= value ? nearest : nearest - Math.abs(nearest) * SINGLE_STEP - SINGLE_MIN;
}

function above(value: number): number {
  return -below(-value);
}
