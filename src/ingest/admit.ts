/**
 * Validates records against their table. Each record is checked independently, in request
 * order, and rejected with the first reason that applies:
 *
 *   size  →  partition key  →  types, names and counts of the schema  →  time window
 *
 * Returns the columns and measure names that accepted records add to the schema. These must be
 * durable before the records are stored; the same call with the extended schema then returns
 * undefined. The version rule is applied later, in the memory store.
 */

import { validation } from '../base/errors.ts';
import {
  LABEL_BYTES_MAX,
  MEASURE_VALUE_BYTES_MAX,
  SERIES_BYTES_MAX,
} from '../base/limits/write.ts';
import type { MeasureType } from '../base/types.ts';
import {
  type RecordShape,
  type SchemaAdditions,
  SchemaBuilder,
  type TableEntry,
} from '../catalog/api.ts';
import type { MeasureShape } from './batch/measure-shape.ts';
import type { RecordBatch } from './batch/record-batch.ts';
import type { SeriesForm } from './batch/series.ts';
import {
  awaitsUpgrade,
  missingPartitionKey,
  type Rejection,
  schemaRejectionIn,
  seriesTooLarge,
  VALUES_TOO_LARGE,
} from './reasons.ts';
import { sizeRejection } from './record-rules.ts';
import type { RecordStates } from './record-states.ts';
import type { SeriesLimits } from './series-limits.ts';
import type { TableWrites } from './table-writes.ts';
import type { TimeWindow } from './time-window.ts';
import { DOUBLE, typeName } from './value-type.ts';

interface Target {
  readonly table: TableEntry;
  readonly writes: TableWrites;
  readonly window: TimeWindow;
  /** Whether release 0.4.0 may have to read the rows, which knows only Timestream's rules. */
  readonly isCompatible?: boolean;
  readonly limits?: SeriesLimits | undefined;
}

interface Admission extends Target {
  readonly builder: SchemaBuilder;
  readonly isLate: Uint8Array;
}

/** Sets `rejection` and `isLate` of every record. Throws ValidationException for an invalid name. */
export function admitRecords(
  batch: RecordBatch,
  { rejection, isLate }: RecordStates,
  { table, writes, window, isCompatible = false, limits }: Target,
): SchemaAdditions | undefined {
  if (batch.error !== undefined) throw validation(batch.error.message);
  const builder = new SchemaBuilder(table.schema, batch.settings.dimensionsMax);
  const admission = { table, writes, window, isCompatible, limits, builder, isLate };
  for (let row = 0; row < batch.records; row++) rejection[row] = checkRecord(batch, row, admission);
  return builder.additions;
}

function checkRecord(batch: RecordBatch, row: number, admission: Admission): Rejection | undefined {
  const { table, writes, window, builder } = admission;
  const series = batch.series[row]!;
  const shape = batch.shapes[row]!;
  const admitted = writes.admitted(series);
  const invalid = admitted === undefined ? (series.form.error ?? shape.error) : shape.error;
  if (invalid !== undefined) throw validation(invalid);
  // A series gets a slot after it has passed this check without one.
  if (series.bytes > SERIES_BYTES_MAX && !series.form.hasSlot) {
    if (batch.settings.rules === 'timestream') return seriesTooLarge(SERIES_BYTES_MAX);
    if (series.bytes > LABEL_BYTES_MAX) return seriesTooLarge(LABEL_BYTES_MAX);
  }
  const unfit =
    valuesRejection(batch, row, admission) ??
    (admitted?.hasKeyDimension ? undefined : keyRejection(series.form, table));
  if (unfit !== undefined) return unfit;
  const { i32 } = batch.time;
  const placement = window.classify(i32[row * 2]!, i32[row * 2 + 1]!);
  admission.isLate[row] = placement === 'magnetic' ? 1 : 0;
  // Old rows do not make their series active.
  const excess = placement === 'memory' ? admission.limits?.check(series) : undefined;
  if (excess !== undefined) return excess;
  const hasColumns = writes.columnsOf(shape, table.schema) !== undefined;
  if (admitted?.type !== shape.type || !hasColumns) {
    // A record that is rejected for its time must not change the schema.
    const taker =
      placement === 'outside' ? new SchemaBuilder(builder.schema, builder.dimensionsMax) : builder;
    const error = taker.take(recordShapeOf(series.form, shape, hasColumns));
    if (error !== undefined) return schemaRejectionIn(table, error);
  }
  return placement === 'outside' ? window.rejection(batch.time.i64[row]!) : undefined;
}

function valuesRejection(
  batch: RecordBatch,
  row: number,
  { isCompatible }: Admission,
): Rejection | undefined {
  const bytes = batch.valueBytes[row]!;
  if (bytes > MEASURE_VALUE_BYTES_MAX) {
    if (batch.settings.rules === 'timestream') return VALUES_TOO_LARGE;
    if (isCompatible) return awaitsUpgrade(VALUES_TOO_LARGE.reason);
    return sizeRejection(bytes, batch.longestOf(row));
  }
  if (!isCompatible) return undefined;
  const { apiError, types } = batch.shapes[row]!;
  const first = batch.cellStart[row]!;
  const areFinite = types.every(
    (type, at) => type !== DOUBLE || Number.isFinite(batch.cells.f64[first + at]),
  );
  const rule = areFinite
    ? (batch.series[row]!.form.apiError ?? apiError)
    : 'A double must be finite.';
  return rule === undefined ? undefined : awaitsUpgrade(rule);
}

function keyRejection(
  form: SeriesForm,
  { partitionKey: key, schema }: TableEntry,
): Rejection | undefined {
  if (key.kind !== 'dimension' || key.enforcement !== 'REQUIRED') return undefined;
  for (const name of form.names)
    if (name === key.name || schema.formerNames.get(name) === key.name) return undefined;
  return missingPartitionKey(key.name);
}

/** Attributes that the table's schema is known to contain need no check, and are left out. */
function recordShapeOf(form: SeriesForm, shape: MeasureShape, hasColumns: boolean): RecordShape {
  return {
    measureName: form.measureName,
    measureType: typeName(shape.type) as MeasureType,
    dimensions: form.names,
    attributes: hasColumns ? [] : shape.attributes(),
  };
}
