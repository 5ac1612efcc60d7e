/**
 * Rewrites a query so that it returns what it would have returned at an earlier time T. The preview
 * of an alert needs this, because the server evaluates SQL only at the present time.
 *
 *     now(), current_timestamp, …  ──►  T
 *     ago(5m)                      ──►  (T - (5m))
 *     plant.readings               ──►  (SELECT * FROM plant.readings WHERE time <= T) AS readings
 *     promql(metrics.all, 'up')    ──►  promql(metrics.all, 'up', T)
 *
 * The syntax tree tells what to replace, and the tokens tell where it is in the text. A row counts
 * from its timestamp on, because the time at which it arrived is not stored. Tables without a time
 * column are read as they are now.
 */
import { quotedName } from '../../src/base/text/sql-quotes.ts';
import {
  type Call,
  type Expression,
  type Node,
  type PromqlCall,
  parseStatement,
  type QualifiedName,
  type Relation,
  type SelectAll,
  type TableQuery,
  type Token,
  tokenize,
} from '../../src/query/parse/api.ts';
import type { TableName } from '../details/address.ts';

/** The past result of the query cannot be determined. The message tells the user why. */
export class NoPast extends Error {}

/** Resolves with the name of a table's time column, or undefined if it has none. May throw NoPast. */
export type TimeColumnOf = (table: TableName) => Promise<string | undefined>;

type AnyNode = Expression | Relation | SelectAll | TableQuery;

/** A replacement for the text between two offsets. `time` is an expression for the time T. */
interface Edit {
  readonly from: number;
  readonly until: number;
  readonly text: (time: string) => string;
}

/** The functions that read the clock, each with the type to which T is cast in its place. */
const CLOCKS: ReadonlyMap<string, string> = new Map([
  ['now', 'timestamp'],
  ['current_timestamp', 'timestamp'],
  ['localtimestamp', 'timestamp'],
  ['current_date', 'date'],
  ['current_time', 'time'],
  ['localtime', 'time'],
]);

/** Resolves with a function that returns the query for a time. Throws ParseError or NoPast. */
export async function queryAsOf(
  sql: string,
  timeColumnOf: TimeColumnOf,
): Promise<(atMs: number) => string> {
  const statement = parseStatement(sql);
  if (statement.kind !== 'query-statement') throw new NoPast('The statement is not a query.');
  const source = new Source(sql);
  const nodes = nodesIn(statement);
  const edits = await tableEdits(nodes, source, timeColumnOf);
  for (const node of nodes) {
    if (node.kind === 'call') edits.push(...clockEdits(node, source));
    if (node.kind === 'promql') edits.push(...promqlEdits(node, source));
  }
  // Editing from the end of the text keeps the offsets of the remaining edits valid.
  edits.sort((a, b) => b.from - a.from);
  return (atMs) =>
    edits.reduce(
      (edited, { from, until, text }) =>
        edited.slice(0, from) + text(`from_milliseconds(${atMs})`) + edited.slice(until),
      sql,
    );
}

/** Returns a node of a syntax tree and all nodes below it. */
export function nodesIn(value: unknown): readonly AnyNode[] {
  if (typeof value !== 'object' || value === null) return [];
  const below = Object.values(value).flatMap(nodesIn);
  return 'kind' in value ? [value as AnyNode, ...below] : below;
}

function clockEdits(call: Call, source: Source): readonly Edit[] {
  const name = partsOf(call.name).join('.').toLowerCase();
  const type = CLOCKS.get(name);
  if (type === undefined && name !== 'ago') return [];
  const first = source.token(call);
  const last = source.closingParenthesis(call) ?? first;
  if (type !== undefined) {
    const text = (time: string) => (type === 'timestamp' ? time : `CAST(${time} AS ${type})`);
    return [{ from: first.from, until: last.until, text }];
  }
  return [
    { from: first.from, until: first.until, text: (time) => `(${time} - ` },
    { from: last.from, until: last.until, text: () => '))' },
  ];
}

