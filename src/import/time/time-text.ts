/**
 * Parses timestamps in common formats into decimal epoch nanoseconds, negative before 1970.
 *
 *   2026-12-18T08:00:00.5Z   2026-12-18 08:00   20261218T080000   2026/12/18 08:00:00 +0100
 *   18.12.2026 08:00         12/18/2026 8:00 AM       Fri, 18 Dec 2026 08:00:00 GMT
 *   Fri Dec 18 08:00:00 UTC 2026      18-DEC-26 08.00.00.5 AM
 *   2026-12   2026M12   12/2026   Dec 2026           a month, which stands for its first day
 *
 * For numeric dates with slashes or dashes, the order of day and month is a parameter; with dots,
 * the day comes first. Times without a zone are interpreted in the given zone.
 */
import { assert } from '../../base/assert.ts';
import { type TimeZone, UTC } from '../../base/time/time-zone.ts';
import { type HyphenMeaning, intervalStart } from './time-interval.ts';

/** The component order of dates that do not start with a four-digit year. */
export type DateOrder = 'dmy' | 'mdy' | 'ymd';

export interface TimeStyle {
  /** Undefined if the order is unknown, in which case ambiguous dates are rejected. */
  readonly order?: DateOrder | undefined;
  readonly zone: TimeZone;
}

/** The timestamp, or an error phrase that follows the quoted text in a message. */
export type ReadTime = { readonly nanos: string } | { readonly fault: string };

interface DateParts {
  readonly year: number;
  readonly month: number;
  readonly day: number;
}

const CLOCK =
  /^(?:[T_\s]|,\s?|:)?\s*(\d{1,2})([:.]?)(\d{2})(?:\2(\d{2})(?:[.,](\d{1,9})\d*)?)?\s*(?:([AaPp])(?:\.?[Mm]\.?)?(?![A-Za-z]))?\s*(.*)$/;
/** A time of day with only an hour, such as `13` in 2026110113, or `1 PM`. */
const HOUR = /^(?:[T_\s]\s*)?(\d{1,2})\s*(?:([AaPp])\.?[Mm]\.?)?(?:\s*(Z|UTC|[+-]\d{2}:\d{2}))?$/;
/** `14h30`, `14h`, `14h30m05s` and `14 h 30`. */
const HOUR_WITH_UNIT =
  /(\d{1,2}) ?[hH](?: ?(\d{2})(?: ?m(?:in)?)?(?: ?(\d{2}) ?s?)?)?(?![A-Za-z\d])/;
/** Six digits of a time of day, followed directly by fractional seconds. */
const LONG_CLOCK = /^(\d{6})(\d{3}|\d{6}|\d{9})$/;
const YEAR_FIRST = /^(\d{4})([-/.])(\d{1,2})\2(\d{1,2})(?!\d)/;
/** A digits-only date, optionally followed by the digits of a time of day. */
const COMPACT = /^(\d{4})()(\d{2})(\d{2})(?=\D|$|(?:\d{2}){1,3}(?:\D|$)|\d{9}(?:\d{3}){0,2}$)/;
const NUMBERS = /^(\d{1,2})([-/.])(\d{1,2})\2(\d{4}|\d{2})(?!\d)/;
const DAY_FIRST_NAME =
  /^(?:\p{L}+\.?,?\s+)?(\d{1,2})\.?[-/\s]+(\p{L}{3,})\.?[-/,\s]+(\d{4}|\d{2})(?!\d)/u;
const MONTH_FIRST_NAME =
  /^(?:\p{L}+\.?,?\s+)?(\p{L}{3,})\.?\s+(\d{1,2})(?:st|nd|rd|th)?,?\s+(\d{4})(?!\d)/u;
/** Months. The range of their years keeps part numbers such as `4711-02` from being dates. */
const YEAR_AND_MONTH = /^(1[7-9]\d\d|2[01]\d\d)[-/M ](\d\d|\p{L}{3,})$/u;
const MONTH_AND_YEAR = /^(\d\d(?=[-/])|\p{L}{3,})(?:[-/]|\.? )(1[7-9]\d\d|2[01]\d\d)$/u;
/** The format of the `date` command and of C, with the year last. */
const YEAR_LAST =
  /^\p{L}+\.?,?\s+(\p{L}{3,}\.?\s+\d{1,2})\s+(\d{1,2}:\d{2}:\d{2})\s+(?:(\S+)\s+)?(\d{4})$/u;
