/**
 * Finds the header and the first row among the first lines of a file:
 *
 *   Export of plant 7;;                     a title: it leaves most columns without a name
 *   time;place;temperature                  the header
 *   ;;°C                                    units: words where values belong, and no key
 *   2026-12-18 08:00;München;21,5           the first row
 *
 * There is one rule: a line that can be read as a row is a row. Later lines show which columns hold
 * numbers or timestamps, and so what a row looks like. A line is left out only on positive
 * evidence, and if two lines can be the header, the user is asked.
 */
import { namesTimeOfRow } from '../../base/time/time-names.ts';
import { AmbiguousLines } from './ambiguous-lines.ts';
import {
  type CellKind,
  describesColumns,
  isTimeName,
  isUnits,
  isValue,
  isWidths,
  kindOf,
  nameCount,
  plainNames,
  type SampleRow,
  typedCells,
} from './csv-cells.ts';
import { headerNames } from './csv-names.ts';

export interface FoundHeader {
  readonly header: SampleRow | undefined;
  /** The first row: below the header and any lines of units. */
  readonly first: SampleRow | undefined;
  /** What the first columns hold. */
  readonly kinds: readonly CellKind[];
  /** The index of the first date column. */
  readonly timeAt: number | undefined;
}

/** What the user has stated. */
export interface HeaderHints {
  readonly header: SampleRow | undefined;
  readonly firstLine: number | undefined;
  /** Columns that the file is known to have. */
  readonly names: readonly string[];
}

/** The number of rows and columns sampled to infer the column types. */
const ROWS_TYPICAL = 40;
const COLUMNS_TYPICAL = 64;
const METADATA_LINES_MAX = 10;

/** Names of numeric columns that hold timestamps. */
const NUMBER_NAME = /time(?!out)|date|datum|zeit|stamp|^ts$|^#?\s*y(?!es)/i;

/** `width` is that of most rows. Throws AmbiguousLines. */
export function findHeader(
  rows: readonly SampleRow[],
  width: number,
  hints: HeaderHints,
): FoundHeader {
  const kinds = typicalKinds(rows.filter((row) => row.cells.length === width && !isWidths(row)));
  const header = hints.header ?? headerAmong(rows, kinds, hints);
  const { firstLine } = hints;
  const first = rows.find(
    (row) =>
      row.line > (header?.line ?? 0) &&
      (firstLine === undefined ? !describesColumns(row, kinds) : row.line >= firstLine),
  );
  const namedAt = timeNameAt(header, kinds);
  const timeAt = namedAt < 0 ? kinds.indexOf('time') : namedAt;
  return { header, first, kinds, timeAt: timeAt < 0 ? undefined : timeAt };
}

/** Returns the index of a column of timestamps that the line names as such, or -1. */
function timeNameAt(row: SampleRow | undefined, kinds: readonly CellKind[]): number {
  const [kind, names] = kinds.includes('time')
    ? ['time', isTimeName]
    : ['number', (name: string) => NUMBER_NAME.test(name)];
  const at = (isNamed: (name: string) => boolean) =>
    row?.cells.findIndex((name, column) => kinds[column] === kind && isNamed(name)) ?? -1;
  return at(namesTimeOfRow) < 0 ? at(names) : at(namesTimeOfRow);
}

/** Leaves out the repetitions of a line without values, such as the header. */
function distinct(rows: readonly SampleRow[]): readonly SampleRow[] {
  const seen = new Set<string>();
  return rows.filter(
    ({ cells }) => cells.some(isValue) || seen.size < seen.add(cells.join('\n')).size,
  );
}

/** Infers the column types from the last sample rows. */
function typicalKinds(all: readonly SampleRow[]): readonly CellKind[] {
  const rows = distinct(all);
  const last = rows.slice(Math.floor(rows.length / 2)).slice(-ROWS_TYPICAL);
  const width = Math.min(last[0]?.cells.length ?? 0, COLUMNS_TYPICAL);
  return Array.from({ length: width }, (_, at) => {
    const kinds = last
      .map(({ cells }) => kindOf(cells[at] ?? ''))
      .filter((kind) => kind !== 'empty');
    const most = (['time', 'number', 'text'] as const).find(
      (kind) => kinds.filter((each) => each === kind).length >= kinds.length / 2,
    );
    return kinds.length === 0 ? 'empty' : (most ?? 'text');
  });
}

/** Whether the line has the values of a row, as opposed to merely not contradicting one. */
function isCertainRow(row: SampleRow, kinds: readonly CellKind[]): boolean {
  if (row.cells.length < kinds.length) return false;
  const { times, numbers, words, hasBadTime } = typedCells(row, kinds);
  const filled = row.cells.filter(Boolean).length;
  if (times > 0) return filled > 1 || kinds.length === 1;
  const isHeaderWithNumbers = words.length >= numbers && !isValue(row.cells[0]!);
  return numbers > 0 && !hasBadTime && !isHeaderWithNumbers && filled > kinds.length / 2;
}

/** The number of columns with values that the line names. An index needs no name. */
function namedIn({ cells }: SampleRow, kinds: readonly CellKind[]): number {
  return kinds.filter((kind, at) => kind !== 'empty' && (at === 0 || cells[at])).length;
}

