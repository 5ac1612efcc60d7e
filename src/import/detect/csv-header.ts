/**
 * Finds the header and the first row among the first lines of a file:
 *
 *   Export of plant 7;;                     a title: it leaves most columns without a name
 *   time;place;temperature                  the header
 *   ;;°C                                    units: words where values belong, and no key
 *   2026-12-18 08:00;München;21,5           the first row
 *
 * The search begins at the longest run of rows, and takes the header from the lines just above it.
 * It goes further up if those lines only interrupt the rows, as an error message of a logger does.
 * If a line above the header can be a row, or if two lines can be the header, the user is asked.
 */
import { AmbiguousLines } from './ambiguous-lines.ts';
import {
  type CellKind,
  describesColumns,
  isMessage,
  isUnits,
  isValue,
  lastFilled,
  nameCount,
  plainNames,
  type SampleRow,
  timeNameAt,
  typedCells,
} from './csv-cells.ts';
import { headerNames } from './csv-names.ts';
import { distinct } from './csv-shape.ts';
import { alignedNames, type Body, hasWidthOf, offsetOf } from './csv-widths.ts';

/** What the user has stated. */
export interface HeaderHints {
  readonly firstLine: number | undefined;
  /** Columns that the file is known to have. */
  readonly names: readonly string[];
}

interface Table extends Body, HeaderHints {
  /** The lines that certainly are rows. */
  readonly certain: ReadonlySet<SampleRow>;
}

/** Returns the line of the header, or undefined if rows begin the file. Throws AmbiguousLines. */
export function findHeader(body: Body, hints: HeaderHints): number | undefined {
  const certain = new Set(body.rows.filter((row) => isCertainRow(row, body)));
  const rows = body.rows.map((row) => {
    const offset = certain.has(row) || row.cells.some(isValue) ? undefined : offsetOf(row, body);
    return offset === undefined ? row : { ...row, cells: alignedNames(row.cells, offset) };
  });
  const table = { ...body, ...hints, rows, certain };
  const { firstLine = startOfLongestRun(table) } = hints;
  return headerAbove(firstLine, table)?.line;
}

/** Returns the first row below the header and any lines of units. */
export function firstRow(header: number, { rows, kinds }: Body): SampleRow | undefined {
  return rows.find((row) => row.line > header && !describesColumns(row, kinds));
}

/** Whether the line has the values of a row, as opposed to merely not contradicting one. */
function isCertainRow(row: SampleRow, { kinds, width }: Body): boolean {
  if (row.cells.length < width || lastFilled(row.cells) > width) return false;
  const { times, numbers, words, hasBadTime } = typedCells(row, kinds);
  const filled = row.cells.filter(Boolean).length;
  if (times > 0) return filled >= Math.min(2, usedColumns(kinds));
  const isHeaderWithNumbers = words.length >= numbers && !isValue(row.cells[0]!);
  return numbers > 0 && !hasBadTime && !isHeaderWithNumbers && filled > kinds.length / 2;
}

function usedColumns(kinds: readonly CellKind[]): number {
  return kinds.filter((kind) => kind !== 'empty').length;
}

/** Returns a line number, which is infinite if no line certainly is a row. */
function startOfLongestRun({ rows, certain, kinds, width }: Table): number {
  let longest = { line: Number.POSITIVE_INFINITY, length: 0 };
  let length = 0;
  for (const [at, row] of rows.entries()) {
    const hasTime = row.cells.length === width && typedCells(row, kinds).times > 0;
    length = certain.has(row) || hasTime ? length + 1 : 0;
    if (length > 0 && length >= longest.length)
      longest = { line: rows[at + 1 - length]!.line, length };
  }
  return longest.line;
}

/** Examines the groups of lines that are no certain rows, from a line upwards. */
function headerAbove(line: number, table: Table): SampleRow | undefined {
  const { certain, kinds } = table;
  const above = table.rows.filter((row) => row.line < line);
  const groups: SampleRow[][] = [[]];
  for (const row of above) {
    if (!certain.has(row)) groups.at(-1)!.push(row);
    else if (groups.at(-1)!.length > 0) groups.push([]);
  }
  const candidates = groups
    .map((lines, at) => candidatesAmong(lines, table, at === 0))
    .filter(({ length }) => length > 0);
  const isRepeated = (row: SampleRow) =>
    above.some((other) => other.line < row.line && sharesNames(other, row));
  const named = candidates.findLast(([row]) => isNamed(row!, table) && !isRepeated(row!));
  const [header, other] = named ?? candidates[0] ?? [];
  if (header === undefined) {
    const top = certain.has(above[0]!) ? [] : groups[0]!;
    return top.toSorted((a, b) => nameCount(a.cells) - nameCount(b.cells)).at(-1);
  }
  if (table.firstLine !== undefined) return header;
  if (other !== undefined) throw twoHeaders(header.line, other.line);
  // Above a header that names the time, a line with words among its numbers is metadata.
  const row = above.find(
    (each) =>
      each.line < header.line &&
      certain.has(each) &&
      (named === undefined || typedCells(each, kinds).words.length === 0),
  );
  if (row !== undefined) throw rowAboveHeader(row.line, header.line, candidates[0]![0]!.line);
  const lower = named === undefined ? candidates[1]?.[0] : undefined;
  if (lower !== undefined && followsMetadata(lower, header, table))
    throw rowAboveHeader(header.line + 1, lower.line, header.line);
  return header;
}

