/**
 * Makes the plan of a statement from its text: parse → analyse → plan. This runs in the main thread
 * and awaits nothing, so it sees one state of the catalog. If the statement differs from an earlier
 * one only in constants, it takes the earlier plan (statement-forms.ts).
 */

import type { Action } from '../../../base/caller.ts';
import { validation } from '../../../base/errors.ts';
import { type AccountCatalog, type AlterTable, decideAlterTable } from '../../../catalog/api.ts';
import { type Clock, nowNanos } from '../../../host/clock.ts';
import type {
  AlteredTable,
  AnalysedQuery,
  AnalysedStatement,
  ResultColumn,
  Unload,
} from '../../analyse/api.ts';
import type { ColumnId, Expression } from '../../analyse/typed.ts';
import { formatDouble } from '../../functions/format-double.ts';
import { parseStatement } from '../../parse/api.ts';
import { planQuery, type QueryPlan } from '../../plan/api.ts';
import { columnsOf, type FixedResult } from '../run/fixed-pages.ts';
import { type WireType, wireType } from '../run/page-encoder.ts';
import { UNLOAD_COLUMNS } from '../unload/files-task.ts';
import { analysed } from './analyse-allowed.ts';
import { CatalogLookup, type Reader, type Use } from './catalog-lookup.ts';
import { catalogRows, type HotTiles } from './catalog-rows.ts';
import { explainResult } from './explain.ts';
import { type SelectedRows, selectedRows } from './selected-rows.ts';
import type { StatementForms } from './statement-forms.ts';

export interface PlanningParts {
  /** The catalog of the account that asks. */
  readonly catalog: Pick<AccountCatalog, 'state'>;
  /** Who asks. */
  readonly caller: Reader;
  /** The database of tables that are named without one. */
  readonly schema?: string | undefined;
  readonly clock: Clock;
  /** Counts the plans that are made. */
  readonly plans?: { inc(): void };
  /** Plans of earlier statements. Without them every statement is planned from the start. */
  readonly forms?: StatementForms;
  /** Says how many hot rows tiles have, for SHOW TILES. */
  readonly memory?: HotTiles;
}

export interface PlanningOptions {
  /**
   * Whether kernels may be planned, and scans decide conditions. Otherwise SQL computes everything,
   * for comparison.
   */
  readonly kernels: boolean;
  /** The value of now() in the statement. */
  readonly nowNanos: bigint;
}

export type PlannedStatement = FixedStatement | PlannedQuery | ChangeStatement | AlterStatement;

/** A statement whose rows are known without reading any table. */
export interface FixedStatement {
  readonly kind: 'fixed';
  readonly result: FixedResult;
  readonly uses: readonly Use[];
}

/** A statement that changes rows, and answers with their number. */
export interface ChangeStatement {
  readonly kind: 'change';
  readonly columns: FixedResult['columns'];
  readonly rows: SelectedRows;
  readonly uses: readonly Use[];
}

/** A statement that changes what the catalog says of a table. */
export interface AlterStatement {
  readonly kind: 'alter';
  readonly columns: FixedResult['columns'];
  readonly request: AlterTable;
  readonly uses: readonly Use[];
}

export interface PlannedQuery extends PlanningOptions {
  readonly kind: 'query';
  readonly query: AnalysedQuery;
  readonly plan: QueryPlan;
  readonly lookup: CatalogLookup;
  /** Set for EXPLAIN: `plan` shows only the plan, `run` (ANALYZE) also runs the statement. */
  readonly explained: 'plan' | 'run' | undefined;
  /** Present if the result goes to a bucket. */
  readonly unload?: Unload;
  readonly times: PlanningTimes;
}

/** The times that the steps of planning took, in milliseconds. */
export interface PlanningTimes {
  readonly parse: number;
  readonly analyse: number;
  readonly plan: number;
}

/** The columns of the answer to a statement that changes rows: their number. */
export const CHANGE_COLUMNS = columnsOf({ rows: 'bigint' });

