/**
 * Decides what the declared columns of a table become:
 *
 *   time, measure_name          the two columns that every table has
 *   measure_value::double …     the values of single-measure records
 *   other varchar columns       dimensions, unless a property or the column order says otherwise
 *   all other columns           measures of multi-measure records
 */
import type { StoredType } from '../../base/types.ts';
import type { ColumnDefinition, Position, TypeSyntax } from '../parse/api.ts';
import { analysisError } from './errors.ts';
import type { ColumnKind } from './schema-lookup.ts';
import { sameName } from './scope.ts';
import { flagOf } from './table-properties.ts';
import { DOUBLE, displayType, type SqlType, typeNamed, VARCHAR } from './types.ts';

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
  if (isNotNull && !sameName(name.name, 'time') && !sameName(name.name, 'measure_name')) {
    throw analysisError(at, 'NOT NULL is not supported, except for time and measure_name');
  }
  const other = properties.find(
    (each, index) => index > 0 || !sameName(each.name.name, 'dimension'),
  );
  if (other) throw analysisError(other.at, "A column has only one property, 'dimension'");
  const isDimension = properties[0] && flagOf(properties[0]);
  return { name: name.name, type: declaredType(type), at, comment: comment?.value, isDimension };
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

/** `dimensions` is the table property. Throws ValidationException. */
export function tableColumns(
  declared: readonly DeclaredColumn[],
  dimensions: readonly string[] | undefined,
  at: Position,
): readonly TableColumn[] {
  const names = new Set<string>();
  const listed = dimensions && new Set(dimensions);
  const measuresAt = firstMeasureAt(declared);
  const columns = declared.map((each, position) => {
    const byPosition = position >= measuresAt ? false : undefined;
    const column = tableColumn({
      ...each,
      isDimension: each.isDimension ?? listed?.has(each.name) ?? byPosition,
    });
    if (names.has(column.name)) {
      throw analysisError(each.at, `Column name '${each.name}' specified more than once`);
    }
    names.add(column.name);
    return column;
  });
  if (!names.has('time')) {
    const text = 'A table needs a column named time, of type timestamp';
    const candidate = columns.find(({ type }) => type === 'timestamp');
    throw analysisError(at, candidate ? `${text}: rename '${candidate.name}' to time` : text);
  }
  const missing = dimensions?.find((name) => !names.has(name));
  if (missing !== undefined) throw analysisError(at, `The dimension '${missing}' is not a column`);
  return columns;
}

/**
 * DESCRIBE, SHOW CREATE TABLE and `SELECT *` list the dimensions, `measure_name`, `time` and then
 * the measures. Columns in that order keep those roles, so that a copy equals its original.
 */
function firstMeasureAt(declared: readonly DeclaredColumn[]): number {
  const at = declared.findIndex(({ name }) => sameName(name, 'measure_name'));
  const isInOrder =
    at > 0 &&
    sameName(declared[at + 1]?.name ?? '', 'time') &&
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
  if (builtIn !== undefined) {
    if (builtIn.type !== type) throw analysisError(at, `${has}, but must be ${builtIn.type}`);
    if (isDimension) throw analysisError(at, `Column '${name}' cannot be a dimension`);
    return { ...builtIn, comment };
  }
  if (isDimension && type !== 'varchar') {
    throw analysisError(at, `${has}, but a dimension must be varchar`);
  }
  return { name, type, comment, kind: (isDimension ?? type === 'varchar') ? 'dimension' : 'multi' };
}
