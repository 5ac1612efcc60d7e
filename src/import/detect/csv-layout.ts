/**
 * Detects the layout of a CSV file from its first rows: the delimiter here, and the header and the
 * first data row in csv-table.ts.
 */

import { CsvReader } from '../../codecs/csv/api.ts';
import type { LineHints } from './ambiguous-lines.ts';
import { type CellKind, isValue, type SampleRow } from './csv-cells.ts';
import { isAbove, isPreambleOf, longestRun } from './csv-shape.ts';
import { layoutOf, type TableLayout } from './csv-table.ts';
import type { TimeSlots } from './csv-wide.ts';
import type { HeaderOffset } from './csv-widths.ts';
import type { StatedZone } from './csv-zone.ts';
import { annotatedName, isAnnotation, isTypedName } from './influx-annotations.ts';
import { withoutRunsOfBlanks } from './runs-of-blanks.ts';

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

/** Whitespace is tried last, because values contain it too. */
const BLANKS = ' ';
const SEPARATORS = [',', ';', '\t', '|', BLANKS] as const;
const SAMPLE_ROWS_MAX = 500;
/** Horizontal rules in Markdown tables and command-line output. */
export const RULE = /^:?[-+=]{3,}:?$/;
/** Excel reads the separator from such a line, and hides the line. */
export const SEPARATOR_LINE = /^\uFEFF?sep=(.)\s*$/i;

/** Unwraps `="007"`, which programs write so that Excel keeps the leading zeros. */
export function plainCell(text: string): string {
  return text.startsWith('="') && text.endsWith('"') ? text.slice(2, -1) : text;
}

/**
 * Returns undefined if there are no rows. `isWhole` means that the sample is the entire file.
 * Throws AmbiguousLines.
 */
export function findCsvLayout(
  sample: Uint8Array,
  isWhole: boolean,
  hints: CsvHints = {},
): CsvLayout | undefined {
  const declared = declaredSeparator(sample);
  const separators = hints.separator ?? declared;
  const escaping = { escape: hints.escape ?? '' };
  const quote = usesSingleQuotes(sample) ? "'" : '"';
  const [from = 0] = hints.headerLines ?? [];
  const best = (separators === undefined ? SEPARATORS : [separators])
    .map((separator) => {
      const rows = sampleRows(sample, isWhole, { separator, quote, ...escaping });
      return splitOf(separator, rows, from);
    })
    .reduce((best, other) => (isBetter(other, best) ? other : best));
  if (best.rows.length === 0) return undefined;
  const { separator } = best;
  const rows = declared === undefined ? best.rows : best.rows.slice(1);
  const { rowLines, hasShortRows, isList, missing = [] } = hints;
  const format = {
    separator,
    quote,
    ...escaping,
    ...(rowLines && { rowLines, firstLine: rowLines[0] }),
    ...(hasShortRows && { hasShortRows }),
    ...(isList && { isList }),
    ...(missing.length > 0 && { missing }),
  };
  if (hints.columns === undefined) {
    const isBlanks = separator === BLANKS;
    return { ...format, ...(annotatedLayout(sample, rows) ?? layoutOf(rows, hints, isBlanks)) };
  }
  const headerLine = hints.headerLines?.[1] ?? (declared === undefined ? 0 : 1);
  return { ...format, columns: hints.columns, headerLine };
}

type Split = ReturnType<typeof splitOf>;

/** Measures how regular the lines from `from` on are when they are split at one separator. */
function splitOf(separator: string, rows: readonly SampleRow[], from: number) {
  const own = rows.filter(({ line }) => line >= from);
  const run = longestRun(own);
  const count = own.filter(({ cells }) => cells.length === run.width).length;
  // A separator that does not occur in the file yields a single column.
  return { separator, rows, run, score: run.width > 1 ? count + run.width / 1000 : 0 };
}

function isBetter(split: Split, best: Split): boolean {
  if (isPreambleOf(best.run, split.run) && split.score > 0) return true;
  if (isPreambleOf(split.run, best.run) && best.score > 0) return false;
  if (split.separator !== BLANKS || best.score === 0) return split.score > best.score;
  // Blanks beat another separator only if that occurs in prose above a table of values.
  const hasValues = ({ run }: Split) => run.rows.at(-1)?.cells.some(isValue) === true;
  const isBelowProse = isAbove(best.run, split.run) && !hasValues(best);
  return isBelowProse && hasValues(split) && split.score > best.score;
}

function declaredSeparator(sample: Uint8Array): string | undefined {
  const [line = ''] = new TextDecoder().decode(sample.subarray(0, 16)).split(/[\r\n]/);
  return SEPARATOR_LINE.exec(line)?.[1];
}

function usesSingleQuotes(sample: Uint8Array): boolean {
  const text = new TextDecoder().decode(sample.subarray(0, 4096));
  return (
    !text.includes('"') &&
    (text.match(/(?:^|[,;\t|])'[^'\r\n]*'(?=[,;\t|\r\n])/gm)?.length ?? 0) > 3
  );
}

function sampleRows(
  sample: Uint8Array,
  isWhole: boolean,
  format: Pick<CsvLayout, 'separator' | 'quote' | 'escape'>,
): readonly SampleRow[] {
  const isBlanks = format.separator === BLANKS;
  const separator = isBlanks ? '\t' : format.separator;
  const reader = new CsvReader({ ...format, separator, trims: true });
  reader.add(isBlanks ? withoutRunsOfBlanks()(sample) : sample);
  if (isWhole) reader.end();
  const rows: SampleRow[] = [];
  while (rows.length < SAMPLE_ROWS_MAX && reader.next()) {
    if (reader.fault !== undefined) continue;
    const cells = Array.from({ length: reader.fields }, (_, field) =>
      plainCell(reader.text(field)),
    );
    if (cells.every((cell) => cell === '' || RULE.test(cell)) || isAnnotation(cells[0])) continue;
    const isQuoted = reader.bytes[reader.starts[0]! - 1] === format.quote.charCodeAt(0);
    rows.push({ line: reader.line, cells, isQuoted });
  }
  return rows;
}

/** In InfluxDB's annotated CSV, the header is the first row that is no annotation or comment. */
function annotatedLayout(sample: Uint8Array, rows: readonly SampleRow[]): TableLayout | undefined {
  const header = rows.find(({ cells }) => !cells[0]?.startsWith('#'));
  if (header === undefined) return undefined;
  const lines = new TextDecoder().decode(sample).split(/\r\n?|\n/, header.line - 1);
  const isAnnotated = lines.some((line) => isAnnotation(line.split(/[,;\t]/, 1)[0]));
  if (!isAnnotated && !header.cells.some(isTypedName)) return undefined;
  const columns = header.cells.map(annotatedName);
  return { columns, headerLine: header.line, isAnnotated: true, separatesIntegers: true };
}
