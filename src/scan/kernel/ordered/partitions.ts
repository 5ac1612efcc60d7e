/** Divides the series of a scan's tiles into partitions, without reading a row. */
import type { Filter, KernelColumn } from '../../../operators/api.ts';
import { NO_SEGMENT, SeriesGroups } from '../groups/series-groups.ts';
import type { OpenTile } from '../rows/open-tile.ts';

/** The number of a partition that a scan does not have. */
export const NO_PARTITION = -1;

export class Partitions {
  /** They are in order of time, so that the rows of most partitions need no merging. */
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

  rowsOf(partition: number): number {
    let rows = 0;
    this.forEachSlice(partition, ({ reader }, slice) => {
      rows += reader.rowUntil(slice) - reader.rowFrom(slice);
    });
    return rows;
  }

  /** Returns the number of the partition that joins each of the other scan's. NULL joins nothing. */
  matching(other: Partitions): Int32Array {
    const own = new Map<string | undefined, number>();
    for (let partition = 0; partition < this.count; partition++)
      own.set(this.keyOf(partition), partition);
    own.delete(undefined);
    return new Int32Array(other.count).map((_, at) => own.get(other.keyOf(at)) ?? NO_PARTITION);
  }

  /** Returns undefined if a key is NULL. */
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
