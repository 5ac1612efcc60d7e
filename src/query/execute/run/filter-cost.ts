/**
 * Estimates the worst-case cost of a scan's filters, in bytes of strings that are read. Counting
 * cells is not enough: a string can be 256 times as large as a number, and a filter can consist of
 * thousands of conditions.
 *
 * A condition tests each distinct string of a tile once. Each is assumed to have the maximum length
 * of the Timestream API, or that of the tile's longest string if this is greater.
 */
import { sumOf } from '../../../base/arithmetic.ts';
import { MEASURE_VALUE_BYTES_MAX } from '../../../base/limits/write.ts';
import {
  extentsOf,
  type FragmentSource,
  type RowFilter,
  rowsOf,
  type ScanKernel,
  type SeriesFilter,
  type TextCondition,
} from '../../../scan/api.ts';

/** The cost of one condition for one row or series, apart from its strings. */
const ROW_TEST_BYTES = 4;
const SERIES_TEST_BYTES = 16;
/** The cost of a test for equality, which rarely reads more than the start of a string. */
const EQUALITY_BYTES = 64;

interface ScanSize {
  readonly rows: number;
  readonly series: number;
  /** An upper bound on the distinct strings in one measure column. A long one counts as several. */
  readonly strings: number;
}

type Filters = Pick<ScanKernel, 'seriesFilters' | 'rowFilters'>;

/** `keys` are the grouping keys, of which a measure of type varchar is read like a filter's. */
export function filterBytes(
  { seriesFilters, rowFilters }: Filters,
  keys: ScanKernel['keys'],
  sources: readonly FragmentSource[],
): number {
  const hasStringKey = keys.some(
    (key) => key.kind === 'value' && key.column.kind === 'measure' && key.column.type === 'varchar',
  );
  if (seriesFilters.length + rowFilters.length === 0 && !hasStringKey) return 0;
  const extents = extentsOf(sources);
  const size = {
    rows: rowsOf(extents),
    series: sumOf(extents, ({ series }) => series),
    strings: sumOf(sources, (source) => stringsIn(source) * lengthFactor(source)),
  };
  return (
    sumOf(seriesFilters, (filter) => seriesBytes(filter)) * size.series +
    sumOf(rowFilters, (filter) => rowFilterBytes(filter, size)) +
    (hasStringKey ? size.strings * MEASURE_VALUE_BYTES_MAX : 0)
  );
}

function stringsIn(source: FragmentSource): number {
  if (source.kind !== 'tile') return rowsOf(extentsOf([source]));
  return Math.min(source.tile.statistics.rows, source.tile.dictionary.size);
}

function lengthFactor(source: FragmentSource): number {
  if (source.kind === 'generation') return 1;
  if (source.kind === 'contest')
    return Math.max(1, ...[...source.tiles, ...source.objects].map(lengthFactor));
  return Math.max(1, (source.tile?.dictionary.longestBytes ?? 0) / MEASURE_VALUE_BYTES_MAX);
}

function rowFilterBytes(filter: RowFilter, size: ScanSize): number {
  switch (filter.kind) {
    case 'and':
    case 'or':
      return sumOf(filter.operands, (operand) => rowFilterBytes(operand, size));
    case 'not':
      return rowFilterBytes(filter.operand, size);
    case 'series':
      return seriesBytes(filter.filter) * size.series + ROW_TEST_BYTES * size.rows;
    case 'text': {
      // Even a test for equality has to decode the whole string.
      const bytes = Math.max(MEASURE_VALUE_BYTES_MAX, conditionBytes(filter.condition));
      return bytes * size.strings + ROW_TEST_BYTES * size.rows;
    }
    default:
      return ROW_TEST_BYTES * size.rows;
  }
}

/** Returns the cost of a filter for one series. */
function seriesBytes(filter: SeriesFilter): number {
  switch (filter.kind) {
    case 'and':
    case 'or':
      return sumOf(filter.operands, seriesBytes);
    case 'not':
      return seriesBytes(filter.operand);
    case 'text':
      return SERIES_TEST_BYTES + conditionBytes(filter.condition);
    case 'is-null':
      return SERIES_TEST_BYTES;
  }
}

/** Returns the cost of a condition for one string. */
function conditionBytes(condition: TextCondition): number {
  // Statements with these conditions never run in the main thread.
  if (condition.kind === 'regexp' || condition.kind === 'is-null') return 0;
  if (condition.kind === 'like') {
    // A segment with `_` between two `%` may be tried at every position.
    const { pattern } = condition;
    const searched = pattern.slice(pattern.indexOf('%') + 1, pattern.lastIndexOf('%') + 1);
    return MEASURE_VALUE_BYTES_MAX * (searched.includes('_') ? searched.length : 1);
  }
  const isEquality = condition.kind === 'in' || ['=', '<>'].includes(condition.operator);
  return isEquality ? EQUALITY_BYTES : MEASURE_VALUE_BYTES_MAX;
}
