/**
 * Completion at the cursor: databases and tables after FROM; elsewhere the columns of the
 * statement's tables, functions with their documentation, and keywords.
 *
 * The statement is usually incomplete, so this inspects its words instead of a syntax tree.
 */
import { type ColumnKind, type ColumnRef, documentedFunctions } from '../analyse/api.ts';
import { statementAt } from './statements.ts';

/** The databases, tables and columns loaded so far. Undefined means not loaded yet. */
export interface KnownSchema {
  databases(): readonly string[] | undefined;
  tables(database: string): readonly string[] | undefined;
  columns(database: string, table: string): readonly ColumnRef[] | undefined;
}

export interface Proposal {
  readonly kind: 'database' | 'table' | 'column' | 'function' | 'keyword';
  readonly name: string;
  /** The text that is inserted when the proposal is accepted. */
  readonly text: string;
  readonly detail?: string;
  readonly doc?: string;
}

export interface Proposals {
  /** The start offset of the word that a proposal replaces. */
  readonly from: number;
  readonly all: readonly Proposal[];
}

const KEYWORDS = (
  'SELECT,FROM,WHERE,GROUP BY,ORDER BY,HAVING,LIMIT,DISTINCT,AS,AND,OR,NOT,IN,BETWEEN,LIKE,IS NULL,' +
  'IS NOT NULL,CASE,WHEN,THEN,ELSE,END,CAST,JOIN,LEFT JOIN,CROSS JOIN,ON,UNION ALL,WITH,OVER,' +
  'PARTITION BY,ASC,DESC,NULLS FIRST,NULLS LAST,INTERVAL,UNNEST,EXPLAIN,EXPLAIN ANALYZE,' +
  'SHOW DATABASES,SHOW TABLES,SHOW COLUMNS,SHOW MEASURES,SHOW QUERIES,SHOW TILES,SHOW MEMBERS,' +
  'SHOW BACKUPS,DESCRIBE,DELETE FROM,UNDELETE FROM,UPDATE,SET,EXPLAIN DELETE FROM,EXPLAIN UPDATE,' +
  'CREATE TABLE,CREATE SCHEMA,DROP TABLE,DROP SCHEMA,INSERT INTO,ADD COLUMN,SET PROPERTIES,' +
  'MERGE INTO,USING,WHEN MATCHED,WHEN NOT MATCHED,' +
  'COMMENT ON TABLE,COMMENT ON COLUMN,ALTER TABLE,RENAME COLUMN,RENAME TO,DROP COLUMN,DROP MEASURE,UNDELETE TABLE,UNDO IMPORT,SHOW MUTATIONS FROM,SHOW OBJECTS FROM'
).split(',');

/**
 * Matches the qualified name that is being typed. It matches only at the start of a word, because
 * long words would otherwise take seconds.
 */
const TYPED = /(?<![\w:.])(?:"[^"]*"|[\w:]+)?(?:\.(?:"[^"]*"|[\w:]*))*(?:"[\w:]*)?$/;
const TABLE_BEFORE = /\b(?:from|join|describe|in)\s+$/i;
const NAME = String.raw`(?:"(?:[^"]|"")+"|[A-Za-z_]\w*)`;
const NAMED_TABLE = new RegExp(
  String.raw`\b(?:from|join|describe)\s+(${NAME})\s*\.\s*(${NAME})(?:\s+(?:as\s+)?(${NAME}))?`,
  'gi',
);
const NO_ALIAS = /^(where|group|order|having|limit|join|left|right|full|inner|cross|on|union)$/i;

interface TableInScope {
  readonly database: string;
  readonly table: string;
  readonly alias: string;
}

const keywords: readonly Proposal[] = KEYWORDS.map((name) => ({
  kind: 'keyword',
  name,
  text: name,
}));
const functions: readonly Proposal[] = functionProposals();

/** Returns undefined if nothing has been typed yet, unless completion was explicitly requested. */
export function proposalsAt(
  text: string,
  cursor: number,
  schema: KnownSchema,
  isExplicit = true,
): Proposals | undefined {
  const { from, until } = statementAt(text, cursor) ?? { from: 0, until: text.length };
  const before = text.slice(Math.min(from, cursor), cursor);
  const typed = TYPED.exec(before)?.[0] ?? '';
  if (typed === '' && !isExplicit) return undefined;
  const parts = partsOf(typed);
  const last = parts.pop() ?? '';
  const isTable = TABLE_BEFORE.test(before.slice(0, before.length - typed.length));
  const all = isTable
    ? tableProposals(parts, schema)
    : expressionProposals(parts, tablesIn(text.slice(from, until)), schema);
  return { from: cursor - last.length, all };
}

function tableProposals(parts: readonly string[], schema: KnownSchema): readonly Proposal[] {
  const [database] = parts;
  if (database === undefined) {
    const names = schema.databases() ?? [];
    return names.map((name) => ({ kind: 'database', name, text: `${quotedName(name)}.` }));
  }
  const names = schema.tables(unquoted(database)) ?? [];
  return names.map((name) => ({ kind: 'table', name, text: quotedName(name) }));
}

function expressionProposals(
  parts: readonly string[],
  tables: readonly TableInScope[],
  schema: KnownSchema,
): readonly Proposal[] {
  const columns = (of: readonly TableInScope[]) =>
    of.flatMap(({ database, table }) =>
      (schema.columns(database, table) ?? []).map(columnProposal),
    );
  const [qualifier] = parts;
  if (qualifier === undefined) return [...columns(tables), ...functions, ...keywords];
  const name = unquoted(qualifier).toLowerCase();
  return columns(tables.filter(({ alias }) => alias.toLowerCase() === name));
}

function columnProposal({ name, type, kind }: ColumnRef): Proposal {
  const detail = `${type.kind}, ${columnKind(kind)}`;
  return { kind: 'column', name, text: columnText(name), detail };
}

const KINDS: Readonly<Partial<Record<ColumnKind, string>>> = {
  measure_name: 'name of the measure',
  measure_value: 'measure',
  multi: 'measure',
};

/** The user-facing name of a column kind. */
export function columnKind(kind: ColumnKind): string {
  return KINDS[kind] ?? kind;
}

/** `measure_value::double` needs no quotes in this language. */
export function columnText(name: string): string {
  return /^measure_value::\w+$/.test(name) ? name : quotedName(name);
}

/** An identifier with quotes if it needs them. */
export function quotedName(name: string): string {
  return /^[a-z_][a-z0-9_]*$/i.test(name) ? name : `"${name.replaceAll('"', '""')}"`;
}

export function tablesIn(sql: string): readonly TableInScope[] {
  return [...sql.matchAll(NAMED_TABLE)].map(([, database = '', table = '', word]) => {
    const alias = word !== undefined && !NO_ALIAS.test(word) ? word : table;
    return { database: unquoted(database), table: unquoted(table), alias: unquoted(alias) };
  });
}

function partsOf(typed: string): string[] {
  return typed.match(/"[^"]*"?|[^."]+|(?<=\.)$/g) ?? [''];
}

function unquoted(name: string): string {
  return name.startsWith('"') ? name.slice(1, -1).replaceAll('""', '"') : name;
}

function functionProposals(): readonly Proposal[] {
  const seen = new Map<string, Proposal>();
  for (const { functions: family } of documentedFunctions()) {
    for (const { name, signature, doc, lower } of family) {
      if (lower.kind === 'not-yet' || seen.has(name)) continue;
      seen.set(name, { kind: 'function', name, text: `${name}(`, detail: signature, doc });
    }
  }
  return [...seen.values()];
}
