/**
 * Evaluates conditions on dimensions and the measure name. These columns are constant within a
 * series, so scans, index lookups and summaries test each series once instead of each row. The
 * source of a series, a tile in memory or the summary of an object, stores each of these strings as
 * a code in its dictionary.
 *
 * The tests follow SQL's three-valued logic: a result is true, false, or undefined for NULL. The
 * rows of a series are read only if it is true.
 */
import { assert, assertNever } from '../../../base/assert.ts';
import type { KernelColumn, SeriesFilter } from '../../../operators/api.ts';
import type { SeriesSource } from './open-tile.ts';
import { TextTest } from './text-test.ts';

export type SeriesTest = (tile: SeriesSource, series: number) => boolean | undefined;

/** Compiles the AND of the filters. */
export function seriesTest(filters: readonly SeriesFilter[]): SeriesTest {
  return filters.length === 0 ? () => true : testOf({ kind: 'and', operands: filters });
}

/** Returns the code of the series' string in the dictionary of its source, or -1 for NULL. */
export function seriesCode(tile: SeriesSource, series: number, column: KernelColumn): number {
  switch (column.kind) {
    case 'measure_name':
      return tile.reader.measureCode(series);
    case 'dimension':
      return tile.reader.dimensionCode(series, column.dimensionId);
    default:
      assert(false, `a ${column.kind} column does not belong to the series`);
  }
}

function testOf(filter: SeriesFilter): SeriesTest {
  switch (filter.kind) {
    case 'text': {
      const { column } = filter;
      const test = new TextTest(filter.condition);
      return (tile, series) => {
        const code = seriesCode(tile, series, column);
        return code < 0 ? undefined : test.matches(tile, code);
      };
    }
    case 'is-null': {
      const { column } = filter;
      return (tile, series) => seriesCode(tile, series, column) < 0;
    }
    case 'not': {
      const test = testOf(filter.operand);
      return (tile, series) => {
        const result = test(tile, series);
        return result === undefined ? undefined : !result;
      };
    }
    case 'and':
      return combined(filter.operands.map(testOf), false);
    case 'or':
      return combined(filter.operands.map(testOf), true);
    default:
      return assertNever(filter, 'series filter');
  }
}

/** The first operand that is false decides an AND, and the first that is true decides an OR. */
function combined(tests: readonly SeriesTest[], deciding: boolean): SeriesTest {
  return (tile, series) => {
    let isKnown = true;
    for (const test of tests) {
      const result = test(tile, series);
      if (result === deciding) return deciding;
      if (result === undefined) isKnown = false;
    }
    return isKnown ? !deciding : undefined;
  };
}
