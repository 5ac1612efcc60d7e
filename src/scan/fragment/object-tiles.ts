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
import { extractRows } from '../decode-object.ts';
import type { OpenTile } from '../kernel/rows/open-tile.ts';
import type { SeriesFilter } from '../kernel/scan-kernel.ts';
import type { ObjectSource, OverlapSource } from './fragment.ts';
import { newestOf, openTile, type ReadContext, type ReadingThread } from './open-tiles.ts';
import { TileDictionaries } from './tile-dictionaries.ts';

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

/** Yields the newest version of each requested row. */
export async function* objectTiles(
  source: ObjectSource | OverlapSource,
  options: ObjectReading,
): AsyncGenerator<OpenedTiles, void> {
  if (source.kind === 'object') return yield await open(source, false, options);
  const hot = source.tiles.map((tile) => openTile(options.thread, tile));
  const readers = hot.map(({ reader }) => reader);
  const shared: OpenTile[] = [];
  for (const object of source.objects) {
    const { tiles, drop } = await open(object, true, options);
    const tile = tiles[0]!;
    const apart = rowsApart(tile.reader, readers);
    if (apart.shared !== undefined) {
      const reader = await copiedTile(apart.shared);
      shared.push({ ...tile, reader, dictionary: reader.dictionary, ranges: undefined });
    }
    yield { tiles: [{ ...tile, reader: apart.own }], drop };
  }
  // Rows of objects are older than all others.
  const tiles = newestOf([...shared, ...hot]);
  await options.reading.turn();
  yield { tiles };
}

async function open(
  object: ObjectSource,
  hasVersions: boolean,
  { thread, reading, ...limits }: ObjectReading,
): Promise<OpenedTiles> {
  const { tile, place } = object;
  if (tile !== undefined) return { tiles: [openTile(thread, { tile, place })] };
  const release = await reading.fetch?.(object.file.key);
  const options = { ...limits, hasVersions, signal: reading.signal };
  const { slabs, drop, ...own } = await extractRows(thread, object, options).finally(release);
  const extracted = openTile({ slabs, dictionaries: new TileDictionaries() }, { ...own, place });
  // Thread-local tiles have separate ids, so they must not use the range cache, which is keyed by id.
  return { tiles: [{ ...extracted, ranges: undefined }], drop };
}
