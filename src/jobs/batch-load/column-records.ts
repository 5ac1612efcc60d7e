/**
 * Copies the rows of a column batch into the records of a writer, without parsing any text.
 *
 * Ingest fails a whole write for some errors of a single record, such as an invalid name. Those are
 * checked here, once per series and per set of present values, and reject only their rows.
 */
import type { BytesCache } from '../../base/bytes-cache.ts';
import { fromBigInt } from '../../base/int64.ts';
import { MEASURE_VALUE_BYTES_MAX } from '../../base/limits/write.ts';
import { measureNameError } from '../../catalog/api.ts';
import { type BatchColumn, type ColumnReader, UNNAMED } from '../../formats/api.ts';
import { nextTurn } from '../../host/timers.ts';
import {
  type DecodedWrite,
  DimensionSet,
  dimensionsError,
  type MeasureShape,
  MULTI,
  measuresError,
  NANOSECONDS,
  SCALAR_IN_CELL,
  TIME_READ,
  TIMESTAMP,
  typeCode,
  valueCountError,
} from '../../ingest/api.ts';
import { NOTHING_MEASURED } from './csv-records.ts';
import { MeasureShapes, type ShapeNode } from './measure-shapes.ts';
import type { RecordWriter } from './record-writer.ts';

export interface BatchSeries {
  readonly dimensions: DimensionSet;
  readonly measureName: string;
  readonly error: string | undefined;
}

/** Bytes of series that are decoded before yielding to the event loop. */
const SERIES_BYTES_PER_TURN = 32 * 1024;

/** Decodes the series dictionary of a batch. Throws ValidationException if it is malformed. */
export async function seriesOf(
  reader: ColumnReader,
  cache: BytesCache<BatchSeries>,
): Promise<readonly BatchSeries[]> {
  const { view, seriesOffsets } = reader;
  const all: BatchSeries[] = [];
  let decodedBytes = 0;
  for (let index = 0; index + 1 < seriesOffsets.length; index++) {
    const start = seriesOffsets[index]!;
    const end = seriesOffsets[index + 1]!;
    let series = cache.follower(view, start) ?? cache.lookUp(view, start, end);
    if (series === undefined) {
      const { MeasureName: measureName, Dimensions } = reader.series(index);
      const names = Dimensions.map(({ Name }) => Name);
      const values = Dimensions.map(({ Value }) => Value);
      const error = dimensionsError(names) ?? measureNameError(measureName);
      series = { dimensions: new DimensionSet(names, values), measureName, error };
      cache.remember(series, view, start, end);
      decodedBytes += end - start;
    }
    all.push(series);
    if (decodedBytes < SERIES_BYTES_PER_TURN) continue;
    decodedBytes = 0;
    await nextTurn();
  }
  return all;
}

export interface ColumnRecordsOptions {
  readonly series: readonly BatchSeries[];
  readonly version: bigint;
  readonly writer: RecordWriter;
  readonly onError: (reason: string, row: number) => void;
}

const LONG_VALUE = `A varchar value must be at most ${MEASURE_VALUE_BYTES_MAX} bytes of UTF-8.`;

export class ColumnRecords {
  readonly #reader: ColumnReader;
  readonly #options: ColumnRecordsOptions;
  readonly #version: { readonly lo: number; readonly hi: number };
  readonly #shapes: MeasureShapes;
  /** The offset of each column's next value. */
  readonly #offsets: Int32Array;
  /** The shape of the previous row, and the result of checking it. */
  #shape: MeasureShape | undefined;
  #checked: CheckedShape = { type: MULTI, error: undefined };
  readonly #checkedShapes = new WeakMap<MeasureShape, CheckedShape>();
  #textBytes = 0;
  #hasLongValue = false;

