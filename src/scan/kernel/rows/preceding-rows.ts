/**
 * Finds the row before the first one of a slice, for kernels that read values of previous rows:
 *
 *     device a    ├─ slice of an object ─┤├─ slice ─┤├─ slice of a hot tile ─┤
 *     late rows            ├┤
 *     cut apart   ├─ 1 ───┤├2┤├─ 3 ──────┤├─ 4 ─────┤├─ 5 ────────────────────┤
 *                                      ▲ ◄─ before ─┘    (the last row that passes the filters)
 *
 * The slices of a partition have to follow each other in time, so they are cut where rows of other
 * tiles lie between. If two series of one tile alternate, hardly any row would stay beside another.
 * Sorting such rows is left to SQL.
 */

import { assertDefined } from '../../../base/assert.ts';
import { dividedSlices, TileReader } from '../../../memory/api.ts';
import type { ScanKernel } from '../../../operators/api.ts';
import { NO_SEGMENT, SeriesGroups } from '../groups/series-groups.ts';
import { IN_PLACE, type OpenTile, SliceRows, timeAt } from './open-tile.ts';
import { RowFilters } from './row-selection.ts';
import { TimeClamp } from './time-ranges.ts';

const NONE = -1;
const UNKNOWN = -2;

/** The rows of a series in one tile from a slice on, or those of one slice from a row on. */
interface Span {
  readonly tile: OpenTile;
  readonly slice: number;
  readonly from: number;
  /** The times of the first and the last row. */
  readonly start: bigint;
  readonly end: bigint;
}

/** Whether no two series of a partition alternate in the tile. */
export function isInOrder(kernel: ScanKernel, tile: OpenTile): boolean {
  for (const spans of partitionsOf(kernel, [tile], 'series')) {
    for (let at = 1; at < spans.length; at++) {
      if (spans[at - 1]!.end > spans[at]!.start) return false;
    }
  }
  return true;
}

/** Returns the tiles with slices that are cut where others of the same partition lie between. */
export function cutApart(kernel: ScanKernel, tiles: readonly OpenTile[]): readonly OpenTile[] {
  const cuts = new Map<OpenTile, Map<number, number[]>>();
  for (const spans of partitionsOf(kernel, tiles, 'slices')) {
    // The first one in time is at the end, so that taking it moves no other.
    spans.reverse();
    while (spans.length > 1) {
      const { tile, slice, from, end } = spans.pop()!;
      const next = spans.at(-1)!;
      if (end <= next.start) continue;
      const rows = new SliceRows(tile).begin(tile, slice);
      rows.from = from;
      new TimeClamp({ until: next.start + 1n }).clamp(rows);
      const own = cuts.get(tile) ?? new Map<number, number[]>();
      cuts.set(tile, own);
      own.set(slice, [...(own.get(slice) ?? []), rows.until]);
      const rest = { tile, slice, from: rows.until, start: timeAt(tile, slice, rows.until), end };
      let at = spans.length;
      while (at > 0 && spans[at - 1]!.start < rest.start) at--;
      spans.splice(at, 0, rest);
    }
  }
  return tiles.map((tile) => {
    const own = cuts.get(tile);
    if (own === undefined) return tile;
    const { slabs, descriptor } = tile.reader;
    return { ...tile, reader: new TileReader(slabs, dividedSlices(descriptor, own)) };
  });
}

