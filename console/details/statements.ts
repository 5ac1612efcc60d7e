/**
 * The statements that tell what is in a table: how its dimensions make its series, what each column
 * has, and how often each value occurs. All of them read the rows of one range of time.
 */
import { columnText, quotedName } from '../../src/query/edit/api.ts';
import type { TableColumn } from '../server/schema.ts';

export interface TableRows {
  readonly database: string;
  readonly table: string;
  /** A condition on `time`. */
  readonly range: string;
}

/** A column, or a measure of a table whose measures share one column. */
export interface Quantity {
  readonly name: string;
  readonly type: string;
  readonly isDimension: boolean;
  /** How statements name its values. */
  readonly value: string;
  /** Tells the rows of a measure from others. */
  readonly condition?: string;
  readonly comment?: string;
}

/** Bars of a histogram, or values that are listed. */
export const BINS = 24;
const VALUES_MAX = 12;

function fromOf({ database, table, range }: TableRows, condition?: string): string {
  const where = condition === undefined ? range : `${range} AND ${condition}`;
  return `FROM ${quotedName(database)}.${quotedName(table)} WHERE ${where}`;
}

/** `measures` are rows of SHOW MEASURES. */
export function quantitiesOf(
  columns: readonly TableColumn[],
  measures: readonly (readonly (string | null)[])[],
): readonly Quantity[] {
  const own = columns
    .filter(({ kind }) => kind === 'dimension' || kind === 'multi')
    .map(({ name, kind, type, comment }) => ({
      name,
      type: type.kind,
      isDimension: kind === 'dimension',
      value: columnText(name),
      ...(comment && { comment }),
    }));
  const single = measures
    .filter(([, type]) => type !== 'multi')
    .map(([name, type]) => ({
      name: name ?? '',
      type: type ?? '',
      isDimension: false,
      value: `measure_value::${type}`,
      condition: `measure_name = '${(name ?? '').replaceAll("'", "''")}'`,
    }));
  return [...own, ...single];
}

/**
 * One row: the number of series, the values of each of the columns that make them, and then for
 * each the series that there would be without it.
 */
export function seriesStatement(rows: TableRows, columns: readonly string[]): string {
  const names = columns.map(columnText);
  const without = names.map((name) => {
    const others = names.filter((each) => each !== name);
    return `(SELECT count(*) FROM (SELECT DISTINCT ${others.join(', ')} FROM series))`;
  });
  const counts = ['count(*)', ...names.map((name) => `count(DISTINCT ${name})`), ...without];
  return `WITH series AS (SELECT DISTINCT ${names.join(', ')} ${fromOf(rows)})
SELECT ${counts.join(', ')} FROM series`;
}

/** One row: the smallest, the largest, how many different ones, how many at all. */
export function valuesStatement(rows: TableRows, { value, condition }: Quantity): string {
  return `SELECT min(${value}), max(${value}), approx_distinct(${value}), count(${value})
${fromOf(rows, condition)}`;
}

/** Rows of a bin's number and its count, for numbers from `min` to `max`. */
export function histogramStatement(
  rows: TableRows,
  { value, condition }: Quantity,
  [min, max]: readonly [number, number],
): string {
  const width = (max - min) / BINS;
  const bin = `floor((${value} - ${doubleOf(min)}) / ${doubleOf(width)})`;
  return `SELECT least(${bin}, ${doubleOf(BINS - 1)}), count(${value})
${fromOf(rows, condition)} AND ${value} IS NOT NULL GROUP BY 1`;
}

/** Rows of a value and its count, the most frequent ones first. */
export function frequentStatement(rows: TableRows, { value, condition }: Quantity): string {
  return `SELECT CAST(${value} AS varchar), count(*)
${fromOf(rows, condition)} AND ${value} IS NOT NULL GROUP BY 1 ORDER BY 2 DESC LIMIT ${VALUES_MAX}`;
}

/** The newest rows whose value lies between the two. */
export function rowsStatement(
  rows: TableRows,
  { value, condition }: Quantity,
  [from, to]: readonly [number, number],
): string {
  return `SELECT *
${fromOf(rows, condition)}
  AND ${value} BETWEEN ${doubleOf(from)} AND ${doubleOf(to)}
ORDER BY time DESC LIMIT 100`;
}

function doubleOf(value: number): string {
  return value.toExponential();
}
