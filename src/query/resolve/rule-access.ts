/**
 * Checks the permissions of the statements about alerts and recording rules, and finds the tables
 * that a new rule reads. Policies treat a rule as the scheduled query `DATABASE.NAME`.
 */
import { type Action, tableResource } from '../../base/caller.ts';
import { validation } from '../../base/errors.ts';
import { ALERT_HISTORY } from '../../base/rows/alert-history.ts';
import type { PromqlSource, TableName } from '../../catalog/api.ts';
import { isNumeric, parsePromql, queryRequest, tableOfSelector } from '../../promql/api.ts';
import { type AnalysedRuleChange, ruleNameOf } from '../analyse/api.ts';
import type { RuleStatement } from '../parse/api.ts';
import type { CatalogLookup } from './catalog-lookup.ts';

const ACTIONS = {
  'create-rule': 'timestream:CreateScheduledQuery',
  'pause-rule': 'timestream:UpdateScheduledQuery',
  'drop-rule': 'timestream:DeleteScheduledQuery',
} as const satisfies Record<string, Action>;

const TABLE_RESOURCE = /^database\/([^/]+)\/table\/(.+)$/s;

export function ruleResource({ database, name }: { database: string; name: string }): string {
  return `scheduled-query/${database}.${name}`;
}

/** Throws AccessDeniedException, before anything is looked up. */
export function authorizeRule(
  statement: Extract<RuleStatement, { readonly rule: unknown }>,
  lookup: CatalogLookup,
): void {
  const named = ruleNameOf(statement.rule, lookup);
  lookup.use(ACTIONS[statement.kind], ruleResource(named));
  if (statement.kind === 'create-rule' && statement.ifExists === 'replace')
    lookup.use('timestream:UpdateScheduledQuery', ruleResource(named));
  // The history decides what is sent to the destinations, so every change of a rule writes to it.
  const history = tableResource({ database: named.database, table: ALERT_HISTORY });
  lookup.use('timestream:WriteRecords', history);
}

/** Adds the tables that the analysis has read. Throws ValidationException for invalid PromQL. */
export function withTablesOfRule(
  statement: AnalysedRuleChange,
  lookup: CatalogLookup,
): AnalysedRuleChange {
  const { change } = statement;
  if (change.kind !== 'create-rule') return statement;
  const { promql, kind } = change.rule;
  if (promql !== undefined) authorizeSelectors(promql, lookup);
  if (promql !== undefined && kind === 'recording')
    lookup.use('timestream:WriteRecords', tableResource(promql));
  const selected = lookup.uses.filter(([action]) => action === 'timestream:Select');
  const reads = [...new Set(selected.map(([, resource]) => resource))].flatMap((resource) => {
    const [, database, table] = TABLE_RESOURCE.exec(resource) ?? [];
    return database === undefined || table === undefined ? [] : { database, table };
  });
  return { ...statement, change: { ...change, rule: { ...change.rule, reads } } };
}

function authorizeSelectors(source: PromqlSource, lookup: CatalogLookup): void {
  const root = parsePromql(source.expression);
  if (!isNumeric(root))
    throw validation(`A rule needs a scalar or an instant vector, not a ${root.type}.`);
  const { selections } = queryRequest(source.expression, { startMs: 0, endMs: 0, stepMs: 0 });
  for (const { matchers } of selections) {
    const { table }: { table: TableName } = tableOfSelector(matchers, source);
    lookup.use('timestream:Select', tableResource(table));
    if (lookup.entry(table) === undefined)
      throw validation(`The table ${table.database}.${table.table} does not exist.`);
  }
}
