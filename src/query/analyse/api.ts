/**
 * The analyser turns a statement's syntax tree into a typed tree, or throws a ValidationException
 * with the position of the error. It is pure: the catalog and the time are passed in.
 */

import { assertNever } from '../../base/assert.ts';
import { ALERT_HISTORY, activeAlertsSql } from '../../base/rows/alert-history.ts';
import type { LikePattern } from '../../base/text/like-matcher.ts';
import type * as ast from '../parse/api.ts';
import { parseStatement } from '../parse/api.ts';
import { Analysis } from './analysis.ts';
import { analysisError, notYet, syntaxError } from './errors.ts';
import { lookUpTable, resolveTableName, unknownDatabase } from './relations/from.ts';
import { analyseQuery } from './relations/query.ts';
import { type Destination, type OutputColumn, resultColumns } from './relations/result-columns.ts';
import type { SchemaLookup, TableSchema } from './schema-lookup.ts';
import { type AlteredTable, alteredTable } from './statements/alter-table.ts';
import {
  type AnalysedChange,
  analysedChange,
  countingQuery,
  type NamedChange,
  rowsQuery,
} from './statements/change.ts';
import { sortedForFiles } from './statements/copy-order.ts';
import { createdView, downsampledView } from './statements/create-view.ts';
import {
  analyseTableDefinition,
  type Definition,
  databaseNameOf,
  defaultRetention,
} from './statements/definitions.ts';
import { analyseCreateTableAs, analyseInsert, type Insertion } from './statements/insert.ts';
import { analyseMerge, countedMerge } from './statements/merge.ts';
import { type AnalysedRuleChange, analyseRuleChange } from './statements/rules.ts';
import { storedTypeOf } from './statements/table-columns.ts';
import { analyseUnload, type Unload } from './statements/unload.ts';
import { walk } from './tree.ts';
import type { ColumnId, Expression, Relation } from './typed.ts';
import type { SqlType } from './types.ts';

export { queryErrorText } from './functions/engine-texts.ts';
export {
  documentedFunctions,
  type FunctionFamily,
} from './functions/registry.ts';
export { CATALOG } from './relations/from.ts';
export type { OutputColumn } from './relations/result-columns.ts';
export type {
  ClientSession,
  ColumnKind,
  ColumnRef,
  SchemaLookup,
  TableRef,
  TableSchema,
} from './schema-lookup.ts';
export type { ColumnOrigin } from './scope.ts';
export type { AlteredTable } from './statements/alter-table.ts';
export type { AnalysedChange, NamedChange } from './statements/change.ts';
export {
  type Definition,
  databaseNameOf,
  type NewTable,
  noteOn,
} from './statements/definitions.ts';
export type { Insertion } from './statements/insert.ts';
export { type AnalysedRuleChange, ruleNameOf } from './statements/rules.ts';
export { isSpooled } from './statements/spooled-rows.ts';
export type { TableColumn } from './statements/table-columns.ts';
export { retentionOf, type TableProperties } from './statements/table-properties.ts';
export type { Unload } from './statements/unload.ts';
export type { Column, Relation } from './typed.ts';
export {
  arrayOf,
  displayType,
  type ResultColumn,
  type RowField,
  rowOf,
  type SqlType,
  VARCHAR,
} from './types.ts';

export interface StatementParameter {
  readonly name: string;
  /** `unknown` if the query does not determine the type. */
  readonly type: SqlType;
}

export interface AnalysedQuery {
  readonly kind: 'query';
  readonly relation: Relation;
  readonly columns: readonly OutputColumn[];
  /** The highest column id in use. A planner may allocate higher ones. */
  readonly lastColumn: ColumnId;
  /** Parameters without a value. Only PrepareQuery accepts them. */
  readonly parameters: readonly StatementParameter[];
  /** Present if the statement is valid, but probably does not mean what its sender intends. */
  readonly warning?: string;
}

/** SHOW and DESCRIBE, which read no rows. */
export type CatalogStatement =
  | {
      readonly kind: 'show-databases' | 'show-tables' | 'show-functions';
      readonly database?: string | undefined;
      readonly like?: LikePattern | undefined;
    }
  | { readonly kind: 'show-columns' | 'show-create-database'; readonly database: string }
  | {
      readonly kind:
        | 'describe'
        | 'show-measures'
        | 'show-tiles'
        | 'show-mutations'
        | 'show-create-table';
      readonly table: TableSchema;
      readonly like?: LikePattern | undefined;
    }
  | {
      readonly kind: 'show-objects';
      readonly table: TableSchema;
      readonly where: { readonly column: string; readonly value: string } | undefined;
    }
  | { readonly kind: 'show-alerts'; readonly database: string | undefined }
  | { readonly kind: 'show-queries' | 'show-members' | 'show-backups' };

