/**
 * Collects the newest row of each series from several tiles, in a thread's private memory. The rows
 * are copied with their versions, so the tiles may be dropped afterwards. No two tiles may have a
 * row with the same series and time.
 */
import type { TableId } from '../../base/brand.ts';
import { bigintOf } from '../chunks/halves.ts';
import type { TileImage } from '../contract.ts';
import { imageOf } from '../tile/tile-image.ts';
import type { TileReader } from './tile-reader.ts';
import { type SeriesKey, UnitedTile } from './united-tile.ts';

/** A row that was not collected. `series` is an id of the collection. */
export interface SkippedRow {
  readonly series: number;
  readonly time: bigint;
}

export class LastRows {
  readonly #tile: UnitedTile;
  /** The time of the newest row so far, by series id. */
  readonly #times = new Map<number, bigint>();

  constructor(table: TableId) {
    this.#tile = new UnitedTile(table);
  }

  get bytes(): number {
    return this.#tile.bytes;
  }

  /** Returns the id of a series in this collection. */
  resolve(series: SeriesKey): number {
    return this.#tile.resolve(series);
  }

  /** Whether a row with this time would be the newest of its series so far. */
  isNewest(series: number, time: bigint): boolean {
    const newest = this.#times.get(series);
    return newest === undefined || newest < time;
  }

  /** Collects the last row of each slice, and returns those that `skips` has left out. */
  add(reader: TileReader, skips?: (time: bigint) => boolean): readonly SkippedRow[] {
    const skipped: SkippedRow[] = [];
    for (let slice = 0; slice < reader.sliceCount; slice++) {
      const series = this.#tile.series(reader, reader.seriesOf(slice));
      const row = reader.rowUntil(slice) - 1;
      const time = reader.timesOf(slice).nanosAt(row);
      if (skips?.(time)) skipped.push({ series, time });
      else if (this.isNewest(series, time)) {
        const { ints, at } = reader.versionOf(slice, row);
        const version = bigintOf(ints[at]!, ints[at + 1]!);
        this.#tile.add(series, time, [{ reader, block: reader.blockOf(slice), row }], version);
        this.#times.set(series, time);
      }
    }
    return skipped;
  }

  /** Returns one row for each series. No row can be added after this call. */
  image(): TileImage {
    return imageOf(this.#tile.reader('last'));
  }
}
