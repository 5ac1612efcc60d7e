/**
 * A WriteRecords request as columns. The decoders fill it, possibly in another thread, and merge.ts
 * turns it into a batch.
 *
 *   row r           dimensions[r]  measureName[r]  measureType[r]  time[r]  timeUnit[r]  version[r]
 *   a single value  source[scalarStart[r] … scalarEnd[r])   text: its type is known after the merge
 *   MeasureValues   measures[r], values in cells from cellStart[r] on, as its types say
 *
 * Rows 0 … records-1 are the Records. Row COMMON_ROW is CommonAttributes, whose members supply what
 * a record lacks. Nothing is merged or defaulted here. Cells are as in a WriteBatch, except that a
 * timestamp is still a count of the record's TimeUnit.
 *
 * The object is reused: `begin()` keeps the memory of all columns.
 */
import { RECORDS_PER_WRITE_MAX } from '../../../base/limits/write.ts';
import { ABSENT, type DimensionSet, type MeasureShape, NO_MEASURES } from '../../../ingest/api.ts';
import { Cells } from '../../../memory/api.ts';

export const COMMON_ROW = RECORDS_PER_WRITE_MAX;
const ROWS = RECORDS_PER_WRITE_MAX + 1;

export const TIME_ABSENT = 0;
export const TIME_READ = 1;
/** The time is present, but is not the decimal text of a signed 64-bit integer. */
export const TIME_INVALID = 2;

const SCALAR_ABSENT = -1;

const NOTHING = new Uint8Array(0);

/** The memory of the columns, which threads can share. */
export interface DecodedMemory {
  readonly columns: ArrayBufferLike;
  readonly cells: ArrayBufferLike;
}

/** Each row takes two columns of 8-byte cells, three of 32 bits and four of one byte. */
const COLUMN_BYTES = ROWS * (2 * 8 + 3 * 4 + 4);
const CELLS_BYTES = 2048 * 8;

/** Allocates ordinary or shared memory, depending on `Memory`. */
export function decodedMemory(
  Memory: ArrayBufferConstructor | SharedArrayBufferConstructor,
): DecodedMemory {
  return { columns: new Memory(COLUMN_BYTES), cells: new Memory(CELLS_BYTES) };
}

/** A value that does not fit its type. It fails the request, once the table is known to exist. */
export interface ValueError {
  readonly row: number;
  readonly message: string;
}

export class DecodedWrite {
  databaseName = '';
  tableName = '';
  records = 0;
  /** The UTF-8 of the request, in which scalar values are ranges. */
  source: Uint8Array = NOTHING;

  readonly dimensions: (DimensionSet | undefined)[] = new Array(ROWS).fill(undefined);
  readonly measureName: (string | undefined)[] = new Array(ROWS).fill(undefined);
  readonly measures: MeasureShape[] = new Array(ROWS).fill(NO_MEASURES);
  readonly measureType: Uint8Array;
  readonly timeState: Uint8Array;
  readonly time: Cells;
  readonly timeUnit: Uint8Array;
  readonly hasVersion: Uint8Array;
  readonly version: Cells;
  /** SCALAR_ABSENT when the row has no MeasureValue. */
  readonly scalarStart: Int32Array;
  readonly scalarEnd: Int32Array;
  readonly cellStart: Int32Array;
  readonly cells: Cells;
  cellCount = 0;
  readonly texts: string[] = [];
  readonly errors: ValueError[] = [];
  /** The number of rows, apart from the common one, that may refer to the request's data. */
  #rowsUsed = 0;

  constructor({ columns, cells }: DecodedMemory = decodedMemory(ArrayBuffer)) {
    let end = 0;
    const next = (bytesOfRow: number): number => {
      end += bytesOfRow * ROWS;
      return end - bytesOfRow * ROWS;
    };
    this.time = new Cells(ROWS, columns, next(8));
    this.version = new Cells(ROWS, columns, next(8));
    this.scalarStart = new Int32Array(columns, next(4), ROWS);
    this.scalarEnd = new Int32Array(columns, next(4), ROWS);
    this.cellStart = new Int32Array(columns, next(4), ROWS);
    this.measureType = new Uint8Array(columns, next(1), ROWS);
    this.timeState = new Uint8Array(columns, next(1), ROWS);
    this.timeUnit = new Uint8Array(columns, next(1), ROWS);
    this.hasVersion = new Uint8Array(columns, next(1), ROWS);
    this.cells = new Cells(cells.byteLength / 8, cells);
  }

  begin(source: Uint8Array): void {
    this.databaseName = '';
    this.tableName = '';
    this.records = 0;
    this.source = source;
    this.cellCount = 0;
    this.#forgetLists();
    this.beginRow(COMMON_ROW);
  }

  /** Clears the row. */
  beginRow(row: number): void {
    if (row !== COMMON_ROW && row >= this.#rowsUsed) this.#rowsUsed = row + 1;
    this.dimensions[row] = undefined;
    this.measureName[row] = undefined;
    this.measureType[row] = ABSENT;
    this.timeState[row] = TIME_ABSENT;
    this.timeUnit[row] = ABSENT;
    this.hasVersion[row] = 0;
    this.scalarStart[row] = SCALAR_ABSENT;
    this.measures[row] = NO_MEASURES;
    this.cellStart[row] = this.cellCount;
  }

  /** Allocates a cell and returns its index. */
  addCell(): number {
    const cell = this.cellCount++;
    if (cell === this.cells.capacity) this.cells.grow();
    return cell;
  }

  /**
   * Drops references to the request's data, so that an object waiting for reuse only holds its
   * columns.
   */
  release(): void {
    this.source = NOTHING;
    this.#forgetLists();
    for (let row = Math.max(this.records, this.#rowsUsed) - 1; row >= 0; row--)
      this.#forgetRow(row);
    this.#forgetRow(COMMON_ROW);
    this.#rowsUsed = 0;
  }

  #forgetRow(row: number): void {
    this.dimensions[row] = undefined;
    this.measureName[row] = undefined;
    this.measures[row] = NO_MEASURES;
  }

  /**
   * The lengths are checked first, because setting the length of an array is slow even when it is
   * 0.
   */
  #forgetLists(): void {
    if (this.texts.length > 0) this.texts.length = 0;
    if (this.errors.length > 0) this.errors.length = 0;
  }
}
