/**
 * Extracts line chart data from a result.
 *
 *   a time column and numeric columns   one line per numeric column and combination of
 *                                       string values
 *   columns of type timeseries          one line per row
 *
 * A line's label contains only the values that distinguish it from the other lines.
 */
import { distinctNames } from '../../src/formats/api.ts';
import type { ResultRows } from './rows.ts';

export interface Line {
  readonly label: string;
  /** The value of `measure_name`, or else the name of the value column. */
  readonly measure: string;
  /** The mean absolute value. */
  readonly size: number;
  /** Values keyed by Unix time in seconds. */
  readonly points: ReadonlyMap<number, number>;
}

/** Lines aligned for plotting: each has a value or null for every timestamp. */
export interface Plot {
  /** Unix times in seconds, in ascending order. */
  readonly times: readonly number[];
  readonly lines: readonly (Line & { readonly values: readonly (number | null)[] })[];
}

/** Limit on lines × timestamps. Lines with disjoint timestamps would otherwise use much memory. */
const POINTS_MAX = 4_000_000;

interface Found {
  /** The values of the string columns, followed by the name of the value column. */
  readonly names: readonly (string | null)[];
  readonly measure: string;
  readonly points: Map<number, number>;
}

/** Returns undefined if there is nothing to plot. */
export function linesOf(rows: ResultRows): readonly Line[] | undefined {
  const series = columnsWhere(rows, ({ type }) => type.startsWith('timeseries'));
  const all = series.length > 0 ? linesOfSeries(rows, series) : linesOfRows(rows);
  const found = all.filter(({ points }) => points.size > 0);
  if (!found.some(({ points }) => points.size > 1)) return undefined;
  const labels = labelsOf(found);
  return found.map(({ measure, points }, at) => ({
    label: labels[at] ?? '',
    measure,
    size: meanSize(points),
    points,
  }));
}

function meanSize(points: Found['points']): number {
  let sum = 0;
  for (const value of points.values()) sum += Math.abs(value);
  return sum / points.size;
}

/**
 * Returns the `max` largest lines whose labels contain `text`, in their original order. If every
 * line is a different measure, magnitudes are not comparable, so the first lines are returned.
 */
export function largestLines(
  lines: readonly Line[],
  text: string,
  max: number,
): { readonly visible: readonly Line[]; readonly more: number } {
  const search = text.trim().toLowerCase();
  const found = lines.filter(({ label }) => label.toLowerCase().includes(search));
  if (found.length <= max) return { visible: found, more: 0 };
  const areMeasures = new Set(found.map(({ measure }) => measure)).size === found.length;
  const ranked = areMeasures ? found : found.toSorted((a, b) => b.size - a.size);
  const largest = new Set(ranked.slice(0, max));
  return { visible: found.filter((line) => largest.has(line)), more: found.length - max };
}

/** Aligns the lines on common timestamps. Drops trailing lines that would exceed PLACES_MAX. */
export function plotOf(lines: readonly Line[]): Plot {
  const all = new Set<number>();
  const visible: Line[] = [];
  for (const line of lines) {
    for (const time of line.points.keys()) all.add(time);
    if (visible.length > 0 && all.size * (visible.length + 1) > POINTS_MAX) break;
    visible.push(line);
  }
  const times = [...all].sort((a, b) => a - b);
  const valuesOf = ({ points }: Line) => times.map((time) => points.get(time) ?? null);
  return { times, lines: visible.map((line) => ({ ...line, values: valuesOf(line) })) };
}

/**
 * Stacks the lines: each value is added to those of the preceding lines. A gap within a line is
 * filled with its previous value.
 */
export function stacked({ lines }: Plot): readonly (readonly (number | null)[])[] {
  let below: readonly (number | null)[] = [];
  return lines.map(({ values }) => {
    const last = values.findLastIndex((value) => value !== null);
    let latest: number | null = null;
    below = values.map((value, at) => {
      latest = at > last ? null : (value ?? latest);
      const under = below[at] ?? null;
      return latest === null ? under : latest + (under ?? 0);
    });
    return below;
  });
}

