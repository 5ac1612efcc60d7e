/**
 * The public interface of ingest: the batch that all producers build, and the call that stores it.
 *
 *   decoder or job ──► BatchWriter ── RecordBatch ──► Ingest.write() ──► ingested | rejected
 */

export { BatchWriter, type BatchWriterOptions } from './batch/batch-writer.ts';
export { DimensionSet } from './batch/dimension-set.ts';
export {
  MeasureShape,
  NO_MEASURES,
  SCALAR_SHAPES,
  TIMESTAMP_IS_INVALID,
} from './batch/measure-shape.ts';
export { isVerbatim, type Label, metricSeries, SAMPLE_RULES } from './batch/metric-series.ts';
export { packStrings, StringPacker, unpackStrings } from './batch/packed-strings.ts';
export { type MeasureValue, RecordBatch, type WriteSettings } from './batch/record-batch.ts';
export { chargeSeries, dimensionsError, Series, SeriesForm } from './batch/series.ts';
export type { CheckedRow, EarlierRows, EarlierSources } from './conflict-checker.ts';
export type { OtherOwners, RecordsLeft, ShardRows } from './ingest.ts';
export { Ingest, type IngestOptions } from './ingest.ts';
export {
  BatchSeries,
  type ColumnRows,
  copyColumns,
  NOTHING_MEASURED,
  seriesIn,
} from './loads/column-records.ts';
export { LoadStopped } from './loads/load-stopped.ts';
export { type LoadWriterOptions, loadWriter } from './loads/load-writer.ts';
export { MeasureShapes } from './loads/measure-shapes.ts';
export type { TypedRecord } from './loads/typed-records.ts';
export { addRecord, RecentSeries } from './loads/typed-records.ts';
export { invalidValue, readValue } from './read-value.ts';
export { RecordChecker } from './record-checker.ts';
export type {
  IngestOutcome,
  PartialOutcomes,
  RecordOutcome,
  RejectedRecord,
} from './record-outcomes.ts';
export { isValidVarcharSize, VALUE_LENGTH, valueCountError } from './record-rules.ts';
export type { Rejections } from './rejection-log.ts';
export type { StoredSeries } from './series-limits.ts';
export { type RowGroup, storedRowsError } from './stored-rows.ts';
export { TimeWindow } from './time-window.ts';
export {
  ABSENT,
  BIGINT,
  BOOLEAN,
  DOUBLE,
  MILLISECONDS,
  MULTI,
  nanosPerUnit,
  TIMESTAMP,
  typeCode,
  typeName,
  unitCode,
  VARCHAR,
  valueBytes,
  WIRE_TYPES,
  WIRE_UNITS,
} from './value-type.ts';
