/** The part of a mapping that says how the timestamp of a row is read. */
import { zoneNamed, zoneOfCell } from '../../base/time/zone-name.ts';

/**
 * Timestamp formats: dates with a four-digit year first or with month names (`iso`), numeric dates
 * in a given order, spreadsheet serial dates (`excel`), or Unix time in a given unit.
 */
export const TIME_FORMATS = ['iso', 'dmy', 'mdy', 'ymd', 'excel', 's', 'ms', 'us', 'ns'] as const;
export type TimeFormat = (typeof TIME_FORMATS)[number];

/**
 * The formats of a time-of-day column, which are described in clock-column.ts. `interval` and
 * `offset` say what `04:00-05:00` means, and also apply if the date is in the same cell.
 */
export const CLOCK_FORMATS = [
  ...(['text', 'hhmm', 'hhmmss', 'dotted'] as const),
  ...(['hours', 'ending', 'minutes', 'seconds', 'days'] as const),
  ...(['counted', 'half-hours', 'quarter-hours'] as const),
  ...(['interval', 'offset'] as const),
] as const;
export type ClockFormat = (typeof CLOCK_FORMATS)[number];

/** The date components other than the year that can have their own columns. */
export const DATE_PARTS = ['month', 'day', 'dayOfYear', 'minute', 'second'] as const;
export type DatePart = (typeof DATE_PARTS)[number];

/**
 * How to resolve an ambiguous time when DST ends: from the row order (oldest or newest row first),
 * or always as the first or the second occurrence.
 */
export const REPEATED_HOURS = ['rising', 'falling', 'first', 'second'] as const;
export type RepeatedHour = (typeof REPEATED_HOURS)[number];

/** The units of a numeric UTC offset. All but `minutes-west` are positive east of Greenwich. */
export const OFFSET_UNITS = [
  ...(['hours', 'minutes', 'minutes-west'] as const),
  ...(['seconds', 'milliseconds', 'hhmm'] as const),
] as const;
export type OffsetUnit = (typeof OFFSET_UNITS)[number];

export interface TimeColumn {
  /** The timestamp column, or the year column if `parts` is set. */
  readonly column: string;
  /** Whether the rows may as well be a list with a date. A new table then keeps them for good. */
  readonly isGuessed?: boolean;
  /** The time-of-day column, if `column` holds only the date. */
  readonly clock?: string;
  /** The start of the interval that `clock` ends. An earlier end is on the next day. */
  readonly startClock?: string;
  /** Defaults to `text`. */
  readonly clockFormat?: ClockFormat;
  readonly parts?: Partial<Readonly<Record<DatePart, string>>>;
  readonly format: TimeFormat;
  /** The time zone of timestamps that have none. Defaults to UTC. */
  readonly zone?: string;
  /** The column with each row's time zone or UTC offset. Where it is empty, `zone` applies. */
  readonly zoneColumn?: string;
  /** The unit of the numbers in `zoneColumn`. */
  readonly offsetUnit?: OffsetUnit;
  /** The zones that ambiguous abbreviations in `zoneColumn` stand for. */
  readonly zoneAliases?: Readonly<Record<string, string>>;
  /** Defaults to `rising`. */
  readonly repeated?: RepeatedHour;
}

/** Returns the columns that make up the timestamp, and are not stored on their own. */
export function timeColumns({ column, clock, parts = {} }: TimeColumn): readonly string[] {
  return [column, ...(clock === undefined ? [] : [clock]), ...Object.values(parts)];
}

/** Validates the time of a user-written mapping and returns an error message, or undefined. */
export function timeColumnError(time: TimeColumn): string | undefined {
  const { clockFormat, repeated, zone, offsetUnit, zoneAliases } = time;
  const choices = [
    ['clockFormat', clockFormat, CLOCK_FORMATS],
    ['repeated', repeated, REPEATED_HOURS],
    ['offsetUnit', offsetUnit, OFFSET_UNITS],
  ] as const;
  for (const [name, value, known] of choices) {
    if (value === undefined || (known as readonly string[]).includes(value)) continue;
    return `time.${name} is '${value}'; expected one of ${known.join(', ')}.`;
  }
  for (const [name, alias] of Object.entries(zoneAliases ?? {})) {
    if (typeof alias === 'string' && zoneOfCell(alias) !== undefined) continue;
    return `time.zoneAliases.${name} is '${alias}'; expected an offset like +01:00.`;
  }
  if (zone === undefined || zoneNamed(zone) !== undefined) return undefined;
  return `time.zone is '${zone}'; expected a name like Europe/Berlin, or an offset like +01:00.`;
}

/** Describes how intervals and zone columns are read, as phrases that each start with a comma. */
export function timeNotes({ clockFormat, zoneColumn, offsetUnit }: TimeColumn): string {
  const interval = clockFormat === 'interval' ? ', the start of each interval' : '';
  if (zoneColumn === undefined) return interval;
  const unit = offsetUnit === undefined ? '' : ` (${offsetUnit})`;
  return `${interval}, in the zone from column ${zoneColumn}${unit}`;
}
