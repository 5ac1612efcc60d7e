/** What has been detected about a CSV file (detect-csv.ts), and what a user can state about it. */
import type { LineHints } from './ambiguous-lines.ts';
import type { CellKind } from './csv-cells.ts';
import type { TimeSlots } from './csv-wide.ts';
import type { HeaderOffset } from './csv-widths.ts';
import type { StatedZone } from './csv-zone.ts';

export interface CsvLayout extends StatedZone {
  readonly separator: string;
  readonly quote: string;
  /** Escapes a quote. Without it, quotes are escaped by doubling. */
  readonly escape?: string;
  /** The column names. Columns with an empty name are skipped. */
  readonly columns: readonly string[];
  /** The line number of the header, or 0 if there is none. */
  readonly headerLine: number;
  /** The line number of the first data row, if lines such as units precede it. */
  readonly firstLine?: number;
  /** The lines that the user has stated to be the rows. No other table is looked for in them. */
  readonly rowLines?: LineHints['rowLines'];
  /** Whether a row may lack its last values. */
  readonly hasShortRows?: boolean | undefined;
  /** Whether the rows are known to need no time, so that one without it is not taken for totals. */
  readonly isList?: boolean | undefined;
  /** The missing-value markers that the user has declared. They are no words in place of values. */
  readonly missing?: readonly string[] | undefined;
  /** Why the header has another number of cells than the rows. */
  readonly offset?: HeaderOffset;
  /** Whether a date and its time of day are one cell, although blanks separate the cells. */
  readonly joinsTimes?: boolean;
  /** What the first columns hold, by which later lines are told from rows. */
  readonly kinds?: readonly CellKind[];
  /** The index of the first date column, used to recognise total rows below the table. */
  readonly timeAt?: number;
  /** For a header of several rows: their lines, and the names on `headerLine` alone. */
  readonly joined?:
    | { readonly lines: readonly number[]; readonly columns: readonly string[] }
    | undefined;
  /** The columns that only later headers name. They are known once the file has been read. */
  readonly laterColumns?: readonly string[] | undefined;
  /** Present if the file has a column for each time of day. */
  readonly slots?: TimeSlots | undefined;
  /** Whether InfluxDB annotations describe the columns. */
  readonly isAnnotated?: boolean;
  /** Whether InfluxDB's integers and floats get separate columns. */
  readonly separatesIntegers?: boolean;
  /** Whether the file is machine-written, so that whitespace and empty strings are preserved. */
  readonly isExact?: boolean;
}

export interface CsvHints extends LineHints, Pick<CsvLayout, 'isList' | 'missing'> {
  readonly separator?: string | undefined;
  readonly escape?: string | undefined;
  /** Columns that the user has named, which the header therefore has. */
  readonly names?: readonly string[] | undefined;
  /** False keeps the columns of a table that has one for each time of day. */
  readonly unpivots?: boolean | undefined;
}

/** Horizontal rules in Markdown tables and command-line output. */
export const RULE = /^:?[-+=]{3,}:?$/;
/** Excel reads the separator from such a line, and hides the line. */
export const SEPARATOR_LINE = /^\uFEFF?sep=(.)\s*$/i;

/** Unwraps `="007"`, which programs write so that Excel keeps the leading zeros. */
export function plainCell(text: string): string {
  return text.startsWith('="') && text.endsWith('"') ? text.slice(2, -1) : text;
}