/** A call that has its own times needs no change, apart from the clock functions in them. */
function promqlEdits(call: PromqlCall, source: Source): readonly Edit[] {
  if (call.arguments.length === 0) throw new NoPast('series_counts() knows only the present.');
  if (call.arguments.length > 1) return [];
  const { from, until } = source.closingParenthesis(call) as Token;
  return [{ from, until, text: (time) => `, ${time})` }];
}

/** Replaces each table that has a time column with a subquery of its rows up to T. */
async function tableEdits(
  nodes: readonly AnyNode[],
  source: Source,
  timeColumnOf: TimeColumnOf,
): Promise<Edit[]> {
  const aliased = new Set(nodes.flatMap((node) => (node.kind === 'aliased' ? node.relation : [])));
  const edits: Edit[] = [];
  const replaced = new Set<string>();
  for (const node of nodes) {
    if (node.kind !== 'table' && node.kind !== 'table-query') continue;
    const parts = partsOf(node.name);
    const [table = '', database, catalog] = parts.toReversed();
    // A name without a database refers to a query of the WITH clause.
    if (database === undefined) continue;
    if (catalog?.toLowerCase() === 'system' || database.toLowerCase() === 'information_schema')
      throw new NoPast(`${parts.join('.')} knows only the present.`);
    const column = await timeColumnOf({ database, table });
    if (column === undefined) continue;
    const needsAlias = node.kind === 'table' && !aliased.has(node);
    if (needsAlias) replaced.add(keyOf(parts));
    const rows = `SELECT * FROM ${parts.map(quotedName).join('.')} WHERE ${quotedName(column)}`;
    edits.push({
      from: source.token(node).from,
      until: source.token(node.name.parts.at(-1)!).until,
      text: (time) => `(${rows} <= ${time})${needsAlias ? ` AS ${quotedName(table)}` : ''}`,
    });
  }
  // An alias has no database, so `plant.readings.celsius` has to become `readings.celsius`.
  for (const qualifier of nodes.map(qualifierOf)) {
    if (!replaced.has(keyOf(qualifier.map(({ name }) => name)))) continue;
    const [from, until] = [qualifier[0]!, qualifier.at(-1)!].map((part) => source.token(part).from);
    edits.push({ from: from!, until: until!, text: () => '' });
  }
  return edits;
}

/** Returns the names before the last dot of `a.b.column` or `a.b.*`, and none for other nodes. */
function qualifierOf(node: AnyNode): QualifiedName['parts'] {
  if (node.kind === 'select-all') return node.qualifier?.parts ?? [];
  if (node.kind !== 'dereference') return [];
  const { base } = node;
  if (base.kind === 'identifier') return [base];
  return base.kind === 'dereference' ? [...qualifierOf(base), base.field] : [];
}

function partsOf({ parts }: QualifiedName): readonly string[] {
  return parts.map(({ name }) => name);
}

/** Identifies a table by its database and name, whether or not a catalog precedes them. */
function keyOf(parts: readonly string[]): string {
  return parts.slice(-2).join('\n').toLowerCase();
}

/** Finds the tokens of a statement from the nodes of its tree, which have only a line and a column. */
class Source {
  readonly #tokens: readonly Token[];

  constructor(sql: string) {
    this.#tokens = tokenize(sql);
  }

  /** Returns the first token of the node. */
  token(node: Node<string>): Token {
    return this.#tokens[this.#indexOf(node)]!;
  }

  /** Returns the parenthesis that ends a call, or undefined for a call such as `current_date`. */
  closingParenthesis(call: Node<string>): Token | undefined {
    let depth = 0;
    for (const token of this.#tokens.slice(this.#indexOf(call) + 1)) {
      if (token.kind === 'symbol' && token.text === '(') depth++;
      if (depth === 0) break;
      if (token.kind === 'symbol' && token.text === ')' && --depth === 0) return token;
    }
    return undefined;
  }

  #indexOf({ at: { line, column } }: Node<string>): number {
    return this.#tokens.findIndex(({ at }) => at.line === line && at.column === column);
  }
}
