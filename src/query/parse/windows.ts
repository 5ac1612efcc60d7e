/**
 * Calls of functions, with their windows: OVER, frames, the WINDOW clause, and the ORDER BY that
 * queries and aggregates share.
 */
import type {
  Call,
  Expression,
  FrameBound,
  NamedWindow,
  SortItem,
  Window,
  WindowFrame,
  WindowReference,
} from './ast.ts';
import type { Cursor } from './cursor.ts';
import { opensClause, opensExpression, parseIdentifier, parseQualifiedName } from './names.ts';
import { unsupported } from './unsupported.ts';

/** ORDER BY item, … or nothing. */
export function parseOrderBy(cursor: Cursor): readonly SortItem[] {
  if (!cursor.takeWord('ORDER')) return [];
  cursor.expectWord('BY');
  return cursor.list(parseSortItem);
}

function parseSortItem(cursor: Cursor): SortItem {
  const { at } = cursor;
  const key = cursor.expression();
  const descending = cursor.takeWord('DESC');
  if (!descending) cursor.takeWord('ASC');
  const direction = descending ? 'descending' : 'ascending';
  return { kind: 'sort-item', key, direction, nulls: parseNullOrder(cursor), at };
}

function parseNullOrder(cursor: Cursor): SortItem['nulls'] {
  if (!cursor.takeWord('NULLS')) return undefined;
  if (cursor.takeWord('FIRST')) return 'first';
  cursor.expectWord('LAST');
  return 'last';
}

/**
 * Reads OVER (…) or OVER name, if it is here. `over` may also be the alias of the call before it.
 */
export function parseOver(cursor: Cursor): Window | WindowReference | undefined {
  if (!cursor.isWord('OVER')) return undefined;
  const named = cursor.isIdentifier(1) && !opensClause(cursor, 1);
  if (!named && !cursor.isSymbol('(', 1)) return undefined;
  const { at } = cursor.next();
  if (named) return { kind: 'window-reference', name: parseIdentifier(cursor), at };
  return parseWindow(cursor);
}

/** WINDOW name AS (…), … or nothing. */
export function parseNamedWindows(cursor: Cursor): readonly NamedWindow[] {
  return cursor.takeWord('WINDOW') ? cursor.list(parseNamedWindow) : [];
}

function parseNamedWindow(cursor: Cursor): NamedWindow {
  const { at } = cursor;
  const name = parseIdentifier(cursor);
  cursor.expectWord('AS');
  return { kind: 'named-window', name, window: parseWindow(cursor), at };
}

function parseWindow(cursor: Cursor): Window {
  const { at } = cursor.expectSymbol('(');
  const base = opensBase(cursor) ? parseIdentifier(cursor) : undefined;
  const partitioned = cursor.takeWord('PARTITION') && cursor.expectWord('BY');
  const partitionBy = partitioned ? cursor.list((item) => item.expression()) : [];
  const orderBy = parseOrderBy(cursor);
  const frame = cursor.isSymbol(')') ? undefined : parseFrame(cursor);
  cursor.expectSymbol(')');
  return { kind: 'window', base, partitionBy, orderBy, frame, at };
}

const AFTER_BASE: ReadonlySet<string> = new Set(['PARTITION', 'ORDER', 'ROWS', 'RANGE', 'GROUPS']);

/**
 * Whether a window begins with the name of a base window, which is a name followed by the end or by
 * the next clause. Words such as `partition` and `rows` may be that name.
 */
function opensBase(cursor: Cursor): boolean {
  return cursor.isIdentifier() && (cursor.isSymbol(')', 1) || cursor.isAnyWord(AFTER_BASE, 1));
}

const UNITS = { ROWS: 'rows', RANGE: 'range', GROUPS: 'groups' } as const;

function parseFrame(cursor: Cursor): WindowFrame {
  const { word, at } = cursor.peek();
  const isUnit = word === 'ROWS' || word === 'RANGE' || word === 'GROUPS';
  if (!isUnit) throw cursor.error("a frame or ')'");
  cursor.next();
  const unit = UNITS[word];
  const bounded = cursor.takeWord('BETWEEN');
  const start = parseBound(cursor);
  if (bounded) cursor.expectWord('AND');
  const end = bounded ? parseBound(cursor) : undefined;
  return { kind: 'window-frame', unit, start, end, at };
}

