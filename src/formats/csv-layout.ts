/**
 * Detects the layout of a CSV file from its first rows: the delimiter, the header, and the first
 * data row (csv-header.ts).
 */
import { isMissing } from './column-profile.ts';
import { findHeader, type SampleRow } from './csv-header.ts';
import { CsvReader } from './csv-reader.ts';
import { distinctNames } from './row-text.ts';
import { withoutRunsOfBlanks } from './runs-of-blanks.ts';
import { zoneIn } from './zone-name.ts';

export interface CsvLayout {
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
  /** The index of the first date column, used to recognise total rows below the table. */
  readonly timeAt?: number;
  /** The time zone stated in the lines above the header. */
  readonly zone?: string;
  /** Whether the file is machine-written, so that whitespace and empty strings are preserved. */
  readonly isExact?: boolean;
}

export interface CsvHints {
  readonly separator?: string | undefined;
  readonly escape?: string | undefined;
  /** Column names for a file without a header. */
  readonly columns?: readonly string[] | undefined;
}

/** Whitespace is tried last, because values contain it too. */
const BLANKS = ' ';
const SEPARATORS = [',', ';', '\t', '|', BLANKS] as const;
const SAMPLE_ROWS_MAX = 500;
/** Horizontal rules in Markdown tables and command-line output. */
export const RULE = /^:?[-+=]{3,}:?$/;
const ZONE_LINE =
  /time ?zone|zeitzone|fuseau|zona horaria|utc ?offset|(?:times?|zeit(?:en)?) (?:are )?in\b/i;
/** Excel reads the separator from such a line, and hides the line. */
const SEPARATOR_LINE = /^\uFEFF?sep=(.)\s*$/i;

/** Unwraps `="007"`, which programs write so that Excel keeps the leading zeros. */
export function plainCell(text: string): string {
  return text.startsWith('="') && text.endsWith('"') ? text.slice(2, -1) : text;
}

/** Whether the line is one of the annotations that InfluxDB 2 writes above the header. */
export function isAnnotation(first: string | null | undefined): boolean {
  return /^#(?:datatype|group|default|constant)$/.test(first ?? '');
}

/** Returns undefined if there are no rows. `isWhole` means that the sample is the entire file. */
export function findCsvLayout(
  sample: Uint8Array,
  isWhole: boolean,
  hints: CsvHints = {},
): CsvLayout | undefined {
  const declared = declaredSeparator(sample);
  const separators = hints.separator ?? declared;
  const escaping = { escape: hints.escape ?? '' };
  const quote = usesSingleQuotes(sample) ? "'" : '"';
  let best: { separator: string; rows: readonly SampleRow[]; width: number } | undefined;
  let most = 0;
  for (const separator of separators === undefined ? SEPARATORS : [separators]) {
    const rows = sampleRows(sample, isWhole, { separator, quote, ...escaping });
    const { width, count } = commonWidth(rows);
    // A separator that does not occur in the file yields a single column.
    const score = width > 1 ? count + width / 1000 : 0.5;
    if (score <= most || (separator === BLANKS && most > 0.5)) continue;
    best = { separator, rows, width };
    most = score;
  }
  if (best === undefined || best.rows.length === 0) return undefined;
  const { separator, width } = best;
  const rows = declared === undefined ? best.rows : best.rows.slice(1);
  const format = { separator, quote, ...escaping };
  if (hints.columns === undefined) return { ...format, ...layoutOf(rows, width) };
  return { ...format, columns: hints.columns, headerLine: declared === undefined ? 0 : 1 };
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

function layoutOf(
  rows: readonly SampleRow[],
  width: number,
): Pick<CsvLayout, 'columns' | 'headerLine' | 'firstLine' | 'timeAt' | 'zone'> {
  const { header, first, timeAt } = findHeader(rows, width);
  if (header === undefined) return { columns: [], headerLine: 0 };
  // The header may start with a comment marker.
  const cells = header.cells.map((cell, at) => (at === 0 ? cell.replace(/^#\s*(?=.)/, '') : cell));
  const body = first === undefined ? [] : rows.filter(({ line }) => line >= first.line);
  const above = rows.filter(({ line }) => line < header.line).map((row) => row.cells.join(' '));
  const zone = above
    .filter((text) => ZONE_LINE.test(text))
    .flatMap((text) => zoneIn(text) ?? [])[0];
  return {
    columns: columnNames(cells, body, width),
    headerLine: header.line,
    ...(first !== undefined && { firstLine: first.line }),
    ...(timeAt !== undefined && { timeAt }),
    ...(zone !== undefined && { zone }),
  };
}

/** Gives every column a unique name, except unnamed columns that are entirely empty. */
function columnNames(
  cells: readonly string[],
  rows: readonly SampleRow[],
  commonWidth: number,
): readonly string[] {
  // A few rows with more values than names indicate a separator inside a value.
  const width = Math.max(cells.length, commonWidth);
  const names = Array.from({ length: width }, (_, at) => {
    const name = (cells[at] ?? '').replace(/\s+/g, ' ').normalize('NFC');
    const isUsed = rows.some(({ cells: values }) => !isMissing(values[at] ?? ''));
    return name === '' && isUsed ? `column_${at + 1}` : name;
  });
  return distinctNames(names).map((name, at) => (names[at] === '' ? '' : name));
}
