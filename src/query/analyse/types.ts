/**
 * The logical types of the query language: how they are spelt and compared, and which types
 * represent them in DuckDB.
 *
 *   logical                       physical (DuckDB)
 *   boolean, integer, bigint,     the same
 *     double, varchar
 *   timestamp                     BIGINT   nanoseconds since the epoch
 *   timestamp with time zone      STRUCT("instant" BIGINT, "zone" VARCHAR)
 *   date                          INTEGER  days since the epoch
 *   time                          BIGINT   nanoseconds of the day
 *   interval day to second        BIGINT   nanoseconds
 *   interval year to month        INTEGER  months
 *   array(T)                      T[]
 *   row(a T, U)                   STRUCT("a" T, "f1" U): a nameless field is named by its position
 *   timeseries(T)                 STRUCT("time" BIGINT, "value" T)[]
 *   unknown                       INTEGER, always NULL
 *
 * DuckDB does not know the logical types, so everything that depends on them (display, casts,
 * calendar) is decided before it gets the SQL. `varbinary`, `map` and `json` exist only inside
 * expressions; a query cannot return them. `function` is the type of a lambda that is an argument.
 */

import { quotedName } from '../../base/text/sql-quotes.ts';
import type { NamedType, Position, TypeSyntax } from '../parse/ast.ts';
import { analysisError } from './errors.ts';

export type ScalarKind =
  | 'boolean'
  | 'integer'
  | 'bigint'
  | 'double'
  | 'date'
  | 'time'
  | 'timestamp'
  | 'timestamptz'
  | 'interval-day-second'
  | 'interval-year-month'
  | 'unknown'
  | 'varbinary'
  | 'json';

/** A column of a query result, a response or a file. */
export interface ResultColumn {
  readonly name: string;
  readonly type: SqlType;
}

export interface RowField {
  readonly name?: string;
  readonly type: SqlType;
}

export type SqlType =
  /**
   * A precision below nine is the number of digits of a second to which a cast to time or timestamp
   * rounds.
   */
  | {
      readonly kind: ScalarKind;
      readonly precision?: number;
      /** Only for a timestamp of a result: whether it is marked as a UTC instant, or is a local time. */
      readonly clock?: 'utc' | 'local';
    }
  | { readonly kind: 'varchar'; readonly length?: number }
  | { readonly kind: 'array'; readonly element: SqlType }
  | { readonly kind: 'row'; readonly fields: readonly RowField[] }
  | { readonly kind: 'timeseries'; readonly value: SqlType }
  | { readonly kind: 'map'; readonly key: SqlType; readonly value: SqlType }
  | {
      readonly kind: 'function';
      readonly parameters: readonly SqlType[];
      readonly result: SqlType;
    };

export const BOOLEAN: SqlType = { kind: 'boolean' };
export const INTEGER: SqlType = { kind: 'integer' };
export const BIGINT: SqlType = { kind: 'bigint' };
export const DOUBLE: SqlType = { kind: 'double' };
export const VARCHAR: SqlType = { kind: 'varchar' };
export const DATE: SqlType = { kind: 'date' };
export const TIME: SqlType = { kind: 'time' };
export const TIMESTAMP: SqlType = { kind: 'timestamp' };
export const TIMESTAMPTZ: SqlType = { kind: 'timestamptz' };
export const INTERVAL_DAY_SECOND: SqlType = { kind: 'interval-day-second' };
export const INTERVAL_YEAR_MONTH: SqlType = { kind: 'interval-year-month' };
export const UNKNOWN: SqlType = { kind: 'unknown' };
export const VARBINARY: SqlType = { kind: 'varbinary' };
export const JSON_TYPE: SqlType = { kind: 'json' };

export function arrayOf(element: SqlType): SqlType {
  return { kind: 'array', element };
}

/** The types that a type is made of. */
export function innerTypes(type: SqlType): readonly SqlType[] {
  switch (type.kind) {
    case 'array':
      return [type.element];
    case 'timeseries':
      return [type.value];
    case 'map':
      return [type.key, type.value];
    case 'row':
      return type.fields.map((field) => field.type);
    case 'function':
      return [...type.parameters, type.result];
    default:
      return [];
  }
}

/** Returns the type with other inner types. */
export function withInnerTypes(type: SqlType, inner: readonly SqlType[]): SqlType {
  const [first = UNKNOWN, second = UNKNOWN] = inner;
  switch (type.kind) {
    case 'array':
      return arrayOf(first);
    case 'timeseries':
      return timeseriesOf(first);
    case 'map':
      return { kind: 'map', key: first, value: second };
    case 'row':
      return rowOf(type.fields.map((field, at) => ({ ...field, type: inner[at] ?? UNKNOWN })));
    case 'function':
      return { kind: 'function', parameters: inner.slice(0, -1), result: inner.at(-1) ?? UNKNOWN };
    default:
      return type;
  }
}

