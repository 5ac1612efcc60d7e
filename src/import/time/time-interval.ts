/**
 * Recognises intervals, whose start is the timestamp of the row:
 *
 *   08:00-08:15    8:00 to 8:15 PM    20.11.2026 23:45 - 21.11.2026 00:00
 *   2026-11-20T08:00Z/PT15M
 *
 * `04:00-05:00` can also be a time with a UTC offset. One cell cannot settle this, so `Intervals`
 * collects the evidence of a whole column.
 */
import type { SampleCell } from '../read/rows.ts';

/** What follows the hyphen in `04:00-05:00`: the end of an interval, or a UTC offset. */
export type HyphenMeaning = 'interval' | 'offset';

const SEPARATOR = String.raw`\s*(?:[-\u2010-\u2015\u2212~/]{1,2}|to|bis|à)\s*`;
const DIGITS = String.raw`\d{1,2}(?::\d{2}(?::\d{2}(?:[.,]\d+)?)?|[.h]?\d{2})`;
const HALF = String.raw`\s?[ap]\.?m\.?`;
const OFFSET = String.raw`\s?(?:Z|UTC|[-+]\d{2}:\d{2})`;
const DATE = String.raw`\d{1,4}[-./]\d{1,2}[-./]\d{1,4}(?:,?\s+|T)`;
const INTERVAL = new RegExp(
  String.raw`^(|.*?[\sT_])(${DIGITS})(${HALF})?(${OFFSET})??(${SEPARATOR})` +
    String.raw`(?:P[\dTDHMS]+|(${DATE})?(${DIGITS})(${HALF})?(?:\s?Uhr)?(${OFFSET}|\s+\(?[A-Z]{3,5}\)?)?)$`,
  'i',
);
/** An interval that is written without colons, such as `08-09`, `0800-0815` or `8.00-8.15`. */
const BARE_INTERVAL = new RegExp(
  String.raw`^([0-2]?\d(?:[.h]?[0-5]\d)?)h?${SEPARATOR}[0-2]?\d(?:[.h]?[0-5]\d)?\s?(?:h|Uhr)?$`,
);
const HOURS_AND_MINUTES = /^(\d{1,2}):?(\d{2})$/;
const START = /^(\d{1,2})[:.h]?(\d{2})/;
const MAY_BE_INTERVAL = /[\dmZC]\s*(?:[-\u2010-\u2015\u2212~/à]|to|bis)/i;
const CHARS_MAX = 100;
const DAY_MINUTES = 1440;
/** The largest offset west of Greenwich. */
const OFFSET_MINUTES_MAX = 12 * 60;

interface Interval {
  /** The start, with the AM or PM and the zone that it shares with the end. */
  readonly start: string;
  /** Both parts in minutes, if the end could also be a UTC offset. */
  readonly ambiguous?: { readonly from: number; readonly until: number; readonly isIso: boolean };
}

function findInterval(text: string): Interval | undefined {
  if (text.length > CHARS_MAX || !MAY_BE_INTERVAL.test(text)) return undefined;
  const found = INTERVAL.exec(text);
  if (found === null) return undefined;
  const [, date = '', from = '', half, offset, separator = '', endDate, until, endHalf, endZone] =
    found;
  // Four digits may be a year, as in `20 Nov 2026 - 08:15`.
  if (!/[:h]/.test(from) && (date === '' || until?.includes(':'))) return undefined;
  const start = `${date}${from}${half ?? sharedHalf(from, until, endHalf)}${offset ?? endZone ?? ''}`;
  const isHyphen = /^\s*-$/.test(separator);
  const hasOffset = offset !== undefined || /\d/.test(endZone ?? '');
  if (!isHyphen || hasOffset || endDate !== undefined || endHalf !== undefined) return { start };
  const end = minutesOf(HOURS_AND_MINUTES, until);
  if (end === undefined || end > OFFSET_MINUTES_MAX) return { start };
  // Both ends of an interval are written alike, and the spaces around its dash are symmetric.
  const isAlike = from.length <= 5 && from.includes(':') === until?.includes(':');
  const isLikeInterval = isAlike && half === undefined && separator === '-';
  const isLikeOffset = end % 30 === 0;
  if (isLikeInterval !== isLikeOffset) return isLikeInterval ? { start } : undefined;
  const begin = minutesOf(START, from) ?? 0;
  return { start, ambiguous: { from: begin, until: end, isIso: /\dT$/.test(date) } };
}

