/**
 * Date, time, timestamp and interval functions that involve strings, calendar months or units given
 * by name. Functions that need only 64-bit arithmetic are lowered to SQL
 * (analyse/functions/datetime.ts).
 */

import { SEQUENCE_ENTRIES_MAX } from '../../base/limits/query.ts';
import { floorDiv, floorTo } from '../../base/numbers/arithmetic.ts';
import { withPatternCache } from '../../base/text/pattern-cache.ts';
import {
  addMonthsToDays,
  checkedNanos,
  civilFromDays,
  daysFromCivil,
  isoDayOfWeek,
  NANOS_PER_DAY,
  nanosOf,
  UNIT_NANOS,
} from '../../base/time/calendar.ts';
import { printDate, readDate } from './date-pattern.ts';
import { jodaPattern } from './date-pattern-joda.ts';
import { mysqlPattern } from './date-pattern-mysql.ts';
import { defineFunctions } from './define-functions.ts';
import {
  formatDate,
  formatIntervalDaySecond,
  formatIntervalYearMonth,
  formatTime,
  formatTimestamp,
} from './format-time.ts';
import {
  parseDate,
  parseDuration,
  parseIsoDate,
  parseIsoTimestamp,
  parseTime,
  parseTimestamp,
} from './parse-time.ts';

const mysql = withPatternCache(mysqlPattern);
export const joda = withPatternCache(jodaPattern);

interface DayAndClock {
  readonly days: number;
  readonly clock: bigint;
}

function dayAndClock(nanos: bigint): DayAndClock {
  const days = floorDiv(nanos, NANOS_PER_DAY);
  return { days: Number(days), clock: nanos - days * NANOS_PER_DAY };
}

function addMonths(nanos: bigint, months: number): bigint {
  const { days, clock } = dayAndClock(nanos);
  return nanosOf(addMonthsToDays(days, months), clock);
}

export const MONTH_UNITS: Readonly<Record<string, number>> = { month: 1, quarter: 3, year: 12 };

function badUnit(unit: string, kind: string): Error {
  return new Error(`'${unit}' is not a valid ${kind} field`);
}

export function truncateTo(unit: string, nanos: bigint, kind = 'Timestamp'): bigint {
  const lower = unit.toLowerCase();
  const months = MONTH_UNITS[lower];
  const size = UNIT_NANOS.get(lower);
  const { days } = dayAndClock(nanos);
  if (months !== undefined) {
    const { year, month } = civilFromDays(days);
    return nanosOf(daysFromCivil(year, month - ((month - 1) % months), 1), 0n);
  }
  if (size === undefined || size < 1_000_000n) throw badUnit(unit, kind);
  if (lower === 'week') return nanosOf(days - isoDayOfWeek(days) + 1, 0n);
  return checkedNanos(floorTo(nanos, size));
}

export function addUnits(unit: string, count: bigint, nanos: bigint, kind = 'Timestamp'): bigint {
  const lower = unit.toLowerCase();
  const months = MONTH_UNITS[lower];
  if (months !== undefined) {
    const total = count * BigInt(months);
    if (total < -120_000n || total > 120_000n) throw new Error('timestamp out of range');
    return addMonths(nanos, Number(total));
  }
  const size = UNIT_NANOS.get(lower);
  if (size === undefined) throw badUnit(unit, kind);
  return checkedNanos(nanos + count * size);
}

/**
 * The number of whole units from one time to the other, truncated toward zero. Months are those of
 * the calendar.
 */
export function differenceIn(unit: string, from: bigint, to: bigint, kind = 'Timestamp'): bigint {
  const lower = unit.toLowerCase();
  const months = MONTH_UNITS[lower];
  if (months !== undefined) return BigInt(Math.trunc(monthsBetween(from, to) / months) + 0);
  const size = UNIT_NANOS.get(lower);
  if (size === undefined) throw badUnit(unit, kind);
  return (to - from) / size;
}

function monthsBetween(from: bigint, to: bigint): number {
  const [a, b] = [dayAndClock(from), dayAndClock(to)];
  const [start, end] = [civilFromDays(a.days), civilFromDays(b.days)];
  const whole = (end.year - start.year) * 12 + end.month - start.month;
  if (whole === 0) return 0;
  const reached = BigInt(addMonthsToDays(a.days, whole)) * NANOS_PER_DAY + a.clock;
  if (whole > 0 && reached > to) return whole - 1;
  if (whole < 0 && reached < to) return whole + 1;
  return whole;
}

const TIME_UNITS = ['millisecond', 'second', 'minute', 'hour'];
const DATE_UNITS = ['day', 'week', 'month', 'quarter', 'year'];

function checkUnit(unit: string, units: readonly string[], kind: string): void {
  if (!units.includes(unit.toLowerCase())) throw badUnit(unit, kind);
}

/**
 * Each entry is computed from the start, so a day clamped to the end of a short month is restored
 * in longer ones.
 */
