/**
 * Analyses and authorizes a statement. The required permissions depend on the kind of statement and
 * are checked before any catalog lookup:
 *
 *     SELECT … FROM a.b        Select of a.b; SelectValues if it has no table at all
 *     UNLOAD (…) TO 's3://…'   Select and Unload of its tables, PutObject under the prefix
 *     DELETE FROM a.b …        Select and DeleteRecords of a.b, also to EXPLAIN or UNDELETE it
 *     UNDO IMPORT … FROM a.b   the same
 *     UPDATE a.b …             Select and UpdateRecords of a.b, also to EXPLAIN it
 *     MERGE INTO a.b …         Select of a.b, and what each of its clauses needs as a statement
 *     sub-queries of these     Select of their tables, like the source of a MERGE
 *     ALTER TABLE … DROP …     DeleteRecords
 *     … SET DATA TYPE          Select, UpdateRecords and UpdateTable
 *     COMMENT ON, ALTER TABLE  UpdateTable; to rename a table CreateTable for the new name, too
 *     UNDELETE TABLE a.b       CreateTable
 *     CREATE, DROP             CreateTable, DeleteTable, CreateDatabase or DeleteDatabase
 *     INSERT INTO a.b …        WriteRecords of a.b, and Select of the tables that it reads
 *     CREATE TABLE a.b AS …    the same, and CreateTable of a.b
 *     CREATE VIEW a.v AS …     Select of its tables, CreateTable of a.v; to replace it UpdateTable
 *     DROP VIEW a.v            DeleteTable
 *     CREATE ALERT a.r AS …    CreateScheduledQuery, WriteRecords of a.alert_history, and Select of
 *                              its tables; to replace it UpdateScheduledQuery
 *     CREATE RECORDING RULE    the same, and WriteRecords of its table
 *     ALTER ALERT, DROP ALERT  UpdateScheduledQuery, DeleteScheduledQuery
 *     SHOW, DESCRIBE           the API action that returns the same information
 */

import { type Action, databaseResource, tableResource } from '../../base/caller.ts';
import { validation } from '../../base/errors.ts';
import { type AccountState, sourceOf } from '../../catalog/api.ts';
import { type AlteredTable, type AnalysedStatement, analyse } from '../analyse/api.ts';
import type { ClientSession } from '../analyse/schema-lookup.ts';
import type { AnyStatement } from '../parse/api.ts';
import { CatalogLookup, type Reader } from './catalog-lookup.ts';
import { authorizeRule, withTablesOfRule } from './rule-access.ts';
import { targetLookup } from './target-lookup.ts';

interface AnalysisContext {
  readonly state: AccountState;
  readonly caller: Reader;
  /** An additional action that the caller must be allowed on the same resources. */
  readonly action?: Action | undefined;
  /** Default database for unqualified table names. */
  readonly schema?: string | undefined;
  readonly session?: ClientSession | undefined;
}

/** Throws ValidationException and AccessDeniedException. */
export function analysed(
  tree: AnyStatement,
  { state, caller, action, schema, session }: AnalysisContext,
): { readonly statement: AnalysedStatement; readonly lookup: CatalogLookup } {
  const inner = tree.kind === 'explain' ? tree.statement : tree;
  const more = action === undefined ? [] : [action];
  const lookup = new CatalogLookup(state, caller, {
    actions: [...more, ...actionsOf(inner)],
    schema,
    // A view has the same meaning for all of its readers, and a rule runs without a client.
    session: inner.kind === 'create-view' || inner.kind === 'create-rule' ? undefined : session,
    viewsAs: viewModeOf(inner),
  });
  if (inner.kind === 'show-databases') lookup.use('timestream:ListDatabases', '*');
  if (inner.kind === 'show-tables') {
    const database = inner.database?.name ?? schema;
    lookup.use('timestream:ListTables', database ? databaseResource(database) : '*');
  }
  // If the client has set a default database, the name may also refer to a table in it.
  const isTable = inner.kind === 'show-columns' && schema && !lookup.database(inner.database.name);
  if (inner.kind === 'show-columns' && !isTable) authorizeAllTables(lookup, inner.database.name);
  const targets = targetLookup(inner, lookup, more);
  if ('rule' in inner) authorizeRule(inner, lookup);
  const analysis = analyse(tree, lookup, targets);
  const statement =
    analysis.kind === 'rule-change'
      ? withTablesOfRule(analysis, lookup)
      : withMeasureResolved(analysis, lookup);
  if (statement.kind === 'alter-table') authorizeView(statement, lookup);
  if (tree.kind === 'explain') authorizeSources(lookup);
  if (lookup.uses.length === 0) {
    for (const each of [...more, 'timestream:SelectValues'] as const) lookup.use(each, '*');
  }
  if (statement.kind === 'alter-table' && statement.change.kind === 'rename') {
    lookup.use('timestream:CreateTable', tableResource(statement.change.to));
  }
  const unloading = statement.kind === 'explain' ? statement.statement : statement;
  if (unloading.kind === 'unload') {
    const { bucket, prefix } = unloading.unload;
    for (const directory of [prefix, `${prefix}results/`]) {
      lookup.use('s3:PutObject', `${bucket}/${directory}`);
    }
  }
  return { statement, lookup };
}

