/** Classifies single cells and rows, for the modules that work out the structure of a CSV file. */
import { ColumnProfile } from '../infer/column-profile.ts';

export interface SampleRow {
  readonly line: number;
  readonly cells: readonly string[];
}

export type CellKind = 'empty' | 'number' | 'time' | 'text';

/** Units, and the aggregation labels that data loggers write, such as `Avg`. */
const UNIT =
  /^(?:[[(].*[\])]|[-–%‰°]|°?[CFK]|deg(?:\.? ?[CFK])?|[kmµuMG]?(?:m|s|g|l|V|A|W|Wh|VA|var|Hz|Pa|bar|J|N|L|B|ohms?)(?:[²³23]|\/\w+[²³23]?|\^[23])?|[cm]m|hPa|ppm|ppb|psi|rpm|mph|kn|min|h|hr|d|TS|RN|Avg|Smp|Min|Max|Tot|Std|Volts?|Amps?|Watts?|Celsius|Percent|yy?\w*|mo|dy|mn|deg[TC]?|ft|mi|nmi|hh?:mm.*|yyyy.*|dd[./-].*|units?|einheit(?:en)?|text|string|double|float|int(?:eger)?|bool(?:ean)?)$/i;
/** A row with such a name is never a row of units, however short its other names are. */
const TIME_NAME = /^(?:time|timestamp|date|datum|zeit|uhrzeit|day|year)/i;
const OTHER_TIME_NAME = /(?:\b|_)(?:time|timestamp|date|ts)(?:\b|_)/i;
/** The width and type of a column in an RDB file, such as `14n`. */
const WIDTH = /^\d*[sdn]$/i;
/** A number, or the start of a date or of a time of day. */
const VALUE = /^[-+\u2212(]?[.,]?\d[\d\s.,']*(?:e[-+]?\d+)?\)?$|^\d+[-/.:]\w+[-/.:]\d|^\d+:\d\d/i;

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

export function isUnits({ cells }: SampleRow): boolean {
  const filled = cells.filter((cell) => cell !== '');
  if (filled.some((cell) => TIME_NAME.test(cell))) return false;
  return filled.filter((cell) => UNIT.test(cell)).length >= filled.length / 2;
}

const TYPE_NAME =
  /^(?:(?:Nullable|LowCardinality)\()*(?:u?int(?:eger)?|(?:tiny|small|big|large)int|long|float|double(?: precision)?|real|decimal|numeric|number|(?:fixed)?string|(?:var)?char|text|object|bool(?:ean)?|date(?:time)?|timestamp(?:tz| with(?:out)? time zone)?|uuid|enum|ipv|jsonb?|array|map|tuple)(?:v?\d+)?(?:[(<[].*|\)*)$/i;

/** Whether the row names the types of the columns, as ClickHouse and Doris write below the header. */
export function isTypes({ cells }: SampleRow): boolean {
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
