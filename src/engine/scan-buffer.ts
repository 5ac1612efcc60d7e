/**
 * Holds a column that a ScanCursor fills, and copies it into a vector of DuckDB: the cells at once,
 * and the validity if a row is NULL.
 */
import duckdb from '@duckdb/node-bindings';
import { assert } from '../base/assert.ts';
import type { ColumnType, ListType, ScanColumn, ScanDictionary } from './scan-source.ts';
import { TEXT_CELL_BYTES, writeInline } from './text-view.ts';
import { type ResultVector, toLogicalType } from './vector.ts';
import { VectorWriter } from './write-vector.ts';

export class ScanBuffer extends VectorWriter implements ScanColumn {
  declare readonly type: ColumnType | ListType;
  readonly #scanCells: ScanCells;
  #lastDictionary: ScanDictionary | undefined;
  #lastCells = new DictionaryCells();

  constructor(type: ColumnType | ListType, scanCells: ScanCells) {
    super(type);
    this.#scanCells = scanCells;
  }

  /** List columns are filled only through this property. */
  get lists(): ResultVector {
    return this;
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
    const source = this.#cellsOf(dictionary);
    if (source.known[code] !== 1) source.learn(dictionary, code);
    const cells = this.cells32;
    const cell0 = source.cells32[4 * code]!;
    const cell1 = source.cells32[4 * code + 1]!;
    const cell2 = source.cells32[4 * code + 2]!;
    const cell3 = source.cells32[4 * code + 3]!;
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
    const source = this.#cellsOf(dictionary);
    const cells = this.cells32;
    let to = 4 * range.row;
    for (let i = range.from; i < range.until; i++, to += 4) {
      const code = codes[i]!;
      if (code < 0) {
        this.setNull(to >> 2);
        continue;
      }
      if (source.known[code] !== 1) source.learn(dictionary, code);
      const from = 4 * code;
      const learned = source.cells32;
      cells[to] = learned[from]!;
      cells[to + 1] = learned[from + 1]!;
      cells[to + 2] = learned[from + 2]!;
      cells[to + 3] = learned[from + 3]!;
    }
  }

  #cellsOf(dictionary: ScanDictionary): DictionaryCells {
    if (dictionary !== this.#lastDictionary) {
      this.#lastCells = this.#scanCells.of(dictionary);
      this.#lastDictionary = dictionary;
    }
    return this.#lastCells;
  }
}

/**
 * Number of strings per retained vector. It is small, because reading one cell back copies all
 * cells before it.
 */
const HEAP_TEXTS = 128;
/** A larger dictionary would need more than 2 GB of cells. */
const CODES_MAX = 1 << 26;

/**
 * Converts each string of a ScanDictionary to DuckDB's 16-byte cell format, once.
 *
 *   code ──► cells32[4·code …]   up to 12 bytes: inlined in the cell
 *                                longer: the cell points into a retained vector (HEAP_TEXTS each)
 *
 * DuckDB never moves a vector's string heap, so a cell that has been read back can be copied into
 * any other vector as long as the vector that owns the string is referenced. DictionaryCells must
 * therefore outlive the statement.
 */
export class DictionaryCells {
  cells32 = new Int32Array(0);
  /** For each code, 1 if its cell has been written. */
  known = new Uint8Array(0);
  #bytes = new Uint8Array(0);
  readonly #heap: duckdb.Vector[] = [];
  #heapTexts = HEAP_TEXTS;

  /** Writes the cell of `code`. */
  learn(dictionary: ScanDictionary, code: number): void {
    assert(code >= 0 && code < CODES_MAX, `${code} is no code of a dictionary`);
    if (code >= this.known.length) this.#grow(code + 1);
    const text = dictionary.text(code);
    if (!writeInline({ bytes: this.#bytes, cells32: this.cells32 }, code, text)) {
      this.cells32.set(this.#store(text), 4 * code);
    }
    this.known[code] = 1;
  }

  #store(text: string): Int32Array {
    if (this.#heapTexts === HEAP_TEXTS) {
      this.#heap.push(duckdb.create_vector(toLogicalType('varchar'), HEAP_TEXTS));
      this.#heapTexts = 0;
    }
    const vector = this.#heap.at(-1)!;
    const slot = this.#heapTexts++;
    duckdb.vector_assign_string_element(vector, slot, text);
    const written = duckdb.vector_get_data(vector, TEXT_CELL_BYTES * (slot + 1));
    return new Int32Array(written.buffer, written.byteOffset + TEXT_CELL_BYTES * slot, 4);
  }

  #grow(codes: number): void {
    const capacity = Math.max(64, codes, 2 * this.known.length);
    const cells32 = new Int32Array(4 * capacity);
    cells32.set(this.cells32);
    const known = new Uint8Array(capacity);
    known.set(this.known);
    this.cells32 = cells32;
    this.#bytes = new Uint8Array(cells32.buffer);
    this.known = known;
  }
}

/** The cells of the dictionaries that one scan uses, which are kept until the scan is dropped. */
export class ScanCells {
  readonly #byDictionary = new Map<ScanDictionary, DictionaryCells>();

  of(dictionary: ScanDictionary): DictionaryCells {
    const cells = this.#byDictionary.get(dictionary) ?? new DictionaryCells();
    this.#byDictionary.set(dictionary, cells);
    return cells;
  }
}
