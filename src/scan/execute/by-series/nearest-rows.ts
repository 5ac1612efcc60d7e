/**
 * Tells when the right side of an ASOF join needs no further objects from beyond the times of the
 * left side: when each left partition has a right row beyond those times that is nearer.
 */
import type { DistantObjects, Filter, ObjectSplit } from '../../../operators/api.ts';
import { narrowed } from '../../../operators/api.ts';
import type { Partitions } from '../../kernel/ordered/partitions.ts';
import { SliceRows, timeAt } from '../../kernel/rows/open-tile.ts';
import { RowFilters } from '../../kernel/rows/row-selection.ts';

export class NearestRows {
  readonly #filter: Filter;
  readonly #isEarlier: boolean;
  /** For each left key, the time of the nearest such row so far. It is negated for later rows. */
  readonly #found = new Map<string | undefined, bigint | undefined>();

  constructor(left: Partitions, filter: Filter, { beyond }: DistantObjects) {
    this.#filter = { ...filter, time: narrowed(filter.time, beyond) };
    this.#isEarlier = beyond.until !== undefined;
    for (let at = 0; at < left.count; at++) this.#found.set(left.keyOf(at), undefined);
    this.#found.delete(undefined);
  }

  add(right: Partitions): void {
    const filters = new RowFilters(this.#filter);
    for (let partition = 0; partition < right.count; partition++) {
      const key = right.keyOf(partition);
      if (!this.#found.has(key)) continue;
      right.forEachSlice(partition, (tile, slice) => {
        const rows = new SliceRows(tile).begin(tile, slice);
        if (!filters.apply(rows)) return;
        const time = this.#isEarlier
          ? timeAt(tile, slice, rows.order[rows.until - 1]!)
          : -timeAt(tile, slice, rows.order[rows.from]!);
        if (time >= (this.#found.get(key) ?? time)) this.#found.set(key, time);
      });
    }
  }

  mayBeIn({ resident }: ObjectSplit): boolean {
    const nearest = this.#isEarlier ? resident.maxTime : -resident.minTime;
    return [...this.#found.values()].some((time) => time === undefined || time <= nearest);
  }
}
