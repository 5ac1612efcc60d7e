/**
 * Infers column types from the collected column profiles.
 *
 * A column takes the type of most of its cells, so one bad cell is rejected instead of turning the
 * column into strings. Ambiguities become questions for the user: whether 1.234 has a decimal
 * point, or which part of 01/02/2026 is the day.
 */
import type { StoredType } from '../../base/types.ts';
import type { SampleCell } from '../read/rows.ts';
import type { TimeFormat } from '../time/time-mapping.ts';
import type { DateOrder } from '../time/time-text.ts';
import { type ColumnProfile, SHEET_DAYS } from './column-profile.ts';
import type { DecimalMark } from './number-text.ts';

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
  /** The strings that the choice `missing` declares to be missing values. */
  readonly markers?: readonly string[];
}

/**
 * Whether `count` cells are a large enough majority to decide the column's type. `kept` is the
 * number of missing-value markers that the user has declared to be values.
 */
function isMost(count: number, { filled, doubtful }: ColumnProfile, kept = 0): boolean {
  return count > 0 && count >= 2 * (filled - doubtful + kept - count);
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

/** Whether the cells are numbers, many of them with a unit. A stray unit is merely a bad cell. */
export function hasUnits(profile: ColumnProfile, kept = 0): boolean {
  const { amounts, numbers, hasCertainUnit } = profile;
  if (amounts === undefined || !hasCertainUnit) return false;
  const plain = Math.max(numbers['.'], numbers[',']);
  return isMost(amounts.filled + plain, profile, kept) && !isMost(plain, profile, kept);
}

/** Whether most cells are numbers, with either decimal mark. */
export function looksNumeric(profile: ColumnProfile): boolean {
  return isMost(Math.max(profile.numbers['.'], profile.numbers[',']), profile);
}

/** Whether the numbers are codes such as `007`. Codes have neither fractions nor minus signs. */
export function hasCodes(profile: ColumnProfile, mark: DecimalMark): boolean {
  const { codes, padded, integers, numbers, smallest } = profile;
  return codes > 0 || (padded > 0 && integers[mark] === numbers[mark] && smallest >= 0);
}

/** Returns the narrowest type that holds all numbers of a column without losing digits. */
export function numberType(profile: ColumnProfile, mark: DecimalMark): StoredType {
  const { integers, numbers, hasOversized, isPlain, smallest, largest } = profile;
  if (integers[mark] !== numbers[mark]) return 'double';
  if (hasOversized) return 'varchar';
  return isPlain || Math.max(largest, -smallest) < 2 ** 63 ? 'bigint' : 'double';
}

/** Names of columns in which a lone `t` or `f` is an abbreviation rather than a boolean. */
const ABBREVIATED = /unit|einheit|sex|gender|type|kind|code|class|grade|quality/i;

/** Whether the cells are PostgreSQL's `t` and `f`, or R's `T` and `F`. */
export function hasBooleanLetters(name: string, profile: ColumnProfile): boolean {
  const { texts, filled, doubtful } = profile;
  const count = (letter: string) => texts.get(letter)?.count ?? 0;
  const values = filled - doubtful;
  if (count('T') > 0 && count('F') > 0) return count('T') + count('F') === values;
  if (values === 0 || count('t') + count('f') !== values) return false;
  return texts.size === 2 || !ABBREVIATED.test(name);
}

export function guessType(profile: ColumnProfile, mark: DecimalMark, kept = 0): StoredType {
  const { numbers, booleans, times } = profile;
  if (isMost(booleans, profile, kept)) return 'boolean';
  // Months are labels, such as a billing period, unless they are the time of the rows.
  if (isMost(times, profile, kept) && profile.months < times) return 'timestamp';
  if (hasCodes(profile, mark) || !isMost(numbers[mark], profile, kept)) return 'varchar';
  return numberType(profile, mark);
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
