/**
 * Finds the header among the first rows of a file:
 *
 *   Export of plant 7;;                     a title
 *   Logger;CR1000;40213                     data logger metadata
 *   time;place;temperature                  the header
 *   ;;°C                                    units
 *   2026-12-18 08:00;München;21,5           the first data row
 *
 * Later rows show whether each column holds numbers, timestamps or strings. The first row with
 * those types starts the data, and the header is a row of the same width above it.
 */
import {
  type CellKind,
  isTimeName,
  isTypes,
  isUnits,
  isValue,
  isWidths,
  kindOf,
  nameCount,
  type SampleRow,
} from './csv-cells.ts';

export interface FoundHeader {
  readonly header: SampleRow | undefined;
  /** The first data row: below the header and any rows of units. */
  readonly first: SampleRow | undefined;
  /** The index of the first date column. */
  readonly timeAt: number | undefined;
}

/** The number of rows and columns sampled to infer the column types. */
const ROWS_TYPICAL = 40;
const COLUMNS_TYPICAL = 64;

/** Names of numeric columns that hold timestamps. */
const NUMBER_NAME = /time|date|datum|zeit|stamp|^ts$|^#?\s*y/i;

/** `stated` is the header, if the user has specified it. */
export function findHeader(
  all: readonly SampleRow[],
  width: number,
  stated?: SampleRow,
): FoundHeader {
  const rows = all.filter((row) => !isWidths(row));
  const kinds = typicalKinds(rows.filter(({ cells }) => cells.length === width));
  const position = rows.findIndex(
    (row) => row.cells.length >= Math.min(2, width) && fits(row, kinds, width),
  );
  const isAllText = kinds.every((kind) => kind === 'text' || kind === 'empty');
  // Nothing tells names from the strings below them, so they are the first row of full width.
  const end = isAllText ? rows.findIndex(({ cells }) => cells.length === width) + 1 : rows.length;
  const above = rows.slice(0, position < 0 ? end : position);
  const header = stated ?? namesIn(above, kinds, width);
  const below = rows.filter(({ line }) => line > (header?.line ?? 0));
  const first = below.find(
    (row) => isAllText || row.cells.some((cell) => /^(?:number|time)$/.test(kindOf(cell))),
  );
  const timeAt = kinds.indexOf('time');
  const namedAt = (header?.cells ?? []).findIndex(
    (name, at) => kinds[at] === 'number' && NUMBER_NAME.test(name),
  );
  const found = timeAt < 0 ? namedAt : timeAt;
  return { header, first, timeAt: found < 0 ? undefined : found };
}

/** Infers the column types from the last sample rows. */
function typicalKinds(rows: readonly SampleRow[]): readonly CellKind[] {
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

/** Whether most of a row's cells, including all timestamps, match the column types. */
function fits({ cells }: SampleRow, kinds: readonly CellKind[], width: number): boolean {
  if (cells.length < width / 3) return false;
  let same = 0;
  let other = 0;
  for (const [at, kind] of kinds.entries()) {
    const own = kindOf(cells[at] ?? '');
    if (own === 'empty' || kind === 'text' || kind === 'empty') continue;
    if (own === kind) same++;
    else if (kind === 'time') return false;
    else other++;
  }
  return same > 0 && same >= 2 * other;
}

/**
 * Picks the row with the most names. Ties go to the last row, since earlier ones are file metadata.
 */
function namesIn(
  rows: readonly SampleRow[],
  kinds: readonly CellKind[],
  width: number,
): SampleRow | undefined {
  const wide = rows.filter(({ cells }) => cells.length === width && nameCount(cells) > width / 2);
  const all = wide.length > 0 ? wide : rows;
  let header: SampleRow | undefined;
  for (const row of all) {
    const isMore = nameCount(row.cells) >= nameCount(header?.cells ?? []);
    if (
      header === undefined ||
      (isMore && !isUnits(row) && !isTypes(row) && !hasNumbers(row, kinds))
    )
      header = row;
  }
  return header;
}

/** Whether most numeric columns hold a number, as in a data row with only a bad timestamp. */
function hasNumbers({ cells }: SampleRow, kinds: readonly CellKind[]): boolean {
  const positions = [...kinds.keys()].filter((at) => kinds[at] === 'number');
  const found = positions.filter((at) => kindOf(cells[at] ?? '') === 'number');
  return positions.length > 0 && found.length >= positions.length / 2;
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
