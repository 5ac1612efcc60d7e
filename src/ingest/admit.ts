/**
 * Validates merged records against their table. Each record is checked independently, in request
 * order, and rejected with the first reason that applies:
 *
 *   size  →  partition key  →  types, names and counts of the schema  →  time window
 *
 * Returns the columns and measure names that accepted records add to the schema. These must be
 * durable before the records are stored; the same call with the extended schema then returns
 * undefined. The version rule is applied later, in the memory store.
 */
import { SERIES_BYTES_MAX } from '../base/limits/write.ts';
import type { MeasureType } from '../base/types.ts';
import {
  type RecordShape,
  type SchemaAdditions,
  SchemaBuilder,
  type TableEntry,
} from '../catalog/api.ts';
import type { MergedRows } from './merged-rows.ts';
import {
  missingPartitionKey,
  type Rejection,
  SERIES_TOO_LARGE,
  schemaRejectionIn,
} from './reasons.ts';
import { totalSizeRejection } from './record-rules.ts';
import type { TimeWindow } from './time-window.ts';
import { typeName } from './value-type.ts';

/** Sets `rejection` and `isLate` of every row. */
export function admitRecords(
  rows: MergedRows,
  table: TableEntry,
  { window, dimensionsMax }: { readonly window: TimeWindow; readonly dimensionsMax: number },
): SchemaAdditions | undefined {
  const builder = new SchemaBuilder(table.schema, dimensionsMax);
  const deps = { table, window, builder };
  for (let row = 0; row < rows.count; row++) {
    rows.rejection[row] = checkRecord(rows, row, deps);
  }
  return builder.additions;
}

interface AdmissionContext {
  readonly table: TableEntry;
  readonly window: TimeWindow;
  readonly builder: SchemaBuilder;
}

function checkRecord(rows: MergedRows, row: number, deps: AdmissionContext): Rejection | undefined {
  const { table, window, builder } = deps;
  const dimensions = rows.dimensions[row]!;
  if (dimensions.bytes > SERIES_BYTES_MAX) return SERIES_TOO_LARGE;
  const tooLarge = rows.measures[row] && totalSizeRejection(rows.valueBytes[row]!);
  if (tooLarge !== undefined) return tooLarge;
  const key = table.partitionKey;
  if (key.kind === 'dimension' && key.enforcement === 'REQUIRED') {
    const { formerNames } = table.schema;
    const isKey = (name: string): boolean => formerNames.get(name) === key.name;
    if (!dimensions.names.includes(key.name) && !dimensions.names.some(isKey)) {
      return missingPartitionKey(key.name);
    }
  }
  const { i32 } = rows.time;
  const placement = window.classify(i32[row * 2]!, i32[row * 2 + 1]!);
  rows.isLate[row] = placement === 'magnetic' ? 1 : 0;
  if (!isKnown(rows, row, table)) {
    // A record that is rejected for its time must not change the schema.
    const taker =
      placement === 'outside' ? new SchemaBuilder(builder.schema, builder.dimensionsMax) : builder;
    const error = taker.take(shapeOf(rows, row, table));
    if (error !== undefined) return schemaRejectionIn(table, error);
  }
  return placement === 'outside' ? window.rejection() : undefined;
}

/** Whether the schema is already known to contain all names and types of the record. */
function isKnown(rows: MergedRows, row: number, table: TableEntry): boolean {
  const series = rows.dimensions[row]!.seriesOf(rows.measureName[row]!);
  if (series === undefined || series.type !== typeName(rows.type[row]!)) return false;
  const measures = rows.measures[row];
  return measures === undefined || measures.resolve(table.schema) !== undefined;
}

const NO_ATTRIBUTES: RecordShape['attributes'] = [];

/** Attributes that the table's schema is known to contain need no check, and are left out. */
function shapeOf(rows: MergedRows, row: number, { schema }: TableEntry): RecordShape {
  const measures = rows.measures[row];
  const isResolved = measures === undefined || measures.resolve(schema) !== undefined;
  return {
    measureName: rows.measureName[row]!,
    measureType: typeName(rows.type[row]!) as MeasureType,
    dimensions: rows.dimensions[row]!.names,
    attributes: isResolved ? NO_ATTRIBUTES : measures.attributes(),
  };
}
