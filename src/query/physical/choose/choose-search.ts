/**
 * Plans a *search*: a scan that is expected to return few rows, such as `ORDER BY cpu DESC LIMIT
 * 10` or `WHERE trace_id = '…'`. It tests the filter or the sort key first, and reads the other
 * columns only for the rows that qualify. scan-choices.ts tries this before it leaves uncached
 * objects (Parquet files) to SQL.
 *
 * The sources are divided among *fragments*, which local threads or other processes run, and
 * *exchanges* collect their rows. A fragment gives up if it finds too many, and the statement is
 * then planned again without a search.
 */
import {
  columnRequest,
  type Exchange,
  isTopByTime,
  type Scan,
  type Split,
} from '../../../operators/api.ts';
import type { TileSources } from '../../../scan/api.ts';
import { searchesObjects } from '../rules/object-reading.ts';
import { balancedShares } from '../rules/shares.ts';
import { uncachedOf, without } from '../rules/sources.ts';
import { separateLateObjects } from './late-objects.ts';
import { cacheableSplits, shareObjects, sharingOf } from './shared-objects.ts';
import type { TableScan } from './table-scan.ts';

export type RequestedRows = Pick<Scan, 'columns' | 'filter' | 'top'>;

export interface SearchChoice {
  /** The exchanges that search all sources which need no deduplication. */
  readonly exchanges: readonly Exchange[];
  /** The sources that may hold versions of the same row. The caller has to read these. */
  readonly overlaps: TileSources['overlaps'];
}

/**
 * `hasSql` is whether the statement has SQL above this scan, which could deduplicate objects.
 * Returns undefined if SQL should read all objects.
 */
export function chooseSearch(
  sources: TileSources,
  requested: RequestedRows,
  tableScan: TableScan & { readonly hasSql: boolean },
): SearchChoice | undefined {
  const { scanned, resources, splitter, caches, fastPaths, thresholds } = tableScan;
  const objects = uncachedOf(sources);
  const { columns, filter, top } = requested;
  if (objects.length === 0 || !resources.readsFragments || resources.hasGivenUp) return undefined;
  const verdict = searchesObjects(requested, objects, scanned, tableScan);
  if (verdict === 'never') return undefined;

  const outputs = columns.flatMap(({ source }) => (source.kind === 'version' ? [] : source));
  const columnsOf = columnRequest(filter, scanned.request, outputs);
  const scan = { scanned, splitter, columnsOf, isByTime: isTopByTime(top) };
  const separated = separateLateObjects(sources, scan, tableScan);
  const readsFiles = verdict === 'always' && fastPaths.allows('file_kernels');
  const uncached = sources.objects.filter((_, at) => !separated.objects[at]?.isCached);
  // A search in order of time usually ends in the nearest object, so other processes would not
  // help.
  const maySend = fastPaths.allows('file_kernels') && !scan.isByTime;
  const sharing = maySend ? sharingOf(uncached, scanned, resources) : undefined;
  const sent = new Set(sharing && uncached);
  caches.request(scan, sharing ? without(sources, sent) : sources, separated.suitable);
  // SQL deduplicates either all overlaps or none. If one needs it, the separation above is dropped.
  const needsSql = separated.sources.overlaps.some((overlap) => overlap.objects.length > 0);
  const { inMemory, objects: searched, overlaps } = needsSql ? sources : separated.sources;
  if (searched.length === 0 || (needsSql && !tableScan.hasSql)) return undefined;
  // The objects that this process searches itself.
  const read = separated.objects.filter(
    (_, at) => at < searched.length && !sent.has(searched[at]!),
  );
  if (!(readsFiles || read.every(({ isCached }) => isCached))) return undefined;

  caches.recordUse(read);
  // Without a filter, the nearest source usually has all rows, and further threads would add work.
  const threads = scan.isByTime && filter.rowFilters.length === 0 ? 1 : resources.readers?.threads;
  const shares = balancedShares(
    [...splitter.tiles(inMemory, filter), ...read],
    threads ?? 1,
    thresholds,
  );
  const remote = sharing
    ? shareObjects(cacheableSplits(uncached, tableScan, 'columns'), sharing, Infinity)
    : [];
  if (sharing) fastPaths.recordUse('remote_aggregation');
  const foundBytesMax = Math.min(
    thresholds.foundBytesMax,
    (resources.engineBytesMax ?? Infinity) / 2 / (shares.length + remote.length),
  );
  const { scan: scanId } = scanned.plan;
  const searchOf = (splits: readonly Split[]): Scan => {
    return { kind: 'scan', scanId, splits, columns, filter, top, foundBytesMax };
  };
  const others = remote.map(({ splits, reader }) => ({ ...searchOf(splits), reader }));
  const exchanges: readonly Exchange[] = [
    { kind: 'exchange', to: 'processes', fragments: others },
    { kind: 'exchange', to: 'threads', fragments: shares.map(searchOf) },
  ];
  return { exchanges: exchanges.filter(({ fragments }) => fragments.length > 0), overlaps };
}
