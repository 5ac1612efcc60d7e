/**
 * Name resolution: the names that are visible in an expression, and what they refer to.
 *
 * A scope lists the columns of one FROM. Its parent is the scope of the enclosing query (for
 * correlated sub-queries) or of the relations to the left (for UNNEST and LATERAL). A name is
 * looked up level by level. Within a level an exact match takes precedence over a case-insensitive
 * one, and two equally good matches are ambiguous.
 *
 * Lambda parameters shadow columns. They have their own scopes (LambdaScope).
 */
import { analysisError, type Location } from './errors.ts';
import type { TableRef } from './schema-lookup.ts';
import type { ArgumentId, Column } from './typed.ts';
import type { SqlType } from './types.ts';

/** The table and column that a column comes from, for ColumnInfo and PrepareQuery. */
export interface ColumnOrigin {
  readonly table: TableRef;
  readonly name: string;
}

export interface Field {
  /** Absent if the column is an expression without a name. */
  readonly name?: string;
  /** The name's possible qualifier: an alias, or a database and a table. */
  readonly qualifier: readonly string[];
  readonly column: Column;
  readonly origin?: ColumnOrigin;
  /** Whether AS or a column alias list gave the column its name. */
  readonly aliased?: boolean;
  /** Another name for it, which counts only if no field of its scope has that name. */
  readonly synonym?: string;
  /** One field of a table carries the columns that only their exact names refer to. */
  readonly hidden?: ReadonlyMap<string, Column>;
  /**
   * For a table's time, or a value that follows from it: the column that orders the rows in which
   * it is equal.
   */
  readonly arrival?: Column;
}

export interface Scope {
  readonly fields: readonly Field[];
  readonly parent?: Scope;
}

export interface LambdaScope {
  readonly parameters: readonly {
    readonly name: string;
    readonly argument: ArgumentId;
    readonly type: SqlType;
  }[];
  readonly parent?: LambdaScope;
}

export function sameName(a: string, b: string): boolean {
  return a === b || a.toLowerCase() === b.toLowerCase();
}

/**
 * Whether a qualifier is the end of the field's qualifier: `t.x` and `db.t.x` both name the column
 * x of `db.t`.
 */
export function qualifierFits(field: Field, qualifier: readonly string[]): boolean {
  const skipped = field.qualifier.length - qualifier.length;
  return (
    skipped >= 0 &&
    qualifier.every((part, at) => sameName(part, field.qualifier[skipped + at] ?? ''))
  );
}

/** The field with this name, which may have a qualifier, or undefined if there is none. */
export function resolveField(
  scope: Scope | undefined,
  parts: readonly string[],
  at: Location,
): Field | undefined {
  const name = parts.at(-1) ?? '';
  const qualifier = parts.slice(0, -1);
  for (let level = scope; level !== undefined; level = level.parent) {
    const fields = fieldsNamed(level.fields, name).filter((field) =>
      qualifierFits(field, qualifier),
    );
    const exact = fields.filter((field) => field.name === name);
    const isSynonym = (field: Field) =>
      field.synonym !== undefined &&
      sameName(field.synonym, name) &&
      qualifierFits(field, qualifier);
    const found =
      exact.length > 0 ? exact : fields.length > 0 ? fields : level.fields.filter(isSynonym);
    if (distinctColumns(found) > 1)
      throw analysisError(at, `Column '${parts.join('.')}' is ambiguous`);
    if (found[0]) return found[0];
    const carriers = level.fields.filter((each) => each.hidden && qualifierFits(each, qualifier));
    const column = carriers[0]?.hidden?.get(name);
    if (column === undefined) continue;
    if (carriers.length > 1) throw analysisError(at, `Column '${parts.join('.')}' is ambiguous`);
    return { name, qualifier, column };
  }
  return undefined;
}

/** Lists with at least this many fields are indexed, so that lookups do not take quadratic time. */
const INDEXED_FIELDS_MIN = 64;
const fieldIndexes = new WeakMap<readonly Field[], ReadonlyMap<string, readonly Field[]>>();

/** Returns the fields that have this name in any case. */
function fieldsNamed(fields: readonly Field[], name: string): readonly Field[] {
  if (fields.length < INDEXED_FIELDS_MIN) {
    return fields.filter((field) => field.name !== undefined && sameName(field.name, name));
  }
  const index = fieldIndexes.get(fields) ?? indexByName(fields);
  fieldIndexes.set(fields, index);
  return index.get(name.toLowerCase()) ?? [];
}

function indexByName(fields: readonly Field[]): ReadonlyMap<string, readonly Field[]> {
  const index = new Map<string, Field[]>();
  for (const field of fields) {
    const key = field.name?.toLowerCase();
    if (key === undefined) continue;
    const sameKey = index.get(key) ?? [];
    sameKey.push(field);
    index.set(key, sameKey);
  }
  return index;
}

/**
 * The number of different columns among the fields. `SELECT time, time` in a sub-query gives one
 * column two times, which is not ambiguous.
 */
function distinctColumns(fields: readonly Field[]): number {
  return new Set(fields.map((field) => field.column.id)).size;
}

export function resolveLambdaParameter(
  scope: LambdaScope | undefined,
  name: string,
): { readonly argument: ArgumentId; readonly type: SqlType } | undefined {
  for (let level = scope; level !== undefined; level = level.parent) {
    const found = level.parameters.find((parameter) => sameName(parameter.name, name));
    if (found) return found;
  }
  return undefined;
}
