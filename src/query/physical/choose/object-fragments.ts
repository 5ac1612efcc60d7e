/** Distributes the uncached objects of an aggregate over the fragments of an exchange. */

import { sumOf } from '../../../base/arithmetic.ts';
import {
  cachedBytes,
  isDecodable,
  type ObjectSplit,
  readsBySeries,
  rowsOf,
} from '../../../operators/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { listsDimensions } from '../../plan/api.ts';
import { scansFiles } from '../rules/object-reading.ts';
import { balancedShares, isWorthSharing, scannedShares, shareObjects } from '../rules/shares.ts';
import type { KernelScan } from './table-scan.ts';

export interface ObjectFragments {
  /** The sources of each fragment. */
  readonly shares: readonly (readonly ObjectSplit[])[];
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
  const { scanned, deps, described, thresholds, textBytesMax } = scan;
  const sources = described.objects(objects);
  const { objectCache, sharing } = deps;
  const isSelective = listsDimensions(scanned.plan);
  const isShared =
    sharing !== undefined &&
    objectCache !== undefined &&
    isWorthSharing(sources, { sharing, isSelective, objectCache });
  if (isShared && objects.every((object) => isDecodable(object, scanned.measures, textBytesMax))) {
    const bytes = sumOf(sources, ({ resident }) => cachedBytes(resident));
    // Objects that exceed the caches of all processes together would only evict each other.
    const isCacheable = bytes <= objectCache.bytesMax * sharing.readers().length;
    const splits = sources.map((split) => ({ ...split, isCacheable }));
    return { shares: shareObjects(splits, sharing), isShared, isTentative: false };
  }
  const verdict = fileVerdict(objects, scan);
  const isMinor = rowsOf(objects) <= rows * thresholds.fileShareMax;
  if (verdict === 'never' || (verdict === 'if-minor' && !isMinor)) return undefined;
  const isTentative = verdict !== 'always';
  if (isShared) return { shares: shareObjects(sources, sharing), isShared, isTentative };
  const threads = deps.readers?.threads ?? 1;
  const isCut = sources.length < threads && !isSelective && !readsBySeries(scan.kernel);
  return {
    shares: isCut
      ? balancedShares(sources, threads, thresholds)
      : scannedShares(sources, thresholds),
    isShared,
    isTentative,
  };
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
