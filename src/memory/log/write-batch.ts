/**
 * The rows of one request for one tile, in columnar form. Ingest fills the batch and the memory
 * store reads it.
 *
 *   row r      seriesId[r]  recordIndex[r]  time[r]  version[r]
 *   its cells  cellStart[r] … cellStart[r+1]  of  cellColumn[], cells[]
 *
 * A cell is 8 bytes, little-endian, accessed through three views of one buffer (`Cells`). Its
 * content depends on its column's type: double → f64, bigint and timestamp → i64, boolean → 0 or 1
 * in the low half, varchar → an index into `texts` in the low half.
 *
 * A batch is reused: `clear()` keeps its memory. From the call of `MemoryStore.write()` until its
 * promise settles, the batch belongs to the store and must not be changed.
 *
 * Strings must be well-formed, without lone surrogates, because they are stored as UTF-8. Ingest
 * has validated the records, including that no column occurs twice in a row.
 */
import type { StoredType } from '../../base/types.ts';
import { TextList } from './text-list.ts';

/**
 * The type of a table's column. Columns 0 … 3 are measure_value::double, ::bigint, ::varchar and
 * ::boolean; from 4 on, the attributes of multi-measure records.
 */
export type ColumnTypes = (columnId: number) => StoredType;

/** A growing list of 8-byte cells under three views, which are replaced when it grows. */
export class Cells {
  f64: Float64Array;
  i64: BigInt64Array;
  /** `i32[2i]` is the low half of cell i, `i32[2i + 1]` the high half. */
  i32: Int32Array;

  /** Allocates memory, or uses the given memory from byte `from` on. */
  constructor(capacity: number, memory: ArrayBufferLike = new ArrayBuffer(capacity * 8), from = 0) {
    this.f64 = new Float64Array(memory, from, capacity);
    this.i64 = new BigInt64Array(memory, from, capacity);
    this.i32 = new Int32Array(memory, from, capacity * 2);
  }

  get capacity(): number {
    return this.f64.length;
  }

  set(cell: number, lo: number, hi: number): void {
    this.i32[cell * 2] = lo;
    this.i32[cell * 2 + 1] = hi;
  }

  copy(cell: number, source: Cells, from: number): void {
    this.set(cell, source.i32[from * 2]!, source.i32[from * 2 + 1]!);
  }

  /** Doubles the capacity. The new buffer is shared between threads if the old one was. */
  grow(): void {
    const old = this.i32;
    const Memory = old.buffer instanceof ArrayBuffer ? ArrayBuffer : SharedArrayBuffer;
    const larger = new Cells(this.capacity * 2, new Memory(old.byteLength * 2));
    larger.i32.set(old);
    this.f64 = larger.f64;
    this.i64 = larger.i64;
    this.i32 = larger.i32;
  }
}

export class WriteBatch {
  rows = 0;
  cellCount = 0;
  seriesId: Int32Array;
  /** Index of the row's record in the request, which rejections refer to. */
  recordIndex: Int32Array;
  readonly time: Cells;
  readonly version: Cells;
  cellStart: Int32Array;
  cellColumn: Int32Array;
  readonly cells: Cells;
  readonly texts = new TextList();
  /** The index in `texts` of the id of the load that the rows belong to. */
  loadText: number | undefined = undefined;
  /** The same for the fingerprint of an imported file. */
  sourceText: number | undefined = undefined;
  /**
   * Present if the tile has rows outside this generation. Only the rows with these record indexes
   * may then join an amendment and a record of the same point (`WouldMerge` in batch-check.ts).
   */
  mergeable: ReadonlySet<number> | undefined = undefined;
  /** The ids of unfinished INSERTs. A row of the batch must not meet a row of one of them. */
  lockedLoads: readonly string[] | undefined = undefined;
  /** Whether rows of a load may replace those of their generation (replaced-rows.ts). */
  replacesInPlace = false;
  /** Stored rows may still have values of dropped columns, which comparisons must ignore. */
  schema: { isDropped(columnId: number): boolean } | undefined = undefined;

