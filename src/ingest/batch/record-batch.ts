/**
 * Typed records for one table. Every producer of rows builds this batch, and it is what ingest
 * validates, forwards and logs.
 *
 *   record r    series[r]   shapes[r]   time[r]   version[r]   position[r]
 *   its values  cells from cellStart[r] on, as its shape says
 *
 * Cells are as in a WriteBatch. All times are nanoseconds. A producer sets the time of the next
 * record and adds its values, and then calls either add() or discard(). The object is reused.
 */
import {
  BATCH_BYTES_MAX,
  BATCH_RECORDS_MAX,
  DIMENSIONS_PER_TABLE_MAX,
} from '../../base/limits/write.ts';
import type { Rules } from '../../catalog/api.ts';
import { Cells, TextList } from '../../memory/api.ts';
import { BOOLEAN, DOUBLE, VARCHAR } from '../value-type.ts';
import { type MeasureShape, NO_MEASURES } from './measure-shape.ts';
import type { Series } from './series.ts';

/** What applies to all records of a batch. */
export class WriteSettings {
  /** Producers check names and single values by these rules, and ingest the size of a record. */
  rules: Rules = 'store';
  /** What becomes of a record whose key is taken. By default, the version rule decides. */
  onConflict: 'skip' | 'replace' | undefined = undefined;
  /** The records are an attempt of row-conflicts.ts, for which a conflict is no error. */
  expectsConflicts = false;
  /**
   * Names the statement, file or request in which the records have their positions. A row that is
   * appended from the same place again is stored once. Empty if retries cannot be recognized.
   */
  origin = '';
  /** Translates the positions of records to those in the origin, if they differ. */
  places: readonly number[] | undefined = undefined;
  /** Whether an earlier attempt or import may have stored rows of the origin. */
  isKnownOrigin = false;
  /** The `ts:source` of the records that are appended; empty if they have none. */
  source = '';
  /** The `ts:arrival` of an appended record is its id plus this. Usually, ingest chooses it. */
  arrivalOffset: bigint | undefined = undefined;
  /** Nothing is stored. The outcomes only say which records repeat stored rows. */
  isProbe = false;
  /** Nothing is stored, but the schema is extended. The outcomes only say which records are invalid. */
  isCheck = false;
  /** The number of dimensions up to which records may extend their table. */
  dimensionsMax = DIMENSIONS_PER_TABLE_MAX;
  /** The records come from a batch load. Late ones are accepted even if magnetic writes are off. */
  isLoad = false;
  /** The id of the import or batch load that the records belong to; empty if there is none. */
  load = '';
  /**
   * Whether `load` is the run of an INSERT, which must not have ended
   * (catalog/transactions/inserts.ts).
   */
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
}

/** A bigint is an integer or a timestamp. */
export type MeasureValue = number | bigint | boolean | string;

/** The size of a record besides its series and its values. */
const RECORD_BYTES = 24;
/** The number of batches that are kept for reuse, which is about how many are in flight. */
const SPARE_MAX = 48;
const SPARE: RecordBatch[] = [];

export class RecordBatch {
  database = '';
  table = '';
  settings = new WriteSettings();
  /** A violation of the protocol's rules. It fails the batch once the table is known to exist. */
  error: { readonly message: string; readonly records: number } | undefined = undefined;
  records = 0;
  /** The approximate size of the records, with all names and values of their series. */
  bytes = 0;
  /** Whether a record has no dimension. */
  hasKeyless = false;
  readonly series: (Series | undefined)[] = [];
  readonly shapes: MeasureShape[] = [];
  readonly time = new Cells(BATCH_RECORDS_MAX);
  readonly version = new Cells(BATCH_RECORDS_MAX);
  /** The number of the line, sample or row that each record comes from, and of its last line. */
  readonly position: number[] = [];
  readonly lastPosition: number[] = [];
  /** The size of each record's values, by which multi-measure records are limited. */
  readonly valueBytes: number[] = [];
  readonly cellStart = [0];
  readonly cells = new Cells(1024);
  cellCount = 0;
  readonly texts = new TextList();
  /** The number of strings of all complete records. */
  #textCount = 0;

  /** Returns an empty batch. The caller releases it. */
  static take(database: string, table: string): RecordBatch {
    const batch = SPARE.pop() ?? new RecordBatch();
    batch.database = database;
    batch.table = table;
    return batch;
  }

