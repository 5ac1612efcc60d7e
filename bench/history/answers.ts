/**
 * Compares the answers of two systems, whatever the order of the rows and the spelling of the
 * values.
 */
import type { HistoryQuestion } from './questions.ts';

/** Rows as a system hands them over: texts or numbers. */
export type Rows = readonly (readonly unknown[])[];

/** Sums of doubles depend on the order of adding, in their last digits. */
const RELATIVE_TOLERANCE = 1e-9;
const NUMBER = /^-?\d+(\.\d+)?(e[+-]?\d+)?$/i;
const TIME = /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/;
/** Systems show times with three, six or nine digits of a second. */
const MILLISECONDS_END = 23;

/** The first difference in words; undefined when there is none. */
export function differenceOf(
  { keys, tolerance = 0 }: Pick<HistoryQuestion, 'keys' | 'tolerance'>,
  expected: Rows,
  actual: Rows,
): string | undefined {
  if (expected.length !== actual.length) {
    return `${actual.length} rows instead of ${expected.length}`;
  }
  const rows = new Map(expected.map((row) => [keyOf(row, keys), row]));
  for (const row of actual) {
    const key = keyOf(row, keys);
    const other = rows.get(key);
    if (other === undefined) return `an unexpected row ${key}`;
    for (let at = keys; at < row.length; at++) {
      if (textOf(row[at]) === textOf(other[at])) continue;
      const [value, wanted] = [Number(row[at]), Number(other[at])];
      const allowed = Math.max(tolerance, Math.abs(wanted) * RELATIVE_TOLERANCE);
      // The comparison is written so that NaN differs from everything.
      if (!(Math.abs(value - wanted) <= allowed)) {
        return `${value} instead of ${wanted} in row ${key || '1'}, column ${at + 1}`;
      }
    }
  }
  return undefined;
}

function keyOf(row: readonly unknown[], keys: number): string {
  return row.slice(0, keys).map(textOf).join(' ');
}

/**
 * NULL is undefined, null or an empty text, or NaN, which peers have for a correlation of equal
 * values. Numbers may have a fraction of zero or none.
 */
function textOf(value: unknown): string {
  const text = String(value ?? '').replace(/^-?nan$/i, '');
  if (!TIME.test(text)) return NUMBER.test(text) ? String(Number(text)) : text;
  return new Date(`${text.slice(0, MILLISECONDS_END).replace(' ', 'T')}Z`).toISOString();
}
