/**
 * Parses a separate time-of-day column in its common formats:
 *
 *   text      14:30  2:30 PM  14h30  12:30a      hours     14  14.5
 *   hhmm      1430  0054  54                     ending    1 to 24: hour-ending
 *   hhmmss    143000                             minutes, seconds    since midnight
 *   dotted    14.30                              days      0.604167, as in spreadsheets
 *   counted   1 to 25: consecutive hours of the day, including across a DST change
 *   half-hours, quarter-hours   1 to 50, 1 to 100: the same, as in electricity markets
 *   interval  08:00-08:15  08-09: its start      offset    08:00-05:00: with a UTC offset
 *
 * Most numeric columns are not times, so the column name must suggest a time and every value must
 * fit the format. If several formats fit, the user is asked.
 */
import type { ColumnProfile } from '../infer/column-profile.ts';
import { type DecimalMark, readNumber } from '../infer/number-text.ts';
import { type HyphenMeaning, intervalStart, isBareInterval } from './time-interval.ts';
import type { ClockFormat } from './time-mapping.ts';
import { type ParsedWallClock, readClock } from './time-text.ts';

const DAY_SECONDS = 86_400;
/** Plurals such as `hours` do not match, because they usually denote durations. */
const NAME =
  /(?<![a-z])(?:time|hour|hr|hh(?:mm)?(?:ss)?|clock|tod|sod|(?:uhr)?zeit|stunde|std|heure|hora|ora|tijd|uur|godzina|czas|tid|klockan?)(?![a-z])|(?:of|since)[ _]?(?:the[ _]?)?(?:day|midnight)/i;
const HOUR_NAME = /(?<![a-z])(?:hour|hr|h|hh|stunde|std|heure|hora|uur|godzina)(?![a-z])/i;
/** Names of columns that hold durations rather than times of day. */
const SPAN_NAME =
  /duration|dauer|dur[ée]e|laufzeit|(?:run|up|down|lead|lap|cycle) ?time|elapsed|length/i;
const MINUTE_NAME = /minute|(?<![a-z])min/i;
const SECOND_NAME = /second|sekunde|(?<![a-z])se[ck]/i;

/** Names of columns that number the periods of a day. */
const PART_NAME =
  /settlement|period|interval|quarter|viertel|half|halb|(?<![a-z])(?:mtu|ptu|isp|slot|sp)(?![a-z])/i;

/** The period length in seconds, for each format that counts periods from midnight. */
const COUNTED: Partial<Readonly<Record<ClockFormat, number>>> = {
  counted: 3600,
  'half-hours': 1800,
  'quarter-hours': 900,
};

/** Whether the format counts consecutively through a repeated or skipped DST hour. */
export function isCounted(format: ClockFormat | undefined): boolean {
  return format !== undefined && COUNTED[format] !== undefined;
}

export function hyphenMeaning(format: ClockFormat | undefined): HyphenMeaning | undefined {
  return format === 'interval' || format === 'offset' ? format : undefined;
}

/** Whether a column's name suggests a time of day. */
export function isClockName(name: string): boolean {
  return NAME.test(name) && !SPAN_NAME.test(name);
}

/** Returns the formats that fit all values of a column; none if it holds no times of day. */
export function clockFormats(name: string, profile: ColumnProfile): readonly ClockFormat[] {
  const { clocks, filled, doubtful, clockNumbers: seen, isWhole, smallest, largest } = profile;
  const all = filled - doubtful;
  if (SPAN_NAME.test(name)) return [];
  if (clocks > 0 && clocks >= 2 * (all - clocks)) return ['text'];
  // Without colons, ranges such as 10-14 are usually not times.
  const isNamed = isClockName(name) || PART_NAME.test(name) || /^(?:hours|stunden)$/i.test(name);
  if (isNamed && isBareInterval(profile.first?.text ?? '')) return ['interval'];
  if (all === 0 || Math.max(profile.numbers['.'], profile.numbers[',']) < all) return [];
  if (smallest < 0) return [];
  if (!isWhole) return withFraction(profile, all);
  const part = PART_NAME.test(name) ? partOfDay(profile) : undefined;
  if (part !== undefined) return [part];
  if (largest <= 24 && seen.padded !== 4) return hours(name, profile);
  if (MINUTE_NAME.test(name) && largest < 1440) return ['minutes'];
  if (SECOND_NAME.test(name) && largest < DAY_SECONDS) return ['seconds'];
  // A clock never shows 25, but the day on which DST ends has 25 hours.
  const hasLongDay = largest === 25 && smallest >= 1 && seen.padded !== 4;
  if (hasLongDay) return HOUR_NAME.test(name) ? ['counted'] : ['counted', 'hhmm'];
  // It is unlikely that all rows fall within the first hour of the day.
  if (seen.pairs === all && largest < 60 && seen.padded !== 4) return ['hhmm', 'minutes'];
  if (seen.pairs === all) return ['hhmm'];
  if (seen.triples === all) {
    const isSure = largest >= DAY_SECONDS || seen.padded === 6 || all >= 10;
    return isSure ? ['hhmmss'] : ['hhmmss', 'seconds'];
  }
  if (largest >= DAY_SECONDS) return [];
  return largest >= 1440 ? ['seconds'] : ['minutes', 'seconds'];
}