  constructor(reader: ColumnReader, options: ColumnRecordsOptions) {
    const { columns } = reader;
    this.#reader = reader;
    this.#options = options;
    this.#version = fromBigInt(options.version);
    this.#shapes = new MeasureShapes(
      columns.map(({ name, type }) => ({ name, type: typeCode(type) })),
    );
    this.#offsets = Int32Array.from(columns, ({ valuesAt }) => valuesAt);
  }

  /** Adds a row to the writer, or rejects it. It must be called for every row, in order. */
  read(row: number): void {
    const { view, timesAt } = this.#reader;
    const { writer } = this.#options;
    const { decoded } = writer.batch;
    const { records: record, cellCount } = decoded;
    const texts = decoded.texts.length;
    decoded.beginRow(record);
    const node = this.#readValues(row, decoded);
    const { type, error: shapeError } = this.#check(node.shape);
    const series = this.#options.series[this.#reader.seriesIndex(row)]!;
    const error = shapeError ?? series.error ?? (this.#hasLongValue ? LONG_VALUE : undefined);
    if (error !== undefined) {
      decoded.cellCount = cellCount;
      decoded.texts.length = texts;
      this.#options.onError(error, row);
      return;
    }
    decoded.dimensions[record] = series.dimensions;
    decoded.measureName[record] = series.measureName;
    decoded.measureType[record] = type;
    if (type === MULTI) {
      decoded.measures[record] = node.shape;
      decoded.valueBytes[record] = node.fixedBytes + this.#textBytes;
    } else decoded.scalarStart[record] = SCALAR_IN_CELL;
    decoded.timeState[record] = TIME_READ;
    decoded.timeUnit[record] = NANOSECONDS;
    decoded.time.i32[record * 2] = view.getInt32(timesAt + 8 * row, true);
    decoded.time.i32[record * 2 + 1] = view.getInt32(timesAt + 8 * row + 4, true);
    decoded.hasVersion[record] = 1;
    decoded.version.i32[record * 2] = this.#version.lo;
    decoded.version.i32[record * 2 + 1] = this.#version.hi;
    writer.add(row, row);
  }

  /** Appends the row's values to the cells, and returns the node of their shape. */
  #readValues(row: number, decoded: DecodedWrite): ShapeNode {
    const reader = this.#reader;
    const { view, columns } = reader;
    const shapes = this.#shapes;
    const offsets = this.#offsets;
    let node = shapes.root();
    this.#textBytes = 0;
    this.#hasLongValue = false;
    for (let index = 0; index < columns.length; index++) {
      const column = columns[index]!;
      if (!reader.hasValue(column, row)) {
        node = node.without ?? shapes.extend(node, false);
        continue;
      }
      node = node.with ?? shapes.extend(node, true);
      const at = offsets[index]!;
      offsets[index] = at + column.valueBytes;
      const cell = decoded.addCell();
      const { i32 } = decoded.cells;
      const isWide = column.valueBytes === 8;
      i32[cell * 2] = isWide ? view.getInt32(at, true) : this.#narrowValue(column, at, decoded);
      i32[cell * 2 + 1] = isWide ? view.getInt32(at + 4, true) : 0;
    }
    return node;
  }

  /** Returns the cell content of a boolean or a varchar. */
  #narrowValue(column: BatchColumn, at: number, { texts }: DecodedWrite): number {
    const { view } = this.#reader;
    if (column.type === 'BOOLEAN') return view.getUint8(at);
    const code = view.getUint16(at, true);
    const bytes = column.dictionaryBytes[code]!;
    this.#textBytes += bytes;
    if (bytes > MEASURE_VALUE_BYTES_MAX) this.#hasLongValue = true;
    return texts.push(column.dictionary[code]!) - 1;
  }

  #check(shape: MeasureShape): CheckedShape {
    if (shape === this.#shape) return this.#checked;
    this.#shape = shape;
    this.#checked = this.#checkedShapes.get(shape) ?? checkShape(shape);
    this.#checkedShapes.set(shape, this.#checked);
    return this.#checked;
  }
}

export interface CheckedShape {
  /** The measure value type of the records. */
  readonly type: number;
  readonly error: string | undefined;
}

export function checkShape({ names, types }: MeasureShape): CheckedShape {
  if (names.length === 0) return { type: MULTI, error: NOTHING_MEASURED };
  const scalars = names.filter((name) => name === UNNAMED).length;
  const type = scalars === names.length ? types[0]! : MULTI;
  if (type === TIMESTAMP) return { type, error: 'TIMESTAMP is an invalid measure value type.' };
  const countError = valueCountError(type, scalars, names.length - scalars);
  return { type, error: countError ?? (type === MULTI ? measuresError(names) : undefined) };
}
