/** Collects the samples of one request into batches, as single-measure records of one table. */
import { LABELS_PER_TABLE_MAX, RECORDS_PER_WRITE_MAX } from '../../base/limits/write.ts';
import { BIGINT, DOUBLE, NANOSECONDS, SCALAR_IN_CELL, TIME_READ } from '../../ingest/api.ts';
import type { Batch, BatchSet } from './batch.ts';
import type { MetricSeries } from './metric-series.ts';

export interface SampleTarget {
  readonly table: string;
  readonly batches: BatchSet;
}

/**
 * Adds a record to the table's open batch, and returns the batch if it is now full. `time` is the
 * two halves of the nanoseconds since 1970, and `position` identifies the sample in errors.
 */
export function addSample(
  { table, batches }: SampleTarget,
  series: MetricSeries,
  value: number | bigint,
  time: Int32Array,
  position: number,
): Batch | undefined {
  const batch = batches.of(table);
  const { decoded } = batch;
  const row = decoded.records++;
  decoded.dimensionsMax = LABELS_PER_TABLE_MAX;
  decoded.isReported = true;
  decoded.beginRow(row);
  decoded.dimensions[row] = series.dimensions;
  decoded.measureName[row] = series.measureName;
  decoded.measureType[row] = typeof value === 'number' ? DOUBLE : BIGINT;
  decoded.scalarStart[row] = SCALAR_IN_CELL;
  const cell = decoded.addCell();
  if (typeof value === 'number') decoded.cells.f64[cell] = value;
  else decoded.cells.i64[cell] = value;
  decoded.time.i32[row * 2] = time[0]!;
  decoded.time.i32[row * 2 + 1] = time[1]!;
  decoded.timeState[row] = TIME_READ;
  decoded.timeUnit[row] = NANOSECONDS;
  batch.position[row] = position;
  if (decoded.records < RECORDS_PER_WRITE_MAX) return undefined;
  batches.close(batch);
  return batch;
}
