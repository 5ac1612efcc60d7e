/**
 * Top-N pruning: finds the rows that ORDER BY time LIMIT n can return, and skips slices that cannot
 * have any.
 *
 *     slices    ├─·──·───·─┤        ├·───·─┤        the n-th nearest row that passes so far is
 *                 ├──·──┤     ├──·──·┆·─┤           the bound ┆, and slices beyond it are skipped
 *
 * "Near" means near the requested end of the time range. Distances are doubles, which round times,
 * so somewhat more than n rows remain, including all ties with the last one. The caller sorts and
 * limits them.
 */
import { noOtherFields } from '../base/fast-paths.ts';
import { TileReader, trimmedSnapshot } from '../memory/api.ts';
import type { FragmentSource, NearestRows, RowsFragment } from './fragment/fragment.ts';
import type { OpenTile } from './kernel/rows/open-tile.ts';
import { RowSelection, type ScanFilters } from './kernel/rows/row-selection.ts';
import { extentsOf, timesOf } from './kernel-extents.ts';

const FAR = Number.POSITIVE_INFINITY;

/**
 * Returns the tiles of a fragment. For a top-N fragment most other rows are pruned, and sources
 * beyond the bound are not opened, which also avoids deduplicating them.
 */
export async function openFragmentTiles(
  fragment: RowsFragment,
  open: (sources: readonly FragmentSource[]) => Promise<readonly OpenTile[]>,
): Promise<readonly OpenTile[]> {
  const {
    sources,
    filters,
    nearest,
    kind: _kind,
    scanId: _id,
    columns: _columns,
    ...rest
  } = fragment;
  noOtherFields(rest);
  if (filters === undefined || nearest === undefined) return await open(sources);
  const search = new Search(nearest);
  const found = new Map<FragmentSource, readonly (() => OpenTile | undefined)[]>();
  for (const source of sources.toSorted((a, b) => search.distanceOf(a) - search.distanceOf(b))) {
    if (!search.reaches(source)) break;
    const left = (await open([source])).map((tile) => search.read(tile, filters));
    found.set(source, left);
  }
  search.settle();
  return sources.flatMap((source) => found.get(source) ?? []).flatMap((left) => left() ?? []);
}

class Search {
  readonly #count: number;
  /** Times are multiplied by this, so that nearer rows have smaller distances. */
  readonly #sign: number;
  /** The distances of the nearest rows so far, in no order. */
  #distances: number[] = [];
  #bound = Number.MAX_VALUE;

  constructor({ count, isNewestFirst, ...rest }: NearestRows) {
    noOtherFields(rest);
    this.#count = count;
    this.#sign = isNewestFirst ? -1 : 1;
  }

  distanceOf(source: FragmentSource): number {
    const times = timesOf(extentsOf([source]));
    return this.#sign * Number((this.#sign > 0 ? times?.first : times?.last) ?? 0);
  }

  reaches(source: FragmentSource): boolean {
    return this.#count > 0 && this.distanceOf(source) <= this.#bound;
  }

  /**
   * Returns a function that gives the remaining rows of the tile, if any, once all tiles are read.
   */
  read(tile: OpenTile, filters: ScanFilters): () => OpenTile | undefined {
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

  /** Tightens the bound to the n-th nearest row, once n rows have been found. */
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

  /** Returns the n-th number in [from, until), counted from the near end. */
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
