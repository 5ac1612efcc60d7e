/**
 * FROM: tables, named queries, derived tables, UNNEST, LATERAL, joins.
 *
 * The right side of a join can refer to columns of the left side only if it is UNNEST or LATERAL,
 * possibly with an alias. The join is then a lateral join.
 */
import { assertNever } from '../../../base/assert.ts';
import { ServiceError } from '../../../base/errors.ts';
import {
  ARRIVAL_COLUMN_NAME,
  LOAD_COLUMN_NAME,
  QUERIED_LOAD_COLUMN_NAME,
} from '../../../base/rows/hidden-columns.ts';
import type * as ast from '../../parse/ast.ts';
import type { AnalysedRelation, Environment, NamedQueryScope, QueryScope } from '../environment.ts';
import { analysisError, notYet } from '../errors.ts';
import { functionCall } from '../expressions/calls.ts';
import { analyseCondition, analyseExpression } from '../expressions/expression.ts';
import type { SchemaLookup, TableRef, TableSchema } from '../schema-lookup.ts';
import { type Field, type Scope, sameName } from '../scope.ts';
import type {
  Column,
  ColumnId,
  ComputedColumn,
  Expression,
  Relation,
  ScanColumn,
  UnnestedArray,
} from '../typed.ts';
import { BIGINT, displayType, type SqlType, TIMESTAMP } from '../types.ts';
import { join } from './join.ts';
import { promqlRelation } from './table-function.ts';

export interface FromContext {
  readonly query: QueryScope;
  readonly analyseQuery: Environment['analyseQuery'];
  /** The columns to the left, which UNNEST and LATERAL can refer to. */
  readonly left?: Scope;
  /** The condition of the SELECT, if its FROM is a single table. */
  readonly where?: ast.Expression | undefined;
}

export function analyseFrom(node: ast.Relation, context: FromContext): AnalysedRelation {
  switch (node.kind) {
    case 'table':
      return tableReference(node.name, context);
    case 'derived-table':
      return derivedTable(node.query, context.query, context);
    case 'lateral': {
      const outer = context.left ?? context.query.outer;
      const scope = { ...context.query, ...(outer && { outer }) };
      return derivedTable(node.query, scope, context);
    }
    case 'aliased':
      return aliased(node, context);
    case 'unnest':
      return unnest(node, context);
    case 'promql': {
      const { lookup } = context.query.analysis;
      const { database, table } = requireTableName(node.table, lookup);
      const { ref } = lookUpTable(lookup, database, table, node.table.at);
      return promqlRelation(node, ref, fromEnvironment(context, { fields: [] }, 'promql()'));
    }
    case 'sample':
      throw notYet('TABLESAMPLE');
    case 'join':
      return joined(node, context);
    default:
      return assertNever(node, 'relation');
  }
}

/**
 * A subquery may return one column under several names. Each further name gets a column of its own,
 * because grouping sets can set one of them to NULL and keep the other.
 */
function derivedTable(node: ast.Query, scope: QueryScope, context: FromContext): AnalysedRelation {
  const { relation: input, fields: returned } = context.analyseQuery(node, scope);
  const seen = new Set<ColumnId>();
  const additions: ComputedColumn[] = [];
  const fields = returned.map((field): Field => {
    const { id, type } = field.column;
    const column = seen.has(id) ? scope.analysis.column(type) : field.column;
    if (seen.has(id)) additions.push({ column, expression: { kind: 'column', column: id, type } });
    seen.add(id);
    return { ...field, column, qualifier: [] };
  });
  return {
    relation: additions.length === 0 ? input : { kind: 'extend', input, additions },
    fields,
  };
}

/** The environment of conditions and arguments in FROM, where no aggregates are allowed. */
export function fromEnvironment(
  { query, analyseQuery }: FromContext,
  scope: Scope,
  clause: string,
): Environment {
  const { analysis, queries } = query;
  const location = { kind: 'barred', clause } as const;
  return { analysis, scope, callContext: location, analyseQuery, ...(queries && { queries }) };
}

