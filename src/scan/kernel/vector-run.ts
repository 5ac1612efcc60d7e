/**
 * Computes a GROUP BY without SQL, over rows that arrive in any order. scan/execute/aggregate/ and
 * scan/execute/by-series/ pass it vectors (up to 1,024 rows) that they have already filtered. The
 * keys and aggregates are described by a kernel (operators/kernel.ts).
 *
 * Unlike kernel-run.ts, it does not need the rows by series. It looks up dimensions and times like
 * any other key, so many short series cost no more than a few long ones. Each group gets a slot,
 * its index in the arrays of the aggregates' states, and no group is final before the last row. To
 * limit the memory, a caller can take the groups with partial() when the run `isFull`, start a new
 * run, and merge the results later.
 */

import { assert } from '../../base/assert.ts';
import { noOtherFields } from '../../base/fast-paths.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import {
  type HashedRows,
  type Reading,
  readsBySeries,
  refersToRows,
  type ScanKernel,
  textKeyOf,
} from '../../operators/api.ts';
import { CodeSlots } from './groups/code-slots.ts';
import { type GroupBlocks, type PartialGroups, partialGroups } from './groups/partial-groups.ts';
import { RowShare } from './groups/row-share.ts';
import { SlotList } from './groups/slot-list.ts';
import { ValueGroups } from './groups/value-groups.ts';
import { BLOCK_SLOTS } from './kernel-run.ts';
import type { ResultColumn } from './results/results.ts';
import type { VectorRows, VectorSource } from './rows/open-tile.ts';
import { RUNS } from './states/accumulator.ts';
import { States } from './states/states.ts';
import type { ScanOrdinals, TextSet } from './texts/text-ordinals.ts';

/** The memory of a slot for each key and aggregate, including the copy while it grows. */
const COLUMN_BYTES = 48;

export class VectorRun implements GroupBlocks {
  readonly slots: SlotList;
  readonly columns: readonly ResultColumn[];
  readonly isOnlyBlock = true;
  readonly ordinals: ScanOrdinals;
  /** The caller maintains this count, because only the caller sees the rows before the filters. */
  rowsRead = 0;
  /** Present for EXPLAIN ANALYZE. It counts the rows that are added. */
  meter: Reading | undefined;
  readonly #kernel: ScanKernel;
  readonly #sources: VectorSource[] = [];
  readonly #values: ValueGroups | undefined;
  readonly #states: States;
  #reserved = 0;
  #codes: CodeSlots | undefined;
  #share: RowShare | undefined;

  /**
   * `ordinals` assigns integers to the strings of the keys. `groupsExpected` is the initial
   * capacity, whose memory is touched only when it is used.
   */
  constructor(kernel: ScanKernel, ordinals: ScanOrdinals, groupsExpected = 0) {
    const { keys, aggregates, ...filters } = kernel;
    const { time: _time, seriesFilters: _series, rowFilters: _rows, ...rest } = filters;
    noOtherFields(rest);
    assert(!readsBySeries(kernel), 'vectors are not read by series');
    this.#kernel = kernel;
    this.ordinals = ordinals;
    this.slots = new SlotList(1, groupsExpected);
    this.#states = new States(aggregates, this.#sources, ordinals);
    const combination = new Int32Array(1);
    if (keys.length === 0) this.slots.slotOf(combination);
    else
      this.#values = new ValueGroups(
        { keys, takeRows: this.#states.takeRows },
        this.slots,
        combination,
        ordinals,
      );
    this.columns = [...keys.map((_, at) => this.#values!.column(at)), ...this.#states.columns];
    this.#reserve();
  }

  get groupsExpected(): number {
    return this.slots.count;
  }

  /**
   * Whether the caller should take partial() and start a new run before it reads the next row
   * group. That is always so for `first` and `last`, whose states point into the current one.
   */
  get isComplete(): boolean {
    return this.isFull || refersToRows(this.#kernel);
  }

  get isFull(): boolean {
    return this.slots.count >= BLOCK_SLOTS || this.#states.areLarge;
  }

  /** Estimates the memory of the groups and their strings. */
  get bytes(): number {
    const grown = sumOf(this.#states.accumulators, ({ bytes = 0 }) => bytes);
    return this.slots.count * this.columns.length * COLUMN_BYTES + grown + this.ordinals.bytes;
  }

  /**
   * Switches to a faster lookup (groups/code-slots.ts) if the only key is a string. All rows of one
   * tile or row group must then be added before those of the next. With `hashed`, the run ignores
   * the rows whose hash belongs to another thread.
   */
  expectMany(hashed?: HashedRows): void {
    this.#share = hashed && new RowShare(hashed, this.ordinals);
    const key = textKeyOf(this.#kernel);
    if (key === undefined || this.#kernel.keys.length > 1 || !this.#states.takeRows) return;
    const ordinals = this.ordinals.of(key.column, key.functions);
    this.#codes = new CodeSlots(key.column, ordinals, (at) => this.#values!.slotOfText(at));
  }

  add(rows: VectorRows): void {
    if (this.#share?.narrow(rows) === false) return;
    const values = this.#values;
    this.#sources[rows.source.index] = rows.source;
    if (this.meter !== undefined) this.meter.rows += rows.until - rows.from;
    RUNS.count = 0;
    if (values === undefined) RUNS.push(0, rows.from, rows.until);
    else if (this.#codes) this.#codes.lookUp(rows);
    else {
      values.bind(rows);
      values.group(rows.from, rows.until, RUNS);
      values.arrange(rows);
    }
    this.#reserve();
    this.#states.add(rows, RUNS, this.#codes?.slots ?? values?.rowSlots);
  }

  /** Returns the distinct strings of the kernel's only key, as the set for `IN (SELECT …)`. */
  keys(): TextSet {
    const [key] = this.#kernel.keys;
    assert(key !== undefined && key.kind !== 'bin', 'a sub-query has a key');
    const { table } = this.ordinals.of(
      key.column,
      key.kind === 'value' ? key.functions : undefined,
    );
    return { table, ordinals: this.slots.cells[0]!.subarray(0, this.slots.count) };
  }

  /** Returns the groups with their unfinished states, to be merged with those of other runs. */
  partial(): PartialGroups {
    const groups = this.slots.count;
    return partialGroups(this.#kernel, this.columns, { groups, ...this.#states.shared(groups) });
  }

  #reserve(): void {
    if (this.#reserved === this.slots.capacity) return;
    this.#reserved = this.slots.capacity;
    this.#states.reserve(this.#reserved);
  }
}