export type AnalysedStatement =
  | AnalysedQuery
  | CatalogStatement
  | { readonly kind: 'explain'; readonly analyze: boolean; readonly statement: AnalysedStatement }
  | { readonly kind: 'unload'; readonly query: AnalysedQuery; readonly unload: Unload }
  | { readonly kind: 'change'; readonly change: AnalysedChange; readonly query: AnalysedQuery }
  | { readonly kind: 'named-change'; readonly change: NamedChange }
  | { readonly kind: 'definition'; readonly definition: Definition }
  | { readonly kind: 'insert'; readonly insertion: Insertion; readonly query: AnalysedQuery }
  | AnalysedRuleChange
  | AlteredTable;

/** `targets` resolves the table that the statement changes. */
export function analyse(
  statement: ast.AnyStatement,
  lookup: SchemaLookup,
  targets = lookup,
): AnalysedStatement {
  switch (statement.kind) {
    case 'create-database':
    case 'alter-database':
    case 'drop-database':
    case 'show-create-database':
      return databaseStatement(statement, lookup);
    case 'create-table':
    case 'drop-table':
    case 'set-properties':
    case 'add-column':
      return { kind: 'definition', definition: analyseTableDefinition(statement, targets) };
    case 'create-table-as':
    case 'insert':
      return insertion(statement, lookup, targets);
    case 'query-statement':
      return query(statement.query, lookup, 'client');
    case 'show-databases':
    case 'show-tables':
    case 'show-functions': {
      const { kind, database: written, like } = statement;
      if (written && lookup.database(written.name) === undefined) {
        throw unknownDatabase(written.name, written.name, written.at);
      }
      const chosen = kind === 'show-tables' ? lookup.schema?.() : undefined;
      return { kind, database: written?.name ?? chosen, like: likeOf(like) };
    }
    case 'show-columns':
      return columnsNamed(statement.database, lookup);
    case 'describe':
    case 'show-measures':
    case 'show-tiles':
    case 'show-mutations':
    case 'show-create-table': {
      const { kind, table, like } = statement;
      return { kind, table: tableNamed(table, lookup), like: likeOf(like) };
    }
    case 'show-objects':
      return shownObjects(statement, lookup);
    case 'show-queries':
    case 'show-members':
    case 'show-backups':
      return { kind: statement.kind };
    case 'delete':
    case 'undelete':
    case 'update': {
      const analysis = changing(statement, lookup, targets);
      const rows = query(rowsQuery(statement), lookup, 'table', analysis);
      return { kind: 'change', change: analysedChange(statement, rows, targets), query: rows };
    }
    case 'merge': {
      const analysis = new Analysis(lookup);
      const { insertion, ...rows } = analyseMerge(statement, targets, analysis);
      return { kind: 'insert', insertion, query: completed(rows, analysis) };
    }
    case 'undelete-mutation':
    case 'undo-import':
      return undo(statement, lookup);
    case 'comment-on':
    case 'drop-column':
    case 'drop-measure':
    case 'rename-column':
    case 'rename-table':
    case 'undelete-table':
      return tableStatement(statement, lookup);
    case 'set-data-type':
      return typeChange(statement, lookup);
    case 'create-view':
    case 'drop-view':
      return viewStatement(statement, lookup);
    case 'create-rule':
    case 'drop-rule':
    case 'pause-rule': {
      const analysis = new Analysis(lookup);
      const queryOf = (node: ast.Query) => query(node, lookup, 'client', analysis);
      return withWarning(analyseRuleChange(statement, queryOf, lookup), analysis);
    }
    case 'show-alerts':
    case 'show-active-alerts':
      return shownAlerts(statement, lookup);
    case 'explain':
      return explain(statement, lookup, targets);
    case 'unload':
      return unload(statement, lookup);
    default:
      return assertNever(statement, 'statement');
  }
}

