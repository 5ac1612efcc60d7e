/**
 * Computes a filtered GROUP BY without SQL, over rows that are in memory. scan/execute/aggregate/
 * uses it for tiles, which store their rows by series and time. vector-run.ts does the same for
 * rows in any order. The terms are:
 *
 *     kernel         the filter, the grouping keys and the aggregates (operators/kernel.ts)
 *     slice          up to 1,024 rows of one series in one tile, in order of time
 *     series group   all series that are equal in the keys that are dimensions or the measure name
 *     slot           the index of one result row in the arrays that hold the aggregates' states
 *     cell           the unit of work, which is about the cost of reading one value
 *
 * One series group is read completely before the next, so its results are final at once. They are
 * returned in blocks:
 *
 *     advance(cells) … advance(cells) ─► true     a block is complete: slots 0 … slots.count - 1
 *     next(), advance(cells) … ─► true            the next one; after the last, `isOver`
 *
 * A block ends after the series group with which it reaches BLOCK_SLOTS slots, or with which its
 * states become large. Memory therefore depends on the largest series group, not on the size of the
 * result. advance() returns after about the given number of cells, so that the thread can handle
 * messages in between.
 */

import { assertDefined } from '../../base/assert.ts';
import { GroupTable } from '../../base/collections/group-table.ts';
import {
  COSTS,
  groupsMax,
  type KernelKey,
  type Reading,
  type ScanKernel,
  valueKeysOf,
} from '../../operators/api.ts';
import { BINNED_INTS, BinSlots } from './groups/bin-slots.ts';
import { type GroupBlocks, type PartialGroups, partialGroups } from './groups/partial-groups.ts';
import { NO_SEGMENT, SeriesGroups } from './groups/series-groups.ts';
import { SlotList } from './groups/slot-list.ts';
import { TimeBins } from './groups/time-bins.ts';
import { ValueGroups } from './groups/value-groups.ts';
import { halvesColumn, type ResultColumn, textResults } from './results/results.ts';
import { type OpenTile, SliceRows } from './rows/open-tile.ts';
import { RowFilters } from './rows/row-selection.ts';
import { RUNS } from './states/accumulator.ts';
import { States } from './states/states.ts';
import type { OrdinalCache } from './texts/ordinal-cache.ts';
import { ScanOrdinals } from './texts/text-ordinals.ts';

/** A block with this many slots is complete when its current series group ends. */
export const BLOCK_SLOTS = 16_384;
export class KernelRun implements GroupBlocks {
  readonly groupsExpected: number;
  /**
   * Maps the keys of the current block to slots. A key consists of three or four integers: the
   * number of the series group, the low and high 32 bits of the time bin's start, and, if the
   * kernel groups by measures or expressions, one number for their values.
   */
  readonly slots: GroupTable | SlotList | BinSlots;
  /** The key of the rows that are being added. #bins and #values write their parts of it. */
  readonly #slotKeys: Int32Array;
  readonly columns: readonly ResultColumn[];
  /** The number of rows in the slices visited so far, before the filters on times and measures. */
  rowsRead = 0;
  /** Present for EXPLAIN ANALYZE. It counts the rows that pass the filters. */
  meter: Reading | undefined;
  /** Whether the current block is the last one. */
  isOver = false;
  isOnlyBlock = false;
  /** Whether the current block is complete. */
  #isReady = false;
  readonly #kernel: ScanKernel;
  readonly #groups: SeriesGroups;
  readonly #filters: RowFilters;
  readonly #states: States;
  readonly #bins: TimeBins | undefined;
  readonly #values: ValueGroups | undefined;
  readonly #rows: SliceRows | undefined;
  /** The position at which advance() resumes. A segment is all slices of one series in one tile. */
  #group = 0;
  #isGroupBegun = false;
  #segment = NO_SEGMENT;
  /** The next slice of the segment, or -1 before its first one. */
  #slice = -1;
  /** The number of slots for which the states have memory. */
  #reserved = 0;
  /** Whether next() has been called, so that the current block is not the first. */
  #hasMoved = false;

