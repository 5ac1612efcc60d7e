/**
 * Extracts bar chart data from a result without timestamps. Groups are labelled by their string
 * columns, or by the first column if it holds integers, such as hours.
 */
import type { ResultRows } from './rows.ts';

export interface Bar {
  readonly label: string;
  readonly values: readonly number[];
}

export interface BarData {
  /** The names of the value columns. */
  readonly names: readonly string[];
  /** The largest groups by their first value, in result order. */
  readonly bars: readonly Bar[];
  /** The number of groups omitted. */
  readonly more: number;
}

const BARS_MAX = 30;
const COLUMNS_MAX = 4;
/** A result with more rows is not treated as a list of groups. */
const ROWS_MAX = 10_000;

/** Returns undefined if the result is not a list of groups. */
export function barsOf(rows: ResultRows): BarData | undefined {
  const { columns, length } = rows;
  if (length < 2 || length > ROWS_MAX) return undefined;
  if (columns.some(({ type }) => /^(timestamp|date|time)/.test(type))) return undefined;
  const numbers = columns.flatMap(({ isNumber }, at) => (isNumber ? [at] : []));
  const texts = columns.flatMap(({ type }, at) => (type === 'varchar' ? [at] : []));
  if (texts.length === 0 && columns[0]?.type === 'bigint') texts.push(...numbers.splice(0, 1));
  if (texts.length === 0 || numbers.length === 0) return undefined;
  const labelOf = (row: number) => texts.map((at) => rows.text(row, at) ?? 'NULL').join(' · ');
  const labels = Array.from({ length }, (_, row) => labelOf(row));
  if (new Set(labels).size < length) return undefined;
  const plotted = numbers.slice(0, COLUMNS_MAX);
  const bars = labels.map((label, row) => ({
    label,
    values: plotted.map((at) => rows.number(row, at)),
  }));
  const sizeOf = ({ values: [first = 0] }: Bar) => Math.abs(Number.isNaN(first) ? 0 : first);
  const largest = new Set(bars.toSorted((a, b) => sizeOf(b) - sizeOf(a)).slice(0, BARS_MAX));
  return {
    names: plotted.map((at) => columns[at]?.name ?? ''),
    bars: bars.filter((bar) => largest.has(bar)),
    more: Math.max(0, length - BARS_MAX),
  };
}
