/**
 * Lowers casts to SQL for DuckDB. query/analyse/expressions/coercion.ts defines which casts are
 * allowed, and implicit coercions use the same SQL. TRY_CAST is TRY around the cast, so the SQL
 * avoids coalesce(), which gives wrong results inside DuckDB's TRY.
 *
 * A cast between types with the same physical form and meaning leaves the SQL unchanged.
 */

import { assert } from '../../../base/assert.ts';
import { quotedText, textLiteral } from '../../../base/text/sql-quotes.ts';
import {
  displayType,
  JSON_TYPE,
  physicalFieldNames,
  physicalType,
  type RowField,
  type ScalarKind,
  type SqlType,
  sameType,
  UNKNOWN,
} from '../types.ts';
import { scalars, sql } from './define.ts';
import type { FunctionOverload } from './overload.ts';
import {
  bound,
  dateOfDays,
  daysOfTimestamp,
  floorTo,
  NANOS_PER_DAY,
  nanosOfDay,
  raiseComputed,
  timeText,
} from './sql-text.ts';
import { calledWithParts, movedText, parsedZonedText, zonedText } from './zoned-text.ts';

/** `text` has the type `from`, and the caller has checked that the cast is allowed. */
export function castText(text: string, from: SqlType, to: SqlType): string {
  if (from.kind === 'unknown') return `CAST(NULL AS ${physicalType(to)})`;
  if (to.kind === 'json') return toJson(text, from);
  if (from.kind === 'json' && to.kind !== 'varchar') return fromJson(text, to);
  if (from.kind === 'array' && to.kind === 'array') {
    return castElements(text, (element) => castText(element, from.element, to.element));
  }
  if (from.kind === 'timeseries' && to.kind === 'timeseries') {
    return castSeries(text, from.value, to.value);
  }
  if (from.kind === 'row' && to.kind === 'row') return castRow(text, from.fields, to.fields);
  if (from.kind === 'map' && to.kind === 'map') return castMap(text, from, to);
  if (to.kind === 'varchar') return castToVarchar(text, from, to.length);
  if ('precision' in to && to.precision !== undefined) {
    return castToPrecision(text, from, { kind: to.kind, precision: to.precision });
  }
  if (sameType(from, to)) return text;
  const cast = CASTS[`${from.kind}>${to.kind}`];
  assert(cast !== undefined, `no cast from ${from.kind} to ${to.kind}`);
  return cast(text);
}

function castElements(text: string, cast: (element: string) => string): string {
  const probe = 'element_1';
  const body = cast(probe);
  if (body === probe) return text;
  const taken = [...body.matchAll(/\belement_(\d+)\b/g)].map((match) => Number(match[1]));
  const name = `element_${Math.max(...taken, 1) + 1}`;
  return `list_transform(${text}, lambda ${name}: ${cast(name)})`;
}

type MapType = Extract<SqlType, { kind: 'map' }>;

function castMap(text: string, from: MapType, to: MapType): string {
  const entries = castElements(`map_entries(${text})`, (entry) => {
    const key = castText(`${entry}."key"`, from.key, to.key);
    const value = castText(`${entry}."value"`, from.value, to.value);
    const isSame = key === `${entry}."key"` && value === `${entry}."value"`;
    return isSame ? entry : `{'key': ${key}, 'value': ${value}}`;
  });
  return entries === `map_entries(${text})` ? text : `map_from_entries(${entries})`;
}

function castSeries(text: string, from: SqlType, to: SqlType): string {
  return castElements(text, (point) => {
    const value = castText(`${point}."value"`, from, to);
    if (value === `${point}."value"`) return point;
    return `{'time': ${point}."time", 'value': ${value}}`;
  });
}

function castRow(text: string, from: readonly RowField[], to: readonly RowField[]): string {
  const [sources, targets] = [physicalFieldNames(from), physicalFieldNames(to)];
  const unchanged =
    sources.every((name, at) => name === targets[at]) &&
    from.every((field, at) => {
      const target = to[at];
      return target !== undefined && castText('x', field.type, target.type) === 'x';
    });
  if (unchanged) return text;
  return bound(text, (row) => {
    const fields = from.map((field, at) => {
      const source = `struct_extract(${row}, ${quotedText(sources[at] ?? '')})`;
      return `${quotedText(targets[at] ?? '')}: ${castText(source, field.type, to[at]?.type ?? field.type)}`;
    });
    return `CASE WHEN ${row} IS NULL THEN NULL ELSE {${fields.join(', ')}} END`;
  });
}

function castToVarchar(text: string, from: SqlType, length: number | undefined): string {
  const cast = TEXTS[from.kind];
  assert(cast !== undefined, `no cast from ${from.kind} to varchar`);
  const whole = cast(text);
  const shorter =
    length !== undefined &&
    !(from.kind === 'varchar' && from.length !== undefined && from.length <= length);
  return shorter ? `left(${whole}, ${length})` : whole;
}

