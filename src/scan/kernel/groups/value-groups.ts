/**
 * Finds the GROUP BY group of each row of a vector (up to 1,024 rows), for keys that can differ
 * between its rows. kernel-run.ts uses it for measures and expressions, and vector-run.ts for all
 * keys. A group is identified by its slot, an index into the arrays of the aggregates' states.
 *
 * Each key turns its values into small numbers (value-keys.ts). The numbers of several keys are
 * combined pair by pair into one, which is then mapped to a slot. Rows are sorted by series and
 * time, so equal keys mostly come in runs, and only the first row of each run is looked up:
 *
 *     state      idle idle idle  error  idle
 *     code        200  200  200    200   404
 *     runs       ├─────────────┤├─────┤├────┤
 *     numbers        (1, 1)     (2, 1) (1, 2)  ─►  0, 1, 2
 *
 * For each vector, the caller calls bind(), group() and arrange(). The result has one of three
 * forms:
 *
 *     the runs are long                            the runs, each with its slot
 *     they are short, and aggregates take rows     the slot of each row, in `rowSlots`
 *     they are short, and an aggregate needs runs  longer runs, made by sorting the rows by group
 */
import { type GroupTable, grownInts } from '../../../base/collections/group-table.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import { columnTypeOf, type KernelKey } from '../../../operators/api.ts';
import type { ResultColumn } from '../results/results.ts';
import { BinStarts } from '../rows/bin-starts.ts';
import { ColumnView } from '../rows/column-view.ts';
import { IN_PLACE, type VectorRows } from '../rows/open-tile.ts';
import { viewOf } from '../rows/row-values.ts';
import { NO_INTS, TIME } from '../rows/vector.ts';
import { vectorLoops } from '../rows/vector-loops.ts';
import type { Runs } from '../states/accumulator.ts';
import type { ScanOrdinals } from '../texts/text-ordinals.ts';
import { PairTable } from './pair-table.ts';
import type { SlotList } from './slot-list.ts';
import { type Positions, ValueKey } from './value-keys.ts';

/** Runs are used as they are if they have at least this many rows on average. */
const RUN_ROWS_MIN = 3;
/**
 * Replaces RUN_ROWS_MIN if the aggregates take single rows and no key needs hashing, because
 * looking up every row is then cheap.
 */
const UNHASHED_RUN_ROWS_MIN = 6;
/** After a vector with short runs, the search for runs pauses for this many times its rows. */
const SCATTERED_FACTOR = 12;
/** With more distinct values than this, few repeat within a vector, so sorting gains nothing. */
const REORDERED_VALUES_MAX = 4 * CHUNK_ROWS_MAX;

export class ValueGroups {
  /**
   * The slot of each row by its position in the selection, if group() adds no runs for this vector.
   */
  rowSlots: Int32Array | undefined;
  readonly #keys: readonly ValueKey[];
  /** Table n combines the number of the keys 0 to n with the number of key n + 1. */
  readonly #pairs: readonly PairTable[];
  /** The combined number of each run of the vector, or of each row if the runs are too short. */
  readonly #numbers: Int32Array;
  readonly #slots: GroupTable | SlotList;
  readonly #combination: Int32Array;
  /** For each combined number, the slot that it had most recently plus 1, or 0 if it had none. */
  #lastSlots = NO_INTS;
  /**
   * The number of slots at the last beginCombination(). An entry of #lastSlots below it may belong
   * to another series group or bin, and has to be looked up again.
   */
  #firstSlot = 0;
  /** The slot that #lastSlots had for each run at bind(). `rowSlots` uses the same memory. */
  readonly #slotsOfRuns = new Int32Array(CHUNK_ROWS_MAX);
  /** The row numbers after sorting. */
  readonly #order = new Int32Array(CHUNK_ROWS_MAX);
  /** The original selection, if the rows are being reordered. */
  #unordered: Int32Array | undefined;
  /** The progress of group(): the number of sorted rows, or else the index of the next run. */
  #count = 0;
  /** For the counting sort: how many rows have each number, and then where the next one is put. */
  #offsets = NO_INTS;
  /** For the counting sort: the numbers that occur. */
  readonly #found = new Int32Array(CHUNK_ROWS_MAX);
  readonly #takeRows: boolean;
  /** The average length of runs below which `rowSlots` is used, if the aggregates take rows. */
  readonly #slottedMin: number;
  /** The number of rows for which the search for runs is still paused. */
  #scatteredRows = 0;

