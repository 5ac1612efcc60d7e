/**
 * Splits a fragment with open sources into fragments of similar size, so that several local threads
 * can read them. Pure.
 *
 *     tiles       ├─────── a ───────┼ b ┼─── c ───┤      objects     · · · ·
 *     fragments   ├── 1 ──┼── 2 ──┼─── 3 ──┼── 4 ──┼ ·  ·  ·  ·
 *
 * Tiles are cut where necessary; other sources stay whole. The fragments keep the source order, so
 * the first source wins ties between equal timestamps, as in a single-threaded read.
 */
import { noOtherFields } from '../../base/fast-paths.ts';
import { FRAGMENT_CELLS_MAX, FRAGMENT_CELLS_MIN } from '../../base/limits/query.ts';
import { cutSnapshot } from '../../memory/api.ts';
import { type ScanKernel, semiJoinsOf } from '../kernel/scan-kernel.ts';
import { kernelCells } from '../kernel-extents.ts';
import type { Fragment, FragmentSource, TileSource } from './fragment.ts';

/**
 * Returns whether the kernel's groups over all rows can be merged from its groups over any division
 * of the rows, so that several threads or processes can share the work.
 */
export function isDivisible(kernel: ScanKernel): boolean {
  // Keys, filters and aggregate states depend only on the current row.
  const { keys: _keys, aggregates: _aggregates, window, ...filters } = kernel;
  const { time: _time, seriesFilters: _series, rowFilters: _rows, ...rest } = filters;
  noOtherFields(rest);
  return window === undefined && semiJoinsOf(kernel).length === 0;
}

/**
 * Returns the fragment unsplit if more threads would not make it faster. `cellsMin` is the minimum
 * number of cells that justifies another thread.
 */
export function splitFragment<P extends Fragment>(
  part: P,
  threads: number,
  cellsMin = FRAGMENT_CELLS_MIN,
): readonly P[] {
  // Fragments that send raw rows have no filters.
  const kernel = 'kernel' in part ? part.kernel : part.filters;
  if (kernel === undefined || threads < 2) return [part];
  const top = 'top' in part ? part.top : undefined;
  const ranked = top ? [{ kind: 'max', column: top.column } as const] : [];
  const read = { keys: [], aggregates: ranked, ...kernel };
  const sizes = part.sources.map((source) => kernelCells(read, [source]));
  const cells = kernelCells(read, part.sources);
  if (cells < 2 * cellsMin) return [part];
  const rounds = Math.ceil(cells / FRAGMENT_CELLS_MAX / threads);
  const count = Math.min(Math.floor(cells / cellsMin), rounds * threads);
  const builder = new ShareBuilder({ count, cells: cells / count });
  for (const [at, source] of part.sources.entries()) builder.add(source, sizes[at]!);
  return builder.shares.map(({ sources }) => ({ ...part, sources }));
}

interface Share {
  readonly sources: FragmentSource[];
  cells: number;
}

/** Fills the shares in order. The last one takes the remainder. */
class ShareBuilder {
  readonly shares: Share[] = [];
  readonly #count: number;
  readonly #cells: number;

  constructor({ count, cells }: { readonly count: number; readonly cells: number }) {
    this.#count = count;
    this.#cells = cells;
  }

  add(source: FragmentSource, cells: number): void {
    const isCut = source.kind === 'tile';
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
  #addPieces(source: TileSource, cells: number, capacity: number): void {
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
