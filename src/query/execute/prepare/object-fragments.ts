/** Distributes the uncached objects of a kernel's scan over fragments, which are read first. */
import {
  isDecodable,
  isWorthSharing,
  type ObjectSource,
  type ScanKernel,
  SIZE_THRESHOLDS,
  scannedShares,
  scansFiles,
  shareObjects,
} from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import type { ScanDeps } from './scan-sources.ts';
import type { ScannedTable } from './scanned-table.ts';

export interface ObjectFragments {
  /** The sources of each fragment. */
  readonly shares: readonly (readonly ObjectSource[])[];
  /** Whether the processes of a cluster divide the objects among themselves. */
  readonly isShared: boolean;
  /** Whether the fragments give up, in favour of SQL, if they find too many groups. */
  readonly isTentative: boolean;
}

export const NO_FRAGMENTS: ObjectFragments = { shares: [], isShared: false, isTentative: false };

interface KernelScan {
  readonly scanned: ScannedTable;
  readonly kernel: ScanKernel;
  readonly objects: readonly TileObject[];
  /** The same objects, to be read through the object cache. */
  readonly sources: readonly ObjectSource[];
  readonly mayScanFiles: boolean;
}

/** Returns undefined if SQL should read the objects instead. */
export function objectFragments(
  { scanned, kernel, objects, sources, mayScanFiles }: KernelScan,
  deps: ScanDeps,
): ObjectFragments | undefined {
  const { objectCache, sharing, engineBytesMax, thresholds = SIZE_THRESHOLDS } = deps;
  const textBytesMax = objectCache?.textBytesMax ?? 0;
  const isSelective = scanned.plan.dimensionEquals.length > 0;
  const isShared =
    sharing !== undefined &&
    objectCache !== undefined &&
    isWorthSharing(sources, { sharing, isSelective, objectCache });
  if (isShared && objects.every((object) => isDecodable(object, scanned.measures, textBytesMax)))
    return { shares: shareObjects(sources, sharing), isShared, isTentative: false };
  if (!(deps.readsFragments && mayScanFiles)) return undefined;
  const limits = { extractedRowsMax: thresholds.extractedRowsMax, textBytesMax, engineBytesMax };
  const verdict = scansFiles(kernel, objects, scanned, limits);
  const isTentative = verdict === 'tentatively';
  if (verdict === 'never' || (isTentative && deps.hasManyGroups)) return undefined;
  const files = sources.map((source) => ({ ...source, reading: 'brought' }) as const);
  const shares = isShared ? shareObjects(files, sharing) : scannedShares(files);
  return { shares, isShared, isTentative };
}
