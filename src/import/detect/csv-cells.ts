/** Classifies single cells and rows, for the modules that work out the structure of a CSV file. */
import { namesTimeOfRow } from '../../base/time/time-names.ts';
import { ColumnProfile } from '../infer/column-profile.ts';

export interface SampleRow {
  readonly line: number;
  readonly cells: readonly string[];
  /** Whether the first cell is in quotes. */
  readonly isQuoted?: boolean;
}

export type CellKind = 'empty' | 'number' | 'time' | 'text';

/** Units, and the aggregation labels that data loggers write, such as `Avg`. */
const UNIT =
  /^(?:[[(].*[\])]|[-–%‰°]|°?[CFK]|deg(?:\.? ?[CFK])?|[kmµuMG]?(?:m|s|g|l|V|A|W|Wh|VA|var|Hz|Pa|bar|J|N|L|B|ohms?)(?:[²³23]|\/\w+[²³23]?|\^[23])?|[cm]m|hPa|ppm|ppb|psi|rpm|mph|kn|min|h|hr|d|TS|RN|Avg|Smp|Min|Max|Tot|Std|Volts?|Amps?|Watts?|Celsius|Percent|y{1,4}|yrs?|utc|gmt|mo|dy|mn|deg[TC]?|ft|mi|nmi|hh?:mm.*|yyyy.*|dd[./-].*|units?|einheit(?:en)?|text|string|double|float|int(?:eger)?|bool(?:ean)?)$/i;