/** Detects half-hour or quarter-hour periods: every number from 1 to a day's count occurs. */
function partOfDay({ smallest, largest, distinct }: ColumnProfile): ClockFormat | undefined {
  if (smallest !== 1 || distinct !== largest) return undefined;
  if ([46, 48, 50].includes(largest)) return 'half-hours';
  return [92, 96, 100].includes(largest) ? 'quarter-hours' : undefined;
}

function withFraction(profile: ColumnProfile, all: number): readonly ClockFormat[] {
  const { clockNumbers: seen, largest } = profile;
  if (largest <= 1) return seen.fractions === all ? ['days'] : [];
  if (largest > 24) return [];
  if (seen.dotted < all) return ['hours'];
  return seen.hasMinutes ? ['dotted'] : ['dotted', 'hours'];
}

function hours(name: string, { smallest, largest, distinct }: ColumnProfile) {
  // Only the user knows whether hour 1 is labelled by its start or its end.
  if (largest === 24 && smallest >= 1) return ['ending', 'hours'] as const;
  const isSure = HOUR_NAME.test(name) || (largest >= 20 && distinct >= 20);
  return isSure ? (['hours'] as const) : (['hours', 'hhmm'] as const);
}

/** Parses a cell as seconds since midnight. */
export function readClockCell(
  text: string,
  format: ClockFormat,
  decimal: DecimalMark,
): ParsedWallClock {
  if (format === 'text' || format === 'interval' || format === 'offset') {
    const start = intervalStart(text, hyphenMeaning(format));
    return typeof start === 'string' ? readClock(start) : start;
  }
  const number = readNumber(text, decimal) ?? readNumber(text, decimal === '.' ? ',' : '.');
  const value = Number(number);
  if (number === undefined || value < 0) return { fault: 'is no time of a day' };
  const [whole = '', fraction = ''] = number.split('.');
  switch (format) {
    case 'hhmm':
      return readClock(whole.padStart(4, '0'));
    case 'hhmmss':
      return readClock(`${whole.padStart(6, '0')}${fraction && `.${fraction}`}`);
    case 'dotted':
      return readClock(`${whole}:${fraction.padEnd(2, '0')}`);
    case 'hours':
      return ofDay(value * 3600);
    case 'ending':
      return ofDay((value - 1) * 3600);
    case 'counted':
    case 'half-hours':
    case 'quarter-hours':
      return ofDay((value - 1) * COUNTED[format]!, DAY_SECONDS + 3600);
    case 'minutes':
      return ofDay(value * 60);
    case 'seconds':
      return ofDay(value);
    case 'days':
      return ofDay(wholeTime(value * DAY_SECONDS * 1000, fraction.length) / 1000);
  }
}

/**
 * Spreadsheets often save only the five decimals of a day that they display. Such a value is
 * snapped to the whole minute or second that it was rounded from.
 */
export function wholeTime(exactMs: number, decimals: number): number {
  const ms = Math.round(exactMs);
  const step = (DAY_SECONDS * 1000) / 10 ** decimals;
  for (const unit of [60_000, 1000]) {
    const whole = Math.round(ms / unit) * unit;
    if (step < unit && Math.abs(whole - ms) <= step / 2) return whole;
  }
  return ms;
}

function ofDay(seconds: number, most = DAY_SECONDS): ParsedWallClock {
  if (seconds > most) return { fault: 'is no time of a day' };
  const ms = Math.round(seconds * 1000);
  const rest = ms % 1000;
  const fraction = rest === 0 ? '' : String(rest).padStart(3, '0');
  return { seconds: (ms - rest) / 1000, fraction };
}
