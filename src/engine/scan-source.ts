/**
 * The interface through which SQL reads rows from TypeScript, as `FROM ${engine.tableOf(id)}`.
 *
 *   engine.addScan(source) ─► id     bind: columns    open: projected ordinals    next, next, … 0
 *
 * DuckDB pushes projections down to a source, but not filters, so any filtering must be set up
 * before the source is added. A cursor fills several thousand rows per call into reused buffers. A
 * self-join opens several cursors on one source.
 */

import type { Utf8Span } from '../base/bytes/utf8-span.ts';
import type { ResultVector, VectorType } from './vector.ts';

/** The number of rows in a DuckDB vector, and the minimum capacity of a ScanColumn. */
export const SCAN_ROWS_MAX = 2048;
/** Maximum number of runs that a cursor may fill per call. */
export const SCAN_RUNS_MAX = 2048;
/** What a cursor returns instead of a row count while it is loading its next rows. */
export const SCAN_NOT_READY = -1;

/**
 * The types in which columns are stored. Only the planner knows whether a bigint is a timestamp.
 */
export type ColumnType = 'boolean' | 'integer' | 'bigint' | 'double' | 'varchar';

/** The type of a column with a list in each row. It is filled through `lists`. */
export type ListType = { readonly list: VectorType };

export interface SourceColumn {
  readonly name: string;
  readonly type: ColumnType | ListType;
  /**
   * Whether the column has the same string in all rows of a run, like a dimension within a series.
   * Such a column is filled only by fillText() and setNulls(), with one call per run, and all such
   * columns of a source have the same runs.
   */
  readonly isOfRun?: boolean;
}

export interface ScanSource {
  /** The names of the columns must differ even if case is ignored. */
  readonly columns: readonly SourceColumn[];
  /** Estimated row count, which DuckDB uses to choose the join order. */
  readonly rowsEstimated?: number;
  /** Whether its cursors may return SCAN_NOT_READY. One thread of the engine then reads each. */
  readonly mayWait?: boolean;
  /**
   * `projected` has the numbers of the columns that the statement reads, in the order in which they
   * are to be filled. For count(*) DuckDB reads the first column, which should therefore be the
   * cheapest.
   */
  open(projected: readonly number[]): ScanCursor;
}

export interface ScanCursor {
  /**
   * Fills `out[k]` with the column that `projected[k]` names, for at most `rowsMax` rows, which is
   * SCAN_ROWS_MAX or more. Returns the number of rows, which is 0 at the end.
   */
  next(out: readonly ScanColumn[], rowsMax: number): number;
}

/**
 * A column that is being filled. All its arrays are views of one ArrayBuffer with 8 bytes per row.
 * DuckDB's binding rejects shared memory, so values are copied.
 *
 *   double   doubles[i]                  bigint   bigints[i], or cells32[2i] low, [2i+1] high
 *   integer  ints[i]                     boolean  bytes[i], 0 or 1
 *   varchar  fillText, putCodes
 *
 * No row is NULL when next() is called. Cells that are not written may hold values from the
 * previous call. next() must read the array properties again on each call, because the arrays may
 * have been reallocated.
 */
export interface ScanColumn
  extends Pick<ResultVector, 'doubles' | 'bigints' | 'cells32' | 'ints' | 'bytes' | 'setNull'> {
  readonly type: ColumnType | ListType;
  /** Makes the rows from `from` up to, not including, `until` NULL. */
  setNulls(from: number, until: number): void;
  /** Sets a range of rows to the same string, such as a dimension value of a series. */
  fillText(dictionary: ScanDictionary, code: number, from: number, until: number): void;
  /**
   * Decodes the codes in [from, until) into consecutive rows starting at `row`. A negative code is
   * NULL.
   */
  putCodes(
    dictionary: ScanDictionary,
    codes: ArrayLike<number>,
    range: { readonly from: number; readonly until: number; readonly row: number },
  ): void;
  /** List columns are filled only through this property. */
  readonly lists?: ResultVector;
}

/** An append-only dictionary of strings. The engine caches some of them for the whole scan. */
export interface ScanDictionary {
  text(code: number): string;
  /** Locates the valid UTF-8 of a string. If present, the engine uses it instead of text(). */
  utf8?(code: number): Utf8Span;
}

/** Wraps an array of strings, which may still grow, as a dictionary. */
export function scanDictionary(texts: readonly string[]): ScanDictionary {
  return { text: (code) => texts[code] ?? '' };
}