function insertion(
  statement: ast.Insert | ast.CreateTableAs,
  lookup: SchemaLookup,
  targets: SchemaLookup,
): AnalysedStatement {
  const analysis = new Analysis(lookup);
  const sourceOf = (node: ast.Query) => query(node, lookup, 'table', analysis);
  if (statement.kind !== 'insert')
    return analyseCreateTableAs(statement, targets, sourceOf(statement.query), analysis);
  const insert = analyseInsert(statement, targets, sourceOf, analysis);
  // The sub-queries of ON CONFLICT are analysed after the query, and may have added a warning.
  return { ...insert, query: withWarning(insert.query, analysis) };
}

function databaseStatement(
  statement: ast.DatabaseStatement,
  lookup: SchemaLookup,
): AnalysedStatement {
  const { kind, isConditional } = statement;
  const database = databaseNameOf(statement);
  if (kind !== 'create-database' && !isConditional && lookup.database(database) === undefined) {
    throw unknownDatabase(database, database, statement.database.at);
  }
  if (kind === 'show-create-database') return { kind, database };
  const retention = defaultRetention(statement);
  return { kind: 'definition', definition: { kind, database, isConditional, retention } };
}

function unload(statement: ast.Unload, lookup: SchemaLookup): AnalysedStatement {
  const isParquet = statement.options.some(
    ({ name, value }) =>
      /^format$/i.test(name.name) &&
      value.kind === 'string-literal' &&
      /^parquet$/i.test(value.value),
  );
  const rows = query(statement.query, lookup, isParquet ? 'parquet' : 'csv');
  const unloaded = { ...rows, relation: sortedForFiles(rows.relation, rows.columns) };
  return { kind: 'unload', query: unloaded, unload: analyseUnload(statement, unloaded.columns) };
}

function undo({ kind, table, id, returnsId }: ast.Undo, lookup: SchemaLookup): AnalysedStatement {
  const { ref } = tableNamed(table, lookup);
  return { kind: 'named-change', change: { kind, table: ref, target: id.value, returnsId } };
}

/** The name is that of a database, or of a table if the client has set a database. */
function columnsNamed({ name, at }: ast.Identifier, lookup: SchemaLookup): AnalysedStatement {
  if (lookup.database(name) !== undefined) return { kind: 'show-columns', database: name };
  const schema = lookup.schema?.();
  if (schema === undefined) throw unknownDatabase(name, name, at);
  return { kind: 'describe', table: lookUpTable(lookup, schema, name, at) };
}

function changing({ table }: ast.Change, lookup: SchemaLookup, targets: SchemaLookup): Analysis {
  const analysis = new Analysis(lookup);
  analysis.target = { name: table, lookup: targets };
  return analysis;
}

function explain(
  { statement, analyze }: ast.Explain,
  lookup: SchemaLookup,
  targets: SchemaLookup,
): AnalysedStatement {
  if (statement.kind === 'merge') {
    if (analyze) throw notYet('EXPLAIN ANALYZE of MERGE');
    const analysis = new Analysis(lookup);
    return completed(countedMerge(statement, targets, analysis), analysis);
  }
  const analysed = analyse(statement, lookup, targets);
  if (analysed.kind === 'named-change') throw notYet(`EXPLAIN of ${analysed.change.kind}`);
  if (analysed.kind !== 'change') return { kind: 'explain', analyze, statement: analysed };
  const { kind } = analysed.change;
  if (analyze) throw notYet(`EXPLAIN ANALYZE of ${kind.toUpperCase()}`);
  // No query can read deleted rows.
  if (kind === 'undelete') throw notYet('EXPLAIN of UNDELETE');
  // The number of affected rows is more useful than a plan.
  const change = statement as ast.Change;
  return query(countingQuery(change), lookup, 'client', changing(change, lookup, targets));
}

function query(
  node: ast.Query,
  lookup: SchemaLookup,
  destination: Destination,
  analysis = new Analysis(lookup),
): AnalysedQuery {
  const analysed = analyseQuery(node, { analysis });
  return completed(resultColumns(analysed, destination, analysis, node.at), analysis);
}

function completed(
  { relation, columns }: Pick<AnalysedQuery, 'relation' | 'columns'>,
  analysis: Analysis,
): AnalysedQuery {
  const parameters = inferParameters(relation, analysis.unbound);
  const { lastColumn } = analysis;
  const analysed: AnalysedQuery = { kind: 'query', relation, columns, lastColumn, parameters };
  return withWarning(analysed, analysis);
}

function withWarning<Analysed extends { readonly warning?: string }>(
  analysed: Analysed,
  { warnings }: Analysis,
): Analysed {
  return warnings === undefined ? analysed : { ...analysed, warning: warnings.join(' ') };
}

