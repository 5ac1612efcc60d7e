/** Parses statements. Input that starts like no known statement is rejected at its first token. */

import { quotedText } from '../../base/text/sql-quotes.ts';
import type {
  Change,
  Expression,
  Identifier,
  LikePattern,
  Position,
  Statement,
  UnloadOption,
} from './ast.ts';
import type { AnyStatement } from './ast-definitions.ts';
import type { Cursor } from './cursor.ts';
import { parseAssignment, parseDefinition, parseReturning } from './definitions.ts';
import { parseString } from './literals.ts';
import { parseMerge } from './merge.ts';
import { parseAlias, parseIdentifier, parseQualifiedName } from './names.ts';
import { isQueryWord } from './parentheses.ts';
import { parseRuleStatement } from './rule-statements.ts';
import { parseAlterTable, parseCommentOn, parseUndeleteTable } from './table-statements.ts';
import { rejectUnsupported } from './unsupported.ts';
import { parseViewStatement } from './view-statements.ts';

/** Reads the whole text: a statement, perhaps a semicolon, and nothing after it. */
export function parseWholeStatement(cursor: Cursor): AnyStatement {
  rejectUnsupported(cursor);
  const statement =
    parseViewStatement(cursor) ??
    parseRuleStatement(cursor) ??
    parseDefinition(cursor) ??
    parseExplain(cursor) ??
    parseStatement(cursor);
  cursor.takeSymbol(';');
  expectEnd(cursor);
  return statement;
}

export function parseWholeExpression(cursor: Cursor): Expression {
  const expression = cursor.expression();
  expectEnd(cursor);
  return expression;
}

function expectEnd(cursor: Cursor): void {
  if (!cursor.isEnd()) throw cursor.error('the end of the statement');
}

function parseExplain(cursor: Cursor): Statement | undefined {
  if (!cursor.isWord('EXPLAIN')) return undefined;
  const { at } = cursor.next();
  const analyze = cursor.takeWord('ANALYZE');
  return { kind: 'explain', analyze, statement: parseStatement(cursor), at };
}

function parseStatement(cursor: Cursor): Statement {
  const { word, at } = cursor.peek();
  if (word === 'MERGE' && cursor.isWord('INTO', 1)) return parseMerge(cursor);
  if (isQueryWord(cursor) || cursor.isSymbol('(')) {
    return { kind: 'query-statement', query: cursor.query(), at };
  }
  switch (word) {
    case 'SHOW':
      return parseShow(cursor);
    case 'DESCRIBE':
    case 'DESC':
      cursor.next();
      return { kind: 'describe', table: parseQualifiedName(cursor), like: undefined, at };
    case 'UNLOAD':
      return parseUnload(cursor);
    case 'UNDELETE':
      if (cursor.isWord('TABLE', 1)) return parseUndeleteTable(cursor);
      return parseDelete(cursor, 'undelete');
    case 'UNDO':
      return parseUndoImport(cursor);
    case 'DELETE':
      return parseDelete(cursor, 'delete');
    case 'UPDATE':
      return parseUpdate(cursor);
    case 'ALTER':
      return parseAlterTable(cursor);
    case 'COMMENT':
      return parseCommentOn(cursor);
    default:
      throw cursor.error(
        'SELECT, WITH, VALUES, SHOW, DESCRIBE, UNLOAD, INSERT INTO, MERGE INTO, DELETE, ' +
          'UNDELETE, UPDATE, UNDO, CREATE, DROP, ALTER or COMMENT',
      );
  }
}

