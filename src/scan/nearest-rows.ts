/**
 * Finds the rows that ORDER BY time LIMIT n can return, without reading slices that cannot have
 * any.
 *
 *     slices    ├─·──·───·─┤        ├·───·─┤        the n-th nearest row that passes so far is
 *                 ├──·──┤     ├──·──·┆·─┤           the bound ┆, and slices beyond it are skipped
 *
 * "Near" means near to the wanted end of time. Distances are doubles, which round times. So some more
 * rows are left than n, and all that have the time of the last one. The caller sorts and limits
 * them.
 */
import { TileReader, trimmedSnapshot } from '../memory/api.ts';
import type { OpenTile } from './kernel/rows/open-tile.ts';
import { RowSelection, type ScanFilters } from './kernel/rows/row-selection.ts';
import type { NearestRows } from './part.ts';

const FAR = Number.POSITIVE_INFINITY;

/** Returns the tiles without most of the rows that are not among the nearest ones. */
export function nearestTiles(
  tiles: readonly OpenTile[],
  filters: ScanFilters,
  wanted: NearestRows,
): readonly OpenTile[] {
  const search = new Search(wanted);
  const inOrder = tiles.toSorted((a, b) => search.distanceOf(a) - search.distanceOf(b));
  const found = new Map(inOrder.map((tile) => [tile, search.read(tile, filters)]));
  search.settle();
  return tiles.flatMap((tile) => found.get(tile)?.() ?? []);
}

class Search {
  readonly #count: number;
  /** Times are multiplied by this, so that nearer rows have smaller distances. */
  readonly #sign: number;
  /** The distances of the nearest rows so far, in no order. */
  #distances: number[] = [];
  #bound = Number.MAX_VALUE;

  constructor({ count, isNewestFirst }: NearestRows) {
    this.#count = count;
    this.#sign = isNewestFirst ? -1 : 1;
  }

  distanceOf({ reader }: OpenTile): number {
    const { minTime, maxTime } = reader.descriptor.statistics;
    return this.#sign * Number((this.#sign > 0 ? minTime : maxTime) ?? 0);
  }

  /** Returns a function that gives what is left of the tile once all tiles are read, if anything. */
  read(tile: OpenTile, filters: ScanFilters): (() => OpenTile | undefined) | undefined {
    if (this.#count === 0 || this.distanceOf(tile) > this.#bound) return undefined;
    const { reader } = tile;
    const selection = new RowSelection(tile, filters);
    const nearest = new Float64Array(reader.sliceCount).fill(FAR);
    for (let step = 0; step < reader.sliceCount; step++) {
      const slice = this.#nth(0, reader.sliceCount, step);
      const edge = this.#nth(reader.rowFrom(slice), reader.rowUntil(slice), 0);
      const rows = this.#isNear(reader, slice, edge) ? selection.rowsOf(slice) : undefined;
      if (rows === undefined) continue;
      const { order, from, until } = rows;
      for (let taken = 0; taken < until - from; taken++) {
        const distance = this.#distance(reader, slice, order[this.#nth(from, until, taken)]!);
        if (taken === 0) nearest[slice] = distance;
        if (distance >= this.#bound) break;
        if (this.#distances.push(distance) >= 2 * this.#count) this.settle();
      }
    }
    return () => this.#trimmed(tile, selection, nearest);
  }

  /** Moves the bound to the n-th nearest row, if there are so many. */
  settle(): void {
    if (this.#distances.length < this.#count) return;
    this.#distances = [...Float64Array.from(this.#distances).sort().subarray(0, this.#count)];
    this.#bound = this.#distances.at(-1) ?? this.#bound;
  }

  #trimmed(tile: OpenTile, selection: RowSelection, nearest: Float64Array): OpenTile | undefined {
    const { reader } = tile;
    const rowsOf = (slice: number) => {
      const rows = nearest[slice]! <= this.#bound ? selection.rowsOf(slice) : undefined;
      if (rows === undefined) return undefined;
      while (!this.#isNear(reader, slice, rows.order[rows.until - 1]!) && this.#sign > 0)
        rows.until--;
      while (!this.#isNear(reader, slice, rows.order[rows.from]!)) rows.from++;
      return rows;
    };
    const left = trimmedSnapshot(reader.descriptor, { rowsOf });
    return left.statistics.rows === 0
      ? undefined
      : { ...tile, reader: new TileReader(reader.slabs, left) };
  }

  /** Returns the n-th of the numbers from one to before another, counted from the near end. */
  #nth(from: number, until: number, n: number): number {
    return this.#sign > 0 ? from + n : until - 1 - n;
  }

  #isNear(reader: TileReader, slice: number, row: number): boolean {
    return this.#distance(reader, slice, row) <= this.#bound;
  }

  #distance(reader: TileReader, slice: number, row: number): number {
    const ints = reader.slabs.i32[reader.slabOf(slice)]!;
    const at = (reader.timeByte(slice) >>> 2) + row * 2;
    return this.#sign * (ints[at + 1]! * 2 ** 32 + (ints[at]! >>> 0));
  }
}
