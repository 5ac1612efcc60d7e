/**
 * Holds a column that a ScanCursor fills, and copies it into a vector of DuckDB: the cells at once,
 * the long strings at once (dictionary-cells.ts), and the validity if a row is NULL.
 */
import type duckdb from '@duckdb/node-bindings';
import { DictionaryCells } from './dictionary-cells.ts';
import type { ColumnType, ListType, ScanColumn, ScanDictionary } from './scan-source.ts';
import type { ResultVector } from './vector.ts';
import { VectorWriter } from './write-vector.ts';

export class ScanBuffer extends VectorWriter implements ScanColumn {
  declare readonly type: ColumnType | ListType;
  /** Undefined unless the column has strings. */
  readonly #strings: DictionaryCells | undefined;

  constructor(type: ColumnType | ListType) {
    super(type);
    if (type === 'varchar') this.#strings = new DictionaryCells();
  }

  /** List columns are filled only through this property. */
  get lists(): ResultVector {
    return this;
  }

  override begin(rows: number): void {
    super.begin(rows);
    this.#strings?.begin(rows);
  }

  override flush(vector: duckdb.Vector, rows: number): void {
    this.#strings?.moveTo(vector, this.cells32, rows);
    super.flush(vector, rows);
  }

  setNulls(from: number, until: number): void {
    for (let row = from; row < until; row++) this.setNull(row);
  }

  fillText(dictionary: ScanDictionary, code: number, from: number, until: number): void {
    if (code < 0) {
      this.setNulls(from, until);
      return;
    }
    this.fillCells(dictionary, code, from, until);
  }

  protected fillCells(dictionary: ScanDictionary, code: number, from: number, until: number): void {
    if (from === until) return;
    const strings = this.#strings!;
    strings.use(dictionary);
    const at = strings.find(code);
    const { slots } = strings;
    const cells = this.cells32;
    const cell0 = slots[at]!;
    const cell1 = slots[at + 1]!;
    const cell2 = slots[at + 2]!;
    const cell3 = slots[at + 3]!;
    for (let i = 4 * from; i < 4 * until; i += 4) {
      cells[i] = cell0;
      cells[i + 1] = cell1;
      cells[i + 2] = cell2;
      cells[i + 3] = cell3;
    }
  }

  putCodes(
    dictionary: ScanDictionary,
    codes: ArrayLike<number>,
    range: { readonly from: number; readonly until: number; readonly row: number },
  ): void {
    const strings = this.#strings!;
    strings.use(dictionary);
    const cells = this.cells32;
    let to = 4 * range.row;
    for (let i = range.from; i < range.until; i++, to += 4) {
      const code = codes[i]!;
      if (code < 0) {
        this.setNull(to >> 2);
        continue;
      }
      const at = strings.find(code);
      const { slots } = strings;
      cells[to] = slots[at]!;
      cells[to + 1] = slots[at + 1]!;
      cells[to + 2] = slots[at + 2]!;
      cells[to + 3] = slots[at + 3]!;
    }
  }
}