function headerAmong(
  all: readonly SampleRow[],
  kinds: readonly CellKind[],
  { firstLine, names }: HeaderHints,
): SampleRow | undefined {
  const rows = all.filter(({ line }) => line < (firstLine ?? Number.POSITIVE_INFINITY));
  const used = kinds.filter((kind) => kind !== 'empty').length;
  const mayBeHeader = (row: SampleRow) =>
    namedIn(row, kinds) > used / 2 && !isValue(row.cells[0]!) && !isCertainRow(row, kinds);
  const start = rows.findIndex(mayBeHeader);
  // A line such as `Exported,2026-12-18` looks like a row, but may be followed by the header.
  const timed = rows
    .slice(0, start + METADATA_LINES_MAX)
    .findIndex((row) => mayBeHeader(row) && timeNameAt(row, kinds) >= 0);
  const end = rows.findIndex((row, at) => at > Math.max(start, timed) && isCertainRow(row, kinds));
  const top = rows.slice(0, end < 0 ? rows.length : end);
  if (start < 0) return top.toSorted((a, b) => nameCount(a.cells) - nameCount(b.cells)).at(-1);
  // Below the first such line, one without a word in place of a value is a row.
  const candidates = distinct(
    top.filter(
      (row, at) => at === start || (mayBeHeader(row) && typedCells(row, kinds).words.length > 0),
    ),
  );
  const [header, other] = narrowed(candidates, { rows: all, kinds, names });
  if (firstLine !== undefined) return header;
  if (other !== undefined) throw twoHeaders(header!.line, other.line);
  const above = top.find((row) => row.line < header!.line && isCertainRow(row, kinds));
  if (above !== undefined) throw rowAboveHeader(above.line, header!.line, rows[start]!.line);
  return header;
}

/** Applies each kind of evidence in turn, unless no candidate has it. */
function narrowed(
  candidates: readonly SampleRow[],
  table: {
    readonly rows: readonly SampleRow[];
    readonly kinds: readonly CellKind[];
    readonly names: readonly string[];
  },
): readonly SampleRow[] {
  const { rows, kinds, names } = table;
  const known = new Set(names.map((name) => name.toLowerCase()));
  const descriptions = rows.filter((row) => describesColumns(row, kinds));
  const certain = () => rows.filter((row) => isCertainRow(row, kinds));
  const isLevel = (row: SampleRow, first: SampleRow) =>
    headerNames([first, ...descriptions], first).lines.includes(row.line);
  const isLikeRows = (row: SampleRow) =>
    typedCells(row, kinds).numbers > 0 ||
    certain().some(({ cells }) =>
      kinds.some((kind, at) => kind === 'text' && cells[at] !== '' && cells[at] === row.cells[at]),
    );
  const headsOtherTable = (row: SampleRow) => {
    const next = rows[rows.indexOf(row) + 1];
    const isOtherWidth =
      next?.cells.length === row.cells.length && row.cells.length !== kinds.length;
    return isOtherWidth && next.cells.some(isValue) && !isCertainRow(next, kinds);
  };
  const evidence: readonly ((row: SampleRow, left: readonly SampleRow[]) => boolean)[] = [
    ({ cells }) => plainNames(cells).some((name) => known.has(name.toLowerCase())),
    (row, [first]) => row === first || !(descriptions.includes(row) && isUnits(row)),
    (row) => !headsOtherTable(row),
    (row) => timeNameAt(row, kinds) >= 0,
    (row, [first]) => row === first || !isLevel(row, first!),
    (row, [first]) => row === first || !isLikeRows(row),
    (row, left) => left.every((other) => namedIn(other, kinds) <= namedIn(row, kinds)),
    ({ cells }) => !cells[0]!.startsWith('#'),
  ];
  return evidence.reduce((left, holds) => {
    const kept = left.length === 1 ? left : left.filter((row) => holds(row, left));
    return kept.length > 0 ? kept : left;
  }, candidates);
}

function twoHeaders(first: number, second: number): AmbiguousLines {
  const headerLines = [first, first] as const;
  return new AmbiguousLines(`Lines ${first} and ${second} can both be the header.`, [
    { when: `if line ${second} is the header`, hints: { headerLines: [second, second] } },
    { when: 'if it is a row', hints: { headerLines, rowLines: [second] } },
    { when: 'if it describes the columns', hints: { headerLines, rowLines: [second + 1] } },
  ]);
}

/** `first` is the first line that can be the header. */
function rowAboveHeader(row: number, header: number, first: number): AmbiguousLines {
  const reading = (when: string, line: number) => ({
    when,
    hints: { headerLines: [line, line] as const },
  });
  const isHeaded = first < row;
  return new AmbiguousLines(
    `Line ${header} looks like the header, but line ${row} like a row.` +
      (isHeaded ? '' : ' If the file has no header, name its columns with --columns.'),
    [
      reading('to leave out the lines above it', header),
      ...(isHeaded ? [reading(`if line ${first} is the header`, first)] : []),
    ],
  );
}

/**
 * Drops the rows from the second table onwards, so that the first table decides the layout. A small
 * table of metadata above the header does not count, because it has no column of timestamps.
 */
export function firstTable(rows: readonly SampleRow[]): readonly SampleRow[] {
  const hasValues = rows.map(({ cells }) => cells.some(isValue));
  const isNames = (at: number) => !hasValues[at] && nameCount(rows[at]!.cells) > 1;
  for (let start = hasValues.indexOf(true); start >= 0; ) {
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

/** Whether the rows have a header with a time column, and either data or the same names below. */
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
