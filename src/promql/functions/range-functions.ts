/** Functions of the samples in a window of time. They return ABSENT if these are too few. */
import { ABSENT } from '../samples.ts';
import { extreme, mean, quantile, sum, type ValueRange, variance } from './statistics.ts';

/** At least one sample, with times in (endMs − rangeMs, endMs]. */
export interface Window extends ValueRange {
  readonly times: Float64Array;
  /** As in Samples. */
  readonly lanes: readonly Float64Array[];
  readonly endMs: number;
  readonly rangeMs: number;
  /** The last sample before `until` that is lower than its predecessor, or 0. */
  readonly lastDrop: number;
  /** The time of the step, which modifiers do not shift. */
  readonly nowMs: number;
  /** The scalar argument, if the function has one. */
  readonly parameter: number;
}

export type RangeFunction = (window: Window) => number;

export const lastValue: RangeFunction = ({ values, until }) => values[until - 1]!;

export const rate: RangeFunction = (window) =>
  extrapolatedChange(window, true, window.rangeMs / 1000);

export const RANGE_FUNCTIONS = new Map<string, RangeFunction>([
  ['avg_over_time', mean],
  ['changes', (window) => countPairs(window, (a, b) => a !== b && !Object.is(a, b))],
  ['count_over_time', ({ from, until }) => until - from],
  ['delta', (window) => extrapolatedChange(window, false, 1)],
  ['deriv', (window) => fittedLine(window, window.times[window.from]!)?.slope ?? ABSENT],
  ['first_over_time', ({ values, from }) => values[from]!],
  ['idelta', (window) => lastChange(window, false)],
  ['increase', (window) => extrapolatedChange(window, true, 1)],
  ['irate', (window) => lastChange(window, true)],
  ['last_over_time', lastValue],
  ['max_over_time', (window) => extreme(window, 1)],
  ['min_over_time', (window) => extreme(window, -1)],
  ['predict_linear', predict],
  ['present_over_time', () => 1],
  ['quantile_over_time', (window) => quantile(window, window.parameter)],
  ['rate', rate],
  ['resets', (window) => countPairs(window, (a, b) => b < a)],
  ['stddev_over_time', (window) => Math.sqrt(variance(window))],
  ['stdvar_over_time', variance],
  ['sum_over_time', (window) => sum(window)],
]);

/** These return one of the samples, which is therefore still of the same metric. */
export const NAME_KEEPING_FUNCTIONS = ['first_over_time', 'last_over_time'];

/** A series that is further than this many of its intervals from a window's edge ends within it. */
const EDGE_INTERVALS = 1.1;

function countPairs({ values, from, until }: Window, test: (a: number, b: number) => boolean) {
  let count = 0;
  for (let at = from + 1; at < until; at++) if (test(values[at - 1]!, values[at]!)) count++;
  return count;
}

/**
 * Extends the change between the first and last sample to the edges of the window, or by half an
 * interval where the series begins or ends. A counter restarts at 0, and is never negative.
 */
function extrapolatedChange(window: Window, isCounter: boolean, divisor: number): number {
  const { times, values, from, endMs } = window;
  const last = window.until - 1;
  const seconds = (times[last]! - times[from]!) / 1000;
  if (seconds === 0) return ABSENT;
  const initial = values[from]!;
  let change = values[last]! - initial;
  if (isCounter)
    for (let at = from; at < window.lastDrop; at++)
      if (values[at + 1]! < values[at]!) change += values[at]!;
  const interval = seconds / (last - from);
  let before = extension(times[from]! - (endMs - window.rangeMs), interval);
  if (isCounter && initial >= 0 && change > 0)
    before = Math.min(before, seconds * (initial / change));
  const covered = seconds + before + extension(endMs - times[last]!, interval);
  return change * (covered / seconds / divisor);
}

export function extension(gapMs: number, interval: number): number {
  return gapMs / 1000 < interval * EDGE_INTERVALS ? gapMs / 1000 : interval / 2;
}

function lastChange({ times, values, from, until }: Window, isRate: boolean): number {
  const last = until - 1;
  if (last === from || times[last] === times[last - 1]) return ABSENT;
  const change = values[last]! - values[last - 1]!;
  if (!isRate) return change;
  return (change < 0 ? values[last]! : change) / ((times[last]! - times[last - 1]!) / 1000);
}

/** Fits a line by least squares. It has the value `initial` at the origin. */
function fittedLine({ times, values, from, until }: Window, originMs: number) {
  const count = until - from;
  // Differences from the first value stay accurate if all values are large.
  const base = Number.isFinite(values[from]) ? values[from]! : 0;
  if (count < 2) return undefined;
  let [x, y, xx, xy] = [0, 0, 0, 0];
  for (let at = from; at < until; at++) {
    const seconds = (times[at]! - originMs) / 1000;
    const change = values[at]! - base;
    x += seconds;
    y += change;
    xx += seconds * seconds;
    xy += seconds * change;
  }
  const slope = (xy - (x * y) / count) / (xx - (x * x) / count);
  return { slope, initial: base + (y - slope * x) / count };
}

function predict(window: Window): number {
  const line = fittedLine(window, window.nowMs);
  return line === undefined ? ABSENT : line.initial + line.slope * window.parameter;
}
