/**
 * Extracts line chart data from a result.
 *
 *   a time column and numeric columns   one line per numeric column and combination of
 *                                       string values
 *   columns x, x__min and x__max        one line for x, with a band between the other two
 *   columns of type timeseries          one line per row
 *
 * Several values of a line at the same time become their mean, with a band around it.
 */
import { distinctNames } from '../../src/codecs/text/api.ts';
import { parseDateTime, zone, zoneName } from '../times.ts';
import type { ResultRows } from './rows.ts';
import { segmentsOf, type Trace } from './trace.ts';

/** The suffixes of the columns that hold the bounds of a band. */
export const BAND = { low: '__min', high: '__max' } as const;

export interface Line extends Trace {
  /** The values of the result's string columns. */
  readonly texts: readonly (string | null)[];
  /** The index and the name of the value column. */
  readonly column: number;
  readonly columnName: string;
  /** What is measured: the name of the value column, the value of `measure_name`, or both. */
  readonly measure: string;
  /** The values of the string columns other than `measure_name`, followed by `measure`. */
  readonly names: readonly (string | null)[];
}

interface Points {
  readonly times: number[];
  readonly values: number[];
  readonly lows: number[];
  readonly highs: number[];
}

interface Found extends Points, Pick<Line, 'texts' | 'column'> {}

/** Names of value columns that do not say what is measured. */
const GENERIC = /^(measure_value::|value$|_col\d+$)/;

/** Returns undefined if there is nothing to plot. */
export function linesOf(rows: ResultRows): readonly Line[] | undefined {
  const series = columnsWhere(rows, ({ type }) => type.startsWith('timeseries'));
  const found = series.length > 0 ? linesOfSeries(rows, series) : linesOfRows(rows);
  const columns = distinctNames(rows.columns.map(({ name }) => name));
  const named = textColumnsOf(rows).findIndex((at) => columns[at] === 'measure_name');
  const hasSeveral = new Set(found.map(({ texts }) => texts[named])).size > 1;
  const lines = found.map(({ texts, column, ...points }) => {
    const columnName = columns[column] ?? '';
    const isGeneric = GENERIC.test(columnName);
    const measureName = isGeneric || hasSeveral ? texts[named] : undefined;
    const measure = [measureName, !(isGeneric && measureName) && columnName]
      .filter(Boolean)
      .join(' · ');
    const names = [...texts.filter((_, at) => at !== named), measure];
    return { texts, column, columnName, measure, names, ...traceOf(points) };
  });
  return lines.some(({ times }) => times.length > 1) ? lines : undefined;
}

/** Sorts the points by time, and merges those that have the same time. */
function traceOf(points: Points): Trace {
  const order = points.times.map((_, at) => at);
  order.sort((a, b) => points.times[a]! - points.times[b]!);
  const { times, values, lows, highs }: Points = { times: [], values: [], lows: [], highs: [] };
  let merged = 0;
  for (const at of order) {
    const [time, value] = [points.times[at]!, points.values[at]!];
    if (time !== times.at(-1)) {
      merged = 0;
      times.push(time);
      for (const each of [values, lows, highs]) each.push(value);
    }
    const last = times.length - 1;
    values[last]! += (value - values[last]!) / ++merged;
    lows[last] = Math.min(lows[last]!, value, points.lows[at] ?? value);
    highs[last] = Math.max(highs[last]!, value, points.highs[at] ?? value);
  }
  const hasBand = lows.some((low, at) => low !== highs[at]);
  const band = hasBand ? { lows, highs } : { lows: values, highs: values };
  return { times, values, ...band, segments: segmentsOf(times) };
}

/** The columns whose values tell lines apart. */
export function textColumnsOf(rows: ResultRows): readonly number[] {
  return columnsWhere(rows, ({ type }) => type === 'varchar');
}

/** The column on the horizontal axis. */
export function timeAxisOf(rows: ResultRows): number | undefined {
  return columnsWhere(rows, ({ type }) => type === 'timestamp' || type === 'date')[0];
}

function columnsWhere(
  { columns }: ResultRows,
  is: (column: ResultRows['columns'][number]) => boolean,
): readonly number[] {
  return columns.flatMap((column, at) => (is(column) ? [at] : []));
}