  /**
   * `takeRows` says whether all aggregates accept a slot for each row. `combination` is the key
   * under which a group is stored in `slots`. This class writes the combined number into its last
   * integer, and the caller fills any others, with the series group and the bin. A SlotList
   * suffices if the caller never returns to earlier values of its integers.
   */
  constructor(
    { keys, takeRows }: { readonly keys: readonly KernelKey[]; readonly takeRows: boolean },
    slots: GroupTable | SlotList,
    combination: Int32Array,
    ordinals: ScanOrdinals,
  ) {
    this.#takeRows = takeRows;
    this.#keys = keys.map((key) => valueKeyOf(key, ordinals));
    this.#slottedMin = this.#keys.some((key) => key.isHashed)
      ? RUN_ROWS_MIN
      : UNHASHED_RUN_ROWS_MIN;
    this.#pairs = keys.slice(1).map(() => new PairTable());
    this.#numbers = this.#keys.at(-1)!.numbers;
    this.#slots = slots;
    this.#combination = combination;
  }

  /** Returns the result column of the key with this index, by taking combined numbers apart. */
  column(key: number): ResultColumn {
    const pairs = this.#pairs;
    const { cells } = this.#slots;
    return this.#keys[key]!.values.column((slot) => {
      let number = cells[cells.length - 1]![slot]!;
      for (let at = pairs.length; at > key; at--) number = pairs[at - 1]!.lefts[number]!;
      return key === 0 ? number : pairs[key - 1]!.rights[number]!;
    });
  }

  /** To be called whenever the caller's part of the combination may have changed. */
  beginCombination(): void {
    this.#firstSlot = this.#slots.count;
  }

  /** To be called before the slots are cleared. */
  clear(): void {
    const numbers = this.#slots.cells.at(-1)!;
    for (let slot = 0; slot < this.#slots.count; slot++) this.#lastSlots[numbers[slot]!] = 0;
  }

  /** Starts a vector: finds its runs, chooses the form of the result, and numbers the keys. */
  bind(rows: VectorRows): void {
    const { from, until } = rows;
    for (const key of this.#keys) key.bind(rows);
    const runs = this.#findRuns(rows);
    this.#count = 0;
    this.#unordered = runs === 0 && !this.#takeRows ? rows.order : undefined;
    this.rowSlots = runs === 0 && this.#takeRows ? this.#slotsOfRuns : undefined;
    if (runs === 0) this.#number(rows, { positions: IN_PLACE, from, until });
    else this.#number(rows, { positions: vectorLoops().runStarts, from: 0, until: runs });
    // A loop without branches lets the processor wait for several cache misses at once.
    const [slots, lastSlots, numbers] = [this.#slotsOfRuns, this.#lastSlots, this.#numbers];
    for (let run = 0; run < runs; run++) slots[run] = lastSlots[numbers[run]!]! - 1;
  }

  /** Returns the number of runs, or 0 if they are too short. */
  #findRuns(rows: VectorRows): number {
    const count = rows.until - rows.from;
    this.#scatteredRows = Math.max(0, this.#scatteredRows - count);
    if (this.#scatteredRows > 0) return 0;
    const loops = vectorLoops();
    loops.beginRuns(rows);
    for (const key of this.#keys) key.splitRuns(rows);
    const sortedMin = this.#highest > REORDERED_VALUES_MAX ? 1 : RUN_ROWS_MIN;
    const runRowsMin = this.#takeRows ? this.#slottedMin : sortedMin;
    const runs = loops.listRuns(rows, Math.ceil(count / runRowsMin));
    if (runs === 0) this.#scatteredRows = SCATTERED_FACTOR * count;
    return runs;
  }

  /** An upper bound on the combined numbers so far. */
  get #highest(): number {
    return (this.#pairs.at(-1) ?? this.#keys[0]!.values).count;
  }

  /** Fills #numbers with the combined numbers of the keys at some positions. */
  #number(rows: VectorRows, some: Positions): void {
    const keys = this.#keys;
    keys[0]!.number(rows, some);
    for (let at = 1; at < keys.length; at++) {
      const pairs = this.#pairs[at - 1]!;
      keys[at]!.number(rows, some);
      pairs.numberAll(keys[at - 1]!.numbers, keys[at]!.numbers, some);
    }
    this.#reserve();
  }

  /** Returns the slot of an ordinal, if the only key is a string. */
  slotOfText(ordinal: number): number {
    if (ordinal >= this.#offsets.length) this.#reserve();
    return this.#slotOf(ordinal);
  }

  #reserve(): void {
    const highest = this.#highest;
    if (highest < this.#offsets.length) return;
    this.#offsets = new Int32Array((highest + 32) * 2);
    this.#lastSlots = grownInts(this.#lastSlots, this.#offsets.length);
  }

  /**
   * Assigns slots to the rows at these positions, by appending to `runs` or filling `rowSlots`.
   * Consecutive calls must cover the rows of the vector in order.
   */
  group(from: number, until: number, runs: Runs): void {
    if (this.rowSlots !== undefined) this.#slotRows(this.rowSlots, from, until);
    else if (this.#unordered !== undefined) this.#sort(this.#unordered, from, until, runs);
    else this.#addRuns(from, until, runs);
  }

  #slotRows(slots: Int32Array, from: number, until: number): void {
    const numbers = this.#numbers;
    const lastSlots = this.#lastSlots;
    const first = this.#firstSlot;
    let signs = 0;
    for (let at = from; at < until; at++) {
      const slot = (lastSlots[numbers[at]!]! - 1) | 0;
      slots[at] = slot;
      signs |= slot - first;
    }
    // No difference was negative, so all remembered slots are valid.
    if (signs >= 0) return;
    for (let at = from; at < until; at++)
      if (slots[at]! < first) slots[at] = this.#slotOf(numbers[at]!);
  }

  /** Adds the runs that bind() has found. One that crosses `until` continues in the next call. */
  #addRuns(from: number, until: number, runs: Runs): void {
    const numbers = this.#numbers;
    const { runStarts } = vectorLoops();
    let run = this.#count;
    for (let first = from; first < until;) {
      const end = runStarts[run + 1]!;
      const last = this.#slotsOfRuns[run]!;
      runs.push(
        last >= this.#firstSlot ? last : this.#slotOf(numbers[run]!),
        first,
        Math.min(end, until),
      );
      if (end <= until) run++;
      first = end;
    }
    this.#count = run;
  }

  /**
   * If group() has sorted the rows, replaces the selection with the sorted one to which the runs
   * refer. It must be called after the last group() of a vector.
   */
  arrange(rows: VectorRows): void {
    if (this.#unordered !== undefined) rows.select(this.#order, 0, this.#count);
  }

  /** Makes rows with equal values adjacent, by counting sort. */
  #sort(rows: Int32Array, from: number, until: number, runs: Runs): void {
    const numbers = this.#numbers;
    const order = this.#order;
    const found = this.#found;
    const offsets = this.#offsets;
    let count = 0;
    for (let at = from; at < until; at++) {
      const number = numbers[at]!;
      if (offsets[number]!++ === 0) found[count++] = number;
    }
    for (let at = 0; at < count; at++) {
      const number = found[at]!;
      const first = this.#count;
      this.#count += offsets[number]!;
      runs.push(this.#slotOf(number), first, this.#count);
      offsets[number] = first;
    }
    for (let at = from; at < until; at++) order[offsets[numbers[at]!]!++] = rows[at]!;
    for (let at = 0; at < count; at++) offsets[found[at]!] = 0;
  }

  #slotOf(number: number): number {
    const combination = this.#combination;
    const last = this.#lastSlots[number]! - 1;
    if (last >= this.#firstSlot) return last;
    combination[combination.length - 1] = number;
    const slot = this.#slots.slotOf(combination);
    this.#lastSlots[number] = slot + 1;
    return slot;
  }
}

function valueKeyOf(key: KernelKey, ordinals: ScanOrdinals): ValueKey {
  if (key.kind === 'bin')
    return new ValueKey(new ColumnView(TIME, 'stored', new BinStarts(key.nanos)), 'bigint');
  const type = columnTypeOf(key.column);
  const functions = key.kind === 'value' ? key.functions : undefined;
  const texts = type === 'varchar' ? ordinals.of(key.column, functions) : undefined;
  return new ValueKey(viewOf(key.column), type, texts);
}
