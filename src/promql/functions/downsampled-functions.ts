/**
 * Functions of downsampled rows (base/rows/downsampling.ts). They are exact if the window consists
 * of whole bins. Otherwise its first and last row may stand for samples outside it, and count in
 * proportion to the time within.
 */
import type { DownsampledField } from '../../base/rows/downsampling.ts';
import { ABSENT } from '../samples.ts';
import type { RangeFunction, Window } from './range-functions.ts';
import { sum } from './statistics.ts';
import { extension } from './window-loops.ts';

export interface DownsampledFunction {
  /** The field that it reads as the value. */
  readonly field: DownsampledField;
  /**
   * What an exact result needs: a window that ends with a bin, one that also begins with a bin, or
   * samples of the window as they were written.
   */
  readonly needs: 'end' | 'edges' | 'last two samples' | 'all samples';
  /** Present if the rows of a view give no useful estimate, so that such a result gets a warning. */
  readonly isUnreliable?: true;
  readonly readsResets?: true;
  /** Absent if the function of raw samples applies. */
  readonly compute?: RangeFunction;
}

const COUNTER = { field: 'value', needs: 'edges', readsResets: true } as const;
const LAST = { field: 'value', needs: 'end' } as const;
const THINNED = { field: 'value', needs: 'all samples' } as const;
const UNRELIABLE = { ...THINNED, isUnreliable: true } as const;

/** The names that stand for an instant selector, and for a range vector that is the result. */
export const [INSTANT, RAW_RANGE] = ['', '[]'];

const DOWNSAMPLED_FUNCTIONS = new Map<string, DownsampledFunction>([
  [INSTANT, LAST],
  [RAW_RANGE, THINNED],
  ['absent_over_time', LAST],
  [
    'avg_over_time',
    { field: 'sum', needs: 'edges', compute: (each) => total(each, 1) / total(each, 2) },
  ],
  [
    'count_over_time',
    { field: 'value', needs: 'edges', compute: (each) => Math.round(total(each, 2)) || 1 },
  ],
  ['delta', { field: 'value', needs: 'edges', compute: (each) => changeOf(each, 1) }],
  ['deriv', THINNED],
  ['first_over_time', { field: 'value', needs: 'edges' }],
  ['increase', { ...COUNTER, compute: (each) => changeOf(each, 1) }],
  ['idelta', { ...UNRELIABLE, needs: 'last two samples' }],
  ['irate', { ...COUNTER, needs: 'last two samples', compute: lastRate }],
  ['last_over_time', LAST],
  ['max_over_time', { field: 'max', needs: 'edges' }],
  ['min_over_time', { field: 'min', needs: 'edges' }],
  ['predict_linear', THINNED],
  ['present_over_time', LAST],
  ['rate', { ...COUNTER, compute: (each) => changeOf(each, each.rangeMs / 1000) }],
  ['sum_over_time', { field: 'sum', needs: 'edges', compute: (each) => total(each, 1) }],
]);

/** `name` is that of Windows. Functions such as `changes` and the quantiles need every sample. */
export function downsampledFunction(name: string): DownsampledFunction {
  return DOWNSAMPLED_FUNCTIONS.get(name) ?? UNRELIABLE;
}

/** Whether a row also stands for samples between it and its predecessor. */
export function isSpan({ lanes }: Window, row: number): boolean {
  return row > 0 && lanes[2]![row]! > 1;
}

/** Returns the share of a row's samples that lie outside the window. */
function outside(window: Window, row: number): number {
  const { times, endMs, rangeMs } = window;
  if (!isSpan(window, row)) return 0;
  const beyond = Math.max(0, endMs - rangeMs - times[row - 1]!) + Math.max(0, times[row]! - endMs);
  return beyond && beyond / (times[row]! - times[row - 1]!);
}

function total(window: Window, lane: number): number {
  const { from, until } = window;
  const values = window.lanes[lane]!;
  const surplus = (row: number) => outside(window, row) && outside(window, row) * values[row]!;
  return sum({ values, from, until }) - surplus(from) - (until - 1 > from ? surplus(until - 1) : 0);
}

/** Returns what a counter has lost since the previous row. Other functions have no such lane. */
function lostAt(window: Window, row: number): number {
  const { values, lanes } = window;
  if (lanes.length < 4) return 0;
  if (isSpan(window, row)) return lanes[3]![row]!;
  return values[row]! < values[row - 1]! ? values[row - 1]! : 0;
}

function riseAt(window: Window, row: number): number {
  return window.values[row]! - window.values[row - 1]! + lostAt(window, row);
}

/** Extrapolates as for raw samples. */
function changeOf(window: Window, divisor: number): number {
  const { times, values, lanes, from, endMs } = window;
  const first = isSpan(window, from) ? from - 1 : from;
  const last = window.until - 1;
  const startMs = endMs - window.rangeMs;
  const firstMs = Math.max(startMs, times[first]!);
  const lastMs = Math.min(endMs, times[last]!);
  const seconds = (lastMs - firstMs) / 1000;
  if (seconds === 0) return ABSENT;
  let change = values[last]! - values[first]!;
  let intervals = 0;
  for (let row = first + 1; row <= last; row++) {
    const share = row === from || row === last ? outside(window, row) : 0;
    change += lostAt(window, row) - (share && share * riseAt(window, row));
    intervals += (1 - share) * lanes[2]![row]!;
  }
  let before = extension(firstMs - startMs, seconds / intervals);
  if (lanes.length === 4 && values[first]! >= 0 && change > 0)
    before = Math.min(before, seconds * (values[first]! / change));
  const covered = seconds + before + extension(endMs - lastMs, seconds / intervals);
  return change * (covered / seconds / divisor);
}

function lastRate(window: Window): number {
  const { times, from, until } = window;
  const last = until - 1;
  if ((last === from && !isSpan(window, last)) || times[last] === times[last - 1]) return ABSENT;
  return riseAt(window, last) / ((times[last]! - times[last - 1]!) / 1000);
}
