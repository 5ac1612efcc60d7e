/** Encodes the results of queries as Prometheus's HTTP API returns them. */
import { type Budget, SERIES_WORK } from '../budget.ts';
import { resultOf } from '../evaluate/evaluate.ts';
import type { Evaluation, SampledSeries } from '../evaluate/evaluation.ts';
import { shownLabels } from '../evaluate/series.ts';
import { timeOf } from '../evaluate/steps.ts';
import { withSamples } from '../evaluate/windows.ts';
import { compareLabels, type Labels, labelsJson } from '../labels.ts';
import { plainNumber, sampleText } from '../numbers.ts';
import type { Expression, Selector, Subquery } from '../parse/ast.ts';
import { ABSENT, Samples } from '../samples.ts';
import { clipRows } from '../storage/mixed-rows.ts';

export const TRUNCATED = 'results truncated due to limit';

/** The heap memory for the text of one sample. */
const POINT_TEXT_BYTES = 200;

/** Collects the elements of `result` as bytes, so that their pieces of text do not stay on the heap. */
class ResultList {
  readonly chunks: Uint8Array[] = [];
  isTruncated = false;
  readonly #budget: Budget;
  readonly #limit: number;

  constructor(budget: Budget, limit: number) {
    this.#budget = budget;
    this.#limit = limit;
  }

  add(labels: Labels, member: string): void {
    this.isTruncated = this.chunks.length >= this.#limit;
    if (this.isTruncated) return;
    const comma = this.chunks.length > 0 ? ',' : '';
    const chunk = Buffer.from(`${comma}{"metric":${labelsJson(labels)},${member}}`);
    this.#budget.hold(2 * chunk.length);
    this.#budget.spend(chunk.length);
    this.chunks.push(chunk);
  }
}

/** Returns the pieces of the member `data`. */
export async function queryJson(
  root: Expression,
  evaluation: Evaluation,
  limit = Infinity,
): Promise<readonly Uint8Array[]> {
  const { steps, query } = evaluation;
  const head = (type: string) => `{"resultType":"${type}","result":[`;
  if (steps.stepMs === 0 && (root.type === 'string' || root.type === 'scalar')) {
    const text =
      root.kind === 'string' ? root.value : plainNumber((await evaluation.scalar(root))[0]!);
    return [Buffer.from(`${head(root.type)}${steps.startMs / 1000},${JSON.stringify(text)}]}`)];
  }
  const list = new ResultList(query.budget, limit);
  if (root.type === 'range vector') await addSamples(root as Selector | Subquery, evaluation, list);
  else await addSteps(root, evaluation, list);
  if (list.isTruncated) query.annotations.warning.add(TRUNCATED);
  const isMatrix = root.type === 'range vector' || steps.stepMs > 0;
  return [Buffer.from(head(isMatrix ? 'matrix' : 'vector')), ...list.chunks, Buffer.from(']}')];
}

async function addSteps(root: Expression, evaluation: Evaluation, list: ResultList): Promise<void> {
  const { steps, count } = evaluation;
  // Each also ends the point before it. Joined strings are flat, and so are copied faster.
  const starts = Array.from({ length: count }, (_, step) =>
    ['"],[', timeOf(steps, step) / 1000, ',"'].join(''),
  );
  await evaluation.forEach(await resultOf(root, evaluation), ({ labels, values }) => {
    let points = '';
    for (let step = 0; step < count; step++) {
      if (values[step] === ABSENT) continue;
      points += starts[step] + sampleText(values[step]!);
    }
    points = points.slice('"],'.length);
    list.add(labels, steps.stepMs === 0 ? `"value":${points}"]` : `"values":[${points}"]]`);
  });
}

function addSamples(root: Selector | Subquery, evaluation: Evaluation, list: ResultList) {
  const { budget, annotations, selections } = evaluation.query;
  const selection = root.kind === 'selector' ? selections[root.id] : undefined;
  const samples = new Samples();
  const finish = async (all: readonly SampledSeries[]) => {
    for (const series of all.toSorted((a, b) => compareLabels(a.labels, b.labels))) {
      series.read(samples);
      samples.removeAbsent();
      if (selection && !selection.given && clipRows(samples, selection))
        annotations.addEstimate(selection, root);
      const { times, values, count } = samples;
      const point = (_: unknown, at: number) =>
        `[${times[at]! / 1000},"${sampleText(values[at]!)}"]`;
      budget.hold(POINT_TEXT_BYTES * count);
      if (count > 0)
        list.add(shownLabels(series), `"values":[${Array.from({ length: count }, point)}]`);
      budget.release(POINT_TEXT_BYTES * count);
      if (budget.spend(SERIES_WORK)) await budget.pause();
    }
  };
  return withSamples(root, evaluation, { finish });
}