/** An offset may be followed by the name of its zone. */
const ZONE =
  /^\(?(?:(Z|UTC|GMT)|(?:UTC|GMT)?([+-])(\d{1,2}):?(\d{2})?)\)?(?:\s*\(.*\)|\[[^\]]+\]|\s+[A-Z]{3,5})?$/i;

/** The first three letters of the month names in English, and in German where they differ. */
const MONTHS: ReadonlyMap<string, number> = new Map([
  ...'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ').map(numbered),
  ...(['mär', 'mrz', 'mai', 'okt', 'dez'] as const).map(
    (name, at) => [name, [3, 3, 5, 10, 12][at]!] as const,
  ),
]);

/** A month without a day needs its exact name, because `Market 2024` is no date. */
const MONTH_NAME =
  /^(?:jan(?:uary?)?|feb(?:ruary?)?|mar(?:ch)?|märz?|mrz|apr(?:il)?|ma[iy]|jun[ei]?|jul[iy]?|aug(?:ust)?|sep(?:t|tember)?|o[ck]t(?:ober)?|nov(?:ember)?|de[cz](?:ember)?)$/i;

function numbered(name: string, at: number): readonly [string, number] {
  return [name, at + 1];
}

/** A wall-clock time: seconds since 1970, or since midnight if there is no date. */
export interface WallClockTime {
  readonly seconds: number;
  /** The fractional-second digits. */
  readonly fraction: string;
  /** The UTC offset in seconds, if the text specifies one. */
  readonly offset?: number | undefined;
  /** Whether it is a date without a time of day. */
  readonly isDay?: boolean;
  /** Whether that date is the first day of a month that was written without a day. */
  readonly isMonth?: boolean;
  /** The time zone, if the row states one in another column. */
  readonly zone?: TimeZone;
}
export type ParsedWallClock = WallClockTime | { readonly fault: string };
/** A wall-clock time, or epoch nanoseconds if the text does not depend on a time zone. */
export type RowTime = ParsedWallClock | { readonly nanos: string };

export function readTime(text: string, { order, zone }: TimeStyle): ReadTime {
  return inZone(readWallClockTime(text, order), zone);
}

/** Caches the last parsed date, because consecutive rows usually share it. */
const lastDay = { text: '', midnight: 0 };

/**
 * Fast path for the most common format: 2026-12-18 08:00:00, optionally with a T, a fraction or a
 * Z. Returns undefined for any other text.
 */
export function readPlainTime(text: string): WallClockTime | undefined {
  const { length } = text;
  if (length < 19 || text.charCodeAt(4) !== DASH || text.charCodeAt(13) !== COLON) return undefined;
  const middle = text.charCodeAt(10);
  if ((middle !== SPACE && middle !== LETTER_T) || text.charCodeAt(16) !== COLON) return undefined;
  const isUtc = text.charCodeAt(length - 1) === LETTER_Z;
  const until = isUtc ? length - 1 : length;
  const fraction = until > 20 ? text.slice(20, until) : '';
  if (until !== 19 && (text.charCodeAt(19) !== POINT || !FRACTION.test(fraction))) return undefined;
  const hour = pairAt(text, 11);
  const minute = pairAt(text, 14);
  const second = pairAt(text, 17);
  if (!(hour < 24 && minute < 60 && second < 60)) return undefined;
  const date = text.slice(0, 10);
  if (date !== lastDay.text) {
    const midnight = PLAIN_DATE.test(date) ? Date.parse(`${date}T00:00:00Z`) / 1000 : Number.NaN;
    // Date.parse() rolls 30 February over into March instead of rejecting it.
    const isReal =
      Number.isFinite(midnight) && new Date(midnight * 1000).toISOString().startsWith(date);
    if (!isReal) return undefined;
    lastDay.text = date;
    lastDay.midnight = midnight;
  }
  const seconds = lastDay.midnight + hour * 3600 + minute * 60 + second;
  return isUtc ? { seconds, fraction, offset: 0 } : { seconds, fraction };
}

const DASH = 0x2d;
const COLON = 0x3a;
const SPACE = 0x20;
const POINT = 0x2e;
const LETTER_T = 0x54;
const LETTER_Z = 0x5a;
const ZERO = 0x30;
const FRACTION = /^\d{1,9}$/;
const DATE_CHARS = 10;
const PLAIN_DATE = /^\d{4}-\d{2}-\d{2}$/;

/** Parses two digits. Returns NaN if either character is not a digit. */
function pairAt(text: string, at: number): number {
  const tens = text.charCodeAt(at) - ZERO;
  const ones = text.charCodeAt(at + 1) - ZERO;
  return tens >= 0 && tens <= 9 && ones >= 0 && ones <= 9 ? 10 * tens + ones : Number.NaN;
}

