/**
 * Formats result rows as text that people open in a spreadsheet or paste into one. A spreadsheet
 * evaluates a cell that begins like a formula, even if it is quoted, so such a value is prefixed
 * with an apostrophe. Output for programs must not use these functions (see row-text.ts).
 */
import { type ColumnHead, csvLine, isNumberType, type TextRow } from './row-text.ts';

/** Some spreadsheets skip leading whitespace, or accept the full-width forms of the signs. */
const FORMULA_START = /^(?:[\t\r\n]|\s*[=+\-@＝＋－＠])/;
/** In pasted text, tabs and line breaks start new cells, and quotes around a cell are removed. */
const PASTED_FORMULA_START = /(^|[\t\r\n])(?=[" ]*[=+\-@＝＋－＠])/g;

export function startsLikeFormula(text: string): boolean {
  return FORMULA_START.test(text);
}

export function escapeFormula(text: string): string {
  return startsLikeFormula(text) ? `'${text}` : text;
}

/** Counts the cells of a row that spreadsheetLine() would escape, with the same `columns`. */
export function formulaCount(row: TextRow, columns: readonly ColumnHead[] = []): number {
  let count = 0;
  for (const [at, value] of row.entries()) {
    if (value === null || !startsLikeFormula(value)) continue;
    if (!isFiniteNumber(value, columns[at]?.type)) count++;
  }
  return count;
}

/** Formats a line of CSV or TSV. Without `columns`, all values are strings, as in a header. */
export function spreadsheetLine(
  row: TextRow,
  separator: ',' | '\t',
  columns: readonly ColumnHead[] = [],
): string {
  const fields = row.map((value, at) => {
    if (value === null || isFiniteNumber(value, columns[at]?.type)) return value ?? '';
    // Not every spreadsheet honours quotes in pasted text.
    const text = separator === '\t' ? pastedValue(value) : escapeFormula(value);
    // A spreadsheet may be set to split at any of these separators.
    const needsQuotes = (separator === ',' ? /[",;\t\r\n]/ : /["\t\r\n]/).test(text);
    return needsQuotes ? `"${text.replaceAll('"', '""')}"` : text;
  });
  return `${fields.join(separator)}\n`;
}

/** Formats a single value for the clipboard. It has no quotes, since it may be pasted anywhere. */
export function pastedValue(text: string, type?: string): string {
  if (isFiniteNumber(text, type)) return text;
  return escapeFormula(text.replace(PASTED_FORMULA_START, "$1'"));
}

/**
 * Formats an input row, given as a line of line protocol or as cells, for a single cell of a
 * report. An apostrophe would corrupt the row if it is imported again, so this uses syntax that
 * readers ignore: a leading space, or quotes around the first field.
 */
export function reportedRow(row: string | TextRow): string {
  if (typeof row === 'string') return startsLikeFormula(row) ? ` ${row}` : row;
  const line = csvLine(row).trimEnd();
  return startsLikeFormula(line) ? line.replace(/^[^,]*/, '"$&"') : line;
}

/** A spreadsheet would evaluate `-Infinity` as a formula. */
function isFiniteNumber(text: string, type = ''): boolean {
  return isNumberType(type) && Number.isFinite(Number(text));
}
