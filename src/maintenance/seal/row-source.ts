/**
 * An input of a seal job: a generation or an object, read one column at a time. Its rows have the
 * positions 0, 1, 2 … and are grouped in runs, each with rows of one series in ascending time.
 */
import type { VectorView } from '../../engine/api.ts';
import type { ColumnContent, KeyColumn } from '../../magnetic/api.ts';

/** Gets the values of the rows from position `from` on. They are valid until it returns. */
export type VisitBlock = (from: number, values: VectorView) => void;

/** Whether any row from position `from` to before `until` is needed. */
export type RangeFilter = (from: number, until: number) => boolean;

export interface RowSource {
  /** The position of each run's first row, followed by the number of rows. */
  readonly runStarts: Int32Array;
  /** For each position, 1 if the row is deleted or not selected. Undefined if there are none. */
  readonly isExcluded: Uint8Array | undefined;
  /**
   * Reads the time, the version or a measure, in ascending blocks. Blocks in which all values are
   * NULL may be skipped.
   */
  read(column: ColumnContent, visit: VisitBlock, isNeeded?: RangeFilter): Promise<void>;
  /**
   * Reads the value that each of these ascending runs has in a key column, unless it is NULL. `at`
   * is an index of `runs`.
   */
  readKey(
    key: KeyColumn,
    runs: Int32Array,
    visit: (at: number, text: string) => void,
  ): Promise<void>;
  /** Reads the values, including NULL, that an UPDATE assigns in place of those from read(). */
  readUpdates?(
    column: ColumnContent,
    visit: (positions: BigInt64Array, values: VectorView) => void,
  ): Promise<void>;
}
