/**
 * Assigns a small integer, its number, to each distinct value of one GROUP BY key, and writes the
 * values back into a result column at the end. Groups can then be identified by integers alone,
 * whatever the types of their keys. value-keys.ts uses it for rows, and merged-groups.ts for the
 * groups of other threads.
 *
 * NULL has the number 0. A string has its ordinal in a TextTable. Any other value is a cell of 64
 * bits, which is given as its low and high halves and looked up in a hash table.
 */
import { GroupTable } from '../../../base/collections/group-table.ts';
import type { ColumnType } from '../../../engine/api.ts';
import type { ResultColumn } from '../results/results.ts';
import { newInts } from '../small-arrays.ts';
import { TextTable } from '../texts/text-table.ts';

/** The values of a column in partial groups (partial-groups.ts). */
export type PartialColumn =
  /** Each group has an index into `texts`, or -1 for NULL. */
  | { readonly kind: 'texts'; readonly codes: Int32Array; readonly texts: readonly string[] }
  /** Each group has two integers, the low and the high half. Booleans have one byte each. */
  | {
      readonly kind: 'cells';
      readonly cells32: Int32Array;
      /** 1 for each group whose value is NULL. Undefined if there are no NULLs. */
      readonly isNull: Uint8Array | undefined;
    };

/** The number of NULL. Those of values are higher. */
export const NULL_NUMBER = 0;

export class KeyValues {
  readonly #type: ColumnType;
  /** The number of a string is its ordinal. */
  readonly texts: TextTable;
  readonly #cells = new GroupTable(2);
  readonly #cell = new Int32Array(2);
  /**
   * The original high half of each value, for the results. The hash table has the normalized value,
   * so a group that first had -0 would otherwise be returned as 0.
   */
  readonly #highs: number[] = [];

  constructor(type: ColumnType, texts = new TextTable()) {
    this.texts = texts;
    this.#type = type;
  }

  /** The highest number. */
  get count(): number {
    return this.texts.count + this.#cells.count;
  }

  /** Returns the number of a 64-bit value. A boolean is 0 or 1 in `low`. */
  ofCell(low: number, high: number): number {
    this.#cell[0] = low;
    this.#cell[1] = high;
    if (this.#type === 'double') normalizeDouble(this.#cell);
    const slot = this.#cells.slotOf(this.#cell);
    if (slot === this.#highs.length) this.#highs.push(high);
    return slot + 1;
  }

  /** Returns the number of each group's value in a column of groups. */
  ofColumn(column: PartialColumn, groups: number): Int32Array {
    if (column.kind === 'texts') {
      const numbers = column.texts.map((text) => this.texts.ofText(text));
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

  /** Returns the result column of this key. `numberOf` gives the number of each group's value. */
  column(numberOf: (slot: number) => number): ResultColumn {
    if (this.#type === 'varchar') return this.#textColumn(numberOf);
    return {
      write: (out, from, until) => {
        const bytes = this.#type === 'boolean' ? out.bytes : undefined;
        const { cells32 } = out;
        const lows = this.#cells.cells[0]!;
        for (let row = 0; row < until - from; row++) {
          const number = numberOf(from + row);
          if (number === NULL_NUMBER) out.setNull(row);
          else if (bytes !== undefined) bytes[row] = lows[number - 1]!;
          else {
            cells32[row * 2] = lows[number - 1]!;
            cells32[row * 2 + 1] = this.#highs[number - 1]!;
          }
        }
      },
    };
  }

  #textColumn(numberOf: (slot: number) => number): ResultColumn {
    return {
      write: (out, from, until) => {
        const codes = newInts(until - from);
        for (let row = 0; row < codes.length; row++) codes[row] = numberOf(from + row) || -1;
        out.putCodes(this.texts, codes, { from: 0, until: codes.length, row: 0 });
      },
    };
  }
}

const SIGN = 1 << 31;
const INFINITY = 0x7ff00000;

/** Canonicalizes a double, so that both zeros share one cell, and so do all NaNs. */
export function normalizeDouble(cell: Int32Array): void {
  const low = cell[0]!;
  const high = cell[1]!;
  const size = high & ~SIGN;
  if (low === 0 && size === 0) cell[1] = 0;
  if (size < INFINITY || (size === INFINITY && low === 0)) return;
  cell[0] = 0;
  cell[1] = INFINITY | (1 << 19);
}