/** Parses a date and an optional time of day, without applying a time zone. */
export function readWallClockTime(
  written: string,
  order: DateOrder | undefined,
  hyphen?: HyphenMeaning,
): ParsedWallClock {
  const plain = readPlainTime(written);
  if (plain !== undefined) return plain;
  const text = written.length > DATE_CHARS ? intervalStart(written, hyphen) : written;
  if (typeof text !== 'string') return text;
  const date = readDate(text, order);
  if (typeof date === 'string') {
    const [, day, time, suffix = '', last] = YEAR_LAST.exec(text) ?? [];
    if (day) return readWallClockTime(`${day}, ${last} ${time} ${suffix}`, order);
    return readMonth(text) ?? { fault: date };
  }
  const { year, month, day, length } = date;
  if (!isDay(date)) return { fault: 'is no day of the calendar' };
  // Date.UTC() would take the year 0001 for 1901.
  const midnight = new Date(0).setUTCFullYear(year, month - 1, day) / 1000;
  const rest = text.slice(length);
  if (rest.trim() === '') return { seconds: midnight, fraction: '', isDay: true };
  const clock = readClock(rest);
  return 'fault' in clock ? clock : { ...clock, seconds: midnight + clock.seconds };
}

function readMonth(text: string): WallClockTime | undefined {
  const [, year, written = ''] =
    YEAR_AND_MONTH.exec(text) ?? swapped(MONTH_AND_YEAR.exec(text)) ?? [];
  const month = MONTH_NAME.test(written)
    ? MONTHS.get(written.slice(0, 3).toLowerCase())!
    : Number(written);
  if (!(month >= 1 && month <= 12)) return undefined;
  const seconds = Date.UTC(Number(year), month - 1) / 1000;
  return { seconds, fraction: '', isDay: true, isMonth: true };
}

/** Normalises `14h30`, a bare hour or a long run of digits to a form that CLOCK matches. */
function plainClock(text: string): string {
  if (HOUR.test(text)) return text.replace(HOUR, ' $1:00$2 $3');
  if (!HOUR_WITH_UNIT.test(text)) return text.replace(LONG_CLOCK, '$1.$2');
  return text.replace(HOUR_WITH_UNIT, (_, hour, minute = '00', second = '00') =>
    [hour, minute, second].join(':'),
  );
}

/** Parses a time of day as seconds since midnight. */
export function readClock(text: string): ParsedWallClock {
  const clock = CLOCK.exec(plainClock(text));
  if (clock === null) return { fault: 'is not a time' };
  const [, hours = '', , minutes = '', seconds = '0', fraction = '', half, suffix = ''] = clock;
  const hour = hourOf(Number(hours), half);
  if (hour === undefined || Number(minutes) > 59 || Number(seconds) > 60) {
    return { fault: 'is no time of a day' };
  }
  const ofDay = hour * 3600 + Number(minutes) * 60 + Number(seconds);
  // Hour 24 is valid only as exactly 24:00.
  if (hour === 24 && ofDay > 24 * 3600) return { fault: 'is no time of a day' };
  if (suffix === '') return { seconds: ofDay, fraction };
  const offset = offsetOf(suffix);
  if (offset === undefined) {
    return { fault: `has the zone '${suffix}'; known are Z, UTC, GMT and offsets like +01:00` };
  }
  return { seconds: ofDay, fraction, offset };
}

/** Parses an API timestamp such as 2026-12-18 08:00:00.000000000 to epoch nanoseconds. */
export function readNanos(text: string): string {
  const read = readTime(text, { zone: UTC });
  assert('nanos' in read, `${text} is a time of the API`);
  return read.nanos;
}

interface FoundDate extends DateParts {
  readonly length: number;
}

function readDate(text: string, order: DateOrder | undefined): FoundDate | string {
  const digits = order === undefined ? undefined : digitsDate(text, order);
  if (digits !== undefined) return digits;
  const found = YEAR_FIRST.exec(text) ?? COMPACT.exec(text);
  if (found !== null) {
    const [{ length }, year, , month, day] = found;
    return { year: Number(year), month: Number(month), day: Number(day), length };
  }
  const numbers = NUMBERS.exec(text);
  if (numbers !== null) return orderedDate(numbers, order);
  const dayFirst = DAY_FIRST_NAME.exec(text);
  const [match, day, name, year] =
    dayFirst ?? swapped(MONTH_FIRST_NAME.exec(text)) ?? ([] as const);
  const month = MONTHS.get(name?.slice(0, 3).toLowerCase() ?? '');
  if (match === undefined || month === undefined) return 'is not a time';
  return { year: fullYear(year!), month, day: Number(day), length: match.length };
}