/**
 * Rounds half up to a number of digits of a second. A time of day wraps around at midnight. Digits
 * of a text below nanoseconds are cut off first, because rounding in two steps could give another
 * result.
 */
function castToPrecision(
  text: string,
  from: SqlType,
  { kind, precision }: { readonly kind: ScalarKind; readonly precision: number },
): string {
  const kept = 'precision' in from && from.kind === kind ? from.precision : undefined;
  if (kept !== undefined && kept <= precision) return text;
  const source =
    from.kind === 'varchar'
      ? `regexp_replace(${text}, '(\\.[0-9]{9})[0-9]{1,3}([^0-9]|$)', '\\1\\2')`
      : text;
  const unit = 10n ** BigInt(9 - precision);
  const exact = castText(source, from, { kind });
  const round = (nanos: string) => floorTo(`(${nanos} + ${unit / 2n})`, `${unit}`);
  if (kind === 'timestamptz') return movedText([exact], round);
  return kind === 'time' ? `(${round(exact)} % ${NANOS_PER_DAY})` : round(exact);
}

type CastOf = (text: string) => string;

const TEXT: SqlType = { kind: 'varchar' };

const native: CastOf = (text) => `CAST(${text} AS VARCHAR)`;

const TEXTS: Readonly<Partial<Record<SqlType['kind'], CastOf>>> = {
  varchar: (text) => text,
  json: (text) => `fn_json_text(${text})`,
  boolean: native,
  integer: native,
  bigint: native,
  double: (text) => `fn_double_text(${text})`,
  date: (text) => `fn_date_text(${text})`,
  time: (text) => `fn_time_text(${text})`,
  timestamp: (text) => timeText(text, '%Y-%m-%d %H:%M:%S.%n', (x) => `fn_timestamp_text(${x})`),
  timestamptz: (text) => calledWithParts('fn_zoned_text', text),
  'interval-day-second': (text) => `fn_day_second_text(${text})`,
  'interval-year-month': (text) => `fn_year_month_text(${text})`,
};

const as =
  (physical: string): CastOf =>
  (text) =>
    `CAST(${text} AS ${physical})`;

/** The smallest and the largest double that round to a value of the type, as comparisons. */
interface DoubleRange {
  readonly above: string;
  readonly below: string;
}

/** Rounds half away from zero, as in Java. DuckDB's own cast rounds half to even. */
const rounded =
  (physical: string, { above, below }: DoubleRange, failure: (value: string) => string): CastOf =>
  (text) =>
    bound(text, (x) => {
      const failing = raiseComputed(failure(`fn_double_text(${x})`), physical);
      return (
        `CASE WHEN ${x} ${above} AND ${x} ${below} THEN CAST(round(${x}) AS ${physical}) ` +
        `WHEN ${x} IS NOT NULL THEN ${failing} END`
      );
    });

const INTEGER_RANGE = { above: '> -2147483648.5e0', below: '< 2147483647.5e0' };
const BIGINT_RANGE = { above: '>= -9223372036854775808e0', below: '< 9223372036854775808e0' };

/**
 * Validates the string's format first, because DuckDB accepts more formats than Java. DuckDB
 * detects numbers out of range, and engine-texts.ts replaces its error message.
 */
function parsed(physical: string, name: string, form: string): CastOf {
  return (text) =>
    bound(text, (x) => {
      const failure = raiseComputed(`'Cannot cast ''' || ${x} || ''' to ${name}'`, physical);
      return (
        `CASE WHEN regexp_full_match(${x}, '${form}') THEN CAST(${x} AS ${physical}) ` +
        `WHEN ${x} IS NOT NULL THEN ${failure} END`
      );
    });
}

const WHOLE = '[+-]?[0-9]+';
const DECIMAL = '([0-9]+\\.?[0-9]*|\\.[0-9]+)([eE][+-]?[0-9]+)?';

function parseBoolean(text: string): string {
  return bound(text, (x) => {
    const failure = raiseComputed(`'Cannot cast ''' || ${x} || ''' to BOOLEAN'`, 'BOOLEAN');
    return (
      `CASE WHEN lower(${x}) IN ('t', 'true', '1') THEN true ` +
      `WHEN lower(${x}) IN ('f', 'false', '0') THEN false ` +
      `WHEN ${x} IS NULL THEN NULL ELSE ${failure} END`
    );
  });
}

const parseDouble: CastOf = (text) =>
  parsed('DOUBLE', 'DOUBLE', `[+-]?(NaN|Infinity|${DECIMAL})`)(`trim(${text})`);

const midnight: CastOf = (text) => `(CAST(${text} AS BIGINT) * ${NANOS_PER_DAY})`;
const inUtc: CastOf = (text) => zonedText(text, "'UTC'");
const local: CastOf = (text) => calledWithParts('fn_time_in_zone', text);

