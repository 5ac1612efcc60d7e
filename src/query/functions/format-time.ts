/**
 * Formats dates, times and timestamps. Seconds always have nine decimals, and there is no time
 * zone. It is used by casts and by the result page encoder, which holds 64-bit values as two
 * halves.
 */
import {
  civilFromDays,
  SECONDS_PER_DAY,
  splitCells,
  splitNanos,
} from '../../base/time/calendar.ts';

export function pad(value: number, width: number): string {
  return String(value).padStart(width, '0');
}

const PAIRS = Array.from({ length: 100 }, (_, value) => pad(value, 2));

function pair(value: number): string {
  return PAIRS[value] ?? '';
}

/** The last formatted day is cached, because consecutive result rows usually share their day. */
let lastDays = 0;
let lastDate = '1970-01-01';

export function formatDate(days: number): string {
  if (days === lastDays) return lastDate;
  const { year, month, day } = civilFromDays(days);
  lastDate = `${formatYear(year)}-${pair(month)}-${pair(day)}`;
  lastDays = days;
  return lastDate;
}

/** The year with at least four digits. A year before 0 has its sign before them. */
function formatYear(year: number): string {
  return year < 0 ? `-${pad(-year, 4)}` : pad(year, 4);
}

function formatClock(secondOfDay: number, nanos: number): string {
  const hour = Math.floor(secondOfDay / 3600);
  const minute = Math.floor(secondOfDay / 60) % 60;
  const second = secondOfDay % 60;
  return `${pair(hour)}:${pair(minute)}:${pair(second)}.${String(1_000_000_000 + nanos).slice(1)}`;
}

/** `YYYY-MM-DD HH:MM:SS.nnnnnnnnn` of nanoseconds since the epoch. */
export function formatTimestamp(time: bigint): string {
  const { seconds, nanos } = splitNanos(time);
  const days = Math.floor(seconds / SECONDS_PER_DAY);
  return `${formatDate(days)} ${formatClock(seconds - days * SECONDS_PER_DAY, nanos)}`;
}

/** An offset from UTC in hours and minutes, such as `+05:30`. */
export function formatOffset(seconds: number, separator: string): string {
  const minutes = Math.floor(Math.abs(seconds) / 60);
  return `${seconds < 0 ? '-' : '+'}${pair(Math.floor(minutes / 60))}${separator}${pair(minutes % 60)}`;
}

/** `HH:MM:SS.nnnnnnnnn` of nanoseconds of the day. */
export function formatTime(nanosOfDay: bigint): string {
  const { seconds, nanos } = splitNanos(nanosOfDay);
  return formatClock(seconds, nanos);
}

export function formatTimeCells(lo: number, hi: number): string {
  const { seconds, nanos } = splitCells(lo, hi);
  return formatClock(seconds, nanos);
}

/** Intervals as text: `[-]D HH:MM:SS.nnnnnnnnn` and `[-]Y-M`. */
export function formatIntervalDaySecond(interval: bigint): string {
  const magnitude = interval < 0n ? -interval : interval;
  const { seconds, nanos } = splitNanos(magnitude);
  const days = Math.floor(seconds / SECONDS_PER_DAY);
  return `${interval < 0n ? '-' : ''}${days} ${formatClock(seconds % SECONDS_PER_DAY, nanos)}`;
}

export function formatIntervalYearMonth(months: number): string {
  const magnitude = Math.abs(months);
  return `${months < 0 ? '-' : ''}${Math.floor(magnitude / 12)}-${magnitude % 12}`;
}
