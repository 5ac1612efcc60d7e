/**
 * An in-memory result column. It has the interface through which scans and aggregates write to
 * DuckDB (ScanColumn), so that the same code can produce results that never reach SQL.
 * query/execute/run/direct-stream.ts uses it for those, and groups/partial-groups.ts for the keys
 * of groups that are sent elsewhere.
 *
 * The writer fills one vector of rows, numbered from 0, and commits it with keep(). The getters
 * such as `doubles` then point to the memory after it, so they must be read again. view() reads the
 * committed rows in place. A string that adjacent rows share is stored once.
 *
 *     fill ─► keep(2048) ─► fill ─► keep(100) ─► view()
 *
 * Off-heap allocation dominates the cost of a small result, so memory is allocated lazily.
 */

import { assert } from '../../../base/assert.ts';
import {
  type ColumnType,
  type ScanColumn,
  type ScanDictionary,
  scanDictionary,
  type VectorView,
} from '../../../engine/api.ts';
import { extendedInts } from '../small-arrays.ts';
import { TextTable } from '../texts/text-table.ts';

export class FilledColumn implements ScanColumn {
  readonly type: ColumnType;
  readonly #vectorRows: number;
  /** The number of rows that are kept. Those that are being filled come after them. */
  #rows = 0;
  /**
   * Eight bytes for each row. Booleans use it as an array of bytes, and strings as an array of
   * 32-bit indexes into #texts or #table.
   */
  #cells: Int32Array = NOTHING;
  /** 1 for rows that are NULL; undefined where none is. */
  isNull: Uint8Array | undefined;
  /** The strings of the column. Index 0 is a placeholder for rows that have none. */
  readonly #texts = [''];
  /** Replaces #texts if all strings come from this table. They are then decoded only when read. */
  #table: TextTable | undefined;
  #lastDictionary: ScanDictionary | undefined;
  #lastCode = -1;

  /** `vectorRows` is the largest number of rows that are filled before a call of keep(). */
  constructor(type: ColumnType, vectorRows: number) {
    this.type = type;
    this.#vectorRows = vectorRows;
  }

