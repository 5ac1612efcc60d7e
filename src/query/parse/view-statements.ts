/** Parses statements about views, in Trino's syntax. */
import { quotedName } from '../../base/sql-quotes.ts';
import type { CreateView, Statement, ViewProperty } from './ast.ts';
import type { Cursor } from './cursor.ts';
import { parseString } from './literals.ts';
import { parseIdentifier, parseQualifiedName } from './names.ts';

/** Returns undefined, and consumes nothing, unless such a statement begins here. */
export function parseViewStatement(cursor: Cursor): Statement | undefined {
  const { word, at } = cursor.peek();
  const replaces = word === 'CREATE' && cursor.isWord('OR', 1) && cursor.isWord('REPLACE', 2);
  const ahead = replaces ? 3 : word === 'SHOW' && cursor.isWord('CREATE', 1) ? 2 : 1;
  const isMaterialized = cursor.isWord('MATERIALIZED', ahead);
  const length = ahead + (isMaterialized ? 2 : 1);
  const isKnown = VERBS.has(word) || ahead === 2 || (word === 'REFRESH' && isMaterialized);
  if (!isKnown || !cursor.isWord('VIEW', length - 1)) return undefined;
  for (let taken = 0; taken < length; taken++) cursor.next();
  if (word === 'CREATE') return parseCreateView(cursor, { replaces, isMaterialized, at });
  const ifExists = word === 'DROP' && takeWords(cursor, 'IF', 'EXISTS');
  const table = parseQualifiedName(cursor);
  if (word === 'DROP') return { kind: 'drop-view', table, isMaterialized, ifExists, at };
  if (word === 'SHOW') return { kind: 'show-create-table', table, like: undefined, at };
  if (word === 'REFRESH') {
    // A materialized view is always current, so this only checks that it exists.
    const name = table.parts.map((part) => quotedName(part.name)).join('.');
    const query = cursor.reading(`SELECT count(*) AS "rows" FROM ${name} WHERE false`).query();
    return { kind: 'query-statement', query, at };
  }
  cursor.expectWord('RENAME');
  cursor.expectWord('TO');
  return { kind: 'rename-table', table, to: parseQualifiedName(cursor), at };
}

const VERBS: ReadonlySet<string> = new Set(['CREATE', 'DROP', 'ALTER']);

/**
 * … [IF NOT EXISTS] name [COMMENT '…'] [SECURITY {DEFINER | INVOKER}] AS query
 * … [IF NOT EXISTS] name [COMMENT '…'] [WITH (property = value, …)] AS query, if it is materialized
 */
function parseCreateView(
  cursor: Cursor,
  {
    replaces,
    isMaterialized,
    at,
  }: Pick<CreateView, 'isMaterialized' | 'at'> & { replaces: boolean },
): CreateView {
  const keeps = !replaces && takeWords(cursor, 'IF', 'NOT', 'EXISTS');
  const table = parseQualifiedName(cursor);
  const comment = cursor.takeWord('COMMENT') ? parseString(cursor) : undefined;
  if (!isMaterialized && cursor.takeWord('SECURITY') && !cursor.takeWord('DEFINER')) {
    cursor.expectWord('INVOKER');
  }
  const hasProperties = isMaterialized && cursor.takeWord('WITH');
  const properties = hasProperties ? cursor.enclosedList(parseProperty) : [];
  cursor.expectWord('AS');
  const first = cursor.peek();
  const query = cursor.query();
  const ifExists = replaces ? 'replace' : keeps ? 'keep' : 'fail';
  const definition = { query, sql: cursor.textFrom(first), comment, properties };
  return { kind: 'create-view', table, isMaterialized, ifExists, ...definition, at };
}

function parseProperty(cursor: Cursor): ViewProperty {
  const { at } = cursor;
  const name = parseIdentifier(cursor);
  cursor.expectSymbol('=');
  return { kind: 'view-property', name, value: cursor.expression(), at };
}

function takeWords(cursor: Cursor, ...words: readonly string[]): boolean {
  if (!words.every((word, ahead) => cursor.isWord(word, ahead))) return false;
  for (const word of words) cursor.expectWord(word);
  return true;
}
