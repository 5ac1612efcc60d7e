/** The time range used by macros: either relative to now, or between two timestamps. */
import { dateTimeText } from '../times.ts';

export type TimeRange =
  | { readonly kind: 'last'; readonly ms: number }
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
  const { kind, ms, fromMs, toMs } = Object(value);
  const isMs = (each: unknown) => typeof each === 'number' && Math.abs(each) < DATE_MS_MAX;
  return kind === 'last' ? isMs(ms) : kind === 'between' && isMs(fromMs) && isMs(toMs);
}

export function boundsOf(range: TimeRange, nowMs: number): { fromMs: number; toMs: number } {
  if (range.kind === 'last') return { fromMs: nowMs - range.ms, toMs: nowMs };
  return { fromMs: range.fromMs, toMs: range.toMs };
}

export function intervalMsOf({ fromMs, toMs }: { fromMs: number; toMs: number }): number {
  const exact = (toMs - fromMs) / BINS;
  return STEPS.find((step) => step >= exact) ?? 30 * DAY;
}

export function rangeLabel(range: TimeRange): string {
  if (range.kind === 'between') return betweenLabel(range);
  const preset = PRESETS.find(({ ms }) => ms === range.ms);
  return preset?.label ?? `last ${Math.round(range.ms / MINUTE)} minutes`;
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
