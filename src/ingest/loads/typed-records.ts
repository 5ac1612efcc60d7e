/**
 * Records that are made of the typed values of a query's result, for INSERT and scheduled queries.
 * The checks with which ingest would fail a whole batch are made here, for each record alone.
 */

import { LRUCache } from 'lru-cache';
import { INSERT_SERIES_BYTES_MAX } from '../../base/limits/batch-load.ts';
import { DIMENSIONS_PER_RECORD_MAX } from '../../base/limits/write.ts';
import { utf8Length } from '../../catalog/api.ts';
import type { BatchWriter } from '../batch/batch-writer.ts';
import type { MeasureShape } from '../batch/measure-shape.ts';
import type { MeasureValue } from '../batch/record-batch.ts';
import { Series } from '../batch/series.ts';
import { isValidVarcharSize, VALUE_LENGTH } from '../record-rules.ts';
import { TIMESTAMP, typeName } from '../value-type.ts';

export interface TypedRecord {
  readonly series: Series;
  readonly shape: MeasureShape;
  readonly values: readonly MeasureValue[];
  readonly time: bigint;
}

/** The heap memory of a cached series besides its strings. */
const SERIES_BYTES = 250;

/** Reuses the objects of series, in which ingest keeps what it has found out about them. */
export class RecentSeries {
  readonly #names: readonly string[];
  readonly #series = new LRUCache<string, Series>({
    maxSize: INSERT_SERIES_BYTES_MAX,
    sizeCalculation: (_, key) => SERIES_BYTES + 2 * key.length,
  });

  constructor(dimensionNames: readonly string[]) {
    this.#names = dimensionNames;
  }

  /** The series lacks the dimensions whose values are NULL. */
  of(measureName: string, values: readonly (string | null)[]): Series {
    const key = JSON.stringify([measureName, values]);
    let series = this.#series.get(key);
    if (series === undefined) {
      const names = this.#names.filter((_, at) => values[at] !== null);
      series = Series.of(
        measureName,
        names,
        values.filter((value) => value !== null),
      );
      this.#series.set(key, series);
    }
    return series;
  }
}

/** Adds the record to the writer, or returns the reason why it cannot be stored. */
export function addRecord(
  writer: BatchWriter,
  record: TypedRecord,
  position: number,
): string | undefined {
  const error = recordError(record, writer.settings.rules === 'timestream');
  if (error !== undefined) return error;
  const { batch } = writer;
  batch.time.i64[batch.records] = record.time;
  for (const value of record.values) batch.addValue(value);
  writer.add(record.series, record.shape, position);
  return undefined;
}

function recordError(
  { series: { form }, shape, values }: TypedRecord,
  isApi: boolean,
): string | undefined {
  if (form.names.length > DIMENSIONS_PER_RECORD_MAX)
    return `A record can have at most ${DIMENSIONS_PER_RECORD_MAX} dimensions.`;
  if (!isApi) return form.error ?? shape.error;
  if (form.apiError !== undefined) return form.apiError;
  for (const [at, value] of values.entries()) {
    const type = shape.types[at]!;
    const error = valueError(value, type);
    if (error)
      return `The value of '${shape.names[at] || `measure_value::${typeName(type)}`}' ${error}.`;
  }
  return values.length === 0 ? 'All of its measures are NULL.' : shape.apiError;
}

function valueError(value: MeasureValue, type: number): string | undefined {
  if (typeof value === 'number' && !Number.isFinite(value)) return 'is not a finite number';
  if (type === TIMESTAMP && (value as bigint) < 0n) return 'is a time before 1970';
  if (typeof value !== 'string' || isValidVarcharSize(utf8Length(value))) return undefined;
  return `must have from ${VALUE_LENGTH.min} to ${VALUE_LENGTH.max} bytes`;
}
