/**
 * Infers column types from the collected column profiles.
 *
 * A column takes the type of most of its cells, so one bad cell is rejected instead of turning the
 * column into strings. Ambiguities become questions for the user: whether 1.234 has a decimal
 * point, or which part of 01/02/2026 is the day.
 */
import type { StoredType } from '../base/types.ts';
import { type ColumnProfile, SHEET_DAYS } from './column-profile.ts';
import type { DecimalMark } from './number-text.ts';
import type { SampleCell } from './rows.ts';
import type { TimeFormat } from './time-mapping.ts';
import type { DateOrder } from './time-text.ts';

/** An ambiguity in the file, with an example and the choices that resolve it. */
export interface Question {
  /**
   * `place` asks for a column's role, `clock` for the time-of-day format, and `repeated` for the
   * occurrence of an ambiguous time when DST ends. `zone` lists no choices, because there are too
   * many. `columns` has none either; its message is self-contained.
   */
  readonly about:
    | 'decimal'
    | 'dates'
    | 'time'
    | 'place'
    | 'columns'
    | 'clock'
    | 'repeated'
    | 'zoneColumn'
    | 'zone';
  readonly column: string;
  readonly place: SampleCell | undefined;
  /** The explanation shown to the user. */
  readonly why: string;
  readonly choices: readonly string[];
}

export interface GuessedType {
  readonly type: StoredType;
  /** The timestamp format, for a timestamp column. */
  readonly format: TimeFormat | 'open';
}

/** Whether `count` cells are a large enough majority to decide the column's type. */
function isMost(count: number, { filled, doubtful }: ColumnProfile): boolean {
  return count > 0 && count >= 2 * (filled - doubtful - count);
}

/** Returns the decimal mark that most columns use, or undefined if it is ambiguous. */
export function guessDecimalMark(
  columns: readonly ColumnProfile[],
  separator: string,
): DecimalMark | undefined {
  const showing = (mark: DecimalMark) =>
    columns.filter((profile) => isMost(profile.numbers[mark], profile) && profile.marks[mark])
      .length;
  const points = showing('.');
  const commas = showing(',');
  if (points !== commas) return points > commas ? '.' : ',';
  if (points > 0) return separator === ';' ? ',' : '.';
  const isOpen = columns.some(
    (profile) => profile.marks.any && isMost(profile.numbers['.'], profile),
  );
  // A comma-separated file is assumed to use decimal points.
  return isOpen && separator !== ',' ? undefined : '.';
}

/** Returns a column's decimal mark, which is the file's unless its values require the other. */
export function decimalMarkOf({ marks }: ColumnProfile, ofFile: DecimalMark): DecimalMark {
  const other = ofFile === '.' ? ',' : '.';
  return marks[other] !== undefined && marks[ofFile] === undefined ? other : ofFile;
}

/**
 * Whether a column's commas could be thousands separators in a file with decimal commas: each is
 * followed by three digits, and all numbers without a comma are below 1000.
 */
export function mayHaveThousands({ marks, largestPlain }: ColumnProfile): boolean {
  if (marks['.'] !== undefined || marks[','] !== undefined) return false;
  const hasComma = marks.any?.text.includes(',') === true;
  return hasComma && largestPlain > 0 && largestPlain < 1000;
}

/**
 * Detects missing-value markers in a numeric column: a repeated word that is the only non-number,
 * or a sentinel like -999 that is far from all other values.
 */
export function missingMarksOf(profile: ColumnProfile): readonly string[] {
  const { missingMarks, smallest, texts } = profile;
  const words = [...texts].filter(([text, count]) => count > 1 && !/\d/.test(text));
  const numbers = [...missingMarks].filter(([mark]) => smallest > mark / 10);
  return [
    ...(texts.size === 1 ? words.map(([text]) => text) : []),
    ...(smallest === Number.POSITIVE_INFINITY ? [] : numbers.map(([, text]) => text)),
  ];
}

/** Whether the cells are numbers with a unit symbol, such as `45%`. */
export function hasUnits(profile: ColumnProfile): boolean {
  return isMost(profile.quantities, profile);
}

export function guessType(
  profile: ColumnProfile,
  mark: DecimalMark,
  order?: DateOrder,
): GuessedType {
  const { numbers, integers, codes, booleans, times } = profile;
  if (isMost(booleans, profile)) return { type: 'boolean', format: 'iso' };
  if (isMost(times, profile)) return { type: 'timestamp', format: textFormat(profile, order) };
  if (codes > 0 || !isMost(numbers[mark], profile)) return { type: 'varchar', format: 'iso' };
  const isWhole = integers[mark] === numbers[mark] && Math.abs(profile.largest) < 2 ** 63;
  return { type: isWhole ? 'bigint' : 'double', format: 'iso' };
}

/** Epoch units and their counts per second. Values must fall in the years 1990 to 2100. */
const UNITS = [
  ['s', 1],
  ['ms', 1e3],
  ['us', 1e6],
  ['ns', 1e9],
] as const;
const YEAR_1990 = 631_152_000;
const YEAR_2100 = 4_102_444_800;
/**
 * Infers a column's timestamp format: undefined if it holds no timestamps, 'open' if the order of
 * day and month is ambiguous. `order` is the order of the file's other dates, and is used if it
 * fits.
 */
export function guessTimeFormat(
  profile: ColumnProfile,
  order?: DateOrder,
): TimeFormat | 'open' | undefined {
  const { times, numbers, smallest, largest, filled, digits, isWhole } = profile;
  if (isMost(times, profile)) return textFormat(profile, order);
  if (!isMost(numbers['.'], profile) || filled === 0) return undefined;
  // 20261218 and 2026121808 are dates if every number in the column is a valid date.
  if (isWhole && digits.forms[0] === 'iso') return 'iso';
  const unit = UNITS.find(
    ([, factor]) => smallest >= YEAR_1990 * factor && largest < YEAR_2100 * factor,
  );
  // One epoch timestamp may look like a date by chance, but several are unlikely to.
  const isSeconds = unit !== undefined && (digits.forms.length === 0 || filled < 3);
  if (isSeconds) return unit[0];
  if (smallest >= SHEET_DAYS.from && largest < SHEET_DAYS.until) return 'excel';
  const [form, ...others] = isWhole ? digits.forms : [];
  if (form === undefined || others.length === 0) return form;
  return order !== undefined && digits.forms.includes(order) ? order : 'open';
}

function textFormat({ orders }: ColumnProfile, order: DateOrder | undefined): TimeFormat | 'open' {
  if (orders.first === undefined) return 'iso';
  const { possible } = orders;
  const [only, ...others] = possible;
  if (only !== undefined && others.length === 0) return only;
  return order !== undefined && possible.includes(order) ? order : 'open';
}

/** Returns the date order of the file, if all columns with an unambiguous order agree. */
export function shownOrder(columns: readonly ColumnProfile[]): DateOrder | undefined {
  const shown = columns.flatMap(({ orders }) =>
    orders.first !== undefined && orders.possible.length === 1 ? orders.possible : [],
  );
  return new Set(shown).size === 1 ? shown[0] : undefined;
}
