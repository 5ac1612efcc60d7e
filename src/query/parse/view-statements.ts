/** Parses statements about views, in Trino's syntax. */
import { quotedName } from '../../base/text/sql-quotes.ts';
import type { AnyStatement, CreateView, Downsample } from './ast-definitions.ts';
import type { Cursor } from './cursor.ts';
import {
  parseComment,
  parseProperties,
  parseProperty,
  takeIfExists,
  takeIfNotExists,
} from './definitions.ts';
import { parseQualifiedName } from './names.ts';

/** Returns undefined, and consumes nothing, unless such a statement begins here. */
export function parseViewStatement(cursor: Cursor): AnyStatement | undefined {
  const { word, at } = cursor.peek();
  const replaces = word === 'CREATE' && cursor.isWord('OR', 1) && cursor.isWord('REPLACE', 2);
  const ahead = replaces ? 3 : word === 'SHOW' && cursor.isWord('CREATE', 1) ? 2 : 1;
  const isMaterialized = cursor.isWord('MATERIALIZED', ahead);
  const length = ahead + (isMaterialized ? 2 : 1);
  const isKnown = VERBS.has(word) || ahead === 2 || (word === 'REFRESH' && isMaterialized);
  if (!isKnown || !cursor.isWord('VIEW', length - 1)) return undefined;
  for (let taken = 0; taken < length; taken++) cursor.next();
  if (word === 'CREATE') return parseCreateView(cursor, { replaces, isMaterialized, at });
  const ifExists = word === 'DROP' && takeIfExists(cursor);
  const table = parseQualifiedName(cursor);
  if (word === 'DROP') return { kind: 'drop-view', table, isMaterialized, ifExists, at };
  if (word === 'SHOW') return { kind: 'show-create-table', table, like: undefined, at };
  if (word === 'REFRESH') {
    // A materialized view is always current, so this only checks that it exists.
    const name = table.parts.map((part) => quotedName(part.name)).join('.');
    const query = cursor.reading(`SELECT count(*) AS "rows" FROM ${name} WHERE false`).query();
    return { kind: 'query-statement', query, at };
  }
  if (isMaterialized && cursor.takeWord('SET')) {
    cursor.expectWord('PROPERTIES');
    return { kind: 'set-properties', table, properties: cursor.list(parseProperty), at };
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
  const keeps = !replaces && takeIfNotExists(cursor);
  const table = parseQualifiedName(cursor);
  const comment = parseComment(cursor);
  if (!isMaterialized && cursor.takeWord('SECURITY') && !cursor.takeWord('DEFINER')) {
    cursor.expectWord('INVOKER');
  }
  const properties = isMaterialized ? parseProperties(cursor) : [];
  cursor.expectWord('AS');
  const first = cursor.peek();
  const query =
    isMaterialized && cursor.isWord('DOWNSAMPLE') ? parseDownsample(cursor) : cursor.query();
  const ifExists = replaces ? 'replace' : keeps ? 'keep' : 'fail';
  const definition = { query, sql: cursor.textFrom(first), comment, properties };
  return { kind: 'create-view', table, isMaterialized, ifExists, ...definition, at };
}

/** DOWNSAMPLE table EVERY interval */
function parseDownsample(cursor: Cursor): Downsample {
  const { at } = cursor.next();
  const table = parseQualifiedName(cursor);
  cursor.expectWord('EVERY');
  return { kind: 'downsample', table, every: cursor.expression(), at };
}
