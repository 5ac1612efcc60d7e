/**
 * Finds a file's timestamp columns from their values and names:
 *
 *   one column                  2026-12-18 08:00, 1797580800, 2026121808, 46374.333
 *   a date beside a clock       2026-12-18 and 08:00, 0800, 8 (clock-column.ts)
 *   parts in several columns    year, month, day, hour, minute
 *   a start and an end          the start is the timestamp (time-interval.ts, time-pairs.ts)
 *
 * The time zone comes from the user, or else from a column name such as `time (UTC+2)`, from a
 * column of its own (zone-column.ts), or from the lines above the header.
 */

import { namesTimeOfRow, withoutSuffix } from '../../base/time/time-names.ts';
import { unclearZoneIn, zoneIn } from '../../base/time/zone-name.ts';
import { type ColumnProfile, SHEET_DAYS, type SourceColumn } from '../infer/column-profile.ts';
import { guessTimeFormat, type Question } from '../infer/guess-types.ts';
import { clockFormats, hyphenMeaning, isClockName, isCounted } from './clock-column.ts';
import { findDateParts } from './date-parts.ts';
import type { ClockFormat, RepeatedHour, TimeColumn, TimeFormat } from './time-mapping.ts';
import { partnerOf, sideOf, startAmong } from './time-pairs.ts';
import type { DateOrder } from './time-text.ts';
import { guessZoneColumn, hasRegions, isZoneColumn, type ZoneColumn } from './zone-column.ts';

export interface TimeHints {
  readonly column?: string | undefined;
  readonly format?: TimeFormat | undefined;
  /** The format of the time-of-day column, if there is one. */
  readonly clockFormat?: ClockFormat | undefined;
  readonly zone?: string | undefined;
  /** The column with each row's zone, optionally followed by `:unit`; or `none`. */
  readonly zoneColumn?: string | undefined;
  readonly repeated?: RepeatedHour | undefined;
}

export interface TimeContext {
  readonly hints: TimeHints;
  /** The order of day and month, as inferred from any column of the file. */
  readonly order: DateOrder | undefined;
  /** The time zone stated in the lines above the header. */
  readonly zone: string | undefined;
  /** Whether the rows are known to be a time series, because their table is one. */
  readonly isSeries?: boolean;
  /** All columns of the file, including those that the user has skipped or given a role. */
  readonly all: readonly SourceColumn[];
}

/** Names of time columns, most reliable first. */
const NAMES = [
  /^(?:_?time|timestamp|ts|date[ _/-]?time|zeit(?:stempel|punkt)?|datum\/(?:uhr)?zeit)$/i,
  /^(?:date|datum|day|tag|(?:event|measure|sample|log|local|mess)[ _-]?(?:time|zeit))$/i,
  /time|date|datum|zeit|stamp|(?:created|recorded|measured|observed)/i,
];
/** Numeric formats that need a time-like column name, since such numbers are rarely timestamps. */
const NEEDS_NAME: readonly (TimeFormat | 'open')[] = ['s', 'excel', 'dmy', 'mdy', 'ymd', 'open'];

/** Smaller numbers in a time column are probably elapsed times rather than dates. */
const EARLY_NUMBER_MIN = 10_000;

interface Candidate {
  readonly column: SourceColumn;
  readonly format: TimeFormat | 'open';
  readonly score: number;
}

export function guessTime(
  columns: readonly SourceColumn[],
  context: TimeContext,
): TimeColumn | Question {
  const { hints } = context;
  const hinted = hints.column === undefined ? undefined : named(columns, context);
  const chosen = hinted ?? best(columns, context);
  const parts = hinted === undefined && 'why' in chosen ? findDateParts(columns) : undefined;
  if ('why' in chosen && parts === undefined) return chosen;
  const { column, format } =
    'why' in chosen ? { column: parts!.year, format: 'iso' as const } : chosen;
  const settled = hints.format ?? format;
  if (settled === 'open') return dateQuestion(column);
  const isDays = parts !== undefined || hasOnlyDays(column.profile, settled);
  const others = columns.filter((each) => each !== column && !parts?.columns.includes(each));
  const clock = isDays ? clockOf(column, others, hints) : hyphenOf(column, hints);
  if (clock !== undefined && 'why' in clock) return clock;
  const ofRows = zoneColumnOf(column, { format: settled, ...clock }, context);
  if (ofRows !== undefined && 'why' in ofRows) return ofRows;
  const names =
    ofRows === undefined && clock?.clockFormat !== 'offset' ? [column.name, clock?.clock] : [];
  const zone = zoneOf(names, context, column.profile);
  if (typeof zone === 'object') return zone;
  if (isCounted(clock?.clockFormat) && zone === undefined) return countedQuestion(column, clock!);
  const isCertain = hinted ?? parts ?? clock?.clock ?? namesTimeOfRow(column.name);
  return {
    column: column.name,
    ...(!isCertain && !context.isSeries && { isGuessed: true }),
    ...clock,
    ...(parts && { parts: parts.names }),
    format: settled,
    ...(zone !== undefined && { zone }),
    ...ofRows,
    ...(hints.repeated !== undefined && { repeated: hints.repeated }),
  };
}

