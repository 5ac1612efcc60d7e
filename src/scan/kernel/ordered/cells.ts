/**
 * Defines how window functions and ASOF joins store a column in memory (Cells), and allocates such
 * columns (Arena). These operators process a table in batches of rows (batch.ts), one after the
 * other, and each batch reuses the memory of the previous one.
 */
import type { ColumnType } from '../../../engine/api.ts';
import { NO_DOUBLES } from '../rows/vector.ts';
import { gatherCells } from './batch-loops.ts';

/**
 * The row number that stands for no row, such as the match of an unmatched row. It reads as NULL.
 */
export const NO_ROW = -1;

/** The values of one column for all rows of a batch. */
export interface Cells {
  readonly type: ColumnType;
  /**
   * The values. A number takes two elements, its low and high 32 bits. A string is its code in the
   * batch's dictionary, and a boolean is 0 or 1.
   */
  readonly ints: Int32Array;
  /** The same memory viewed as doubles. It is empty for strings and booleans. */
  readonly doubles: Float64Array;
  /** Has 1 for each row with a value, and 0 for NULL. It may be undefined if no row is NULL. */
  valid: Uint8Array | undefined;
}

/** Whether a value takes 64 bits, and so two elements of `ints`. */
export function isWide({ type }: Pick<Cells, 'type'>): boolean {
  return type === 'double' || type === 'bigint';
}

/** Compares the 64-bit integer in row `at` of `a` with the one in row `other` of `b`. */
export function compareCells(a: Int32Array, at: number, b: Int32Array, other: number): number {
  const high = a[2 * at + 1]!;
  const otherHigh = b[2 * other + 1]!;
  if (high !== otherHigh) return high < otherHigh ? -1 : 1;
  const low = a[2 * at]! ^ SIGN;
  const otherLow = b[2 * other]! ^ SIGN;
  return low === otherLow ? 0 : low < otherLow ? -1 : 1;
}

/** Inverting this bit makes a signed comparison order the low halves as unsigned numbers. */
const SIGN = 1 << 31;

/**
 * Allocates arrays that are valid until reset(), and are not zeroed. The nth request after a reset
 * gets the same buffer as before. Each batch requests nearly the same arrays in the same order, so
 * their memory stays in the processor's cache.
 */
export class Arena {
  readonly #buffers: ArrayBuffer[] = [];
  #used = 0;

  reset(): void {
    this.#used = 0;
  }

  ints(length: number): Int32Array {
    return new Int32Array(this.#take(4 * length), 0, length);
  }

  bytes(length: number): Uint8Array {
    return new Uint8Array(this.#take(length), 0, length);
  }

  cells(type: ColumnType, rows: number): Cells {
    const ints = this.ints(isWide({ type }) ? 2 * rows : rows);
    const doubles = isWide({ type }) ? new Float64Array(ints.buffer, 0, rows) : NO_DOUBLES;
    return { type, ints, doubles, valid: undefined };
  }

  /** Returns `cells.valid`. If that is undefined, it is first created with all rows valid. */
  validOf(cells: Cells): Uint8Array {
    cells.valid ??= this.bytes(isWide(cells) ? cells.doubles.length : cells.ints.length).fill(1);
    return cells.valid;
  }

  /** Returns a column whose nth value is that of row `rows[n]` in `source`, or NULL for NO_ROW. */
  gathered(source: Cells, rows: Int32Array): Cells {
    const cells = this.cells(source.type, rows.length);
    const hasAll = (isWide(source) ? gatherCells : gatherInts)(source.ints, rows, cells.ints);
    if (hasAll && source.valid === undefined) return cells;
    const [own, { valid }] = [this.validOf(cells), source];
    if (valid === undefined) {
      for (let at = rows.indexOf(NO_ROW); at >= 0; at = rows.indexOf(NO_ROW, at + 1)) own[at] = 0;
    } else for (let at = 0; at < rows.length; at++) own[at] = rows[at]! < 0 ? 0 : valid[rows[at]!]!;
    return cells;
  }

  #take(bytes: number): ArrayBuffer {
    const at = this.#used++;
    if ((this.#buffers[at]?.byteLength ?? -1) < bytes)
      this.#buffers[at] = new ArrayBuffer(Math.ceil(1.25 * bytes));
    return this.#buffers[at]!;
  }
}

/** Copies the 32-bit values of the given rows to `out`. Returns false if any row is NO_ROW. */
function gatherInts(ints: Int32Array, rows: Int32Array, out: Int32Array): boolean {
  let signs = 0;
  for (let at = 0; at < rows.length; at++) {
    const row = rows[at]!;
    signs |= row;
    out[at] = row < 0 ? 0 : ints[row]!;
  }
  return signs >= 0;
}