function parseBound(cursor: Cursor): FrameBound {
  const { at } = cursor;
  if (cursor.isWord('CURRENT') && cursor.isWord('ROW', 1)) {
    cursor.next();
    cursor.next();
    return { kind: 'current-row', at };
  }
  const sideFollows = cursor.isWord('PRECEDING', 1) || cursor.isWord('FOLLOWING', 1);
  if (cursor.isWord('UNBOUNDED') && sideFollows) {
    cursor.next();
    return { kind: `unbounded-${parseSide(cursor)}`, at };
  }
  const offset = cursor.expression();
  return { kind: parseSide(cursor), offset, at };
}

function parseSide(cursor: Cursor): 'preceding' | 'following' {
  if (cursor.takeWord('PRECEDING')) return 'preceding';
  if (cursor.takeWord('FOLLOWING')) return 'following';
  throw cursor.error('PRECEDING or FOLLOWING');
}

/**
 * Calls of functions:
 *
 *   name ( [DISTINCT] argument, … [ORDER BY …] ) [FILTER (WHERE …)] [IGNORE NULLS] [OVER …]
 *   name ( * ) …
 *
 * FILTER, IGNORE, RESPECT and OVER are not reserved words; what follows them tells them from an
 * alias.
 */
export function parseCall(cursor: Cursor): Call {
  const { at } = cursor;
  const isListagg = cursor.peek().text.replaceAll('"', '').toLowerCase() === 'listagg';
  const name = parseQualifiedName(cursor);
  cursor.expectSymbol('(');
  const inside = isListagg ? parseListagg(cursor) : parseArguments(cursor);
  if (!isListagg) cursor.expectSymbol(')');
  const filter = parseFilter(cursor);
  const nulls = parseNullTreatment(cursor);
  return { kind: 'call', name, ...inside, filter, nulls, over: parseOver(cursor), at };
}

type Arguments = Pick<Call, 'arguments' | 'star' | 'distinct' | 'orderBy'>;

function parseArguments(cursor: Cursor): Arguments {
  if (cursor.isSymbol('*') && cursor.isSymbol(')', 1)) {
    cursor.next();
    return { arguments: [], star: true, distinct: false, orderBy: [] };
  }
  if (cursor.isSymbol(')')) return { arguments: [], star: false, distinct: false, orderBy: [] };
  const distinct = parseQuantifier(cursor) === 'distinct';
  const args = cursor.list((item) => item.expression());
  return { arguments: args, star: false, distinct, orderBy: parseOrderBy(cursor) };
}

/** value [, 'separator'] [ON OVERFLOW ERROR] ) [WITHIN GROUP (ORDER BY …)] */
function parseListagg(cursor: Cursor): Arguments {
  const inside = parseArguments(cursor);
  const separator = inside.arguments[1];
  if (separator !== undefined && separator.kind !== 'string-literal')
    throw unsupported(separator.at, 'A computed separator', 'Use array_join(array_agg(x), y).');
  if (cursor.takeWord('ON')) for (const word of ['OVERFLOW', 'ERROR']) cursor.expectWord(word);
  cursor.expectSymbol(')');
  if (inside.orderBy.length > 0 || !cursor.isWord('WITHIN') || !cursor.isWord('GROUP', 1))
    return inside;
  cursor.next();
  cursor.next();
  cursor.expectSymbol('(');
  const orderBy = parseOrderBy(cursor);
  cursor.expectSymbol(')');
  return { ...inside, orderBy };
}

/**
 * DISTINCT, ALL or nothing. ALL can be a name, too, so it is a quantifier only where an argument
 * follows.
 */
export function parseQuantifier(cursor: Cursor): 'distinct' | 'all' | undefined {
  if (cursor.takeWord('DISTINCT')) return 'distinct';
  const isAsterisk = cursor.isSymbol('*', 1) && !opensExpression(cursor, 2);
  if (!cursor.isWord('ALL') || !(isAsterisk || opensExpression(cursor, 1))) return undefined;
  cursor.next();
  return 'all';
}

function parseFilter(cursor: Cursor): Expression | undefined {
  if (!cursor.isWord('FILTER') || !cursor.isSymbol('(', 1)) return undefined;
  cursor.next();
  cursor.expectSymbol('(');
  cursor.expectWord('WHERE');
  const condition = cursor.expression();
  cursor.expectSymbol(')');
  return condition;
}

function parseNullTreatment(cursor: Cursor): Call['nulls'] {
  const ignore = cursor.isWord('IGNORE');
  if (!ignore && !cursor.isWord('RESPECT')) return undefined;
  if (!cursor.isWord('NULLS', 1)) return undefined;
  cursor.next();
  cursor.next();
  return ignore ? 'ignore' : 'respect';
}
