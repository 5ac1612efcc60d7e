/**
 * Decides what the declared columns of a table become:
 *
 *   the time column             `time`, or another timestamp; a lookup table has none
 *   measure_name                the column that every table with a time has
 *   measure_value::double …     the values of single-measure records
 *   the rest of a primary key   dimensions
 *   varchar, without such a key dimensions, unless a property or the column order says otherwise
 *   all other columns           measures of multi-measure records
 */
import type { StoredType } from '../../../base/types.ts';
import type { ColumnDefinition, Position, TypeSyntax } from '../../parse/api.ts';
import { analysisError } from '../errors.ts';
import type { ColumnKind } from '../schema-lookup.ts';
import { sameName } from '../scope.ts';
import { DOUBLE, displayType, type SqlType, typeNamed, VARCHAR } from '../types.ts';
import { flagOf, type TableProperties } from './table-properties.ts';

export interface TableColumn {
  readonly name: string;
  readonly kind: ColumnKind;
  readonly type: StoredType;
  readonly comment?: string | undefined;
}

export interface DeclaredColumn {
  readonly name: string;
  readonly type: SqlType;
  readonly at: Position;
  readonly comment?: string | undefined;
  readonly isDimension?: boolean | undefined;
  readonly isNotNull?: boolean;
}

const STORED: Readonly<Partial<Record<SqlType['kind'], StoredType>>> = {
  boolean: 'boolean',
  integer: 'bigint',
  bigint: 'bigint',
  double: 'double',
  varchar: 'varchar',
  date: 'timestamp',
  timestamp: 'timestamp',
  timestamptz: 'timestamp',
};

/** Type names of other databases, which only column definitions accept. */
const SYNONYMS: ReadonlyMap<string, SqlType> = new Map([
  ['text', VARCHAR],
  ['char', VARCHAR],
  ['float', DOUBLE],
  ['decimal', DOUBLE],
  ['numeric', DOUBLE],
]);

/** The columns that exist in a table, or can be written, without being declared. */
export const BUILT_IN_COLUMNS: readonly TableColumn[] = [
  { name: 'time', kind: 'time', type: 'timestamp' },
  { name: 'measure_name', kind: 'measure_name', type: 'varchar' },
  ...(['double', 'bigint', 'varchar', 'boolean'] as const).map(
    (type): TableColumn => ({ name: `measure_value::${type}`, kind: 'measure_value', type }),
  ),
];

export function declaredColumn(definition: ColumnDefinition): DeclaredColumn {
  const { name, type, isNotNull, comment, properties, at } = definition;
  const other = properties.find(
    (each, index) => index > 0 || !sameName(each.name.name, 'dimension'),
  );
  if (other) throw analysisError(other.at, "A column has only one property, 'dimension'");
  const isDimension = properties[0] && flagOf(properties[0]);
  const column = { name: name.name, type: declaredType(type), comment: comment?.value };
  return { ...column, isDimension, isNotNull, at };
}

/** Throws ValidationException unless a measure can have the type. */
export function storedTypeOf(syntax: TypeSyntax): StoredType {
  const type = declaredType(syntax);
  const stored = STORED[type.kind];
  if (stored !== undefined) return stored;
  throw analysisError(syntax.at, `A measure cannot have the type ${displayType(type)}`);
}

function declaredType(syntax: TypeSyntax): SqlType {
  return (syntax.kind === 'named-type' && SYNONYMS.get(syntax.name)) || typeNamed(syntax);
}

/** Throws ValidationException. */
export function tableColumns(
  declared: readonly DeclaredColumn[],
  properties: TableProperties,
  at: Position,
): readonly TableColumn[] {
  const { dimensions, primaryKey } = properties;
  if (dimensions && primaryKey) throw analysisError(at, 'Set either dimensions or a primary key');
  const named = (what: string, name: string): DeclaredColumn => {
    const column =
      declared.find((each) => each.name === name) ??
      declared.find((each) => sameName(each.name, name));
    if (column === undefined) throw analysisError(at, `The ${what} '${name}' is not a column`);
    return column;
  };
  const key = primaryKey?.map((name) => named('key', name));
  const listed = dimensions?.map((name) => named('dimension', name));
  const time =
    properties.timeColumn === undefined
      ? impliedTime(declared, key, properties, at)
      : named('time_column', properties.timeColumn);
  if (time && properties.isLookup) throw analysisError(at, 'A lookup table has no time column');
  if (time && key && !key.includes(time))
    throw analysisError(at, `The primary key must include the time column '${time.name}'`);
  const measuresAt = firstMeasureAt(declared, time);
  const names = new Set<string>();
  return declared.map((each, position) => {
    const byPosition = position >= measuresAt ? false : undefined;
    const isDimension = each.isDimension ?? listed?.includes(each) ?? byPosition;
    const column =
      each === time
        ? timeColumn({ ...each, isDimension })
        : tableColumn(key ? inKey(each, key.includes(each)) : { ...each, isDimension });
    const isReserved = time ? column.kind === 'time' && each !== time : isBuiltIn(each);
    if (names.has(column.name))
      throw analysisError(each.at, `Column name '${each.name}' specified more than once`);
    if (isReserved) throw analysisError(each.at, `The name '${each.name}' is reserved here`);
    names.add(column.name);
    return column;
  });
}

