/**
 * Plans one *subplan* for choose-subplans.ts: the SQL that one process of a cluster runs on its
 * *portion* of a query's rows. The *cut* says which lower part of the logical plan that is.
 *
 * The part is planned like a statement of its own, with two restrictions. It has a single thread,
 * and so no exchanges. Its SQL names no files, since their paths differ between processes, so scan
 * operators read all Parquet objects for it.
 */
import type { RowBounds } from '../../../base/types.ts';
import {
  kernelOf,
  readsBySeries,
  type Split,
  type Subplan,
  withScans,
} from '../../../operators/api.ts';
import { type Cut, partWithin, planQuery, type QueryPlan } from '../../plan/api.ts';
import { sqlOver, tablesOf } from '../choose/choose-sql.ts';
import { ScanChoices } from '../choose/scan-choices.ts';
import type { LogicalQuery, Resources, Statistics } from '../choose/statistics.ts';
import { BRANCH_STEP, isFragment } from '../physical-plan.ts';
import type { ScannedTable } from '../scanned-table.ts';
import { keyIdOf } from './choose-cut.ts';
import { type DividedScan, type Portion, sentSplits } from './portions.ts';

/** The context in which the plan of one statement is chosen. */
export interface Choosing {
  readonly query: LogicalQuery;
  readonly statistics: Statistics;
  readonly choices: ScanChoices;
  readonly resources: Resources;
}

interface CutQuery extends Choosing {
  readonly cut: Cut;
  readonly scans: readonly DividedScan[];
  readonly replacesKernel: boolean;
}

/** Returns undefined if the part cannot be planned as SQL over this portion. */
export function subplanOf(portion: Portion, whole: CutQuery): Subplan | undefined {
  const { cut, scans, statistics } = whole;
  const { interval, sources, shares } = portion;
  const relation = interval === undefined ? cut.part : partWithin(cut, interval);
  const tables = scans.map(({ scanned }) => scanned);
  const unload = cut.reductions.includes('files') ? statistics.unload : undefined;
  const outputs = unload ? whole.query.plan.outputs : cut.columns;
  const query = replanned({ ...cut, relation, outputs }, whole.query, tables);
  if (query === undefined) return undefined;
  const scanOf = (id: number) => scans.find(({ scanned }) => scanned.plan.scan === id)!;
  const sourcesOf = (scanned: ScannedTable) => {
    const { scan: id } = scanned.plan;
    return { scanned, sources: sources.get(id) ?? scanOf(id).sources };
  };
  const subplan = { shareOf: (key: string) => shares?.get(key) ?? 1 };
  const resources = { ...whole.resources, readers: undefined, readsFragments: false, subplan };
  const choices = new ScanChoices({ ...statistics, sourcesOf }, resources, query.fastPaths);
  const aggregates = whole.replacesKernel
    ? []
    : tablesOf(query, query.plan).flatMap((table) => choices.undivided(table) ?? []);
  const root = sqlOver({ aggregates, promql: [] }, query, choices, resources)?.root;
  if (root?.kind !== 'sql' || typeof root.text === 'string') return undefined;
  const inputs = root.inputs.filter(isFragment);
  const { groupsBytesMax: sentBytesMax } = resources.sharing!;
  const program = { text: root.text };
  const files = unload && {
    handover: { table: tables[0]!.table.id, id: unload.id },
    plan: { types: outputs.map(({ type }) => type), files: unload.files },
  };
  return withScans({ kind: 'subplan', program, inputs, files, sentBytesMax }, (scan, parent) => {
    const own = scanOf(scan.scanId % BRANCH_STEP);
    const splits = sentSplits(scan.splits, own, portion, keyIdOf(cut, own.scanned));
    const readsColumns =
      parent.kind === 'aggregate' &&
      !readsBySeries(kernelOf(parent)) &&
      query.fastPaths.allows('column_cache');
    // The process keeps an object in its column cache only if this subplan reads all its rows.
    const cached = (split: Split): Split =>
      split.kind === 'object' && !split.usesSummary && subplan.shareOf(split.file.key) === 1
        ? { ...split, cache: 'columns' }
        : split;
    return { ...scan, splits: readsColumns ? splits.map(cached) : splits };
  });
}

/**
 * Makes a logical plan for a piece of a query. The sources of `tables` have already been pruned for
 * the whole query, so the piece's scans keep that pruning. Scans of other tables are left out.
 *
 * Returns undefined if the piece on its own would be pruned more narrowly. Its SQL might then rely
 * on the scan to skip rows which these sources still contain.
 */
export function replanned(
  { relation, outputs, lastColumn }: Pick<QueryPlan, 'relation' | 'outputs' | 'lastColumn'>,
  query: LogicalQuery,
  tables: readonly ScannedTable[],
): LogicalQuery | undefined {
  const columns = outputs.map((column) => ({ column }));
  const plan = planQuery({ relation, columns, lastColumn }, query);
  const pairs = tablesOf(query, plan).flatMap((own) =>
    tables
      .filter((opened) => opened.plan.scan === own.plan.scan)
      .map((opened) => ({ own, opened })),
  );
  if (!pairs.every(({ own, opened }) => includes(own.request, opened.request))) return undefined;
  const scans = pairs.map(({ own, opened }) => ({ ...own.plan, pruning: opened.plan.pruning }));
  return { ...query, plan: { ...plan, scans } };
}

/** Whether every row within the bounds `inner` is also within `outer`. */
function includes(outer: RowBounds, inner: RowBounds): boolean {
  type Values = readonly string[] | undefined;
  const hasAll = (all: Values, some: Values): boolean =>
    !all || (some !== undefined && new Set([...all, ...some]).size === new Set(all).size);
  return (
    outer.fromTime <= inner.fromTime &&
    inner.untilTime <= outer.untilTime &&
    hasAll(outer.measureNames, inner.measureNames) &&
    [...(outer.dimensions ?? [])].every(([id, values]) => hasAll(values, inner.dimensions?.get(id)))
  );
}
