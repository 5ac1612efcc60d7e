/**
 * Functions of dates, times and timestamps. Timestamps are nanoseconds in a BIGINT, so units of
 * fixed length are integer arithmetic. Only months, quarters and years need the calendar.
 *
 * A unit is mostly a literal, for which the SQL of that unit is written here. A unit that is an
 * expression is passed to a function of query/functions that handles all units.
 */
import { UNIT_NANOS } from '../../functions/api.ts';
import { DATE, type SqlType, TIMESTAMP, VARCHAR } from '../types.ts';
import { binFunctions } from './bin.ts';
import { calendarDate, castText } from './casts.ts';
import { sameAs, scalars, sql } from './define.ts';
import type { Constants, FunctionOverload, SqlTextOf } from './overload.ts';
import {
  dateOfDays,
  daysOfTimestamp,
  floorTo,
  literalText,
  NANOS_PER_DAY,
  nanosOfDay,
  timeText,
} from './sql-text.ts';
import { zoneFunctions } from './time-zone.ts';

const CALENDAR = ['month', 'quarter', 'year'];

/** The first day of a calendar unit, as an INTEGER of days since the epoch. */
function startOf(unit: string, days: string): string {
  const first = `CAST(date_trunc('${unit}', ${dateOfDays(days)}) AS DATE)`;
  return `CAST(${first} - DATE '1970-01-01' AS INTEGER)`;
}

/** The length of a literal unit in nanoseconds, if it is fixed. */
function sizeOf(unit: string): bigint | undefined {
  return UNIT_NANOS.get(literalText(unit)?.toLowerCase() ?? '');
}

const truncateTimestamp: SqlTextOf = ([unit = '', time = '']) => {
  const name = literalText(unit)?.toLowerCase() ?? '';
  const size = sizeOf(unit) ?? 0n;
  // The epoch was a Thursday and weeks begin on Monday, which is three days before it.
  if (name === 'week')
    return `(${floorTo(`(${time} + 259200000000000)`, `${size}`)} - 259200000000000)`;
  if (size >= 1_000_000n) return floorTo(time, `${size}`);
  if (!CALENDAR.includes(name)) return `fn_timestamp_trunc(${unit}, ${time})`;
  return `(CAST(${startOf(name, daysOfTimestamp(time))} AS BIGINT) * ${NANOS_PER_DAY})`;
};

const addToTimestamp: SqlTextOf = ([unit = '', count = '', time = '']) => {
  const size = sizeOf(unit);
  if (size === undefined) return `fn_timestamp_add(${unit}, ${count}, ${time})`;
  return `(${time} + ${count} * ${size})`;
};

const timestampDifference: SqlTextOf = ([unit = '', from = '', to = '']) => {
  const size = sizeOf(unit);
  if (size === undefined) return `fn_timestamp_diff(${unit}, ${from}, ${to})`;
  return `((${to} - ${from}) // ${size})`;
};

const nowNanos = (context: Constants) => `CAST(${context.nowNanos} AS BIGINT)`;
const NANOS = BigInt(NANOS_PER_DAY);

function nowDays(context: Constants): string {
  return `CAST(${context.nowNanos / NANOS} AS INTEGER)`;
}

function nowOfDay(context: Constants): string {
  return `CAST(${context.nowNanos % NANOS} AS BIGINT)`;
}

const current = scalars({
  'now, current_timestamp, localtimestamp() -> timestamp': {
    doc: 'The time at which the query started.',
    volatility: 'stable',
    lower: sql((_args, _types, context) => nowNanos(context)),
  },
  'current_date() -> date': {
    doc: 'The day on which the query started, in UTC.',
    volatility: 'stable',
    lower: sql((_args, _types, context) => nowDays(context)),
  },
  'current_time, localtime() -> time': {
    doc: 'The time of day at which the query started, in UTC.',
    volatility: 'stable',
    lower: sql((_args, _types, context) => nowOfDay(context)),
  },
  'current_timezone() -> varchar': {
    doc: 'The time zone, which is always UTC.',
    lower: sql(() => "'UTC'"),
  },
  'ago(interval day to second) -> timestamp': {
    doc: 'The time at which the query started, minus an interval.',
    volatility: 'stable',
    example: 'ago(1d)',
    lower: sql(([interval], _types, context) => `(${nowNanos(context)} - ${interval})`),
  },
  'ago(interval year to month) -> timestamp': {
    doc: 'The time at which the query started, minus an interval.',
    volatility: 'stable',
    lower: sql(
      ([interval], _types, context) =>
        `fn_timestamp_add_months(${nowNanos(context)}, -(${interval}))`,
    ),
  },
});

const truncation = scalars({
  'date_trunc(varchar, timestamp) -> timestamp': {
    doc: 'The start of the second, minute, hour, day, week, month, quarter or year.',
    errors: ["'x' is not a valid Timestamp field"],
    lower: sql(truncateTimestamp),
  },
  'date_trunc(varchar, date) -> date': {
    doc: 'The first day of the unit.',
    errors: ["'x' is not a valid DATE field"],
  },
  'date_trunc(varchar, time) -> time': {
    doc: 'The start of the unit.',
    errors: ["'x' is not a valid Time field"],
    lower: sameAs('fn_time_trunc'),
  },
});

