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
 * If the runs are too short, every row is looked up, and the rows are sorted into longer runs.
 */
import { type GroupTable, grownInts } from '../../../base/group-table.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import { columnTypeOf, type KernelKey, type ScanKernel } from '../../../operators/api.ts';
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
/** With more values than this, few repeat within a vector, so reordering gains nothing. */
const REORDERED_VALUES_MAX = 4 * CHUNK_ROWS_MAX;

export class ValueGroups {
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
  /** Rows that are only counted need no order. */
  readonly #areRowsRead: boolean;

  /**
   * The caller fills `combination`, which is a key of `slots`, except for its last integer. A list
   * of slots suffices if it never returns to an earlier combination.
   */
  constructor(
    { keys, aggregates }: Pick<ScanKernel, 'keys' | 'aggregates'>,
    slots: GroupTable | SlotList,
    combination: Int32Array,
    ordinals: ScanOrdinals,
  ) {
    this.#areRowsRead = aggregates.some(({ kind }) => kind !== 'count-rows');
    this.#keys = keys.map((key) => valueKeyOf(key, ordinals));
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
    const loops = vectorLoops();
    loops.beginRuns(rows);
    for (const key of this.#keys) {
      key.bind(rows);
      key.splitRuns(rows);
    }
    const runRowsMin = this.#highest > REORDERED_VALUES_MAX ? 1 : RUN_ROWS_MIN;
    const runs = loops.listRuns(rows, Math.ceil((until - from) / runRowsMin));
    this.#count = 0;
    this.#unordered = runs === 0 ? rows.order : undefined;
    if (runs === 0) this.#number(rows, { positions: IN_PLACE, from, until });
    else this.#number(rows, { positions: loops.runStarts, from: 0, until: runs });
    // A loop without branches lets the processor wait for several cache misses at once.
    const [slots, lastSlots, numbers] = [this.#slotsOfRuns, this.#lastSlots, this.#numbers];
    for (let run = 0; run < runs; run++) slots[run] = lastSlots[numbers[run]!]! - 1;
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
    if (this.#unordered !== undefined) {
      this.#sort(this.#unordered, from, until, runs);
      return;
    }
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
    if (this.#areRowsRead) {
      for (let at = from; at < until; at++) order[offsets[numbers[at]!]!++] = rows[at]!;
    }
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