function parseShow(cursor: Cursor): Statement {
  const { at } = cursor.next();
  const { word } = cursor.peek();
  switch (word) {
    case 'CATALOGS':
    case 'SCHEMAS':
      return parseShowNames(cursor, word, at);
    case 'DATABASES':
    case 'TABLES':
    case 'FUNCTIONS': {
      cursor.next();
      const database = word === 'TABLES' && takeFrom(cursor) ? parseDatabase(cursor) : undefined;
      return { kind: showing(word), database, like: parseLikePattern(cursor), at };
    }
    case 'COLUMNS':
    case 'MEASURES':
    case 'MUTATIONS':
    case 'TILES': {
      cursor.next();
      if (!takeFrom(cursor)) throw cursor.error('FROM');
      const table = parseQualifiedName(cursor);
      const like = word === 'MEASURES' ? parseLikePattern(cursor) : undefined;
      if (word !== 'COLUMNS') return { kind: showing(word), table, like, at };
      const [database, more] = table.parts;
      return database !== undefined && more === undefined
        ? { kind: 'show-columns', database, at }
        : { kind: 'describe', table, like, at };
    }
    case 'OBJECTS':
      return parseShowObjects(cursor, at);
    case 'CREATE': {
      cursor.next();
      cursor.expectWord('TABLE');
      const table = parseQualifiedName(cursor);
      return { kind: 'show-create-table', table, like: undefined, at };
    }
    case 'QUERIES':
    case 'MEMBERS':
    case 'BACKUPS':
      cursor.next();
      return { kind: showing(word), at };
    default:
      throw cursor.error(
        'DATABASES, TABLES, COLUMNS, CREATE TABLE, MEASURES, FUNCTIONS, TILES, OBJECTS, MUTATIONS, ' +
          'ALERTS, ACTIVE ALERTS, QUERIES, MEMBERS or BACKUPS',
      );
  }
}

/** OBJECTS FROM table [WHERE column = 'value'] */
function parseShowObjects(cursor: Cursor, at: Position): Statement {
  cursor.next();
  if (!takeFrom(cursor)) throw cursor.error('FROM');
  const table = parseQualifiedName(cursor);
  if (!cursor.takeWord('WHERE')) return { kind: 'show-objects', table, where: undefined, at };
  const column = parseIdentifier(cursor);
  cursor.expectSymbol('=');
  const value = parseString(cursor);
  const where = { kind: 'key-condition', column, value, at: column.at } as const;
  return { kind: 'show-objects', table, where, at };
}

function showing<Word extends string>(word: Word): `show-${Lowercase<Word>}` {
  return `show-${word.toLowerCase() as Lowercase<Word>}`;
}

const LISTS = {
  CATALOGS: { title: 'Catalog', name: 'catalog_name', from: 'system.metadata.catalogs' },
  SCHEMAS: { title: 'Schema', name: 'schema_name', from: 'information_schema.schemata' },
};

/** SHOW CATALOGS and SHOW SCHEMAS are queries on catalog views. */
function parseShowNames(cursor: Cursor, word: keyof typeof LISTS, at: Position): Statement {
  cursor.next();
  if (word === 'SCHEMAS' && takeFrom(cursor)) parseIdentifier(cursor);
  const like = parseLikePattern(cursor);
  const mark = like?.escape ? ` ESCAPE ${quotedText(like.escape.value)}` : '';
  const { title, name, from } = LISTS[word];
  const condition = like ? ` WHERE ${name} LIKE ${quotedText(like.pattern.value)}${mark}` : '';
  const text = `SELECT ${name} AS "${title}" FROM ${from}${condition} ORDER BY 1`;
  const query = cursor.reading(text).query();
  return { kind: 'query-statement', query, at };
}

/** A database name, optionally qualified by the catalog. */
function parseDatabase(cursor: Cursor): Identifier {
  const first = parseIdentifier(cursor);
  return cursor.takeSymbol('.') ? parseIdentifier(cursor) : first;
}

function takeFrom(cursor: Cursor): boolean {
  return cursor.takeWord('FROM') || cursor.takeWord('IN');
}

