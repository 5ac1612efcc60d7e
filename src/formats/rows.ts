/**
 * The row type shared by all readers in this directory: string cells in column order.
 *
 *   const rows = new CsvRows(layout);
 *   rows.add(chunk);                      for each chunk of the file, in UTF-8
 *   for (let row = rows.next(); row; row = rows.next()) …
 *   rows.end();                           after the last chunk, and then next() again
 */
export interface SourceRow {
  /** The 1-based line on which the row starts. */
  readonly line: number;
  /** Null is a missing value. Rows that cannot be parsed have no cells. */
  readonly cells: readonly (string | null)[];
  /** The error message if the row is malformed. */
  readonly fault?: string | undefined;
}

/** A cell that is cited as evidence for a decision. */
export interface SampleCell {
  readonly line: number;
  readonly text: string;
}

export interface RowReader {
  /** The column names. JSON readers append to them when a row has a new key. */
  readonly columns: readonly string[];
  add(chunk: Uint8Array): void;
  end(): void;
  /** Returns undefined if the next row is incomplete or the input is exhausted. */
  next(): SourceRow | undefined;
}

/** Thrown by a reader whose rows keep adding columns. */
export class TooManyColumns extends Error {
  override readonly name = 'TooManyColumns';
  readonly columnsMax: number;

  constructor(columnsMax: number) {
    super(`The file has more than ${columnsMax} columns.`);
    this.columnsMax = columnsMax;
  }
}

/** A browser `File`, or an equivalent for a file on disk. */
export interface StoredFile {
  readonly name: string;
  readonly size: number;
  slice(from: number, until?: number): { arrayBuffer(): Promise<ArrayBuffer> };
}

/** A file inside a container. Workbook sheets are exposed as CSV, with one line per row. */
export interface InnerFile {
  readonly name: string;
  /** Yields the decompressed bytes. It can be called more than once. */
  chunks(): AsyncIterable<Uint8Array>;
}
