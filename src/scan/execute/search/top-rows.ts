/**
 * Finds the rows that ORDER BY … LIMIT n can return, by reading only the first sort key and the
 * columns of the filter. search-rows.ts calls it.
 *
 * A row's *rank* is its sort key as a number for which smaller is better, and the *bound* is the
 * n-th smallest rank so far (top-bound.ts). Rows are read in *vectors* of up to 1,024, which in a
 * tile are called *slices*.
 *
 *     first pass    rank()               lowers the bound, and notes each vector's smallest rank
 *     second pass   tiles() and fetch()  visit only the vectors that are within the final bound
 *
 * If the sort key is the time, tiles and objects are visited in the order of their best times.
 * Those that lie entirely beyond the bound are neither opened nor deduplicated.
 */
import { KERNEL_CELLS_PER_TURN } from '../../../base/limits/query.ts';
import type { RowRange } from '../../../codecs/parquet/api.ts';
import { selectedSnapshot, TileReader } from '../../../memory/api.ts';
import type { Filter, ObjectSplit, Split, TopRows } from '../../../operators/api.ts';
import type { OpenTile, VectorRows } from '../../kernel/rows/open-tile.ts';
import { RowSelection } from '../../kernel/rows/row-selection.ts';
import { type ObjectScanDeps, scanObject } from '../../read/object-scan.ts';
import { openRows } from '../open-tiles.ts';
import type { FoundRows } from './found-rows.ts';
import { TopBound } from './top-bound.ts';

interface RankedTile {
  readonly tile: OpenTile;
  readonly selection: RowSelection;
  /**
   * The smallest rank in each slice. It is NaN, which is never within the bound, if no row passes.
   */
  readonly ranks: Float64Array;
}

export class TopSearch {
  readonly #top: TopBound;
  readonly #isDescending: boolean;
  readonly #column: TopRows['column'];
  readonly #filters: Filter;
  readonly #deps: ObjectScanDeps;
  readonly #tiles: RankedTile[] = [];
  /** The smallest rank in each vector of an object, by the position of the vector's first row. */
  readonly #objects = new Map<ObjectSplit, ReadonlyMap<number, number>>();
  #rowsInTurn = 0;

  constructor(top: TopRows, filters: Filter, deps: ObjectScanDeps) {
    this.#top = new TopBound(top);
    this.#isDescending = top.descending;
    this.#column = top.column;
    this.#filters = filters;
    this.#deps = deps;
  }

  /** Makes the first pass. */
  async rank(sources: readonly Split[]): Promise<void> {
    const { thread, reading } = this.#deps;
    const floors = sources.map((source) => ({ source, floor: this.#top.floorOf(source) }));
    for (const { source, floor } of floors.sort((a, b) => a.floor - b.floor || 0)) {
      if (floor > this.#top.bound) break;
      if (source.kind === 'object') await this.#rankObject(source);
      else for (const tile of await openRows([source], thread, reading)) await this.#rankTile(tile);
    }
  }

  /** Resolves with the tiles, narrowed to the rows within the bound, in the order of the scan. */
  async tiles(): Promise<readonly OpenTile[]> {
    const top = this.#top;
    const tiles: OpenTile[] = [];
    for (const { tile, selection, ranks } of this.#tiles) {
      const rowsOf = (slice: number) =>
        ranks[slice]! <= top.bound ? selection.rowsOf(slice, top) : undefined;
      const left = selectedSnapshot(tile.reader.descriptor, { rowsOf });
      if (left.statistics.rows === 0) continue;
      tiles.push({ ...tile, reader: new TileReader(tile.reader.slabs, left) });
      if (left.statistics.rows >= KERNEL_CELLS_PER_TURN) await this.#deps.reading.turn();
    }
    return tiles.sort((a, b) => a.place - b.place);
  }

  /** Adds the objects' rows within the bound to `found`. Resolves with false if it overflows. */
  async fetch(found: FoundRows): Promise<boolean> {
    const top = this.#top;
    for (const [object, ranks] of this.#objects) {
      const starts = [...ranks].flatMap(([start, rank]) => (rank <= top.bound ? start : []));
      if (starts.length === 0) continue;
      const isNeeded = ({ from, until }: RowRange) => starts.some((at) => from <= at && at < until);
      const columns = { read: this.#filters, outputs: [this.#column, ...found.outputs], isNeeded };
      for await (const scan of scanObject(columns, object, this.#deps)) {
        const { from } = scan.rows.group;
        const narrow = (rows: VectorRows) =>
          (ranks.get(from + rows.slice) ?? Number.NaN) <= top.bound && top.narrow(rows);
        if (!found.fetch(scan, { narrow })) return false;
      }
    }
    return true;
  }

  async #rankTile(tile: OpenTile): Promise<void> {
    const { reader } = tile;
    const selection = new RowSelection(tile, this.#filters);
    const ranks = new Float64Array(reader.sliceCount).fill(Number.NaN);
    for (let step = 0; step < ranks.length; step++) {
      // Times and counters grow along a series, so this order tightens the bound soonest.
      const slice = this.#isDescending ? ranks.length - 1 - step : step;
      const rows = selection.rowsOf(slice, this.#top);
      if (rows !== undefined) ranks[slice] = this.#top.add(rows);
      this.#rowsInTurn += reader.rowUntil(slice) - reader.rowFrom(slice);
      if (this.#rowsInTurn < KERNEL_CELLS_PER_TURN) continue;
      this.#rowsInTurn = 0;
      await this.#deps.reading.turn();
    }
    this.#tiles.push({ tile, selection, ranks });
  }

  async #rankObject(object: ObjectSplit): Promise<void> {
    const ranks = new Map<number, number>();
    const columns = { read: this.#filters, outputs: [this.#column] };
    for await (const scan of scanObject(columns, object, this.#deps)) {
      const add = (rows: VectorRows): void => {
        const start = scan.rows.group.from + rows.slice;
        ranks.set(start, Math.min(ranks.get(start) ?? Infinity, this.#top.add(rows)));
      };
      scan.feed({ add }, this.#top);
    }
    this.#objects.set(object, new Map([...ranks].filter(([, rank]) => rank <= this.#top.bound)));
  }
}
