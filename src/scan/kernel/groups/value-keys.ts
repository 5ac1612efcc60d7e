/**
 * Turns the values of one GROUP BY key into small integers, for the rows of a vector (up to 1,024
 * rows). Equal values get equal numbers throughout a scan, and NULL gets 0. value-groups.ts finds
 * groups by these numbers. Distinct counts of strings and semi-joins use them too.
 *
 *     state     idle  idle  error  idle
 *     numbers     1     1     2      1
 *
 * The number of a string is its ordinal, which an array holds for each dictionary code
 * (texts/text-ordinals.ts). A 64-bit value, or cell, is looked up in a small cache of recent
 * values, and then in a hash table (key-values.ts).
 *
 * The loops over cached values make no calls, so that V8 loads their arrays only once. They stop at
 * the first uncached value, and are resumed after it. They handle NULL without a branch: `has` is 1
 * or 0, so `x & -has` is x or 0.
 */
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { ColumnType } from '../../../engine/api.ts';
import type { ColumnView, RowRange } from '../rows/column-view.ts';
import { IN_PLACE, type VectorRows } from '../rows/open-tile.ts';
import { NO_INTS } from '../rows/vector.ts';
import { vectorLoops } from '../rows/vector-loops.ts';
import type { TextOrdinals } from '../texts/text-ordinals.ts';
import { KeyValues, NULL_NUMBER } from './key-values.ts';

/**
 * The direct-mapped cache has 2^11 entries of four integers: the halves of a cell, and its number.
 */
const RECENT_INTS = 4 << 11;

function recentEntry(low: number, high: number): number {
  return (Math.imul(low ^ high ^ (high >>> 12), 0x9e3779b1) >>> 21) << 2;
}

/**
 * Some positions in a vector's list of selected rows: `positions[from]` to `positions[until - 1]`.
 */
export interface Positions extends RowRange {
  readonly positions: Int32Array;
}

export class ValueKey {
  readonly values: KeyValues;
  /** The result of number(): element i is the number of the value at `positions[i]`. */
  readonly numbers = new Int32Array(CHUNK_ROWS_MAX);
  readonly #type: ColumnType;
  readonly #view: ColumnView;
  readonly #ordinals: TextOrdinals | undefined;
  readonly #recent: Int32Array;

  /** Strings need `ordinals`. */
  constructor(view: ColumnView, type: ColumnType, ordinals?: TextOrdinals) {
    this.values = new KeyValues(type, ordinals?.table);
    this.#type = type;
    this.#view = view;
    this.#ordinals = ordinals;
    this.#recent = type === 'varchar' || type === 'boolean' ? NO_INTS : new Int32Array(RECENT_INTS);
  }

  /**
   * Whether the values are numbered by hashing, which is several times slower than for strings and
   * booleans.
   */
  get isHashed(): boolean {
    return this.#recent !== NO_INTS;
  }

  bind(rows: VectorRows): void {
    this.#view.bind(rows);
  }