/** Returns the numeric columns that get a line, each with the columns of its band, if any. */
function valueColumnsOf(rows: ResultRows) {
  const numbers = columnsWhere(rows, ({ isNumber }) => isNumber);
  const byName = new Map(numbers.map((at) => [rows.columns[at]?.name, at]));
  const all = numbers.map((column) => {
    const name = rows.columns[column]?.name;
    const band = Object.values(BAND).flatMap((suffix) => byName.get(name + suffix) ?? []);
    return { column, band: band.length === 2 ? band : [] };
  });
  const bounds = new Set(all.flatMap(({ band }) => band));
  return all.filter(({ column }) => !bounds.has(column));
}

/** Names the time zone of the time axis. AT TIME ZONE returns times without the name of theirs. */
export function zoneTextOf(rows: ResultRows): string {
  const time = timeAxisOf(rows);
  const isZoned = time !== undefined && rows.columns[time]?.isZoned === true;
  return `Times in ${isZoned ? 'the zone of the query' : zoneName()}`;
}

function linesOfRows(rows: ResultRows): readonly Found[] {
  const time = timeAxisOf(rows);
  if (time === undefined) return [];
  const numbers = valueColumnsOf(rows);
  const lines = new Lines(rows);
  // Zoned times are placed so that the axis shows them as they are.
  const isLocal = rows.columns[time]?.isZoned === true && zone.value !== 'utc';
  // Cache parsed timestamps: parsing is slow, and the lines share them.
  const known = new Map<string | null, number | undefined>();
  for (let row = 0; row < rows.length; row++) {
    const text = rows.text(row, time);
    if (!known.has(text)) known.set(text, secondsOf(text, isLocal));
    const at = known.get(text);
    if (at === undefined) continue;
    for (const { column, band } of numbers) {
      const value = rows.number(row, column);
      const points = lines.add(row, column, at, value);
      if (points === undefined || band.length === 0) continue;
      const [low, high] = band.map((bound) => rows.number(row, bound));
      points.lows.push(Number.isFinite(low) ? low! : value);
      points.highs.push(Number.isFinite(high) ? high! : value);
    }
  }
  return lines.found;
}

function linesOfSeries(rows: ResultRows, series: readonly number[]): readonly Found[] {
  const lines = new Lines(rows);
  for (let row = 0; row < rows.length; row++) {
    for (const column of series) {
      for (const { Time, Value } of rows.series(row, column) ?? []) {
        const at = secondsOf(Time);
        if (at !== undefined) lines.add(row, column, at, Number(Value.ScalarValue ?? Number.NaN));
      }
    }
  }
  return lines.found;
}

class Lines {
  readonly #rows: ResultRows;
  readonly #textColumns: readonly number[];
  readonly #found = new Map<string, Found>();
  /** The row whose string columns were read last. */
  #row = -1;
  #texts: Line['texts'] = [];
  #key = '';

  constructor(rows: ResultRows) {
    this.#rows = rows;
    this.#textColumns = textColumnsOf(rows);
  }

  get found(): readonly Found[] {
    return [...this.#found.values()];
  }

  /** Adds a value to its line and returns the line's points. Skips a value that is not finite. */
  add(row: number, column: number, time: number, value: number): Points | undefined {
    if (!Number.isFinite(value)) return undefined;
    if (row !== this.#row) {
      this.#row = row;
      this.#texts = this.#textColumns.map((text) => this.#rows.text(row, text));
      this.#key = JSON.stringify(this.#texts);
    }
    const key = column + this.#key;
    let line = this.#found.get(key);
    if (line === undefined) {
      line = { texts: this.#texts, column, times: [], values: [], lows: [], highs: [] };
      this.#found.set(key, line);
    }
    line.times.push(time);
    line.values.push(value);
    return line;
  }
}

/** Parses a timestamp such as `2026-01-31 09:30:00.123456789` to Unix time in seconds. */
export function secondsOf(text: string | null, isLocal = false): number | undefined {
  if (text === null) return undefined;
  const [day, time = '00:00:00'] = text.split(' ');
  const [whole, fraction = '0'] = time.split('.');
  const ms =
    (isLocal ? parseDateTime(`${day} ${whole}`) : undefined) ?? Date.parse(`${day}T${whole}Z`);
  return Number.isNaN(ms) ? undefined : ms / 1000 + Number(`0.${fraction}`);
}
