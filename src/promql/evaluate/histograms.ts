/** Evaluates `histogram_quantile` and `histogram_fraction` on series that differ in the label `le`. */
import { NAME_LABEL } from '../../base/rows/metric-names.ts';
import { Buckets } from '../functions/buckets.ts';
import { type Labels, labelValue, withLabel } from '../labels.ts';
import { LabelsMap } from '../labels-map.ts';
import { parseNumber } from '../numbers.ts';
import type { Call, Expression } from '../parse/ast.ts';
import { ABSENT } from '../samples.ts';
import type { Evaluation } from './evaluation.ts';
import type { Sink } from './series.ts';

interface Histogram {
  readonly labels: Labels;
  readonly series: { readonly bound: number; readonly values: Float64Array }[];
}

const REPAIRED =
  'input to histogram_quantile needed to be fixed for monotonicity ' +
  '(see https://prometheus.io/docs/prometheus/latest/querying/functions/#histogram_quantile)';

export async function estimate({ args }: Call, evaluation: Evaluation, sink: Sink): Promise<void> {
  const { annotations } = evaluation.query;
  const input = args.at(-1)!;
  const first = await evaluation.scalar(args[0]!);
  const upper = args.length === 3 ? await evaluation.scalar(args[1]!) : undefined;
  if (upper === undefined) annotations.checkQuantiles(first, args[0]!);
  const values = evaluation.filled();
  for (const { labels, series } of await histogramsOf(input, evaluation)) {
    const buckets = new Buckets();
    series.sort((a, b) => a.bound - b.bound);
    await evaluation.forEachStep(series.length, (step) => {
      buckets.size = 0;
      for (const { bound, values: counts } of series)
        if (counts[step] !== ABSENT) buckets.add(bound, counts[step]!);
      if (buckets.size === 0) values[step] = ABSENT;
      else if (upper === undefined) values[step] = buckets.quantile(first[step]!);
      else values[step] = buckets.fraction(first[step]!, upper[step]!);
    });
    if (buckets.wasRepaired) annotations.add('info', REPAIRED + forMetric(labels), input);
    sink({ labels, dropsName: true, values });
  }
}

async function histogramsOf(input: Expression, evaluation: Evaluation) {
  const histograms = new LabelsMap<Histogram>();
  await evaluation.forEach(await evaluation.all(input), ({ labels: all, values }) => {
    const text = labelValue(all, 'le');
    const bound = parseNumber(text);
    const labels = withLabel(all, 'le', '');
    if (bound === undefined) {
      const problem = `is missing or has a malformed value of ${JSON.stringify(text)}`;
      const message = `bucket label "le" ${problem}${forMetric(all)}`;
      evaluation.query.annotations.add('warning', message, input);
    } else {
      const { series } = histograms.ensure(labels, () => ({ labels, series: [] }));
      series.push({ bound, values });
    }
  });
  return histograms.values;
}

function forMetric(labels: Labels): string {
  const name = labelValue(labels, NAME_LABEL);
  return name && ` for metric name ${JSON.stringify(name)}`;
}
