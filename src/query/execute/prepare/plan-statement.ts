/**
 * Turns the text of a statement into a logical plan: parse → analyse → plan. No rows are read yet.
 * The main caller is prepare-statement.ts, which takes the snapshot afterwards.
 * threads/small-queries.ts also calls it, in request threads.
 *
 * Planning sees one state of the catalog, even if it pauses between its steps
 * (service/long-statements.ts). A statement that differs from an earlier one only in its constants
 * reuses the cached plan (plan-cache.ts).
 */

import { tableResource } from '../../../base/caller.ts';
import { runSteps, type Steps } from '../../../base/concurrency/steps.ts';
import { validation } from '../../../base/errors.ts';
import { FastPaths } from '../../../base/fast-paths.ts';
import type { AccountCatalog } from '../../../catalog/api.ts';
import type { Clock } from '../../../host/clock.ts';
import type { MetricsRequest } from '../../../promql/api.ts';
import type {
  AnalysedChange,
  AnalysedQuery,
  AnalysedStatement,
  Insertion,
  Unload,
} from '../../analyse/api.ts';
import type { ClientSession } from '../../analyse/schema-lookup.ts';
import { disabledFastPaths, parseInSteps } from '../../parse/api.ts';
import type { LogicalQuery } from '../../physical/choose/statistics.ts';
import {
  MetricsPlanner,
  type PlannedMetrics,
  planPromqlCalls,
} from '../../physical/plan-metrics.ts';
import { type PlanContext, planQueryInSteps, spoolSubqueries } from '../../plan/api.ts';
import { analysed } from '../../resolve/analyse-allowed.ts';
import { CatalogLookup, type Reader, type Use } from '../../resolve/catalog-lookup.ts';
import type { StoredRead } from '../../resolve/stored-reads.ts';
import { analysedRead } from '../../resolve/stored-reads.ts';
import type { FixedResult } from '../../results/fixed-pages.ts';
import { constantRow } from './constant-row.ts';
import { innerOf, queryOf } from './inner-query.ts';
import type { FoundQuery, PlanCache } from './plan-cache.ts';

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
  /** If `read` or `promql` is present, it is planned instead of the statement's text. */
  readonly read?: StoredRead | undefined;
  readonly promql?: MetricsRequest | undefined;
}

export type PlannedStatement = FixedStatement | PlannedQuery | OtherStatement;

/**
 * A statement without a query to run, such as CREATE, SHOW or a DELETE without sub-queries. It is
 * only analysed here, and statements/ executes it.
 */
export interface OtherStatement {
  readonly kind: 'other';
  readonly statement: AnalysedStatement;
  readonly lookup: CatalogLookup;
  readonly context: PlanContext;
}

/** A statement whose rows are known without reading any table. */
export interface FixedStatement {
  readonly kind: 'fixed';
  readonly result: FixedResult;
  readonly uses: readonly Use[];
  /** Present if a fast path has computed the rows. */
  readonly fastPaths?: FastPaths;
  /** The warning of the query that an EXPLAIN describes. */
  readonly warning?: string | undefined;
}