/** Builds the labels, omitting every name that is not needed to distinguish the lines. */
function labelsOf(lines: readonly Found[]): readonly string[] {
  const labelled = (positions: readonly number[]) =>
    lines.map(({ names }) => positions.flatMap((position) => names[position] ?? []).join(' · '));
  let positions = (lines[0]?.names ?? []).map((_, position) => position);
  for (const position of positions) {
    const rest = positions.filter((each) => each !== position);
    if (rest.length > 0 && new Set(labelled(rest)).size === lines.length) positions = rest;
  }
  return labelled(positions);
}

function columnsWhere(
  { columns }: ResultRows,
  is: (column: ResultRows['columns'][number]) => boolean,
): readonly number[] {
  return columns.flatMap((column, at) => (is(column) ? [at] : []));
}

function linesOfRows(rows: ResultRows): readonly Found[] {
  const [time] = columnsWhere(rows, ({ type }) => type === 'timestamp' || type === 'date');
  const numbers = columnsWhere(rows, ({ isNumber }) => isNumber);
  if (time === undefined) return [];
  const lines = new Lines(rows);
  // Cache parsed timestamps: parsing is slow, and the lines share them.
  const known = new Map<string | null, number | undefined>();
  for (let row = 0; row < rows.length; row++) {
    const text = rows.text(row, time);
    if (!known.has(text)) known.set(text, secondsOf(text));
    const at = known.get(text);
    if (at === undefined) continue;
    for (const column of numbers) {
      const value = rows.number(row, column);
      if (Number.isFinite(value)) lines.points(row, column).set(at, value);
    }
  }
  return lines.found;
}

function linesOfSeries(rows: ResultRows, series: readonly number[]): readonly Found[] {
  const lines = new Lines(rows);
  for (let row = 0; row < rows.length; row++) {
    for (const column of series) {
      const points = lines.points(row, column);
      for (const { Time, Value } of rows.series(row, column) ?? []) {
        const [at, value] = [secondsOf(Time), Number(Value.ScalarValue ?? Number.NaN)];
        if (at !== undefined && Number.isFinite(value)) points.set(at, value);
      }
    }
  }
  return lines.found;
}

class Lines {
  readonly #rows: ResultRows;
  readonly #columns: readonly string[];
  readonly #texts: readonly number[];
  /** The index of `measure_name` among the string columns, or -1. */
  readonly #measure: number;
  readonly #found = new Map<string, Found>();
  /** The row whose string columns were read last. */
  #row = -1;
  #names: readonly (string | null)[] = [];
  #key = '';

  constructor(rows: ResultRows) {
    this.#rows = rows;
    this.#columns = distinctNames(rows.columns.map(({ name }) => name));
    this.#texts = columnsWhere(rows, ({ type }) => type === 'varchar');
    this.#measure = this.#texts.findIndex((at) => rows.columns[at]?.name === 'measure_name');
  }

  get found(): readonly Found[] {
    return [...this.#found.values()];
  }

  /** The points of the line that a value belongs to. */
  points(row: number, column: number): Found['points'] {
    if (row !== this.#row) {
      this.#row = row;
      this.#names = this.#texts.map((text) => this.#rows.text(row, text));
      this.#key = this.#names.join('\n');
    }
    const key = `${column}\n${this.#key}`;
    let line = this.#found.get(key);
    if (line === undefined) {
      const name = this.#columns[column] ?? '';
      const measure = this.#names[this.#measure] ?? name;
      line = { names: [...this.#names, name], measure, points: new Map() };
      this.#found.set(key, line);
    }
    return line.points;
  }
}

/** Parses a UTC timestamp such as `2026-01-31 09:30:00.123456789` to Unix time in seconds. */
export function secondsOf(text: string | null): number | undefined {
  if (text === null) return undefined;
  const [day, time = '00:00:00'] = text.split(' ');
  const [whole, fraction = '0'] = time.split('.');
  const ms = Date.parse(`${day}T${whole}Z`);
  return Number.isNaN(ms) ? undefined : ms / 1000 + Number(`0.${fraction}`);
}
