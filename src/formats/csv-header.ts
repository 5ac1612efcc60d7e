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
import { ColumnProfile } from './column-profile.ts';

export interface SampleRow {
  readonly line: number;
  readonly cells: readonly string[];
}

export interface FoundHeader {
  readonly header: SampleRow | undefined;
  /** The first data row: below the header and any rows of units. */
  readonly first: SampleRow | undefined;
  /** The index of the first date column. */
  readonly timeAt: number | undefined;
}

type Kind = 'empty' | 'number' | 'time' | 'text';

/** The number of rows and columns sampled to infer the column types. */
const ROWS_TYPICAL = 40;
const COLUMNS_TYPICAL = 64;

/** Units, and the aggregation labels that data loggers write, such as `Avg`. */
const UNIT =
  /^(?:[[(].*[\])]|[-–%‰°]|°?[CFK]|deg(?:\.? ?[CFK])?|[kmµuMG]?(?:m|s|g|l|V|A|W|Wh|VA|var|Hz|Pa|bar|J|N|L|B|ohms?)(?:[²³23]|\/\w+[²³23]?|\^[23])?|[cm]m|hPa|ppm|ppb|psi|rpm|mph|kn|min|h|hr|d|TS|RN|Avg|Smp|Min|Max|Tot|Std|Volts?|Amps?|Watts?|Celsius|Percent|yy?\w*|mo|dy|mn|deg[TC]?|ft|mi|nmi|hh?:mm.*|yyyy.*|dd[./-].*|units?|einheit(?:en)?|text|string|double|float|int(?:eger)?|bool(?:ean)?)$/i;
/** A row with such a name is never a row of units, however short its other names are. */
const TIME_NAME = /^(?:time|timestamp|date|datum|zeit|uhrzeit|day|year)/i;

/** Names of numeric columns that hold timestamps. */
const NUMBER_NAME = /time|date|datum|zeit|stamp|^ts$|^#?\s*y/i;

export function findHeader(rows: readonly SampleRow[], width: number): FoundHeader {
  const kinds = typicalKinds(rows.filter(({ cells }) => cells.length === width));
  const position = rows.findIndex(
    (row) => row.cells.length >= Math.min(2, width) && fits(row, kinds, width),
  );
  const above = position < 0 ? rows : rows.slice(0, position);
  const header = namesIn(above, kinds, width);
  const below = rows.slice(header === undefined ? 0 : rows.indexOf(header) + 1);
  const first = below.find((row) =>
    row.cells.some((cell) => /^(?:number|time)$/.test(kindOf(cell))),
  );
  const timeAt = kinds.indexOf('time');
  const namedAt = (header?.cells ?? []).findIndex(
    (name, at) => kinds[at] === 'number' && NUMBER_NAME.test(name),
  );
  const found = timeAt < 0 ? namedAt : timeAt;
  return { header, first, timeAt: found < 0 ? undefined : found };
}

/** Infers the column types from the last sample rows. */
function typicalKinds(rows: readonly SampleRow[]): readonly Kind[] {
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
function fits({ cells }: SampleRow, kinds: readonly Kind[], width: number): boolean {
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

function kindOf(cell: string): Kind {
  if (cell === '') return 'empty';
  const profile = new ColumnProfile();
  profile.add(cell, 1);
  if (profile.filled === 0 || profile.doubtful > 0) return 'empty';
  if (profile.times + profile.clocks > 0) return 'time';
  return profile.text === undefined ? 'number' : 'text';
}

/**
 * Picks the row with the most names. Ties go to the last row, since earlier ones are file metadata.
 */
function namesIn(
  rows: readonly SampleRow[],
  kinds: readonly Kind[],
  width: number,
): SampleRow | undefined {
  const wide = rows.filter(({ cells }) => cells.length === width && namesOf(cells) > width / 2);
  const all = wide.length > 0 ? wide : rows;
  let header: SampleRow | undefined;
  for (const row of all) {
    const isMore = namesOf(row.cells) >= namesOf(header?.cells ?? []);
    if (header === undefined || (isMore && !isUnits(row) && !hasNumbers(row, kinds))) header = row;
  }
  return header;
}

function namesOf(cells: readonly string[]): number {
  return new Set(cells.filter((cell) => cell !== '')).size;
}

/** Whether most numeric columns hold a number, as in a data row with only a bad timestamp. */
function hasNumbers({ cells }: SampleRow, kinds: readonly Kind[]): boolean {
  const positions = [...kinds.keys()].filter((at) => kinds[at] === 'number');
  const found = positions.filter((at) => kindOf(cells[at] ?? '') === 'number');
  return positions.length > 0 && found.length >= positions.length / 2;
}

function isUnits({ cells }: SampleRow): boolean {
  const filled = cells.filter((cell) => cell !== '');
  if (filled.some((cell) => TIME_NAME.test(cell))) return false;
  return filled.filter((cell) => UNIT.test(cell)).length >= filled.length / 2;
}
