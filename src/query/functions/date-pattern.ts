/**
 * A compiled date pattern: a sequence of elements, each of which formats and parses fields of a
 * timestamp. The two pattern languages (date-pattern-mysql.ts, date-pattern-joda.ts) differ only in
 * how they compile to elements.
 *
 * Parsing collects fields, and a missing field defaults to that of 1970-01-01 00:00:00. If a string
 * has several kinds of date, an ISO week date takes precedence over a day of the year, and that
 * over month and day.
 */

import {
  civilFromDays,
  dayOfYear,
  daysFromCivil,
  daysFromIsoWeek,
  isCivilDate,
  isLeapYear,
  isoDayOfWeek,
  isoWeek,
  nanosOf,
  SECONDS_PER_DAY,
  splitNanos,
} from '../../base/time/calendar.ts';
import type { TimeZone } from '../../import/api.ts';
import { pad } from './format-time.ts';

export type DateField =
  | 'year'
  | 'month'
  | 'day'
  | 'hour'
  | 'minute'
  | 'second'
  | 'nanos'
  | 'half'
  | 'hourOfHalf'
  | 'dayOfYear'
  | 'weekYear'
  | 'week'
  | 'dayOfWeek'
  | 'era'
  | 'offsetSeconds';

export type ReadFields = Partial<Record<DateField, number>> & { zone?: TimeZone };
export type PrintFields = Readonly<Record<Exclude<DateField, 'offsetSeconds'>, number>>;

/** The zone of a local time, and how far it is ahead of UTC at that time. */
export interface PrintedZone {
  readonly name: string;
  readonly seconds: number;
}

const IN_UTC: PrintedZone = { name: 'UTC', seconds: 0 };

export interface DateElement {
  print(fields: PrintFields, zone: PrintedZone): string;
  /** A sticky regular expression that matches the element. */
  readonly form: RegExp;
  /** Sets the fields from the matched string. Returns false if its value is out of range. */
  read(text: string, into: ReadFields): boolean;
}

export type DatePattern = readonly DateElement[];

function printFields(nanos: bigint): PrintFields {
  const split = splitNanos(nanos);
  const days = Math.floor(split.seconds / SECONDS_PER_DAY);
  const second = split.seconds - days * SECONDS_PER_DAY;
  const hour = Math.floor(second / 3600);
  const civil = civilFromDays(days);
  const { weekYear, week } = isoWeek(days);
  return {
    year: civil.year,
    month: civil.month,
    day: civil.day,
    hour,
    minute: Math.floor(second / 60) % 60,
    second: second % 60,
    nanos: split.nanos,
    half: hour < 12 ? 0 : 1,
    hourOfHalf: hour % 12,
    dayOfYear: dayOfYear(days),
    weekYear,
    week,
    dayOfWeek: isoDayOfWeek(days),
    era: civil.year > 0 ? 1 : 0,
  };
}

export function printDate(pattern: DatePattern, nanos: bigint, zone = IN_UTC): string {
  const fields = printFields(nanos);
  return pattern.map((element) => element.print(fields, zone)).join('');
}

export function readDate(pattern: DatePattern, text: string): bigint {
  const fields: ReadFields = {};
  let at = 0;
  for (const element of pattern) {
    element.form.lastIndex = at;
    const found = element.form.exec(text)?.[0];
    if (found === undefined || !element.read(found, fields)) throw malformed(text, at);
    at += found.length;
  }
  if (at < text.length) throw malformed(text, at);
  const days = daysOf(fields);
  const seconds = secondsOfDay(fields);
  if (days === undefined || seconds === undefined) throw new Error(`Invalid format: "${text}"`);
  const offset = offsetOf(fields, days * SECONDS_PER_DAY + seconds);
  if (offset === undefined) throw new Error(`Invalid format: "${text}"`);
  const clock = BigInt(seconds - offset) * 1_000_000_000n;
  return nanosOf(days, clock + BigInt(fields.nanos ?? 0));
}

/** The UTC offset of the parsed zone at a local time, in seconds. */
function offsetOf({ zone, offsetSeconds = 0 }: ReadFields, local: number): number | undefined {
  if (zone === undefined) return offsetSeconds;
  const utc = zone.toUtc(local);
  return utc === undefined ? undefined : local - utc;
}

function malformed(text: string, at: number): Error {
  if (at >= text.length) return new Error(`Invalid format: "${text}" is too short`);
  const rest = at === 0 ? '' : ` is malformed at "${text.slice(at)}"`;
  return new Error(`Invalid format: "${text}"${rest}`);
}

