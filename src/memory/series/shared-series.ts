/**
 * Finds the series that occur in more than one of several tiles. Each tile has its own ids and
 * codes, so series are compared by their key strings.
 */
import { GroupTable } from '../../base/collections/group-table.ts';
import type { TileReader } from '../snapshot/tile-reader.ts';
import { TextNumbers } from './text-numbers.ts';

/** The slices of one series in one tile: `from` up to, but not including, `until`. */
export interface SeriesSlices {
  /** Index of the tile. */
  readonly tile: number;
  readonly from: number;
  readonly until: number;
}

/** For each shared series its slices in each tile that has it, in the order of the tiles. */
export function sharedSeries(tiles: readonly TileReader[]): readonly (readonly SeriesSlices[])[] {
  // Measure name and dimensions. A tile may know fewer dimensions than others.
  const columns = 1 + Math.max(...tiles.map(({ dimensionIds }) => dimensionIds));
  const texts = new TextNumbers(tiles.map(({ dictionary }) => dictionary));
  const keys = new GroupTable(columns);
  const key = new Int32Array(columns);
  const found: SeriesSlices[][] = [];
  const smallestFirst = [...tiles.entries()].sort(([, a], [, b]) => a.sliceCount - b.sliceCount);
  for (const [at, [tile, reader]] of smallestFirst.entries()) {
    const isLargest = at === tiles.length - 1;
    for (let from = 0, until = 0; from < reader.sliceCount; from = until) {
      const series = reader.seriesOf(from);
      until = from + 1;
      while (until < reader.sliceCount && reader.seriesOf(until) === series) until++;
      for (let column = 0; column < columns; column++) {
        const code =
          column === 0 ? reader.measureCode(series) : reader.dimensionCode(series, column - 1);
        key[column] = texts.of(tile, code);
      }
      const slot = keys.slotOf(key);
      // Often, most series occur only in the largest tile.
      if (found[slot] !== undefined) found[slot].push({ tile, from, until });
      else if (!isLargest) found[slot] = [{ tile, from, until }];
    }
  }
  return found
    .filter((occurrences) => occurrences.length > 1)
    .map((occurrences) => occurrences.sort((a, b) => a.tile - b.tile));
}
