/**
 * Holds a column that a ScanCursor fills, and copies it into a vector of DuckDB: the cells at once,
 * and the validity if a row is NULL. Its strings take one of two routes:
 *
 *     short, while the scan's budget lasts ─► converted once per scan and retained (DictionaryCells)
 *     all others ───────────────────────────► copied once into each vector, and freed with it
 */
import duckdb from '@duckdb/node-bindings';
import type { ColumnType, ListType, ScanColumn, ScanDictionary } from './scan-source.ts';
import { TEXT_CELL_BYTES, writeInline } from './text-view.ts';
import { type ResultVector, toLogicalType } from './vector.ts';
import { VectorWriter } from './write-vector.ts';

export class ScanBuffer extends VectorWriter implements ScanColumn {
  declare readonly type: ColumnType | ListType;
  readonly #scanCells: ScanCells;
  #lastCells: DictionaryCells | undefined;
  /** The first row of each code of the last dictionary whose string is not retained. */
  readonly #firstRows = new Map<number, number>();
  /** The long strings that the vector is to own, by their first row. */
  readonly #ownedTexts = new Map<number, string>();
  /** Ranges of rows that repeat such a string, as triples: its first row, from, until. */
  readonly #repeats: number[] = [];

  constructor(type: ColumnType | ListType, scanCells: ScanCells) {
    super(type);
    this.#scanCells = scanCells;
  }

  /** List columns are filled only through this property. */
  get lists(): ResultVector {
    return this;
  }

  override begin(rows: number): void {
    super.begin(rows);
    this.#forgetOwnedTexts();
  }

  override flush(vector: duckdb.Vector, rows: number): void {
    super.flush(vector, rows);
    if (this.#ownedTexts.size === 0) return;
    for (const [row, text] of this.#ownedTexts) {
      duckdb.vector_assign_string_element(vector, row, text);
    }
    const repeats = this.#repeats;
    if (repeats.length > 0) {
      // The cells point into the vector now, so they can be copied to the rows that repeat them.
      const bytes = rows * TEXT_CELL_BYTES;
      this.bytes.set(duckdb.vector_get_data(vector, bytes));
      for (let at = 0; at < repeats.length; at += 3) {
        this.#repeatCell(this.cells32, repeats[at]!, repeats[at + 1]!, repeats[at + 2]!);
      }
      duckdb.copy_data_to_vector(vector, 0, this.bytes.buffer as ArrayBuffer, 0, bytes);
    }
    this.#forgetOwnedTexts();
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
    if (source.known[code] === 1 || this.#learn(source, code, from, until)) {
      this.#repeatCell(source.cells32, code, from, until);
    }
  }

  /** Copies cell `index` of `source` to a range of rows. */
  #repeatCell(source: Int32Array, index: number, from: number, until: number): void {
    const cells = this.cells32;
    const cell0 = source[4 * index]!;
    const cell1 = source[4 * index + 1]!;
    const cell2 = source[4 * index + 2]!;
    const cell3 = source[4 * index + 3]!;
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
      if (source.known[code] !== 1 && !this.#learn(source, code, to >> 2, (to >> 2) + 1)) continue;
      const from = 4 * code;
      const learned = source.cells32;
      cells[to] = learned[from]!;
      cells[to + 1] = learned[from + 1]!;
      cells[to + 2] = learned[from + 2]!;
      cells[to + 3] = learned[from + 3]!;
    }
  }

  /** Returns whether `source` has the cell of the code now. If not, the rows have been filled. */
  #learn(source: DictionaryCells, code: number, from: number, until: number): boolean {
    if (from === until) return false;
    let first = this.#firstRows.get(code);
    if (first === undefined) {
      const text = source.dictionary.text(code);
      if (source.learn(code, text)) return true;
      first = from;
      this.#firstRows.set(code, first);
      if (!writeInline(this, first, text)) this.#ownedTexts.set(first, text);
    }
    if (!this.#ownedTexts.has(first)) this.#repeatCell(this.cells32, first, from, until);
    else if (first !== until - 1) this.#repeats.push(first, from, until);
    return false;
  }

