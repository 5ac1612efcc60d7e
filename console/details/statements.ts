/**
 * Statements that profile a table: cardinality by dimension, column statistics and value
 * frequencies. Each is limited to one time range, if the table has a time.
 */
import { quotedText } from '../../src/base/text/sql-quotes.ts';
import { columnText, quotedName } from '../../src/query/edit/api.ts';
import type { TableColumn } from '../server/schema.ts';

export interface TableRows {
  readonly database: string;
  readonly table: string;
  /** The name of the time column, and a condition on it. Absent for a table without time. */
  readonly time?: { readonly column: string; readonly range: string };
}

/** A column, or one measure of a single-measure table, where measures share a value column. */
export interface Quantity {
  readonly name: string;
  readonly type: string;
  readonly isDimension: boolean;
  /** The SQL expression for its values. */
  readonly value: string;
  /** A condition that selects the rows of this measure. */
  readonly condition?: string;
  readonly comment?: string;
}

/** The number of histogram bins, and the maximum number of frequent values listed. */
export const BINS = 24;
const VALUES_MAX = 12;

function fromOf(
  { database, table, time }: TableRows,
  ...conditions: (string | undefined)[]
): string {
  const all = [time?.range, ...conditions].filter((each) => each !== undefined);
  const where = all.length === 0 ? '' : ` WHERE ${all.join('\n  AND ')}`;
  return `FROM ${quotedName(database)}.${quotedName(table)}${where}`;
}

/** `measures` holds the result rows of SHOW MEASURES. */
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
 * Selects one row: the number of series, the distinct count of each of `columns`, and then for each
 * column the number of series there would be without it.
 */
export function seriesStatement(rows: TableRows, columns: readonly string[]): string {
  const names = columns.map(columnText);
  const without = names.map((name) => {
    const others = names.filter((each) => each !== name);
    if (others.length === 0) return 'least(count(*), 1)';
    return `(SELECT count(*) FROM (SELECT DISTINCT ${others.join(', ')} FROM series))`;
  });
  const counts = ['count(*)', ...names.map((name) => `count(DISTINCT ${name})`), ...without];
  return `WITH series AS (SELECT DISTINCT ${names.join(', ')} ${fromOf(rows)})
SELECT ${counts.join(', ')} FROM series`;
}

/** Selects one row: minimum, maximum, approximate distinct count and non-null count. */
export function valuesStatement(rows: TableRows, { value, condition }: Quantity): string {
  return `SELECT min(${value}), max(${value}), approx_distinct(${value}), count(${value})
${fromOf(rows, condition)}`;
}

/** Selects the index and count of each bin, for values from `min` to `max`. */
export function histogramStatement(
  rows: TableRows,
  { value, condition }: Quantity,
  [min, max]: readonly [number, number],
): string {
  const width = (max - min) / BINS;
  const bin = `floor((${value} - ${doubleOf(min)}) / ${doubleOf(width)})`;
  return `SELECT least(${bin}, ${doubleOf(BINS - 1)}), count(${value})
${fromOf(rows, condition, `${value} IS NOT NULL`)} GROUP BY 1`;
}

/** Selects the most frequent values with their counts, in descending order. */
export function frequentStatement(rows: TableRows, { value, condition }: Quantity): string {
  return `SELECT CAST(${value} AS varchar), count(*)
${fromOf(rows, condition, `${value} IS NOT NULL`)} GROUP BY 1 ORDER BY 2 DESC LIMIT ${VALUES_MAX}`;
}

/** Selects the newest rows whose value is between `from` and `to`. */
export function rowsStatement(
  rows: TableRows,
  { value, condition }: Quantity,
  [from, to]: readonly [number, number],
): string {
  return someRows(rows, condition, `${value} BETWEEN ${doubleOf(from)} AND ${doubleOf(to)}`);
}

/** Selects rows whose value has this text, as frequentStatement() returns it. */
export function equalRowsStatement(
  rows: TableRows,
  { value, type, condition }: Quantity,
  text: string,
): string {
  const valueText = type === 'varchar' ? value : `CAST(${value} AS varchar)`;
  return someRows(rows, condition, `${valueText} = ${quotedText(text)}`);
}

function someRows(rows: TableRows, ...conditions: (string | undefined)[]): string {
  const order = rows.time ? `ORDER BY ${columnText(rows.time.column)} DESC ` : '';
  return `SELECT *\n${fromOf(rows, ...conditions)}\n${order}LIMIT 100`;
}

function doubleOf(value: number): string {
  return value.toExponential();
}
