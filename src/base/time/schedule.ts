/**
 * Reads schedule expressions of scheduled queries, which are in UTC and precise to the minute:
 *
 *     rate(5 minutes)            counted from the creation of the query
 *     cron(0/15 8-18 ? * MON-FRI *)    minutes hours day-of-month month day-of-week year
 *
 * One of the two day fields must be `?` or `*`. Days of the week are numbered from 1, which is
 * Sunday.
 */
import { assert } from '../assert.ts';

export type Schedule =
  | { readonly kind: 'rate'; readonly periodMs: number }
  | {
      readonly kind: 'cron';
      readonly minutes: readonly number[];
      readonly hours: readonly number[];
      readonly months: ReadonlySet<number>;
      readonly years: ReadonlySet<number>;
      readonly isDay: DayTest;
    };

interface Day {
  readonly year: number;
  /** Month from 1 to 12. */
  readonly month: number;
  readonly day: number;
  /** Day of the week from 1, which is Sunday, to 7. */
  readonly weekday: number;
  readonly daysInMonth: number;
}

type DayTest = (day: Day) => boolean;

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const UNITS_MS = { minute: MINUTE_MS, hour: 3_600_000, day: DAY_MS } as const;
const YEAR_MAX = 2199;
/** Dates fall on the same days of the week again after 28 years. */
const CALENDAR_CYCLE_MS = 28 * 365.25 * DAY_MS;
const MONTHS = ['JAN', 'FEB', 'MAR', 'APR', 'MAY', 'JUN', 'JUL', 'AUG', 'SEP', 'OCT', 'NOV', 'DEC'];
const WEEKDAYS = ['SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT'];
const SATURDAY = 7;

/** Undefined when the expression is not valid. */
export function parseSchedule(expression: string): Schedule | undefined {
  const [, kind, inner = ''] = /^\s*(rate|cron)\s*\((.*)\)\s*$/.exec(expression) ?? [];
  if (kind === 'rate') return parseRate(inner);
  return kind === 'cron' ? parseCron(inner.trim().split(/\s+/)) : undefined;
}

/** The first run after `afterMs`; undefined when no more runs follow. */
export function nextRun(
  schedule: Schedule,
  { afterMs, createdMs }: { readonly afterMs: number; readonly createdMs: number },
): number | undefined {
  if (schedule.kind === 'cron') return nextOfCron(schedule, afterMs);
  const { periodMs } = schedule;
  const passed = Math.floor((afterMs - createdMs) / periodMs);
  return createdMs + Math.max(1, passed + 1) * periodMs;
}

/** The longest time between two consecutive runs from `fromMs` on; 0 if there is at most one run. */
export function longestGapMs(schedule: Schedule, fromMs: number): number {
  if (schedule.kind === 'rate') return schedule.periodMs;
  const times = schedule.hours.flatMap((hour) => schedule.minutes.map((each) => hour * 60 + each));
  const [first = 0] = times;
  const withinDay = times.map((time, at) => time - (times[at - 1] ?? first));
  let longestMs = Math.max(...withinDay) * MINUTE_MS;
  // All days with runs have them at the same times, so it is enough to visit each day's last run.
  const lastOfDayMs = (times.at(-1) ?? 0) * MINUTE_MS;
  let runMs = nextOfCron(schedule, fromMs);
  const untilMs = (runMs ?? 0) + CALENDAR_CYCLE_MS;
  while (runMs !== undefined && runMs < untilMs) {
    const lastMs = Math.floor(runMs / DAY_MS) * DAY_MS + lastOfDayMs;
    runMs = nextOfCron(schedule, lastMs);
    longestMs = Math.max(longestMs, (runMs ?? lastMs) - lastMs);
  }
  return longestMs;
}

function parseRate(inner: string): Schedule | undefined {
  const [, digits, unit, plural] =
    /^\s*([1-9]\d{0,8})\s+(minute|hour|day)(s?)\s*$/.exec(inner) ?? [];
  if (digits === undefined || (digits !== '1' && plural === '')) return undefined;
  return { kind: 'rate', periodMs: Number(digits) * UNITS_MS[unit as keyof typeof UNITS_MS] };
}

function parseCron(fields: readonly string[]): Schedule | undefined {
  const [minute = '', hour = '', dayOfMonth = '', month = '', dayOfWeek = '', year = ''] = fields;
  if (fields.length !== 6) return undefined;
  const minutes = valuesOf(minute, { min: 0, max: 59 });
  const hours = valuesOf(hour, { min: 0, max: 23 });
  const months = valuesOf(month, { min: 1, max: 12, names: MONTHS });
  const years = valuesOf(year, { min: 1970, max: YEAR_MAX });
  const isDay = dayTest(dayOfMonth, dayOfWeek);
  if (!(minutes && hours && months && years && isDay)) return undefined;
  return { kind: 'cron', minutes, hours, months: new Set(months), years: new Set(years), isDay };
}

interface FieldRules {
  readonly min: number;
  readonly max: number;
  /** Names for the first values, in upper case. */
  readonly names?: readonly string[];
}