/** Whether the line names the time column, or a column that the user has named. */
function isNamed(row: SampleRow, { kinds, names }: Table): boolean {
  return hasKnownName(row, names) || timeNameAt(row.cells, kinds) >= 0;
}

function hasKnownName({ cells }: SampleRow, names: readonly string[]): boolean {
  const known = names.map((name) => name.toLowerCase());
  return plainNames(cells).some((name) => known.includes(name.toLowerCase()));
}

/** Whether two lines are headers of the same table, whose columns may have changed. */
export function sharesNames(one: SampleRow, other: SampleRow): boolean {
  const own = new Set(one.cells.filter((cell) => !isValue(cell)).map((cell) => cell.toLowerCase()));
  const shared = other.cells.filter((cell) => own.has(cell.toLowerCase()));
  return nameCount(shared) >= Math.min(2, Math.max(1, nameCount(other.cells)));
}

/** Whether a line of names follows a table of only one row, such as the position of a station. */
function followsMetadata(line: SampleRow, header: SampleRow, { certain, kinds }: Table): boolean {
  const typed = kinds.filter((kind) => kind === 'time' || kind === 'number').length;
  const isNames = typed > 1 && nameCount(typedCells(line, kinds).words) === typed;
  const between = [...certain].filter((row) => header.line < row.line && row.line < line.line);
  return isNames && between.length === 1 && !isMessage(line.cells) && !sharesNames(header, line);
}

/** The number of columns with values that the line names. pandas leaves the first unnamed. */
function namedIn({ cells }: SampleRow, kinds: readonly CellKind[]): number {
  return kinds.filter((kind, at) => kind !== 'empty' && (at === 0 || cells[at])).length;
}

/** Returns the likeliest headers among adjacent lines. `isTop` means that no rows precede them. */
function candidatesAmong(
  lines: readonly SampleRow[],
  table: Table,
  isTop: boolean,
): readonly SampleRow[] {
  const { kinds } = table;
  const used = usedColumns(kinds);
  const all = lines.filter((row) => namedIn(row, kinds) > used / 2 && !isValue(row.cells[0]!));
  // A line of another width is prose, unless no line of the right width follows it.
  const fitting = all.findLastIndex((row) => hasWidthOf(row, table));
  const near = all.filter((row, at) => at >= fitting || hasWidthOf(row, table));
  // Except at the very top, a line needs a word in a column of numbers or times, or it is a row.
  const worded = near.filter(
    (row, at) => (isTop && at === 0) || typedCells(row, kinds).words.length > 0,
  );
  return narrowed(distinct(worded), table);
}

/** Applies each kind of evidence in turn, unless no candidate has it. */
function narrowed(candidates: readonly SampleRow[], table: Table): readonly SampleRow[] {
  const { rows, kinds, names, certain } = table;
  if (candidates.length < 2) return candidates;
  const descriptions = rows.filter((row) => describesColumns(row, kinds));
  const continuesHeader = (row: SampleRow, first: SampleRow) =>
    headerNames([first, ...descriptions], first).lines.includes(row.line);
  const isLikeRows = (row: SampleRow) =>
    typedCells(row, kinds).numbers > 0 ||
    [...certain].some(({ cells }) =>
      kinds.some((kind, at) => kind === 'text' && cells[at] !== '' && cells[at] === row.cells[at]),
    );
  const isSetting = ({ cells }: SampleRow) => lastFilled(cells) === 2 && isValue(cells[1]!);
  const followsGap = (row: SampleRow) => !rows.some(({ line }) => line === row.line - 1);
  // In a time series, a line with a word in place of the time is certainly no row.
  const beginsTable = (row: SampleRow) =>
    followsGap(row) && kinds[0] === 'time' && hasWidthOf(row, table) && !isMessage(row.cells);
  // The most reliable evidence comes first.
  const evidence: readonly ((row: SampleRow, left: readonly SampleRow[]) => boolean)[] = [
    // It has a column that the user has named.
    (row) => hasKnownName(row, names),
    // It is no setting, such as `Date,2026-12-18`, above another candidate.
    (row, left) => !isSetting(row) || row === left.findLast(({ cells }) => cells[0] !== ''),
    // It is no line of units below another candidate.
    (row, [first]) => row === first || !(descriptions.includes(row) && isUnits(row)),
    // No later candidate begins the table after an empty line.
    (row, left) => !left.some((other) => other.line > row.line && beginsTable(other)),
    // It names the time column.
    (row) => timeNameAt(row.cells, kinds) >= 0,
    // It is neither the second line of a header of several lines, nor like the rows.
    (row, [first]) => row === first || !continuesHeader(row, first!),
    (row, [first]) => row === first || !isLikeRows(row),
    // No line of its width names more columns.
    (row, left) =>
      left.every(
        (other) =>
          other.cells.length !== row.cells.length || namedIn(other, kinds) <= namedIn(row, kinds),
      ),
    // It is no comment.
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