function parseLikePattern(cursor: Cursor): LikePattern | undefined {
  if (!cursor.isWord('LIKE')) return undefined;
  const { at } = cursor.next();
  const pattern = parseString(cursor);
  const mark = cursor.takeWord('ESCAPE') ? parseString(cursor) : undefined;
  return { kind: 'like-pattern', pattern, escape: mark, at };
}

/** UNLOAD (query) TO 'target' [WITH (option = value, …)] */
function parseUnload(cursor: Cursor): Statement {
  const { at } = cursor.next();
  cursor.expectSymbol('(');
  const query = cursor.query();
  cursor.expectSymbol(')');
  cursor.expectWord('TO');
  const target = parseString(cursor);
  const options = cursor.takeWord('WITH') ? cursor.enclosedList(parseUnloadOption) : [];
  return { kind: 'unload', query, target, options, at };
}

function parseUnloadOption(cursor: Cursor): UnloadOption {
  const { at } = cursor;
  const name = parseIdentifier(cursor);
  cursor.expectSymbol('=');
  return { kind: 'unload-option', name, value: cursor.expression(), at };
}

/**
 * DELETE FROM table [[AS] alias] WHERE condition [PERMANENTLY]
 * UNDELETE FROM table {[[AS] alias] WHERE condition | MUTATION 'id'}
 */
function parseDelete(cursor: Cursor, kind: Change['kind']): Statement {
  const { at } = cursor.next();
  cursor.expectWord('FROM');
  const table = parseQualifiedName(cursor);
  if (kind === 'undelete' && cursor.takeWord('MUTATION')) {
    const id = parseString(cursor);
    return { kind: 'undelete-mutation', table, id, returnsId: parseReturning(cursor), at };
  }
  const alias = parseAliasBefore('WHERE', cursor);
  const where = parseWhere(cursor);
  const isPermanent = kind === 'delete' && cursor.takeWord('PERMANENTLY');
  return {
    kind,
    table,
    ...alias,
    assignments: [],
    where,
    isPermanent,
    returnsId: parseReturning(cursor),
    at,
  };
}

/** UNDO IMPORT 'id' FROM table */
function parseUndoImport(cursor: Cursor): Statement {
  const { at } = cursor.next();
  cursor.expectWord('IMPORT');
  const id = parseString(cursor);
  cursor.expectWord('FROM');
  const table = parseQualifiedName(cursor);
  return { kind: 'undo-import', table, id, returnsId: parseReturning(cursor), at };
}

/** UPDATE table [[AS] alias] SET column = expression, … WHERE condition */
function parseUpdate(cursor: Cursor): Statement {
  const { at } = cursor.next();
  const table = parseQualifiedName(cursor);
  const alias = parseAliasBefore('SET', cursor);
  cursor.expectWord('SET');
  const assignments = cursor.list(parseAssignment);
  const where = parseWhere(cursor);
  const returnsId = parseReturning(cursor);
  return { kind: 'update', table, ...alias, assignments, where, isPermanent: false, returnsId, at };
}

/** Words such as SET and PERMANENTLY are not reserved, so an alias is known by what follows it. */
function parseAliasBefore(word: string, cursor: Cursor): Pick<Change, 'alias'> {
  const isAlias = cursor.isWord('AS') || (!cursor.isWord(word) && cursor.isWord(word, 1));
  const alias = isAlias ? parseAlias(cursor) : undefined;
  return alias ? { alias } : {};
}

const AFTER_WHERE: ReadonlySet<string> = new Set(['PERMANENTLY', 'RETURNING']);

/**
 * The condition is required, so that a statement sent before it was finished cannot destroy a whole
 * table.
 */
function parseWhere(cursor: Cursor): Expression {
  if (cursor.takeWord('WHERE')) return cursor.expression();
  const error = cursor.error('WHERE');
  if (cursor.isEnd() || cursor.isSymbol(';') || cursor.isAnyWord(AFTER_WHERE))
    error.message += ': a WHERE clause is required. To change all rows, write WHERE true';
  throw error;
}
