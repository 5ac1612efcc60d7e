/**
 * Reports late records that lose by the version rule at write time. The response counts them for
 * the magnetic store, so their rejection goes to the table's reports instead. Records that lose
 * when their tile is sealed are reported by the sealing task.
 */
import type { StoredType } from '../base/types.ts';
import type { TableEntry } from '../catalog/api.ts';
import { measureText, type RejectedOf, type RejectedRecord, rejectedOf } from '../magnetic/api.ts';
import type { RejectedRow } from '../memory/api.ts';
import type { RecordBatch } from './batch/record-batch.ts';
import { versionRejection } from './reasons.ts';
import { MULTI, typeName } from './value-type.ts';

/** Accepts rejected records, and reports them later. */
export interface LateLosses {
  add(rejected: RejectedOf): void;
}

/** The result is a copy, which outlives the batch. */
export function lateLossesOf(
  batch: RecordBatch,
  table: TableEntry,
  lost: readonly RejectedRow[],
): RejectedOf {
  const records = lost.map((row) => recordOf(batch, row));
  return rejectedOf(table, records);
}

function recordOf(batch: RecordBatch, rejected: RejectedRow): RejectedRecord {
  const row = rejected.recordIndex;
  const [series, shape] = [batch.series[row]!, batch.shapes[row]!];
  const texts = batch.valuesOf(row).map(measureText);
  const values = shape.attributes().map((attribute, at) => ({ ...attribute, value: texts[at]! }));
  return {
    reason: versionRejection(rejected).reason,
    dimensions: series.dimensions(),
    measureName: series.form.measureName,
    measure:
      shape.type === MULTI
        ? { kind: 'multi', values }
        : { kind: 'single', type: typeName(shape.type) as StoredType, value: texts[0]! },
    time: batch.time.i64[row]!,
    version: rejected.version,
  };
}