  get isFull(): boolean {
    return this.records === BATCH_RECORDS_MAX || this.bytes >= BATCH_BYTES_MAX;
  }

  /** Allocates a cell, which may replace the views of `cells`, and returns its index. */
  addCell(): number {
    const cell = this.cellCount++;
    if (cell === this.cells.capacity) this.cells.grow();
    return cell;
  }

  /** Copies cells, and returns the index of the first copy. */
  addCells({ i32: source }: Cells, from: number, count: number): number {
    const first = this.cellCount;
    this.cellCount += count;
    while (this.cellCount > this.cells.capacity) this.cells.grow();
    const { i32 } = this.cells;
    for (let at = 0; at < 2 * count; at++) i32[2 * first + at] = source[2 * from + at]!;
    return first;
  }

  addDouble(value: number): void {
    const cell = this.addCell();
    this.cells.f64[cell] = value;
  }

  addValue(value: MeasureValue): void {
    const cell = this.addCell();
    if (typeof value === 'number') this.cells.f64[cell] = value;
    else if (typeof value === 'bigint') this.cells.i64[cell] = value;
    else this.cells.set(cell, typeof value === 'string' ? this.texts.add(value) : +value, 0);
  }

  /** Completes the record whose time, version and values have been written. */
  add(series: Series, shape: MeasureShape, position: number, lastPosition = position): void {
    const row = this.records++;
    const { texts } = this;
    const textBytes = texts.end - texts.offsets[this.#textCount]!;
    this.#textCount = texts.count;
    this.series[row] = series;
    if (series.bytes === 0) this.hasKeyless = true;
    this.shapes[row] = shape;
    this.position[row] = position;
    this.lastPosition[row] = lastPosition;
    this.valueBytes[row] = shape.fixedBytes + textBytes;
    this.cellStart[row + 1] = this.cellCount;
    this.bytes += RECORD_BYTES + series.bytes + 8 * shape.length + textBytes;
  }

  /** Adds a record of another batch under this series, and returns its index. */
  addCopy(source: RecordBatch, row: number, series: Series): number {
    const shape = source.shapes[row]!;
    const first = this.addCells(source.cells, source.cellStart[row]!, shape.length);
    const { i32 } = this.cells;
    for (const text of shape.texts) {
      const at = 2 * (first + text);
      i32[at] = this.texts.addListed(source.texts, i32[at]!);
    }
    this.time.copy(this.records, source.time, row);
    this.version.copy(this.records, source.version, row);
    this.add(series, shape, row);
    return this.records - 1;
  }

  /** Returns the size of the record's longest string. */
  longestOf(row: number): number {
    const textAt = (at: number) => this.cells.i32[2 * (this.cellStart[row]! + at)]!;
    return Math.max(0, ...this.shapes[row]!.texts.map((at) => this.texts.lengthOf(textAt(at))));
  }

  /** Removes the values of an incomplete record. */
  discard(): void {
    this.cellCount = this.cellStart[this.records]!;
    this.texts.count = this.#textCount;
  }

  /** Decodes the values of a record, in the order of its shape. */
  valuesOf(row: number): readonly MeasureValue[] {
    const { cells, texts } = this;
    return Array.from(this.shapes[row]!.types, (type, at) => {
      const cell = this.cellStart[row]! + at;
      if (type === VARCHAR) return texts.text(cells.i32[cell * 2]!);
      if (type === BOOLEAN) return cells.i32[cell * 2] === 1;
      return type === DOUBLE ? cells.f64[cell]! : cells.i64[cell]!;
    });
  }

  /** Makes the batch available for reuse. It must no longer be read. */
  release(): void {
    // A batch with long strings would keep their memory.
    if (SPARE.length === SPARE_MAX || this.bytes > 2 * BATCH_BYTES_MAX) return;
    for (let row = 0; row < this.records; row++) {
      this.series[row] = undefined;
      this.shapes[row] = NO_MEASURES;
    }
    this.settings = new WriteSettings();
    this.error = undefined;
    this.records = 0;
    this.bytes = 0;
    this.hasKeyless = false;
    this.cellCount = 0;
    this.#textCount = 0;
    this.texts.clear();
    SPARE.push(this);
  }
}
