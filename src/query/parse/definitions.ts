/**
 * Parses CREATE, DROP and INSERT, and the forms of ALTER TABLE that go with them, in Trino's
 * syntax.
 *
 *   CREATE {SCHEMA | DATABASE} [IF NOT EXISTS] name [WITH (property, …)]
 *   ALTER {SCHEMA | DATABASE} name SET PROPERTIES property, …
 *   DROP {SCHEMA | DATABASE} [IF EXISTS] name [RESTRICT]
 *   SHOW CREATE {SCHEMA | DATABASE} name
 *   CREATE TABLE [IF NOT EXISTS] table (column, … [, PRIMARY KEY (name, …)]) [COMMENT '…']
 *     [WITH (property, …)]
 *   CREATE TABLE [IF NOT EXISTS] table [(name, …)] [COMMENT '…'] [WITH (property, …)]
 *     AS query [WITH [NO] DATA] [RETURNING mutation_id]
 *   DROP TABLE [IF EXISTS] table
 *   ALTER TABLE table {SET PROPERTIES property, … | ADD [COLUMN] [IF NOT EXISTS] column}
 *   ALTER TABLE table ALTER [COLUMN] name [SET DATA] TYPE type [USING expression]
 *   INSERT INTO table [(name, …)] query [conflict] [RETURNING mutation_id]
 *
 *   conflict : ON CONFLICT [(name, …)] DO {NOTHING | UPDATE [SET name = expression, …] [WHERE …]}
 *   column   : name type [NOT NULL] [PRIMARY KEY] [COMMENT '…'] [WITH (property, …)]
 *   property : name = {expression | DEFAULT}
 */
import type { Assignment, Identifier, StringLiteral } from './ast.ts';
import type {
  ColumnDefinition,
  CreateTable,
  DatabaseStatement,
  Definition,
  Insert,
  OnConflict,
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
      if (isDatabase) return parseDatabaseStatement(cursor, 'alter-database');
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
  const { word } = cursor.next();
  const isDrop = kind === 'drop-database';
  const isConditional = isDrop
    ? takeIfExists(cursor)
    : kind === 'create-database' && takeIfNotExists(cursor);
  const database = parseQualifiedName(cursor);
  if (isDrop && cursor.isWord('CASCADE')) {
    throw unsupported(cursor.at, 'CASCADE', 'Drop the tables of the database first.');
  }
  if (isDrop) cursor.takeWord('RESTRICT');
  const statement = { kind, database, isConditional, at };
  if (kind === 'create-database' && cursor.isWord('WITH'))
    return { ...statement, properties: parseProperties(cursor) };
  if (kind !== 'alter-database') return statement;
  if (!cursor.takeWord('SET')) {
    const advice = 'Create another database, and move each table with ALTER TABLE … RENAME TO.';
    throw unsupported(at, `ALTER ${word}`, advice);
  }
  cursor.expectWord('PROPERTIES');
  return { ...statement, properties: cursor.list(parseProperty) };
}

function parseCreateTable(cursor: Cursor): Definition {
  const { at } = cursor.next();
  cursor.next();
  const isConditional = takeIfNotExists(cursor);
  const table = parseQualifiedName(cursor);
  const names = parseNames(cursor);
  const elements = !names && cursor.isSymbol('(') ? parseElements(cursor) : undefined;
  const comment = parseComment(cursor);
  const common = { table, isConditional, comment, properties: parseProperties(cursor), at };
  if (elements !== undefined) return { kind: 'create-table', ...elements, ...common };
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
  const conflict = cursor.isWord('ON') && { onConflict: parseOnConflict(cursor) };
  const returnsId = parseReturning(cursor);
  return { kind: 'insert', table, columns, query, ...conflict, returnsId, at };
}

function parseOnConflict(cursor: Cursor): OnConflict {
  const { at } = cursor.next();
  cursor.expectWord('CONFLICT');
  const common = { kind: 'on-conflict', key: parseNames(cursor), at } as const;
  cursor.expectWord('DO');
  if (cursor.takeWord('NOTHING')) return { ...common, assignments: undefined, where: undefined };
  if (!cursor.takeWord('UPDATE')) throw cursor.error('NOTHING or UPDATE');
  const assignments = cursor.takeWord('SET') ? cursor.list(parseAssignment) : [];
  const where = cursor.takeWord('WHERE') ? cursor.expression() : undefined;
  return { ...common, assignments, where };
}

export function parseAssignment(cursor: Cursor): Assignment {
  const { at } = cursor;
  const column = parseIdentifier(cursor);
  cursor.expectSymbol('=');
  return { kind: 'assignment', column, value: cursor.expression(), at };
}

/** [(name, …)]. A parenthesis may also open a query or column definitions. */
function parseNames(cursor: Cursor): readonly Identifier[] | undefined {
  const isList = cursor.isSymbol(',', 2) || cursor.isSymbol(')', 2);
  return cursor.isSymbol('(') && isList ? cursor.enclosedList(parseIdentifier) : undefined;
}

function parseElements(cursor: Cursor): Pick<CreateTable, 'columns' | 'primaryKey'> {
  const keys: (readonly Identifier[])[] = [];
  const elements = cursor.enclosedList(() => {
    if (cursor.takeWord('CONSTRAINT')) parseIdentifier(cursor);
    if (!takePrimaryKey(cursor)) return [parseColumn(cursor, keys)];
    keys.push(cursor.enclosedList(parseIdentifier));
    return [];
  });
  const [primaryKey, second] = keys;
  if (second !== undefined)
    throw unsupported(second[0]!.at, 'A second primary key', 'Write PRIMARY KEY (a, b).');
  return { columns: elements.flat(), ...(primaryKey && { primaryKey }) };
}

/** If the column is declared as the primary key, that is added to `keys`. */
function parseColumn(cursor: Cursor, keys?: (readonly Identifier[])[]): ColumnDefinition {
  const { at } = cursor;
  const name = parseIdentifier(cursor);
  const type = parseType(cursor);
  if (keys && takePrimaryKey(cursor)) keys.push([name]);
  const isNotNull = cursor.takeWord('NOT');
  if (isNotNull) cursor.expectWord('NULL');
  if (keys && takePrimaryKey(cursor)) keys.push([name]);
  const comment = parseComment(cursor);
  const properties = parseProperties(cursor);
  return { kind: 'column-definition', name, type, isNotNull, comment, properties, at };
}

function takePrimaryKey(cursor: Cursor): boolean {
  return cursor.isWord('KEY', 1) && cursor.takeWord('PRIMARY') && cursor.takeWord('KEY');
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
