/**
 * Plans a statement: parse → analyse → plan. Planning runs in the main thread and sees one state of
 * the catalog, even if it pauses between its steps (service/long-statements.ts). A statement that
 * differs from an earlier one only in its constants reuses the cached plan (plan-cache.ts).
 */

import type { TableId } from '../../../base/brand.ts';
import { type Action, tableResource } from '../../../base/caller.ts';
import { validation } from '../../../base/errors.ts';
import { FastPaths } from '../../../base/fast-paths.ts';
import { JOIN_PROBES_MAX } from '../../../base/limits/query.ts';
import { runSteps, type Steps } from '../../../base/steps.ts';
import {
  type AccountCatalog,
  type AlterTable,
  decideAlterTable,
  type TableEntry,
} from '../../../catalog/api.ts';
import type { Clock } from '../../../host/clock.ts';
import type { MetricsRequest } from '../../../promql/api.ts';
import type {
  AlteredTable,
  AnalysedChange,
  AnalysedQuery,
  AnalysedStatement,
  Definition,
  Insertion,
  NamedChange,
  ResultColumn,
  Unload,
} from '../../analyse/api.ts';
import type { ClientSession } from '../../analyse/schema-lookup.ts';
import { disabledFastPaths, parseInSteps } from '../../parse/api.ts';
import {
  type PlanContext,
  type Probe,
  planQueryInSteps,
  probeOf,
  type QueryPlan,
} from '../../plan/api.ts';
import { analysed } from '../../resolve/analyse-allowed.ts';
import { CatalogLookup, type Reader, type Use } from '../../resolve/catalog-lookup.ts';
import { isExtensionOf } from '../../resolve/view-queries.ts';
import { type WireType, wireType } from '../../results/encoding/column-info.ts';
import { UNLOAD_COLUMNS } from '../../results/files/files-task.ts';
import type { FixedResult } from '../../results/fixed-pages.ts';
import { changeOfMarkers } from '../../statements/mutations/marker-changes.ts';
import {
  ALTER_COLUMNS,
  definitionColumns,
  insertColumns,
  type Mutation,
  mutationColumns,
  planMutation,
} from '../../statements/mutations/plan-mutation.ts';
import { catalogRows, type HotTiles } from '../../statements/show/catalog-rows.ts';
import { constantRow } from './constant-row.ts';
import { explainResult } from './explain.ts';
import type { FoundQuery, PlanCache } from './plan-cache.ts';
import { MetricsPlanner, type PlannedMetrics, planPromqlCalls } from './plan-metrics.ts';

export interface PlanningDeps {
  /** The catalog of the caller's account. */
  readonly catalog: Pick<AccountCatalog, 'state'>;
  readonly caller: Reader;
  /** Default database for unqualified table names. */
  readonly schema?: string | undefined;
  /** Present for Trino clients. */
  readonly session?: ClientSession | undefined;
  readonly clock: Clock;
  /** Counts the plans that are made. */
  readonly plans?: { inc(): void };
  /** The plan cache. Without it, every statement is planned from scratch. */
  readonly forms?: PlanCache;
  /** Whether the caller handles ProbesNeeded. */
  readonly runsProbes?: boolean;
  /** Provides the hot row counts for SHOW TILES. */
  readonly memory?: HotTiles;
  /** Set if the statement is a step that the server itself runs on this table or view. */
  readonly stepOn?: TableId | undefined;
  /** If present, this is planned instead of the statement's text. */
  readonly promql?: MetricsRequest | undefined;
}

export type PlannedStatement =
  | FixedStatement
  | PlannedQuery
  | ChangeStatement
  | AlterStatement
  | DefinitionStatement;

/** A statement whose rows are known without reading any table. */
export interface FixedStatement {
  readonly kind: 'fixed';
  readonly result: FixedResult;
  readonly uses: readonly Use[];
  /** Present if a fast path has computed the rows. */
  readonly fastPaths?: FastPaths;
}

/** A statement that changes rows and returns their count. */
export interface ChangeStatement {
  readonly kind: 'change';
  readonly columns: FixedResult['columns'];
  readonly mutation: Mutation;
  /** The same mutation of the table's markers, which runs afterwards. */
  readonly ofMarkers: Mutation | undefined;
  readonly uses: readonly Use[];
}

/** A statement that changes a table's catalog entry. */
export interface AlterStatement {
  readonly kind: 'alter';
  readonly columns: FixedResult['columns'];
  readonly request: AlterTable;
  readonly uses: readonly Use[];
}

/** A statement that creates, drops or defines a database or a table. */
export interface DefinitionStatement {
  readonly kind: 'definition';
  readonly columns: FixedResult['columns'];
  readonly definition: Definition;
  readonly uses: readonly Use[];
}

export interface PlannedQuery extends PlanContext {
  readonly kind: 'query';
  readonly query: AnalysedQuery;
  readonly plan: QueryPlan;
  readonly lookup: CatalogLookup;
  /** Set for EXPLAIN: `plan` shows only the plan, `run` (ANALYZE) also runs the statement. */
  readonly explained: 'plan' | 'run' | undefined;
  /** Present if the result goes to a bucket. */
  readonly unload?: Unload;
  /** Present if the result goes to a table. */
  readonly insertion?: Insertion;
  /** Its reads by series, whose scans are also among those of the plan. */
  readonly metrics?: readonly PlannedMetrics[];
  readonly times: PlanningTimes;
}

