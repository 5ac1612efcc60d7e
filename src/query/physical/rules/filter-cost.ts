/**
 * Estimates the worst-case cost of a plan's conditions, so that placement.ts can keep slow ones out
 * of the main thread. Conditions are in the filters of scans, and in any expression with a CASE,
 * which includes count_if() and FILTER. The unit is bytes of strings that are read. Counting values
 * is not enough: a string can be 256 times as large as a number, and a filter can have thousands of
 * conditions.
 *
 * A tile (a set of rows in memory) stores each distinct string once, so a condition tests each only
 * once. Each is assumed to have the maximum length of the Timestream API, or that of the tile's
 * longest string if this is greater.
 */

import { MEASURE_VALUE_BYTES_MAX } from '../../../base/limits/write.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import {
  type BySeries,
  COSTS,
  extentsOf,
  type Filter,
  mapScans,
  partitionsIn,
  type RowFilter,
  rowsOf,
  type ScanKernel,
  type SeriesFilter,
  type Split,
  type TextCondition,
} from '../../../operators/api.ts';

interface ScanSize {
  readonly rows: number;
  readonly series: number;
  /** An upper bound on the distinct strings in one measure column. A long one counts as several. */
  readonly strings: number;
}

/** Returns the cost of a filter over `sources`. */
export function filterBytes(filter: Filter, sources: readonly Split[]): number {
  return bytesOf(filter.seriesFilters, filter.rowFilters, false, sources);
}

/**
 * Returns the cost of a kernel's filter, and of the conditions in its keys and aggregates. A key
 * that is a varchar measure adds to it.
 */
export function kernelBytes(kernel: ScanKernel, sources: readonly Split[]): number {
  const conditions = [...kernel.rowFilters];
  let hasStringKey = false;
  for (const key of kernel.keys) {
    if (key.kind !== 'value') continue;
    hasStringKey ||= key.column.kind === 'measure' && key.column.type === 'varchar';
    conditionsIn(key.column, conditions);
  }
  conditionsIn(kernel.aggregates, conditions);
  return bytesOf(kernel.seriesFilters, conditions, hasStringKey, sources);
}

/** Returns the cost of all conditions of windows and ASOF joins, and of the scans below them. */
export function bySeriesBytes({ input, output }: BySeries): number {
  const scans = partitionsIn(input).map((each) => each.input);
  const conditions = conditionsIn([output, mapScans(input, () => undefined)]);
  const splits = scans.flatMap((scan) => scan.splits);
  return (
    sumOf(scans, (scan) => filterBytes(scan.filter, scan.splits)) +
    bytesOf([], conditions, false, splits)
  );
}

/**
 * Adds to `found` the outermost conditions in any part of an operator: those of CASE expressions,
 * and the filters between windows.
 */
function conditionsIn(node: unknown, found: RowFilter[] = []): RowFilter[] {
  if (typeof node !== 'object' || node === null) return found;
  for (const name in node) {
    const value = (node as Readonly<Record<string, unknown>>)[name];
    if (name === 'when') found.push(value as RowFilter);
    else if (name === 'filters') found.push(...(value as readonly RowFilter[]));
    else conditionsIn(value, found);
  }
  return found;
}

function bytesOf(
  seriesFilters: readonly SeriesFilter[],
  rowFilters: readonly RowFilter[],
  hasStringKey: boolean,
  sources: readonly Split[],
): number {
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

function stringsIn(source: Split): number {
  if (source.kind !== 'tile') return rowsOf(extentsOf([source]));
  return Math.min(source.tile.statistics.rows, source.tile.dictionary.size);
}

/** Returns how many times longer than the API's maximum the longest string is; at least 1. */
function lengthFactor(source: Split): number {
  if (source.kind === 'generation') return 1;
  if (source.kind === 'overlap')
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
      return seriesBytes(filter.filter) * size.series + COSTS.rowTestBytes * size.rows;
    case 'text': {
      // Even a test for equality has to decode the whole string.
      const bytes = Math.max(MEASURE_VALUE_BYTES_MAX, conditionBytes(filter.condition));
      return bytes * size.strings + COSTS.rowTestBytes * size.rows;
    }
    default: {
      // The operands of a comparison can be CASE expressions, which have conditions of their own.
      const nested = sumOf(conditionsIn(filter), (each) => rowFilterBytes(each, size));
      return nested + COSTS.rowTestBytes * size.rows;
    }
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
      return COSTS.seriesTestBytes + conditionBytes(filter.condition);
    case 'is-null':
      return COSTS.seriesTestBytes;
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
  return isEquality ? COSTS.equalityBytes : MEASURE_VALUE_BYTES_MAX;
}