function daysOf(fields: ReadFields): number | undefined {
  if (fields.weekYear !== undefined || fields.week !== undefined) {
    const year = fields.weekYear ?? fields.year ?? 1970;
    const days = daysFromIsoWeek(year, fields.week ?? 1, fields.dayOfWeek ?? 1);
    return isoWeek(days).weekYear === year ? days : undefined;
  }
  const year = fields.era === 0 ? 1 - (fields.year ?? 1) : (fields.year ?? 1970);
  if (fields.dayOfYear !== undefined) {
    const last = isLeapYear(year) ? 366 : 365;
    const within = fields.dayOfYear >= 1 && fields.dayOfYear <= last;
    return within ? daysFromCivil(year, 1, 1) + fields.dayOfYear - 1 : undefined;
  }
  const [month, day] = [fields.month ?? 1, fields.day ?? 1];
  return isCivilDate(year, month, day) ? daysFromCivil(year, month, day) : undefined;
}

function secondsOfDay(fields: ReadFields): number | undefined {
  const halved =
    fields.hourOfHalf === undefined ? undefined : fields.hourOfHalf + 12 * (fields.half ?? 0);
  const hour = fields.hour ?? halved ?? 0;
  const [minute, second] = [fields.minute ?? 0, fields.second ?? 0];
  if (hour > 23 || minute > 59 || second > 59) return undefined;
  return hour * 3600 + minute * 60 + second;
}

export function literal(value: string): DateElement {
  const form = new RegExp(value.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&'), 'y');
  return { print: () => value, form, read: () => true };
}

interface NumberOptions {
  readonly field: keyof PrintFields;
  readonly width: number;
  readonly digitsMax: number;
  readonly min?: number;
  readonly max?: number;
  readonly signed?: boolean;
  /** Convert the field's value to the printed number and back, such as hour 0 to 12. */
  readonly shown?: (value: number) => number;
  readonly meant?: (displayed: number) => number;
}

export function numberElement(options: NumberOptions): DateElement {
  const { field, width, digitsMax, min = 0, max = Number.POSITIVE_INFINITY } = options;
  return {
    form: new RegExp(`${options.signed ? '[+-]?' : ''}\\d{1,${digitsMax}}`, 'y'),
    print(fields) {
      const displayed = options.shown ? options.shown(fields[field]) : fields[field];
      return displayed < 0 ? `-${pad(-displayed, width)}` : pad(displayed, width);
    },
    read(digits, into) {
      const displayed = Number(digits);
      into[field] = options.meant ? options.meant(displayed) : displayed;
      return displayed >= min && displayed <= max;
    },
  };
}

/**
 * An element that is a name, chosen by a field's value counted from `first`. Reading ignores case
 * and takes the longest name that fits.
 */
export function nameElement(
  field: keyof PrintFields,
  names: readonly string[],
  first: number,
  printed: readonly string[] = names,
): DateElement {
  const lower = names.map((name) => name.toLowerCase());
  const longestFirst = lower.toSorted((a, b) => b.length - a.length);
  return {
    form: new RegExp(longestFirst.join('|'), 'iy'),
    print: (fields) => printed[(fields[field] - first) % printed.length] ?? '',
    read(name, into) {
      into[field] = (lower.indexOf(name.toLowerCase()) % printed.length) + first;
      return true;
    },
  };
}

/** The digits after the point of a second: `digits` of them are printed, up to nine are read. */
export function fractionElement(digits: number): DateElement {
  return {
    form: /\d{1,9}/y,
    print: (fields) => pad(fields.nanos, 9).slice(0, digits).padEnd(digits, '0'),
    read(found, into) {
      into.nanos = Number(found.padEnd(9, '0'));
      return true;
    },
  };
}

const MONTHS =
  'January February March April May June July August September October November December';
const WEEKDAYS = 'Monday Tuesday Wednesday Thursday Friday Saturday Sunday';

/** The name of a month or weekday. It is formatted in one length, and parsed in both. */
export function calendarName(field: 'month' | 'dayOfWeek', length: 'short' | 'full'): DateElement {
  const full = (field === 'month' ? MONTHS : WEEKDAYS).split(' ');
  const short = full.map((name) => name.slice(0, 3));
  return nameElement(field, [...full, ...short], 1, length === 'short' ? short : full);
}

export const HALF_DAY: DateElement = nameElement('half', ['AM', 'PM'], 0);

/** Hours on a clock of twelve hours: 12, then 1 to 11. */
export function clockHour12(width: number): DateElement {
  return numberElement({
    field: 'hourOfHalf',
    width,
    digitsMax: 2,
    min: 1,
    max: 12,
    shown: (hour) => (hour === 0 ? 12 : hour),
    meant: (hour) => hour % 12,
  });
}