  /** Marks where the value may change from one row to the next, for VectorLoops.listRuns(). */
  splitRuns(rows: VectorRows): void {
    const view = this.#view;
    if (view.isAbsent) return;
    const loops = vectorLoops();
    if (view.valid !== undefined) loops.splitByBytes(rows, view.valid, 0, IN_PLACE);
    if (this.#type === 'varchar') loops.splitByCodes(rows, view);
    else if (this.#type === 'boolean') loops.splitByBytes(rows, view.bytes, view.base, rows.order);
    else loops.splitByNumbers(rows, view);
  }

  /** Numbers the values at some positions of the bound rows. */
  number(rows: VectorRows, some: Positions): void {
    if (this.#view.isAbsent) this.numbers.fill(NULL_NUMBER, some.from, some.until);
    else if (this.#ordinals) this.#numberTexts(rows, some, this.#ordinals);
    else if (this.#type === 'boolean') this.#numberFlags(rows, some);
    else this.#numberCells(some);
  }

  #numberFlags({ order }: VectorRows, { positions, from, until }: Positions): void {
    const { bytes, base, valid } = this.#view;
    const { numbers } = this;
    const ofFalse = this.values.ofCell(0, 0);
    const step = this.values.ofCell(1, 0) - ofFalse;
    for (let i = from; i < until; i++) {
      const at = positions[i]!;
      const has = valid === undefined ? 1 : valid[at]!;
      numbers[i] = (ofFalse + step * bytes[base + order[at]!]!) & -has;
    }
  }

  #numberTexts(rows: VectorRows, some: Positions, ordinals: TextOrdinals): void {
    const { ints, base, stored } = this.#view;
    ordinals.bind(rows.source, stored.dictionary);
    const { mapping } = ordinals;
    if (this.#allKnown(rows, some, mapping)) return;
    for (let i = this.#knownTexts(rows, some, some.from, mapping); i < some.until;) {
      this.numbers[i] = ordinals.ordinalOf(ints[base + rows.order[some.positions[i]!]!]!);
      i = this.#knownTexts(rows, some, i + 1, mapping);
    }
  }

  /**
   * Numbers all rows on the assumption that their codes are in `cached`. Returns false if one is
   * not, or if this shortcut does not apply. The loop has no branch, which lets the processor wait
   * for several cache misses at once.
   */
  #allKnown({ order }: VectorRows, { positions, from, until }: Positions, cached: Int32Array) {
    const { ints, base, valid } = this.#view;
    if (valid !== undefined || positions !== IN_PLACE || cached.length === 0) return false;
    const { numbers } = this;
    let signs = 0;
    for (let at = from; at < until; at++) {
      const number = (cached[ints[(base + order[at]!) | 0]!]! - 1) | 0;
      numbers[at] = number;
      signs |= number;
    }
    return signs >= 0;
  }

  /**
   * Numbers strings from index `from` on. Returns the index of the first uncached one, or the end.
   */
  #knownTexts({ order }: VectorRows, some: Positions, from: number, cached: Int32Array): number {
    const { ints, base, valid } = this.#view;
    const { numbers } = this;
    const { positions, until } = some;
    const isInPlace = order === IN_PLACE;
    const isEach = positions === IN_PLACE;
    for (let i = from; i < until; i++) {
      const at = isEach ? i : positions[i]!;
      // A row without a value may hold any code.
      const has = valid === undefined ? 1 : valid[at]!;
      const code = ints[(base + (isInPlace ? at : order[at]!)) | 0]! & -has;
      const entry = code < cached.length ? cached[code]! & -has : 0;
      if (entry < has) return i;
      numbers[i] = entry - has;
    }
    return until;
  }

  #numberCells(some: Positions): void {
    const { ints, base } = this.#view;
    const recent = this.#recent;
    for (let i = this.#knownCells(some, some.from); i < some.until; i = this.#knownCells(some, i)) {
      const cell = (base + some.positions[i]!) << 1;
      const entry = recentEntry(ints[cell]!, ints[cell | 1]!);
      recent[entry] = ints[cell]!;
      recent[entry | 1] = ints[cell | 1]!;
      recent[entry | 2] = this.values.ofCell(ints[cell]!, ints[cell | 1]!);
    }
  }

  /** Like #knownTexts(), for 64-bit values and the cache of recent ones. */
  #knownCells({ positions, until }: Positions, from: number): number {
    const { ints, base, valid } = this.#view;
    const { numbers } = this;
    const recent = this.#recent;
    const isEach = positions === IN_PLACE;
    for (let i = from; i < until; i++) {
      const at = isEach ? i : positions[i]!;
      const has = valid === undefined ? 1 : valid[at]!;
      const low = ints[(base + at) << 1]!;
      const high = ints[((base + at) << 1) | 1]!;
      const entry = recentEntry(low, high);
      const number = recent[entry | 2]! & -has;
      const differences = ((recent[entry]! ^ low) | (recent[entry | 1]! ^ high)) & -has;
      if (differences !== 0 || number < has) return i;
      numbers[i] = number;
    }
    return until;
  }
}
