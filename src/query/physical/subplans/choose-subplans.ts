/**
 * Chooses a plan in which other processes run SQL, each on a portion of the largest scan's rows.
 *
 *     sql ─ scan ─ exchange ─┬ subplan ─ by-series ─ scan     the series before 'host-300'
 *                            ├ subplan ─ by-series ─ scan     the others
 *                            └ subplan ─ by-series ─ scan     those without the key
 */

import { FastPaths } from '../../../base/fast-paths.ts';
import { scanSlot, sqlTemplate, withRelations } from '../../../base/sql-template.ts';
import {
  NO_FILTER,
  orderedColumn,
  type Scan,
  type Subtree,
  withExchange,
} from '../../../operators/api.ts';
import { physicalType } from '../../analyse/types.ts';
import { type Cut, columnName, SENT_TYPES, sqlPlan } from '../../plan/api.ts';
import { type Rooted, sqlOver } from '../choose/choose-sql.ts';
import type { ScanChoices } from '../choose/scan-choices.ts';
import type { LogicalQuery, Resources, Statistics } from '../choose/statistics.ts';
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
import { replanned, subplanOf } from './subplan.ts';

export interface Choosing {
  readonly query: LogicalQuery;
  readonly statistics: Statistics;
  readonly choices: ScanChoices;
  readonly resources: Resources;
}

/** Returns `needs-rows` if it can be done once other members have sent rows instead of groups. */
export function chooseSubplans(
  tables: readonly ScannedTable[],
  choosing: Choosing,
): Rooted | 'needs-rows' | undefined {
  const { query, statistics, choices, resources } = choosing;
  const open = tables.map((table) => choices.open(table));
  const scans = open.map(dividedScan);
  const chosen = areWorthSending(open, resources) && chooseCut(query, scans, resources);
  if (!chosen) return undefined;
  const { cut, largest } = chosen;
  if (tables.some(({ plan }) => statistics.remoteGroups(plan.scan))) return 'needs-rows';
  const portions = portionsOf(
    cut,
    [largest, ...scans.filter((each) => each !== largest)],
    choosing,
  );
  const subplans: Subtree[] = [];
  for (const portion of portions) {
    const subplan = subplanOf(portion, { ...choosing, cut, scans });
    if (subplan === undefined) return undefined;
    subplans.push({ ...subplan, reader: portion.reader });
  }
  return rootOver(cut, unionOf(cut, largest.scanned.plan.scan, subplans), tables, choosing);
}

/** The first scan is the largest. */
function portionsOf(
  cut: Cut,
  all: readonly DividedScan[],
  { statistics, resources }: Choosing,
): readonly Portion[] {
  const scans = all.filter(({ scanned }) => cut.keys.has(scanned.plan.scan));
  if (scans.length === 0) return portionsByObjects(all[0]!, resources.sharing!);
  const { keySample: sample = [] } = statistics;
  return portionsByKey(scans, ({ scanned }) => ({ id: keyIdOf(cut, scanned)!, sample }), resources);
}

/** Returns a scan of the rows that the subplans return. */
function unionOf(cut: Cut, scanId: number, subplans: readonly Subtree[]): Scan {
  const columns = cut.columns.map(({ id, type }) => ({
    name: columnName(id),
    source: orderedColumn(id, SENT_TYPES.get(physicalType(type))!),
  }));
  const scan: Scan = { kind: 'scan', scanId, splits: [], filter: NO_FILTER, columns };
  const sent = subplans.filter(({ reader }) => reader !== undefined);
  const local = subplans.filter(({ reader }) => reader === undefined);
  return withExchange(withExchange(scan, 'processes', sent), 'threads', local);
}

function rootOver(
  { rest: relation, columns, lastColumn }: Cut,
  union: Scan,
  tables: readonly ScannedTable[],
  { query, choices, resources }: Choosing,
): Rooted | undefined {
  // No operator may take the scan of the subplans' rows for one of the table.
  const fastPaths = new FastPaths([...query.fastPaths.disabled, 'kernels', 'direct_rows']);
  const others = tables.filter(({ plan }) => plan.scan !== union.scanId);
  const rest = replanned({ ...query.plan, relation, lastColumn }, { ...query, fastPaths }, others);
  const root = rest && sqlOver({ aggregates: [], promql: [] }, rest, choices, resources)?.root;
  if (root?.kind !== 'sql' || typeof root.text === 'string') return undefined;
  query.fastPaths.recordUse('subplans');
  const casts = columns.map(
    ({ id, type }) => `CAST(${columnName(id)} AS ${physicalType(type)}) AS ${columnName(id)}`,
  );
  const rows = sqlTemplate(`(SELECT ${casts.join(', ')} FROM ${scanSlot(union.scanId)})`);
  const text = withRelations(root.text, new Map([[union.scanId, rows]]));
  const logical = sqlPlan(query.plan, query);
  return { logical, root: { ...root, text, inputs: [union, ...root.inputs] } };
}
