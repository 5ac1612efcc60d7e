/** Finds column types whose length, precision or exactness a table does not keep. */
import { ParseError, parseStatement, type TypeSyntax } from '../../query/parse/api.ts';

export const TYPE_WARNING =
  'Lengths and precisions of column types are not enforced, and decimal is stored as double, ' +
  'which keeps 15 digits. Use bigint or varchar for longer exact numbers.';

const DEFINES_COLUMNS = ['CREATE TABLE', 'ADD COLUMN', 'ALTER TABLE'];
const CONSTRAINED = ['decimal', 'numeric', 'char'];

/** `updateType` is that of update-type.ts. It spares other statements from being parsed twice. */
export function hasUnenforcedType(sql: string, updateType: string | undefined): boolean {
  if (!DEFINES_COLUMNS.includes(updateType ?? '')) return false;
  try {
    return declaredTypes(sql).some(isUnenforced);
  } catch (error) {
    // The query service reports it.
    if (error instanceof ParseError) return false;
    throw error;
  }
}

function declaredTypes(sql: string): readonly TypeSyntax[] {
  const statement = parseStatement(sql);
  if (statement.kind === 'create-table') return statement.columns.map(({ type }) => type);
  if (statement.kind === 'add-column') return [statement.column.type];
  return statement.kind === 'set-data-type' ? [statement.type] : [];
}

function isUnenforced(type: TypeSyntax): boolean {
  if (type.kind !== 'named-type') return false;
  if (type.name.startsWith('timestamp') && type.arguments[0] === 9) return false;
  return type.arguments.length > 0 || CONSTRAINED.includes(type.name);
}
