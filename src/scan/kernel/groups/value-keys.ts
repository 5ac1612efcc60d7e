/**
 * Groups rows by a key that varies within a series: a measure or a computed expression. Each
 * distinct value gets a number, which is part of the slot's key.
 *
 *     GROUP BY device, state      state     idle  idle  error  idle
 *                                 numbers     0     0     1      0
 *                                 runs      ├─ slot 0 ─┤├ 1 ──┤├ 0 ─┤
 */
import { assertDefined } from '../../../base/assert.ts';
import { GroupTable } from '../../../base/group-table.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import { type ColumnType, scanDictionary } from '../../../engine/api.ts';
import { columnTypeOf, type ResultColumn } from '../results/results.ts';
import { type ColumnView, NO_INTS } from '../rows/column-view.ts';
import { IN_PLACE, type OpenTile, type SliceRows } from '../rows/open-tile.ts';
import { viewOf } from '../rows/row-values.ts';
import type { DerivedTexts, SharedDerivedTexts } from '../rows/text-functions.ts';
import { type Operand, type ScanKernel, valueKeyOf } from '../scan-kernel.ts';
import type { Runs } from '../states/accumulator.ts';
import type { PartialColumn } from './partial-groups.ts';

/** The number of NULL. Those of values are higher. */
const NULL_NUMBER = 0;

/** Numbers the distinct values of a key. */
export class KeyValues {
  readonly #type: ColumnType;
  /** The strings by their numbers. */
  readonly #texts = [''];
  readonly #numbers = new Map<string, number>();
  readonly #cells = new GroupTable(2);
  readonly #cell = new Int32Array(2);
  /** High halves of the first cells: 0 and -0 are equal, and are written differently. */
  readonly #highs: number[] = [];

  constructor(type: ColumnType) {
    this.#type = type;
  }

  /** The highest number. */
  get count(): number {
    return this.#numbers.size + this.#cells.count;
  }

  ofText(text: string): number {
    let number = this.#numbers.get(text);
    if (number === undefined) {
      number = this.#texts.push(text) - 1;
      this.#numbers.set(text, number);
    }
    return number;
  }