/** The times that the steps of planning took, in milliseconds. */
export interface PlanningTimes {
  readonly parse: number;
  readonly analyse: number;
  readonly plan: number;
}

const NO_TIMES: PlanningTimes = { parse: 0, analyse: 0, plan: 0 };

/** `now` is the value of now(). Throws ValidationException if the statement is invalid. */
export function planStatement(sql: string, deps: PlanningDeps, now: bigint): PlannedStatement {
  return runSteps(planInSteps(sql, deps, now));
}

/** The result is based on the state of the catalog at the first step. */
export function* planInSteps(
  sql: string,
  {
    catalog,
    caller,
    schema,
    session,
    clock,
    forms,
    memory,
    plans,
    stepOn,
    runsProbes,
    promql,
  }: PlanningDeps,
  now: bigint,
): Steps<PlannedStatement> {
  plans?.inc();
  if (promql) return planMetricsRequest(promql, new CatalogLookup(catalog.state, caller), now);
  const fastPaths = new FastPaths(disabledFastPaths(sql));
  const context = { nowNanos: now, fastPaths };
  const startMs = clock.elapsedMs();
  const deps = { state: catalog.state, caller, schema, session, stepOn };
  const cacheLookup = new CatalogLookup(deps.state, caller);
  const cached =
    fastPaths.allows('plan_cache') && stepOn === undefined
      ? forms?.find(sql, cacheLookup, context)
      : undefined;
  if (cached?.known) return reused(cached.known, cacheLookup, context);
  const tree = yield* parseInSteps(sql);
  yield;
  const parsedMs = clock.elapsedMs();
  const { statement, lookup } = analysed(tree, deps);
  const analysedMs = clock.elapsedMs();
  yield;
  if (statement.kind === 'alter-table') {
    const request = alteration(statement, lookup);
    return { kind: 'alter', columns: ALTER_COLUMNS, request, uses: lookup.uses };
  }
  if (statement.kind === 'definition') {
    return { ...statement, columns: definitionColumns(statement.definition), uses: lookup.uses };
  }
  if (statement.kind === 'named-change') return changeStatement(statement.change, lookup, context);
  const query = queryOf(statement);
  if (query === undefined) {
    return { kind: 'fixed', result: fixedResult(statement, lookup, memory), uses: lookup.uses };
  }
  const [parameter] = query.parameters;
  if (parameter) throw validation(`The query has no value for its parameter @${parameter.name}`);
  if (statement.kind === 'change') return changeStatement(statement.change, lookup, context);
  const mayBeConstant = statement.kind === 'query' && fastPaths.allows('constant_row');
  const constants = mayBeConstant ? constantRow(query) : undefined;
  if (constants !== undefined) {
    fastPaths.recordUse('constant_row');
    return { kind: 'fixed', result: constants, uses: lookup.uses, fastPaths };
  }
  const plan = yield* planQueryInSteps(query, context);
  const isCacheable = statement.kind === 'query' && cached?.form !== undefined;
  const isReusable = !(lookup.usesSession || lookup.usesPromql) && lookup.views.all.length === 0;
  if (isCacheable && isReusable) forms?.keep(sql, cached.form, { query, plan }, lookup);
  const times = {
    parse: parsedMs - startMs,
    analyse: analysedMs - parsedMs,
    plan: clock.elapsedMs() - analysedMs,
  };
  const inner = innerOf(statement);
  const explained = statement.kind !== 'explain' ? undefined : statement.analyze ? 'run' : 'plan';
  const planned: PlannedQuery = {
    kind: 'query',
    nowNanos: now,
    fastPaths,
    query,
    plan,
    lookup,
    explained,
    times,
    ...(inner.kind === 'unload' && { unload: inner.unload }),
    ...(inner.kind === 'insert' && { insertion: inner.insertion }),
  };
  if (lookup.usesPromql) return withMetrics(planned, planPromqlCalls(plan, lookup, context));
  if (runsProbes) requireProbes(planned);
  return planned;
}

/** Plans a request of Prometheus's protocols as a query that has no SQL. */
function planMetricsRequest(request: MetricsRequest, lookup: CatalogLookup, nowNanos: bigint) {
  lookup.use('timestream:Select', tableResource(request.table));
  const relation = { kind: 'single-row' } as const;
  const empty: PlannedQuery = {
    kind: 'query',
    query: { kind: 'query', relation, columns: [], lastColumn: 0, parameters: [] },
    plan: { relation, outputs: [], scans: [] },
    lookup,
    fastPaths: new FastPaths([]),
    nowNanos,
    explained: undefined,
    times: NO_TIMES,
  };
  return withMetrics(empty, [new MetricsPlanner(lookup).plan(request)]);
}

