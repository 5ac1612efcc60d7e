/**
 * Decodes Parquet objects into temporary tiles, in which rows can be read by series and in order of
 * time. It serves PromQL, window functions, and aggregates that need that order or deduplication.
 * Other readers use the cheaper read/object-scan.ts.
 *
 * The input is one object, or an *overlap*: objects and tiles in memory that may hold versions of
 * the same row. Only the rows that are present in both are kept for comparison. Their number is
 * bounded by the rows of those tiles, however large the objects are:
 *
 *     object  ├─ rows only in the object ──────────────────────┤ ──► a tile, immediately
 *             └ rows also in a tile ───────► copied ─┐
 *     tiles                                          ┴─ newest versions ──► tiles, at the end
 */

import { copiedTile, rowsApart } from '../../memory/api.ts';
import type { ObjectSplit, OverlapSplit, SeriesFilter } from '../../operators/api.ts';
import type { OpenTile } from '../kernel/rows/open-tile.ts';
import { extractRows } from '../read/decode-object.ts';
import type { ReadContext, ReadingThread } from '../read/read-context.ts';
import { filesOf } from '../read/read-context.ts';
import { TileDictionaries } from '../read/tile-dictionaries.ts';
import { timed } from './meters.ts';
import { newestOf, openTile } from './open-tiles.ts';

export interface ObjectReading {
  readonly thread: ReadingThread;
  readonly reading: ReadContext;
  /** Series that fail these filters may be left out. */
  readonly seriesFilters: readonly SeriesFilter[];
  /** The reading gives up if an object without a summary has more matching series than this. */
  readonly seriesMax?: number | undefined;
}

export interface OpenedTiles {
  readonly tiles: readonly OpenTile[];
  /** Present if the rows were decoded for this reader, which has to free them. */
  readonly drop?: (() => void) | undefined;
}

/** Receives some of the tiles. It resolves with false to stop the reading. */
export type TilesUser = (opened: OpenedTiles) => Promise<boolean>;

/**
 * Calls `use` with tiles that together have the newest version of each requested row. Resolves with
 * false if `use` has stopped the reading, or if an object has too many series.
 */
export async function readObjectTiles(
  split: ObjectSplit | OverlapSplit,
  options: ObjectReading,
  use: TilesUser,
): Promise<boolean> {
  if (split.kind === 'object') {
    const opened = await open(split, false, options);
    return opened !== undefined && (await use(opened));
  }
  const hot = split.tiles.map((tile) => openTile(options.thread, tile));
  const readers = hot.map(({ reader }) => reader);
  const shared: OpenTile[] = [];
  for (const object of split.objects) {
    const opened = await open(object, true, options);
    if (opened === undefined) return false;
    const tile = opened.tiles[0]!;
    const apart = rowsApart(tile.reader, readers);
    if (apart.shared !== undefined) {
      const reader = await copiedTile(apart.shared);
      shared.push({ ...tile, reader, dictionary: reader.dictionary, ranges: undefined });
    }
    if (!(await use({ tiles: [{ ...tile, reader: apart.own }], drop: opened.drop }))) return false;
  }
  // The tiles must be listed in write order, and the rows of objects were written first.
  const tiles = newestOf([...shared, ...hot]);
  await options.reading.turn();
  return await use({ tiles });
}

/**
 * Opens the cached tile of an object, or else decodes its requested rows from the file.
 * `hasVersions` also decodes the version of each row, which only deduplication needs.
 */
async function open(
  object: ObjectSplit,
  hasVersions: boolean,
  { thread, reading, ...limits }: ObjectReading,
): Promise<OpenedTiles | undefined> {
  const { tile, place } = object;
  if (tile !== undefined) return { tiles: [openTile(thread, { tile, place })] };
  const options = { ...limits, hasVersions, signal: reading.signal };
  const rows = await timed(reading.meter, () =>
    extractRows(filesOf(thread, reading), object, options),
  );
  if (rows === undefined) return undefined;
  const { slabs, drop, ...own } = rows;
  if (reading.meter) reading.meter.bytes += own.tile.statistics.bytes;
  const extracted = openTile({ slabs, dictionaries: new TileDictionaries() }, { ...own, place });
  // The cache of min/max ranges is keyed by tile id. The id of a tile that was decoded in this
  // thread may equal that of a shared tile, so it must not use the cache.
  return { tiles: [{ ...extracted, ranges: undefined }], drop };
}
