/**
 * Prepares the rows of a scan that are already in memory for reading. Operators and PromQL call it
 * before they read any file.
 *
 * A scan describes its inputs as *splits*, which are plain data. This file creates a reader for
 * each split that is a tile of hot rows or a cached object. If a split is an *overlap*, whose tiles
 * may hold versions of the same row, all but the newest version are filtered out.
 */

import { KERNEL_CELLS_PER_TURN } from '../../base/limits/query.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { newestVersions, type SnapshotDescriptor, TileReader } from '../../memory/api.ts';
import {
  isInMemory,
  type ObjectSplit,
  rowsOf,
  type Split,
  type TileSplit,
} from '../../operators/api.ts';
import { rangesOf } from '../kernel/rows/chunk-ranges.ts';
import type { OpenTile } from '../kernel/rows/open-tile.ts';
import type { ReadContext, ReadingThread } from '../read/read-context.ts';
import { filesOf } from '../read/read-context.ts';
import { rewrittenTile } from '../read/rewritten-tile.ts';
import { timed } from './meters.ts';

/**
 * Opens the splits that are in memory, and ignores the others, which the caller must read itself.
 * Only the newest version of each row remains.
 */
export function openRows(
  splits: readonly Split[],
  thread: TileThread,
  reading: Pick<ReadContext, 'turn' | 'meter' | 'fetch'>,
): Promise<readonly OpenTile[]> {
  const { meter } = reading;
  if (meter === undefined) return newestRows(splits, thread, reading);
  meter.bytes += sumOf(tilesIn(splits), ({ statistics }) => statistics.bytes);
  return timed(meter, () => newestRows(splits, thread, reading));
}

type TileThread = Pick<ReadingThread, 'slabs' | 'dictionaries' | 'summaries'>;

function tilesIn(splits: readonly Split[]): readonly SnapshotDescriptor[] {
  return splits.flatMap((split) => {
    if (split.kind === 'overlap') return tilesIn(split.tiles);
    return split.kind !== 'generation' && isInMemory(split) ? (split.tile ?? []) : [];
  });
}

async function newestRows(
  splits: readonly Split[],
  thread: TileThread,
  reading: Pick<ReadContext, 'turn' | 'fetch'>,
): Promise<readonly OpenTile[]> {
  const open: OpenTile[] = [];
  let rows = 0;
  for (const split of splits) {
    if (split.kind === 'object' && !split.usesSummary && split.tile !== undefined) {
      open.push(openTile(thread, { tile: split.tile, place: split.place }, open.length));
    } else if (split.kind === 'tile') open.push(openTile(thread, split, open.length));
    else if (split.kind === 'overlap' && split.objects.length === 0) {
      const tiles = split.tiles.map((tile, at) => openTile(thread, tile, at));
      const older = split.scanned ? await skippedRows(split.scanned, thread, reading) : [];
      for (const tile of newestOf([...older, ...tiles])) open.push({ ...tile, index: open.length });
      rows += rowsOf(split.tiles.map(({ tile }) => tile.statistics));
      if (rows < KERNEL_CELLS_PER_TURN) continue;
      rows = 0;
      await reading.turn();
    }
  }
  return open;
}

/**
 * Returns, as tiles, the rows of these objects that were written again later. The scans of the
 * objects skip those rows, so that they can be deduplicated here (read/rewritten-rows.ts).
 */
async function skippedRows(
  objects: readonly ObjectSplit[],
  thread: TileThread,
  reading: Pick<ReadContext, 'fetch'>,
): Promise<readonly OpenTile[]> {
  const tiles = [];
  const files = filesOf(thread, reading);
  for (const object of objects) tiles.push(await rewrittenTile(object, thread.slabs, files));
  return tiles.filter((tile) => tile !== undefined);
}

/**
 * Creates a reader for one tile. `place` is its position among all splits of the scan, and `index`
 * its position among the tiles that this thread reads.
 */
export function openTile(
  { slabs, dictionaries }: Pick<ReadingThread, 'slabs' | 'dictionaries'>,
  { tile, place }: Pick<TileSplit, 'tile' | 'place'>,
  index = 0,
): OpenTile {
  const reader = new TileReader(slabs, tile);
  const dictionary = dictionaries.of(tile.tile, reader.dictionary);
  // Generation 0 marks a cached object. Its rows never change, so the minimum and maximum of each
  // of its chunks can be cached.
  const ranges = tile.generation === 0 ? rangesOf(tile.tile) : undefined;
  return { index, place, reader, dictionary, ranges };
}

/**
 * Keeps only the newest version of each row. The tiles must be in write order. Rows whose values
 * are combined from several versions go into an extra tile at the end.
 */
export function newestOf(tiles: readonly OpenTile[]): readonly OpenTile[] {
  return newestVersions(tiles.map(({ reader }) => reader)).map((reader, index) => {
    const combined = { ...tiles[0]!, dictionary: reader.dictionary, ranges: undefined };
    return { ...(tiles[index] ?? combined), index, reader };
  });
}