/** Yields the rows of each partition in order of time, by series or by slices. */
function* partitionsOf(
  kernel: ScanKernel,
  tiles: readonly OpenTile[],
  by: 'series' | 'slices',
): Generator<Span[]> {
  const { partition } = assertDefined(kernel.window, 'a window');
  const keys = partition.map((column) => ({ kind: 'series', column }) as const);
  const groups = new SeriesGroups({ ...kernel, keys }, tiles);
  for (let group = 0; group < groups.count; group++) {
    const spans: Span[] = [];
    let segment = groups.firstSegment(group);
    for (; segment !== NO_SEGMENT; segment = groups.nextSegment(segment)) {
      const tile = groups.tileOf(segment);
      const until = groups.sliceUntil(segment);
      for (let slice = groups.sliceFrom(segment); slice < until; slice++) {
        const from = tile.reader.rowFrom(slice);
        const last = by === 'series' ? until - 1 : slice;
        const end = timeAt(tile, last, tile.reader.rowUntil(last) - 1);
        spans.push({ tile, slice, from, start: timeAt(tile, slice, from), end });
        slice = last;
      }
    }
    yield spans.sort((a, b) => (a.start < b.start ? -1 : 1));
  }
}

export class PrecedingRows {
  readonly #tiles: readonly OpenTile[];
  /** The number of each tile's first slice. Slices have one number in all tiles. */
  readonly #first: readonly number[];
  /** The tile of each slice, and the slice before in the same partition, or NONE. */
  readonly #tileOf: Int32Array;
  readonly #earlier: Int32Array;
  /** The last row of each slice that passes the filters, or NONE, or UNKNOWN. */
  readonly #last: Int32Array;
  readonly #filters: RowFilters;
  readonly #laterFilters: RowFilters;
  #found: SliceRows | undefined;
  #counted: SliceRows | undefined;

  constructor(kernel: ScanKernel, tiles: readonly OpenTile[]) {
    this.#tiles = tiles;
    let count = 0;
    this.#first = tiles.map(({ reader }) => {
      count += reader.sliceCount;
      return count - reader.sliceCount;
    });
    this.#tileOf = new Int32Array(count);
    for (const [at, from] of this.#first.entries()) this.#tileOf.fill(at, from);
    this.#earlier = new Int32Array(count).fill(NONE);
    for (const spans of partitionsOf(kernel, tiles, 'slices')) {
      let last = NONE;
      for (const { tile, slice } of spans) {
        const number = this.#first[tile.index]! + slice;
        this.#earlier[number] = last;
        last = number;
      }
    }
    this.#last = new Int32Array(count).fill(UNKNOWN);
    this.#filters = new RowFilters(kernel);
    this.#laterFilters = new RowFilters({ time: {}, rowFilters: kernel.window?.filters ?? [] });
  }

  /**
   * Sets the predecessor of rows that passed the kernel's filters, then applies the window's
   * filters. Returns false if no row is left.
   */
  enter(rows: SliceRows): boolean {
    rows.before = this.#before(rows);
    this.#counted ??= new SliceRows(rows.tile);
    this.#counted.begin(rows.tile, rows.slice).select(rows.order, rows.from, rows.until);
    rows.counted = this.#counted;
    return this.#laterFilters.apply(rows);
  }

  /** Returns undefined if no row is before. The result is valid until the next call. */
  #before(rows: SliceRows): SliceRows | undefined {
    const slice = this.#first[rows.tile.index]! + rows.slice;
    this.#last[slice] = lastOf(rows);
    const next = this.#earlier;
    for (let earlier = next[slice]!; earlier !== NONE; earlier = next[earlier]!) {
      if (this.#last[earlier] === UNKNOWN) this.#last[earlier] = this.#search(earlier);
      const row = this.#last[earlier]!;
      if (row === NONE) continue;
      const found = this.#rowsOf(earlier);
      found.select(IN_PLACE, row, row + 1);
      return found;
    }
    return undefined;
  }

  /** Finds the last row that passes in a slice that has not been read yet. */
  #search(slice: number): number {
    const rows = this.#rowsOf(slice);
    return this.#filters.apply(rows) ? lastOf(rows) : NONE;
  }

  #rowsOf(number: number): SliceRows {
    const tile = assertDefined(this.#tiles[this.#tileOf[number]!], 'a tile');
    this.#found ??= new SliceRows(tile);
    return this.#found.begin(tile, number - this.#first[tile.index]!);
  }
}

function lastOf({ order, until }: SliceRows): number {
  return order[until - 1]!;
}
