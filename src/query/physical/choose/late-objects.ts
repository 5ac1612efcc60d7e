/**
 * Lets a scan read objects from the column cache although late rows overlap them. It skips the rows
 * that were written again, and only these stay in the overlap (scan/read/rewritten-rows.ts).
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
  /** The objects that have left their overlaps follow the others. */
  readonly sources: TileSources;
  /** Describes each of `sources.objects`. */
  readonly objects: readonly ObjectSplit[];
  /** The overlapped objects that can be read in this way whenever their columns are cached. */
  readonly suitable: readonly TileObject[];
}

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

/** Each statement matches all series of the object, and copies the rows that were written again. */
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