/** The values in ascending order; undefined when the field is not valid. */
function valuesOf(field: string, rules: FieldRules): readonly number[] | undefined {
  const values = new Set<number>();
  for (const part of field.split(',')) {
    const [range = '', step, ...more] = part.split('/');
    const bounds = boundsOf(range, step !== undefined, rules);
    const by = step === undefined ? 1 : Number(/^[1-9]\d*$/.exec(step)?.[0]);
    if (bounds === undefined || Number.isNaN(by) || more.length > 0) return undefined;
    for (let value = bounds.from; value <= bounds.to; value += by) values.add(value);
  }
  return values.size === 0 ? undefined : [...values].sort((a, b) => a - b);
}

function boundsOf(range: string, isOpen: boolean, rules: FieldRules) {
  if (range === '*') return { from: rules.min, to: rules.max };
  const [first = '', last, ...more] = range.split('-');
  const from = numberOf(first, rules);
  const to = last === undefined ? (isOpen ? rules.max : from) : numberOf(last, rules);
  return from === undefined || to === undefined || more.length > 0 ? undefined : { from, to };
}

function numberOf(text: string, { min, max, names = [] }: FieldRules): number | undefined {
  const named = names.indexOf(text.toUpperCase());
  const value = named < 0 ? Number(/^\d+$/.exec(text)?.[0]) : named + 1;
  return value >= min && value <= max ? value : undefined;
}

function dayTest(dayOfMonth: string, dayOfWeek: string): DayTest | undefined {
  const isAny = (field: string): boolean => field === '?' || field === '*';
  if (dayOfMonth === '?' && dayOfWeek === '?') return undefined;
  if (isAny(dayOfWeek)) return isAny(dayOfMonth) ? () => true : monthDayTest(dayOfMonth);
  return isAny(dayOfMonth) ? weekDayTest(dayOfWeek) : undefined;
}

function monthDayTest(field: string): DayTest | undefined {
  if (field === 'L') return ({ day, daysInMonth }) => day === daysInMonth;
  const [, near] = /^(\d{1,2})W$/.exec(field) ?? [];
  const days = valuesOf(near ?? field, { min: 1, max: 31 });
  if (days === undefined) return undefined;
  if (near === undefined) return ({ day }) => days.includes(day);
  return (day) => day.day === nearestWorkday(Number(near), day);
}

/**
 * The nearest workday in the same month: usually the Friday before a Saturday, and the Monday after
 * a Sunday.
 */
function nearestWorkday(requested: number, { day, weekday, daysInMonth }: Day): number {
  const target = Math.min(requested, daysInMonth);
  const its = ((((weekday - 1 + target - day) % 7) + 7) % 7) + 1;
  if (its === SATURDAY) return target === 1 ? target + 2 : target - 1;
  if (its === 1) return target === daysInMonth ? target - 2 : target + 1;
  return target;
}

function weekDayTest(field: string): DayTest | undefined {
  const rules = { min: 1, max: 7, names: WEEKDAYS };
  if (field === 'L') return ({ weekday }) => weekday === SATURDAY;
  const [, name = '', which, nth] = /^(\w+?)(?:(L)|#([1-5]))$/.exec(field) ?? [];
  const one = numberOf(name, rules);
  if (one !== undefined && which !== undefined) {
    return ({ day, weekday, daysInMonth }) => weekday === one && day > daysInMonth - 7;
  }
  if (one !== undefined && nth !== undefined) {
    return ({ day, weekday }) => weekday === one && Math.ceil(day / 7) === Number(nth);
  }
  const days = valuesOf(field, rules);
  return days && (({ weekday }) => days.includes(weekday));
}

function nextOfCron(
  schedule: Extract<Schedule, { kind: 'cron' }>,
  afterMs: number,
): number | undefined {
  const firstMs = (Math.floor(afterMs / MINUTE_MS) + 1) * MINUTE_MS;
  let dayMs = Math.floor(firstMs / DAY_MS) * DAY_MS;
  for (let day = dayAt(dayMs); day.year <= YEAR_MAX; day = dayAt(dayMs)) {
    if (schedule.years.has(day.year) && schedule.months.has(day.month) && schedule.isDay(day)) {
      const earliest = Math.max(0, (firstMs - dayMs) / MINUTE_MS);
      const minute = firstMinute(schedule, earliest);
      if (minute !== undefined) return dayMs + minute * MINUTE_MS;
    }
    dayMs += DAY_MS;
  }
  return undefined;
}

/** The first minute of the day from `earliest` on. */
function firstMinute(
  { hours, minutes }: { readonly hours: readonly number[]; readonly minutes: readonly number[] },
  earliest: number,
): number | undefined {
  for (const hour of hours) {
    const minute = minutes.find((each) => hour * 60 + each >= earliest);
    if (minute !== undefined) return hour * 60 + minute;
  }
  return undefined;
}

function dayAt(ms: number): Day {
  const date = new Date(ms);
  const [year, month] = [date.getUTCFullYear(), date.getUTCMonth() + 1];
  const daysInMonth = new Date(Date.UTC(year, month, 0)).getUTCDate();
  assert(daysInMonth >= 28, 'a month has four weeks');
  return { year, month, day: date.getUTCDate(), weekday: date.getUTCDay() + 1, daysInMonth };
}
