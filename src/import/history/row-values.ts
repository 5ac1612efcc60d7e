/** Puts a row of a file and a row of a table into one form, in which their values can be compared. */
import type { BuiltRecord, ValueType } from '../../codecs/columns/api.ts';
import { SINGLE_MEASURE } from '../infer/mapping.ts';

export interface RowValues {
  readonly time: bigint;
  readonly measureName: string;
  /** The dimensions and measures that are not NULL, by the lowercase names of their columns. */
  readonly values: ReadonlyMap<string, string>;
}

export type NamedValue = NonNullable<BuiltRecord['MeasureValues']>[number];

const NUMBER_TYPE = /^(?:double|bigint)$/i;
/** Longer integers would lose digits in a double. */
const LONG_INTEGER = /^-?\d{16,}$/;

/** Returns the dimensions and measures of a record under the names of the table's columns. */
export function namedValues(record: BuiltRecord): readonly NamedValue[] {
  const { MeasureValueType, MeasureValue: Value = '' } = record;
  const Type = MeasureValueType as ValueType;
  return [
    ...record.Dimensions.map((dimension) => ({ ...dimension, Type: 'VARCHAR' as const })),
    ...(record.MeasureValues ?? [{ Name: SINGLE_MEASURE + Type.toLowerCase(), Type, Value }]),
  ];
}

/** Equal numbers get the same text, so that `1` in a file equals `1.0` in a column of doubles. */
export function rowValues(
  time: bigint,
  measureName: string,
  cells: readonly { readonly Name: string; readonly Type: string; readonly Value: string }[],
): RowValues {
  const values = new Map<string, string>();
  for (const { Name, Type, Value } of cells) {
    const isNumber = NUMBER_TYPE.test(Type) && !LONG_INTEGER.test(Value);
    if (Value !== '') values.set(Name.toLowerCase(), isNumber ? String(Number(Value)) : Value);
  }
  return { time, measureName, values };
}

/**
 * Whether `row` looks like `stored`, from a file that the user has generated again with added or
 * renamed columns. Each stored value must be in the column of the same name, or else in a new
 * column. At least one column must have kept its name.
 */
export function restates(row: RowValues, stored: RowValues): boolean {
  if (row.time !== stored.time || row.measureName !== stored.measureName) return false;
  const added = [...row.values].flatMap(([name, text]) => (stored.values.has(name) ? [] : text));
  return (
    added.length < row.values.size &&
    [...stored.values].every(([name, text]) =>
      row.values.has(name) ? row.values.get(name) === text : added.includes(text),
    )
  );
}