  get doubles(): Float64Array {
    const { buffer, byteOffset, length } = this.#filling();
    return new Float64Array(buffer, byteOffset + this.#rows * 8, length / 2 - this.#rows);
  }

  get bigints(): BigInt64Array {
    const { buffer, byteOffset, length } = this.#filling();
    return new BigInt64Array(buffer, byteOffset + this.#rows * 8, length / 2 - this.#rows);
  }

  get cells32(): Int32Array {
    const cells = this.#filling();
    return this.#rows === 0 ? cells : cells.subarray(this.#rows * 2);
  }

  get ints(): Int32Array {
    return this.#filling().subarray(this.#rows);
  }

  get bytes(): Uint8Array {
    const { buffer, byteOffset, byteLength } = this.#filling();
    return new Uint8Array(buffer, byteOffset + this.#rows, byteLength - this.#rows);
  }

  setNull(row: number): void {
    this.#nulls()[this.#rows + row] = 1;
  }

  setNulls(from: number, until: number): void {
    this.#nulls().fill(1, this.#rows + from, this.#rows + until);
  }

  fillText(dictionary: ScanDictionary, code: number, from: number, until: number): void {
    const number = this.#numberOf(dictionary, code);
    this.#filling().fill(number, this.#rows + from, this.#rows + until);
  }

  putCodes(
    dictionary: ScanDictionary,
    codes: ArrayLike<number>,
    range: { readonly from: number; readonly until: number; readonly row: number },
  ): void {
    const numbers = this.#filling();
    const shift = this.#rows + range.row - range.from;
    for (let at = range.from; at < range.until; at++) {
      const code = codes[at]!;
      if (code < 0) this.setNull(at - range.from + range.row);
      else numbers[at + shift] = this.#numberOf(dictionary, code);
    }
  }

  /** Commits a vector of `rows` rows. Later values go into the next one. */
  keep(rows: number): void {
    this.#rows += rows;
  }

  /** Returns the rows [from, until) for reading, by default all that have been committed. */
  view(from = 0, until = this.#rows): VectorView {
    const { isNull } = this;
    const cells = this.#ensureCapacity(until);
    const rows = until - from;
    if (this.type === 'varchar')
      return new FilledTexts(this.#table ?? scanDictionary(this.#texts), cells, {
        isNull,
        from,
        rows,
      });
    const allValid = isNull === undefined;
    const isRowNull = (row: number) => isNull?.[from + row] === 1;
    const { buffer, byteOffset } = cells;
    const offset = byteOffset + from * 8;
    if (this.type === 'double') {
      const doubles = new Float64Array(buffer, offset, rows);
      return { rows, allValid, isNull: isRowNull, kind: 'double', doubles };
    }
    if (this.type === 'boolean') {
      const bytes = new Uint8Array(buffer, byteOffset + from, rows);
      return { rows, allValid, isNull: isRowNull, kind: 'boolean', bytes };
    }
    assert(this.type === 'bigint', `a tile has no column of type ${this.type}`);
    const cells32 = new Int32Array(buffer, offset, rows * 2);
    const bigints = new BigInt64Array(buffer, offset, rows);
    return { rows, allValid, isNull: isRowNull, kind: 'bigint', cells32, bigints };
  }

  #nulls(): Uint8Array {
    const rows = this.#rows + this.#vectorRows;
    const old = this.isNull;
    if (old !== undefined && old.length >= rows) return old;
    const isNull = new Uint8Array(Math.max(rows, this.#rows * 2));
    if (old !== undefined) isNull.set(old);
    this.isNull = isNull;
    return isNull;
  }

  /** Returns the cells, with room for one vector after the committed rows. */
  #filling(): Int32Array {
    return this.#ensureCapacity(this.#rows + this.#vectorRows);
  }

  #ensureCapacity(rows: number): Int32Array {
    if (this.#cells.length < rows * 2) {
      this.#cells = extendedInts(this.#cells, Math.max(rows * 2, this.#cells.length * 2));
    }
    return this.#cells;
  }

  /**
   * Returns the index that a row stores for this string. Rows of a series follow each other, so a
   * string is compared with the previous one, by its code, before it is added.
   */
  #numberOf(dictionary: ScanDictionary, code: number): number {
    if (this.#texts.length === 1 && dictionary instanceof TextTable) this.#table ??= dictionary;
    if (dictionary === this.#table) return code;
    if (dictionary !== this.#lastDictionary || code !== this.#lastCode) {
      assert(this.#table === undefined, 'a key has one table of strings');
      this.#lastDictionary = dictionary;
      this.#lastCode = code;
      this.#texts.push(dictionary.text(code));
    }
    return this.#texts.length - 1;
  }
}

const NOTHING = new Int32Array(0);

type TextRows = Extract<VectorView, { kind: 'varchar' }>;

/** A class, so that V8 can inline its methods into the per-row loop. */
class FilledTexts implements TextRows {
  readonly kind = 'varchar';
  readonly rows: number;
  readonly allValid: boolean;
  readonly #texts: ScanDictionary;
  readonly #numbers: Int32Array;
  readonly #isNull: Uint8Array | undefined;
  readonly #from: number;

  constructor(
    texts: ScanDictionary,
    numbers: Int32Array,
    rows: {
      readonly isNull: Uint8Array | undefined;
      readonly from: number;
      readonly rows: number;
    },
  ) {
    this.rows = rows.rows;
    this.allValid = rows.isNull === undefined;
    this.#texts = texts;
    this.#numbers = numbers;
    this.#isNull = rows.isNull;
    this.#from = rows.from;
  }

  isNull(row: number): boolean {
    return this.#isNull?.[this.#from + row] === 1;
  }

  text(row: number): string {
    return this.#texts.text(this.#numbers[this.#from + row]!);
  }
}
