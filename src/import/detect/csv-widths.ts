/**
 * Lines up the names of a header with the values of its rows. A header with another number of cells
 * than the rows would put values under the wrong names, so the difference needs an explanation:
 *
 *   "time","flow"                  R's write.table() begins each row with its name,
 *   "1","2026-12-18",1.5           and gives that column no heading
 *
 *   #Fields: date time status      a label precedes the names
 *   2026-12-18 08:00:00 200
 *
 *   time celsius                   blanks separate the columns, and also a date from its time
 *   2026-12-18 08:00:00 21.5
 */
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { namesTimeOfRow } from '../../base/time/time-names.ts';
import { AmbiguousLines, type LineReading } from './ambiguous-lines.ts';
import {
  type CellKind,
  isTimeName,
  lastFilled,
  plainNames,
  type SampleRow,
  timeNameAt,
  typedCells,
} from './csv-cells.ts';

/** The cells that every header of a file lacks at its start, or has there in excess. */
export type HeaderOffset = 'row names' | 'label';

/** `#`, `#Fields:` and the like. */
const LABEL = /^(?:[#%;!/]+(?:fields)?|[#%;!/]*\s*\w+:)$/i;
const DATE = /^\d{1,4}[-/.]\w{1,3}[-/.]\d{1,4},?$/;
const CLOCK = /^\d\d?:\d\d/;
const AFTER_CLOCK = /^(?:[AP]M|UTC|GMT|Z|[-+]\d\d:\d\d|(?:\+[01]|-0)\d{3})$/i;

/** Returns the cells of a header, each at the position of its column. */
export function alignedNames(cells: readonly string[], offset: HeaderOffset | undefined) {
  if (offset === 'row names') return ['', ...cells];
  if (offset === undefined) return cells;
  return cells.slice(
    Math.max(
      0,
      cells.findIndex((cell) => !LABEL.test(cell)),
    ),
  );
}

/** Joins each date with the time of day after it, in a line whose cells were split at blanks. */
export function withWholeTimes<Cell extends string | null>(cells: readonly Cell[]): Cell[] {
  const joined: Cell[] = [];
  let next: RegExp | undefined;
  for (const cell of cells) {
    const isPart = next?.test(cell ?? '') === true;
    joined.push(isPart ? (`${joined.pop()} ${cell}` as Cell) : cell);
    next = isPart ? AFTER_CLOCK : DATE.test(cell ?? '') ? CLOCK : undefined;
  }
  return joined;
}

/** The sampled lines of a table, and what its columns hold. */
export interface Body {
  readonly rows: readonly SampleRow[];
  readonly kinds: readonly CellKind[];
  /** The number of cells in the longest run of lines. */
  readonly width: number;
}

/** Returns the evident reason why a line has more or fewer cells than the rows, if there is one. */
export function offsetOf(header: SampleRow, body: Body): HeaderOffset | undefined {
  const { cells } = header;
  if (cells.length > body.width)
    return alignedNames(cells, 'label').length === body.width ? 'label' : undefined;
  return hasRowNames(header, body) === true ? 'row names' : undefined;
}

/**
 * Whether the rows begin with a name for which the header has no cell. It is 'unclear' if they begin
 * with their numbers and end with an empty cell, because either may be the one without a heading.
 */
function hasRowNames(header: SampleRow, body: Body): boolean | 'unclear' {
  const { cells } = header;
  const { kinds, width } = body;
  if (cells.length !== width - 1) return false;
  const gain = timeFit(['', ...cells], kinds) - timeFit(cells, kinds);
  if (gain !== 0) return gain > 0;
  // R puts all names in quotes, and no two rows have the same name.
  const rows = body.rows.filter((row) => row.line > header.line && row.cells.length === width);
  const names = rows.map((row) => row.cells[0]);
  const isQuoted = header.isQuoted === true && rows.every((row) => row.isQuoted);
  if (!isQuoted || new Set(names).size < rows.length) return false;
  if (rows.some((row) => row.cells.at(-1) !== '')) return true;
  return names.every((name, at) => Number(name) === Number(names[0]) + at) && 'unclear';
}

/** Counts the names of times that are above timestamps, less those that are above other values. */
function timeFit(names: readonly string[], kinds: readonly CellKind[]): number {
  if (!kinds.includes('time')) return 0;
  const fitOf = (kind: CellKind) => (kind === 'time' ? 1 : kind === 'empty' ? 0 : -1);
  return sumOf([...kinds.entries()], ([at, kind]) => {
    const name = names[at] ?? '';
    return fitOf(kind) * (namesTimeOfRow(name) ? 2 : isTimeName(name) ? 1 : 0);
  });
}

/**
 * Whether nearly all rows have a cell for each name, and no value without a name. Short rows do not
 * count against the header if another row shows its full width.
 */
export function hasWidthOf(header: SampleRow, body: Body): boolean {
  const { line, cells: names } = header;
  if (names.length === body.width) return true;
  const below = body.rows.filter((row) => row.line > line && row.cells.length >= lastFilled(names));
  const fitting = below.filter(({ cells }) => lastFilled(cells) <= names.length);
  if (names.length < body.width)
    return fitting.length >= 0.9 * below.length && hasRowNames(header, body) === false;
  const isRow = (row: SampleRow) => typedCells(row, body.kinds).words.length === 0;
  return fitting.some(isRow) || !body.rows.some((row) => row.line > line);
}

/** Whether the header has a name for the time, but above a column without timestamps. */
export function isShifted({ cells }: SampleRow, { kinds }: Body): boolean {
  return kinds.includes('time') && cells.some(isTimeName) && timeNameAt(cells, kinds) < 0;
}

/** The question about a header whose width has no explanation. */
export function unequalWidths(
  header: SampleRow,
  body: Body,
  { firstLine, isBlanks }: { readonly firstLine: number; readonly isBlanks: boolean },
): AmbiguousLines {
  const names = plainNames(header.cells).slice(0, lastFilled(header.cells));
  const headerLines = [header.line, header.line] as const;
  const rowLines = firstLine > header.line + 1 ? ([firstLine] as const) : undefined;
  const reading = (when: string, all: readonly string[]): LineReading => {
    const columns = all.map((name, at) => name.replaceAll(',', ' ') || `column_${at + 1}`);
    return { when, hints: { headerLines, rowLines, columns } };
  };
  const excess = names.length - body.width;
  const unnamed = new Array<string>(Math.max(0, -excess)).fill('');
  const short = { when: 'if the rows lack their last values', hints: { hasShortRows: true } };
  // Between blanks, an empty cell leaves no trace, and a name may consist of several words.
  const mayBeShort = !isBlanks && !isShifted(header, body);
  const readings =
    excess < 0
      ? [
          reading('if the last values have no name', [...names, ...unnamed]),
          reading('if the first values have no name', [...unnamed, ...names]),
        ]
      : mayBeShort
        ? [short]
        : [];
  return new AmbiguousLines(
    `Line ${header.line} has ${names.length} names, but the rows have ${body.width} values.` +
      (readings.length > 0
        ? ''
        : ` Give each value a name with --header-line ${header.line} --columns.`),
    readings,
  );
}
