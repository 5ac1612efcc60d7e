/**
 * Detects the layout of a CSV file from its first rows: the delimiter, the header, and the first
 * data row (csv-header.ts).
 */

import { CsvReader } from '../../codecs/csv/api.ts';
import { distinctNames } from '../../codecs/text/api.ts';
import { isMissing } from '../infer/column-profile.ts';
import type { LineHints } from './ambiguous-lines.ts';
import { type CellKind, plainNames, type SampleRow } from './csv-cells.ts';
import { findHeader, firstTable } from './csv-header.ts';
import { headerNames, joinedNames } from './csv-names.ts';
import { findTimeSlots, type TimeSlots } from './csv-wide.ts';
import { type StatedZone, statedZone } from './csv-zone.ts';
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

export interface CsvHints extends LineHints, Pick<CsvLayout, 'hasShortRows' | 'isList'> {
  readonly separator?: string | undefined;
  readonly escape?: string | undefined;
  /** Column names for a file without a header. */
  readonly columns?: readonly string[] | undefined;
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
  let best: { separator: string; rows: readonly SampleRow[] } | undefined;
  let most = 0;
  for (const separator of separators === undefined ? SEPARATORS : [separators]) {
    const rows = sampleRows(sample, isWhole, { separator, quote, ...escaping });
    const { width, count } = commonWidth(rows.filter(({ line }) => line >= from));
    // A separator that does not occur in the file yields a single column.
    const score = width > 1 ? count + width / 1000 : 0.5;
    if (score <= most || (separator === BLANKS && most > 0.5)) continue;
    best = { separator, rows };
    most = score;
  }
  if (best === undefined || best.rows.length === 0) return undefined;
  const { separator } = best;
  const rows = declared === undefined ? best.rows : best.rows.slice(1);
  const { rowLines, hasShortRows, isList } = hints;
  const format = {
    separator,
    quote,
    ...escaping,
    ...(rowLines && { rowLines, firstLine: rowLines[0] }),
    ...(hasShortRows && { hasShortRows }),
    ...(isList && { isList }),
  };
  if (hints.columns === undefined) {
    return { ...format, ...(annotatedLayout(sample, rows) ?? layoutOf(rows, hints)) };
  }
  const headerLine = hints.headerLines?.[1] ?? (declared === undefined ? 0 : 1);
  return { ...format, columns: hints.columns, headerLine };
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
    rows.push({ line: reader.line, cells });
  }
  return rows;
}

/**
 * Returns the most common column count; ties go to the later rows. Single-cell lines are treated as
 * a preamble if other rows are wider.
 */
function commonWidth(rows: readonly SampleRow[]): {
  readonly width: number;
  readonly count: number;
} {
  const counts = new Map<number, number>();
  for (const { cells } of rows) counts.set(cells.length, (counts.get(cells.length) ?? 0) + 1);
  if ([...counts].some(([each, count]) => each > 1 && count > 1)) counts.delete(1);
  let width = 0;
  for (const [each, count] of counts) if (count >= (counts.get(width) ?? 0)) width = each;
  return { width, count: counts.get(width) ?? 0 };
}

type TableLayout = Omit<CsvLayout, 'separator' | 'quote'>;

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

function layoutOf(all: readonly SampleRow[], hints: CsvHints): TableLayout {
  const { headerLines = [], rowLines, unpivots, names: known = [] } = hints;
  const [from = 0, until = 0] = headerLines;
  const [firstLine, lastLine = Number.POSITIVE_INFINITY] = rowLines ?? [];
  const within = all.filter(({ line }) => from <= line && line <= lastLine);
  const rows = rowLines === undefined ? firstTable(within) : within;
  const stated = rows.filter(({ line }) => line <= until);
  const width = stated.at(-1)?.cells.length ?? commonWidth(rows).width;
  const below = rows.filter(({ line }) => line > until);
  const { header, first, kinds, timeAt } = findHeader(rows, commonWidth(below).width || width, {
    header: stated.at(-1),
    firstLine,
    names: known,
  });
  if (header === undefined || (until > 0 && stated.length === 0))
    return { columns: [], headerLine: 0 };
  const top = all.filter(({ line }) => line < (first?.line ?? header.line + 1));
  const body = first === undefined ? [] : rows.filter(({ line }) => line >= first.line);
  const { names, lines } = until > 0 ? joinedNames(stated) : headerNames(top, header);
  const columns = columnNames(names, body, width);
  const slots = unpivots === false ? undefined : findTimeSlots(columns, body);
  const units = top.flatMap(({ line, cells }) => (line > header.line && cells[timeAt ?? 0]) || []);
  return {
    columns,
    headerLine: header.line,
    ...(first !== undefined && { firstLine: first.line }),
    kinds,
    ...(timeAt !== undefined && { timeAt }),
    ...(lines.length > 1 && {
      joined: { lines, columns: columnNames(plainNames(header.cells), body, width) },
    }),
    ...(slots !== undefined && { slots }),
    ...statedZone(
      top.filter(({ line }) => line < header.line),
      units,
    ),
  };
}

/** Gives every column a unique name, except unnamed columns that are entirely empty. */
export function columnNames(
  cells: readonly string[],
  rows: readonly SampleRow[],
  commonWidth: number,
): readonly string[] {
  // A few rows with more values than names indicate a separator inside a value.
  const width = Math.max(cells.length, commonWidth);
  const names = Array.from({ length: width }, (_, at) => {
    const name = cells[at] ?? '';
    const isUsed = rows.some(({ cells: values }) => !isMissing(values[at] ?? ''));
    return name === '' && isUsed ? `column_${at + 1}` : name;
  });
  return distinctNames(names).map((name, at) => (names[at] === '' ? '' : name));
}