const arithmetic = scalars({
  'date_add(varchar, bigint, timestamp) -> timestamp': {
    doc: 'Adds a number of units. With months, a day that the target month does not have becomes its last day.',
    example: "date_add('hour', 9, TIMESTAMP '2022-06-17 00:00:00') → 2022-06-17 09:00:00.000000000",
    errors: ["'x' is not a valid Timestamp field"],
    lower: sql(addToTimestamp),
  },
  'date_add(varchar, bigint, date) -> date': {
    doc: 'Adds a number of units, which have to be days or longer.',
    errors: ["'x' is not a valid DATE field"],
  },
  'date_add(varchar, bigint, time) -> time': {
    doc: 'Adds a number of units, modulo 24 hours.',
    errors: ["'x' is not a valid Time field"],
    lower: sameAs('fn_time_add'),
  },
  'date_diff(varchar, timestamp, timestamp) -> bigint': {
    doc: 'The number of whole units from the first argument to the second.',
    errors: ["'x' is not a valid Timestamp field"],
    lower: sql(timestampDifference),
  },
  'date_diff(varchar, date, date) -> bigint': {
    doc: 'The number of whole units from the first argument to the second.',
    example: "date_diff('day', DATE '2020-03-01', DATE '2020-03-02') → 1",
    errors: ["'x' is not a valid DATE field"],
  },
  'date_diff(varchar, time, time) -> bigint': {
    doc: 'The number of whole units from the first argument to the second.',
    errors: ["'x' is not a valid Time field"],
    lower: sameAs('fn_time_diff'),
  },
  last_day_of_month: {
    signatures: ['(date) -> date', '(timestamp) -> date'],
    doc: 'The last day of the month.',
    lower: sql(([time = ''], types) => {
      const day = `last_day(${calendarDate(time, types.arguments[0] ?? DATE)})`;
      return `CAST(${day} - DATE '1970-01-01' AS INTEGER)`;
    }),
  },
});

const conversion = scalars({
  date: {
    signatures: ['(varchar) -> date', '(timestamp) -> date', '(date) -> date'],
    doc: 'Converts to a date, like CAST.',
    lower: sql(([value = ''], types) => castText(value, types.arguments[0] ?? DATE, DATE)),
  },
  'from_milliseconds(bigint) -> timestamp': {
    doc: 'The time that is a number of milliseconds after the Unix epoch.',
    lower: sql(([value]) => `(${value} * 1000000)`),
  },
  'from_nanoseconds(bigint) -> timestamp': {
    doc: 'The time that is a number of nanoseconds after the Unix epoch.',
    lower: sql(([value = '']) => value),
  },
  'from_unixtime(double) -> timestamp': {
    doc: 'The time that is a number of seconds after the Unix epoch.',
    lower: sql(([value]) => `CAST(round(${value} * 1e9) AS BIGINT)`),
  },
  to_milliseconds: {
    signatures: ['(interval day to second) -> bigint', '(timestamp) -> bigint'],
    doc: 'Milliseconds of an interval, or since the Unix epoch.',
    lower: sql(([value]) => `(${value} // 1000000)`),
  },
  to_nanoseconds: {
    signatures: ['(interval day to second) -> bigint', '(timestamp) -> bigint'],
    doc: 'Nanoseconds of an interval, or since the Unix epoch.',
    lower: sql(([value = '']) => value),
  },
  'to_unixtime(timestamp) -> double': {
    doc: 'Seconds since the Unix epoch.',
    lower: sql(([value]) => `(CAST(${value} AS DOUBLE) / 1e9)`),
  },
  'from_iso8601_timestamp(varchar) -> timestamp': {
    doc: 'Reads a time in ISO 8601 format, and converts it to UTC if it has an offset.',
    errors: ['Invalid format: "x"'],
  },
  'from_iso8601_date(varchar) -> date': {
    doc: 'Reads a date in ISO 8601 format, including week dates and ordinal dates.',
    errors: ['Invalid format: "x"'],
  },
  to_iso8601: {
    signatures: ['(date) -> varchar', '(timestamp) -> varchar'],
    doc: 'The text in ISO 8601 format.',
    lower: sql(([value = ''], { arguments: [type = DATE] }) => {
      const text = castText(value, type, VARCHAR);
      return type.kind === 'date' ? text : `(replace(${text}, ' ', 'T') || 'Z')`;
    }),
  },
});

/** Formats whose specifiers match strftime's, except for the minute and the second. */
const PLAIN_FORMAT = /^(?:[^%]|%[abdfHIijmpSsYy%])+$/;
const STRFTIME: Readonly<Record<string, string>> = { '%i': '%M', '%s': '%S' };

