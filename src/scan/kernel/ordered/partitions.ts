/**
 * Finds the partitions for a window function or an ASOF join, without reading a row. The PARTITION
 * BY or join keys are dimensions or the measure name, so a partition consists of whole series. For
 * each partition, this lists the slices (up to 1,024 rows of one series) in the scan's tiles (the
 * parts of the table in memory).
 *
 * scan/execute/by-series/open-partitions.ts creates one Partitions for each scan, and
 * partition-reader.ts reads the rows. Partitions are identified by numbers from 0 on.
 */
import type { Filter, KernelColumn } from '../../../operators/api.ts';
import { NO_SEGMENT, SeriesGroups } from '../groups/series-groups.ts';
import type { OpenTile } from '../rows/open-tile.ts';

/** Stands for the partition of a join key that this scan does not have. It has no rows. */
export const NO_PARTITION = -1;

export class Partitions {
  /**
   * The tiles, sorted by their earliest time, so that the rows of most partitions need no sorting.
   */
  readonly tiles: readonly OpenTile[];
  readonly count: number;
  readonly #keys: readonly KernelColumn[];
  readonly #groups: SeriesGroups;

  constructor(tiles: readonly OpenTile[], columns: readonly KernelColumn[], filter: Filter) {
    const startOf = ({ reader }: OpenTile) => reader.descriptor.statistics.minTime ?? 0n;
    const keys = columns.map((column) => ({ kind: 'series', column }) as const);
    this.tiles = tiles
      .toSorted((a, b) => Number(startOf(a) - startOf(b)))
      .map((tile, index) => ({ ...tile, index }));
    this.#keys = columns;
    this.#groups = new SeriesGroups({ ...filter, keys, aggregates: [] }, this.tiles);
    this.count = this.#groups.count;
  }

  forEachSlice(partition: number, visit: (tile: OpenTile, slice: number) => void): void {
    const groups = this.#groups;
    let segment = partition === NO_PARTITION ? NO_SEGMENT : groups.firstSegment(partition);
    for (; segment !== NO_SEGMENT; segment = groups.nextSegment(segment)) {
      const [tile, until] = [groups.tileOf(segment), groups.sliceUntil(segment)];
      for (let slice = groups.sliceFrom(segment); slice < until; slice++) visit(tile, slice);
    }
  }

  /** Counts the rows of a partition, before the filters on times and measures. */
  rowsOf(partition: number): number {
    let rows = 0;
    this.forEachSlice(partition, ({ reader }, slice) => {
      rows += reader.rowUntil(slice) - reader.rowFrom(slice);
    });
    return rows;
  }

  /**
   * Pairs the two sides of a join. Returns, for each partition of `other`, the number of the one
   * here with the same keys, or NO_PARTITION. A NULL key matches nothing.
   */
  matching(other: Partitions): Int32Array {
    const own = new Map<string | undefined, number>();
    for (let partition = 0; partition < this.count; partition++)
      own.set(this.keyOf(partition), partition);
    own.delete(undefined);
    return new Int32Array(other.count).map((_, at) => own.get(other.keyOf(at)) ?? NO_PARTITION);
  }

  /**
   * Encodes the keys of a partition as a string that can be compared across scans. Returns
   * undefined if a key is NULL.
   */
  keyOf(partition: number): string | undefined {
    let key = '';
    for (let at = 0; at < this.#keys.length; at++) {
      const code = this.#groups.keyCode(partition, at);
      if (code < 0) return undefined;
      const text = this.#groups.keyTile(partition)!.reader.dictionary.text(code);
      key += `${text.length} ${text}`;
    }
    return key;
  }
}
