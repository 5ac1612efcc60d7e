/**
 * Parses CREATE, DROP and INSERT, and the forms of ALTER TABLE that go with them, in Trino's
 * syntax.
 *
 *   CREATE {SCHEMA | DATABASE} [IF NOT EXISTS] name
 *   DROP {SCHEMA | DATABASE} [IF EXISTS] name [RESTRICT]
 *   SHOW CREATE {SCHEMA | DATABASE} name
 *   CREATE TABLE [IF NOT EXISTS] table (column, …) [COMMENT '…'] [WITH (property, …)]
 *   CREATE TABLE [IF NOT EXISTS] table [(name, …)] [COMMENT '…'] [WITH (property, …)]
 *     AS query [WITH [NO] DATA] [RETURNING mutation_id]
 *   DROP TABLE [IF EXISTS] table
 *   ALTER TABLE table {SET PROPERTIES property, … | ADD [COLUMN] [IF NOT EXISTS] column}
 *   ALTER TABLE table ALTER [COLUMN] name [SET DATA] TYPE type [USING expression]
 *   INSERT INTO table [(name, …)] query [RETURNING mutation_id]
 *
 *   column   : name type [NOT NULL] [COMMENT '…'] [WITH (property, …)]
 *   property : name = {expression | DEFAULT}
 */
import type { Identifier, StringLiteral } from './ast.ts';
import type {
  ColumnDefinition,
  DatabaseStatement,
  Definition,
  Insert,
  Property,
  SetDataType,
} from './ast-definitions.ts';
import type { Cursor } from './cursor.ts';
import { parseString } from './literals.ts';
import { parseIdentifier, parseQualifiedName } from './names.ts';
import { parseType } from './types.ts';
import { unsupported } from './unsupported.ts';

const ALTERATIONS: ReadonlySet<string> = new Set(['ADD', 'ALTER', 'SET']);
const DATABASE: ReadonlySet<string> = new Set(['SCHEMA', 'DATABASE']);

/** Returns undefined, and reads nothing, if another kind of statement begins here. */
export function parseDefinition(cursor: Cursor): Definition | Insert | SetDataType | undefined {
  const isTable = cursor.isWord('TABLE', 1);
  const isDatabase = cursor.isAnyWord(DATABASE, 1);
  switch (cursor.peek().word) {
    case 'CREATE':
      if (isDatabase) return parseDatabaseStatement(cursor, 'create-database');
      return isTable ? parseCreateTable(cursor) : undefined;
    case 'DROP':
      if (isDatabase) return parseDatabaseStatement(cursor, 'drop-database');
      return isTable ? parseDropTable(cursor) : undefined;
    case 'SHOW':
      if (!cursor.isWord('CREATE', 1) || !cursor.isAnyWord(DATABASE, 2)) return undefined;
      return parseDatabaseStatement(cursor, 'show-create-database');
    case 'ALTER':
      return isTable ? parseAlterTable(cursor) : undefined;
    case 'INSERT':
      return cursor.isWord('INTO', 1) ? parseInsert(cursor) : undefined;
    default:
      return undefined;
  }
}

function parseDatabaseStatement(cursor: Cursor, kind: DatabaseStatement['kind']): Definition {
  const { at } = cursor.next();
  cursor.takeWord('CREATE');
  cursor.next();
  const isDrop = kind === 'drop-database';
  const isConditional = isDrop
    ? takeIfExists(cursor)
    : kind === 'create-database' && takeIfNotExists(cursor);
  const database = parseQualifiedName(cursor);
  if (isDrop && cursor.isWord('CASCADE')) {
    throw unsupported(cursor.at, 'CASCADE', 'Drop the tables of the database first.');
  }
  if (isDrop) cursor.takeWord('RESTRICT');
  return { kind, database, isConditional, at };
}

function parseCreateTable(cursor: Cursor): Definition {
  const { at } = cursor.next();
  cursor.next();
  const isConditional = takeIfNotExists(cursor);
  const table = parseQualifiedName(cursor);
  const names = parseNames(cursor);
  const columns = !names && cursor.isSymbol('(') ? cursor.enclosedList(parseColumn) : undefined;
  const comment = parseComment(cursor);
  const common = { table, isConditional, comment, properties: parseProperties(cursor), at };
  if (columns !== undefined) return { kind: 'create-table', columns, ...common };
  if (!cursor.takeWord('AS')) throw cursor.error("'(' and columns with types, or AS");
  const query = cursor.query();
  let hasData = true;
  if (cursor.takeWord('WITH')) {
    hasData = !cursor.takeWord('NO');
    cursor.expectWord('DATA');
  }
  const returnsId = hasData && parseReturning(cursor);
  return { kind: 'create-table-as', columns: names, query, hasData, returnsId, ...common };
}

