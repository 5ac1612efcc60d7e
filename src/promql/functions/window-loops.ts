/**
 * The most frequent functions of windows, each as one loop over the steps of a series. A call for
 * each step would take several times as long, and could not share work among overlapping windows.
 */
import { ABSENT } from '../samples.ts';
import { mean, roundingError, sum } from './statistics.ts';

/** The windows of the steps from `firstStep` up to `endStep`. Neither of their edges ever goes back. */
export interface StepWindows {
  readonly times: Float64Array;
  readonly values: Float64Array;
  readonly firstStep: number;
  readonly endStep: number;
  /** The range of each step's samples, which may be empty. */
  readonly froms: Int32Array;
  readonly untils: Int32Array;
  /** The end of the window of step 0, and the distance to the next. */
  readonly ends: { readonly startMs: number; readonly stepMs: number };
  readonly rangeMs: number;
}

export interface WindowLoop {
  fill(windows: StepWindows, results: Float64Array): void;
}

export const LAST_VALUES: WindowLoop = {
  fill({ values, froms, untils, firstStep, endStep }, results) {
    results.fill(ABSENT, firstStep, endStep);
    for (let step = firstStep; step < endStep; step++) {
      const until = untils[step]!;
      if (froms[step]! < until) results[step] = values[until - 1]!;
    }
  },
};

/** A series that is further than this many of its intervals from a window's edge ends within it. */
const EDGE_INTERVALS = 1.1;

export function extension(gapMs: number, interval: number): number {
  const gap = gapMs / 1000;
  return gap < interval * EDGE_INTERVALS ? gap : interval / 2;
}

/**
 * Extends the change between the first and last sample to the edges of the window, or by half an
 * interval where the series begins or ends. A counter restarts at 0, and is never negative.
 */
export class Changes implements WindowLoop {
  readonly #name: string;

  constructor(name: 'delta' | 'increase' | 'rate') {
    this.#name = name;
  }

  fill(windows: StepWindows, results: Float64Array): void {
    const { times, values, froms, untils, firstStep, endStep, rangeMs } = windows;
    const { startMs, stepMs } = windows.ends;
    const isCounter = this.#name !== 'delta';
    const divisor = this.#name === 'rate' ? rangeMs / 1000 : 1;
    let searched = 0;
    let lastDrop = 0;
    results.fill(ABSENT, firstStep, endStep);
    for (let step = firstStep; step < endStep; step++) {
      const from = froms[step]!;
      const last = untils[step]! - 1;
      if (last <= from || times[last] === times[from]) continue;
      const endMs = startMs + step * stepMs;
      const seconds = (times[last]! - times[from]!) / 1000;
      const interval = seconds / (last - from);
      const initial = values[from]!;
      let change = values[last]! - initial;
      let before = extension(times[from]! - (endMs - rangeMs), interval);
      if (isCounter) {
        lastDrop = lastDropIn(values, Math.max(searched, from), last) || lastDrop;
        searched = last;
        for (let at = from; at < lastDrop; at++)
          if (values[at + 1]! < values[at]!) change += values[at]!;
        if (initial >= 0 && change > 0) before = Math.min(before, seconds * (initial / change));
      }
      const covered = seconds + before + extension(endMs - times[last]!, interval);
      results[step] = change * (covered / seconds / divisor);
    }
  }
}

/** Returns the last position after `first` whose value is lower than the one before it, or 0. */
function lastDropIn(values: Float64Array, first: number, last: number): number {
  let later = values[last]!;
  for (let at = last; at > first; at--) {
    const earlier = values[at - 1]!;
    if (later < earlier) return at;
    later = earlier;
  }
  return 0;
}

/**
 * Windows that overlap are cut at a common pivot. One pass back and one pass forward add up both
 * parts of all of them. Nothing is subtracted, so a huge value spoils only its own windows.
 */
export class Sums implements WindowLoop {
  readonly #isMean: boolean;
  /** The rounding error of the first part of each step. */
  #errors = new Float64Array(0);

  constructor(kind: 'sum' | 'mean') {
    this.#isMean = kind === 'mean';
  }

  fill(windows: StepWindows, results: Float64Array): void {
    const { froms, untils, firstStep, endStep } = windows;
    for (let first = firstStep, end = first; first < endStep; first = end) {
      while (end < endStep && froms[end]! <= untils[first]!) end++;
      if (this.#errors.length < end - first) this.#errors = new Float64Array(end - first);
      this.#addBack(windows, first, end, results);
      this.#addForward(windows, first, end, results);
    }
  }

  #addBack(
    { values, froms, untils }: StepWindows,
    first: number,
    end: number,
    results: Float64Array,
  ) {
    const errors = this.#errors;
    let total = 0;
    let error = 0;
    for (let step = end - 1, at = untils[first]!; step >= first; step--) {
      for (const from = froms[step]!; at > from; at--) {
        const value = values[at - 1]!;
        error += roundingError(total, value, total + value);
        total += value;
      }
      results[step] = total;
      errors[step - first] = error;
    }
  }

  #addForward(
    { values, froms, untils }: StepWindows,
    first: number,
    end: number,
    results: Float64Array,
  ) {
    const errors = this.#errors;
    const isMean = this.#isMean;
    let total = 0;
    let error = 0;
    for (let step = first, at = untils[first]!; step < end; step++) {
      const from = froms[step]!;
      const until = untils[step]!;
      for (; at < until; at++) {
        const value = values[at]!;
        error += roundingError(total, value, total + value);
        total += value;
      }
      const both = results[step]! + total;
      const exact =
        both + (roundingError(results[step]!, total, both) + errors[step - first]! + error);
      if (from === until) results[step] = ABSENT;
      else if (Number.isFinite(exact)) results[step] = isMean ? exact / (until - from) : exact;
      else results[step] = (isMean ? mean : sum)({ values, from, until });
    }
  }
}
