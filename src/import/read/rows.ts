/**
 * The row type shared by all readers in this directory: string cells in column order.
 *
 *   const rows = new CsvRows(layout);
 *   rows.add(chunk);                      for each chunk of the file, in UTF-8
 *   for (let row = rows.next(); row; row = rows.next()) …
 *   rows.end();                           after the last chunk, and then next() again
 */
import type { StoredType } from '../../base/types.ts';

export type { StoredFile } from '../../base/bytes/bytes.ts';

export interface SourceRow {
  /** The 1-based line on which the row starts. */
  readonly line: number;
  /** Null is a missing value. Rows that cannot be parsed have no cells. */
  readonly cells: readonly (string | null)[];
  /** The same with finite doubles as numbers, if the format has them. `cells` is then slow. */
  readonly values?: RowValues;
  /** The error message if the row is malformed. */
  readonly fault?: string | undefined;
}

export type RowValues = readonly (string | number | null)[];

/** Formats integer values with `.0`, as DuckDB does. */
function doubleText(value: number): string {
  return Number.isInteger(value) && Math.abs(value) < 1e21 ? value.toFixed(1) : String(value);
}

export function cellOf(value: RowValues[number] | undefined): string | null {
  return typeof value === 'number' ? doubleText(value) : (value ?? null);
}

/** A row that formats its doubles only on demand. */
export class TypedRow implements SourceRow {
  readonly line: number;
  readonly values: RowValues;

  constructor(line: number, values: RowValues) {
    this.line = line;
    this.values = values;
  }

  get cells(): SourceRow['cells'] {
    return this.values.map(cellOf);
  }
}

/** A cell that is cited as evidence for a decision. */
export interface SampleCell {
  readonly line: number;
  readonly text: string;
}

/** What a file or its path states about a column, as opposed to what its values suggest. */
export interface DeclaredColumn {
  readonly source: 'file' | 'path';
  /** The cells of a typed column are in canonical notation, and strings are taken literally. */
  readonly type?: StoredType;
  readonly role?: 'time' | 'dimension' | 'measure' | 'measure_name';
  /** Whether the format has no type for timestamps, so that it writes them as strings. */
  readonly mayHoldTimestamps?: boolean;
  /** Whether the strings are the hexadecimal digits of bytes. */
  readonly isBinary?: boolean;
}

/** Input that is neither stored nor rejected. */
export interface IgnoredInput {
  /** The path of the file. Readers leave it out. */
  readonly location?: string;
  /** The first such line, and the number of lines. Both are absent for a whole file. */
  readonly line?: number;
  readonly lines?: number;
  /** The number of non-empty cells in these lines. */
  readonly cells?: number;
  /** A phrase such as `totals below the table`. */
  readonly reason: string;
  /** The flag that changes this, if there is one. */
  readonly flag?: string;
}

/** What a reader has learned about its file. It is complete once all rows have been read. */
export interface FileFacts {
  /** By column name. */
  readonly declared?: ReadonlyMap<string, DeclaredColumn> | undefined;
  readonly ignored?: readonly IgnoredInput[] | undefined;
  /** The columns of a CSV file that its first header does not name. */
  readonly laterColumns?: readonly string[] | undefined;
}

export interface RowReader extends FileFacts {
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

/** Returns the type that the cells below a sheet's header have in each CSV field, if any. */
export type FieldTypes = (headerLine: number) => Promise<readonly (StoredType | undefined)[]>;

/** A file inside a container. Workbook sheets are exposed as CSV, with one line per row. */
export interface InnerFile {
  readonly name: string;
  /** Yields the decompressed bytes. It can be called more than once. */
  chunks(): AsyncIterable<Uint8Array>;
  readonly fieldTypes?: FieldTypes | undefined;
}
