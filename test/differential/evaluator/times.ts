/** The evaluator's functions of times. */
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../dataset.ts';
import { type Interval, Time, Unsupported, type Value } from './values.ts';

/** The offsets in winter, when all rows of a dataset lie. */
const OFFSETS_MS: Readonly<Record<string, number>> = {
  UTC: 0,
  'Europe/Berlin': HOUR_MS,
  'Asia/Kathmandu': 5 * HOUR_MS + 45 * MINUTE_MS,
  '-00:07': -7 * MINUTE_MS,
};

export const UNITS_MS: Readonly<Record<string, number>> = {
  millisecond: 1,
  second: 1000,
  minute: MINUTE_MS,
  hour: HOUR_MS,
  day: DAY_MS,
  week: 7 * DAY_MS,
};

const MONDAY = new Time(4 * DAY_MS);

export function parseTime(text: string): Time {
  return new Time(Date.parse(`${text.replace(' ', 'T').slice(0, 23)}Z`));
}

function inZone({ ms }: Time, zone: string): Time {
  const offsetMs = OFFSETS_MS[zone];
  if (offsetMs === undefined) throw new Unsupported(`the zone ${zone}`);
  return new Time(ms, offsetMs);
}

/** Returns the start of the bin on the clocks of the time's zone. The origin is a local time. */
function startOf(time: Time, width: Interval, origin = new Time(0)): Time {
  const localMs = time.local.getTime();
  const at = (ms: number) => new Time(ms - time.offsetMs, time.offsetMs);
  if ('ms' in width) return at(origin.ms + Math.floor((localMs - origin.ms) / width.ms) * width.ms);
  const monthsOf = (date: Date) => 12 * date.getUTCFullYear() + date.getUTCMonth();
  const months = monthsOf(time.local) - monthsOf(origin.local);
  for (let bin = Math.floor(months / width.months); ; bin--) {
    const start = plusMonths(origin.local, bin * width.months);
    if (start <= localMs) return at(start);
  }
}

/** A month that lacks the date's day has its last day instead. */
function plusMonths(date: Date, months: number): number {
  const [year, month] = [date.getUTCFullYear(), date.getUTCMonth() + months];
  const lastDay = new Date(Date.UTC(year, month + 1, 0)).getUTCDate();
  return Date.UTC(year, month, Math.min(date.getUTCDate(), lastDay)) + (date.getTime() % DAY_MS);
}

function truncated(unit: string, time: Time): Time {
  if (unit === 'month' || unit === 'year')
    return startOf(time, { months: unit === 'year' ? 12 : 1 });
  return startOf(time, { ms: UNITS_MS[unit]! }, MONDAY);
}

function dayOfYear(time: Time): number {
  return Math.floor((time.ms - truncated('year', time).ms) / DAY_MS) + 1;
}

/** A week belongs to the year of its Thursday. */
function weekOf(time: Time): number {
  const thursday = new Time(truncated('week', time).ms + 3 * DAY_MS, time.offsetMs);
  return Math.ceil(dayOfYear(thursday) / 7);
}

function formatted(time: Time, format: string): string {
  const iso = time.local.toISOString();
  const fields: Readonly<Record<string, string>> = {
    Y: iso.slice(0, 4),
    m: iso.slice(5, 7),
    d: iso.slice(8, 10),
    H: iso.slice(11, 13),
    i: iso.slice(14, 16),
    j: String(dayOfYear(time)).padStart(3, '0'),
    p: time.local.getUTCHours() < 12 ? 'AM' : 'PM',
  };
  return format.replace(/%(.)/g, (_, letter: string) => fields[letter]!);
}

function bin(time: Time, width: Interval, ...further: (string | Time)[]): Time {
  const zone = further.find((each) => typeof each === 'string');
  const origin = further.find((each) => each instanceof Time);
  if (zone === undefined) return startOf(time, width, origin);
  return new Time(startOf(inZone(time, zone), width, origin).ms);
}

export const TIME_FUNCTIONS: Readonly<Record<string, (...values: never[]) => Value>> = {
  bin,
  at_timezone: inZone,
  from_milliseconds: (ms: bigint) => new Time(Number(ms)),
  date_trunc: truncated,
  date: (time: Time) => truncated('day', time),
  date_add: (unit: string, count: bigint, { ms, offsetMs }: Time) =>
    new Time(ms + Number(count) * UNITS_MS[unit]!, offsetMs),
  date_format: formatted,
  year: ({ local }: Time) => BigInt(local.getUTCFullYear()),
  month: ({ local }: Time) => BigInt(local.getUTCMonth() + 1),
  week: (time: Time) => BigInt(weekOf(time)),
  day: ({ local }: Time) => BigInt(local.getUTCDate()),
  day_of_week: ({ local }: Time) => BigInt(local.getUTCDay() || 7),
  hour: ({ local }: Time) => BigInt(local.getUTCHours()),
  minute: ({ local }: Time) => BigInt(local.getUTCMinutes()),
};
