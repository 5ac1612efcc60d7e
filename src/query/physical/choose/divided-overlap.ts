/**
 * Divides a kernel's work on objects that a few late rows overlap. One late row overlaps every
 * object of a re-tiled window in time, but can replace rows of only one series.
 *
 *     the series of the late rows   extracted from the objects, and deduplicated with these rows
 *     all other series              read from summaries or scanned, as if nothing were late
 */
import type { Aggregate } from '../../../operators/api.ts';
import { columnRequest } from '../../../operators/api.ts';
import type { Overlap } from '../../../scan/api.ts';
import { lateSeries } from '../rules/late-series.ts';
import { scannedShares } from '../rules/shares.ts';
import { summable } from '../rules/summaries.ts';
import { fileVerdict } from './object-fragments.ts';
import { aggregateOver, type KernelScan } from './table-scan.ts';

/** Returns no fragments if the overlap is better read whole. */
export function dividedOverlap(overlap: Overlap, scan: KernelScan): readonly Aggregate[] {
  const { objects, hot } = overlap;
  const { scanned, kernel, deps, thresholds, described, fastPaths } = scan;
  if (objects.length === 0) return [];
  const verdict = fileVerdict(objects, scan);
  if (verdict === 'always' || verdict === 'never') return [];
  const series = lateSeries(
    hot.filter(({ object }) => !object),
    deps.memory.slabs,
  );
  if (series === undefined) return [];
  const late = { ...kernel, seriesFilters: [...kernel.seriesFilters, ...series.late] };
  const others = { ...kernel, seriesFilters: [...kernel.seriesFilters, series.others] };
  const summed = fastPaths.allows('summaries')
    ? summable(scanned, others, objects, thresholds)
    : [];
  const sources = [
    ...described.summed(summed, []),
    ...scan.caches.sources(
      objects.filter((object) => !summed.includes(object)),
      { ...scan, columnsOf: columnRequest(others, scanned.request), isByTime: false },
    ),
    ...described.tiles(hot.filter(({ object }) => object)),
  ];
  return [
    aggregateOver(described.overlaps([overlap]), { ...scan, kernel: late }),
    ...scannedShares(sources, thresholds).map((own) =>
      aggregateOver(own, { ...scan, kernel: others }),
    ),
  ];
}
