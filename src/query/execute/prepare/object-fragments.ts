/** Distributes the uncached objects of a kernel's scan over fragments, which are read first. */

import type { FastPaths } from '../../../base/fast-paths.ts';
import {
  balancedShares,
  isDecodable,
  isWorthSharing,
  type ObjectSource,
  readsBySeries,
  rowsOf,
  type ScanKernel,
  type SizeThresholds,
  scannedShares,
  scansFiles,
  shareObjects,
} from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import type { DescribedSources, ScannedTable } from '../../physical/scanned-table.ts';
import type { ScanCaches } from './scan-caches.ts';
import type { ScanDeps } from './scan-sources.ts';

export interface ObjectFragments {
  /** The sources of each fragment. */
  readonly shares: readonly (readonly ObjectSource[])[];
  /** Whether the processes of a cluster divide the objects among themselves. */
  readonly isShared: boolean;
  /** Whether the fragments give up, in favour of SQL, if they find too many groups. */
  readonly isTentative: boolean;
}

const NO_FRAGMENTS: ObjectFragments = { shares: [], isShared: false, isTentative: false };

/** What is known about a scan while its work is divided. */
export interface TableScan {
  readonly scanned: ScannedTable;
  readonly deps: ScanDeps;
  readonly thresholds: SizeThresholds;
  readonly fastPaths: FastPaths;
  readonly described: DescribedSources;
  readonly caches: ScanCaches;
  /** Whether the statement can pin these objects too. */
  readonly fits: (objects: readonly TileObject[]) => boolean;
}

export interface KernelScan extends TableScan {
  readonly kernel: ScanKernel;
}

/** Returns undefined if SQL should read the objects, and with them all `rows` of the scan. */
export function objectFragments(
  objects: readonly TileObject[],
  rows: number,
  scan: KernelScan,
): ObjectFragments | undefined {
  if (objects.length === 0) return NO_FRAGMENTS;
  const { scanned, deps, described } = scan;
  const sources = described.objects(objects);
  const { objectCache, sharing } = deps;
  const textBytesMax = objectCache?.textBytesMax;
  const isSelective = scanned.plan.dimensionEquals.length > 0;
  const isShared =
    sharing !== undefined &&
    objectCache !== undefined &&
    isWorthSharing(sources, { sharing, isSelective, objectCache });
  if (isShared && objects.every((object) => isDecodable(object, scanned.measures, textBytesMax)))
    return { shares: shareObjects(sources, sharing), isShared, isTentative: false };
  const verdict = fileVerdict(objects, scan);
  const isMinor = rowsOf(objects) <= rows * scan.thresholds.fileShareMax;
  if (verdict === 'never' || (verdict === 'if-minor' && !isMinor)) return undefined;
  const files = sources.map((source) => ({ ...source, reading: 'brought' }) as const);
  const isTentative = verdict !== 'always';
  if (isShared) return { shares: shareObjects(files, sharing), isShared, isTentative };
  const threads = deps.readers?.threads ?? 1;
  const isCut = files.length < threads && !isSelective && !readsBySeries(scan.kernel);
  return {
    shares: isCut ? balancedShares(files, threads) : scannedShares(files),
    isShared,
    isTentative,
  };
}

/** Returns whether this attempt of the statement should scan the files of these objects. */
export function fileVerdict(
  objects: readonly TileObject[],
  { scanned, kernel, deps, thresholds, fastPaths }: KernelScan,
): ReturnType<typeof scansFiles> {
  if (!(deps.readsFragments && fastPaths.allows('file_kernels'))) return 'never';
  const verdict = scansFiles(kernel, objects, scanned, {
    extractedRowsMax: thresholds.extractedRowsMax,
    textBytesMax: deps.objectCache?.textBytesMax ?? 0,
    engineBytesMax: deps.engineBytesMax,
  });
  return deps.hasManyGroups && verdict !== 'always' ? 'never' : verdict;
}
