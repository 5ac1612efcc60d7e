/**
 * A WriteRecords request as columns. `wire` decodes requests into it and ingest reads it, so that
 * neither JSON nor an object for each record passes between them.
 *
 *   row r           dimensions[r]  measureName[r]  measureType[r]  time[r]  timeUnit[r]  version[r]
 *   a single value  source[scalarStart[r] … scalarEnd[r])   text: its type is known after the merge
 *                   or cells[cellStart[r]], when scalarStart[r] is SCALAR_IN_CELL
 *   MeasureValues   measures[r], values in cells from cellStart[r] on, as its types say
 *
 * Rows 0 … records-1 are the Records. Row COMMON_ROW is CommonAttributes, whose members supply what
 * a record lacks. Nothing is merged or defaulted here. Cells are as in a WriteBatch, except that a
 * timestamp is still a count of the record's TimeUnit.
 *
 * The object is reused: `begin()` keeps the memory of all columns.
 */
import { DIMENSIONS_PER_TABLE_MAX, RECORDS_PER_WRITE_MAX } from '../base/limits/write.ts';
import { Cells } from '../memory/api.ts';
import type { DimensionSet } from './dimensions.ts';
import { type MeasureShape, NO_MEASURES } from './measures.ts';
import { ABSENT } from './value-type.ts';

export const COMMON_ROW = RECORDS_PER_WRITE_MAX;
const ROWS = RECORDS_PER_WRITE_MAX + 1;

export const TIME_ABSENT = 0;
export const TIME_READ = 1;
/** The time is present, but is not the decimal text of a signed 64-bit integer. */
export const TIME_INVALID = 2;

const SCALAR_ABSENT = -1;
/** The MeasureValue came in binary form, and is already in a cell with the row's own type. */
export const SCALAR_IN_CELL = -2;

const NOTHING = new Uint8Array(0);

/** The memory of the columns, which threads can share. */
export interface DecodedMemory {
  readonly columns: ArrayBufferLike;
  readonly cells: ArrayBufferLike;
}

/** Each row takes two columns of 8-byte cells, six of 32 bits and four of one byte. */
const COLUMN_BYTES = ROWS * (2 * 8 + 6 * 4 + 4);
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
  /**
   * The lowest version that a record may have: 0 where records may amend others
   * (memory/version-rule.ts).
   */
  versionMin: 0 | 1 = 1;
  /** The number of dimensions up to which records may extend their table. */
  dimensionsMax = DIMENSIONS_PER_TABLE_MAX;
  /** The records come from a batch load. Late ones are accepted even if magnetic writes are off. */
  isLoad = false;
  /** The id of the import or batch load that the records belong to; empty if there is none. */
  load = '';
  /** Whether `load` is the run of an INSERT, which must not have ended (catalog/inserts.ts). */
  isInsert = false;
  /**
   * The caller wants exact per-record outcomes: late records that lose by the version rule are
   * rejected, also against sealed rows, and duplicates of stored rows are counted.
   */
  isReported = false;
  /** The request is a client retry, so it must not resurrect deleted rows. */
  isSentAgain = false;
  /** The same for all attempts of a client's request, or 0 if unknown (write-attempts.ts). */
  invocation = 0;
  /** Identifies the attempts of gateways and members (cluster/write-fence.ts). */
  fencingTokens = '';
  /**
   * Arrival time by the clock of the receiving process. Other processes also validate record times
   * against it, because their clocks may be wrong.
   */
  takenMs: number | undefined = undefined;
  /** The UTF-8 of the request, in which scalar values are ranges. */
  source: Uint8Array = NOTHING;
  /** The request as it was received, if that was JSON, so that it can be forwarded. */
  request: Uint8Array = NOTHING;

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
  /**
   * The range of `request` in which the row is written as an object of its own; 0 when it is not
   * known.
   */
  readonly writtenFrom: Int32Array;
  readonly writtenTo: Int32Array;
  /**
   * Size of the row's MeasureValues without their names: varchar values count their UTF-8 bytes,
   * booleans one byte and all other types eight.
   */
  readonly valueBytes: Int32Array;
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
    this.writtenFrom = new Int32Array(columns, next(4), ROWS);
    this.writtenTo = new Int32Array(columns, next(4), ROWS);
    this.valueBytes = new Int32Array(columns, next(4), ROWS);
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
    this.versionMin = 1;
    this.dimensionsMax = DIMENSIONS_PER_TABLE_MAX;
    this.isLoad = false;
    this.load = '';
    this.isInsert = false;
    this.isReported = false;
    this.isSentAgain = false;
    this.invocation = 0;
    this.fencingTokens = '';
    this.takenMs = undefined;
    this.source = source;
    this.request = NOTHING;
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
    this.valueBytes[row] = 0;
    this.writtenTo[row] = 0;
  }

  /** Whether `written()` can return the row. */
  isWritten(row: number): boolean {
    return this.writtenTo[row] !== 0;
  }

  /** The row's JSON as it was received. */
  written(row: number): Uint8Array {
    return this.request.subarray(this.writtenFrom[row], this.writtenTo[row]);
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
    this.request = NOTHING;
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