function monthSequence<T extends number | bigint>(
  range: { readonly start: T; readonly stop: T; readonly months: number },
  add: (from: T, months: number) => T,
): readonly T[] {
  const { start, stop, months } = range;
  if (months === 0) throw new Error('step must not be zero');
  if (months > 0 ? stop < start : stop > start) {
    throw new Error(
      'sequence stop value should be greater than or equal to start value if step is greater ' +
        'than zero otherwise stop should be less than or equal to start',
    );
  }
  const entries: T[] = [];
  for (let at = start; months > 0 ? at <= stop : at >= stop;) {
    if (entries.length === SEQUENCE_ENTRIES_MAX) {
      throw new Error(
        `result of sequence function must not have more than ${SEQUENCE_ENTRIES_MAX} entries`,
      );
    }
    entries.push(at);
    at = add(start, months * entries.length);
  }
  return entries;
}

export const timeFunctions = defineFunctions({
  'fn_date_text(integer) -> varchar': formatDate,
  'fn_time_text(bigint) -> varchar': formatTime,
  'fn_timestamp_text(bigint) -> varchar': formatTimestamp,
  'fn_day_second_text(bigint) -> varchar': formatIntervalDaySecond,
  'fn_year_month_text(integer) -> varchar': formatIntervalYearMonth,
  'fn_parse_date(varchar) -> integer': parseDate,
  'fn_parse_time(varchar) -> bigint': parseTime,
  'fn_parse_timestamp(varchar) -> bigint': parseTimestamp,
  'fn_from_iso8601_timestamp(varchar) -> bigint': parseIsoTimestamp,
  'fn_from_iso8601_date(varchar) -> integer': parseIsoDate,
  'fn_parse_duration(varchar) -> bigint': parseDuration,
  'fn_date_format(bigint, varchar) -> varchar': (nanos, format) => printDate(mysql(format), nanos),
  'fn_date_parse(varchar, varchar) -> bigint': (text, format) => readDate(mysql(format), text),
  'fn_format_datetime(bigint, varchar) -> varchar': (nanos, format) =>
    printDate(joda(format), nanos),
  'fn_parse_datetime(varchar, varchar) -> bigint': (text, format) => readDate(joda(format), text),
  'fn_timestamp_add_months(bigint, integer) -> bigint': addMonths,
  'fn_date_add_months(integer, integer) -> integer': addMonthsToDays,
  'fn_timestamp_month_sequence(bigint, bigint, integer) -> bigint[]': (start, stop, months) =>
    monthSequence({ start, stop, months }, addMonths),
  'fn_date_month_sequence(integer, integer, integer) -> integer[]': (start, stop, months) =>
    monthSequence({ start, stop, months }, addMonthsToDays),
  'fn_bin(bigint, bigint) -> bigint': (nanos, interval) => {
    if (interval <= 0n) throw new Error('bin interval must be positive');
    return checkedNanos(floorTo(nanos, interval));
  },
  'fn_timestamp_trunc(varchar, bigint) -> bigint': (unit, nanos) => truncateTo(unit, nanos),
  'fn_date_trunc(varchar, integer) -> integer': (unit, days) => {
    checkUnit(unit, DATE_UNITS, 'DATE');
    return Number(truncateTo(unit, BigInt(days) * NANOS_PER_DAY, 'DATE') / NANOS_PER_DAY);
  },
  'fn_time_trunc(varchar, bigint) -> bigint': (unit, clock) => {
    checkUnit(unit, TIME_UNITS, 'Time');
    return truncateTo(unit, clock, 'Time');
  },
  'fn_timestamp_add(varchar, bigint, bigint) -> bigint': (unit, count, nanos) =>
    addUnits(unit, count, nanos),
  'fn_date_add(varchar, bigint, integer) -> integer': (unit, count, days) => {
    checkUnit(unit, DATE_UNITS, 'DATE');
    return Number(addUnits(unit, count, BigInt(days) * NANOS_PER_DAY, 'DATE') / NANOS_PER_DAY);
  },
  'fn_time_add(varchar, bigint, bigint) -> bigint': (unit, count, clock) => {
    checkUnit(unit, TIME_UNITS, 'Time');
    const size = UNIT_NANOS.get(unit.toLowerCase()) ?? 0n;
    const moved = (clock + ((count * size) % NANOS_PER_DAY)) % NANOS_PER_DAY;
    return moved < 0n ? moved + NANOS_PER_DAY : moved;
  },
  'fn_timestamp_diff(varchar, bigint, bigint) -> bigint': (unit, from, to) =>
    differenceIn(unit, from, to),
  'fn_date_diff(varchar, integer, integer) -> bigint': (unit, from, to) => {
    checkUnit(unit, DATE_UNITS, 'DATE');
    return differenceIn(unit, BigInt(from) * NANOS_PER_DAY, BigInt(to) * NANOS_PER_DAY, 'DATE');
  },
  'fn_time_diff(varchar, bigint, bigint) -> bigint': (unit, from, to) => {
    checkUnit(unit, TIME_UNITS, 'Time');
    return differenceIn(unit, from, to, 'Time');
  },
});
