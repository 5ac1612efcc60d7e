/**
 * Validates rows that were computed in the database instead of being sent as records, such as the
 * result of an UPDATE. The caller aggregates the rows, and the aggregates go through the same
 * functions as the values of a write.
 */
import type { MeasureType } from '../base/types.ts';
import { SchemaBuilder, type TableSchema } from '../catalog/api.ts';
import { schemaRejection } from './reasons.ts';
import { sizeRejection, valueCountError } from './record-rules.ts';
import { typeCode } from './value-type.ts';

/** Rows with the same measure name, the same scalar columns and the same number of attributes. */
export interface RowGroup {
  readonly measureName: string;
  /** The types of the measure_value columns that are not NULL. */
  readonly scalarTypes: readonly MeasureType[];
  readonly attributes: number;
  /** The largest total size of the attributes of one row. */
  readonly attributeBytesMax: number;
  /** The size of the longest new string. */
  readonly stringBytesMax: number;
}

/** Returns the reason why a write would reject one of the rows, or undefined if all are valid. */
export function storedRowsError(schema: TableSchema, group: RowGroup): string | undefined {
  const { measureName, scalarTypes, attributes } = group;
  const declared = schema.measures.get(measureName)?.type ?? scalarTypes[0] ?? 'multi';
  const countError = valueCountError(codeOf(declared), scalarTypes.length, attributes, 'store');
  if (countError !== undefined) return countError;
  const measureType = scalarTypes[0] ?? 'multi';
  const shape = { measureName, measureType, dimensions: [], attributes: [] };
  const conflict = new SchemaBuilder(schema).take(shape);
  return (
    conflict
      ? schemaRejection(conflict)
      : sizeRejection(group.attributeBytesMax, group.stringBytesMax)
  )?.reason;
}

function codeOf(type: MeasureType): number {
  return typeCode(type.toUpperCase());
}
