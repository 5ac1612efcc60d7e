/**
 * Recognizes computed columns that select another column, or NULL, based only on the series:
 *
 *     avg(CASE WHEN measure_name = 'cpu' THEN measure_value::double END)
 *
 * This is the usual way to query single-measure tables. Object summaries can serve such queries,
 * because each summary cell covers a single series.
 *
 * An object is a Parquet file, and a cell of its summary has precomputed aggregates of one series
 * in one span of time. summed-groups.ts takes the aggregates of every candidate column, and then
 * picks one for each cell.
 */
import { assertDefined } from '../../../base/assert.ts';
import type { Computed, KernelColumn, RowValue } from '../../../operators/api.ts';
import type { SeriesSource } from '../rows/open-tile.ts';
import { type SeriesTest, seriesTest } from '../rows/series-filter.ts';
import type { SharedState } from '../states/accumulator.ts';

export interface SeriesChoice {
  /** The candidate columns; undefined stands for NULL. */
  readonly columns: readonly (KernelColumn | undefined)[];
  /** Returns the index of the column that the series selects. */
  chosen(tile: SeriesSource, series: number): number;
}

/**
 * Returns undefined unless the expression is a CASE whose conditions test only the series, and
 * whose results are NULL or measures of its own type.
 */
export function seriesChoice({ value, type }: Computed): SeriesChoice | undefined {
  if (value.kind !== 'case') return undefined;
  const tests: SeriesTest[] = [];
  const columns: (KernelColumn | undefined)[] = [];
  for (const { when, value: own } of value.branches) {
    if (when.kind !== 'series' || !isColumnOrNull(own)) return undefined;
    tests.push(seriesTest([when.filter]));
    columns.push(columnOf(own));
  }
  if (!isColumnOrNull(value.otherwise)) return undefined;
  columns.push(columnOf(value.otherwise));
  const isOfType = (column: KernelColumn | undefined): boolean =>
    column === undefined || (column.kind === 'measure' && column.type === type);
  if (!columns.every(isOfType) || columns.every((column) => column === undefined)) return undefined;
  return {
    columns,
    chosen(tile, series) {
      const found = tests.findIndex((test) => test(tile, series) === true);
      return found < 0 ? tests.length : found;
    },
  };
}

function isColumnOrNull(value: RowValue): boolean {
  return value.kind === 'column' || (value.kind === 'constant' && value.value === null);
}

function columnOf(value: RowValue): KernelColumn | undefined {
  return value.kind === 'column' ? value.column : undefined;
}

/**
 * Combines the aggregate states of the candidate columns into one. Cell n gets its state from
 * `states[choices[n]]`, or zeros, the state of no values, if that candidate is NULL.
 */
export function chosenStates(
  states: readonly (SharedState | undefined)[],
  choices: Int32Array,
): SharedState {
  const template = assertDefined(
    states.find((state) => state !== undefined),
    'the state of a column',
  );
  const names = Object.keys(template);
  return Object.fromEntries(
    names.map((name) => {
      const sources = states.map((state) => state?.[name] as Float64Array | undefined);
      const Cells = template[name] instanceof Int32Array ? Int32Array : Float64Array;
      const cells = new Cells(choices.length);
      for (let at = 0; at < cells.length; at++) cells[at] = sources[choices[at]!]?.[at] ?? 0;
      return [name, cells];
    }),
  );
}