/** The logical plan of a query, which may be part of an EXPLAIN, UNLOAD, INSERT or the like. */
export interface PlannedQuery extends LogicalQuery {
  readonly kind: 'query';
  readonly query: AnalysedQuery;
  /** Set for EXPLAIN: `plan` shows only the plan, `run` (ANALYZE) also runs the statement. */
  readonly explained: 'plan' | 'run' | undefined;
  /** Present if the result goes to a bucket. */
  readonly unload?: Unload;
  /** Present if the result goes to a table. */
  readonly insertion?: Insertion;
  /**
   * Present if the query computes the rows that the sub-queries of this DELETE or UPDATE read
   * (plan/spooled-subqueries.ts).
   */
  readonly change?: AnalysedChange;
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

/**
 * Like planStatement(), but yields between the steps. The result is based on the state of the
 * catalog at the first step.
 */
export function* planInSteps(
  sql: string,
  { catalog, caller, schema, session, clock, forms, plans, read, promql }: PlanningDeps,
  now: bigint,
): Steps<PlannedStatement> {
  plans?.inc();
  if (promql) return planMetricsRequest(promql, new CatalogLookup(catalog.state, caller), now);
  let fastPaths = new FastPaths(disabledFastPaths(sql));
  let context = { nowNanos: now, fastPaths };
  const startMs = clock.elapsedMs();
  const deps = { state: catalog.state, caller, schema, session };
  const cacheLookup = new CatalogLookup(deps.state, caller);
  const cached =
    fastPaths.allows('plan_cache') && read === undefined
      ? forms?.find(sql, cacheLookup, context)
      : undefined;
  if (cached?.known) return reused(cached.known, cacheLookup, context);
  const tree = read ? undefined : yield* parseInSteps(sql);
  yield;
  const parsedMs = clock.elapsedMs();
  const { statement, lookup } = tree ? analysed(tree, deps) : analysedRead(read!, deps.state);
  const analysedMs = clock.elapsedMs();
  yield;
  const [parameter] = queryOf(statement)?.parameters ?? [];
  if (parameter) throw validation(`The query has no value for its parameter @${parameter.name}`);
  const spooled = statement.kind === 'change' ? spoolSubqueries(statement.change) : undefined;
  const query =
    statement.kind === 'change'
      ? spooled && withWarningOf(statement.query, spooled.query)
      : queryOf(statement);
  if (query === undefined) return { kind: 'other', statement, lookup, context };
  if (spooled ?? (statement.kind === 'insert' && statement.insertion.merge?.deletion)) {
    // Only DuckDB can write the result to a staging file.
    fastPaths = new FastPaths([...fastPaths.disabled, 'direct_rows', 'direct_groups']);
    context = { nowNanos: now, fastPaths };
  }
  const mayBeConstant = statement.kind === 'query' && fastPaths.allows('constant_row');
  const constants = mayBeConstant ? constantRow(query) : undefined;
  if (constants !== undefined) {
    fastPaths.recordUse('constant_row');
    return { kind: 'fixed', result: constants, uses: lookup.uses, fastPaths };
  }
  const plan = yield* planQueryInSteps(query, context);
  // Normalization computes new literals from the statement's constants. The plan cache could not
  // replace those with the constants of a later statement.
  const isNormalized = fastPaths.used.has('normalization');
  const isCacheable = statement.kind === 'query' && cached?.form !== undefined && !isNormalized;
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
    ...(spooled && { change: spooled.change }),
  };
  return lookup.usesPromql ? withMetrics(planned, planPromqlCalls(plan, lookup, context)) : planned;
}

function withWarningOf({ warning }: AnalysedQuery, query: AnalysedQuery): AnalysedQuery {
  return warning === undefined ? query : { ...query, warning };
}

/** Plans a request of Prometheus's protocols as a query that has no SQL. */
function planMetricsRequest(request: MetricsRequest, lookup: CatalogLookup, nowNanos: bigint) {
  lookup.use('timestream:Select', tableResource(request.table));
  const relation = { kind: 'single-row' } as const;
  const empty: PlannedQuery = {
    kind: 'query',
    query: { kind: 'query', relation, columns: [], lastColumn: 0, parameters: [] },
    plan: { relation, outputs: [], scans: [], lastColumn: 0 },
    lookup,
    fastPaths: new FastPaths([]),
    nowNanos,
    explained: undefined,
    times: NO_TIMES,
  };
  return withMetrics(empty, [new MetricsPlanner(lookup, nowNanos).plan(request)]);
}

/** Adds planned PromQL expressions to a query, and their scans to those of its plan. */
function withMetrics(planned: PlannedQuery, metrics: readonly PlannedMetrics[]): PlannedQuery {
  const added = metrics.flatMap(({ scans }) => scans.flat().map(({ plan }) => plan));
  return {
    ...planned,
    metrics,
    plan: { ...planned.plan, scans: [...planned.plan.scans, ...added] },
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
