/**
 * Defines the sizes at which one read path becomes faster than another. They never change a result.
 * The differential test lowers them, so that small tables take the paths of large ones.
 */
import { EXTRACTED_ROWS_MAX, FRAGMENT_CELLS_MIN } from '../base/limits/query.ts';

export interface SizeThresholds {
  /** Rows of an object that a kernel reads in about the time that opening its summary takes. */
  readonly summaryRowsMin: number;
  /** Rows of a cached object that are handed to SQL in the time that opening its file takes. */
  readonly fileRowsMin: number;
  /** Maximum rows that a kernel decodes for one statement instead of leaving the objects to SQL. */
  readonly extractedRowsMax: number;
  /** The largest share of a scan's rows that a kernel reads from files if SQL reads them faster. */
  readonly fileShareMax: number;
  /** Minimum number of cells for which a second query worker joins a scan. */
  readonly parallelCellsMin: number;
  /** Cost of merging one column of a group, in cell reads. */
  readonly mergedCells: number;
  /** Distinct strings of a key in one object from which merging groups costs more than reading. */
  readonly manyTextsMin: number;
  /** Series of a local object from which lookups in its index beat the query workers. */
  readonly manySeriesMin: number;
  /** The largest share of a large object's series that is looked up instead of scanned. */
  readonly lookupShareMax: number;
}

export const SIZE_THRESHOLDS: SizeThresholds = {
  summaryRowsMin: 100_000,
  fileRowsMin: 100_000,
  extractedRowsMax: EXTRACTED_ROWS_MAX,
  fileShareMax: 1 / 2,
  parallelCellsMin: FRAGMENT_CELLS_MIN,
  mergedCells: 20,
  manyTextsMin: 8192,
  manySeriesMin: 5000,
  lookupShareMax: 1 / 8,
};