  constructor(kernel: ScanKernel, tiles: readonly OpenTile[], cache?: OrdinalCache) {
    this.#kernel = kernel;
    const extents = tiles.map(({ reader }) => reader.descriptor.statistics);
    this.groupsExpected = groupsMax(kernel, extents);
    const keys = valueKeysOf(kernel);
    const hasValues = keys.length > 0;
    this.#slotKeys = new Int32Array(BINNED_INTS + Number(hasValues));
    const expected = Math.min(this.groupsExpected, BLOCK_SLOTS);
    const bin = kernel.keys.find((key) => key.kind === 'bin');
    const [tile] = tiles;
    const table = tile?.reader.descriptor.table;
    const ordinals = new ScanOrdinals(undefined, cache && ((name) => cache.of(`${table} ${name}`)));
    this.#states = new States(kernel.aggregates, tiles, ordinals);
    if (hasValues) {
      const width = this.#slotKeys.length;
      const slots = bin ? new GroupTable(width, expected) : new SlotList(width);
      this.#values = new ValueGroups(
        { keys, takeRows: this.#states.takeRows },
        slots,
        this.#slotKeys,
        ordinals,
      );
      this.slots = slots;
    } else this.slots = new BinSlots(expected);
    this.#groups = new SeriesGroups(kernel, tiles);
    this.#filters = new RowFilters(kernel, ordinals);
    this.#bins = bin && new TimeBins(bin.nanos, this.#slotKeys);
    this.#rows = tile && new SliceRows(tile);
    this.columns = [...this.#keyColumns(kernel.keys), ...this.#states.columns];
  }

  /** Assigns slots to the rows at these positions, which all belong to the bin in #slotKeys. */
  readonly #addRun = (from: number, until: number): void => {
    if (this.#values === undefined) RUNS.push(this.slots.slotOf(this.#slotKeys), from, until);
    else {
      if (this.#bins) this.#values.beginCombination();
      this.#values.group(from, until, RUNS);
    }
  };

  /** Reads about `cells` cells. Returns true once a block is complete. */
  advance(cells: number): boolean {
    const groups = this.#groups;
    let left = cells;
    for (; this.#group < groups.count; this.#group++) {
      if (!this.#isGroupBegun) this.#startGroup();
      for (; this.#segment !== NO_SEGMENT; this.#segment = groups.nextSegment(this.#segment)) {
        const until = groups.sliceUntil(this.#segment);
        if (this.#slice < 0) this.#slice = groups.sliceFrom(this.#segment);
        for (; this.#slice < until; this.#slice++) {
          if (left <= 0) return false;
          left -= this.#addSlice(this.#segment, this.#slice);
        }
        this.#slice = -1;
      }
      this.#isGroupBegun = false;
      if (this.slots.count < BLOCK_SLOTS && !this.#states.areLarge) continue;
      this.#group++;
      break;
    }
    this.#isReady = true;
    this.isOver = this.#group === groups.count;
    this.isOnlyBlock = this.isOver && !this.#hasMoved;
    return true;
  }

  /** Computes the next block, or the first one, without yielding. */
  nextBlock(): boolean {
    if (this.#isReady && this.isOver) return false;
    if (this.#isReady) this.next();
    return this.advance(Number.POSITIVE_INFINITY);
  }

  /** Clears the block, so that the next one can be filled. */
  next(): void {
    this.#hasMoved = true;
    this.#isReady = false;
    this.#states.clear(this.slots.count);
    this.#values?.clear();
    this.slots.clear();
  }

  /**
   * Returns the current block, to be merged with those of other kernels. It is valid until next()
   * is called.
   */
  partial(): PartialGroups {
    const groups = this.slots.count;
    return partialGroups(this.#kernel, this.columns, { groups, ...this.#states.shared(groups) });
  }

  #startGroup(): void {
    this.#isGroupBegun = true;
    this.#segment = this.#groups.firstSegment(this.#group);
    this.#slotKeys[0] = this.#group;
    this.#values?.beginCombination();
    // Without keys there is one result, even where there are no rows.
    if (this.#kernel.keys.length === 0) this.#reserve(this.slots.slotOf(this.#slotKeys));
  }

  /** Filters and aggregates the rows of one slice. Returns the cost, counted in cells. */
  #addSlice(segment: number, slice: number): number {
    const rows = assertDefined(this.#rows, 'rows of a tile').begin(
      this.#groups.tileOf(segment),
      slice,
    );
    const count = rows.until - rows.from;
    this.rowsRead += count;
    if (this.#filters.apply(rows)) this.#addRows(rows);
    return COSTS.sliceCells + count * (1 + this.#states.accumulators.length);
  }

  /** Finds the slots of the selected rows, and then adds the rows to the states. */
  #addRows(rows: SliceRows): void {
    if (this.meter !== undefined) this.meter.rows += rows.until - rows.from;
    RUNS.count = 0;
    this.#values?.bind(rows);
    if (this.#bins) this.#bins.cut(rows, this.#addRun);
    else this.#addRun(rows.from, rows.until);
    this.#values?.arrange(rows);
    this.#reserve(this.slots.count - 1);
    this.#states.add(rows, RUNS, this.#values?.rowSlots);
  }

  /** Grows the states, if necessary, so that they include this slot. */
  #reserve(slot: number): void {
    if (slot < this.#reserved) return;
    this.#reserved = this.slots.capacity;
    this.#states.reserve(this.#reserved);
  }

  #keyColumns(keys: readonly KernelKey[]): readonly ResultColumn[] {
    const { cells } = this.slots;
    let ofSeries = 0;
    let ofValues = 0;
    return keys.map((key): ResultColumn => {
      if (key.kind === 'bin') return halvesColumn(() => ({ low: cells[1]!, high: cells[2]! }));
      if (key.kind === 'value') return assertDefined(this.#values, 'values').column(ofValues++);
      const at = ofSeries++;
      return textResults(
        (slot) => this.#groups.keyTile(cells[0]![slot]!)?.dictionary,
        (slot) => this.#groups.keyCode(cells[0]![slot]!, at),
      );
    });
  }
}