const formatted: SqlTextOf = ([time = '', format = '']) => {
  const otherwise = (nanos: string) => `fn_date_format(${nanos}, ${format})`;
  const own = PLAIN_FORMAT.exec(literalText(format) ?? '')?.[0];
  const translated = own?.replace(/%./g, (specifier) => STRFTIME[specifier] ?? specifier);
  return translated === undefined ? otherwise(time) : timeText(time, translated, otherwise);
};

const texts = scalars({
  'date_format(timestamp, varchar) -> varchar': {
    doc: "Formats a time by MySQL's specifiers (%Y, %m, …).",
    example:
      "date_format(TIMESTAMP '2019-10-20 10:20:20', '%Y-%m-%d %H:%i:%s') → 2019-10-20 10:20:20",
    errors: ['%D not supported in date format string'],
    lower: sql(formatted),
  },
  'date_parse(varchar, varchar) -> timestamp': {
    doc: "Reads a time by MySQL's specifiers.",
    errors: ['Invalid format: "x" is malformed at "y"'],
  },
  'format_datetime(timestamp, varchar) -> varchar': {
    doc: 'Formats a time by a pattern such as yyyy-MM-dd HH:mm.',
    errors: ['Illegal pattern component: x'],
  },
  'parse_datetime(varchar, varchar) -> timestamp': {
    doc: 'Reads a time by a pattern, and converts it to UTC if it has a time zone.',
    errors: ['Invalid format: "x" is malformed at "y"', 'Illegal pattern component: x'],
  },
});

export const datetimeFunctions: readonly FunctionOverload[] = [
  ...current,
  ...binFunctions,
  ...truncation,
  ...arithmetic,
  ...conversion,
  ...texts,
  ...zoneFunctions,
];

export const intervalFunctions: readonly FunctionOverload[] = scalars({
  'parse_duration(varchar) -> interval day to second': {
    doc: 'Reads a number and a unit: ns, us, ms, s, m, h, d or their singular names.',
    example: "parse_duration('42.8ms') → 0 00:00:00.042800000",
    errors: ['Unknown time unit: x'],
  },
});

const DAY = ['(timestamp) -> bigint', '(date) -> bigint'];
const DAY_SECOND = '(interval day to second) -> bigint';
const YEAR_MONTH = '(interval year to month) -> bigint';
const CLOCK = ['(timestamp) -> bigint', '(time) -> bigint', DAY_SECOND];

/** `call` is the function that DuckDB has for a DATE. */
const calendarPart = (call: string, doc: string) => ({
  signatures: DAY,
  doc,
  lower: sql(([value = ''], types) => {
    return `CAST(${call}(${calendarDate(value, types.arguments[0] ?? TIMESTAMP)}) AS BIGINT)`;
  }),
});

const calendar = scalars({
  year: calendarPart('year', 'The year.'),
  quarter: calendarPart('quarter', 'The quarter, 1 to 4.'),
  month: calendarPart('month', 'The month, 1 to 12.'),
  'week, week_of_year': calendarPart('week', 'The ISO week, 1 to 53.'),
  'year_of_week, yow': calendarPart('isoyear', 'The year of the ISO week.'),
  'day, day_of_month': calendarPart('day', 'The day of the month, 1 to 31.'),
  'day_of_week, dow': calendarPart(
    'isodow',
    'The day of the week, from 1 for Monday to 7 for Sunday.',
  ),
  'day_of_year, doy': calendarPart('dayofyear', 'The day of the year, 1 to 366.'),
});

const intervals = scalars({
  year: {
    signatures: [YEAR_MONTH],
    doc: 'The whole years of an interval.',
    lower: sql(([value]) => `CAST(${value} // 12 AS BIGINT)`),
  },
  month: {
    signatures: [YEAR_MONTH],
    doc: 'The months of an interval beyond its whole years.',
    lower: sql(([value]) => `CAST(${value} % 12 AS BIGINT)`),
  },
  'day, day_of_month': {
    signatures: [DAY_SECOND],
    doc: 'The whole days of an interval.',
    lower: sql(([value]) => `(${value} // 86400000000000)`),
  },
});

/**
 * For timestamps before 1970 the time of day has to be rounded down. Times are never negative, and
 * parts of intervals keep the sign.
 */
function clockBase(value: string, type: SqlType | undefined): string {
  return type?.kind === 'timestamp' ? nanosOfDay(value) : value;
}

const clockPart = (doc: string, size: string, modulus: string) => ({
  signatures: CLOCK,
  doc,
  lower: sql(([value = ''], types) => {
    return `((${clockBase(value, types.arguments[0])} // ${size}) % ${modulus})`;
  }),
});

const clock = scalars({
  hour: clockPart('The hour, 0 to 23.', '3600000000000', '24'),
  minute: clockPart('The minute, 0 to 59.', '60000000000', '60'),
  second: clockPart('The second, 0 to 59.', '1000000000', '60'),
  millisecond: clockPart('The millisecond of the second.', '1000000', '1000'),
  nanosecond: clockPart('The nanosecond of the second.', '1', '1000000000'),
});

/** Functions that extract parts of dates, times and intervals, all as bigints. */
export const extractFunctions: readonly FunctionOverload[] = [...calendar, ...intervals, ...clock];