/** Whether a column's timestamps lack a time zone, so that one must be supplied. */
export function lacksZone(
  { format, clockFormat, zoneColumn }: Pick<TimeColumn, 'format' | 'clockFormat' | 'zoneColumn'>,
  { times, zoneless }: ColumnProfile,
): boolean {
  if (clockFormat === 'offset' || zoneColumn !== undefined) return false;
  return !['s', 'ms', 'us', 'ns'].includes(format) && (times === 0 || zoneless !== undefined);
}

/**
 * Whether a column only adds detail to the timestamp, as the other end of its interval or its UTC
 * offset does. As a dimension, it would split each series.
 */
export function isTimeDetail(name: string, profile: ColumnProfile, time: TimeColumn): boolean {
  if (name === time.zoneColumn) return !hasRegions(profile);
  return profile.clocks > 0 && sideOf(name) !== undefined;
}

function named(columns: readonly SourceColumn[], context: TimeContext): Candidate | Question {
  const { hints } = context;
  const column = columns.find(({ name }) => name.toLowerCase() === hints.column?.toLowerCase());
  if (column === undefined) return timeQuestion(`There is no column ${hints.column}.`, columns);
  const isClock = column.profile.clocks > 0;
  const format =
    (isClock ? undefined : hints.format) ?? guessTimeFormat(column.profile, context.order);
  if (format !== undefined) return { column, format, score: 0 };
  // If the user named a time-of-day column, find the date column that it belongs to.
  if (clockFormats(column.name, column.profile).length === 0) return unreadable(column);
  const days = columns.filter(({ profile }) => guessTimeFormat(profile, context.order));
  const partner = partnerOf(column, days);
  const date = best(partner === undefined ? columns : [partner], context);
  if (!('why' in date)) return date;
  return days.length > 1 ? date : unreadable(column);
}

function best(
  columns: readonly SourceColumn[],
  { order, hints }: TimeContext,
): Candidate | Question {
  const all = columns.flatMap((column): readonly Candidate[] => {
    const format = guessTimeFormat(column.profile, order);
    const rank = rankOf(column.name);
    const isText = column.profile.times > 0;
    const needsName = !isText && NEEDS_NAME.includes(format ?? 'open');
    if (format === undefined || (rank === NAMES.length && needsName)) return [];
    if (!isText && isZoneColumn(column)) return [];
    // Prefer timestamps in a known time zone to those in an unspecified local one.
    const isUnclear = unclearZoneIn(column.name) !== undefined;
    const score = 2 * (NAMES.length - rank) + (isText ? 1 : 0) - (isUnclear ? 0.5 : 0);
    return [{ column, format, score }];
  });
  const exact = all.filter(({ column }) => !hasOnlyMonths(column.profile));
  // Months are the time only if the rows have no more exact one.
  const candidates = exact.length > 0 || findDateParts(columns) ? exact : all;
  const most = Math.max(...candidates.map(({ score }) => score));
  const top = candidates.filter(({ score }) => score === most);
  const [first, second] = top;
  if (first === undefined) {
    const likely = columns.find(({ name }) => rankOf(name) < 2);
    if (!likely?.profile.filled) return timeQuestion(NO_TIMES, columns);
    const { format } = hints;
    const isStated = format !== undefined && likely.profile.numbers['.'] > 0;
    return isStated ? { column: likely, format, score: 0 } : unreadable(likely);
  }
  // The start of an interval is preferred even if its end has the more typical name.
  const starts = candidates.filter(({ column }) => sideOf(column.name) === 'start');
  const start = startAmong([...new Set([...top, ...starts])].map(({ column }) => column));
  if (start !== undefined) return starts.find(({ column }) => column === start)!;
  if (second === undefined) return first;
  const both = `${first.column.name} and ${second.column.name}`;
  return timeQuestion(
    `Columns ${both} both have times.`,
    candidates.map(({ column }) => column),
  );
}

