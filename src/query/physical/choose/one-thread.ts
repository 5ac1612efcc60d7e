/**
 * Chooses the aggregates that the statement's own thread runs over all rows, because merging their
 * states would cost more than reading: those with many distinct strings, semi-joins or exact
 * states.
 */

import { sumOf } from '../../../base/numbers/arithmetic.ts';
import { extentsOf, isDecodable, isInMemory, rowsOf, valueKeysOf } from '../../../operators/api.ts';
import { exactKernel } from '../rules/exact-states.ts';
import { cachedTexts, canRunWhole, sampledTexts } from '../rules/many-texts.ts';
import { requestedRows } from '../rules/requested-rows.ts';
import { seriesKeyValues } from '../rules/series-key-values.ts';
import { objectsOf, without } from '../rules/sources.ts';
import { summable } from '../rules/summaries.ts';
import {
  type AggregateChoice,
  type Division,
  divide,
  type StatementScan,
  UNANSWERED,
} from './divide-sources.ts';
import type { OpenScan } from './statistics.ts';
import { aggregateOver, type KernelScan } from './table-scan.ts';

/** Like chooseAggregate(), for either side of a semi-join. */
export function joinedAggregate(open: OpenScan, scan: StatementScan): AggregateChoice | undefined {
  const division = divide(open.sources, UNANSWERED, scan);
  if (division === undefined || !isOfOneThread(division, scan)) return undefined;
  const isSubquery = scan.scanned.plan.kernel?.isSubquery;
  return isSubquery || !hasUniqueTexts(division, scan) ? wholeAggregate(division, scan) : undefined;
}

/** Like chooseAggregate(), inside a subplan, whose size bounds the groups of its series. */
export function undividedAggregate(
  { sources }: OpenScan,
  scan: StatementScan,
): AggregateChoice | undefined {
  const { scanned, kernel, described, thresholds, fastPaths, textBytesMax } = scan;
  const areReadable = objectsOf(sources).every((each) =>
    isDecodable(each, scanned.measures, textBytesMax),
  );
  if (!areReadable || valueKeysOf(kernel).length > 0) return undefined;
  const summed = fastPaths.allows('summaries')
    ? summable(scanned, kernel, sources.objects, thresholds)
    : [];
  const unread = new Set(summed);
  const splits = [...described.all(without(sources, unread)), ...described.summed(summed, [])];
  return { operator: aggregateOver(splits, scan), unread };
}

/** Returns an aggregate for one thread if its exact states are faster than sketches. */
export function exactAggregate(
  division: Division,
  planned: StatementScan,
): AggregateChoice | undefined {
  const { local, objects, rest } = division;
  const { scanned, thresholds } = planned;
  if (division.rows < thresholds.fileRowsMin) return undefined;
  const stored = sumOf(rest.objects, (object) => requestedRows(object, scanned.request));
  const size = {
    rows: rowsOf(extentsOf(local)) + stored,
    bytesMax: bytesMaxOf(planned),
    seriesGroups: () => seriesKeyValues(planned.kernel, rest, planned.deps.memory.slabs),
  };
  const kernel = exactKernel(planned.kernel, {
    ...size,
    thresholds,
    sources: [...local, ...objects],
    slabs: planned.deps.memory.slabs,
  });
  const scan = kernel && { ...planned, kernel };
  if (!scan || !isOfOneThread(division, scan) || hasUniqueTexts(division, scan)) return undefined;
  return wholeAggregate(division, scan);
}

function hasUniqueTexts(
  { objects, local }: Division,
  { kernel, deps, thresholds }: KernelScan,
): boolean {
  const isMostlyCached = rowsOf(extentsOf(objects)) > rowsOf(extentsOf(local));
  const texts = isMostlyCached
    ? cachedTexts(kernel, objects, thresholds)
    : sampledTexts(kernel, local, { slabs: deps.memory.slabs, thresholds });
  return texts === 'unique';
}

function bytesMaxOf({ thresholds, engineBytesMax = Infinity }: KernelScan): number {
  return Math.min(thresholds.kernelTextBytesMax, engineBytesMax);
}

/** Whether the statement's own thread can read all rows, and do so faster than SQL. */
export function isOfOneThread(
  { local, objects, files, late, rest }: Division,
  { kernel, deps, remoteGroups }: StatementScan,
): boolean {
  if (deps.hasManyGroups || files === undefined || files.isShared) return false;
  if (late.length + remoteGroups.length > 0 || objects.length < rest.objects.length) return false;
  return local.every(isInMemory) && canRunWhole(kernel, objects);
}

export function wholeAggregate(
  { local, objects, rest }: Division,
  scan: KernelScan,
): AggregateChoice {
  scan.caches.recordUse(objects);
  if (rest.overlaps.length > 0) scan.fastPaths.recordUse('memory_deduplication');
  const aggregate = aggregateOver([...local, ...objects], scan);
  const needed = scan.scanned.plan.kernel?.needed;
  const operator = {
    ...aggregate,
    isWhole: true,
    needed,
    blockBytesMax: bytesMaxOf(scan),
  } as const;
  return { operator, unread: UNANSWERED.objects };
}
