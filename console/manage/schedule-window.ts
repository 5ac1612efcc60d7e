/**
 * Fits the time window of a scheduled query to its bins and its schedule:
 *
 *     time >= bin(@scheduled_runtime, WIDTH) - LOOKBACK AND time < bin(@scheduled_runtime, WIDTH)
 *
 * A run overwrites the rows that earlier runs wrote for the same bins, so both bounds must be bin
 * boundaries. The lookback must cover the longest gap between two runs, or bins are skipped. Bins
 * in a time zone differ in length, so there the lower bound is put into a bin again.
 */
import { longestGapMs, parseSchedule } from '../../src/base/time/schedule.ts';
import { type Token, tokenize } from '../../src/query/parse/api.ts';

export interface FittedWindow {
  readonly statement: string;
  /** Describes what each run computes, or why the window cannot be fitted. May be empty. */
  readonly notice: string;
  readonly isWarning: boolean;
}

const SECOND_MS = 1000;
const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;
const DAY_MS = 86_400_000;
/** Fixed-length units, whose boundaries match those of `bin()`. */
const UNITS_MS = new Map([
  ['millisecond', 1],
  ['second', SECOND_MS],
  ['minute', MINUTE_MS],
  ['hour', HOUR_MS],
  ['day', DAY_MS],
]);
const SUFFIXES = Object.entries({ d: DAY_MS, h: HOUR_MS, m: MINUTE_MS, s: SECOND_MS });

const BOUND = String.raw`(?:@scheduled_runtime|bin\(\s*@scheduled_runtime\s*,\s*[\w.]+\s*\))`;
const WINDOW = new RegExp(
  String.raw`\btime\s*>=\s*${BOUND}\s*-\s*([\w.]+)\s+AND\s+time\s*<\s*${BOUND}(?!\s*[-+])`,
  'gi',
);
const ZONED_BIN = /(\bbin\([^()']*),\s*('[^']*')\s*\)/gi;
const ZONED_WINDOW =
  /time >= bin\(bin\(@scheduled_runtime, (\w+), '[^']*'\) - (\w+), \1, '[^']*'\) AND time < bin\(@scheduled_runtime, \1, '[^']*'\)/g;
const CURRENT_TIME = ['AGO', 'NOW', 'CURRENT_TIMESTAMP', 'CURRENT_DATE'];
const RISK =
  'Make sure that each run reads whole bins, or partial results overwrite complete ones.';

/** Returns the condition that selects the bins ending within `lookbackMs` before a run. */
export function windowCondition(widthMs: number, lookbackMs: number, zone?: string): string {
  const grid = intervalText(widthMs) + (zone === undefined ? '' : `, ${zone}`);
  const end = `bin(@scheduled_runtime, ${grid})`;
  const wholeBinsMs = Math.max(1, Math.ceil(lookbackMs / widthMs)) * widthMs;
  const start = `${end} - ${intervalText(wholeBinsMs)}`;
  return `time >= ${zone === undefined ? start : `bin(${start}, ${grid})`} AND time < ${end}`;
}

/** A lookback that is longer than necessary is kept, because it picks up rows that arrive late. */
export function fitWindow(statement: string, expression: string, nowMs: number): FittedWindow {
  const warn = (notice: string) => ({ statement, notice, isWarning: true });
  const unchanged = { statement, notice: '', isWarning: false };
  const schedule = parseSchedule(expression);
  if (schedule === undefined)
    return warn('The schedule is not a valid rate() or cron() expression.');
  const gapMs = longestGapMs(schedule, nowMs);

  const plain = statement.replaceAll(
    ZONED_WINDOW,
    'time >= bin(@scheduled_runtime, $1) - $2 AND time < bin(@scheduled_runtime, $1)',
  );
  const zones = [...plain.matchAll(ZONED_BIN)].map(([, , zone]) => zone);
  const lookbacks = [...plain.matchAll(WINDOW)].map(([, text = '']) => msOf(tokenize(text)));
  if (lookbacks.length === 0 || !lookbacks.every((ms) => ms !== undefined)) {
    const example = windowCondition(HOUR_MS, gapMs);
    return warn(`The time window cannot be checked unless it has the form ${example}. ${RISK}`);
  }
  const tokens = tokenize(plain.replaceAll(WINDOW, 'true').replaceAll(ZONED_BIN, '$1)'));
  if (tokens.some(({ word }) => CURRENT_TIME.includes(word))) {
    return warn(`The statement uses the current time, which can cut through a bin. ${RISK}`);
  }
  const widths = binWidths(tokens);
  const hasOtherGroups = widths.length === 0 && tokens.some(({ word }) => word === 'GROUP');
  const mixesZones = zones.length > 0 && (zones.length < widths.length || new Set(zones).size > 1);
  if (hasOtherGroups || mixesZones || !widths.every((ms) => ms !== undefined)) {
    return warn(`The time window can only be fitted to bins such as bin(time, 1h). ${RISK}`);
  }
  if (widths.length === 0) {
    if (Math.min(...lookbacks) >= gapMs) return unchanged;
    return warn(`Runs are up to ${intervalText(gapMs)} apart, so this time window skips rows.`);
  }
  const condition = windowCondition(
    widths.reduce((a, b) => (a / greatestCommonDivisor(a, b)) * b),
    Math.max(gapMs, ...lookbacks),
    zones[0],
  );
  const notice = `Each run computes whole bins, with this time window: ${condition}`;
  return { statement: plain.replaceAll(WINDOW, condition), notice, isWarning: false };
}

/** The width of each `bin()` and `date_trunc()`; undefined where a window cannot be aligned to it. */
function binWidths(tokens: readonly Token[]): readonly (number | undefined)[] {
  return tokens.flatMap(({ word }, at) => {
    if ((word !== 'BIN' && word !== 'DATE_TRUNC') || tokens[at + 1]?.text !== '(') return [];
    const end = tokens.findIndex(({ text }, index) => index > at && text === ')');
    const inner = tokens.slice(at + 2, end);
    const comma = inner.findIndex(({ text }) => text === ',');
    const [first, second] = [inner.slice(0, comma), inner.slice(comma + 1)];
    if (word === 'BIN') return [isTimeColumn(first) ? msOf(second) : undefined];
    const unit = first.length === 1 ? first[0]?.text.toLowerCase() : undefined;
    return [isTimeColumn(second) ? UNITS_MS.get(unit ?? '') : undefined];
  });
}

function isTimeColumn(tokens: readonly Token[]): boolean {
  return /^(\w+\.)?time$/i.test(tokens.map(({ text }) => text).join(''));
}

/** The length of `15m` or `INTERVAL '15' MINUTE`, if it is a whole number of milliseconds. */
function msOf(interval: readonly Token[]): number | undefined {
  const tokens = interval.filter(({ kind }) => kind !== 'end');
  const [first, count, unit] = tokens;
  const isLong = tokens.length === 3 && first?.word === 'INTERVAL';
  if (!isLong && tokens.length !== 1) return undefined;
  const unitMs = UNITS_MS.get((isLong ? unit?.word.toLowerCase() : first?.unit) ?? '') ?? 0;
  const ms = Number((isLong ? count : first)?.text) * unitMs;
  return Number.isInteger(ms) && ms > 0 ? ms : undefined;
}

export function intervalText(ms: number): string {
  const [suffix, unitMs] = SUFFIXES.find(([, each]) => ms % each === 0) ?? ['ms', 1];
  return `${ms / unitMs}${suffix}`;
}

function greatestCommonDivisor(a: number, b: number): number {
  return b === 0 ? a : greatestCommonDivisor(b, a % b);
}
