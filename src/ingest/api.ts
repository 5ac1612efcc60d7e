/**
 * The public interface of ingest: the columns that a request is decoded into, and the call that
 * stores them.
 *
 *   api/timestream/write-records ── DecodedWrite ──► Ingest.write() ──► ingested | rejected
 */

export type { CheckedRow, EarlierRows, EarlierSources } from './conflict-checker.ts';
export {
  COMMON_ROW,
  type DecodedMemory,
  DecodedWrite,
  decodedMemory,
  SCALAR_IN_CELL,
  TIME_INVALID,
  TIME_READ,
} from './decoded-write.ts';
export { chargeSeries, DimensionSet, dimensionsError } from './dimensions.ts';
export type { OtherOwners, RecordsLeft, ShardRows } from './ingest.ts';
export { Ingest, type IngestOptions } from './ingest.ts';
export { MeasureShape, measuresError, NO_MEASURES } from './measures.ts';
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
export { type RowGroup, storedRowsError } from './stored-rows.ts';
export {
  ABSENT,
  BIGINT,
  BOOLEAN,
  DOUBLE,
  MULTI,
  NANOSECONDS,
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
