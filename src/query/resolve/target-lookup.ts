/**
 * Authorizes and resolves the database or table that a statement changes. It needs other
 * permissions than the tables that the statement reads, and usually cannot be a view.
 */
import { type Action, databaseResource } from '../../base/caller.ts';
import { validation } from '../../base/errors.ts';
import { isMaterialized, type TableEntry } from '../../catalog/api.ts';
import { databaseNameOf, type SchemaLookup } from '../analyse/api.ts';
import type { AnyStatement } from '../parse/api.ts';
import { CatalogLookup, type Reader } from './catalog-lookup.ts';

const ACTIONS: Readonly<Partial<Record<AnyStatement['kind'], readonly Action[]>>> = {
  'create-database': ['timestream:CreateDatabase'],
  'alter-database': ['timestream:UpdateDatabase'],
  'drop-database': ['timestream:DeleteDatabase'],
  'show-create-database': ['timestream:DescribeDatabase'],
  'create-table': ['timestream:CreateTable'],
  'create-table-as': ['timestream:CreateTable', 'timestream:WriteRecords'],
  'drop-table': ['timestream:DeleteTable'],
  'set-properties': ['timestream:UpdateTable'],
  'add-column': ['timestream:UpdateTable'],
  insert: ['timestream:WriteRecords'],
  merge: ['timestream:Select'],
  delete: ['timestream:Select', 'timestream:DeleteRecords'],
  undelete: ['timestream:Select', 'timestream:DeleteRecords'],
  update: ['timestream:Select', 'timestream:UpdateRecords'],
};

/** The actions of the clauses of MERGE, as policies and the log name them. */
export const MERGE_ACTIONS = {
  'merge-insert': 'WriteRecords',
  'merge-update': 'UpdateRecords',
  'merge-delete': 'DeleteRecords',
} as const;

/**
 * Returns undefined for other statements. The permissions, which include `more`, are recorded in
 * `lookup`.
 */
export function targetLookup(
  statement: AnyStatement,
  lookup: CatalogLookup,
  more: readonly Action[],
): SchemaLookup | undefined {
  const own = ACTIONS[statement.kind];
  if (own === undefined) return undefined;
  const actions = [...more, ...own];
  if (statement.kind === 'insert' && statement.onConflict?.assignments)
    actions.push('timestream:UpdateRecords');
  const clauses = statement.kind === 'merge' ? statement.clauses : [];
  for (const kind of new Set(clauses.map((clause) => clause.kind)))
    actions.push(`timestream:${MERGE_ACTIONS[kind]}`);
  if ('isConditional' in statement && 'database' in statement) {
    for (const action of actions) lookup.use(action, databaseResource(databaseNameOf(statement)));
  }
  const writer: Reader = { require: (action, resource) => lookup.use(action, resource) };
  // These statements can also change the stored rows of a materialized view.
  if ('isPermanent' in statement) {
    const hasLoads = statement.kind !== 'update';
    return new CatalogLookup(lookup.state, writer, {
      actions,
      hasLoads,
      viewsAs: 'stored',
    });
  }
  const targets = new CatalogLookup(lookup.state, writer, { actions });
  return {
    database: (name) => lookup.database(name),
    schema: () => lookup.schema(),
    table(database, table) {
      const schema = targets.table(database, table);
      const entry = targets.entry({ database, table });
      if (entry?.view !== undefined) checkView(entry, statement);
      const declaredNames = () => entry?.schema.declaredColumns?.map(({ name }) => name);
      return schema && { ...schema, declaredNames };
    },
  };
}

function checkView(view: TableEntry, { kind }: AnyStatement): void {
  // For a new table, the catalog reports that the name is taken.
  if (kind === 'create-table' || kind === 'create-table-as') return;
  if (kind === 'set-properties' && isMaterialized(view)) return;
  const what = isMaterialized(view) ? 'materialized view' : 'view';
  const advice =
    kind === 'drop-table' ? `use DROP ${what.toUpperCase()}` : 'this statement needs a table';
  throw validation(`${view.database}.${view.name} is a ${what}: ${advice}.`);
}