  constructor(rowsHint = 128, cellsHint = 2048) {
    this.seriesId = new Int32Array(rowsHint);
    this.recordIndex = new Int32Array(rowsHint);
    this.time = new Cells(rowsHint);
    this.version = new Cells(rowsHint);
    this.cellStart = new Int32Array(rowsHint + 1);
    this.cellColumn = new Int32Array(cellsHint);
    this.cells = new Cells(cellsHint);
  }

  clear(): void {
    this.rows = 0;
    this.cellCount = 0;
    this.texts.clear();
    this.loadText = undefined;
    this.sourceText = undefined;
    this.lockedLoads = undefined;
    this.replacesInPlace = false;
    this.schema = undefined;
    this.cellStart[0] = 0;
  }

  /**
   * Starts a row and returns its number. The caller sets its time and version through the `Cells`
   * views.
   */
  addRow(seriesId: number, recordIndex: number): number {
    const row = this.rows;
    if (row === this.seriesId.length) this.#growRows();
    this.seriesId[row] = seriesId;
    this.recordIndex[row] = recordIndex;
    this.rows = row + 1;
    this.cellStart[row + 1] = this.cellCount;
    return row;
  }

  /** Adds a cell to the last row and returns its number. The caller sets its value. */
  addCell(columnId: number): number {
    const cell = this.cellCount;
    if (cell === this.cellColumn.length) this.#growCells();
    this.cellColumn[cell] = columnId;
    this.cellCount = cell + 1;
    this.cellStart[this.rows] = cell + 1;
    return cell;
  }

  /**
   * Adds a cell for each column to the last row. The values are the cells of `source` starting at
   * cell `from`, as 32-bit halves. The caller replaces those of strings.
   */
  addCells(columnIds: Int32Array, source: Int32Array, from: number): void {
    const first = this.cellCount;
    const count = columnIds.length;
    while (first + count > this.cellColumn.length) this.#growCells();
    const { cellColumn } = this;
    const { i32 } = this.cells;
    for (let i = 0; i < count; i++) {
      const to = first + i;
      cellColumn[to] = columnIds[i]!;
      i32[to * 2] = source[(from + i) * 2]!;
      i32[to * 2 + 1] = source[(from + i) * 2 + 1]!;
    }
    this.cellCount = first + count;
    this.cellStart[this.rows] = first + count;
  }

  addDouble(columnId: number, value: number): void {
    const cell = this.addCell(columnId);
    this.cells.f64[cell] = value;
  }

  addBigint(columnId: number, value: bigint): void {
    const cell = this.addCell(columnId);
    this.cells.i64[cell] = value;
  }

  /** Adds a bigint or timestamp that is given as its two halves. */
  addHalves(columnId: number, lo: number, hi: number): void {
    const cell = this.addCell(columnId);
    this.cells.i32[cell * 2] = lo;
    this.cells.i32[cell * 2 + 1] = hi;
  }

  addBoolean(columnId: number, value: boolean): void {
    this.addHalves(columnId, value ? 1 : 0, 0);
  }

  addText(columnId: number, value: string): void {
    this.addHalves(columnId, this.texts.add(value), 0);
  }

  #growRows(): void {
    this.seriesId = grown(this.seriesId, this.seriesId.length * 2);
    this.recordIndex = grown(this.recordIndex, this.recordIndex.length * 2);
    this.cellStart = grown(this.cellStart, this.seriesId.length + 1);
    this.time.grow();
    this.version.grow();
  }

  #growCells(): void {
    this.cellColumn = grown(this.cellColumn, this.cellColumn.length * 2);
    this.cells.grow();
  }
}

function grown(old: Int32Array, length: number): Int32Array {
  const next = new Int32Array(length);
  next.set(old);
  return next;
}