const CASTS: Readonly<Record<string, CastOf>> = {
  'boolean>integer': as('INTEGER'),
  'boolean>bigint': as('BIGINT'),
  'boolean>double': as('DOUBLE'),
  'integer>boolean': (text) => `(${text} <> 0)`,
  'bigint>boolean': (text) => `(${text} <> 0)`,
  'double>boolean': (text) => `(${text} <> 0)`,
  'integer>bigint': as('BIGINT'),
  'integer>double': as('DOUBLE'),
  'bigint>integer': as('INTEGER'),
  'bigint>double': as('DOUBLE'),
  'double>integer': rounded(
    'INTEGER',
    INTEGER_RANGE,
    (x) => `'Out of range for integer: ' || ${x}`,
  ),
  'double>bigint': rounded(
    'BIGINT',
    BIGINT_RANGE,
    (x) => `'Unable to cast ' || ${x} || ' to bigint'`,
  ),
  'varchar>boolean': parseBoolean,
  'varchar>integer': parsed('INTEGER', 'INT', WHOLE),
  'varchar>bigint': parsed('BIGINT', 'BIGINT', WHOLE),
  'varchar>double': parseDouble,
  'varchar>date': (text) => `fn_parse_date(${text})`,
  'varchar>time': (text) => `fn_parse_time(${text})`,
  'varchar>timestamp': (text) => `fn_parse_timestamp(${text})`,
  'varchar>varbinary': (text) => `encode(${text})`,
  'date>timestamp': midnight,
  'time>timestamp': (text) => text,
  'timestamp>date': daysOfTimestamp,
  'timestamp>time': nanosOfDay,
  'varchar>timestamptz': parsedZonedText,
  'date>timestamptz': (text) => inUtc(midnight(text)),
  'time>timestamptz': inUtc,
  'timestamp>timestamptz': inUtc,
  'timestamptz>timestamp': local,
  'timestamptz>date': (text) => daysOfTimestamp(local(text)),
  'timestamptz>time': (text) => nanosOfDay(local(text)),
};

/**
 * An array becomes a JSON array and a map an object. A row also becomes an array, because the
 * positions of its fields matter more than their names.
 */
function toJson(text: string, from: SqlType): string {
  switch (from.kind) {
    case 'json':
      return text;
    case 'boolean':
    case 'integer':
    case 'bigint':
      return native(text);
    case 'double':
      return `fn_json_number(${text})`;
    case 'array':
      return `fn_json_array(${castElements(text, (item) => castText(item, from.element, JSON_TYPE))})`;
    case 'map': {
      const keys = castElements(`map_keys(${text})`, (key) => castText(key, from.key, TEXT));
      const values = castElements(`map_values(${text})`, (value) =>
        castText(value, from.value, JSON_TYPE),
      );
      return `fn_json_object(${keys}, ${values})`;
    }
    case 'row': {
      const names = physicalFieldNames(from.fields);
      return bound(text, (row) => {
        const items = from.fields.map(({ type }, at) =>
          castText(`struct_extract(${row}, ${quotedText(names[at] ?? '')})`, type, JSON_TYPE),
        );
        return `CASE WHEN ${row} IS NOT NULL THEN fn_json_array([${items.join(', ')}]) END`;
      });
    }
    default:
      return `fn_json_quote(${castText(text, from, TEXT)})`;
  }
}

/** A row is read from an array by position, and from an object by name. */
function fromJson(text: string, to: SqlType): string {
  switch (to.kind) {
    case 'array':
      return castElements(`fn_json_items(${text})`, (item) =>
        castText(item, JSON_TYPE, to.element),
      );
    case 'map': {
      const entries = castElements(`fn_json_members(${text})`, (entry) => {
        const key = castText(`${entry}."key"`, TEXT, to.key);
        return `{'key': ${key}, 'value': ${castText(`${entry}."value"`, JSON_TYPE, to.value)}}`;
      });
      return `map_from_entries(${entries})`;
    }
    case 'row': {
      const targets = physicalFieldNames(to.fields);
      const names = to.fields.map(({ name = '' }) => textLiteral(name)).join(', ');
      return bound(`fn_json_fields(${text}, [${names}])`, (items) => {
        const fields = to.fields.map(
          ({ type }, at) =>
            `${quotedText(targets[at] ?? '')}: ${castText(`${items}[${at + 1}]`, JSON_TYPE, type)}`,
        );
        return `CASE WHEN ${items} IS NOT NULL THEN {${fields.join(', ')}} END`;
      });
    }
    case 'integer':
      return castText(`fn_json_bigint(${text})`, { kind: 'bigint' }, to);
    default:
      return `fn_json_${to.kind}(${text})`;
  }
}

/** A DuckDB DATE of a date or a timestamp, for DuckDB's calendar functions. */
export function calendarDate(text: string, type: SqlType): string {
  return dateOfDays(type.kind === 'date' ? text : daysOfTimestamp(text));
}

export const conversionFunctions: readonly FunctionOverload[] = scalars({
  'typeof<T>(T) -> varchar': {
    doc: 'The name of the type of the argument.',
    example: "typeof(parse_duration('42.8ms')) → interval day to second",
    nulls: 'called',
    lower: sql((_, types) => textLiteral(displayType(types.arguments[0] ?? UNKNOWN))),
  },
});
