/**
 * Groups the series of a scan by those GROUP BY keys that are dimensions or the measure name, and
 * lists where the rows of each group are stored. Keys and filters on such columns are evaluated
 * here, once for each series, before any row is read. kernel-run.ts and ordered/partitions.ts then
 * read one group after the other.
 *
 * Rows are stored in tiles, the parts of a table in memory, as slices of up to 1,024 rows of one
 * series. A segment is all slices of one series in one tile, and each group has a linked list:
 *
 *     group ─► segment ─► segment ─► …
 *
 * The list is in order of tiles, and then of series. There may be a million segments, so they are
 * kept in one array of integers instead of objects.
 */

import { assertDefined } from '../../../base/assert.ts';
import { GroupTable } from '../../../base/collections/group-table.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import { TextNumbers } from '../../../memory/api.ts';
import type { KernelColumn, ScanKernel } from '../../../operators/api.ts';
import type { OpenTile } from '../rows/open-tile.ts';
import { type SeriesTest, seriesCode, seriesTest } from '../rows/series-filter.ts';
import { newInts } from '../small-arrays.ts';

/** Marks the end of a group's segment list. */
export const NO_SEGMENT = -1;

/** The offsets of a segment's fields in #ofSegment. FROM and UNTIL are its range of slices. */
const TILE = 0;
const SERIES = 1;
const FROM = 2;
const UNTIL = 3;
const NEXT = 4;
const SEGMENT_INTS = 5;

export class SeriesGroups {
  count = 0;
  readonly #tiles: readonly OpenTile[];
  readonly #columns: readonly KernelColumn[];
  #segments = 0;
  readonly #ofSegment: Int32Array;
  /** The first and the last segment of each group. */
  readonly #first: Int32Array;
  readonly #last: Int32Array;

  constructor(kernel: ScanKernel, tiles: readonly OpenTile[]) {
    this.#tiles = tiles;
    this.#columns = kernel.keys.filter((key) => key.kind === 'series').map(({ column }) => column);
    const seriesMax = sumOf(tiles, ({ reader }) => reader.descriptor.statistics.series);
    this.#ofSegment = newInts(SEGMENT_INTS * seriesMax);
    this.#first = newInts(seriesMax + 1).fill(NO_SEGMENT);
    this.#last = newInts(seriesMax + 1);
    this.#group(seriesTest(kernel.seriesFilters));
    // Without keys there is one group, even where no series passes.
    if (kernel.keys.length === 0) this.count = 1;
  }

  firstSegment(group: number): number {
    return this.#first[group]!;
  }

  nextSegment(segment: number): number {
    return this.#ofSegment[segment * SEGMENT_INTS + NEXT]!;
  }

  tileOf(segment: number): OpenTile {
    return assertDefined(this.#tiles[this.#ofSegment[segment * SEGMENT_INTS + TILE]!], 'a tile');
  }

  seriesOf(segment: number): number {
    return this.#ofSegment[segment * SEGMENT_INTS + SERIES]!;
  }

  sliceFrom(segment: number): number {
    return this.#ofSegment[segment * SEGMENT_INTS + FROM]!;
  }

  /** Returns the index after the segment's last slice. */
  sliceUntil(segment: number): number {
    return this.#ofSegment[segment * SEGMENT_INTS + UNTIL]!;
  }

  /** Returns the tile that holds the strings of the group's keys. */
  keyTile(group: number): OpenTile | undefined {
    const segment = this.#first[group]!;
    return segment === NO_SEGMENT ? undefined : this.tileOf(segment);
  }

  /**
   * Returns the code of a key's string in the dictionary of keyTile(), or -1 for NULL. `key` is an
   * index among the keys that are dimensions or the measure name.
   */
  keyCode(group: number, key: number): number {
    const segment = this.#first[group]!;
    return seriesCode(this.tileOf(segment), this.seriesOf(segment), this.#columns[key]!);
  }

  #group(isPassing: SeriesTest): void {
    if (this.#columns.length === 0) {
      for (const tile of this.#tiles) this.#addTile(tile, isPassing, () => 0);
      this.count = Math.min(1, this.#segments);
      return;
    }
    const table = new GroupTable(this.#columns.length);
    // Each tile has its own codes for strings, so keys are compared by numbers common to all tiles.
    let numbers: TextNumbers | undefined;
    const keys = new Int32Array(this.#columns.length);
    const groupOf = (tile: OpenTile, series: number): number => {
      for (let key = 0; key < keys.length; key++) {
        numbers ??= new TextNumbers(this.#tiles.map(({ reader }) => reader.dictionary));
        keys[key] = numbers.of(tile.index, seriesCode(tile, series, this.#columns[key]!));
      }
      return table.slotOf(keys);
    };
    for (const tile of this.#tiles) this.#addTile(tile, isPassing, groupOf);
    this.count = table.count;
  }

  #addTile(
    tile: OpenTile,
    isPassing: SeriesTest,
    groupOf: (tile: OpenTile, series: number) => number,
  ): void {
    const { reader } = tile;
    for (let from = 0, until = 0; from < reader.sliceCount; from = until) {
      const series = reader.seriesOf(from);
      until = from + 1;
      while (until < reader.sliceCount && reader.seriesOf(until) === series) until++;
      if (isPassing(tile, series) !== true) continue;
      const segment = this.#addSegment(groupOf(tile, series));
      this.#ofSegment[segment + TILE] = tile.index;
      this.#ofSegment[segment + SERIES] = series;
      this.#ofSegment[segment + FROM] = from;
      this.#ofSegment[segment + UNTIL] = until;
    }
  }

  /** Appends a segment to the group's list. Returns the offset of its fields. */
  #addSegment(group: number): number {
    const segment = this.#segments++;
    if (this.#first[group] === NO_SEGMENT) this.#first[group] = segment;
    else this.#ofSegment[this.#last[group]! * SEGMENT_INTS + NEXT] = segment;
    this.#last[group] = segment;
    const at = segment * SEGMENT_INTS;
    this.#ofSegment[at + NEXT] = NO_SEGMENT;
    return at;
  }
}
