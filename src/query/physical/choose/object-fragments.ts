/** Distributes the uncached objects of an aggregate over the fragments of an exchange. */

import { isDecodable, readsBySeries, rowsOf } from '../../../operators/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { listsDimensions } from '../../plan/api.ts';
import { scansFiles } from '../rules/object-reading.ts';
import { balancedShares, scannedShares } from '../rules/shares.ts';
import {
  cacheableSplits,
  cellsOf,
  isSelective,
  type ObjectShare,
  shareObjects,
} from './shared-objects.ts';
import type { KernelScan } from './table-scan.ts';

export interface ObjectFragments {
  readonly shares: readonly ObjectShare[];
  /** Whether the processes of a cluster divide the objects among themselves. */
  readonly isShared: boolean;
  /** Whether the fragments give up, in favour of SQL, if they find too many groups. */
  readonly isTentative: boolean;
}

const NO_FRAGMENTS: ObjectFragments = { shares: [], isShared: false, isTentative: false };

/** Returns undefined if SQL should read the objects, and with them all `rows` of the scan. */
export function objectFragments(
  objects: readonly TileObject[],
  rows: number,
  scan: KernelScan,
): ObjectFragments | undefined {
  if (objects.length === 0) return NO_FRAGMENTS;
  const { scanned, deps, thresholds, textBytesMax } = scan;
  const isBySeries = readsBySeries(scan.kernel);
  const sources = cacheableSplits(objects, scan, isBySeries ? 'series' : 'either');
  const { objectCache, sharing } = deps;
  const isShared =
    sharing !== undefined &&
    objectCache !== undefined &&
    cellsOf(objects, scanned) > sharing.cellsMax &&
    sharing.readers().length > 0 &&
    // For a few series, other processes are faster only once they have cached the objects.
    (!isSelective(objects, scan) || objectCache.areRequestedOften(sources));
  if (isShared && objects.every((object) => isDecodable(object, scanned.measures, textBytesMax)))
    return { shares: shareObjects(sources, sharing), isShared, isTentative: false };
  const verdict = fileVerdict(objects, scan);
  const isMinor = rowsOf(objects) <= rows * thresholds.fileShareMax;
  if (verdict === 'never' || (verdict === 'if-minor' && !isMinor)) return undefined;
  const isTentative = verdict !== 'always';
  if (isShared) return { shares: shareObjects(sources, sharing), isShared, isTentative };
  const threads = deps.readers?.threads ?? 1;
  const own = sources.map(({ cache: _, ...split }) => split);
  const isCut = own.length < threads && !listsDimensions(scanned.plan) && !isBySeries;
  const shares = isCut ? balancedShares(own, threads, thresholds) : scannedShares(own, thresholds);
  return { shares: shares.map((splits) => ({ splits })), isShared, isTentative };
}

/** Returns whether this attempt of the statement should scan the files of these objects. */
export function fileVerdict(
  objects: readonly TileObject[],
  scan: KernelScan,
): ReturnType<typeof scansFiles> {
  const { scanned, kernel, deps, fastPaths } = scan;
  if (!(deps.readsFragments && fastPaths.allows('file_kernels'))) return 'never';
  const verdict = scansFiles(kernel, objects, scanned, scan);
  return deps.hasManyGroups && verdict !== 'always' ? 'never' : verdict;
}
