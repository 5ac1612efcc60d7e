/** Decides whether a scan searches objects for its few rows, and divides that among fragments. */
import { FOUND_BYTES_MAX } from '../../../base/limits/query.ts';
import {
  balancedShares,
  columnRequest,
  isTopByTime,
  type RowsFragment,
  searchesObjects,
  type TileSources,
} from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { objectsOf } from '../../physical/scanned-table.ts';
import { separateLateObjects } from './late-objects.ts';
import type { TableScan } from './object-fragments.ts';

export type RequestedRows = Pick<RowsFragment, 'columns' | 'filters' | 'top'>;

export interface SearchWork {
  /** They search all sources that need no deduplication. */
  readonly parts: readonly RowsFragment[];
  readonly pinned: readonly TileObject[];
  readonly overlaps: TileSources['overlaps'];
}

/** Returns undefined if SQL should read the objects. */
export function searchWork(
  sources: TileSources,
  requested: RequestedRows,
  tableScan: TableScan & { readonly hasSql: boolean },
): SearchWork | undefined {
  const { scanned, deps, described, caches, fastPaths, fits } = tableScan;
  const objects = objectsOf(sources);
  const { columns, filters, top } = requested;
  if (objects.length === 0 || !filters || !deps.readsFragments || deps.hasManyGroups)
    return undefined;
  const limits = { measures: scanned.measures, textBytesMax: deps.objectCache?.textBytesMax ?? 0 };
  const verdict = searchesObjects(requested, objects, limits);
  if (verdict === 'never' || !fits(objects)) return undefined;

  const outputs = columns.flatMap(({ source }) => (source.kind === 'version' ? [] : source));
  const columnsOf = columnRequest(filters, scanned.request, outputs);
  const scan = { scanned, described, columnsOf, isByTime: isTopByTime(top) };
  const separated = separateLateObjects(sources, scan, tableScan);
  caches.request(scan, sources, separated.suitable);
  // SQL deduplicates either all overlaps or none.
  const needsSql = separated.sources.overlaps.some((overlap) => overlap.objects.length > 0);
  const { hot, objects: pinned, overlaps } = needsSql ? sources : separated.sources;
  if (pinned.length === 0 || (needsSql && !tableScan.hasSql)) return undefined;
  const read = separated.objects.slice(0, pinned.length);
  const readsFiles = verdict === 'always' && fastPaths.allows('file_kernels');
  if (!(readsFiles || read.every(({ isCached }) => isCached))) return undefined;

  caches.recordUse(read);
  // Without a filter, the nearest source usually has all rows, and further threads would add work.
  const threads = scan.isByTime && filters.rowFilters.length === 0 ? 1 : deps.readers?.threads;
  const shares = balancedShares([...described.tiles(hot, filters), ...read], threads ?? 1);
  const foundBytesMax = Math.min(
    FOUND_BYTES_MAX,
    (deps.engineBytesMax ?? Infinity) / 2 / shares.length,
  );
  const { scan: scanId } = scanned.plan;
  const parts = shares.map(
    (share): RowsFragment => ({
      kind: 'part',
      scanId,
      sources: share,
      ...requested,
      foundBytesMax,
    }),
  );
  return { parts, pinned, overlaps };
}