function shownObjects(
  { kind, table, where }: Extract<ast.Statement, { kind: 'show-objects' }>,
  lookup: SchemaLookup,
): CatalogStatement {
  const condition = where && { column: where.column.name, value: where.value.value };
  return { kind, table: tableNamed(table, lookup), where: condition };
}

/** The rules are in the catalog, while the active alerts are the result of a query. */
function shownAlerts(
  { kind, database: written, at }: Extract<ast.RuleStatement, { readonly database: unknown }>,
  lookup: SchemaLookup,
): AnalysedStatement {
  const database = written?.name ?? lookup.schema?.();
  const hasHistory = database !== undefined && lookup.table(database, ALERT_HISTORY) !== undefined;
  if (database !== undefined && lookup.database(database) === undefined)
    throw unknownDatabase(database, database, written?.at ?? at);
  if (kind === 'show-alerts') return { kind, database };
  if (database === undefined) throw analysisError(at, 'Write SHOW ACTIVE ALERTS FROM database');
  return analyse(parseStatement(activeAlertsSql(hasHistory ? database : undefined)), lookup);
}

function likeOf(like: ast.LikePattern | undefined): LikePattern | undefined {
  return like && { pattern: like.pattern.value, escape: like.escape?.value };
}

function tableStatement(statement: ast.TableStatement, lookup: SchemaLookup): AnalysedStatement {
  if (statement.kind === 'drop-measure') {
    const { ref: table } = tableNamed(statement.table, lookup);
    const { kind, measure } = statement;
    return {
      kind: 'named-change',
      change: { kind, table, target: measure.name, returnsId: false },
    };
  }
  if (statement.kind !== 'undelete-table') {
    return alteredTable(statement, tableNamed(statement.table, lookup), lookup);
  }
  const ref = placeOf(statement.table, lookup);
  // A caller who may not create the table must not learn whether it existed.
  lookup.table(ref.database, ref.table);
  return alteredTable(statement, { ref }, lookup);
}

function typeChange(statement: ast.SetDataType, lookup: SchemaLookup): AnalysedStatement {
  const { kind, column } = statement;
  const { ref: table } = tableNamed(statement.table, lookup);
  const conversion = { type: storedTypeOf(statement.type), statement };
  return {
    kind: 'named-change',
    change: { kind, table, target: column.name, conversion, returnsId: false },
  };
}

function viewStatement(
  statement: ast.CreateView | ast.DropView,
  lookup: SchemaLookup,
): AlteredTable {
  const table = { ref: placeOf(statement.table, lookup) };
  if (statement.kind === 'drop-view') {
    const { kind, isMaterialized, ifExists } = statement;
    return { kind: 'alter-table', table, change: { kind, isMaterialized, ifExists } };
  }
  const { query: body } = statement;
  const analysis = new Analysis(lookup);
  const queryOf = (node: ast.Query) => query(node, lookup, 'view', analysis);
  const change =
    body.kind === 'downsample'
      ? downsampledView(statement, body.every, tableNamed(body.table, lookup).ref)
      : createdView({ ...statement, query: body }, queryOf, lookup);
  return withWarning<AlteredTable>({ kind: 'alter-table', table, change }, analysis);
}

function tableNamed(name: ast.QualifiedName, lookup: SchemaLookup): TableSchema {
  const { database, table } = placeOf(name, lookup);
  return lookUpTable(lookup, database, table, name.at);
}

function placeOf({ parts, at }: ast.QualifiedName, lookup: SchemaLookup) {
  const names = parts.map((part) => part.name);
  const location = resolveTableName(names, lookup);
  if (location === undefined) throw syntaxError(at);
  return location;
}

/** The type of a parameter is the one that it is first coerced to. */
function inferParameters(
  relation: Relation,
  unbound: ReadonlyMap<string, SqlType>,
): readonly StatementParameter[] {
  const types = new Map(unbound);
  const expression = (each: Expression) => {
    if (each.kind !== 'cast' || each.value.kind !== 'parameter') return;
    if (types.get(each.value.name)?.kind === 'unknown') types.set(each.value.name, each.type);
  };
  if (types.size > 0) walk(relation, { expression });
  return [...types].map(([name, type]) => ({ name, type }));
}

export { literal } from './build.ts';
export { binnedColumn, withInstantBins } from './expressions/bin-grids.ts';
export type { TableField } from './schema-lookup.ts';
export { columnsUsedIn, isVolatileCall, walk } from './tree.ts';
export type { ColumnId, ScanColumn } from './typed.ts';