function hasOnlyMonths({ months, times }: ColumnProfile): boolean {
  return months > 0 && months === times;
}

function rankOf(name: string): number {
  const plain = withoutSuffix(name);
  const rank = NAMES.findIndex((pattern) => pattern.test(plain));
  return rank < 0 ? NAMES.length : rank;
}

export const NO_TIMES = 'No column has times.';

function timeQuestion(why: string, columns: readonly SourceColumn[]): Question {
  const choices = columns.map(({ name }) => name);
  return { about: 'time', column: choices[0] ?? '', place: undefined, why, choices };
}

function unreadable({ name, profile }: SourceColumn): Question {
  const { smallest, largest, text: place } = profile;
  // The unit of a number is only evident from its size for recent times.
  if (
    place === undefined &&
    Math.max(-smallest, largest) >= EARLY_NUMBER_MIN &&
    smallest <= largest
  ) {
    const why = 'The unit of these numbers is ambiguous.';
    const isDays = smallest > 0 && largest < SHEET_DAYS.until;
    const choices = isDays ? ['excel', 's', 'ms'] : ['s', 'ms', 'us', 'ns'];
    return { about: 'dates', column: name, place: profile.first, why, choices };
  }
  const why = 'The times of this column cannot be read.';
  return { about: 'time', column: name, place, why, choices: [] };
}

function dateQuestion({ name, profile }: SourceColumn): Question {
  const { orders, digits, first } = profile;
  const { dmy, mdy } = orders.excluding;
  const isMixed = orders.first !== undefined && orders.possible.length === 0 && dmy && mdy;
  const both = isMixed && `line ${mdy.line} has '${mdy.text}', and line ${dmy.line} '${dmy.text}'`;
  const possible = orders.first === undefined ? digits.forms : orders.possible;
  const why = both
    ? `Some dates have the day first and others the month: ${both}.`
    : `The ${possible.includes('ymd') ? 'year, the ' : ''}day or the month can be first.`;
  const choices = isMixed ? ['dmy', 'mdy'] : possible;
  return { about: 'dates', column: name, place: orders.first ?? first, why, choices };
}

/** Whether the column holds only dates, so that another column may hold the time of day. */
function hasOnlyDays(profile: ColumnProfile, format: TimeFormat): boolean {
  const { times, days, isWhole, digits } = profile;
  if (times > 0) return days === times;
  if (format === 'excel') return isWhole;
  return digits.forms.length > 0 && digits.isDays;
}

/** Asks for the time zone, which determines the days that have 23 or 25 hours. */
function countedQuestion({ name, profile }: SourceColumn, { clock }: Clock): Question {
  const why = `Column ${clock} counts from midnight, and which day has an hour less or more depends on the zone.`;
  return { about: 'zone', column: name, place: profile.zoneless, why, choices: [] };
}

type Clock = Pick<TimeColumn, 'clock' | 'clockFormat' | 'startClock'>;