/** In `11:45-12:00 PM`, only the end says which half of the day it is in. */
function sharedHalf(from: string, until = '', half: string | undefined): string {
  if (half === undefined) return '';
  const isSameHalf = Number.parseInt(from, 10) % 12 <= Number.parseInt(until, 10) % 12;
  return /p/i.test(half) === isSameHalf ? ' PM' : ' AM';
}

function minutesOf(pattern: RegExp, clock = ''): number | undefined {
  const [, hours, minutes] = pattern.exec(clock) ?? [];
  return hours === undefined ? undefined : Number(hours) * 60 + Number(minutes);
}

function lengthOf(from: number, until: number): number {
  return (until - from + DAY_MINUTES) % DAY_MINUTES;
}

/**
 * Returns the start of an interval, and any other text unchanged. If the meaning of the hyphen is
 * unknown, it starts an offset, unless the text looks like an interval of up to an hour.
 */
export function intervalStart(
  text: string,
  hyphen: HyphenMeaning | undefined,
): string | { readonly fault: string } {
  const interval = findInterval(text);
  if (interval === undefined) {
    return hyphen === 'interval' ? (BARE_INTERVAL.exec(text)?.[1] ?? text) : text;
  }
  const { start, ambiguous } = interval;
  if (ambiguous === undefined || hyphen === 'interval') return start;
  const length = lengthOf(ambiguous.from, ambiguous.until);
  if (hyphen === 'offset' || ambiguous.isIso || length === 0 || length > 60) return text;
  return { fault: 'can be an interval or a time with a UTC offset' };
}

export function isBareInterval(text: string): boolean {
  return BARE_INTERVAL.test(text);
}

/** Infers from all cells of a column whether they are intervals or times with UTC offsets. */
export class Intervals {
  /** The first cell that can be either. */
  ambiguous: SampleCell | undefined;
  #hasCertain = false;
  #isIso = true;
  /** Whether an ambiguous cell would end before it starts. */
  #hasBackward = false;
  readonly #pairs = new Set<number>();
  readonly #ends = new Set<number>();
  readonly #lengths = new Set<number>();

  /** Returns the start of an interval, and any other text unchanged. */
  add(text: string, line: number): string {
    const interval = findInterval(text);
    if (interval === undefined) return text;
    if (interval.ambiguous === undefined) {
      this.#hasCertain = true;
      return interval.start;
    }
    const { from, until, isIso } = interval.ambiguous;
    this.ambiguous ??= { line, text };
    this.#isIso &&= isIso;
    this.#hasBackward ||= until <= from;
    this.#pairs.add(from * DAY_MINUTES + until);
    this.#ends.add(until);
    this.#lengths.add(lengthOf(from, until));
    // A zone name after an offset is not a part of the time of day.
    return interval.start.replace(/\s+\(?[A-Z]{3,5}\)?$/, '');
  }

  /** Undefined if the column has neither, and `open` if its cells do not settle it. */
  get meaning(): HyphenMeaning | 'open' | undefined {
    if (this.ambiguous === undefined) return this.#hasCertain ? 'interval' : undefined;
    const pairs = this.#pairs.size;
    // An offset stays the same while the time advances, whereas the end of an interval moves along.
    if (pairs >= this.#ends.size * (this.#hasBackward ? 2 : 3)) {
      return this.#hasCertain ? 'open' : 'offset';
    }
    const [length = 0] = this.#lengths;
    const isRegular = this.#lengths.size === 1 && pairs >= (length <= 60 ? 2 : 3);
    if (this.#hasCertain || isRegular) return 'interval';
    return this.#isIso ? 'offset' : 'open';
  }
}
