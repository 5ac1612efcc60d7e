/** Compares the query results of two systems, ignoring row order and value formatting. */

/** Rows as a system returns them, with strings or numbers as values. */
export type Rows = readonly (readonly unknown[])[];

/** How the results of one query are compared. */
export interface ComparisonRule {
  /** Number of leading key columns that identify a row. The remaining columns are numeric. */
  readonly keys: number;
  /**
   * Maximum absolute difference between two values. By default, only rounding errors from the
   * summation order are allowed.
   */
  readonly tolerance?: number;
  /** Maximum difference as a fraction of the expected value. */
  readonly relativeTolerance?: number;
}

/** The last digits of a floating-point sum depend on the summation order. */
const RELATIVE_TOLERANCE = 1e-9;
const NUMBER = /^-?\d+(\.\d+)?(e[+-]?\d+)?$/i;
const TIME = /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/;
/** Systems format timestamps with three, six or nine fractional digits. */
const MILLISECONDS_END = 23;

/** Describes the first difference, or returns undefined if the results match. */
export function differenceOf(
  { keys, tolerance = 0, relativeTolerance = RELATIVE_TOLERANCE }: ComparisonRule,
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
      const [value, reference] = [Number(row[at]), Number(other[at])];
      const allowed = Math.max(tolerance, Math.abs(reference) * relativeTolerance);
      // The comparison is written so that NaN differs from everything.
      if (!(Math.abs(value - reference) <= allowed)) {
        return `${value} instead of ${reference} in row ${key || '1'}, column ${at + 1}`;
      }
    }
  }
  return undefined;
}

function keyOf(row: readonly unknown[], keys: number): string {
  return row.slice(0, keys).map(textOf).join(' ');
}

/**
 * Normalises a value. Undefined, null and the empty string all mean NULL, as does NaN, which other
 * databases return for the correlation of constant values. A fraction of zero is dropped.
 */
function textOf(value: unknown): string {
  const text = String(value ?? '').replace(/^-?nan$/i, '');
  if (!TIME.test(text)) return NUMBER.test(text) ? String(Number(text)) : text;
  return new Date(`${text.slice(0, MILLISECONDS_END).replace(' ', 'T')}Z`).toISOString();
}
