/**
 * Validates rows that were computed in the database instead of being sent as records, such as the
 * result of an UPDATE. The caller aggregates the rows, and the aggregates go through the same
 * functions as the values of a write.
 */
import type { MeasureType, StoredType } from '../base/types.ts';
import { SchemaBuilder, type TableSchema } from '../catalog/api.ts';
import { Cells } from '../memory/api.ts';
import { invalidValue, readValue } from './read-value.ts';
import { schemaRejection } from './reasons.ts';
import {
  isValidVarcharSize,
  totalSizeRejection,
  VALUE_LENGTH,
  valueCountError,
} from './record-rules.ts';
import { typeCode } from './value-type.ts';

/** Rows with the same measure name, the same scalar columns and the same number of attributes. */
export interface RowGroup {
  readonly measureName: string;
  /** The types of the measure_value columns that are not NULL. */
  readonly scalarTypes: readonly MeasureType[];
  readonly attributes: number;
  /** The largest total size of the attributes of one row. */
  readonly attributeBytesMax: number;
  /** The smallest and largest new value of each column as text; for varchar, their sizes in bytes. */
  readonly extremes: readonly { readonly type: StoredType; readonly value: string }[];
}

/** Returns the reason why a write would reject one of the rows, or undefined if all are valid. */
export function storedRowsError(schema: TableSchema, group: RowGroup): string | undefined {
  const { measureName, scalarTypes, attributes } = group;
  const declared = schema.measures.get(measureName)?.type ?? scalarTypes[0] ?? 'multi';
  const countError = valueCountError(codeOf(declared), scalarTypes.length, attributes);
  if (countError !== undefined) return countError;
  for (const { type, value } of group.extremes) {
    const error = valueError(type, value);
    if (error !== undefined) return error;
  }
  const measureType = scalarTypes[0] ?? 'multi';
  const shape = { measureName, measureType, dimensions: [], attributes: [] };
  const conflict = new SchemaBuilder(schema).take(shape);
  return (conflict ? schemaRejection(conflict) : totalSizeRejection(group.attributeBytesMax))
    ?.reason;
}

const cells = new Cells(1);

function valueError(type: StoredType, value: string): string | undefined {
  if (type === 'varchar') {
    if (isValidVarcharSize(Number(value))) return undefined;
    return `A varchar value must have ${VALUE_LENGTH.min} to ${VALUE_LENGTH.max} bytes, not ${value}.`;
  }
  const bytes = Buffer.from(value);
  const isValid = readValue(bytes, 0, bytes.length, { cells, cell: 0, type: codeOf(type) });
  return isValid ? undefined : invalidValue(value, codeOf(type));
}

function codeOf(type: MeasureType | StoredType): number {
  return typeCode(type.toUpperCase());
}