/** A row with such a name is never a row of units, however short its other names are. */
const TIME_NAME = /^(?:time(?!out)|date|datum|zeit|uhrzeit|day|year)/i;
const OTHER_TIME_NAME = /(?:\b|_)(?:time|timestamp|date|ts)(?:\b|_)/i;
/** An empty cell, or the unit of a column that has none. */
const DASHES = /^[-–]*$/;
/** The width and type of a column in an RDB file, such as `14n`. */
const WIDTH = /^\d*[sdn]$/i;
/** A number, a month, or the start of a date or of a time of day. */
const VALUE =
  /^[-+\u2212(]?[.,]?\d[\d\s.,']*(?:e[-+]?\d+)?\)?$|^\d+[-/.:]\w+[-/.:]\d|^\d+:\d\d|^\d{4}[-/m]\d\d$/i;

/** Names of numeric columns that hold timestamps. */
const NUMBER_NAME = /time(?!out)|date|datum|zeit|stamp|^ts$|^#?\s*y(?!es)/i;
/** A line that reports an event, and so is neither a header nor the title of a block. */
const MESSAGE =
  /^\W*(?:err(?:or)?|warn(?:ing)?|info|fault|fehler|invalid|offline|re(?:start|set|boot)(?:ed)?)\b/i;

export function kindOf(cell: string): CellKind {
  if (cell === '') return 'empty';
  const profile = new ColumnProfile();
  profile.add(cell, 1);
  if (profile.filled === 0 || profile.doubtful > 0) return 'empty';
  if (profile.times + profile.clocks > 0) return 'time';
  return profile.text === undefined ? 'number' : 'text';
}

/** Whether the cell cannot be a column name. This is much cheaper than kindOf(). */
export function isValue(cell: string): boolean {
  return VALUE.test(cell);
}

export function isTimeName(cell: string): boolean {
  return TIME_NAME.test(cell) || OTHER_TIME_NAME.test(cell);
}

/** Returns the index of a column of timestamps that the line names as such, or -1. */
export function timeNameAt(cells: readonly string[], kinds: readonly CellKind[]): number {
  const [kind, names] = kinds.includes('time')
    ? ['time', isTimeName]
    : ['number', (name: string) => NUMBER_NAME.test(name)];
  const at = (isNamed: (name: string) => boolean) =>
    cells.findIndex((name, column) => kinds[column] === kind && isNamed(name));
  return at(namesTimeOfRow) < 0 ? at(names) : at(namesTimeOfRow);
}

export function isMessage(cells: readonly string[]): boolean {
  return cells.some((cell) => MESSAGE.test(cell));
}

/** The number of cells up to the last one that is not empty. */
export function lastFilled(cells: readonly (string | null)[]): number {
  return cells.findLastIndex(Boolean) + 1;
}

/** Empties the cells that the user has declared to be missing values. */
export function withoutMarkers(cells: readonly string[], markers: readonly string[] = []) {
  if (markers.length === 0) return cells;
  const lower = markers.map((marker) => marker.toLowerCase());
  return cells.map((cell) => (lower.includes(cell.toLowerCase()) ? '' : cell));
}

/** Whether the line has the vocabulary of units, types or widths. */
export function isUnits(row: SampleRow): boolean {
  const filled = row.cells.filter((cell) => cell !== '');
  if (isTypes(row) || isWidths(row)) return true;
  return !filled.some((cell) => TIME_NAME.test(cell)) && areUnits(filled);
}

function areUnits(cells: readonly string[]): boolean {
  return cells.filter((cell) => UNIT.test(cell)).length >= cells.length / 2;
}

/** Sorts the cells that a line has in the columns of numbers and of timestamps. */
export function typedCells({ cells }: Pick<SampleRow, 'cells'>, kinds: readonly CellKind[]) {
  const found = { times: 0, numbers: 0, words: [] as string[], hasBadTime: false };
  for (const [at, kind] of kinds.entries()) {
    const own = kind === 'time' || kind === 'number' ? kindOf(cells[at] ?? '') : 'empty';
    if (own === 'empty') continue;
    if (own === kind) found[own === 'time' ? 'times' : 'numbers']++;
    else found.words.push(cells[at]!);
    found.hasBadTime ||= kind === 'time' && own !== kind;
  }
  return found;
}

/**
 * Whether there is evidence that a line below the header is no row: it is a comment, or it has
 * words or dashes in place of all values, and nothing that could identify a row.
 */
export function describesColumns(row: SampleRow, kinds: readonly CellKind[]): boolean {
  const { cells } = row;
  if (cells[0]?.startsWith('#') && cells.length < kinds.length) return true;
  if (cells.every((cell) => DASHES.test(cell))) return true;
  const { times, numbers, words } = typedCells(row, kinds);
  if (times + numbers > 0 || words.length === 0) return false;
  const keys = plainNames(cells).filter(
    (cell, at) => !DASHES.test(cell) && (at === 0 ? kinds[0] !== 'time' : kinds[at] === 'text'),
  );
  if (keys.length === 0 || isTypes(row) || isWidths(row)) return true;
  return keys.every((cell) => UNIT.test(cell)) && areUnits(words);
}

const TYPE_NAME =
  /^(?:(?:Nullable|LowCardinality)\()*(?:u?int(?:eger)?|(?:tiny|small|big|large)int|long|float|double(?: precision)?|real|decimal|numeric|number|(?:fixed)?string|(?:var)?char|text|object|bool(?:ean)?|date(?:time)?|timestamp(?:tz| with(?:out)? time zone)?|uuid|enum|ipv|jsonb?|array|map|tuple)(?:v?\d+)?(?:[(<[].*|\)*)$/i;

/** Whether the row names the types of the columns, as ClickHouse and Doris write below the header. */
function isTypes({ cells }: SampleRow): boolean {
  return cells.filter((cell) => TYPE_NAME.test(cell)).length > 0.75 * cells.length;
}

export function isWidths({ cells }: SampleRow): boolean {
  return cells.every((cell) => WIDTH.test(cell)) && cells.some((cell) => cell.length > 1);
}

/** The number of distinct non-empty cells. */
export function nameCount(cells: readonly string[]): number {
  return new Set(cells.filter((cell) => cell !== '')).size;
}

/** Normalises the cells of a header, which may start with a comment marker. */
export function plainNames(cells: readonly string[]): readonly string[] {
  return cells.map((cell, at) =>
    (at === 0 ? cell.replace(/^#\s*(?=.)/, '') : cell).replace(/\s+/g, ' ').normalize('NFC'),
  );
}