function viewModeOf(statement: AnyStatement) {
  if (statement.kind === 'create-view' && statement.isMaterialized) return 'result';
  // The table of a statement with a condition has a lookup of its own (target-lookup.ts).
  if ('where' in statement) return 'query';
  return statement.kind in CHANGE_ACTIONS ? 'stored' : 'query';
}

/** A plan counts the rows that each scan reads, which a materialized view may otherwise hide. */
function authorizeSources(lookup: CatalogLookup): void {
  for (const view of lookup.views.all) {
    const source = sourceOf(lookup.state, view);
    if (source === undefined) continue;
    lookup.use(
      'timestream:Select',
      tableResource({ database: source.database, table: source.name }),
    );
  }
}

function authorizeView({ table: { ref }, change }: AlteredTable, lookup: CatalogLookup): void {
  if (change.kind === 'drop-view') lookup.use('timestream:DeleteTable', tableResource(ref));
  if (change.kind !== 'create-view') return;
  lookup.use('timestream:CreateTable', tableResource(ref));
  // The readers of the source will see its rows.
  if (change.materialized?.isDownsampled)
    lookup.use('timestream:UpdateTable', tableResource(change.materialized.source));
  if (change.ifExists !== 'replace') return;
  lookup.use('timestream:UpdateTable', tableResource(ref));
  const replaced = lookup.entry(ref);
  if (lookup.views.all.some((view) => view === replaced))
    throw validation('A view cannot read itself.');
}

/** DROP COLUMN means DROP MEASURE if the name is that of a measure, and of no column. */
function withMeasureResolved(
  statement: AnalysedStatement,
  lookup: CatalogLookup,
): AnalysedStatement {
  if (statement.kind !== 'alter-table' || statement.change.kind !== 'drop-column') return statement;
  const { ref: table } = statement.table;
  const { column: target } = statement.change;
  const schema = lookup.entry(table)?.schema;
  if (!schema?.measures.has(target) || schema.formerNames.has(target)) return statement;
  const folded = target.toLowerCase();
  if (schema.columns.some(({ name }) => name.toLowerCase() === folded)) return statement;
  return {
    kind: 'named-change',
    change: { kind: 'drop-measure', table, target, returnsId: false },
  };
}

/** Requires the permissions to list and describe all tables in the database. */
function authorizeAllTables(lookup: CatalogLookup, database: string): void {
  lookup.use('timestream:ListTables', databaseResource(database));
  for (const table of lookup.state.databases.get(database)?.tables.sortedKeys ?? []) {
    lookup.use('timestream:DescribeTable', tableResource({ database, table }));
  }
}

/** The actions of statements that change rows, as policies and the log name them. */
export const CHANGE_ACTIONS = {
  delete: 'DeleteRecords',
  undelete: 'DeleteRecords',
  'undelete-mutation': 'DeleteRecords',
  'undo-import': 'DeleteRecords',
  'drop-measure': 'DeleteRecords',
  update: 'UpdateRecords',
  'set-data-type': 'UpdateRecords',
} as const;

/** Returns the actions that the caller must be allowed on each table in the statement. */
function actionsOf({ kind }: AnyStatement): readonly Action[] {
  switch (kind) {
    case 'describe':
    case 'show-tiles':
    case 'show-mutations':
    case 'show-create-table':
      return ['timestream:DescribeTable'];
    case 'show-measures':
      return ['timestream:ListMeasures'];
    case 'unload':
      return ['timestream:Select', 'timestream:Unload'];
    case 'undelete-mutation':
    case 'undo-import':
      return ['timestream:Select', `timestream:${CHANGE_ACTIONS[kind]}`];
    case 'set-data-type':
      return ['timestream:Select', 'timestream:UpdateRecords', 'timestream:UpdateTable'];
    case 'drop-column':
    case 'drop-measure':
      return ['timestream:DeleteRecords'];
    case 'undelete-table':
      return ['timestream:CreateTable'];
    case 'comment-on':
    case 'rename-table':
    case 'rename-column':
      return ['timestream:UpdateTable'];
    default:
      return ['timestream:Select'];
  }
}
