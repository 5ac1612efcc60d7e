/** Slides a window over the samples of selectors and subqueries. */
import { type Budget, SERIES_WORK, WORK_PER_TURN } from '../budget.ts';
import { lastValue, type RangeFunction, rate, type Window } from '../functions/range-functions.ts';
import type { Selector, Steps, Subquery } from '../parse/ast.ts';
import { ABSENT, Samples } from '../samples.ts';
import { Evaluation, type SeriesUser } from './evaluation.ts';
import { type Sink, shownLabels } from './series.ts';
import { shifted, subquerySteps, timeOf } from './steps.ts';

export interface Rollup {
  /** The window of an instant selector is the lookback, and includes staleness markers. */
  readonly input: Selector | Subquery;
  readonly compute: RangeFunction;
  readonly parameters?: Float64Array | undefined;
  readonly dropsName: boolean;
}

export async function withSamples(
  node: Selector | Subquery,
  { query, steps }: Evaluation,
  use: SeriesUser,
): Promise<void> {
  if (node.kind === 'selector') return await query.select(node.id, use);
  const inner = new Evaluation(query, subquerySteps(steps, node));
  if (inner.count === 0) return await use([]);
  const named = await inner.merged(await inner.all(node.input), ({ labels }) => labels);
  const all = await inner.merged(named, shownLabels, 'keep apart');
  const times = inner.filled().map((_, step) => timeOf(inner.steps, step));
  await use(
    all.map(({ labels, dropsName, values }) => ({
      labels,
      dropsName,
      read(samples) {
        samples.clear(inner.count);
        samples.times.set(times);
        samples.values.set(values);
        samples.count = inner.count;
      },
    })),
  );
}

export function rollUp(rollup: Rollup, evaluation: Evaluation, sink: Sink): Promise<void> {
  const { budget } = evaluation.query;
  const window = new SlidingWindow(rollup, evaluation);
  const samples = new Samples();
  const values = evaluation.filled();
  return withSamples(rollup.input, evaluation, async (all) => {
    for (const series of all) {
      series.read(samples);
      if (rollup.input.rangeMs !== undefined) samples.removeAbsent();
      window.begin(samples);
      budget.spend(SERIES_WORK + samples.count);
      while (!window.fill(values, budget)) await budget.pause();
      sink({ labels: series.labels, dropsName: rollup.dropsName || series.dropsName, values });
    }
  });
}

class SlidingWindow implements Window {
  times = new Float64Array(0);
  values = this.times;
  from = 0;
  until = 0;
  lastDrop = 0;
  endMs = Number.NaN;
  nowMs = Number.NaN;
  parameter = Number.NaN;
  readonly rangeMs: number;
  readonly #rollup: Rollup;
  readonly #steps: Steps;
  readonly #ends: Steps;
  #samples = 0;
  #step = 0;

  constructor(rollup: Rollup, { query, steps }: Evaluation) {
    this.rangeMs = rollup.input.rangeMs ?? query.lookbackMs;
    this.#rollup = rollup;
    this.#steps = steps;
    this.#ends = shifted(steps, rollup.input);
  }

  begin({ times, values, count }: Samples): void {
    this.times = times;
    this.values = values;
    this.from = 0;
    this.until = 0;
    this.lastDrop = 0;
    this.#samples = count;
    this.#step = 0;
  }

  /** Computes the results of further steps. Returns false if a pause is due first. */
  fill(results: Float64Array, budget: Budget): boolean {
    const { compute, parameters } = this.#rollup;
    const { startMs, stepMs } = this.#ends;
    const { times, values, rangeMs } = this;
    const count = this.#samples;
    // With `@`, all steps have the same window.
    const steps = stepMs === 0 && parameters === undefined ? 1 : results.length;
    let { from, until } = this;
    let step = this.#step;
    let work = 0;
    for (; step < steps && work < WORK_PER_TURN; step++) {
      const endMs = startMs + step * stepMs;
      for (; until < count && times[until]! <= endMs; until++)
        if (until > 0 && values[until]! < values[until - 1]!) this.lastDrop = until;
      while (from < until && times[from]! <= endMs - rangeMs) from++;
      work += until - from + 1;
      this.from = from;
      this.until = until;
      this.endMs = endMs;
      results[step] = from === until ? ABSENT : this.#compute(compute, step);
    }
    this.#step = step;
    if (steps === 1) results.fill(results[0]!);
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
}