// --- names ---

export function tableReference(
  name: ast.QualifiedName,
  { query, analyseQuery, where }: FromContext,
): AnalysedRelation {
  const parts = name.parts.map((part) => part.name);
  const { analysis } = query;
  const [first = ''] = parts;
  const named = parts.length === 1 ? namedQuery(query.queries, first) : undefined;
  if (named) return namedQueryScan(named, query);
  const location = requireTableName(name, analysis.lookup);
  const { database, table } = location;
  const qualifier = parts.length === 1 ? [database, table] : parts;
  const lookup = name === analysis.target?.name ? analysis.target.lookup : analysis.lookup;
  const view = lookup.view?.(database, table, where);
  if (view === undefined)
    return tableScan(lookUpTable(lookup, database, table, name.at), qualifier, query);
  const { lookup: outer, warnings } = analysis;
  analysis.lookup = view.lookup ?? outer;
  try {
    const { relation, fields } = derivedTable(view.query, { analysis }, { query, analyseQuery });
    // The caller may not be allowed to know the view's tables.
    return { relation, fields: fields.map(({ origin: _, ...field }) => ({ ...field, qualifier })) };
  } catch (error) {
    const isInvalid = error instanceof ServiceError && error.name === 'ValidationException';
    if (!isInvalid || view.lookup === undefined || error.message.includes(IN_VIEW)) throw error;
    const reason = error.message.replace(/^line \d+:\d+: /, '');
    throw analysisError(name.at, `${IN_VIEW} ${database}.${table} failed: ${reason}`);
  } finally {
    analysis.lookup = outer;
    // The caller has not written the view's query, and may not be allowed to know it.
    analysis.warnings = warnings;
  }
}

function requireTableName(name: ast.QualifiedName, lookup: SchemaLookup): TableRef {
  const parts = name.parts.map((part) => part.name);
  const location = resolveTableName(parts, lookup);
  if (location !== undefined) return location;
  throw parts.length === 1
    ? analysisError(name.at, 'Schema must be specified when session schema is not set')
    : analysisError(name.at, `Too many dots in table name: ${parts.join('.')}`);
}

const IN_VIEW = 'The query of view';

/** The catalog name with which Trino clients qualify a database. */
export const CATALOG = 'tessera';
/** Trino's catalog of system tables. */
const SYSTEM_CATALOG = 'system';

/**
 * Resolves a name to a database and table. Returns undefined if it has too few or too many parts.
 */
export function resolveTableName(
  parts: readonly string[],
  lookup: SchemaLookup,
): { readonly database: string; readonly table: string } | undefined {
  const [first = '', second = '', third = ''] = parts;
  if (parts.length === 2) return { database: first, table: second };
  if (parts.length === 1) {
    const database = lookup.schema?.();
    return database === undefined ? undefined : { database, table: first };
  }
  if (parts.length !== 3) return undefined;
  if (sameName(first, CATALOG)) return { database: second, table: third };
  if (!sameName(first, SYSTEM_CATALOG)) return undefined;
  return { database: `${SYSTEM_CATALOG}.${second}`, table: third };
}

function namedQuery(scope: NamedQueryScope | undefined, name: string): NamedQueryScope | undefined {
  for (let each = scope; each !== undefined; each = each.parent) {
    if (sameName(each.name, name)) return each;
  }
  return undefined;
}

function namedQueryScan(named: NamedQueryScope, { analysis }: QueryScope): AnalysedRelation {
  const columns = new Map<number, { readonly column: Column; readonly source: number }>();
  const scanned = ({ id: source, type }: Column): Column => {
    const own = columns.get(source) ?? { column: analysis.column(type), source };
    columns.set(source, own);
    return own.column;
  };
  const fields = named.fields.map(
    (field): Field => ({
      ...field,
      column: scanned(field.column),
      qualifier: [named.name],
      ...(field.arrival && { arrival: scanned(field.arrival) }),
    }),
  );
  const relation: Relation = { kind: 'cte-scan', cte: named.cte, columns: [...columns.values()] };
  return { relation, fields };
}

