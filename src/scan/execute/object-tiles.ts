/**
 * Opens objects as tiles, for readers that need their rows by series.
 *
 * Where hot tiles overlap an object, only the rows present in both are compared. Their number is
 * bounded by the late rows, however large the object is:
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
  /** The most series to build of an object without a summary. */
  readonly seriesMax?: number | undefined;
}

export interface OpenedTiles {
  readonly tiles: readonly OpenTile[];
  /** Present if the rows were decoded for this reader, which has to free them. */
  readonly drop?: (() => void) | undefined;
}

/** Resolves with false to stop the reading. */
export type TilesUser = (opened: OpenedTiles) => Promise<boolean>;

/**
 * Passes on the newest version of each requested row. Resolves with false if `use` has stopped it,
 * or if an object has too many series.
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
  // Rows of objects are older than all others.
  const tiles = newestOf([...shared, ...hot]);
  await options.reading.turn();
  return await use({ tiles });
}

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
  // Thread-local tiles have separate ids, so they must not use the range cache, which is keyed by id.
  return { tiles: [{ ...extracted, ranges: undefined }], drop };
}
