/**
 * Groups the rows of a vector by the keys that vary within it. Rows are sorted by series and time,
 * so most keys come in runs, and only the first row of each run is looked up. The numbers of
 * several keys are combined pair by pair into one, which has a slot.
 *
 *     state      idle idle idle  error  idle
 *     code        200  200  200    200   404
 *     runs       ├─────────────┤├─────┤├────┤
 *     numbers        (1, 1)     (2, 1) (1, 2)  ─►  0, 1, 2
 *
 * If the runs are too short, every row is looked up and gets its own slot. For aggregates that take
 * only runs, the rows are then sorted into longer ones.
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

/** Rows are not reordered if runs of equal values are at least this long on average. */
const RUN_ROWS_MIN = 3;
/** Nor do they get a slot each. Unless a key is hashed, that takes runs of this length. */
const UNHASHED_RUN_ROWS_MIN = 6;
/** After a vector with short runs, this many times its rows are not searched for runs. */
const SCATTERED_FACTOR = 12;
/** With more values than this, few repeat within a vector, so reordering gains nothing. */
const REORDERED_VALUES_MAX = 4 * CHUNK_ROWS_MAX;

export class ValueGroups {
  /** Present if group() gives each of the bound rows a slot, by position, instead of adding runs. */
  rowSlots: Int32Array | undefined;
  readonly #keys: readonly ValueKey[];
  /** Each combines the keys so far with the next one. */
  readonly #pairs: readonly PairTable[];
  /** The combined numbers of the bound runs, or of the rows if they are being reordered. */
  readonly #numbers: Int32Array;
  readonly #slots: GroupTable | SlotList;
  readonly #combination: Int32Array;
  /** One more than the slot that each number had last, or 0. */
  #lastSlots = NO_INTS;
  /** The slots from this one on have the current values of the other keys. */
  #firstSlot = 0;
  /** The last slot of each bound run's number, as of bind(). */
  readonly #slotsOfRuns = new Int32Array(CHUNK_ROWS_MAX);
  readonly #order = new Int32Array(CHUNK_ROWS_MAX);
  /** The original selection, if the rows are being reordered. */
  #unordered: Int32Array | undefined;
  /** The rows that have been reordered, or else the runs that have been added in full. */
  #count = 0;
  /** How many rows have each number, and then where the next one of them is put. */
  #offsets = NO_INTS;
  /** The numbers that occur. */
  readonly #found = new Int32Array(CHUNK_ROWS_MAX);
  readonly #takeRows: boolean;
  readonly #slottedMin: number;
  #scatteredRows = 0;

  /**
   * The caller fills `combination`, which is a key of `slots`, except for its last integer. A list
   * of slots suffices if it never returns to an earlier combination.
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

  /** Returns the results of the key with this index. */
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

  /** Sets the rows that are grouped next. */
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

  get #highest(): number {
    return (this.#pairs.at(-1) ?? this.#keys[0]!.values).count;
  }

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
   * Adds a run for each value of the rows at these positions, or for each range of equal values.
   * Consecutive calls must cover the bound rows in order.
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
    if (signs >= 0) return;
    for (let at = from; at < until; at++)
      if (slots[at]! < first) slots[at] = this.#slotOf(numbers[at]!);
  }

  #addRuns(from: number, until: number, runs: Runs): void {
    const numbers = this.#numbers;
    const { runStarts } = vectorLoops();
    let run = this.#count;
    for (let first = from; first < until; ) {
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

  /** Reorders the rows to match the runs, once all of them are grouped. */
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