function tableScan(
  schema: TableSchema,
  qualifier: readonly string[],
  { analysis }: QueryScope,
): AnalysedRelation {
  const columns: ScanColumn[] = [];
  const additions: ComputedColumn[] = [];
  const fields = schema.columns.map((shown): Field => {
    const { name, type, stored: source = shown } = shown;
    const column = analysis.column(source.type);
    columns.push({ column, source });
    const field = { name, qualifier, column, origin: { table: schema.ref, name } };
    // Tools that know only Timestream's tables, and the server's own statements, say `time`.
    if (source.name !== name) return { ...field, synonym: source.name };
    if (source.type.kind === type.kind) return field;
    const value = { kind: 'column', column: column.id, type: source.type } as const;
    const typed = analysis.column(type);
    additions.push({
      column: typed,
      expression: { kind: 'cast', mode: 'cast', type, value, isKey: true },
    });
    return { ...field, column: typed };
  });
  if (schema.hidden !== undefined) {
    const hidden = new Map<string, Column>();
    for (const source of schema.hidden) {
      const column = analysis.column(source.type);
      columns.push({ column, source });
      hidden.set(source.name === LOAD_COLUMN_NAME ? QUERIED_LOAD_COLUMN_NAME : source.name, column);
    }
    const timeAt = schema.columns.findIndex(({ kind }) => kind === 'time');
    const arrival = timeAt >= 0 && schema.hasArrival && hidden.get(ARRIVAL_COLUMN_NAME);
    const at = Math.max(timeAt, 0);
    if (fields[at]) fields[at] = { ...fields[at], hidden, ...(arrival && { arrival }) };
  }
  const input: Relation = { kind: 'scan', scan: analysis.scan(), table: schema.ref, columns };
  if (additions.length === 0) return { relation: input, fields };
  return { relation: { kind: 'extend', input, additions }, fields };
}

export function lookUpTable(
  lookup: QueryScope['analysis']['lookup'],
  database: string,
  table: string,
  at: ast.Position,
) {
  // The table is looked up first, so that a caller who may not read it does not learn whether its
  // database exists.
  const schema = lookup.table(database, table);
  if (schema !== undefined) return schema;
  if (lookup.database(database) === undefined) {
    throw unknownDatabase(database, `${database}.${table}`, at);
  }
  throw analysisError(at, `Table ${database}.${table} does not exist`);
}

export function unknownDatabase(database: string, identifier: string, at: ast.Position) {
  const text = `Requested database '${database}' not found for identifier '${identifier}'`;
  return new ServiceError('ValidationException', `${text} at line ${at.line}:${at.column}`);
}

/** The table that a statement changes, under its alias if it has one. */
export function targetRelation({ table, alias }: ast.Change | ast.Merge): ast.Relation {
  const relation = { kind: 'table', name: table, at: table.at } as const;
  return alias ? { kind: 'aliased', relation, alias, columns: [], at: table.at } : relation;
}

function aliased(node: ast.Aliased, context: FromContext): AnalysedRelation {
  const { relation, fields } = analyseFrom(node.relation, context);
  const { alias, columns } = node;
  checkAliases(columns, fields, alias);
  return {
    relation,
    fields: fields.map((field, at) => ({
      ...renamed(field, columns[at]),
      qualifier: [alias.name],
    })),
  };
}

export function checkAliases(
  columns: readonly ast.Identifier[],
  fields: readonly Field[],
  name: ast.Identifier,
): void {
  if (columns.length === 0 || columns.length === fields.length) return;
  const text = `Column alias list has ${columns.length} entries but '${name.name}' has`;
  throw analysisError(name.at, `${text} ${fields.length} columns available`);
}

export function renamed(field: Field, name: ast.Identifier | undefined): Field {
  return name === undefined ? field : { ...field, name: name.name, aliased: true };
}

