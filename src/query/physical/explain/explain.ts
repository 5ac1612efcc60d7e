/**
 * Formats the result of EXPLAIN and EXPLAIN ANALYZE, which are extensions of Timestream's language.
 * query/execute/ calls it once the physical plan is chosen, or with ANALYZE once it has run. The
 * result has one column, `Query Plan`, with these lines:
 *
 * - the tree of the logical plan
 * - the tree of operators, with ANALYZE also their rows, bytes and times (print-operators.ts)
 * - what each scan reads after pruning (scan-report.ts)
 * - the fast paths (optimisations) that the statement takes, and those that a hint has disabled
 * - with ANALYZE: the time of each step, and the number of rows and pages, which
 *   query/execute/service/analysis.ts appends
 */

import { FAST_PATHS, type FastPaths } from '../../../base/fast-paths.ts';
import type { Reading } from '../../../operators/api.ts';
import { listedBy } from '../../../operators/api.ts';
import type { Unload } from '../../analyse/api.ts';
import { formatTimestamp } from '../../functions/format-time.ts';
import type { QueryPlan, ScanPlan } from '../../plan/api.ts';
import { printPlan } from '../../plan/print-plan.ts';
import type { PhysicalPlan } from '../physical-plan.ts';
import { printOperators } from './print-operators.ts';
import type { ScanReport } from './scan-report.ts';

/** Returns the line about the target of an UNLOAD, which is above the plan of its query. */
function unloadLines(unload: Unload | undefined): readonly string[] {
  if (unload === undefined) return [];
  const { bucket, prefix, format, isCompressed, partitionColumns } = unload;
  const compressed = isCompressed ? ', GZIP' : '';
  const parts = partitionColumns > 0 ? `, partitioned by the last ${partitionColumns} columns` : '';
  return [`unload to s3://${bucket}/${prefix} as ${format}${compressed}${parts}`];
}

export interface Explained {
  readonly logical: QueryPlan;
  readonly physical: PhysicalPlan;
  readonly unload: Unload | undefined;
  readonly scans: readonly ScanReport[];
  readonly fastPaths: FastPaths;
}

/** `readings` are the measurements of the operators, and are present if the plan has run. */
export function explainLines(
  { logical, physical, unload, scans, fastPaths }: Explained,
  readings?: readonly Reading[],
): readonly string[] {
  const operators = printOperators(physical.root, readings).map((line) => `  ${line}`);
  const lines = [...scans.map(scanLine), ...fastPathLines(fastPaths)];
  return [
    ...unloadLines(unload),
    ...printPlan(logical),
    '',
    'Operators:',
    ...operators,
    ...(lines.length > 0 ? ['', ...lines] : []),
  ];
}

function fastPathLines({ used, disabled }: FastPaths): readonly string[] {
  const lines: string[] = [];
  if (used.size > 0)
    lines.push(`Fast paths: ${FAST_PATHS.filter((path) => used.has(path)).join(', ')}`);
  if (disabled.length === FAST_PATHS.length)
    lines.push('Reference mode: all fast paths are disabled');
  else if (disabled.length > 0) lines.push(`Disabled fast paths: ${disabled.join(', ')}`);
  return lines;
}

function scanLine(report: ScanReport): string {
  const { plan, tiles, objects, asFiles, unread, merged, parts, processes, localFragments } =
    report;
  const { lastValues, lookedUp, hotSeries, rows, bytes } = report;
  const way = plan.kernel ? 'Tile kernel' : 'Scan';
  const facts = [
    `${tiles.read} of ${tiles.all} tiles${named(tiles)}, ${tiles.all - tiles.read} pruned`,
    ...(objects.all === 0
      ? []
      : [`${objects.read} of ${objects.all} objects, ${objects.all - objects.read} pruned`]),
    ...(asFiles === 0 ? [] : [`${asFiles} objects read from files, as most rows are read`]),
    ...(unread === 0 ? [] : [`${unread} objects answered without reading their rows`]),
    ...(lastValues === 0 ? [] : [`${lastValues} objects answered by the last-value cache`]),
    ...(lookedUp === undefined
      ? []
      : [
          `${lookedUp.objects} objects answered by their series indexes: ${lookedUp.series} series, ${lookedUp.bytesRead} bytes read`,
        ]),
    ...(merged === 0 ? [] : [`${merged} tiles merged by version`]),
    ...(parts === 0 ? [] : [`divided into ${parts} fragments for ${processes} processes`]),
    ...(localFragments === 0
      ? []
      : [`divided into ${localFragments} fragments for the query workers`]),
    `${hotSeries} hot series, ${rows} rows, ${bytes} bytes`,
  ];
  // The scans of PromQL selectors are not in the printed logical plan, so their table is named
  // here.
  const table = plan.seriesFilters ? ` of ${plan.table.database}.${plan.table.table}` : '';
  return `${way} ${plan.scan}${table}: ${facts.join('; ')}${prunedBy(plan)}`;
}

/** Names the tiles that are read, such as ` (3-7, 9)`; empty if all are. */
function named({ ids, all }: ScanReport['tiles']): string {
  if (ids.length === all || ids.length === 0) return '';
  const ranges: [number, number][] = [];
  for (const id of ids) {
    const last = ranges.at(-1);
    if (last !== undefined && last[1] === id - 1) last[1] = id;
    else ranges.push([id, id]);
  }
  return ` (${ranges.map(([from, to]) => (from === to ? from : `${from}-${to}`)).join(', ')})`;
}

function prunedBy({ pruning: { time, seriesFilters } }: ScanPlan): string {
  const lists = seriesFilters.flatMap((filter) => listedBy(filter) ?? []);
  const isDimension = ({ column }: (typeof lists)[number]) => Number(column.kind === 'dimension');
  const reasons = [
    time.from === undefined ? undefined : `time >= '${formatTimestamp(time.from)}'`,
    time.until === undefined ? undefined : `time < '${formatTimestamp(time.until)}'`,
    ...lists
      .sort((a, b) => isDimension(a) - isDimension(b))
      .map(({ column, texts }) => `${column.name} in [${texts.join(', ')}]`),
  ].filter((reason) => reason !== undefined);
  return reasons.length === 0 ? '; nothing to prune by' : `; pruned by ${reasons.join(' and ')}`;
}
