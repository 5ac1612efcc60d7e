/**
 * Finds the table among the first lines of a file: the longest run of lines with one shape, and
 * what its columns hold. Titles, legends and notes make shorter runs.
 */
import {
  type CellKind,
  isTimeName,
  isValue,
  isWidths,
  kindOf,
  nameCount,
  type SampleRow,
} from './csv-cells.ts';

/** Consecutive lines that have the same number of cells. */
export interface Run {
  readonly rows: readonly SampleRow[];
  readonly width: number;
  /** Whether a column has dates or times of day in most of the lines that have values. */
  readonly isTimed: boolean;
}

/** The number of rows and columns sampled to infer the column types. */
const ROWS_TYPICAL = 40;
const COLUMNS_TYPICAL = 64;
const DATE = /^\d+[-/.]\w+[-/.]\d/;
const CLOCK = /^\d+:\d\d/;

/**
 * Returns the run that is most likely the table, and the last of equally long ones. Lines of one
 * cell are ignored as titles, unless no two of the other lines have equally many cells.
 */
export function longestRun(rows: readonly SampleRow[], header?: SampleRow): Run {
  const groups: SampleRow[][] = [];
  for (const row of rows) {
    if (groups.at(-1)?.[0]?.cells.length !== row.cells.length) groups.push([]);
    groups.at(-1)!.push(row);
  }
  const widths = rows.map(({ cells }) => cells.length).filter((width) => width > 1);
  const widthMin = new Set(widths).size < widths.length ? 2 : 1;
  let best: Run = { rows: [], width: 0, isTimed: false };
  const runs = groups.map((group, at) => runOf(group, groups[at - 1]?.at(-1) ?? header));
  for (const run of runs.filter(({ width }) => width >= widthMin)) {
    const isLonger = run.rows.length >= best.rows.length && !isNoteBelow(run, best);
    if (isLonger || isPreambleOf(best, run)) best = run;
  }
  return best;
}

/** A run without times that lies above one with times is a preamble, even if it is longer. */
export function isPreambleOf(above: Run, below: Run): boolean {
  return isAbove(above, below) && !above.isTimed && below.isTimed;
}

function isNoteBelow(below: Run, above: Run): boolean {
  return above.isTimed && !below.rows.some(({ cells }) => cells.some(isValue));
}

export function isAbove(above: Run, below: Run): boolean {
  return (above.rows.at(-1)?.line ?? 0) < (below.rows[0]?.line ?? 0);
}

/** `above` is the line before the run, which may be its header although its width differs. */
function runOf(rows: readonly SampleRow[], above: SampleRow | undefined): Run {
  const width = rows[0]!.cells.length;
  const data = rows.filter(({ cells }) => cells.some(isValue)).slice(-ROWS_TYPICAL);
  const header = [above, ...rows].findLast((row) => row && row.line < (data[0]?.line ?? 0));
  const isNamed = header?.cells.some(isTimeName) === true && !header.cells.some(isValue);
  const hasTimesAt = (at: number) =>
    [DATE, CLOCK].some((form) => {
      const times = data.filter(({ cells }) => form.test(cells[at]!)).length;
      return times > data.length / 2 && (isNamed || times > 1);
    });
  // Lines of two cells, such as `Exported,2026-12-18`, are settings unless they begin with a time.
  const columns = width === 2 && !isNamed ? 1 : Math.min(width, COLUMNS_TYPICAL);
  return { rows, width, isTimed: Array.from({ length: columns }, (_, at) => at).some(hasTimesAt) };
}

/** Infers the column types from the last lines that have the width of the table. */
export function typicalKinds(all: readonly SampleRow[], width: number): readonly CellKind[] {
  const rows = distinct(all.filter((row) => row.cells.length === width && !isWidths(row)));
  const last = rows.slice(Math.floor(rows.length / 2)).slice(-ROWS_TYPICAL);
  return Array.from({ length: last.length > 0 ? Math.min(width, COLUMNS_TYPICAL) : 0 }, (_, at) => {
    const kinds = last.map(({ cells }) => kindOf(cells[at]!)).filter((kind) => kind !== 'empty');
    const most = (['time', 'number', 'text'] as const).find(
      (kind) => kinds.filter((each) => each === kind).length >= kinds.length / 2,
    );
    return kinds.length === 0 ? 'empty' : (most ?? 'text');
  });
}

/** Leaves out the repetitions of a line without values, such as the header. */
export function distinct(rows: readonly SampleRow[]): readonly SampleRow[] {
  const seen = new Set<string>();
  return rows.filter(({ cells }) => {
    if (cells.some(isValue)) return true;
    const isNew = !seen.has(cells.join('\n'));
    seen.add(cells.join('\n'));
    return isNew;
  });
}

/**
 * Drops the rows from the second table onwards, so that the first table decides the layout. A small
 * table of metadata above the header does not count, because it has no column of timestamps.
 */
export function firstTable(rows: readonly SampleRow[]): readonly SampleRow[] {
  const hasValues = rows.map(({ cells }) => cells.some(isValue));
  const isNames = (at: number) => !hasValues[at] && nameCount(rows[at]!.cells) > 1;
  for (let start = hasValues.indexOf(true); start >= 0;) {
    const next = rows.findIndex(
      ({ line, cells }, at) =>
        at > start && isNames(at) && (cells.some(isTimeName) || line > rows[at - 1]!.line + 1),
    );
    if (next < 0) break;
    const table = rows.slice(0, hasValues.lastIndexOf(true, next) + 1);
    if (isTimeSeries(table, rows[next]!)) return table;
    start = hasValues.indexOf(true, next);
  }
  return rows;
}

/** Drops a later table with another width, which begins with names below an empty line. */
export function untilOtherWidth(rows: readonly SampleRow[]): readonly SampleRow[] {
  const end = rows.findIndex(({ line, cells }, at) => {
    const above = rows[at - 1];
    if (above === undefined || line === above.line + 1 || !above.cells.some(isValue)) return false;
    return cells.length !== above.cells.length && cells.length > 1 && !cells.some(isValue);
  });
  return end < 0 ? rows : rows.slice(0, end);
}

/**
 * Whether the lines have a header with a time column, and at least two rows below it. One row is
 * enough if `next`, the header of the following table, repeats its names.
 */
function isTimeSeries(rows: readonly SampleRow[], next: SampleRow): boolean {
  const data = rows.filter(({ cells }) => cells.some(isValue)).slice(-ROWS_TYPICAL);
  return rows.some(({ line, cells: names }) => {
    const timeAt = names.findIndex(isTimeName);
    if (timeAt < 0 || names.some(isValue)) return false;
    const isData = ({ cells }: SampleRow) =>
      cells.length === names.length &&
      /\d\d/.test(cells[timeAt]!) &&
      cells.some((cell, at) => at !== timeAt && isValue(cell) && kindOf(cell) === 'number');
    const isRepeated = names.filter((name) => name !== '' && next.cells.includes(name)).length > 1;
    const below = data.filter((row) => row.line > line);
    const count = below.filter(isData).length;
    return count >= Math.max(isRepeated ? 1 : 2, below.length / 2);
  });
}
