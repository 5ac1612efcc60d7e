/** Functions of the samples in a window of time. They return ABSENT if these are too few. */
import { ABSENT } from '../samples.ts';
import { extreme, quantile, type ValueRange, variance } from './statistics.ts';
import { Changes, LAST_VALUES, Sums, type WindowLoop } from './window-loops.ts';

/** At least one sample, with times in (endMs − rangeMs, endMs]. */
export interface Window extends ValueRange {
  readonly times: Float64Array;
  /** As in Samples. */
  readonly lanes: readonly Float64Array[];
  readonly endMs: number;
  readonly rangeMs: number;
  /** The time of the step, which modifiers do not shift. */
  readonly nowMs: number;
  /** The scalar argument, if the function has one. */
  readonly parameter: number;
}

export type RangeFunction = (window: Window) => number;

export const RANGE_FUNCTIONS = new Map<string, RangeFunction | WindowLoop>([
  ['avg_over_time', new Sums('mean')],
  ['changes', (window) => countPairs(window, (a, b) => a !== b && !Object.is(a, b))],
  ['count_over_time', ({ from, until }) => until - from],
  ['delta', new Changes('delta')],
  ['deriv', (window) => fittedLine(window, window.times[window.from]!)?.slope ?? ABSENT],
  ['first_over_time', ({ values, from }) => values[from]!],
  ['idelta', (window) => lastChange(window, false)],
  ['increase', new Changes('increase')],
  ['irate', (window) => lastChange(window, true)],
  ['last_over_time', LAST_VALUES],
  ['max_over_time', (window) => extreme(window, 1)],
  ['min_over_time', (window) => extreme(window, -1)],
  ['predict_linear', predict],
  ['present_over_time', () => 1],
  ['quantile_over_time', (window) => quantile(window, window.parameter)],
  ['rate', new Changes('rate')],
  ['resets', (window) => countPairs(window, (a, b) => b < a)],
  ['stddev_over_time', (window) => Math.sqrt(variance(window))],
  ['stdvar_over_time', variance],
  ['sum_over_time', new Sums('sum')],
]);

/** These return one of the samples, which is therefore still of the same metric. */
export const NAME_KEEPING_FUNCTIONS = ['first_over_time', 'last_over_time'];

function countPairs({ values, from, until }: Window, test: (a: number, b: number) => boolean) {
  let count = 0;
  for (let at = from + 1; at < until; at++) if (test(values[at - 1]!, values[at]!)) count++;
  return count;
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
