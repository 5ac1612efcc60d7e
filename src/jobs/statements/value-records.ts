/**
 * Copies the typed rows of a query into the records of a writer. NULL means that the record lacks
 * the dimension or measure.
 *
 * The checks that decoders make for a request, and those with which ingest would fail a whole
 * batch, are made here, so that an error can name its row.
 */
import { LRUCache } from 'lru-cache';
import { INSERT_SERIES_BYTES_MAX } from '../../base/limits/batch-load.ts';
import { DIMENSIONS_PER_RECORD_MAX } from '../../base/limits/write.ts';
import { measureNameError, utf8Length } from '../../catalog/api.ts';
import { UNNAMED } from '../../formats/api.ts';
import {
  type DecodedWrite,
  DimensionSet,
  dimensionsError,
  isValidVarcharSize,
  MULTI,
  NANOSECONDS,
  SCALAR_IN_CELL,
  TIME_READ,
  typeCode,
  VALUE_LENGTH,
} from '../../ingest/api.ts';
import type { TableColumn } from '../../query/analyse/api.ts';
import type { ResultRow } from '../../query/execute/api.ts';
import { type CheckedShape, checkShape } from '../batch-load/column-records.ts';
import { MeasureShapes, type ShapeNode } from '../batch-load/measure-shapes.ts';

interface IndexedColumn extends TableColumn {
  /** The column's position in a row. */
  readonly index: number;
}

interface Series {
  readonly dimensions: DimensionSet;
  readonly measureName: string;
  readonly error: string | undefined;
}

export class ValueRecords {
  readonly #dimensions: readonly IndexedColumn[];
  readonly #measures: readonly IndexedColumn[];
  readonly #timeIndex: number;
  readonly #measureNameIndex: number;
  readonly #defaultMeasureName: string | undefined;
  readonly #shapes: MeasureShapes;
  readonly #checkedShapes = new WeakMap<ShapeNode, CheckedShape>();
  readonly #series = new LRUCache<string, Series>({
    maxSize: INSERT_SERIES_BYTES_MAX,
    sizeCalculation: (_, key) => SERIES_BYTES + 2 * key.length,
  });

  /** `defaultMeasureName` is for rows that have none. Without it, such rows are rejected. */
  constructor(columns: readonly TableColumn[], defaultMeasureName: string | undefined) {
    const indexed = columns.map((column, index) => ({ ...column, index }));
    this.#dimensions = indexed.filter(({ kind }) => kind === 'dimension');
    this.#measures = indexed.filter(({ kind }) => kind === 'multi' || kind === 'measure_value');
    this.#timeIndex = columns.findIndex(({ kind }) => kind === 'time');
    this.#measureNameIndex = columns.findIndex(({ kind }) => kind === 'measure_name');
    this.#defaultMeasureName = defaultMeasureName;
    this.#shapes = new MeasureShapes(
      this.#measures.map(({ name, kind, type }) => ({
        name: kind === 'multi' ? name : UNNAMED,
        type: typeCode(type.toUpperCase()),
      })),
    );
  }

  /**
   * Decodes the row as the next record of the batch, which the caller then commits. Returns the
   * reason instead if the row cannot be stored.
   */
  decode(row: ResultRow, decoded: DecodedWrite): string | undefined {
    const time = row[this.#timeIndex];
    if (typeof time !== 'bigint') return 'Its time is NULL.';
    const series = this.#seriesOf(row);
    if (series.error !== undefined) return series.error;
    const record = decoded.records;
    decoded.beginRow(record);
    let node = this.#shapes.root();
    let textBytes = 0;
    for (const column of this.#measures) {
      const value = row[column.index] as Scalar | null;
      if (value === null) {
        node = node.without ?? this.#shapes.extend(node, false);
        continue;
      }
      node = node.with ?? this.#shapes.extend(node, true);
      const error = valueError(value, column);
      if (error !== undefined) return `The value of '${column.name}' ${error}.`;
      if (typeof value === 'string') textBytes += utf8Length(value);
      addCell(value, decoded);
    }
    const { type, error } = this.#check(node);
    if (error !== undefined) return error;
    decoded.dimensions[record] = series.dimensions;
    decoded.measureName[record] = series.measureName;
    decoded.measureType[record] = type;
    if (type === MULTI) {
      decoded.measures[record] = node.shape;
      decoded.valueBytes[record] = node.fixedBytes + textBytes;
    } else decoded.scalarStart[record] = SCALAR_IN_CELL;
    decoded.timeState[record] = TIME_READ;
    decoded.timeUnit[record] = NANOSECONDS;
    decoded.time.i64[record] = time;
    return undefined;
  }

  /** Ingest keeps what it has found out about a series in its DimensionSet, so sets are reused. */
  #seriesOf(row: ResultRow): Series {
    const measureName = (row[this.#measureNameIndex] ?? this.#defaultMeasureName) as
      | string
      | undefined;
    const values = this.#dimensions.map(({ index }) => row[index] as string | null);
    const key = JSON.stringify([measureName, values]);
    let series = this.#series.get(key);
    if (series === undefined) {
      const names = this.#dimensions.filter((_, at) => values[at] !== null).map(({ name }) => name);
      const present = values.filter((value) => value !== null);
      const dimensions = new DimensionSet(names, present);
      series = {
        dimensions,
        measureName: measureName ?? '',
        error: seriesError(names, measureName),
      };
      this.#series.set(key, series);
    }
    return series;
  }

  #check(node: ShapeNode): CheckedShape {
    let checked = this.#checkedShapes.get(node);
    if (checked === undefined) {
      checked = node.shape.length === 0 ? NO_MEASURE : checkShape(node.shape);
      this.#checkedShapes.set(node, checked);
    }
    return checked;
  }
}

/** The heap memory of a cached series besides its strings, with what ingest attaches to it. */
const SERIES_BYTES = 1000;

const NO_MEASURE: CheckedShape = { type: MULTI, error: 'All of its measures are NULL.' };

type Scalar = boolean | number | bigint | string;

function seriesError(
  names: readonly string[],
  measureName: string | undefined,
): string | undefined {
  if (measureName === undefined) return 'It needs a measure_name, because the table has several.';
  if (names.length > DIMENSIONS_PER_RECORD_MAX) {
    return `A record can have at most ${DIMENSIONS_PER_RECORD_MAX} dimensions.`;
  }
  return dimensionsError(names) ?? measureNameError(measureName);
}

function valueError(value: Scalar, { type }: TableColumn): string | undefined {
  if (typeof value === 'number' && !Number.isFinite(value)) return 'is not a finite number';
  if (type === 'timestamp' && (value as bigint) < 0n) return 'is a time before 1970';
  if (typeof value !== 'string' || isValidVarcharSize(utf8Length(value))) return undefined;
  return `must have from ${VALUE_LENGTH.min} to ${VALUE_LENGTH.max} bytes`;
}

function addCell(value: Scalar, decoded: DecodedWrite): void {
  const cell = decoded.addCell();
  const { cells, texts } = decoded;
  if (typeof value === 'number') cells.f64[cell] = value;
  else if (typeof value === 'bigint') cells.i64[cell] = value;
  else {
    cells.i32[cell * 2] = typeof value === 'string' ? texts.push(value) - 1 : Number(value);
    cells.i32[cell * 2 + 1] = 0;
  }
}
