/**
 * Merges the records of a request with its CommonAttributes into a batch, and runs every check that
 * fails the whole request with a ValidationException:
 *
 *   dimensions, MeasureValues     common ones first, then the record's
 *   all other members             the record's, else the common one, else the default
 *
 * No check here depends on the contents of the table.
 */

import { ServiceError, validation } from '../../../base/errors.ts';
import { multiplyInt64 } from '../../../base/numbers/int64.ts';
import {
  DOUBLE,
  dimensionsError,
  invalidValue,
  MeasureShape,
  MILLISECONDS,
  MULTI,
  nanosPerUnit,
  RecordBatch,
  readValue,
  SCALAR_SHAPES,
  type Series,
  TIMESTAMP,
  TIMESTAMP_IS_INVALID,
  VALUE_LENGTH,
  VARCHAR,
  valueCountError,
} from '../../../ingest/api.ts';
import { COMMON_ROW, type DecodedWrite, TIME_ABSENT, TIME_READ } from './decoded-write.ts';

const INVALID_TIME = 'Invalid time for record.';

/** The batch has the error of the first invalid record. Only members may send version 0. */
export function mergeRecords(decoded: DecodedWrite, versionMin: 0 | 1 = 1): RecordBatch {
  const batch = RecordBatch.take(decoded.databaseName, decoded.tableName);
  batch.settings.rules = 'timestream';
  try {
    if (decoded.errors.length > 0) throw validation(decoded.errors[0]!.message);
    for (let row = 0; row < decoded.records; row++) mergeRecord(decoded, row, batch, versionMin);
  } catch (error) {
    if (!(error instanceof ServiceError)) throw error;
    batch.error = { message: error.message, records: decoded.records };
  }
  return batch;
}

function mergeRecord(
  decoded: DecodedWrite,
  row: number,
  batch: RecordBatch,
  versionMin: number,
): void {
  const series = seriesOf(decoded, row);
  const from = decoded.timeState[row] === TIME_ABSENT ? COMMON_ROW : row;
  const factor = nanosPerUnit(
    decoded.timeUnit[row]! || decoded.timeUnit[COMMON_ROW]! || MILLISECONDS,
  );
  batch.time.copy(row, decoded.time, from);
  if (decoded.timeState[from] !== TIME_READ || !multiplyInt64(batch.time.i32, row, factor))
    throw validation(INVALID_TIME);
  mergeVersion(decoded, row, batch, versionMin);
  const type = typeOf(decoded, row);
  const shape = type === MULTI ? shapeOf(decoded, row) : SCALAR_SHAPES[type]!;
  if (type === MULTI) {
    addMeasures(decoded, COMMON_ROW, batch, factor);
    addMeasures(decoded, row, batch, factor);
  } else addScalar(decoded, decoded.scalarStart[row]! >= 0 ? row : COMMON_ROW, batch, type);
  batch.add(series, shape, row);
}

function seriesOf({ dimensions, measureName }: DecodedWrite, row: number): Series {
  const own = dimensions[row];
  const common = dimensions[COMMON_ROW];
  const set = own && common ? common.followedBy(own) : (own ?? common);
  const name = measureName[row] ?? measureName[COMMON_ROW];
  if (set === undefined || name === undefined)
    throw validation(
      dimensionsError(set?.form.names ?? []) ?? 'Measure name is required for a record.',
    );
  const series = set.seriesOf(name);
  if (series.form.apiError !== undefined) throw validation(series.form.apiError);
  return series;
}

function mergeVersion(
  decoded: DecodedWrite,
  row: number,
  { version }: RecordBatch,
  versionMin: number,
): void {
  const from = decoded.hasVersion[row] === 1 ? row : COMMON_ROW;
  if (decoded.hasVersion[from] === 0) version.set(row, 1, 0);
  else version.copy(row, decoded.version, from);
  const hi = version.i32[row * 2 + 1]!;
  if (hi < 0 || (hi === 0 && version.i32[row * 2]! >>> 0 < versionMin))
    throw validation(
      `Invalid version ${version.i64[row]} for record. The version must be 1 or greater.`,
    );
}

function typeOf({ measureType, scalarStart, measures }: DecodedWrite, row: number): number {
  const type = measureType[row]! || measureType[COMMON_ROW]! || DOUBLE;
  if (type === TIMESTAMP) throw validation(TIMESTAMP_IS_INVALID);
  const hasScalar = scalarStart[row]! >= 0 || scalarStart[COMMON_ROW]! >= 0;
  const attributes = measures[row]!.length + measures[COMMON_ROW]!.length;
  const error = valueCountError(type, hasScalar ? 1 : 0, attributes);
  if (error !== undefined) throw validation(error);
  return type;
}

/** The latest merge of each record's shape with a common one. */
const MERGED = new WeakMap<MeasureShape, Readonly<Record<'common' | 'shape', MeasureShape>>>();

function shapeOf({ measures }: DecodedWrite, row: number): MeasureShape {
  const own = measures[row]!;
  const common = measures[COMMON_ROW]!;
  if (common.length > 0 && MERGED.get(own)?.common !== common) {
    const shape = new MeasureShape(
      [...common.names, ...own.names],
      [...common.types, ...own.types],
    );
    MERGED.set(own, { common, shape });
  }
  const shape = common.length > 0 ? MERGED.get(own)!.shape : own;
  if (shape.apiError !== undefined) throw validation(shape.apiError);
  return shape;
}

/** Timestamps are counted in the unit of the record, even common ones. */
function addMeasures(decoded: DecodedWrite, row: number, batch: RecordBatch, factor: number): void {
  const { types } = decoded.measures[row]!;
  const { cells, texts } = decoded;
  const first = decoded.cellStart[row]!;
  const count = types.length;
  const added = batch.addCells(cells, first, count);
  for (let at = 0, from = first, cell = added; at < count; at++, from++, cell++) {
    if (types[at] === VARCHAR)
      batch.cells.set(cell, batch.texts.add(texts[cells.i32[from * 2]!]!), 0);
    if (types[at] === TIMESTAMP && !multiplyInt64(batch.cells.i32, cell, factor))
      throw validation(invalidValue(String(cells.i64[from]), TIMESTAMP));
  }
}

function addScalar(decoded: DecodedWrite, row: number, batch: RecordBatch, type: number): void {
  const { source } = decoded;
  const start = decoded.scalarStart[row]!;
  const end = decoded.scalarEnd[row]!;
  const cell = batch.addCell();
  if (type !== VARCHAR && readValue(source, start, end, { cells: batch.cells, cell, type })) return;
  const text = Buffer.from(source.buffer, source.byteOffset + start, end - start).toString();
  if (type !== VARCHAR || end - start > VALUE_LENGTH.max)
    throw validation(invalidValue(text, type));
  batch.cells.set(cell, batch.texts.add(text), 0);
}
