/**
 * Executes the statements that create, pause and drop alerts and recording rules. The first rule of
 * a database also creates the table for its history. jobs/alerts/ evaluates the rules.
 */
import { ServiceError, validation } from '../../base/errors.ts';
import {
  ALERT_HISTORY,
  createHistorySql,
  HISTORY_DIMENSIONS,
  HISTORY_MEASURES,
} from '../../base/rows/alert-history.ts';
import { NAME_LABEL } from '../../base/rows/metric-names.ts';
import type { RuleChange, RuleDefinition, TableEntry } from '../../catalog/api.ts';
import { metricSeries } from '../../ingest/api.ts';
import { parseTemplate } from '../../promql/api.ts';
import type { AnalysedRuleChange } from '../../query/analyse/api.ts';
import { columnsOf, type FixedResult } from '../../query/execute/api.ts';
import { parseStatement } from '../../query/parse/api.ts';
import { analysed, ruleResource } from '../../query/resolve/api.ts';
import { ALTER_COLUMNS } from '../result-columns.ts';
import { type ChangeDeps, inTransaction, type StatementRun } from '../sent-statement.ts';
import { Definitions } from './definitions.ts';

const OPERATIONS: Readonly<Record<RuleChange['kind'], string>> = {
  'create-rule': 'CreateScheduledQuery',
  'pause-rule': 'UpdateScheduledQuery',
  'drop-rule': 'DeleteScheduledQuery',
};

/** Checks what the analyser cannot, and returns the columns of the result. Throws ValidationException. */
export function planRuleChange({ change, columns }: AnalysedRuleChange): FixedResult['columns'] {
  if (change.kind !== 'create-rule') return ALTER_COLUMNS;
  const { rule, name } = change;
  if (rule.kind === 'recording') {
    const metric = rule.title ?? name;
    const labels = rule.labels.map(([name, value]) => ({ name, value }));
    const series = metricSeries(metric, labels);
    if (typeof series === 'string')
      throw validation(`The metric ${metric} cannot be stored: ${series}`);
    if (labels.some((label) => label.name === NAME_LABEL))
      throw validation(`A recording rule cannot set the label ${NAME_LABEL}.`);
    return ALTER_COLUMNS;
  }
  for (const [key, text] of [...rule.labels, ...rule.annotations]) {
    try {
      parseTemplate(text, columns);
    } catch (error) {
      if (!(error instanceof ServiceError)) throw error;
      throw validation(`The template of '${key}' is not valid: ${error.message}.`);
    }
  }
  return [...ALTER_COLUMNS, ...columnsOf({ note: 'varchar' })];
}

/** Resolves with the row of the result, when the change is durable and visible on all members. */
export async function runRuleChange(
  change: RuleChange,
  run: StatementRun & { readonly signal: AbortSignal },
  deps: ChangeDeps,
): Promise<readonly string[]> {
  const { accountId, userId } = run.request.caller;
  const account = deps.catalog.forAccount(accountId);
  const isAlert = change.kind === 'create-rule' && change.rule.kind === 'alert';
  const note = isAlert ? destinationsNote(change.rule, deps.destinationsOf(accountId)) : [];
  const audited = { operations: [OPERATIONS[change.kind]], resource: ruleResource(change) };
  await inTransaction(deps, run, audited, (own) =>
    own.alter(async () => {
      if (change.kind !== 'create-rule') return await account.changeRule(change);
      deps.catalog.compatibility.require('rules');
      await provideHistory(change.database, run, deps);
      await account.changeRule({ ...change, creator: userId });
    }),
  );
  return ['true', note].flat();
}

/** Says where the alert is sent, because an alert that goes nowhere is easy to overlook. */
function destinationsNote({ notify }: RuleDefinition, known: readonly string[]): string {
  const advice = 'An administrator names destinations with --alert-destinations.';
  const unknown = notify?.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    const others = known.length > 0 ? `Use one of: ${known.join(', ')}.` : advice;
    throw validation(`There is no destination '${unknown}'. ${others}`);
  }
  const names = notify ?? known;
  if (names.length > 0) return `Notifications go to ${names.join(', ')}.`;
  const recorded = `No notification is sent; changes are only recorded in ${ALERT_HISTORY}.`;
  return known.length > 0 ? recorded : `${recorded} ${advice}`;
}

/** Creates the database's history with the caller's permissions, unless it exists. */
async function provideHistory(database: string, { request }: StatementRun, deps: ChangeDeps) {
  const { caller } = request;
  const account = deps.catalog.forAccount(caller.accountId);
  const name = { database, table: ALERT_HISTORY };
  if (account.findTable(name) === undefined) {
    const tree = parseStatement(createHistorySql(database));
    const { statement } = analysed(tree, { state: account.state, caller });
    if (statement.kind !== 'definition') throw new Error('the history is not a definition');
    const { definition } = statement;
    await new Definitions(deps, caller).conditionally(definition);
  }
  if (isHistory(account.table(name))) return;
  throw validation(
    `Alerts keep their state in ${database}.${ALERT_HISTORY}, but that is another table. Rename it.`,
  );
}

function isHistory({ schema, view }: TableEntry): boolean {
  return (
    view === undefined &&
    schema.kind.isPlain &&
    schema.dimensions.join() === HISTORY_DIMENSIONS.join() &&
    Object.entries(HISTORY_MEASURES).every(([name, type]) => schema.column(name)?.type === type)
  );
}
