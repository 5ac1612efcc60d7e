/**
 * The patterns of format_datetime and parse_datetime, read into date elements: the letters of
 * Joda-Time and those of java.time where they do not contradict each other.
 *
 * A run of one letter is one element. Its length is the number of digits printed, or chooses
 * between the short and the full name. Literal text stands in single quotes, and two single quotes
 * are one.
 */
import { assert } from '../../base/assert.ts';
import { withPatternCache } from '../../base/text/pattern-cache.ts';
import { timeZone } from '../../import/api.ts';
import {
  calendarName,
  clockHour12,
  type DateElement,
  type DatePattern,
  fractionElement,
  HALF_DAY,
  literal,
  nameElement,
  numberElement,
  type PrintedZone,
} from './date-pattern.ts';
import { formatOffset } from './format-time.ts';
import { offsetSeconds } from './parse-time.ts';

/** Abbreviations of time zones from RFC 822 and daily use, in seconds east of Greenwich. */
const ZONES: Readonly<Record<string, number>> = {
  UTC: 0,
  GMT: 0,
  UT: 0,
  Z: 0,
  EST: -5 * 3600,
  EDT: -4 * 3600,
  CST: -6 * 3600,
  CDT: -5 * 3600,
  MST: -7 * 3600,
  MDT: -6 * 3600,
  PST: -8 * 3600,
  PDT: -7 * 3600,
  CET: 3600,
  CEST: 7200,
  BST: 3600,
  EET: 7200,
  EEST: 10_800,
  MSK: 10_800,
  JST: 9 * 3600,
  KST: 9 * 3600,
};

/** The zones of the IANA database, such as `Europe/Berlin`. */
const zoneNamed = withPatternCache(timeZone);

function zoneElement(printed: (zone: PrintedZone) => string): DateElement {
  return {
    form: /[+-]\d{2}(?::?\d{2})?|[A-Za-z]+(?:\/[A-Za-z0-9_+-]+)*/y,
    print: (_, zone) => printed(zone),
    read(found, into) {
      const seconds = ZONES[found.toUpperCase()] ?? namedOffset(found);
      const zone = seconds === undefined ? zoneNamed(found) : undefined;
      if (seconds !== undefined) into.offsetSeconds = seconds;
      else if (zone !== undefined) into.zone = zone;
      return seconds !== undefined || zone !== undefined;
    },
  };
}

function namedOffset(text: string): number | undefined {
  return /^[+-]/.test(text) ? offsetSeconds(text) : undefined;
}

type ElementOf = (length: number, beforeDigits: boolean) => DateElement;

/**
 * Two digits mean a year from 1950 to 2049. The full year is also accepted, unless a number
 * follows.
 */
function year(field: 'year' | 'weekYear'): ElementOf {
  return (length, beforeDigits) =>
    length === 2
      ? numberElement({
          field,
          width: 2,
          digitsMax: beforeDigits ? 2 : 9,
          shown: (value) => ((value % 100) + 100) % 100,
          meant: (value) => (value > 99 ? value : value + (value < 50 ? 2000 : 1900)),
        })
      : numberElement({
          field,
          width: length,
          digitsMax: beforeDigits ? Math.max(length, 1) : 9,
          signed: true,
        });
}

function plain(
  field: Parameters<typeof numberElement>[0]['field'],
  min: number,
  max: number,
): ElementOf {
  const digits = String(max).length;
  return (length) =>
    numberElement({ field, width: length, digitsMax: Math.max(digits, length), min, max });
}

const month: ElementOf = (length, beforeDigits) =>
  length >= 3
    ? calendarName('month', length === 3 ? 'short' : 'full')
    : plain('month', 1, 12)(length, beforeDigits);

const LETTERS: Readonly<Record<string, ElementOf>> = {
  G: () => nameElement('era', ['BC', 'AD'], 0),
  y: year('year'),
  u: year('year'),
  Y: year('year'),
  x: year('weekYear'),
  M: month,
  L: month,
  d: plain('day', 1, 31),
  D: plain('dayOfYear', 1, 366),
  w: plain('week', 1, 53),
  e: plain('dayOfWeek', 1, 7),
  E: (length) => calendarName('dayOfWeek', length <= 3 ? 'short' : 'full'),
  a: () => HALF_DAY,
  H: plain('hour', 0, 23),
  k: (length) =>
    numberElement({
      field: 'hour',
      width: length,
      digitsMax: 2,
      min: 1,
      max: 24,
      shown: (hour) => (hour === 0 ? 24 : hour),
      meant: (hour) => hour % 24,
    }),
  K: plain('hourOfHalf', 0, 11),
  h: clockHour12,
  m: plain('minute', 0, 59),
  s: plain('second', 0, 59),
  S: fractionElement,
  n: plain('nanos', 0, 999_999_999),
  z: (length) =>
    zoneElement(({ name }) =>
      length >= 4 && name === 'UTC' ? 'Coordinated Universal Time' : name,
    ),
  Z: (length) =>
    zoneElement(({ name, seconds }) =>
      length > 2 ? name : formatOffset(seconds, length === 2 ? ':' : ''),
    ),
  X: (length) =>
    zoneElement(({ seconds }) =>
      seconds === 0 ? 'Z' : formatOffset(seconds, length > 2 ? ':' : ''),
    ),
};

/**
 * Matches the pattern's rest if it begins with digits. A year before it then has exactly as many
 * digits as letters.
 */
const DIGITS_NEXT = /^(?:[yuYxdDwekKhHmsSn]|M{1,2}(?!M)|L{1,2}(?!L))/;

export function jodaPattern(pattern: string): DatePattern {
  const elements: DateElement[] = [];
  for (let at = 0; at < pattern.length;) {
    const run = /^(?:([A-Za-z])\1*|'(?:[^']|'')*'|[^A-Za-z']+)/.exec(pattern.slice(at))?.[0];
    if (run === undefined) throw new Error(`Unterminated quote in pattern: ${pattern}`);
    at += run.length;
    elements.push(elementOf(run, DIGITS_NEXT.test(pattern.slice(at))));
  }
  return elements;
}

function elementOf(run: string, beforeDigits: boolean): DateElement {
  const first = run[0];
  assert(first !== undefined, 'a run has a character');
  if (first === "'") return literal(run === "''" ? "'" : run.slice(1, -1).replaceAll("''", "'"));
  if (!/[A-Za-z]/.test(first)) return literal(run);
  const make = LETTERS[first];
  if (!make) throw new Error(`Illegal pattern component: ${run}`);
  return make(run.length, beforeDigits);
}
