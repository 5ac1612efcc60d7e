/**
 * Decides whether the objects (Parquet files) of a scan are worth distributing over the processes
 * of a cluster, and assigns them to processes. Aggregates, searches and subplans all use it.
 *
 * A *reader* is a process that reads objects for others, and `Sharing` lists the readers. A *share*
 * has the objects of one *fragment*, the unit of work that is sent to a reader. Work is measured in
 * *cells*, the values that have to be decoded.
 */
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import {
  cachedBytes,
  cachedCells,
  columnsIn,
  isDecodable,
  type ObjectSplit,
  rowsOf,
} from '../../../operators/api.ts';
import { assignReaders, type Sharing } from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { listsDimensions } from '../../plan/api.ts';
import { prefersColumns } from '../rules/object-reading.ts';
import { requestedRows } from '../rules/requested-rows.ts';
import type { ScannedTable } from '../scanned-table.ts';
import type { Resources } from './statistics.ts';
import type { TableScan } from './table-scan.ts';

/** The objects of one fragment. */
export interface ObjectShare {
  readonly splits: readonly ObjectSplit[];
  /** The process that is asked first. It is absent if the fragment runs in this process. */
  readonly reader?: string;
}

/** Estimates the work of decoding the time and the scan's measures from all rows of the objects. */
export function cellsOf(objects: readonly TileObject[], { measures }: ScannedTable): number {
  return sumOf(objects, (object) =>
    cachedCells({ rows: object.rows, columns: columnsIn(object, measures) }),
  );
}

/** Whether a scan names so few series that most rows of its objects are skipped. */
export function isSelective(
  objects: readonly TileObject[],
  { scanned, thresholds }: Pick<TableScan, 'scanned' | 'thresholds'>,
): boolean {
  const requested = () => sumOf(objects, (object) => requestedRows(object, scanned.request));
  return (
    listsDimensions(scanned.plan) && requested() <= rowsOf(objects) * thresholds.lookupShareMax
  );
}

/**
 * Returns the cluster's `Sharing` if the objects should be distributed, and otherwise undefined.
 * That takes other processes, more work than `fragmentsMin` fragments hold, and a scan that does
 * not skip most rows.
 */
export function sharingOf(
  objects: readonly TileObject[],
  scanned: ScannedTable,
  { sharing, thresholds }: Resources,
  fragmentsMin = 1,
): Sharing | undefined {
  if (!sharing || cellsOf(objects, scanned) <= sharing.cellsMax * fragmentsMin) return undefined;
  const hasOthers = sharing.readers().length > 0 && !sharing.isAlone?.();
  return hasOthers && !isSelective(objects, { scanned, thresholds }) ? sharing : undefined;
}

/**
 * Returns a split (the scan's input) for each object, which tells its reader in which cache to keep
 * it. `reads` says which forms the operator can use: decoded by series, packed columns, or both.
 */
export function cacheableSplits(
  objects: readonly TileObject[],
  { scanned, resources, splitter, thresholds, fastPaths, textBytesMax }: TableScan,
  reads: 'series' | 'columns' | 'either',
): readonly ObjectSplit[] {
  const splits = splitter.objects(objects);
  const { objectCache, sharing } = resources;
  if (objectCache === undefined || sharing === undefined) return splits;
  // Objects that exceed the caches of all processes together would only evict each other.
  const bytes = sumOf(splits, ({ resident }) => cachedBytes(resident));
  const fit =
    bytes <= (sharing.workerCacheBytes?.() ?? objectCache.bytesMax * sharing.readers().length);
  return objects.map((object, at): ObjectSplit => {
    const split = splits[at]!;
    const isBySeries =
      reads === 'series' ||
      (reads === 'either' && !prefersColumns(object, scanned, thresholds, false));
    if (isBySeries && fit && isDecodable(object, scanned.measures, textBytesMax))
      return { ...split, cache: 'series' };
    return reads !== 'series' && fastPaths.allows('column_cache')
      ? { ...split, cache: 'columns' }
      : split;
  });
}

/** Divides objects into shares. A share with several objects has at most `cellsMax` cells. */
export function shareObjects(
  splits: readonly ObjectSplit[],
  sharing: Pick<Sharing, 'readers' | 'cellsMax'>,
  cellsMax = sharing.cellsMax,
): readonly Required<ObjectShare>[] {
  const work = splits.map((split) => {
    return { key: split.file.key, cells: cachedCells(split.resident), split };
  });
  return shareWork(work, sharing, cellsMax).map(({ pieces, reader }) => {
    return { splits: pieces.map(({ split }) => split), reader };
  });
}

/**
 * Assigns each piece of work to a reader, mostly by the hash of its key, so that the same reader
 * finds it in its caches next time. Each reader's pieces are then packed into shares of at most
 * `cellsMax` cells; a larger piece has a share of its own.
 */
export function shareWork<Piece extends { readonly key: string; readonly cells: number }>(
  work: readonly Piece[],
  sharing: Pick<Sharing, 'readers' | 'cellsMax'>,
  cellsMax: number,
): readonly { readonly pieces: readonly Piece[]; readonly reader: string }[] {
  const shares: { readonly pieces: Piece[]; readonly reader: string; cells: number }[] = [];
  const open = new Map<string, (typeof shares)[number]>();
  for (const [at, reader] of assignReaders(work, sharing).entries()) {
    const piece = work[at]!;
    let share = open.get(reader);
    if (share === undefined || share.cells + piece.cells > cellsMax) {
      share = { pieces: [], reader, cells: 0 };
      open.set(reader, share);
      shares.push(share);
    }
    share.pieces.push(piece);
    share.cells += piece.cells;
  }
  return shares;
}