// --- joins ---

function isLateral(node: ast.Relation): boolean {
  if (node.kind === 'aliased') return isLateral(node.relation);
  return node.kind === 'unnest' || node.kind === 'lateral';
}

/**
 * Rejects a condition on a join with UNNEST, which combines each row with the elements of its
 * arrays. Further conditions belong in WHERE.
 */
function rejectUnnestCondition({ right, criteria, type, at }: ast.Join): void {
  const unnested = right.kind === 'aliased' ? right.relation : right;
  if (unnested.kind !== 'unnest' || criteria === undefined) return;
  const isTrue =
    criteria.kind === 'on' &&
    criteria.condition.kind === 'boolean-literal' &&
    criteria.condition.value;
  if (isTrue) return;
  const name = type.toUpperCase();
  throw analysisError(at, `${name} JOIN involving UNNEST is only supported with condition ON TRUE`);
}

function joined(node: ast.Join, context: FromContext): AnalysedRelation {
  const left = analyseFrom(node.left, context);
  const outer = context.left ?? context.query.outer;
  const leftScope: Scope = { fields: left.fields, ...(outer && { parent: outer }) };
  // In a RIGHT or FULL join, rows of the right side exist without a row of the left side.
  const lateral = isLateral(node.right) && node.type !== 'right' && node.type !== 'full';
  rejectUnnestCondition(node);
  const right = analyseFrom(node.right, lateral ? { ...context, left: leftScope } : context);
  const { analysis } = context.query;
  const options = { node, left, right, lateral, analysis, ...(outer && { outer }) };
  return join(options, (condition) => {
    const fields = [...left.fields, ...right.fields];
    const scope = { fields, ...(outer && { parent: outer }) };
    const location = fromEnvironment(context, scope, 'JOIN clause');
    return analyseCondition(condition, location, 'JOIN ON clause');
  });
}

// --- UNNEST ---

function unnest(node: ast.Unnest, context: FromContext): AnalysedRelation {
  const { analysis, outer } = context.query;
  const scope = context.left ?? outer ?? { fields: [] };
  const env = fromEnvironment(context, scope, 'UNNEST');
  const fields: Field[] = [];
  const arrays = node.arguments.map((argument): UnnestedArray => {
    const array = entriesOfMap(analyseExpression(argument, env), argument.at);
    const elements = elementFields(array.type);
    if (elements === undefined) {
      throw analysisError(argument.at, `Cannot unnest type: ${displayType(array.type)}`);
    }
    const columns = elements.map(({ type }) => analysis.column(type));
    for (const [at, column] of columns.entries()) {
      const name = elements[at]?.name;
      fields.push({ column, qualifier: [], ...(name === undefined ? {} : { name }) });
    }
    const expandsRows = array.type.kind === 'timeseries' || isArrayOfRows(array.type);
    return { array, columns, expandsRows };
  });
  const ordinality = node.ordinality ? analysis.column(BIGINT) : undefined;
  if (ordinality) fields.push({ name: 'ordinality', qualifier: [], column: ordinality });
  return { relation: { kind: 'unnest', arrays, ...(ordinality && { ordinality }) }, fields };
}

/** A map is unnested as the array of its entries. */
function entriesOfMap(value: Expression, at: ast.Position): Expression {
  return value.type.kind === 'map'
    ? functionCall({ name: 'map_entries', args: [value], at })
    : value;
}

function isArrayOfRows(type: SqlType): boolean {
  return type.kind === 'array' && type.element.kind === 'row';
}

function elementFields(
  type: SqlType,
): readonly { readonly name?: string; readonly type: SqlType }[] | undefined {
  if (type.kind === 'timeseries') {
    return [
      { name: 'time', type: TIMESTAMP },
      { name: 'value', type: type.value },
    ];
  }
  if (type.kind !== 'array') return undefined;
  return type.element.kind === 'row' ? type.element.fields : [{ type: type.element }];
}
