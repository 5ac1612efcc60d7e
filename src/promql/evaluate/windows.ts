/** Applies a function to the windows of all series of a selector or a subquery. */
import type { Selector, Subquery } from '../parse/ast.ts';
import { ABSENT, Samples } from '../samples.ts';
import { Evaluation, type Need, type SampledSeries, type SeriesUser } from './evaluation.ts';
import { type Sink, shownLabels } from './series.ts';
import { type Rollup, SlidingWindow } from './sliding-window.ts';
import { subquerySteps, timeOf } from './steps.ts';

/** How far a series has been computed. Without room for its results, each part is passed on alone. */
interface Progress {
  readonly step: number;
  readonly results: Float64Array | undefined;
}

/** The share of its memory up to which a query collects the results of unfinished series. */
const RESULTS_SHARE = 1 / 2;

export async function withSamples(
  node: Selector | Subquery,
  { query, steps }: Evaluation,
  user: SeriesUser,
): Promise<void> {
  if (node.kind === 'selector') return await query.select(node.id, user);
  const inner = new Evaluation(query, subquerySteps(steps, node));
  if (inner.count === 0) return await user.finish([]);
  const named = await inner.merged(await inner.all(node.input), ({ labels }) => labels);
  const all = await inner.merged(named, shownLabels, 'keep apart');
  const times = inner.filled().map((_, step) => timeOf(inner.steps, step));
  await user.finish(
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

export async function rollUp(rollup: Rollup, evaluation: Evaluation, sink: Sink): Promise<void> {
  const { budget, annotations, selections } = evaluation.query;
  const window = new SlidingWindow(rollup, evaluation);
  const shared = evaluation.filled();
  const begun = new Map<SampledSeries, Progress>();
  const emit = ({ labels, dropsName }: SampledSeries, values: Float64Array): void =>
    sink({ labels, dropsName: rollup.dropsName || dropsName, values });
  const newResults = (): Float64Array | undefined => {
    if (!budget.isBelow(RESULTS_SHARE)) return undefined;
    budget.hold(shared.byteLength);
    return new Float64Array(shared.length).fill(ABSENT);
  };
  const advance = async (
    series: SampledSeries,
    samples: Samples,
    untilMs: number,
  ): Promise<Need> => {
    const isLast = untilMs === Infinity;
    const { step, results } = begun.get(series) ?? {
      step: 0,
      results: isLast ? undefined : newResults(),
    };
    const end = window.begin(samples, step, untilMs);
    const values = results ?? shared.fill(ABSENT);
    while (!window.fill(values, budget)) await budget.pause();
    if (isLast) {
      begun.delete(series);
      budget.release(results?.byteLength ?? 0);
    } else begun.set(series, { step: end, results });
    if (results ? isLast : step < end) emit(series, values);
    return window.needFrom(end);
  };
  const finish = async (all: readonly SampledSeries[]): Promise<void> => {
    const samples = new Samples();
    for (const series of all) {
      series.read(samples);
      if (begun.size > 0 && begun.has(series)) await advance(series, samples, Infinity);
      else {
        window.begin(samples, 0, Infinity);
        while (!window.fill(shared, budget)) await budget.pause();
        emit(series, shared);
      }
    }
  };
  await withSamples(rollup.input, evaluation, { advance, finish });
  const { input } = rollup;
  if (window.isEstimated && input.kind === 'selector')
    annotations.addEstimate(selections[input.id]!, input);
}
