/**
 * Converts types and values for Trino clients. The input comes from query service responses, in
 * which each value is a string or NULL (page-encoder.ts).
 *
 *   {"ScalarType":"BIGINT"}      bigint                       {"ScalarValue":"7"}      7
 *   {"ScalarType":"TIMESTAMP"}   timestamp(9)                 {"ScalarValue":"2026-…"} "2026-…"
 *   {"ArrayColumnInfo":…}        array(T)                     {"ArrayValue":[…]}       […]
 *   {"TimeSeries…":…}            array(row(time …, value T))  {"TimeSeriesValue":[…]}  [[t,v],…]
 */
import { quotedName } from '../../base/sql-quotes.ts';

/** A type in a query service response. */
export interface WireType {
  readonly ScalarType?: string;
  readonly ArrayColumnInfo?: { readonly Type: WireType };
  readonly RowColumnInfo?: readonly { readonly Name: string; readonly Type: WireType }[];
  readonly TimeSeriesMeasureValueColumnInfo?: { readonly Type: WireType };
}

/** A value in a query service response. */
export interface Datum {
  readonly NullValue?: true;
  readonly ScalarValue?: string;
  readonly ArrayValue?: readonly Datum[];
  readonly RowValue?: { readonly Data: readonly Datum[] };
  readonly TimeSeriesValue?: readonly { readonly Time: string; readonly Value: Datum }[];
}

export interface TrinoType {
  readonly name: string;
  readonly signature: { readonly rawType: string; readonly arguments: readonly object[] };
  /** Returns a value that is not NULL as JSON. */
  readonly json: (value: Datum) => string;
}

/** The length that Trino reports for an unbounded varchar. */
const VARCHAR_LENGTH = 2 ** 31 - 1;
const NANOSECOND_DIGITS = 9;
const MILLISECOND_DIGITS = 3;

const plain = ({ ScalarValue = '' }: Datum): string => ScalarValue;
const quoted = ({ ScalarValue = '' }: Datum): string => JSON.stringify(ScalarValue);
/** JSON has no numbers for NaN and Infinity. */
const double = (value: Datum): string =>
  /[a-z]/.test(value.ScalarValue ?? '') ? quoted(value) : plain(value);

/** The converters of simple types by the names that the query service gives them. */
const SCALARS: Readonly<Record<string, (isPrecise: boolean) => TrinoType>> = {
  BOOLEAN: () => simple('boolean', plain),
  INTEGER: () => simple('integer', plain),
  BIGINT: () => simple('bigint', plain),
  DOUBLE: () => simple('double', double),
  VARCHAR: () => ({ ...simple('varchar', quoted, [long(VARCHAR_LENGTH)]), name: 'varchar' }),
  DATE: () => simple('date', quoted),
  TIME: (isPrecise) => ofClock('time', isPrecise),
  TIMESTAMP: (isPrecise) => ofClock('timestamp', isPrecise),
  INTERVAL_DAY_TO_SECOND: () => simple('interval day to second', shortened(MILLISECOND_DIGITS)),
  INTERVAL_YEAR_TO_MONTH: () => simple('interval year to month', quoted),
  UNKNOWN: () => simple('unknown', quoted),
};

/** `isPrecise` is whether the client supports more than millisecond precision. */
export function trinoType(type: WireType, isPrecise: boolean): TrinoType {
  const { ScalarType, ArrayColumnInfo, RowColumnInfo, TimeSeriesMeasureValueColumnInfo } = type;
  if (ArrayColumnInfo !== undefined) {
    const element = trinoType(ArrayColumnInfo.Type, isPrecise);
    return arrayOf(element, ({ ArrayValue = [] }) => list(ArrayValue, () => element));
  }
  if (RowColumnInfo !== undefined) {
    const fields = RowColumnInfo.map(({ Name, Type }) => ({
      name: Name,
      type: trinoType(Type, isPrecise),
    }));
    return rowOf(fields);
  }
  if (TimeSeriesMeasureValueColumnInfo !== undefined) {
    const value = trinoType(TimeSeriesMeasureValueColumnInfo.Type, isPrecise);
    const time = ofClock('timestamp', isPrecise);
    const point = rowOf([
      { name: 'time', type: time },
      { name: 'value', type: value },
    ]);
    return arrayOf(point, ({ TimeSeriesValue = [] }) => {
      const points = TimeSeriesValue.map(
        ({ Time, Value }) => `[${time.json({ ScalarValue: Time })},${jsonOf(Value, value)}]`,
      );
      return `[${points.join(',')}]`;
    });
  }
  return (SCALARS[ScalarType ?? ''] ?? SCALARS['VARCHAR']!)(isPrecise);
}

/** Returns the values of a row, or of an array, as a JSON array. */
export function list(values: readonly Datum[], typeAt: (at: number) => TrinoType): string {
  let text = '[';
  for (let at = 0; at < values.length; at++) {
    if (at > 0) text += ',';
    text += jsonOf(values[at]!, typeAt(at));
  }
  return `${text}]`;
}

function jsonOf(value: Datum, type: TrinoType): string {
  return value.NullValue === true ? 'null' : type.json(value);
}

function simple(name: string, json: TrinoType['json'], args: readonly object[] = []): TrinoType {
  return { name, signature: { rawType: name, arguments: args }, json };
}

function long(value: number): object {
  return { kind: 'LONG', value };
}

function ofClock(name: string, isPrecise: boolean): TrinoType {
  if (!isPrecise) return simple(name, shortened(MILLISECOND_DIGITS));
  const precise = simple(name, quoted, [long(NANOSECOND_DIGITS)]);
  return { ...precise, name: `${name}(${NANOSECOND_DIGITS})` };
}

/** Formats a time with fewer fractional digits. */
function shortened(digits: number): TrinoType['json'] {
  return ({ ScalarValue = '' }) => `"${ScalarValue.slice(0, digits - NANOSECOND_DIGITS)}"`;
}

function arrayOf(element: TrinoType, json: TrinoType['json']): TrinoType {
  const args = [{ kind: 'TYPE', value: element.signature }];
  return { ...simple('array', json, args), name: `array(${element.name})` };
}

function rowOf(fields: readonly { readonly name: string; readonly type: TrinoType }[]): TrinoType {
  const args = fields.map(({ name, type }) => ({
    kind: 'NAMED_TYPE',
    value: { fieldName: { name }, typeSignature: type.signature },
  }));
  const names = fields.map(({ name, type }) => `${quotedName(name)} ${type.name}`);
  const json = ({ RowValue }: Datum): string =>
    list(RowValue?.Data ?? [], (at) => fields[at]!.type);
  return { ...simple('row', json, args), name: `row(${names.join(', ')})` };
}
