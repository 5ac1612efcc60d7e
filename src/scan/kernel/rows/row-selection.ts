/**
 * Applies the WHERE clause of a scan without SQL. This is the entry point to the filters of this
 * directory. Rows in memory are stored in tiles, as slices of up to 1,024 rows of one series in
 * order of time. Filtering narrows the list of a slice's selected rows in three steps:
 *
 *     1. conditions on dimensions and the measure name   once for each series
 *     2. the range of time                               by binary search in each slice
 *     3. all other conditions                            row by row (row-conditions.ts)
 *
 * RowSelection does all three for one tile. RowFilters does the last two, for callers that have
 * chosen the series themselves, or only the last for rows that are not in a slice.
 */

import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { SliceFilter } from '../../../memory/api.ts';
import type { Filter } from '../../../operators/api.ts';
import type { ScanOrdinals } from '../texts/text-ordinals.ts';
import { type OpenTile, SliceRows, type VectorRows } from './open-tile.ts';
import { AllTest, rowTest } from './row-conditions.ts';
import { viewOf } from './row-values.ts';
import { type SeriesTest, seriesTest } from './series-filter.ts';
import { TimeClamp } from './time-ranges.ts';

/** A cheap test that runs before the row filters, such as the current bound of a top-N search. */
export interface Prefilter {
  /** Returns false if no row is left. */
  narrow(rows: VectorRows): boolean;
}

export class RowSelection implements SliceFilter {
  readonly #tile: OpenTile;
  readonly #isPassing: SeriesTest;
  readonly #filters: RowFilters;
  readonly #rows: SliceRows;
  #series = -1;
  #isSeriesPassing = false;

  constructor(tile: OpenTile, filters: Filter, ordinals?: ScanOrdinals) {
    this.#tile = tile;
    this.#isPassing = seriesTest(filters.seriesFilters);
    this.#filters = new RowFilters(filters, ordinals);
    this.#rows = new SliceRows(tile);
  }

  /**
   * Returns the rows of a slice that pass, valid until the next call, or undefined if none does.
   */
  rowsOf(slice: number, first?: Prefilter): SliceRows | undefined {
    const rows = this.#rows.begin(this.#tile, slice);
    if (rows.series !== this.#series) {
      this.#series = rows.series;
      this.#isSeriesPassing = this.#isPassing(rows.tile, rows.series) === true;
    }
    return this.#isSeriesPassing && this.#filters.apply(rows, first) ? rows : undefined;
  }
}

/** Filters the rows of a slice by their times and measures. */
export class RowFilters {
  readonly #times: TimeClamp | undefined;
  readonly #test: AllTest | undefined;
  #passing: Int32Array | undefined;

  constructor({ time, rowFilters }: Pick<Filter, 'time' | 'rowFilters'>, ordinals?: ScanOrdinals) {
    if ((time.from ?? time.until) !== undefined) this.#times = new TimeClamp(time);
    if (rowFilters.length === 0) return;
    this.#test = new AllTest(rowFilters.map((filter) => rowTest(filter, viewOf, ordinals)));
  }

  /** Narrows the rows, which stay valid until the next call. Returns false if none is left. */
  apply(rows: SliceRows, first?: Prefilter): boolean {
    this.#times?.clamp(rows);
    return rows.from < rows.until && first?.narrow(rows) !== false && this.test(rows);
  }

  /** Like apply(), but only with the row filters. */
  test(rows: VectorRows): boolean {
    if (this.#test === undefined) return true;
    const passing = this.#test.passing(rows);
    if (passing !== 'some') return passing === 'all';
    this.#passing ??= new Int32Array(CHUNK_ROWS_MAX);
    this.#test.narrow(rows, this.#passing);
    return rows.from < rows.until;
  }
}
