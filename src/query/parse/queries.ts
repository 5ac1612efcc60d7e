/**
 * Queries: WITH, set operations, ORDER BY, LIMIT.
 *
 * INTERSECT binds tighter than UNION and EXCEPT, and all three associate to the left. A branch in
 * parentheses keeps a node of its own only if it has an ORDER BY, LIMIT, OFFSET or WITH.
 */
import { assertDefined } from '../../base/assert.ts';
import type { Limit, NamedQuery, Offset, Query, QueryBody, SetOperation, With } from './ast.ts';
import type { Cursor } from './cursor.ts';
import { parseRowCount } from './literals.ts';
import { opensPage, parseIdentifier, parseQualifiedName } from './names.ts';
import { parseSelect } from './selects.ts';
import { parseOrderBy } from './windows.ts';

/** Set operations with fewer parts than this are kept in the order in which they are written. */
const CHAIN_PLAIN_MAX = 16;

export function parseQuery(cursor: Cursor): Query {
  const { at } = cursor;
  const named = parseWith(cursor);
  const body = parseUnion(cursor);
  const orderBy = parseOrderBy(cursor);
  const page = parsePage(cursor);
  const query: Query = { kind: 'query', with: named, body, orderBy, ...page, at };
  return body.kind === 'query' && isBare(query) ? body : query;
}

/** Whether the query has no clause besides its body. */
function isBare(query: Query): boolean {
  const { with: named, orderBy, offset, limit } = query;
  return !named && orderBy.length === 0 && !offset && !limit;
}

function parseWith(cursor: Cursor): With | undefined {
  if (!cursor.isWord('WITH')) return undefined;
  const { at } = cursor.next();
  const recursive = cursor.takeWord('RECURSIVE');
  return { kind: 'with', recursive, queries: cursor.list(parseNamedQuery), at };
}

function parseNamedQuery(cursor: Cursor): NamedQuery {
  const { at } = cursor;
  const name = parseIdentifier(cursor);
  const columns = cursor.isSymbol('(') ? cursor.enclosedList(parseIdentifier) : [];
  cursor.expectWord('AS');
  cursor.expectSymbol('(');
  const query = cursor.query();
  cursor.expectSymbol(')');
  return { kind: 'named-query', name, columns, query, at };
}

function parseUnion(cursor: Cursor): QueryBody {
  return parseChain(cursor, ['UNION', 'EXCEPT'], parseIntersect);
}

function parseIntersect(cursor: Cursor): QueryBody {
  return parseChain(cursor, ['INTERSECT'], parseBranch);
}

/** The operator between two parts of a chain. */
type Link = Pick<SetOperation, 'operator' | 'distinct' | 'at'>;

function parseChain(
  cursor: Cursor,
  words: readonly string[],
  parsePart: (cursor: Cursor) => QueryBody,
): QueryBody {
  let parts = [parsePart(cursor)];
  let links: Link[] = [];
  while (words.some((word) => cursor.isWord(word))) {
    const { at, word = '' } = cursor.next();
    const operator = word.toLowerCase() as SetOperation['operator'];
    const link = { operator, distinct: parseSetQuantifier(cursor), at };
    const [first = link] = links;
    if (operator !== first.operator || link.distinct !== first.distinct) {
      parts = [joined(parts, links)];
      links = [];
    }
    parts.push(parsePart(cursor));
    links.push(link);
  }
  return joined(parts, links);
}

/**
 * Joins parts that have the same operator between them. Many parts become a balanced tree, whose
 * depth is the logarithm of their number. That gives the same result, because UNION and INTERSECT
 * are associative, and all that EXCEPT removes from the first part can be united first.
 */
function joined(parts: readonly QueryBody[], links: readonly Link[]): QueryBody {
  const isLong = parts.length > CHAIN_PLAIN_MAX;
  if (isLong && links[0]?.operator === 'except') {
    const others = links.slice(1).map((link) => ({ ...link, operator: 'union' as const }));
    return joined(
      [assertDefined(parts[0], 'a part'), joined(parts.slice(1), others)],
      links.slice(0, 1),
    );
  }
  const middle = isLong ? parts.length >>> 1 : parts.length - 1;
  const link = links[middle - 1];
  if (link === undefined) return assertDefined(parts[0], 'a part');
  return {
    kind: 'set-operation',
    ...link,
    left: joined(parts.slice(0, middle), links.slice(0, middle - 1)),
    right: joined(parts.slice(middle), links.slice(middle)),
  };
}

function parseSetQuantifier(cursor: Cursor): SetOperation['distinct'] {
  if (cursor.takeWord('ALL')) return false;
  cursor.takeWord('DISTINCT');
  return true;
}

function parseBranch(cursor: Cursor): QueryBody {
  const { at } = cursor;
  if (cursor.isWord('SELECT')) return parseSelect(cursor);
  if (cursor.takeWord('VALUES')) {
    return { kind: 'values', rows: cursor.list((item) => item.expression()), at };
  }
  if (cursor.takeWord('TABLE')) {
    return { kind: 'table-query', name: parseQualifiedName(cursor), at };
  }
  if (!cursor.takeSymbol('(')) throw cursor.error('a query');
  const query = cursor.query();
  cursor.expectSymbol(')');
  return isBare(query) ? query.body : query;
}

/** Reads LIMIT, FETCH FIRST and OFFSET, each at most once and in any order. */
function parsePage(cursor: Cursor): Pick<Query, 'limit' | 'offset'> {
  let limit: Limit | undefined;
  let offset: Offset | undefined;
  for (;;) {
    const { word, at } = cursor.peek();
    // If LIMIT were a name, it would have been consumed as part of the preceding construct.
    if (word !== 'LIMIT' && !opensPage(cursor)) return { limit, offset };
    if (word === 'OFFSET' && offset === undefined) {
      cursor.next();
      offset = { kind: 'offset', rows: parseRowCount(cursor), at };
      if (!cursor.takeWord('ROWS')) cursor.takeWord('ROW');
    } else if (word === 'LIMIT' && limit === undefined) {
      cursor.next();
      limit = { kind: 'limit', rows: parseLimit(cursor), at };
    } else if (word === 'FETCH' && limit === undefined) {
      limit = parseFetch(cursor);
    } else throw cursor.error('the end of the query');
  }
}

function parseLimit(cursor: Cursor): Limit['rows'] {
  return cursor.takeWord('ALL') ? undefined : parseRowCount(cursor);
}

/** FETCH (FIRST | NEXT) [n] (ROW | ROWS) (ONLY | WITH TIES) */
function parseFetch(cursor: Cursor): Limit {
  const { at } = cursor.next();
  cursor.next();
  const rows = cursor.peek().kind === 'integer' ? parseRowCount(cursor) : 1n;
  if (!cursor.takeWord('ROWS')) cursor.expectWord('ROW');
  if (cursor.takeWord('WITH')) {
    cursor.expectWord('TIES');
    return { kind: 'limit', rows, withTies: true, at };
  }
  cursor.expectWord('ONLY');
  return { kind: 'limit', rows, at };
}
