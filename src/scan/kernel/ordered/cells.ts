/** The columns of a batch of partitions, and the memory that all batches of a run reuse. */
import type { ColumnType } from '../../../engine/api.ts';
import { NO_DOUBLES } from '../rows/vector.ts';
import { gatherCells } from './batch-loops.ts';

/** The row number that stands for no row. */
export const NO_ROW = -1;

export interface Cells {
  readonly type: ColumnType;
  /** The halves of each number, the code of each string, or 0 or 1 for each boolean. */
  readonly ints: Int32Array;
  /** The same memory, for numbers. */
  readonly doubles: Float64Array;
  /** 0 for each row that is NULL. It may be undefined if none is. */
  valid: Uint8Array | undefined;
}

export function isWide({ type }: Pick<Cells, 'type'>): boolean {
  return type === 'double' || type === 'bigint';
}

/** Compares two integers of 64 bits. Only the sign of the result counts. */
export function compareCells(a: Int32Array, at: number, b: Int32Array, other: number): number {
  const high = a[2 * at + 1]!;
  const otherHigh = b[2 * other + 1]!;
  if (high !== otherHigh) return high < otherHigh ? -1 : 1;
  const low = a[2 * at]! ^ SIGN;
  const otherLow = b[2 * other]! ^ SIGN;
  return low === otherLow ? 0 : low < otherLow ? -1 : 1;
}

const SIGN = 1 << 31;

/**
 * Hands out arrays that are valid until reset(), and have arbitrary contents. Each batch asks for
 * nearly the same ones in the same order, so they stay in the processor's cache.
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

  /** Returns the marks of the cells, which are created with all rows valid. */
  validOf(cells: Cells): Uint8Array {
    cells.valid ??= this.bytes(isWide(cells) ? cells.doubles.length : cells.ints.length).fill(1);
    return cells.valid;
  }

  /** Returns the values of these rows, and NULL for NO_ROW. */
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

/** Returns false if there is a NO_ROW. */
function gatherInts(ints: Int32Array, rows: Int32Array, out: Int32Array): boolean {
  let signs = 0;
  for (let at = 0; at < rows.length; at++) {
    const row = rows[at]!;
    signs |= row;
    out[at] = row < 0 ? 0 : ints[row]!;
  }
  return signs >= 0;
}
