/**
 * Builds a distributed plan for a query that needs SQL. Other processes of the cluster each run a
 * *subplan*, the lower part of the query, on a *portion* of the largest scan's rows. An *exchange*
 * collects their results, and this process runs the rest. choose-plan.ts tries this first.
 *
 *     sql ─ scan ─ exchange ─┬ subplan ─ by-series ─ scan     the series before 'host-300'
 *                            ├ subplan ─ by-series ─ scan     the others
 *                            └ subplan ─ by-series ─ scan     those without the key
 *
 * choose-cut.ts decides where the query is *cut* into these two parts, portions.ts divides the
 * rows, subplan.ts plans each subplan, and returned-rows.ts plans the rest. If the subplans return
 * many groups, a second stage of subplans may merge them first, each for some hashes of the keys.
 */

import { FastPaths } from '../../../base/fast-paths.ts';
import { type Cut, sqlPlan } from '../../plan/api.ts';
import { type Rooted, tablesOf } from '../choose/choose-sql.ts';
import { ScanChoices } from '../choose/scan-choices.ts';
import type { ScannedTable } from '../scanned-table.ts';
import { chooseCut, keyIdOf } from './choose-cut.ts';
import {
  areWorthSending,
  type DividedScan,
  dividedScan,
  type Portion,
  portionsByKey,
  portionsByObjects,
} from './portions.ts';
import { mergedRows, type SentSubplan, sqlOverRows, unionOf } from './returned-rows.ts';
import { type Choosing, subplanOf } from './subplan.ts';

/**
 * Returns undefined if the query should have no subplans. Returns `needs-rows` if it should, but
 * other members have sent their recent rows as groups, which subplans cannot read.
 */
export function chooseSubplans(
  tables: readonly ScannedTable[],
  choosing: Choosing,
): Rooted | 'needs-rows' | undefined {
  const { query, statistics, choices, resources } = choosing;
  const open = tables.map((table) => choices.open(table));
  const scans = open.map(dividedScan);
  const chosen =
    areWorthSending(open, resources) &&
    chooseCut(query, scans, resources, (scanned) => runsKernel(scanned, choosing));
  if (!chosen) return undefined;
  const { cut, largest, replacesKernel } = chosen;
  if (tables.some(({ plan }) => statistics.remoteGroups(plan.scan)))
    return replacesKernel ? undefined : 'needs-rows';
  const portions = portionsOf(
    cut,
    [largest, ...scans.filter((each) => each !== largest)],
    choosing,
  );
  const subplans: SentSubplan[] = [];
  for (const portion of portions) {
    const subplan = subplanOf(portion, { ...choosing, cut, scans, replacesKernel });
    if (subplan === undefined) return undefined;
    subplans.push({ ...subplan, reader: portion.reader });
  }
  const { scan: scanId } = largest.scanned.plan;
  const union = cut.merge
    ? mergedRows({ ...cut, merge: cut.merge }, scanId, subplans, choosing)
    : unionOf(cut.columns, scanId, subplans);
  const { rest: relation, columns, lastColumn } = cut.merge ?? cut;
  const others = tables.filter(({ plan }) => plan.scan !== scanId);
  const rest = { relation, outputs: query.plan.outputs, lastColumn };
  const root = union && sqlOverRows(rest, { union, columns, others }, choosing);
  if (root === undefined) return undefined;
  query.fastPaths.recordUse('subplans');
  const logical = sqlPlan(query.plan, query);
  // EXPLAIN describes the scan by this plan, which must not name a kernel that does not run.
  for (const scanned of replacesKernel ? tablesOf(query, logical) : [])
    choices.scans.set(scanned.plan.scan, choices.open(scanned));
  return { logical, root };
}

/**
 * Whether Tessera's own aggregate would run the GROUP BY of this scan. It plans the aggregate with
 * separate ScanChoices and FastPaths, so that the trial leaves no trace in the real plan.
 */
function runsKernel(
  scanned: ScannedTable,
  { query, statistics, choices, resources }: Choosing,
): boolean {
  const sourcesOf = (table: ScannedTable) => choices.open(table);
  const fastPaths = new FastPaths(query.fastPaths.disabled);
  const trial = new ScanChoices({ ...statistics, sourcesOf }, resources, fastPaths);
  return trial.aggregate(scanned) !== undefined;
}

/**
 * Divides the rows by the cut's key, or by objects if it has none. `all[0]` is the largest scan.
 */
function portionsOf(
  cut: Cut,
  all: readonly DividedScan[],
  { statistics, resources }: Choosing,
): readonly Portion[] {
  const scans = all.filter(({ scanned }) => cut.keys.has(scanned.plan.scan));
  if (scans.length === 0) return portionsByObjects(all[0]!, resources.sharing!, !!cut.merge);
  const { keySample: sample = [] } = statistics;
  return portionsByKey(scans, ({ scanned }) => ({ id: keyIdOf(cut, scanned)!, sample }), resources);
}