function isBuiltIn({ name }: DeclaredColumn): boolean {
  return BUILT_IN_COLUMNS.some((each) => sameName(each.name, name));
}

/** Returns undefined for a lookup table. */
function impliedTime(
  declared: readonly DeclaredColumn[],
  key: readonly DeclaredColumn[] | undefined,
  { isLookup }: TableProperties,
  at: Position,
): DeclaredColumn | undefined {
  const time = declared.find(({ name }) => sameName(name, 'time'));
  if (time !== undefined || isLookup) return time;
  const candidates = (key ?? declared).filter(({ type }) => STORED[type.kind] === 'timestamp');
  const [first] = candidates;
  // Several timestamps after other columns, such as the first and the last, describe something.
  if (candidates.length === 1 || (first && (key || first === declared[0]))) return first;
  if (isLookup === undefined) return undefined;
  throw analysisError(at, 'A table with lookup = false needs a time_column of type timestamp');
}

function timeColumn(declared: DeclaredColumn): TableColumn {
  const { name, type, at } = declared;
  if (sameName(name, 'time')) return tableColumn(declared);
  if (STORED[type.kind] !== 'timestamp' || isBuiltIn(declared) || declared.isDimension)
    throw analysisError(at, `The time column '${name}' must be a timestamp, and no dimension`);
  return { name, kind: 'time', type: 'timestamp', comment: declared.comment };
}

function inKey(declared: DeclaredColumn, isKey: boolean): DeclaredColumn {
  const { name, isDimension = isKey, at } = declared;
  if (isDimension !== isKey)
    throw analysisError(at, `The primary key decides whether '${name}' is a dimension`);
  if (sameName(name, 'measure_name')) return declared;
  return { ...declared, isDimension, ...(isKey && { isNotNull: false }) };
}

/**
 * DESCRIBE, SHOW CREATE TABLE and `SELECT *` list the dimensions, `measure_name`, `time` and then
 * the measures. Columns in that order keep those roles, so that a copy equals its original.
 */
function firstMeasureAt(
  declared: readonly DeclaredColumn[],
  time: DeclaredColumn | undefined,
): number {
  if (time === undefined) return 0;
  const at = declared.findIndex(({ name }) => sameName(name, 'measure_name'));
  const isInOrder =
    at > 0 &&
    declared[at + 1] === time &&
    declared.slice(0, at).every(({ type }) => type.kind === 'varchar');
  return isInOrder ? at + 2 : declared.length;
}

export function tableColumn(declared: DeclaredColumn): TableColumn {
  const { name, comment, isDimension, at } = declared;
  const type = STORED[declared.type.kind];
  const has = `Column '${name}' has type ${displayType(declared.type)}`;
  if (type === undefined) {
    const types = 'varchar, double, bigint, boolean and timestamp';
    throw analysisError(at, `${has}, but a table can only store ${types}`);
  }
  const builtIn = BUILT_IN_COLUMNS.find((each) => sameName(each.name, name));
  if (declared.isNotNull && (builtIn === undefined || builtIn.kind === 'measure_value'))
    throw analysisError(at, 'NOT NULL is not supported, except for the time and a primary key');
  if (builtIn !== undefined) {
    if (builtIn.type !== type) throw analysisError(at, `${has}, but must be ${builtIn.type}`);
    if (isDimension) throw analysisError(at, `Column '${name}' cannot be a dimension`);
    return { ...builtIn, comment };
  }
  if (isDimension && type === 'double') {
    throw analysisError(at, `${has}, which a dimension or key cannot have`);
  }
  return { name, type, comment, kind: (isDimension ?? type === 'varchar') ? 'dimension' : 'multi' };
}
