/** Parses statements that change a table's catalog entry, in Trino's syntax. */
import type { Identifier, QualifiedName, TableStatement } from './ast.ts';
import type { Cursor } from './cursor.ts';
import { parseString } from './literals.ts';
import { parseIdentifier, parseQualifiedName } from './names.ts';

/** COMMENT ON {TABLE table | COLUMN table.column} IS {'…' | NULL} */
export function parseCommentOn(cursor: Cursor): TableStatement {
  const { at } = cursor.next();
  cursor.expectWord('ON');
  const isColumn = cursor.takeWord('COLUMN');
  if (!isColumn && !cursor.takeWord('TABLE')) throw cursor.error('TABLE or COLUMN');
  const { table, column } = isColumn
    ? parseColumnOfTable(cursor)
    : { table: parseQualifiedName(cursor), column: undefined };
  cursor.expectWord('IS');
  const comment = cursor.takeWord('NULL') ? undefined : parseString(cursor);
  return { kind: 'comment-on', table, column, comment, at };
}

/** ALTER TABLE table {RENAME TO name | RENAME COLUMN column TO name | DROP {COLUMN | MEASURE} name} */
export function parseAlterTable(cursor: Cursor): TableStatement {
  const { at } = cursor.next();
  cursor.expectWord('TABLE');
  const table = parseQualifiedName(cursor);
  if (cursor.takeWord('DROP')) {
    if (cursor.takeWord('MEASURE')) {
      return { kind: 'drop-measure', table, measure: parseIdentifier(cursor), at };
    }
    if (!cursor.takeWord('COLUMN')) throw cursor.error('COLUMN or MEASURE');
    return { kind: 'drop-column', table, column: parseIdentifier(cursor), at };
  }
  if (!cursor.takeWord('RENAME')) throw cursor.error('ADD, ALTER, DROP, RENAME or SET');
  if (cursor.takeWord('TO')) {
    return { kind: 'rename-table', table, to: parseQualifiedName(cursor), at };
  }
  if (!cursor.takeWord('COLUMN')) throw cursor.error('TO or COLUMN');
  const column = parseIdentifier(cursor);
  cursor.expectWord('TO');
  return { kind: 'rename-column', table, column, to: parseIdentifier(cursor), at };
}

/** UNDELETE TABLE table */
export function parseUndeleteTable(cursor: Cursor): TableStatement {
  const { at } = cursor.next();
  cursor.expectWord('TABLE');
  return { kind: 'undelete-table', table: parseQualifiedName(cursor), at };
}

function parseColumnOfTable(cursor: Cursor): {
  readonly table: QualifiedName;
  readonly column: Identifier;
} {
  const { parts, at, kind } = parseQualifiedName(cursor);
  const [column, ...table] = parts.toReversed();
  if (column === undefined || table.length === 0) throw cursor.error("'.' and a column");
  return { table: { kind, parts: table.toReversed(), at }, column };
}