/** The columns of the answer to a statement that alters a table, which is always true. */
export const ALTER_COLUMNS: FixedResult['columns'] = [
  { name: 'result', type: { kind: 'boolean' } },
];

const NO_TIMES: PlanningTimes = { parse: 0, analyse: 0, plan: 0 };

/** Throws ValidationException if the statement is wrong. */
export function planStatement(
  sql: string,
  { catalog, caller, schema, clock, forms, memory, plans }: PlanningParts,
  options: PlanningOptions,
): PlannedStatement {
  plans?.inc();
  const startMs = clock.elapsedMs();
  const around = { state: catalog.state, caller, schema };
  const again = new CatalogLookup(around.state, caller);
  const form = options.kernels ? forms?.find(sql, again, options) : undefined;
  if (form?.known) {
    const { kernels, nowNanos: now } = options;
    const { query, plan, uses } = form.known;
    for (const [action, resource] of uses) again.use(action, resource);
    const known = { kind: 'query', query, plan, lookup: again } as const;
    return { ...known, kernels, nowNanos: now, explained: undefined, times: NO_TIMES };
  }
  const tree = parseStatement(sql);
  const parsedMs = clock.elapsedMs();
  const { statement, lookup } = analysed(tree, around, options);
  const analysedMs = clock.elapsedMs();
  if (statement.kind === 'alter-table') {
    const request = alteration(statement, lookup);
    return { kind: 'alter', columns: ALTER_COLUMNS, request, uses: lookup.uses };
  }
  const query = queryOf(statement);
  if (query === undefined) {
    return { kind: 'fixed', result: fixedResult(statement, lookup, memory), uses: lookup.uses };
  }
  const [parameter] = query.parameters;
  if (parameter) throw validation(`The query has no value for its parameter @${parameter.name}`);
  if (statement.kind === 'change') {
    const rows = selectedRows(statement.change, lookup, options.nowNanos);
    return { kind: 'change', columns: CHANGE_COLUMNS, rows, uses: lookup.uses };
  }
  const constants = statement.kind === 'query' ? constantRow(query) : undefined;
  if (constants !== undefined) {
    return { kind: 'fixed', result: constants, uses: lookup.uses };
  }
  const plan = planQuery(query, options, options);
  const isKept = statement.kind === 'query' && form?.form !== undefined;
  if (isKept && !lookup.usesSchema) forms?.keep(sql, form.form, { query, plan }, lookup);
  const times = {
    parse: parsedMs - startMs,
    analyse: analysedMs - parsedMs,
    plan: clock.elapsedMs() - analysedMs,
  };
  const inner = innerOf(statement);
  const explained = statement.kind !== 'explain' ? undefined : statement.analyze ? 'run' : 'plan';
  return {
    kind: 'query',
    ...{ ...options, query, plan, lookup, explained, times },
    ...(inner.kind === 'unload' && { unload: inner.unload }),
  };
}

/** Throws the error by which the catalog would refuse the change at present. */
function alteration({ table, change }: AlteredTable, { state }: CatalogLookup): AlterTable {
  const request = { ...table.ref, change };
  const decision = decideAlterTable(state, request, 0);
  if (decision instanceof Error) throw decision;
  return request;
}

function innerOf(statement: AnalysedStatement): AnalysedStatement {
  return statement.kind === 'explain' ? innerOf(statement.statement) : statement;
}

/** Returns the query itself, or the one that UNLOAD, EXPLAIN or a change is about. */
function queryOf(statement: AnalysedStatement): AnalysedQuery | undefined {
  const inner = innerOf(statement);
  return inner.kind === 'query' ? inner : 'query' in inner ? inner.query : undefined;
}

function fixedResult(
  statement: AnalysedStatement,
  lookup: CatalogLookup,
  memory?: HotTiles,
): FixedResult {
  switch (statement.kind) {
    case 'explain':
      throw validation(`not supported yet: EXPLAIN of ${statement.statement.kind}`);
    case 'unload':
    case 'change':
    case 'alter-table':
    case 'query':
      throw new Error('a query is no fixed result');
    default:
      return catalogRows(statement, lookup, memory);
  }
}

