/**
 * Copies the typed rows of a query into the records of a writer. NULL means that the record lacks
 * the dimension or measure.
 */

import { LOOKUP_TIME } from '../../catalog/api.ts';
import { UNNAMED } from '../../codecs/columns/api.ts';
import {
  addRecord,
  type BatchWriter,
  MeasureShapes,
  type MeasureValue,
  RecentSeries,
  typeCode,
} from '../../ingest/api.ts';
import type { TableColumn } from '../../query/analyse/api.ts';
import type { ResultRow } from '../../query/execute/api.ts';
import { formatTimestamp } from '../../query/functions/api.ts';

interface IndexedColumn extends TableColumn {
  /** The column's position in a row. */
  readonly index: number;
}

export class ValueRecords {
  readonly #dimensions: readonly IndexedColumn[];
  readonly #measures: readonly IndexedColumn[];
  readonly #timeIndex: number;
  readonly #measureNameIndex: number;
  readonly #defaultMeasureName: string | undefined;
  readonly #shapes: MeasureShapes;
  readonly #series: RecentSeries;
  readonly #keyIndexes: readonly number[];

  /** `defaultMeasureName` is for rows that have none. Without it, such rows are rejected. */
  constructor(columns: readonly TableColumn[], defaultMeasureName: string | undefined) {
    const indexed = columns.map((column, index) => ({ ...column, index }));
    this.#dimensions = indexed.filter(({ kind }) => kind === 'dimension');
    this.#measures = indexed.filter(({ kind }) => kind === 'multi' || kind === 'measure_value');
    this.#timeIndex = columns.findIndex(({ kind }) => kind === 'time');
    this.#measureNameIndex = columns.findIndex(({ kind }) => kind === 'measure_name');
    this.#keyIndexes = [this.#timeIndex, ...this.#dimensions.map(({ index }) => index)];
    this.#defaultMeasureName = defaultMeasureName;
    this.#series = new RecentSeries(this.#dimensions.map(({ name }) => name));
    this.#shapes = new MeasureShapes(
      this.#measures.map(({ name, kind, type }) => ({
        name: kind === 'multi' ? name : UNNAMED,
        type: typeCode(type.toUpperCase()),
      })),
    );
  }

  timeOf(row: ResultRow): ResultRow[number] | undefined {
    return this.#timeIndex < 0 ? LOOKUP_TIME : row[this.#timeIndex];
  }

  hasDimensions(row: ResultRow): boolean {
    return this.#dimensions.some(({ index }) => row[index] !== null);
  }

  haveSameKey(a: ResultRow, b: ResultRow): boolean {
    const nameOf = (row: ResultRow) => row[this.#measureNameIndex] ?? this.#defaultMeasureName;
    return this.#keyIndexes.every((at) => a[at] === b[at]) && nameOf(a) === nameOf(b);
  }

  /** Adds the row to the writer, or returns the reason why it cannot be stored. */
  add(row: ResultRow, writer: BatchWriter, position: number): string | undefined {
    const time = this.timeOf(row);
    if (typeof time !== 'bigint') return 'Its time is NULL.';
    const measureName = row[this.#measureNameIndex] ?? this.#defaultMeasureName;
    if (typeof measureName !== 'string')
      return 'It needs a measure_name, because the table has several.';
    const dimensions = this.#dimensions.map(({ index, type }) => {
      const value = row[index];
      if (value === null) return null;
      return type === 'timestamp' ? formatTimestamp(value as bigint) : String(value);
    });
    const measures = this.#measures.map(({ index }) => row[index] as MeasureValue | null);
    const { shape, values } = this.#shapes.present(measures);
    const series = this.#series.of(measureName, dimensions);
    return addRecord(writer, { series, shape, values, time }, position);
  }
}