/** Parses a digits-only date such as 261218 or 18122026, which a time of day may follow. */
function digitsDate(text: string, order: DateOrder): FoundDate | undefined {
  if (!/^\d+$/.test(text)) return undefined;
  const isLong = text.length === 8;
  if (!isLong && ![6, 10, 12].includes(text.length)) return undefined;
  const date = text.slice(0, isLong ? 8 : 6);
  const found = orderedDate([date, date.slice(0, 2), '', date.slice(2, 4), date.slice(4)], order);
  const isPossible = typeof found !== 'string' && isDay(found) && found.year >= 1900;
  return isPossible && found.year < 2100 && !(isLong && order === 'ymd') ? found : undefined;
}

function swapped(found: RegExpExecArray | null) {
  return found === null ? undefined : ([found[0], found[2], found[1], found[3]] as const);
}

function orderedDate(
  [{ length } = '', first = '', separator, second = '', third = '']: readonly string[],
  order: DateOrder | undefined,
): FoundDate | string {
  // A date such as 02/02 is the same in either order.
  const isSame = first === second && (separator === '/' || third.length === 4);
  const isDayFirst = (separator === '.' && order !== 'ymd') || (order === undefined && isSame);
  const actual = isDayFirst ? 'dmy' : order;
  switch (actual) {
    case 'dmy':
      return { year: fullYear(third), month: Number(second), day: Number(first), length };
    case 'mdy':
      return { year: fullYear(third), month: Number(first), day: Number(second), length };
    case 'ymd':
      return { year: fullYear(first), month: Number(second), day: Number(third), length };
    default:
      return 'can have its day or its month first';
  }
}

/** Maps two-digit years to the range 1970 to 2069. */
function fullYear(text: string): number {
  const year = Number(text);
  if (text.length > 2) return year;
  return year < 70 ? 2000 + year : 1900 + year;
}

function isDay({ year, month, day }: DateParts): boolean {
  if (month < 1 || month > 12 || day < 1) return false;
  return day <= new Date(Date.UTC(year, month, 0)).getUTCDate();
}

function hourOf(hour: number, half: string | undefined): number | undefined {
  if (half === undefined) return hour <= 24 ? hour : undefined;
  if (hour < 1 || hour > 12) return undefined;
  return (hour % 12) + (half.toLowerCase() === 'p' ? 12 : 0);
}

/** Parses a time zone suffix to its UTC offset in seconds. */
function offsetOf(text: string): number | undefined {
  const found = ZONE.exec(text);
  if (found === null) return undefined;
  const [, , sign, hours = '0', minutes = '0'] = found;
  return (sign === '-' ? -1 : 1) * (Number(hours) * 3600 + Number(minutes) * 60);
}

/**
 * Converts a wall-clock time in a zone to UTC. `isSecond` picks the later instant if it is
 * ambiguous.
 */
export function inZone(wallClock: ParsedWallClock, zone: TimeZone, isSecond = false): ReadTime {
  if ('fault' in wallClock) return wallClock;
  const { seconds: local, fraction, offset } = wallClock;
  if (!(Math.abs(local) < 2 * SECONDS_MAX)) return OUT_OF_RANGE;
  const seconds = offset === undefined ? zone.toUtc(local, isSecond) : local - offset;
  if (seconds === undefined) {
    return { fault: `does not exist in ${zone.name}, where clocks were put forward` };
  }
  return nanosOf(seconds, fraction);
}

/** Within this distance from 1970, every fraction of a second fits 64-bit nanoseconds. */
const SECONDS_MAX = 9_223_372_036;
const OUT_OF_RANGE = { fault: 'is outside the range of timestamps, 1677-09-21 to 2262-04-11' };

function nanosOf(seconds: number, fraction: string): ReadTime {
  const digits = fraction.padEnd(9, '0');
  if (seconds > 0 && seconds < SECONDS_MAX) return { nanos: `${seconds}${digits}` };
  return checkedNanos(BigInt(seconds) * 1_000_000_000n + BigInt(digits));
}

export function checkedNanos(nanos: bigint): ReadTime {
  return BigInt.asIntN(64, nanos) === nanos ? { nanos: String(nanos) } : OUT_OF_RANGE;
}