/** Finds the time-of-day column that accompanies a date column. */
function clockOf(
  date: SourceColumn,
  columns: readonly SourceColumn[],
  hints: TimeHints,
): Clock | Question | undefined {
  const isNamed = ({ name }: SourceColumn) => name.toLowerCase() === hints.column?.toLowerCase();
  const found = columns.flatMap((column) => {
    const { name, profile } = column;
    if (profile.filled === 0 || (isZoneColumn(column) && !isNamed(column))) return [];
    const formats = clockFormats(name, profile);
    const isText = formats[0] === 'text';
    const isPart = formats.length === 1 && (isCounted(formats[0]) || formats[0] === 'interval');
    if (!isText && !isPart && !isClockName(name) && !isNamed(column)) return [];
    return [
      {
        column,
        formats,
        rank: (isNamed(column) ? 4 : 0) + (isText ? 2 : 0) + (isClockName(name) ? 1 : 0),
      },
    ];
  });
  const most = Math.max(...found.map(({ rank }) => rank));
  const top = found.filter(({ rank }) => rank === most).map(({ column }) => column);
  if (top.length === 0) return undefined;
  const readable = found.filter(({ formats }) => formats.length > 0).map(({ column }) => column);
  const isPair = top.every(({ name }) => sideOf(name) !== undefined) || top.length > 1;
  const paired = isPair ? (partnerOf(date, readable) ?? startAmong(readable)) : undefined;
  const column = top.find(isNamed) ?? paired ?? (top.length === 1 ? top[0] : undefined);
  if (column === undefined) {
    const names = top.map(({ name }) => name);
    const why = `Columns ${names.slice(0, 2).join(' and ')} both seem to have the time of the day.`;
    return { about: 'time', column: names[0]!, place: undefined, why, choices: names };
  }
  const formats = clockFormats(column.name, column.profile);
  const format = hints.clockFormat ?? (formats.length === 1 ? formats[0] : undefined);
  if (format === undefined) return clockQuestion(column, formats);
  const isSharedDate = sideOf(column.name) === 'end' && sideOf(date.name) !== 'end';
  const start = isSharedDate ? startAmong(readable) : undefined;
  const clock = { clock: column.name, ...(start && { startClock: start.name }) };
  if (format !== 'text') return { ...clock, clockFormat: format };
  const hyphen = hyphenOf(column, hints);
  return hyphen !== undefined && 'why' in hyphen ? hyphen : { ...clock, ...hyphen };
}

/** Decides whether a column has intervals or UTC offsets, if it has either. */
function hyphenOf({ name, profile }: SourceColumn, hints: TimeHints): Clock | Question | undefined {
  const { meaning, ambiguous: place } = profile.intervals;
  const clockFormat = hyphenMeaning(hints.clockFormat) ?? meaning;
  if (clockFormat !== 'open') return clockFormat && { clockFormat };
  const why = 'This can be an interval or a time with a UTC offset.';
  return { about: 'clock', column: name, place, why, choices: ['interval', 'offset'] };
}

/** Finds the column with each row's zone, unless the zone of the timestamps is already known. */
function zoneColumnOf(
  column: SourceColumn,
  time: Clock & Pick<TimeColumn, 'format'>,
  { hints, all }: TimeContext,
): ZoneColumn | Question | undefined {
  if (!lacksZone(time, column.profile) || isCounted(time.clockFormat)) return undefined;
  const isNamed = [column.name, time.clock ?? ''].some((name) => zoneIn(name) !== undefined);
  if (hints.zoneColumn === undefined && (hints.zone !== undefined || isNamed)) return undefined;
  const others = all.filter(({ name }) => name !== time.clock);
  return guessZoneColumn(others, column, hints.zoneColumn);
}

function clockQuestion({ name, profile }: SourceColumn, choices: readonly ClockFormat[]): Question {
  const place = profile.text ?? profile.first;
  if (choices.length > 0) {
    const why = choices.includes('ending')
      ? 'Hour 1 can be the one that ends at 1:00, stored as 0:00 (ending), or 1:00 itself (hours).'
      : 'These numbers, beside dates, can mean different times of the day.';
    return { about: 'clock', column: name, place, why, choices };
  }
  const why =
    'This column seems to have the time of the day, and cannot be read as such. ' +
    'Write it like 14:30, or say that it is a measure.';
  return { about: 'place', column: name, place, why, choices: ['measure', 'left out'] };
}

/** Returns the default time zone: undefined if none is stated, or a question if it is ambiguous. */
function zoneOf(
  names: readonly (string | undefined)[],
  { hints, zone: ofFile }: TimeContext,
  profile: ColumnProfile,
): string | undefined | Question {
  if (hints.zone !== undefined) return hints.zone;
  const own =
    names.flatMap((name) => (name === undefined ? [] : (zoneIn(name) ?? [])))[0] ?? ofFile;
  if (own !== undefined) return own === 'UTC' ? undefined : own;
  const unclear = names.find((name) => name !== undefined && unclearZoneIn(name) !== undefined);
  if (unclear === undefined || profile.zoneless === undefined) return undefined;
  const why = `The name of column ${unclear} does not say which zone '${unclearZoneIn(unclear)}' is.`;
  return { about: 'zone', column: unclear, place: profile.zoneless, why, choices: [] };
}
