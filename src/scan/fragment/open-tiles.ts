/** Opens the sources of a fragment that are in memory as tiles, and deduplicates overlapping ones. */
import { KERNEL_CELLS_PER_TURN } from '../../base/limits/query.ts';
import type { Engine } from '../../engine/api.ts';
import type { SummaryCache } from '../../magnetic/api.ts';
import { newestVersions, type Slabs, TileReader } from '../../memory/api.ts';
import { rangesOf } from '../kernel/rows/chunk-ranges.ts';
import type { OpenTile } from '../kernel/rows/open-tile.ts';
import type { OrdinalCache } from '../kernel/texts/ordinal-cache.ts';
import { rowsOf } from '../kernel-extents.ts';
import { rewrittenTile } from '../overlap/rewritten-tile.ts';
import type { FragmentSource, ObjectSource, TileSource } from './fragment.ts';
import type { TileDictionaries } from './tile-dictionaries.ts';

/** State shared by all reads in one thread. */
export interface ReadingThread {
  /** Undefined if the thread runs no SQL. */
  readonly engine: Engine | undefined;
  readonly slabs: Slabs;
  readonly dictionaries: TileDictionaries;
  /** Caches summaries across statements. Without it, each summary is read every time. */
  readonly summaries?: SummaryCache;
  /** Without it, each statement maps the codes of its strings to ordinals again. */
  readonly ordinals?: OrdinalCache;
}

/** Scheduling and cancellation for the reads of one statement or fragment. */
export interface ReadContext {
  /** Yields to other work in the thread. Throws RunFailure once the read is cancelled. */
  turn(): Promise<void>;
  /** Interrupts the engine, and the decoding of objects. */
  readonly signal: AbortSignal;
  /**
   * Present if the objects are not pinned yet, because they do not fit in the disk cache together.
   * Resolves, once the file of one is readable, with the function that releases it.
   */
  readonly fetch?: ((key: string) => Promise<() => void>) | undefined;
}

/**
 * Opens the tiles among the sources. Overlapping tiles are deduplicated, so that only the newest
 * version of each row remains.
 */
export async function openRows(
  sources: readonly FragmentSource[],
  thread: Pick<ReadingThread, 'slabs' | 'dictionaries' | 'summaries'>,
  reading: Pick<ReadContext, 'turn'>,
): Promise<readonly OpenTile[]> {
  const open: OpenTile[] = [];
  let rows = 0;
  for (const source of sources) {
    if (source.kind === 'object' && !source.isWhole && source.tile !== undefined) {
      open.push(openTile(thread, { tile: source.tile, place: source.place }, open.length));
    } else if (source.kind === 'tile') open.push(openTile(thread, source, open.length));
    else if (source.kind === 'contest' && source.objects.length === 0) {
      const tiles = source.tiles.map((tile, at) => openTile(thread, tile, at));
      const older = source.scanned ? await skippedRows(source.scanned, thread) : [];
      for (const tile of newestOf([...older, ...tiles])) open.push({ ...tile, index: open.length });
      rows += rowsOf(source.tiles.map(({ tile }) => tile.statistics));
      if (rows < KERNEL_CELLS_PER_TURN) continue;
      rows = 0;
      await reading.turn();
    }
  }
  return open;
}

async function skippedRows(
  objects: readonly ObjectSource[],
  { slabs, summaries }: Pick<ReadingThread, 'slabs' | 'summaries'>,
): Promise<readonly OpenTile[]> {
  const tiles = [];
  for (const object of objects) tiles.push(await rewrittenTile(object, slabs, summaries));
  return tiles.filter((tile) => tile !== undefined);
}

export function openTile(
  { slabs, dictionaries }: Pick<ReadingThread, 'slabs' | 'dictionaries'>,
  { tile, place }: Pick<TileSource, 'tile' | 'place'>,
  index = 0,
): OpenTile {
  const reader = new TileReader(slabs, tile);
  const dictionary = dictionaries.of(tile.tile, reader.dictionary);
  // Cached objects belong to no generation, and their rows never change.
  const ranges = tile.generation === 0 ? rangesOf(tile.tile) : undefined;
  return { index, place, reader, dictionary, ranges };
}

/**
 * Keeps only the newest version of each row. Rows that are combined from several tiles go into an
 * extra tile at the end.
 */
export function newestOf(tiles: readonly OpenTile[]): readonly OpenTile[] {
  return newestVersions(tiles.map(({ reader }) => reader)).map((reader, index) => {
    const combined = { ...tiles[0]!, dictionary: reader.dictionary, ranges: undefined };
    return { ...(tiles[index] ?? combined), index, reader };
  });
}
