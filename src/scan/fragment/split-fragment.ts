/**
 * Divides a part whose sources are open into parts of about the same size, so that several threads
 * of this process can read them. Pure.
 *
 *     tiles       ├─────── a ───────┼ b ┼─── c ───┤      objects     · · · ·
 *     parts       ├── 1 ──┼── 2 ──┼─── 3 ──┼── 4 ──┼ ·  ·  ·  ·
 *
 * Tiles are cut where that is needed. All other sources stay whole. The parts have the order of the
 * sources, so that of equal times the first one counts, as where one thread reads all.
 */
import { noOtherFields } from '../../base/fast-paths.ts';
import { FRAGMENT_CELLS_MAX, FRAGMENT_CELLS_MIN } from '../../base/limits/query.ts';
import { cutSnapshot } from '../../memory/api.ts';
import type { ScanKernel } from '../kernel/scan-kernel.ts';
import { kernelCells } from '../kernel-extents.ts';
import type { Fragment, Source, TileSource } from './fragment.ts';

/**
 * Returns whether the kernel's groups over all rows can be merged from its groups over any division
 * of the rows, so that several threads or processes can share the work.
 */
export function isDivisible(kernel: ScanKernel): boolean {
  // Keys, filters and the states of aggregates depend on nothing but each row itself.
  const { keys: _keys, aggregates: _aggregates, window, ...filters } = kernel;
  const { time: _time, seriesFilters: _series, rowFilters: _rows, ...rest } = filters;
  noOtherFields(rest);
  return window === undefined;
}

/**
 * Returns the part itself if more threads would not make it faster. `cellsMin` are the cells from
 * which another thread is asked.
 */
export function splitFragment<P extends Fragment>(
  part: P,
  threads: number,
  cellsMin = FRAGMENT_CELLS_MIN,
): readonly P[] {
  // Rows that are sent as they are have no filters.
  const kernel = 'kernel' in part ? part.kernel : part.filters;
  if (kernel === undefined || threads < 2) return [part];
  const read = { keys: [], aggregates: [], ...kernel };
  const sizes = part.sources.map((source) => kernelCells(read, [source]));
  const cells = kernelCells(read, part.sources);
  if (cells < 2 * cellsMin) return [part];
  const rounds = Math.ceil(cells / FRAGMENT_CELLS_MAX / threads);
  const count = Math.min(Math.floor(cells / cellsMin), rounds * threads);
  const filling = new Filling({ count, cells: cells / count });
  for (const [at, source] of part.sources.entries()) filling.add(source, sizes[at]!);
  return filling.shares.map(({ sources }) => ({ ...part, sources }));
}

interface Share {
  readonly sources: Source[];
  cells: number;
}

/** Fills one share after the other. The last one takes whatever is left. */
class Filling {
  readonly shares: Share[] = [];
  readonly #count: number;
  readonly #cells: number;

  constructor({ count, cells }: { readonly count: number; readonly cells: number }) {
    this.#count = count;
    this.#cells = cells;
  }

  add(source: Source, cells: number): void {
    const isCut = source.kind === 'tile';
    const share = this.#next(Math.min(cells / 2, this.#cells / (isCut ? 8 : 2)));
    const room = this.#roomIn(share);
    if (isCut && cells > room) {
      this.#addPieces(source, cells, room);
      return;
    }
    share.sources.push(source);
    share.cells += cells;
  }

  /** Cuts a tile so that its first piece fills the current share. */
  #addPieces(source: TileSource, cells: number, room: number): void {
    const { rows } = source.tile.statistics;
    const rowsIn = (most: number): number => Math.ceil((most * rows) / cells);
    const pieces = { first: rowsIn(room), rows: rowsIn(this.#cells) };
    for (const tile of cutSnapshot(source.tile, pieces)) {
      const own = (tile.statistics.rows * cells) / rows;
      const share = this.#next(own / 2);
      share.sources.push({ ...source, tile });
      share.cells += own;
    }
  }

  #roomIn({ cells }: Share): number {
    return this.shares.length === this.#count ? Number.POSITIVE_INFINITY : this.#cells - cells;
  }

  /** Returns the current share, or a new one if it has room for fewer cells than this. */
  #next(cells: number): Share {
    const current = this.shares.at(-1);
    if (current !== undefined && this.#roomIn(current) >= cells) return current;
    const share = { sources: [], cells: 0 };
    this.shares.push(share);
    return share;
  }
}
