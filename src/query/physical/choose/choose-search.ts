/** Decides whether a scan searches objects for its few rows, and divides that among fragments. */
import { columnRequest, isTopByTime, type Scan } from '../../../operators/api.ts';
import type { TileSources } from '../../../scan/api.ts';
import { searchesObjects } from '../rules/object-reading.ts';
import { balancedShares } from '../rules/shares.ts';
import { objectsOf } from '../rules/sources.ts';
import { separateLateObjects } from './late-objects.ts';
import type { TableScan } from './table-scan.ts';

export type RequestedRows = Pick<Scan, 'columns' | 'filter' | 'top'>;

export interface SearchChoice {
  /** They search all sources that need no deduplication. */
  readonly fragments: readonly Scan[];
  readonly overlaps: TileSources['overlaps'];
}

/** Returns undefined if SQL should read the objects. */
export function chooseSearch(
  sources: TileSources,
  requested: RequestedRows,
  tableScan: TableScan & { readonly hasSql: boolean },
): SearchChoice | undefined {
  const { scanned, deps, described, caches, fastPaths, thresholds } = tableScan;
  const objects = objectsOf(sources);
  const { columns, filter, top } = requested;
  if (objects.length === 0 || !deps.readsFragments || deps.hasManyGroups) return undefined;
  const verdict = searchesObjects(requested, objects, scanned, tableScan);
  if (verdict === 'never') return undefined;

  const outputs = columns.flatMap(({ source }) => (source.kind === 'version' ? [] : source));
  const columnsOf = columnRequest(filter, scanned.request, outputs);
  const scan = { scanned, described, columnsOf, isByTime: isTopByTime(top) };
  const separated = separateLateObjects(sources, scan, tableScan);
  caches.request(scan, sources, separated.suitable);
  // SQL deduplicates either all overlaps or none.
  const needsSql = separated.sources.overlaps.some((overlap) => overlap.objects.length > 0);
  const { hot, objects: searched, overlaps } = needsSql ? sources : separated.sources;
  if (searched.length === 0 || (needsSql && !tableScan.hasSql)) return undefined;
  const read = separated.objects.slice(0, searched.length);
  const readsFiles = verdict === 'always' && fastPaths.allows('file_kernels');
  if (!(readsFiles || read.every(({ isCached }) => isCached))) return undefined;

  caches.recordUse(read);
  // Without a filter, the nearest source usually has all rows, and further threads would add work.
  const threads = scan.isByTime && filter.rowFilters.length === 0 ? 1 : deps.readers?.threads;
  const shares = balancedShares(
    [...described.tiles(hot, filter), ...read],
    threads ?? 1,
    thresholds,
  );
  const foundBytesMax = Math.min(
    thresholds.foundBytesMax,
    (deps.engineBytesMax ?? Infinity) / 2 / shares.length,
  );
  const { scan: scanId } = scanned.plan;
  const fragments = shares.map(
    (splits): Scan => ({ kind: 'scan', scanId, splits, columns, filter, top, foundBytesMax }),
  );
  return { fragments, overlaps };
}