/** The type of the elements of an array. */
export function elementOf(type: SqlType | undefined): SqlType {
  return type?.kind === 'array' ? type.element : UNKNOWN;
}

export function timeseriesOf(value: SqlType): SqlType {
  return { kind: 'timeseries', value };
}

export function rowOf(fields: readonly RowField[]): SqlType {
  return { kind: 'row', fields };
}

const SCALARS: Readonly<
  Record<ScalarKind, { readonly display: string; readonly physical: string }>
> = {
  boolean: { display: 'boolean', physical: 'BOOLEAN' },
  integer: { display: 'integer', physical: 'INTEGER' },
  bigint: { display: 'bigint', physical: 'BIGINT' },
  double: { display: 'double', physical: 'DOUBLE' },
  date: { display: 'date', physical: 'INTEGER' },
  time: { display: 'time', physical: 'BIGINT' },
  timestamp: { display: 'timestamp', physical: 'BIGINT' },
  timestamptz: {
    display: 'timestamp with time zone',
    physical: 'STRUCT("instant" BIGINT, "zone" VARCHAR)',
  },
  'interval-day-second': { display: 'interval day to second', physical: 'BIGINT' },
  'interval-year-month': { display: 'interval year to month', physical: 'INTEGER' },
  unknown: { display: 'unknown', physical: 'INTEGER' },
  varbinary: { display: 'varbinary', physical: 'BLOB' },
  json: { display: 'json', physical: 'VARCHAR' },
};

/** The type as error messages and `typeof` spell it. */
export function displayType(type: SqlType): string {
  switch (type.kind) {
    case 'varchar':
      return type.length === undefined ? 'varchar' : `varchar(${type.length})`;
    case 'array':
      return `array(${displayType(type.element)})`;
    case 'timeseries':
      return `timeseries(${displayType(type.value)})`;
    case 'map':
      return `map(${displayType(type.key)}, ${displayType(type.value)})`;
    case 'row':
      return `row(${type.fields.map(displayField).join(', ')})`;
    case 'function':
      return `function(${[...type.parameters, type.result].map(displayType).join(',')})`;
    default:
      return SCALARS[type.kind].display;
  }
}

function displayField(field: RowField): string {
  const type = displayType(field.type);
  if (field.name === undefined) return type;
  return /^[a-z_][a-z0-9_]*$/i.test(field.name)
    ? `${field.name} ${type}`
    : `${quotedName(field.name)} ${type}`;
}

/** The DuckDB type that carries values of this type. */
export function physicalType(type: SqlType): string {
  switch (type.kind) {
    case 'varchar':
      return 'VARCHAR';
    case 'array':
      return `${physicalType(type.element)}[]`;
    case 'timeseries':
      return `STRUCT("time" BIGINT, "value" ${physicalType(type.value)})[]`;
    case 'map':
      return `MAP(${physicalType(type.key)}, ${physicalType(type.value)})`;
    case 'row': {
      const names = physicalFieldNames(type.fields);
      const fields = type.fields.map(
        (field, at) => `${quotedName(names[at] ?? '')} ${physicalType(field.type)}`,
      );
      return `STRUCT(${fields.join(', ')})`;
    }
    case 'function':
      return 'LAMBDA';
    default:
      return SCALARS[type.kind].physical;
  }
}

/**
 * DuckDB's names for the fields of a row. DuckDB ignores the case of names, so a name that occurs
 * again (`row(a integer, A integer)`) is replaced by one made of its position, like a missing name.
 * So is a name with a NUL, which DuckDB cannot parse.
 */
export function physicalFieldNames(fields: readonly RowField[]): readonly string[] {
  const taken = new Set<string>();
  return fields.map((field, at) => {
    const preferred = field.name?.includes('\u0000') ? undefined : field.name;
    const free = preferred !== undefined && preferred !== '' && !taken.has(preferred.toLowerCase());
    let name = free ? preferred : `f${at}`;
    while (taken.has(name.toLowerCase())) name = `_${name}`;
    taken.add(name.toLowerCase());
    return name;
  });
}

/**
 * Whether the types are the same. The names of row fields and the declared length of a varchar do
 * not matter.
 */
