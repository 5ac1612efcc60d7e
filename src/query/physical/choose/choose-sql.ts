/**
 * Builds the `sql` root of a physical plan, in which DuckDB computes everything that Tessera's own
 * operators do not. choose-plan.ts calls it after it has chosen the aggregates, and so do the files
 * in subplans/ for their pieces of a query. sqlOver() has these steps:
 *
 * 1. Each *kernel* (a filter with a GROUP BY) that the logical plan proposed, but for which no
 *    aggregate was chosen, is turned back into SQL over a scan of rows.
 * 2. Windows and ASOF joins become *ordered operators* where possible (choose-by-series.ts).
 * 3. The inputs of all other scans are chosen (scan-choices.ts).
 * 4. What remains of the plan is translated to DuckDB's SQL, using the estimated row counts.
 */

import type { FastPaths } from '../../../base/fast-paths.ts';
import { withRelations } from '../../../base/text/sql-template.ts';
import { OBJECT_ROW_GROUP_ROWS } from '../../../magnetic/api.ts';
import {
  type Aggregate,
  type BySeries,
  partitionsIn,
  subqueriesOf,
} from '../../../operators/api.ts';
import { subqueryOf, walk } from '../../analyse/tree.ts';
import type { Relation } from '../../analyse/typed.ts';
import { lowerQuery, sortsAllRows, threadBytesOf } from '../../lower/api.ts';
import {
  type PlannedPasses,
  planBySeries,
  planPasses,
  type QueryPlan,
  sqlPlan,
  withBandJoins,
} from '../../plan/api.ts';
import { inputsOf, type Operator, type PhysicalPlan, type Promql } from '../physical-plan.ts';
import { ScannedTable } from '../scanned-table.ts';
import { type ScanChoices, SqlInputs } from './scan-choices.ts';
import type { LogicalQuery, Resources } from './statistics.ts';

/** The root of a physical plan, with the logical plan that it implements. */
export type Rooted = { readonly root: PhysicalPlan['root']; readonly logical: QueryPlan };

/** Resolves each scan of a plan against the catalog. */
export function tablesOf(
  { lookup, nowNanos }: LogicalQuery,
  { scans }: QueryPlan,
): readonly ScannedTable[] {
  return scans.map((scan) => new ScannedTable(scan, lookup, nowNanos));
}

/**
 * Returns the root above the given operators. It is an `output` if ordered operators leave nothing
 * for SQL to do. Returns undefined if SQL needs rows that other members have sent only as groups.
 */
export function sqlOver(
  { aggregates, promql }: { aggregates: readonly Aggregate[]; promql: readonly Promql[] },
  query: LogicalQuery,
  choices: ScanChoices,
  { thresholds, engineBytesMax, subplan }: Resources,
): Rooted | undefined {
  const all = aggregates.flatMap((each) => [each, ...subqueriesOf(each)]);
  const running = new Set(all.map(({ input }) => input.scanId));
  const logical = sqlPlan(query.plan, query, { running, exactScans: true });
  // Scans with a kernel are read by aggregates, and those with `seriesFilters` by PromQL.
  const tables = tablesOf(query, logical).filter(
    ({ plan }) => !(plan.kernel || plan.seriesFilters),
  );
  const { rest, ordered, unread } = withOrdered(logical, tables, query, choices);
  if (rest.direct && ordered[0] && !subplan)
    return { logical, root: { kind: 'output', result: rest.direct, input: ordered[0] } };
  const shape = {
    isSorted: sortsAllRows(rest),
    isLimited: takesFirstRows(rest),
    isUnjoined: !mayJoin(rest),
  };
  const read = new SqlInputs();
  for (const table of unread) if (!choices.forSql(table, read, shape)) return undefined;
  for (const operator of ordered) read.addOrdered(operator);
  const banded = withBandJoins(rest, query, read.requestedRows);
  const passes = passesOf(banded, query, read.requestedRows, engineBytesMax);
  const text = withRelations(lowerQuery(banded, query, passes), read.relations);
  // A scan that fetches objects while SQL runs counts as large from the start, because a later
  // change of DuckDB's thread count would have to wait for it.
  const isStreamed = read.operators.some((each) => 'streamedRows' in each);
  const isLarge = read.rows >= thresholds.largeSqlRowsMin || isStreamed;
  const threadBytes = threadBytesOf(logical, read.rewrittenRows) + read.rowGroupBytes;
  const inputs = [...aggregates, ...read.operators, ...promql];
  return { logical, root: { kind: 'sql', text, inputs, isLarge, threadBytes } };
}

/**
 * Chooses the ordered operators. Returns them (`ordered`) with the plan (`rest`) and the tables
 * (`unread`) that are left for SQL.
 */
function withOrdered(
  logical: QueryPlan,
  tables: readonly ScannedTable[],
  query: LogicalQuery,
  choices: ScanChoices,
) {
  const ordered: BySeries[] = [];
  const unread = new Map(tables.map((table) => [table.plan.scan, table]));
  const rest = planBySeries(logical, query, (planned) => {
    const own = partitionsIn(planned.tree).map(({ input }) => unread.get(input.scan.scan));
    if (!own.every((table) => table !== undefined)) return false;
    const operator = own.some(({ plan }) => plan.lastRows)
      ? undefined
      : choices.bySeries(planned, own);
    if (operator === undefined) return false;
    for (const { plan } of own) unread.delete(plan.scan);
    recordOrdered(operator.input, query.fastPaths);
    ordered.push(operator);
    return true;
  });
  return { rest, ordered, unread: unread.values() };
}

function recordOrdered(operator: Operator, fastPaths: FastPaths): void {
  if (operator.kind === 'window') fastPaths.recordUse('series_windows');
  if (operator.kind === 'asof-join') fastPaths.recordUse('series_joins');
  for (const input of inputsOf(operator)) recordOrdered(input, fastPaths);
}

/**
 * Finds the windows and groupings that are too large for DuckDB's memory, and plans how to compute
 * each in several passes.
 */
function passesOf(
  { relation }: QueryPlan,
  { fastPaths }: LogicalQuery,
  rows: ReadonlyMap<number, number>,
  engineBytesMax: number | undefined,
): PlannedPasses | undefined {
  if (engineBytesMax === undefined || !fastPaths.allows('window_passes')) return undefined;
  const passes = planPasses(relation, { engineBytesMax, rows });
  if (passes.size > 0) fastPaths.recordUse('window_passes');
  return passes;
}

/**
 * Whether the statement is a small LIMIT without an order, above a scan without further conditions.
 */
function takesFirstRows({ relation }: QueryPlan): boolean {
  let hasLimit = false;
  let at = relation;
  for (; at.kind === 'project' || at.kind === 'extend' || at.kind === 'sort'; at = at.input) {
    if (at.kind === 'sort' && at.keys.length > 0) hasLimit = false;
    else hasLimit ||= at.kind === 'sort' && (at.limit ?? Infinity) <= OBJECT_ROW_GROUP_ROWS;
  }
  return hasLimit && at.kind === 'scan';
}

const LOWERED_TO_JOINS: ReadonlySet<Relation['kind']> = new Set([
  'join',
  'set',
  'unnest',
  'window',
]);

/** Whether the generated SQL may contain a join, including those that stand for other relations. */
function mayJoin({ relation }: QueryPlan): boolean {
  let found = false;
  walk(relation, {
    relation: ({ kind }) => {
      found ||= LOWERED_TO_JOINS.has(kind);
    },
    expression: (each) => {
      found ||= subqueryOf(each) !== undefined;
    },
  });
  return found;
}
