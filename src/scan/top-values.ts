/**
 * Top-N pruning by a numeric measure: finds the rows that ORDER BY measure LIMIT n can return from
 * that column alone, so that the other columns are read only for these rows.
 *
 *     first pass    finds the bound, which is the n-th smallest rank of a row that passes
 *     second pass   keeps the rows up to the bound, and visits only the slices that have one
 *
 * A rank is a double that never decreases along the requested order. Different values may have the
 * same rank: large integers are rounded, and NaN and NULL count as infinite. All ties with the
 * bound therefore remain, and SQL sorts and limits the rows.
 */
import { noOtherFields } from '../base/fast-paths.ts';
import { KERNEL_CELLS_PER_TURN } from '../base/limits/query.ts';
import { CHUNK_ROWS_MAX } from '../base/limits/store.ts';
import { selectedSnapshot, TileReader } from '../memory/api.ts';
import type { RowsFragment } from './fragment/fragment.ts';
import type { ReadContext } from './fragment/open-tiles.ts';
import { ALL_VALID, ColumnView } from './kernel/rows/column-view.ts';
import type { OpenTile, SliceRows } from './kernel/rows/open-tile.ts';
import { RowSelection } from './kernel/rows/row-selection.ts';
import type { KernelColumn } from './kernel/scan-kernel.ts';

export interface TopValues<C = KernelColumn> {
  /** A measure of type double, bigint or timestamp. */
  readonly column: C;
  /** The limit plus the offset, which is at least 1. */
  readonly count: number;
  readonly descending: boolean;
  readonly nullsFirst: boolean;
}

/** A fragment that SQL reads in the process that planned it. It is not part of the wire format. */
export interface SqlRowsFragment extends RowsFragment {
  /** Present if only the first rows in this order are needed, among those that pass the filters. */
  readonly top?: TopValues | undefined;
}

/** Prunes the open tiles of a fragment, which must already be deduplicated. */
export async function topTiles(
  fragment: SqlRowsFragment,
  tiles: readonly OpenTile[],
  reading: Pick<ReadContext, 'turn'>,
): Promise<readonly OpenTile[]> {
  const { top, filters, nearest, ...others } = fragment;
  const { kind: _kind, scanId: _id, sources: _sources, columns: _columns, ...rest } = others;
  noOtherFields(rest);
  if (top === undefined || filters === undefined || nearest !== undefined) return tiles;
  const search = new Search(top);
  const searched = [];
  let rows = 0;
  for (const tile of tiles) {
    const { reader } = tile;
    const selection = new RowSelection(tile, filters);
    // NaN marks the slices in which no row passes, because it is never within the bound.
    const smallest = new Float64Array(reader.sliceCount).fill(Number.NaN);
    for (let slice = 0; slice < smallest.length; slice++) {
      const passing = selection.rowsOf(slice);
      if (passing !== undefined) smallest[slice] = search.add(passing);
      rows += reader.rowUntil(slice) - reader.rowFrom(slice);
      if (rows < KERNEL_CELLS_PER_TURN) continue;
      rows = 0;
      await reading.turn();
    }
    searched.push({ tile, selection, smallest });
  }
  const pruned: OpenTile[] = [];
  for (const { tile, selection, smallest } of searched) {
    const rowsOf = (slice: number) =>
      smallest[slice]! <= search.bound ? search.narrow(selection.rowsOf(slice)!) : undefined;
    const left = selectedSnapshot(tile.reader.descriptor, { rowsOf });
    if (left.statistics.rows === 0) continue;
    pruned.push({ ...tile, reader: new TileReader(tile.reader.slabs, left) });
    if (left.statistics.rows >= KERNEL_CELLS_PER_TURN) await reading.turn();
  }
  return pruned;
}

class Search {
  readonly #view: ColumnView;
  readonly #sign: number;
  readonly #nullRank: number;
  /** A max-heap of the smallest ranks so far. Unused entries are infinite. */
  readonly #heap: Float64Array;
  /** The ranks of the current slice, by position in its selection. */
  readonly #ranks = new Float64Array(CHUNK_ROWS_MAX);
  readonly #kept = new Int32Array(CHUNK_ROWS_MAX);

  constructor({ column, count, descending, nullsFirst, ...rest }: TopValues) {
    noOtherFields(rest);
    this.#view = new ColumnView(column, 'double');
    this.#sign = descending ? -1 : 1;
    this.#nullRank = nullsFirst ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
    this.#heap = new Float64Array(count).fill(Number.POSITIVE_INFINITY);
  }

  get bound(): number {
    return this.#heap[0]!;
  }

  /** Tightens the bound with these rows, and returns their smallest rank. */
  add(rows: SliceRows): number {
    const ranks = this.#ranksOf(rows);
    let { bound } = this;
    let smallest = Number.POSITIVE_INFINITY;
    for (let at = rows.from; at < rows.until; at++) {
      const rank = ranks[at]!;
      if (rank < smallest) smallest = rank;
      if (rank < bound) bound = this.#replaceLargest(rank);
    }
    return smallest;
  }

  /** Leaves the rows that are within the bound. */
  narrow(rows: SliceRows): SliceRows {
    const ranks = this.#ranksOf(rows);
    const { bound } = this;
    let count = 0;
    for (let at = rows.from; at < rows.until; at++) {
      if (ranks[at]! <= bound) this.#kept[count++] = rows.order[at]!;
    }
    rows.select(this.#kept, 0, count);
    return rows;
  }

  #ranksOf(rows: SliceRows): Float64Array {
    const { from, until } = rows;
    const [ranks, sign, nullRank] = [this.#ranks, this.#sign, this.#nullRank];
    this.#view.bind(rows);
    const { isAbsent, doubles, base, valid = ALL_VALID } = this.#view;
    if (isAbsent) return ranks.fill(nullRank, from, until);
    for (let at = from; at < until; at++) {
      const value = doubles[base + at]!;
      // NaN sorts above all numbers.
      const rank = sign * (Number.isNaN(value) ? Number.POSITIVE_INFINITY : value);
      ranks[at] = valid[at] === 0 ? nullRank : rank;
    }
    return ranks;
  }

  /** Returns the new bound. */
  #replaceLargest(rank: number): number {
    const heap = this.#heap;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && heap[child + 1]! > heap[child]!) child += 1;
      if (heap[child]! <= rank) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = rank;
    return heap[0]!;
  }
}
