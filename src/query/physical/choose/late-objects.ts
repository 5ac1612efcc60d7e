/**
 * Keeps a few late rows from forcing the deduplication of a whole object (a Parquet file).
 * aggregate-sources.ts and choose-search.ts use it.
 *
 * A *late row* was written after an object with its time had been sealed, so it may be a newer
 * version of one of the object's rows. Both then belong to an *overlap*, all of whose rows are
 * normally merged by version. If the object's columns are in the column cache, it is instead
 * scanned like any other object, but without the rows that were written again. Only those rows stay
 * in the overlap (scan/read/rewritten-rows.ts).
 */
import {
  columnsIn,
  isDecodable,
  type ObjectSplit,
  rowsOf,
  textBytesOf,
} from '../../../operators/api.ts';
import type { Overlap, TileSources } from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { prefersColumns } from '../rules/object-reading.ts';
import type { ColumnScan } from './scan-caches.ts';
import type { TableScan } from './table-scan.ts';

export interface SeparatedSources {
  /** The sources, in which objects that were taken out of overlaps are appended to `objects`. */
  readonly sources: TileSources;
  /** The split of each of `sources.objects`, in the same order, with its cached columns. */
  readonly objects: readonly ObjectSplit[];
  /** The overlapped objects that can be read in this way whenever their columns are cached. */
  readonly suitable: readonly TileObject[];
}

/** Takes the objects out of each overlap in which all of them are suitable and cached. */
export function separateLateObjects(
  sources: TileSources,
  columns: ColumnScan,
  scan: TableScan,
): SeparatedSources {
  const all = [...sources.objects];
  const objects = [...scan.caches.sources(all, columns)];
  const suitable: TileObject[] = [];
  const overlaps = sources.overlaps.map((overlap): Overlap => {
    const late = overlap.inMemory.flatMap(({ object, descriptor }) => (object ? [] : descriptor));
    const lateRows = rowsOf(late.map(({ statistics }) => statistics));
    const own = overlap.objects.filter((object) => suits(object, lateRows, columns, scan));
    suitable.push(...own);
    if (own.length === 0 || own.length < overlap.objects.length) return overlap;
    const columnsOf: ColumnScan['columnsOf'] = (object) =>
      columns.columnsOf(object, { hasLateRows: true });
    const scanned = scan.caches
      .sources(own, { ...columns, columnsOf })
      .map((source) => ({ ...source, late }));
    if (!scanned.every(({ isCached }) => isCached)) return overlap;
    all.push(...own);
    objects.push(...scanned);
    return { inMemory: overlap.inMemory, objects: [], scanned };
  });
  return { sources: { ...sources, objects: all, overlaps }, objects, suitable };
}

/**
 * Whether an object may be separated from its late rows. Every statement then compares all its
 * series with theirs, and copies the rows that were written again, so both must be few.
 */
function suits(
  object: TileObject,
  lateRows: number,
  { isByTime }: ColumnScan,
  { scanned, fastPaths, thresholds, textBytesMax }: TableScan,
): boolean {
  if (scanned.needsLastRowsOnly || !fastPaths.allows('memory_deduplication')) return false;
  const share = lateRows / object.rows;
  const textBytes = share * textBytesOf(columnsIn(object, scanned.measures));
  return (
    object.base === undefined &&
    isDecodable(object, []) &&
    (object.series?.count ?? 0) <= thresholds.lateObjectSeriesMax &&
    share <= thresholds.lookupShareMax &&
    textBytes <= textBytesMax &&
    prefersColumns(object, scanned, thresholds, isByTime)
  );
}