export interface ValidatedColumn {
  readonly name: string;
  readonly type: WireType;
  /** The table that the column comes from, if it is a plain column of a table. */
  readonly origin: { readonly database: string; readonly table: string } | undefined;
  readonly aliased: boolean;
}

export interface ValidatedStatement {
  readonly columns: readonly ValidatedColumn[];
  readonly parameters: readonly { readonly name: string; readonly type: WireType }[];
  /** Present for UNLOAD, whose columns are those of its own answer. */
  readonly isUnload?: true;
}

export interface PrepareOptions {
  /** Has to be allowed besides what running the statement needs. */
  readonly action?: Action;
  /** The database of tables that are named without one. */
  readonly schema?: string | undefined;
}

/** Returns what PrepareQuery answers for a statement. */
export function validateStatement(
  sql: string,
  { catalog, caller, clock }: Pick<PlanningParts, 'catalog' | 'caller' | 'clock'>,
  options: PrepareOptions = {},
): ValidatedStatement {
  const around = { state: catalog.state, caller, ...options };
  const now = nowNanos(clock);
  const { statement, lookup } = analysed(parseStatement(sql), around, { nowNanos: now });
  if (statement.kind === 'unload') {
    const parameters = parametersOf(statement.query);
    return { columns: described(UNLOAD_COLUMNS), parameters, isUnload: true };
  }
  if (statement.kind === 'change') {
    return { columns: described(CHANGE_COLUMNS), parameters: parametersOf(statement.query) };
  }
  if (statement.kind === 'alter-table') {
    alteration(statement, lookup);
    return { columns: described(ALTER_COLUMNS), parameters: [] };
  }
  const explained = statement.kind === 'explain' ? queryOf(statement) : undefined;
  if (explained !== undefined) {
    return { columns: described(explainResult([]).columns), parameters: parametersOf(explained) };
  }
  if (statement.kind !== 'query') {
    return { columns: described(fixedResult(statement, lookup).columns), parameters: [] };
  }
  return {
    columns: statement.columns.map(({ name, type, origin, aliased }) => ({
      name,
      type: wireType(type),
      origin: origin?.table,
      aliased,
    })),
    parameters: parametersOf(statement),
  };
}

function described(columns: readonly ResultColumn[]): readonly ValidatedColumn[] {
  const made = { origin: undefined, aliased: false };
  return columns.map(({ name, type }) => ({ name, type: wireType(type), ...made }));
}

function parametersOf({ parameters }: AnalysedQuery): ValidatedStatement['parameters'] {
  return parameters.map(({ name, type }) => ({ name, type: wireType(type) }));
}

/** Types whose constants are written as the engine writes them. */
const TYPES: ReadonlySet<string> = new Set(['boolean', 'integer', 'bigint', 'double', 'varchar']);

/**
 * Returns the row of a statement that selects nothing but constants, and undefined for others.
 * Clients send `SELECT 1` to see whether the server answers, so it does not wait for a worker.
 */
function constantRow({ relation, columns }: AnalysedQuery): FixedResult | undefined {
  const values = new Map<ColumnId, Expression>();
  for (let at = relation; at.kind !== 'single-row'; at = at.input) {
    if (at.kind !== 'extend' && at.kind !== 'project') return undefined;
    if (at.kind === 'project') continue;
    for (const { column, expression } of at.additions) values.set(column.id, expression);
  }
  const row: (string | null)[] = [];
  for (const { column } of columns) {
    const expression = values.get(column.id);
    if (expression?.kind !== 'literal' || !TYPES.has(expression.type.kind)) return undefined;
    const { type, value } = expression;
    const isDouble = type.kind === 'double' && value !== null;
    row.push(value === null ? null : isDouble ? formatDouble(Number(value)) : String(value));
  }
  return { columns, rows: [row] };
}
