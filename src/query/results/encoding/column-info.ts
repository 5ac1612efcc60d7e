/** Converts between the columns of a result and `ColumnInfo` in the Timestream API. */
import { validation } from '../../../base/errors.ts';
import { displayType, hasTrait, type ResultColumn, type SqlType } from '../../analyse/types.ts';

export type WireType =
  | { readonly ScalarType: string }
  | { readonly ArrayColumnInfo: { readonly Type: WireType } }
  | { readonly RowColumnInfo: ColumnInfo }
  | { readonly TimeSeriesMeasureValueColumnInfo: { readonly Type: WireType } };

/** Caches the JSON by column list, which statements with the same cached plan share. */
const texts = new WeakMap<readonly ResultColumn[], string>();

/** Returns the JSON text of the `ColumnInfo` array, which is made once for all pages of a query. */
export function columnInfoJson(columns: readonly ResultColumn[]): string {
  const cached = texts.get(columns);
  if (cached !== undefined) return cached;
  const text = JSON.stringify(
    columns.map(({ name, type }) => ({
      Name: name,
      Type: wireType(type),
      // An extension for the console, which must not convert such a time again.
      ...(type.kind === 'timestamp' && type.clock === 'local' && { IsLocalTime: true }),
    })),
  );
  texts.set(columns, text);
  return text;
}

/**
 * Returns the `Type` of a ColumnInfo. Throws ValidationException for types that a result cannot have.
 */
export function wireType(type: SqlType): WireType {
  switch (type.kind) {
    case 'interval-day-second':
      return { ScalarType: 'INTERVAL_DAY_TO_SECOND' };
    case 'interval-year-month':
      return { ScalarType: 'INTERVAL_YEAR_TO_MONTH' };
    case 'array':
      return { ArrayColumnInfo: { Type: wireType(type.element) } };
    case 'timeseries':
      return { TimeSeriesMeasureValueColumnInfo: { Type: wireType(type.value) } };
    case 'row':
      // Clients read the name of every field, so a field without one is named after its position.
      return {
        RowColumnInfo: type.fields.map((field, at) => ({
          Name: field.name ?? `field${at}`,
          Type: wireType(field.type),
        })),
      };
    default:
      if (hasTrait(type, 'returnable')) return { ScalarType: type.kind.toUpperCase() };
      throw validation(`A column of type ${displayType(type)} cannot be returned by a query`);
  }
}

/** The inverse of `wireType`. */
export function sqlTypeOf(type: WireType): SqlType {
  if ('ScalarType' in type) {
    const kind = type.ScalarType.toLowerCase().replace('_to_', '-').replace('_', '-');
    return { kind } as SqlType;
  }
  if ('ArrayColumnInfo' in type)
    return { kind: 'array', element: sqlTypeOf(type.ArrayColumnInfo.Type) };
  if ('RowColumnInfo' in type) return { kind: 'row', fields: columnsOfInfo(type.RowColumnInfo) };
  return { kind: 'timeseries', value: sqlTypeOf(type.TimeSeriesMeasureValueColumnInfo.Type) };
}

export type ColumnInfo = readonly { readonly Name: string; readonly Type: WireType }[];

export function columnsOfInfo(info: ColumnInfo): readonly ResultColumn[] {
  return info.map(({ Name, Type }) => ({ name: Name, type: sqlTypeOf(Type) }));
}
