/** Slides a window over the samples of one series. */
import { type Budget, SERIES_WORK, WORK_PER_TURN } from '../budget.ts';
import {
  DOWNSAMPLED_FUNCTIONS,
  type DownsampledFunction,
  isSpan,
} from '../functions/downsampled-functions.ts';
import { lastValue, type RangeFunction, rate, type Window } from '../functions/range-functions.ts';
import type { Selector, Steps, Subquery } from '../parse/ast.ts';
import { ABSENT, type Samples } from '../samples.ts';
import type { Evaluation, Need } from './evaluation.ts';
import { shifted, timeOf } from './steps.ts';

export interface Rollup {
  /** The window of an instant selector is the lookback, and includes staleness markers. */
  readonly input: Selector | Subquery;
  readonly compute: RangeFunction;
  readonly parameters?: Float64Array | undefined;
  readonly dropsName: boolean;
}

export class SlidingWindow implements Window {
  times = new Float64Array(0);
  values = this.times;
  lanes: readonly Float64Array[] = [];
  from = 0;
  until = 0;
  lastDrop = 0;
  endMs = Number.NaN;
  nowMs = Number.NaN;
  parameter = Number.NaN;
  /** Whether raw samples might have given another result. */
  isEstimated = false;
  readonly rangeMs: number;
  readonly #rollup: Rollup;
  readonly #steps: Steps;
  readonly #ends: Steps;
  readonly #count: number;
  /** The rows of a bin reach this far beyond a window that cuts it. */
  readonly #binMs: number;
  readonly #downsampled: DownsampledFunction | undefined;
  #samples = 0;
  #step = 0;
  #end = 0;

  constructor(rollup: Rollup, { query, steps, count }: Evaluation) {
    const { input } = rollup;
    const { binMs = 0, windows } = input.kind === 'selector' ? query.selections[input.id]! : {};
    this.rangeMs = input.rangeMs ?? query.lookbackMs;
    this.#rollup = rollup;
    this.#steps = steps;
    this.#ends = shifted(steps, input);
    this.#count = count;
    this.#binMs = binMs;
    this.#downsampled = binMs > 0 ? DOWNSAMPLED_FUNCTIONS.get(windows!.name) : undefined;
  }

  /** Prepares the steps from `step` on that need no sample from `untilMs` on. Returns their end. */
  begin(samples: Samples, step: number, untilMs: number): number {
    const { startMs, stepMs } = this.#ends;
    if (this.#rollup.input.rangeMs !== undefined) samples.removeAbsent();
    this.isEstimated ||= samples.hasOmissions;
    this.times = samples.times;
    this.values = samples.values;
    this.lanes = samples.lanes;
    this.from = 0;
    this.until = 0;
    this.lastDrop = 0;
    this.#samples = samples.count;
    this.#step = step;
    const completeMs = untilMs - this.#binMs - startMs;
    this.#end = completeMs > 0 ? Math.min(this.#count, Math.ceil(completeMs / stepMs)) : 0;
    return this.#end;
  }

  needFrom(step: number): Need {
    const endMs = step < this.#count ? timeOf(this.#ends, step) : Infinity;
    return { afterMs: endMs - this.rangeMs - this.#binMs, dueMs: endMs + this.#binMs };
  }

  /** Computes the results of further steps. Returns false if a pause is due first. */
  fill(results: Float64Array, budget: Budget): boolean {
    const { compute, parameters } = this.#rollup;
    const { startMs, stepMs } = this.#ends;
    const { times, values, rangeMs } = this;
    const count = this.#samples;
    const downsampled = this.#downsampled;
    // With `@`, all steps have the same window.
    const isFixed = stepMs === 0 && parameters === undefined && this.#step < this.#end;
    const steps = isFixed ? 1 : this.#end;
    let { from, until } = this;
    let step = this.#step;
    let work = SERIES_WORK;
    for (; step < steps && work < WORK_PER_TURN; step++) {
      const endMs = startMs + step * stepMs;
      work += 1 - from;
      const next = firstAfter(times, until, count, endMs);
      this.lastDrop = lastDropIn(values, until, next) || this.lastDrop;
      until = next;
      from = firstAfter(times, from, until, endMs - rangeMs);
      work += until;
      this.from = from;
      this.until = until;
      this.endMs = endMs;
      if (downsampled !== undefined) results[step] = this.#ofRows(downsampled, step);
      else results[step] = from === until ? ABSENT : this.#compute(compute, step);
    }
    this.from = from;
    this.until = until;
    this.#step = step;
    if (isFixed) results.fill(results[0]!);
    return !budget.spend(work);
  }

  /** The runtime inlines the direct calls, which spares the usual functions an allocation. */
  #compute(compute: RangeFunction, step: number): number {
    if (compute === lastValue) return lastValue(this);
    if (compute === rate) return rate(this);
    this.parameter = this.#rollup.parameters?.[step] ?? 0;
    this.nowMs = timeOf(this.#steps, step);
    return +compute(this);
  }

  /** Adds the row that stands for the last samples of the window, if that follows its end. */
  #ofRows({ needs, compute = this.#rollup.compute }: DownsampledFunction, step: number): number {
    const { from, until } = this;
    const cutsEnd =
      until < this.#samples && isSpan(this, until) && this.times[until - 1]! < this.endMs;
    if (from === until && !cutsEnd) return ABSENT;
    this.isEstimated ||= cutsEnd || (needs !== 'end' && isSpan(this, from));
    if (needs === 'all samples')
      this.isEstimated ||= this.lanes[2]!.subarray(from, until).some((samples) => samples > 1);
    if (needs === 'end') this.from = Math.min(from, until - 1);
    else if (cutsEnd) this.until++;
    return this.#compute(compute, step);
  }
}

/** Returns the first position in the range with a later time. Its steps double, as it is often near. */
function firstAfter(times: Float64Array, from: number, until: number, ms: number): number {
  let at = from;
  let step = 1;
  for (; at + step <= until && times[at + step - 1]! <= ms; step *= 2) at += step;
  for (step >>= 1; step > 0; step >>= 1)
    if (at + step <= until && times[at + step - 1]! <= ms) at += step;
  return at;
}

/** Returns the last position in the range whose value is lower than the one before it, or 0. */
function lastDropIn(values: Float64Array, from: number, until: number): number {
  if (from === until) return 0;
  let later = values[until - 1]!;
  for (let at = until - 1; at >= from && at > 0; at--) {
    const earlier = values[at - 1]!;
    if (later < earlier) return at;
    later = earlier;
  }
  return 0;
}