function withMetrics(planned: PlannedQuery, metrics: readonly PlannedMetrics[]): PlannedQuery {
  const added = metrics.flatMap(({ scans }) => scans.flat().map(({ plan }) => plan));
  return {
    ...planned,
    metrics,
    plan: { ...planned.plan, scans: [...planned.plan.scans, ...added] },
  };
}

/** Thrown instead of a plan that the keys of lookup tables may prune (service/probed-joins.ts). */
export class ProbesNeeded {
  readonly planned: PlannedQuery;
  readonly probes: readonly Probe[];

  constructor(planned: PlannedQuery, probes: readonly Probe[]) {
    this.planned = planned;
    this.probes = probes;
  }
}

function requireProbes(planned: PlannedQuery): void {
  const { plan, query, lookup, fastPaths } = planned;
  if (plan.scans.length < 2 || !fastPaths.allows('join_pruning')) return;
  const small = plan.scans.filter(({ table }) => lookup.entry(table)?.schema.traits?.isLookup);
  if (small.length === plan.scans.length) return;
  const probes = small
    .slice(0, JOIN_PROBES_MAX)
    .flatMap(({ input }) => (input && probeOf(query, input)) ?? []);
  if (probes.length > 0) throw new ProbesNeeded(planned, probes);
}

function changeStatement(
  change: AnalysedChange | NamedChange,
  lookup: CatalogLookup,
  context: PlanContext,
): ChangeStatement {
  const mutation = planMutation(change, lookup, context);
  const markers = changeOfMarkers(change, mutation, lookup);
  const ofMarkers = markers && planMutation(markers, lookup, context);
  return {
    kind: 'change',
    columns: mutationColumns(change),
    mutation,
    ofMarkers,
    uses: lookup.uses,
  };
}

/** Builds a statement from a cached plan. Throws if the caller lacks a required permission. */
function reused(
  { query, plan, uses }: FoundQuery,
  lookup: CatalogLookup,
  { nowNanos, fastPaths }: PlanContext,
): PlannedQuery {
  for (const [action, resource] of uses) lookup.use(action, resource);
  fastPaths.recordUse('plan_cache');
  const explained = undefined;
  return { kind: 'query', query, plan, lookup, fastPaths, nowNanos, explained, times: NO_TIMES };
}

/** Throws if the catalog would reject the change in its current state. */
function alteration({ table, change }: AlteredTable, lookup: CatalogLookup): AlterTable {
  const request = { ...table.ref, change: asExtension(change, lookup.entry(table.ref)) };
  const decision = decideAlterTable(lookup.state, request, 0);
  if (decision instanceof Error) throw decision;
  return request;
}

/** Notes that a materialized view only gets further columns, which the catalog cannot tell. */
function asExtension(change: AlterTable['change'], existing: TableEntry | undefined) {
  const before = existing?.materialization && existing.view?.sql;
  if (change.kind !== 'create-view' || !change.materialized || !before) return change;
  if (!isExtensionOf(change.sql, before)) return change;
  return { ...change, materialized: { ...change.materialized, extends: before } };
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
    case 'named-change':
    case 'alter-table':
    case 'definition':
    case 'insert':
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
  /** Present for UNLOAD, whose columns are those of its own result. */
  readonly isUnload?: true;
}

export interface PrepareOptions {
  /** An action that the caller must be allowed in addition to those the statement needs. */
  readonly action?: Action;
  /** Default database for unqualified table names. */
  readonly schema?: string | undefined;
  /** Present for Trino clients. */
  readonly session?: ClientSession | undefined;
}

/** Returns the PrepareQuery result for a statement. */
export function validateStatement(
  sql: string,
  deps: Pick<PlanningDeps, 'catalog' | 'caller'>,
  options?: PrepareOptions,
): ValidatedStatement {
  return runSteps(validateInSteps(sql, deps, options));
}

/** The result is based on the state of the catalog at the last step. */
export function* validateInSteps(
  sql: string,
  { catalog, caller }: Pick<PlanningDeps, 'catalog' | 'caller'>,
  options: PrepareOptions = {},
): Steps<ValidatedStatement> {
  // An invalid hint is an error of the statement.
  disabledFastPaths(sql);
  const tree = yield* parseInSteps(sql);
  yield;
  const { statement, lookup } = analysed(tree, { state: catalog.state, caller, ...options });
  if (statement.kind === 'unload') {
    const parameters = parametersOf(statement.query);
    return { columns: described(UNLOAD_COLUMNS), parameters, isUnload: true };
  }
  if (statement.kind === 'change' || statement.kind === 'named-change') {
    const parameters = statement.kind === 'change' ? parametersOf(statement.query) : [];
    return { columns: described(mutationColumns(statement.change)), parameters };
  }
  if (statement.kind === 'alter-table') {
    alteration(statement, lookup);
    return { columns: described(ALTER_COLUMNS), parameters: [] };
  }
  if (statement.kind === 'definition')
    return { columns: described(definitionColumns(statement.definition)), parameters: [] };
  if (statement.kind === 'insert') {
    const columns = described(insertColumns(statement.insertion));
    return { columns, parameters: parametersOf(statement.query) };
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