  #forgetOwnedTexts(): void {
    if (this.#firstRows.size + this.#ownedTexts.size === 0) return;
    this.#firstRows.clear();
    this.#ownedTexts.clear();
    this.#repeats.length = 0;
  }

  #cellsOf(dictionary: ScanDictionary): DictionaryCells {
    if (dictionary !== this.#lastCells?.dictionary) {
      this.#lastCells = this.#scanCells.of(dictionary);
      if (this.#firstRows.size > 0) this.#firstRows.clear();
    }
    return this.#lastCells;
  }
}

/**
 * Number of strings per retained vector. It is small, because reading one cell back copies all
 * cells before it.
 */
const HEAP_TEXTS = 128;
/** The memory that one scan retains for cells and strings. No limit of DuckDB covers it. */
const RETAINED_BYTES_MAX = 8 * 1024 * 1024;
/** Longer strings are rarely repeated, and would use up that memory. */
const RETAINED_LENGTH_MAX = 256;

/**
 * Converts strings of a ScanDictionary to DuckDB's 16-byte cell format, once.
 *
 *   code ──► cells32[4·code …]   up to 12 bytes: inlined in the cell
 *                                longer: the cell points into a retained vector (HEAP_TEXTS each)
 *
 * DuckDB never moves a vector's string heap, so a cell that has been read back can be copied into
 * any other vector as long as the vector that owns the string is referenced. DictionaryCells must
 * therefore outlive the statement.
 */
class DictionaryCells {
  readonly dictionary: ScanDictionary;
  cells32 = new Int32Array(0);
  /** For each code, 1 if its cell has been written. */
  known = new Uint8Array(0);
  #bytes = new Uint8Array(0);
  readonly #heap: duckdb.Vector[] = [];
  #heapTexts = HEAP_TEXTS;
  readonly #scan: ScanCells;

  constructor(dictionary: ScanDictionary, scan: ScanCells) {
    this.dictionary = dictionary;
    this.#scan = scan;
  }

  /** Writes the cell of `code`. Returns false if its string is not to be retained. */
  learn(code: number, text: string): boolean {
    if (text.length > RETAINED_LENGTH_MAX) return false;
    if (code >= this.known.length && !this.#grow(code + 1)) return false;
    if (!writeInline({ bytes: this.#bytes, cells32: this.cells32 }, code, text)) {
      if (!this.#scan.reserve(TEXT_CELL_BYTES + Buffer.byteLength(text))) return false;
      this.cells32.set(this.#store(text), 4 * code);
    }
    this.known[code] = 1;
    return true;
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

  #grow(codes: number): boolean {
    const capacity = Math.max(64, codes, 2 * this.known.length);
    if (!this.#scan.reserve((capacity - this.known.length) * (TEXT_CELL_BYTES + 1))) return false;
    const cells32 = new Int32Array(4 * capacity);
    cells32.set(this.cells32);
    const known = new Uint8Array(capacity);
    known.set(this.known);
    this.cells32 = cells32;
    this.#bytes = new Uint8Array(cells32.buffer);
    this.known = known;
    return true;
  }
}

/** The cells of the dictionaries that one scan uses, which are kept until the scan is dropped. */
export class ScanCells {
  readonly #byDictionary = new Map<ScanDictionary, DictionaryCells>();
  #bytes = 0;

  /** Returns whether the scan may retain this many more bytes, and counts them if so. */
  reserve(bytes: number): boolean {
    if (this.#bytes + bytes > RETAINED_BYTES_MAX) return false;
    this.#bytes += bytes;
    return true;
  }

  of(dictionary: ScanDictionary): DictionaryCells {
    const cells = this.#byDictionary.get(dictionary) ?? new DictionaryCells(dictionary, this);
    this.#byDictionary.set(dictionary, cells);
    return cells;
  }
}
