/**
 * Estimates what each way of reading objects costs. The unit is a cell, that is, one value of one
 * row. Decoding a cell and scanning it by SQL both take some tens of nanoseconds. Pure.
 */
import { larger, smaller, sumOf } from '../base/arithmetic.ts';
import type { SnapshotRequest } from '../memory/api.ts';
import type { TileObject } from '../tiles/api.ts';
import type { ScanKernel } from './kernel/scan-kernel.ts';
import {
  type CachedObject,
  cachedCells,
  columnsIn,
  textBytesOf,
} from './object-cache/cached-object.ts';

/** Assumed fraction of the series that match one value of a dimension with unlisted values. */
const VALUE_SHARE = 1 / 16;
/** Building one series of a tile takes about ten microseconds. */
const SERIES_CELLS = 300;
/** Assumed length of the series of an object that has too few rows per series for a summary. */
const SHORT_SERIES_ROWS = 10;
/** Parsing a URL or a small JSON document takes about a microsecond. */
const PARSING_CELLS = 30;
/** The assumed length of such a string, which is low so that distinct ones are overestimated. */
const PARSED_BYTES = 40;

/** Estimates how many rows of the object are requested. */
export function requestedRows(object: TileObject, request: SnapshotRequest): number {
  const { minTime, maxTime } = object;
  const from = larger(minTime, request.fromTime);
  const until = smaller(maxTime + 1n, request.untilTime);
  return (rowsOfSeries(object, request) * Number(until - from)) / Number(maxTime - minTime + 1n);
}

/** The cost of a SQL scan. Objects are sorted by series, so a time range skips no row groups. */
export function sqlCells(object: TileObject, request: SnapshotRequest, measures: number): number {
  return rowsOfSeries(object, request) * (1 + measures);
}

/** The cost of decoding all rows of the object with these measures. */
export function decodingCells(object: TileObject, measures: CachedObject['columns']): number {
  const texts = cachedCells({ rows: 0, columns: columnsIn(object, measures) });
  return object.rows * (1 + measures.length) + texts + seriesCells(object);
}

/** The cost of decoding the requested rows. Only a summary can locate them in the file. */
export function extractionCells(
  object: TileObject,
  request: SnapshotRequest,
  measures: CachedObject['columns'],
): number {
  const share = hasSummary(object) ? rowsOfSeries(object, request) / object.rows : 1;
  return decodingCells(object, measures) * share;
}

/**
 * How much more SQL spends on the kernel's JSON and URL functions than the kernel does. SQL
 * evaluates them for each row, and the kernel for each distinct string.
 */
export function parsingCellsSaved(
  object: TileObject,
  request: SnapshotRequest,
  { keys, rowFilters }: ScanKernel,
): number {
  return sumOf([...keys, ...rowFilters], (each) => {
    if (!('functions' in each) || each.column.kind !== 'measure') return 0;
    const parsers = each.functions?.filter(({ name }) => name !== 'ascii_lower').length ?? 0;
    const { columnId: id, type } = each.column;
    const distinct = textBytesOf(columnsIn(object, [{ id, type }])) / PARSED_BYTES;
    return Math.max(0, requestedRows(object, request) - distinct) * parsers * PARSING_CELLS;
  });
}

/** The number of rows whose extraction takes as long as that of the requested rows. */
export function extractedRows(objects: readonly TileObject[], request: SnapshotRequest): number {
  return sumOf(objects, (object) =>
    hasSummary(object) ? requestedRows(object, request) : object.rows + seriesCells(object) / 2,
  );
}

/** Objects whose tile index entry does not say are assumed to have a summary. */
function hasSummary({ summarySpanNanos, base }: TileObject): boolean {
  return (base?.summarySpanNanos ?? summarySpanNanos) !== 0n;
}

/**
 * The cost of finding and building the series of an object. A summary lists them, and implies that
 * they are long. Without one, all key columns are read.
 */
function seriesCells(object: TileObject): number {
  if (hasSummary(object)) return 0;
  const { rows, dimensions, dimensionValues, measureNames } = object;
  const combinations = dimensions.reduce(
    (product, id) => product * (dimensionValues.get(id)?.length ?? rows),
    measureNames?.length ?? rows,
  );
  const series = object.series?.count ?? Math.min(combinations, rows / SHORT_SERIES_ROWS);
  return rows * (1 + dimensions.length) + series * SERIES_CELLS;
}

/** Estimates how many rows the requested series have in the object. */
function rowsOfSeries({ rows, dimensionValues }: TileObject, request: SnapshotRequest): number {
  let share = 1;
  for (const [id, values] of request.dimensions ?? []) {
    const all = dimensionValues.get(id);
    share *= Math.min(1, all ? values.length / all.length : values.length * VALUE_SHARE);
  }
  return rows * share;
}
