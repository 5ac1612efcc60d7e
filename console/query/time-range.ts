/** The time range used by macros: either relative to now, or between two timestamps. */
import { FUTURE_WINDOW_MS } from '../../src/base/limits/write.ts';
import { dateTimeText } from '../times.ts';

export type TimeRange =
  // From `ms` before now until `aheadMs` after now.
  | { readonly kind: 'last'; readonly ms: number; readonly aheadMs?: number | undefined }
  | { readonly kind: 'between'; readonly fromMs: number; readonly toMs: number };

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

export const LAST_HOUR = { kind: 'last', ms: HOUR } as const satisfies TimeRange;

export const PRESETS: readonly { readonly ms: number; readonly label: string }[] = [
  { ms: 5 * MINUTE, label: 'last 5 minutes' },
  { ms: 15 * MINUTE, label: 'last 15 minutes' },
  { ms: HOUR, label: 'last hour' },
  { ms: 3 * HOUR, label: 'last 3 hours' },
  { ms: 12 * HOUR, label: 'last 12 hours' },
  { ms: DAY, label: 'last day' },
  { ms: 7 * DAY, label: 'last 7 days' },
  { ms: 30 * DAY, label: 'last 30 days' },
  { ms: 365 * DAY, label: 'last year' },
];

/** The choices for how far a relative range reaches into the future. */
export const AHEAD_PRESETS: readonly number[] = [0, HOUR, 12 * HOUR, DAY, 7 * DAY, 30 * DAY];

/** Round bin widths that are easy to read. */
const STEPS = [
  ...[1, 2, 5, 10, 20, 50, 100, 200, 500],
  ...[1, 2, 5, 10, 15, 30].map((n) => n * SECOND),
  ...[1, 2, 5, 10, 15, 30].map((n) => n * MINUTE),
  ...[1, 2, 3, 6, 12].map((n) => n * HOUR),
  ...[1, 2, 7, 30].map((n) => n * DAY),
];
/** The approximate number of bins that a chart displays well. */
const BINS = 400;

/** The range of JavaScript's dates. */
const DATE_MS_MAX = 8.6e15;

export function isTimeRange(value: unknown): value is TimeRange {
  const { kind, ms, aheadMs = 0, fromMs, toMs } = Object(value);
  const isMs = (each: unknown) => typeof each === 'number' && Math.abs(each) < DATE_MS_MAX;
  if (kind === 'last') return isMs(ms) && isMs(aheadMs);
  return kind === 'between' && isMs(fromMs) && isMs(toMs);
}

export function boundsOf(range: TimeRange, nowMs: number): { fromMs: number; toMs: number } {
  if (range.kind === 'last')
    return { fromMs: nowMs - range.ms, toMs: nowMs + (range.aheadMs ?? 0) };
  return { fromMs: range.fromMs, toMs: range.toMs };
}

/**
 * Returns how far a range reaches into the future. The end of a fixed range is rounded up to hours
 * or days, and does not count if it only allows for clocks that are a little ahead.
 */
export function aheadMsOf(range: TimeRange, nowMs: number): number {
  if (range.kind === 'last') return range.aheadMs ?? 0;
  const exactMs = range.toMs - nowMs;
  if (exactMs <= FUTURE_WINDOW_MS) return 0;
  const unitMs = exactMs > 12 * HOUR ? DAY : HOUR;
  return Math.ceil(exactMs / unitMs) * unitMs;
}

/** Returns a range that ends now and moves with the clock, and covers the past part of `range`. */
export function pastOf(range: TimeRange, nowMs: number): TimeRange {
  if (range.kind === 'last') return { kind: 'last', ms: range.ms };
  const ms = Math.max(HOUR, nowMs - range.fromMs);
  return { kind: 'last', ms: PRESETS.find((preset) => preset.ms >= ms)?.ms ?? ms };
}

export function intervalMsOf({ fromMs, toMs }: { fromMs: number; toMs: number }): number {
  const exact = (toMs - fromMs) / BINS;
  return STEPS.find((step) => step >= exact) ?? 30 * DAY;
}

export function rangeLabel(range: TimeRange): string {
  if (range.kind === 'between') return betweenLabel(range);
  const preset = PRESETS.find(({ ms }) => ms === range.ms);
  const past = preset?.label ?? `last ${lengthText(range.ms)}`;
  return range.aheadMs ? `${past} and ${aheadLabel(range.aheadMs)}` : past;
}

/** Formats `next hour` or `next 2 days`. */
export function aheadLabel(aheadMs: number): string {
  return `next ${lengthText(aheadMs)}`;
}

function lengthText(ms: number): string {
  const [unitMs, unit] =
    ms >= DAY ? [DAY, 'day'] : ms >= HOUR ? [HOUR, 'hour'] : [MINUTE, 'minute'];
  const count = Math.round(ms / unitMs);
  return count === 1 ? unit : `${count} ${unit}s`;
}

/** Formats `2026-01-31 09:30 – 09:45`. Short ranges include seconds; a date is not repeated. */
function betweenLabel({ fromMs, toMs }: { fromMs: number; toMs: number }): string {
  const length =
    toMs - fromMs < 10 * MINUTE ? '2026-01-31 09:30:15'.length : '2026-01-31 09:30'.length;
  const [from, to] = [fromMs, toMs].map((ms) => dateTimeText(ms).slice(0, length)) as [
    string,
    string,
  ];
  const isSameDay = from.slice(0, 10) === to.slice(0, 10);
  return `${from} – ${isSameDay ? to.slice(11) : to}`;
}
