/**
 * Lets an ASOF join stop reading the history of its right table early. open-partitions.ts uses it.
 *
 * Suppose that each left row is joined with the latest right row at or before its time. Of the
 * right rows that precede all left rows, only the latest one of each join key can match. Such
 * objects are therefore read newest first, until every left key has a row that is later than the
 * whole next object:
 *
 *     time ─►   ├ object 3 ┤├ object 2 ┤├ object 1 ┤  ├─ left rows ─┤
 *     key a                                 x                          object 3 is not read
 *     key b                      x
 *
 * A join with later rows is the mirror image.
 */
import type { DistantObjects, Filter, ObjectSplit } from '../../../operators/api.ts';
import { narrowed } from '../../../operators/api.ts';
import type { Partitions } from '../../kernel/ordered/partitions.ts';
import { SliceRows, timeAt } from '../../kernel/rows/open-tile.ts';
import { RowFilters } from '../../kernel/rows/row-selection.ts';

export class NearestRows {
  readonly #filter: Filter;
  readonly #isEarlier: boolean;
  /**
   * For each left key, the time of the nearest right row beyond the left times so far. If the join
   * looks for later rows, the time is negated, so that larger always means nearer.
   */
  readonly #found = new Map<string | undefined, bigint | undefined>();

  constructor(left: Partitions, filter: Filter, { beyond }: DistantObjects) {
    this.#filter = { ...filter, time: narrowed(filter.time, beyond) };
    this.#isEarlier = beyond.until !== undefined;
    for (let at = 0; at < left.count; at++) this.#found.set(left.keyOf(at), undefined);
    // A NULL key joins nothing, so no row has to be found for it.
    this.#found.delete(undefined);
  }

  /** Notes the nearest row of each key among right rows that have been loaded. */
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

  /** Whether the object may have a row, for some left key, at least as near as the best so far. */
  mayBeIn({ resident }: ObjectSplit): boolean {
    const nearest = this.#isEarlier ? resident.maxTime : -resident.minTime;
    return [...this.#found.values()].some((time) => time === undefined || time <= nearest);
  }
}
