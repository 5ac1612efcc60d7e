/**
 * Divides the work of one scan or aggregate among the threads of this process. The planner
 * (query/physical/) calls it, and so does a process that runs part of a query for another.
 *
 * A *fragment* is such an operator with its inputs, the *splits*. The result is several copies of
 * the fragment, each with some of the splits and about the same estimated work. Work is measured in
 * *cells*, the values that are read (costs.ts).
 *
 *     tiles       ├─────── a ───────┼ b ┼─── c ───┤      objects     · · · ·
 *     fragments   ├── 1 ──┼── 2 ──┼─── 3 ──┼── 4 ──┼ ·  ·  ·  ·
 *
 * Tiles (rows in memory) are cut where necessary; other splits stay whole. The fragments keep the
 * order of the splits, so the first split wins ties between equal timestamps, as it does in a
 * single-threaded read.
 */

import { cutSnapshot } from '../memory/api.ts';
import { kernelCells } from './costs.ts';
import { type Fragment, kernelOf, scanOf, withSplits } from './operators.ts';
import type { Split, TileSplit } from './splits.ts';
import type { Thresholds } from './thresholds.ts';

/** Returns the fragment itself if more threads would not make it faster. */
export function splitFragment<F extends Fragment>(
  fragment: F,
  threads: number,
  { parallelCellsMin, fragmentCellsMax }: Thresholds,
): readonly F[] {
  if (threads < 2) return [fragment];
  const { splits, filter, top } = scanOf(fragment);
  // For the estimate, finding the first rows by a column counts as computing its maximum.
  const ranked = top ? [{ kind: 'max', column: top.column } as const] : [];
  const read =
    fragment.kind === 'aggregate'
      ? kernelOf(fragment)
      : { keys: [], aggregates: ranked, ...filter };
  const sizes = splits.map((split) => kernelCells(read, [split]));
  const cells = kernelCells(read, splits);
  if (cells < 2 * parallelCellsMin) return [fragment];
  // Large scans get several fragments for each thread, so that other statements can run in between.
  const rounds = Math.ceil(cells / fragmentCellsMax / threads);
  const count = Math.min(Math.floor(cells / parallelCellsMin), rounds * threads);
  const builder = new ShareBuilder({ count, cells: cells / count });
  for (const [at, split] of splits.entries()) builder.add(split, sizes[at]!);
  return builder.shares.map(({ sources }) => withSplits(fragment, sources));
}

/** The splits of one resulting fragment, and their estimated work. */
interface Share {
  readonly sources: Split[];
  cells: number;
}

/** Fills `count` shares with about `cells` each, one after the other. The last takes the rest. */
class ShareBuilder {
  readonly shares: Share[] = [];
  readonly #count: number;
  readonly #cells: number;

  constructor({ count, cells }: { readonly count: number; readonly cells: number }) {
    this.#count = count;
    this.#cells = cells;
  }

  add(source: Split, cells: number): void {
    const isCut = source.kind === 'tile';
    // The current share is continued if it has room for half of this split, or if half of the share
    // is still free. For a tile, which can be cut to fit, an eighth is enough.
    const share = this.#next(Math.min(cells / 2, this.#cells / (isCut ? 8 : 2)));
    const capacity = this.#capacityOf(share);
    if (isCut && cells > capacity) {
      this.#addPieces(source, cells, capacity);
      return;
    }
    share.sources.push(source);
    share.cells += cells;
  }

  /** Cuts a tile so that its first piece fills the current share. */
  #addPieces(source: TileSplit, cells: number, capacity: number): void {
    const { rows } = source.tile.statistics;
    const rowsIn = (most: number): number => Math.ceil((most * rows) / cells);
    const pieces = { first: rowsIn(capacity), rows: rowsIn(this.#cells) };
    for (const tile of cutSnapshot(source.tile, pieces)) {
      const own = (tile.statistics.rows * cells) / rows;
      const share = this.#next(own / 2);
      share.sources.push({ ...source, tile });
      share.cells += own;
    }
  }

  #capacityOf({ cells }: Share): number {
    return this.shares.length === this.#count ? Number.POSITIVE_INFINITY : this.#cells - cells;
  }

  /** Returns the current share, or a new one if its free capacity is less than `cells`. */
  #next(cells: number): Share {
    const current = this.shares.at(-1);
    if (current !== undefined && this.#capacityOf(current) >= cells) return current;
    const share = { sources: [], cells: 0 };
    this.shares.push(share);
    return share;
  }
}
