/**
 * Describes the types of result columns to Trino clients. The query service encodes the values
 * (trino-json.ts).
 */
import { quotedName } from '../../base/text/sql-quotes.ts';
import { displayType, type RowField, type SqlType } from '../../query/analyse/api.ts';

interface TrinoType {
  readonly name: string;
  readonly signature: { readonly rawType: string; readonly arguments: readonly object[] };
}

/** The length that Trino reports for an unbounded varchar. */
const VARCHAR_LENGTH = 2 ** 31 - 1;
const NANOSECOND_DIGITS = 9;

/** `isPrecise` is whether the client supports more than millisecond precision. */
export function trinoType(type: SqlType, isPrecise: boolean): TrinoType {
  switch (type.kind) {
    case 'array':
      return arrayOf(trinoType(type.element, isPrecise));
    case 'row':
      return rowOf(type.fields, isPrecise);
    case 'timeseries': {
      const time = { name: 'time', type: { kind: 'timestamp' } } as const;
      return arrayOf(rowOf([time, { name: 'value', type: type.value }], isPrecise));
    }
    case 'varchar':
      return typeOf('varchar', [long(VARCHAR_LENGTH)]);
    case 'time':
    case 'timestamp':
      if (!isPrecise) return typeOf(type.kind);
      return typeOf(type.kind, [long(NANOSECOND_DIGITS)], `${type.kind}(${NANOSECOND_DIGITS})`);
    case 'timestamptz': {
      const rawType = displayType(type);
      if (!isPrecise) return typeOf(rawType);
      const name = `timestamp(${NANOSECOND_DIGITS}) with time zone`;
      return typeOf(rawType, [long(NANOSECOND_DIGITS)], name);
    }
    default:
      return typeOf(displayType(type));
  }
}

function typeOf(rawType: string, args: readonly object[] = [], name = rawType): TrinoType {
  return { name, signature: { rawType, arguments: args } };
}

function long(value: number): object {
  return { kind: 'LONG', value };
}

function arrayOf(element: TrinoType): TrinoType {
  return typeOf('array', [{ kind: 'TYPE', value: element.signature }], `array(${element.name})`);
}

function rowOf(rowFields: readonly RowField[], isPrecise: boolean): TrinoType {
  const fields = rowFields.map(({ name, type }, at) => ({
    name: name ?? `field${at}`,
    type: trinoType(type, isPrecise),
  }));
  const args = fields.map(({ name, type }) => ({
    kind: 'NAMED_TYPE',
    value: { fieldName: { name }, typeSignature: type.signature },
  }));
  const names = fields.map(({ name, type }) => `${quotedName(name)} ${type.name}`);
  return typeOf('row', args, `row(${names.join(', ')})`);
}