  /** Numbers a value by the halves of its cell. Booleans have only the first one. */
  ofCell(low: number, high: number): number {
    this.#cell[0] = low;
    this.#cell[1] = high;
    if (this.#type === 'double') normalize(this.#cell);
    const slot = this.#cells.slotOf(this.#cell);
    if (slot === this.#highs.length) this.#highs.push(high);
    return slot + 1;
  }

  /** Returns the number of each group's value in a column of groups. */
  ofColumn(column: PartialColumn, groups: number): Int32Array {
    if (column.kind === 'texts') {
      const numbers = column.texts.map((text) => this.ofText(text));
      return column.codes.map((code) => (code < 0 ? NULL_NUMBER : numbers[code]!));
    }
    const { cells32, isNull } = column;
    const bytes = new Uint8Array(cells32.buffer, cells32.byteOffset);
    return Int32Array.from({ length: groups }, (_, group) => {
      if (isNull?.[group] === 1) return NULL_NUMBER;
      return this.#type === 'boolean'
        ? this.ofCell(bytes[group]!, 0)
        : this.ofCell(cells32[group * 2]!, cells32[group * 2 + 1]!);
    });
  }

  /** Returns the column of results whose slots have values with these numbers. */
  column(numberOf: (slot: number) => number): ResultColumn {
    const dictionary = scanDictionary(this.#texts);
    return {
      write: (out, from, until) => {
        const isText = this.#type === 'varchar';
        const bytes = this.#type === 'boolean' ? out.bytes : undefined;
        const { cells32 } = out;
        const lows = this.#cells.cells[0]!;
        for (let row = 0; row < until - from; row++) {
          const number = numberOf(from + row);
          if (number === NULL_NUMBER) out.setNull(row);
          else if (isText) out.fillText(dictionary, number, row, row + 1);
          else if (bytes !== undefined) bytes[row] = lows[number - 1]!;
          else {
            cells32[row * 2] = lows[number - 1]!;
            cells32[row * 2 + 1] = this.#highs[number - 1]!;
          }
        }
      },
    };
  }
}

const SIGN = 1 << 31;
const INFINITY = 0x7ff00000;

/** Canonicalizes a double, so that both zeros share one cell, and so do all NaNs. */
function normalize(cell: Int32Array): void {
  const [low, high] = cell as unknown as readonly [number, number];
  const size = high & ~SIGN;
  if (low === 0 && size === 0) cell[1] = 0;
  if (size < INFINITY || (size === INFINITY && low === 0)) return;
  cell[0] = 0;
  cell[1] = INFINITY | (1 << 19);
}

/** Integers in [0, SMALL_MAX) are looked up without a hash table. */
const SMALL_MAX = 1024;

/** A key with the numbers of its values, by position in the selection. */
class ValueKey {
  readonly values: KeyValues;
  readonly numbers = new Int32Array(CHUNK_ROWS_MAX);
  readonly #type: ColumnType;
  readonly #view: ColumnView;
  /** The number of each small whole number, or 0 until it occurs. */
  readonly #small = new Int32Array(SMALL_MAX);
  readonly #derived: DerivedTexts | undefined;
  /** For each tile and code, one more than the number of its value, or 0 until it occurs. */
  readonly #ofCodes: Int32Array[] = [];

  constructor(column: Operand, derived: DerivedTexts | undefined) {
    this.#derived = derived;
    this.#type = columnTypeOf(column);
    this.values = new KeyValues(this.#type);
    this.#view = viewOf(column);
  }

  bind(rows: SliceRows): void {
    const view = this.#view;
    view.bind(rows);
    if (view.isAbsent) {
      this.numbers.fill(NULL_NUMBER, rows.from, rows.until);
      return;
    }
    // The loops over known values call nothing, so that their arrays are looked up once.
    const isText = this.#type === 'varchar';
    for (let at = rows.from; at < rows.until; ) {
      this.numbers[at] = view.valid?.[at] === 0 ? NULL_NUMBER : this.#numberAt(rows, at);
      at = isText ? this.#knownTexts(rows, at + 1) : this.#knownSmall(rows, at + 1);
    }
  }

  /** Numbers the value at a position, and caches it if it is a string or a small integer. */
  #numberAt({ tile, order }: SliceRows, at: number): number {
    const { doubles, ints, bytes, base } = this.#view;
    if (this.#type === 'varchar') {
      const code = ints[base + order[at]!]!;
      let cached = this.#ofCodes[tile.index] ?? NO_INTS;
      if (code >= cached.length) {
        // Pages of this array that no code falls into are never touched, and so take no memory.
        cached = new Int32Array(tile.reader.dictionary.size);
        this.#ofCodes[tile.index] = cached;
      }
      cached[code] ||= 1 + this.#numberOfText(tile, code);
      return cached[code] - 1;
    }
    const isBoolean = this.#type === 'boolean';
    const low = isBoolean ? bytes[base + order[at]!]! : ints[(base + at) * 2]!;
    const high = isBoolean ? 0 : ints[(base + at) * 2 + 1]!;
    const number = this.values.ofCell(low, high);
    const value = this.#type === 'double' ? doubles[base + at]! : high === 0 ? low : -1;
    if ((value & (SMALL_MAX - 1)) === value) this.#small[value | 0] = number;
    return number;
  }

  #numberOfText({ reader: { dictionary } }: OpenTile, code: number): number {
    const text = this.#derived ? this.#derived.of(dictionary, code) : dictionary.text(code);
    return text === null ? NULL_NUMBER : this.values.ofText(text);
  }

  /** Numbers cached values from a position on. Returns the position of the first uncached one. */
  #knownTexts({ tile, order, until }: SliceRows, from: number): number {
    const { ints, base, valid } = this.#view;
    const { numbers } = this;
    const [cached, isInPlace] = [this.#ofCodes[tile.index] ?? NO_INTS, order === IN_PLACE];
    for (let at = from; at < until; at++) {
      // A row without a value may hold any code.
      const has = valid === undefined ? 1 : valid[at]!;
      const code = ints[(base + (isInPlace ? at : order[at]!)) | 0]! & -has;
      const entry = code < cached.length ? cached[code]! & -has : 0;
      if (entry < has) return at;
      numbers[at] = entry - has;
    }
    return until;
  }

  #knownSmall({ order, until }: SliceRows, from: number): number {
    const { doubles, ints, bytes, base, valid } = this.#view;
    const { numbers } = this;
    const cached = this.#small;
    const [isDouble, isBoolean] = [this.#type === 'double', this.#type === 'boolean'];
    for (let at = from; at < until; at++) {
      const has = valid === undefined ? 1 : valid[at]!;
      const cell = (base + at) | 0;
      let small = -1;
      if (isBoolean) small = bytes[(base + order[at]!) | 0]!;
      else if (!isDouble) small = ints[(cell << 1) | 1] === 0 ? ints[cell << 1]! : -1;
      else if ((doubles[cell]! | 0) === doubles[cell]) small = doubles[cell]! | 0;
      small &= -has;
      const number = small >>> 0 < SMALL_MAX ? cached[small]! & -has : 0;
      if (number < has) return at;
      numbers[at] = number;
    }
    return until;
  }
}

/** Rows are not reordered if runs of equal values are at least this long on average. */
const RUN_ROWS_MIN = 6;

/** Groups the rows of a slice by their values. Their combination of keys ends with its number. */
export class ValueGroups {
  readonly key: ValueKey;
  readonly #slots: GroupTable;
  readonly #combination: Int32Array;
  readonly #order = new Int32Array(CHUNK_ROWS_MAX);
  /** The original selection, if the rows are being reordered. */
  #unordered: Int32Array | undefined;
  #count = 0;
  /** How many rows have each number, and then where the next one of them is put. */
  #offsets: Int32Array = new Int32Array(0);
  /** The numbers that occur. */
  readonly #found = new Int32Array(CHUNK_ROWS_MAX);
  /** Rows that are only counted need no order. */
  readonly #areRowsRead: boolean;

  constructor(
    kernel: ScanKernel,
    slots: GroupTable,
    combination: Int32Array,
    derived: SharedDerivedTexts,
  ) {
    this.#areRowsRead = kernel.aggregates.some(({ kind }) => kind !== 'count-rows');
    const { column, functions } = assertDefined(valueKeyOf(kernel), 'a key with values');
    this.key = new ValueKey(column, derived.of(functions));
    this.#slots = slots;
    this.#combination = combination;
  }

  /** Sets the rows that are grouped next. */
  bind(rows: SliceRows): void {
    const { from, until } = rows;
    this.#count = 0;
    this.key.bind(rows);
    const { numbers } = this.key;
    const changesMax = (until - from) / RUN_ROWS_MIN;
    let changes = 0;
    for (let at = from + 1; at < until && changes <= changesMax; at++) {
      changes += +(numbers[at] !== numbers[at - 1]);
    }
    this.#unordered = changes > changesMax ? rows.order : undefined;
  }

  /**
   * Adds a run for each value of the rows at these positions, or for each range of equal values.
   */
  group(from: number, until: number, runs: Runs): void {
    if (this.#unordered !== undefined) {
      this.#sort(this.#unordered, from, until, runs);
      return;
    }
    const { numbers } = this.key;
    for (let first = from, end = from; first < until; first = end) {
      const number = numbers[first]!;
      while (end < until && numbers[end] === number) end++;
      runs.push(this.#slotOf(number), first, end);
    }
  }

  /** Reorders the rows to match the runs, once all of them are grouped. */
  arrange(rows: SliceRows): void {
    if (this.#unordered !== undefined) rows.select(this.#order, 0, this.#count);
  }

  /** Makes rows with equal values adjacent, by counting sort. */
  #sort(rows: Int32Array, from: number, until: number, runs: Runs): void {
    const { numbers } = this.key;
    const order = this.#order;
    const found = this.#found;
    const most = this.key.values.count;
    if (most >= this.#offsets.length) this.#offsets = new Int32Array((most + 32) * 2);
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
    this.#combination[this.#combination.length - 1] = number;
    return this.#slots.slotOf(this.#combination);
  }
}