function parseDropTable(cursor: Cursor): Definition {
  const { at } = cursor.next();
  cursor.next();
  const isConditional = takeIfExists(cursor);
  return { kind: 'drop-table', table: parseQualifiedName(cursor), isConditional, at };
}

/** The other forms are in table-statements.ts. */
function parseAlterTable(cursor: Cursor): Definition | SetDataType | undefined {
  let afterName = 3;
  while (cursor.isSymbol('.', afterName)) afterName += 2;
  if (!cursor.isAnyWord(ALTERATIONS, afterName)) return undefined;
  const { at } = cursor.next();
  cursor.next();
  const table = parseQualifiedName(cursor);
  if (cursor.takeWord('ALTER')) {
    cursor.takeWord('COLUMN');
    const column = parseIdentifier(cursor);
    if (cursor.takeWord('SET')) cursor.expectWord('DATA');
    cursor.expectWord('TYPE');
    const type = parseType(cursor);
    const using = cursor.takeWord('USING') ? cursor.expression() : undefined;
    return { kind: 'set-data-type', table, column, type, using, at };
  }
  if (cursor.next().word === 'SET') {
    cursor.expectWord('PROPERTIES');
    return { kind: 'set-properties', table, properties: cursor.list(parseProperty), at };
  }
  cursor.takeWord('COLUMN');
  const isConditional = takeIfNotExists(cursor);
  return { kind: 'add-column', table, column: parseColumn(cursor), isConditional, at };
}

function parseInsert(cursor: Cursor): Insert {
  const { at } = cursor.next();
  cursor.next();
  const table = parseQualifiedName(cursor);
  const columns = parseNames(cursor);
  const query = cursor.query();
  return { kind: 'insert', table, columns, query, returnsId: parseReturning(cursor), at };
}

/** [(name, …)]. A parenthesis may also open a query or column definitions. */
function parseNames(cursor: Cursor): readonly Identifier[] | undefined {
  const isList = cursor.isSymbol(',', 2) || cursor.isSymbol(')', 2);
  return cursor.isSymbol('(') && isList ? cursor.enclosedList(parseIdentifier) : undefined;
}

function parseColumn(cursor: Cursor): ColumnDefinition {
  const { at } = cursor;
  rejectConstraint(cursor);
  const name = parseIdentifier(cursor);
  const type = parseType(cursor);
  const isNotNull = cursor.takeWord('NOT');
  if (isNotNull) cursor.expectWord('NULL');
  rejectConstraint(cursor);
  const comment = parseComment(cursor);
  const properties = parseProperties(cursor);
  return { kind: 'column-definition', name, type, isNotNull, comment, properties, at };
}

function rejectConstraint(cursor: Cursor): void {
  if (!cursor.isWord('PRIMARY') || !cursor.isWord('KEY', 1)) return;
  const advice = 'The key of a row is always its dimensions, measure_name and time.';
  throw unsupported(cursor.at, 'PRIMARY KEY', advice);
}

export function parseComment(cursor: Cursor): StringLiteral | undefined {
  return cursor.takeWord('COMMENT') ? parseString(cursor) : undefined;
}

/** [WITH (name = value, …)] */
export function parseProperties(cursor: Cursor): readonly Property[] {
  return cursor.takeWord('WITH') ? cursor.enclosedList(parseProperty) : [];
}

export function parseProperty(cursor: Cursor): Property {
  const { at } = cursor;
  const name = parseIdentifier(cursor);
  cursor.expectSymbol('=');
  const value = cursor.takeWord('DEFAULT') ? undefined : cursor.expression();
  return { kind: 'property', name, value, at };
}

/** [RETURNING mutation_id], with which every statement that changes rows may end. */
export function parseReturning(cursor: Cursor): boolean {
  if (!cursor.takeWord('RETURNING')) return false;
  if (!cursor.takeWord('MUTATION_ID')) throw cursor.error('mutation_id');
  return true;
}

export function takeIfExists(cursor: Cursor): boolean {
  if (!cursor.isWord('IF') || !cursor.isWord('EXISTS', 1)) return false;
  cursor.next();
  cursor.next();
  return true;
}

export function takeIfNotExists(cursor: Cursor): boolean {
  if (!cursor.isWord('IF') || !cursor.isWord('NOT', 1)) return false;
  cursor.next();
  cursor.next();
  cursor.expectWord('EXISTS');
  return true;
}
