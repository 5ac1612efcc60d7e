/**
 * The row type shared by all readers in this directory: string cells in column order.
 *
 *   const rows = new CsvRows(layout);
 *   rows.add(chunk);                      for each chunk of the file, in UTF-8
 *   for (let row = rows.next(); row; row = rows.next()) …
 *   rows.end();                           after the last chunk, and then next() again
 */
export interface SourceRow {
  /** Where the row begins, from 1. */
  readonly line: number;
  /** Null stands for a cell without a value. Rows that have a fault have no cells. */
  readonly cells: readonly (string | null)[];
  /** Why the row cannot be read, as a sentence. */
  readonly fault?: string | undefined;
}

/** A cell that is cited as evidence for a decision. */
export interface SampleCell {
  readonly line: number;
  readonly text: string;
}

export interface RowReader {
  /** Names of the columns. Readers of JSON add to them when a row has another one. */
  readonly columns: readonly string[];
  add(chunk: Uint8Array): void;
  end(): void;
  /** Undefined when the next row is not complete yet, or there is none. */
  next(): SourceRow | undefined;
}

/** A `File` of a browser, or what reads one on a disk. */
export interface StoredFile {
  readonly name: string;
  readonly size: number;
  slice(from: number, until?: number): { arrayBuffer(): Promise<ArrayBuffer> };
}

/** A file within another one. Sheets of a workbook are CSV, with a line for each row. */
export interface InnerFile {
  readonly name: string;
  /** Its bytes, unpacked. It can be called several times. */
  chunks(): AsyncIterable<Uint8Array>;
}