export function sameType(a: SqlType, b: SqlType): boolean {
  if (a.kind !== b.kind) return false;
  const [inner, others] = [innerTypes(a), innerTypes(b)];
  return (
    inner.length === others.length &&
    inner.every((type, at) => sameType(type, others[at] ?? UNKNOWN))
  );
}

/** For each trait, the types that do not have it. */
const LACKING = {
  /** Values can be compared by `=`. */
  comparable: ['timeseries', 'function'],
  /** Values can be sorted, and compared by `<`. */
  orderable: ['map', 'json', 'timeseries', 'function'],
  /** Values can be cast to varchar. */
  printable: ['array', 'row', 'map', 'timeseries', 'function', 'varbinary'],
  /** The result of a query may have a column of the type. */
  returnable: ['map', 'json', 'varbinary', 'function'],
  /** Functions in TypeScript can read the values. */
  columnar: ['map', 'varbinary'],
} as const satisfies Readonly<Record<string, readonly SqlType['kind'][]>>;

export type TypeTrait = keyof typeof LACKING;

/** Whether the type and all types inside it have the trait. */
export function hasTrait(type: SqlType, trait: TypeTrait): boolean {
  const lacking: readonly string[] = LACKING[trait];
  return !lacking.includes(type.kind) && innerTypes(type).every((inner) => hasTrait(inner, trait));
}

/** Whether `=` has to handle NaN for this type, because DuckDB treats NaN as equal to itself. */
export function containsDouble(type: SqlType): boolean {
  return type.kind === 'double' || innerTypes(type).some(containsDouble);
}

export function containsZone(type: SqlType): boolean {
  return type.kind === 'timestamptz' || innerTypes(type).some(containsZone);
}

/** Replaces `timestamp with time zone` by `timestamp`, at any depth. */
export function withoutZones(type: SqlType): SqlType {
  if (type.kind === 'timestamptz') return { ...type, kind: 'timestamp' };
  return withInnerTypes(type, innerTypes(type).map(withoutZones));
}

/** The scalar types, by their names in casts and signatures. */
export const NAMED: Readonly<Record<string, SqlType>> = {
  boolean: BOOLEAN,
  integer: INTEGER,
  // Trino's narrower types become the next wider ones here. No stored column has them, and their
  // values fit.
  tinyint: INTEGER,
  smallint: INTEGER,
  bigint: BIGINT,
  double: DOUBLE,
  real: DOUBLE,
  varchar: VARCHAR,
  date: DATE,
  time: TIME,
  timestamp: TIMESTAMP,
  'timestamp with time zone': TIMESTAMPTZ,
  'interval day to second': INTERVAL_DAY_SECOND,
  'interval year to month': INTERVAL_YEAR_MONTH,
  varbinary: VARBINARY,
  json: JSON_TYPE,
  unknown: UNKNOWN,
};

const NANOSECOND_DIGITS = 9;
const PRECISION_MAX = 12;

/** Turns the type names of casts and typed literals into types. */
export function typeNamed(syntax: TypeSyntax): SqlType {
  if (syntax.kind === 'named-type') return namedType(syntax);
  return rowOf(
    syntax.fields.map((field) => ({
      ...(field.name === undefined ? {} : { name: field.name.name }),
      type: typeNamed(field.type),
    })),
  );
}

function namedType({ name, arguments: args, at }: NamedType): SqlType {
  const [first, second] = args;
  const isNested = name === 'array' || name === 'map';
  const types = isNested ? args.filter((arg) => typeof arg !== 'number').map(typeNamed) : [];
  const [key, value] = types;
  if (name === 'array' && key && types.length === 1) return arrayOf(key);
  if (name === 'map' && key && value && types.length === 2) return { kind: 'map', key, value };
  if (name === 'varchar' && typeof first === 'number' && second === undefined) {
    return { kind: 'varchar', length: first };
  }
  const type = NAMED[name];
  const isClock = type === TIMESTAMP || type === TIMESTAMPTZ || type === TIME;
  if (isClock && typeof first === 'number' && second === undefined) return precise(type, first, at);
  if (type === undefined || first !== undefined) throw analysisError(at, `Unknown type: ${name}`);
  return type;
}

/**
 * Trino has up to twelve digits of a second. Here a larger precision than nine gives nine digits.
 */
function precise(type: SqlType, digits: number, at: Position): SqlType {
  if (digits > PRECISION_MAX) {
    const name = displayType(type).toUpperCase();
    throw analysisError(at, `${name} precision must be in range [0, ${PRECISION_MAX}]: ${digits}`);
  }
  return digits < NANOSECOND_DIGITS ? ({ ...type, precision: digits } as SqlType) : type;
}
