/** Slides a window over the samples of one series. */
import { type Budget, SERIES_WORK, WORK_PER_TURN } from '../budget.ts';
import {
  type DownsampledFunction,
  downsampledFunction,
  isSpan,
} from '../functions/downsampled-functions.ts';
import type { RangeFunction, Window } from '../functions/range-functions.ts';
import type { StepWindows, WindowLoop } from '../functions/window-loops.ts';
import type { Selector, Steps, Subquery } from '../parse/ast.ts';
import { ABSENT, type Samples } from '../samples.ts';
import type { Evaluation, Need } from './evaluation.ts';
import { shifted, timeOf } from './steps.ts';

export interface Rollup {
  /** The window of an instant selector is the lookback, and includes staleness markers. */
  readonly input: Selector | Subquery;
  readonly compute: RangeFunction | WindowLoop;
  readonly parameters?: Float64Array | undefined;
  readonly dropsName: boolean;
}

export class SlidingWindow implements Window, StepWindows {
  times = new Float64Array(0);
  values = this.times;
  lanes: readonly Float64Array[] = [];
  from = 0;
  until = 0;
  firstStep = 0;
  endStep = 0;
  endMs = Number.NaN;
  nowMs = Number.NaN;
  parameter = Number.NaN;
  /** Whether raw samples might have given another result. */
  isEstimated = false;
  readonly rangeMs: number;
  readonly ends: Steps;
  readonly froms: Int32Array;
  readonly untils: Int32Array;
  readonly #rollup: Rollup;
  readonly #steps: Steps;
  readonly #count: number;
  /** The rows of a bin reach this far beyond a window that cuts it. */
  readonly #binMs: number;
  readonly #downsampled: DownsampledFunction | undefined;
  #samples = 0;
  #end = 0;

  constructor(rollup: Rollup, { query, steps, count }: Evaluation) {
    const { input } = rollup;
    const { binMs = 0, windows } = input.kind === 'selector' ? query.selections[input.id]! : {};
    this.rangeMs = input.rangeMs ?? query.lookbackMs;
    this.#rollup = rollup;
    this.#steps = steps;
    this.ends = shifted(steps, input);
    this.#count = count;
    query.budget.hold(8 * count);
    this.froms = new Int32Array(count);
    this.untils = new Int32Array(count);
    this.#binMs = binMs;
    this.#downsampled = binMs > 0 ? downsampledFunction(windows!.name) : undefined;
  }

  /** Prepares the steps from `step` on that need no sample from `untilMs` on. Returns their end. */
  begin(samples: Samples, step: number, untilMs: number): number {
    const { startMs, stepMs } = this.ends;
    if (this.#rollup.input.rangeMs !== undefined) samples.removeAbsent();
    for (const span of samples.inexactSpans) this.isEstimated ||= this.#dependsOn(...span);
    this.times = samples.times;
    this.values = samples.values;
    this.lanes = samples.lanes;
    this.#samples = samples.count;
    this.endStep = step;
    const completeMs = untilMs - this.#binMs - startMs;
    this.#end = completeMs > 0 ? Math.min(this.#count, Math.ceil(completeMs / stepMs)) : 0;
    return this.#end;
  }

  needFrom(step: number): Need {
    const endMs = step < this.#count ? timeOf(this.ends, step) : Infinity;
    return { afterMs: endMs - this.rangeMs - this.#binMs, dueMs: endMs + this.#binMs };
  }

  /** Computes the results of further steps. Returns false if a pause is due first. */
  fill(results: Float64Array, budget: Budget): boolean {
    // With `@`, all steps have the same window.
    const isFixed =
      this.ends.stepMs === 0 && this.#rollup.parameters === undefined && this.endStep < this.#end;
    const work = this.#slide(isFixed ? 1 : this.#end);
    if (this.#downsampled !== undefined) this.#coverBins(this.#downsampled);
    const compute = this.#downsampled?.compute ?? this.#rollup.compute;
    if (typeof compute === 'function') this.#eachStep(compute, results);
    else compute.fill(this, results);
    if (isFixed) results.fill(results[0]!);
    return !budget.spend(work);
  }

  /** Finds the windows of as many further steps as one turn has time for. Returns their work. */
  #slide(steps: number): number {
    const { startMs, stepMs } = this.ends;
    const { times, froms, untils, rangeMs } = this;
    const count = this.#samples;
    const workMax = WORK_PER_TURN | 0;
    let from = 0;
    let until = 0;
    let step = this.endStep;
    let work = SERIES_WORK | 0;
    this.firstStep = step;
    for (; step < steps && work < workMax; step++) {
      const endMs = startMs + step * stepMs;
      // Most windows move by one sample, which needs no search.
      if (until < count && times[until]! <= endMs) until++;
      if (until < count && times[until]! <= endMs) until = firstAfter(times, until, count, endMs);
      const beginMs = endMs - rangeMs;
      if (from < until && times[from]! <= beginMs) from++;
      if (from < until && times[from]! <= beginMs) from = firstAfter(times, from, until, beginMs);
      froms[step] = from;
      untils[step] = until;
      work += 1 + until - from;
    }
    this.endStep = step;
    return work;
  }

  #eachStep(compute: RangeFunction, results: Float64Array): void {
    for (let step = this.firstStep; step < this.endStep; step++) {
      this.from = this.froms[step]!;
      this.until = this.untils[step]!;
      this.endMs = timeOf(this.ends, step);
      this.nowMs = timeOf(this.#steps, step);
      this.parameter = this.#rollup.parameters?.[step] ?? 0;
      if (this.from === this.until) results[step] = ABSENT;
      else results[step] = compute(this);
    }
  }

  /** Adds to each window the row that stands for its last samples, if that follows its end. */
  #coverBins({ needs }: DownsampledFunction): void {
    const { times, froms, untils } = this;
    for (let step = this.firstStep; step < this.endStep; step++) {
      const from = froms[step]!;
      const until = untils[step]!;
      const cutsEnd =
        until < this.#samples && isSpan(this, until) && times[until - 1]! < timeOf(this.ends, step);
      if (from === until && !cutsEnd) continue;
      this.isEstimated ||= cutsEnd || this.#lacksSamples(needs, from, until);
      if (needs === 'end') froms[step] = Math.min(from, until - 1);
      else if (cutsEnd) untils[step] = until + 1;
    }
  }

  /** Whether a row of the window stands for samples that the function needs one by one. */
  #lacksSamples(needs: DownsampledFunction['needs'], from: number, until: number): boolean {
    if (needs === 'all samples') return this.lanes[2]!.subarray(from, until).some((n) => n > 1);
    return needs !== 'end' && isSpan(this, needs === 'edges' ? from : until - 1);
  }

  /** Whether the result of any step depends on the samples between these two times. */
  #dependsOn(afterMs: number, lastMs: number): boolean {
    const { startMs, stepMs } = this.ends;
    const step = startMs > afterMs ? 0 : Math.floor((afterMs - startMs) / stepMs) + 1;
    const rangeMs = this.#downsampled?.needs === 'end' ? 0 : this.rangeMs;
    return step < this.#count && timeOf(this.ends, step) - rangeMs < lastMs;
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
