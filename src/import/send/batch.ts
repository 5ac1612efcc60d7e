/** The rows of an import that are sent and acknowledged as a unit. */
import type { ColumnBatch } from '../../codecs/columns/api.ts';
import type { RowSource } from './found-rows.ts';

export interface RejectedRow {
  readonly source: RowSource;
  readonly reason: string;
}

/** A position between rows: the file index, and the number of its rows that are done. */
export interface ImportPosition {
  readonly file: number;
  readonly rows: number;
}

export interface Batch {
  readonly columns: readonly ColumnBatch[];
  /** The number of rows in `columns`. */
  readonly records: number;
  /** Returns the source of a row by its id in `columns`. */
  readonly sourceOf: (id: number) => RowSource;
  /** Returns its line in a CSV file, and its number in any other. Every import finds the same. */
  readonly positionOf: (id: number) => number;
  /** Returns the number of the file's rows before it, which `sourceOf` may be slow to do. */
  readonly rowOf: (id: number) => number;
  /** Rows that could not be converted to records. */
  readonly faults: readonly RejectedRow[];
  /** The number of rows without any measure value, which have nothing to store. */
  readonly empty: number;
  /** The position that the import has reached once this batch is done. */
  readonly place: ImportPosition;
}
