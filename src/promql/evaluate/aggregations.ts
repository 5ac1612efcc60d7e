/** Evaluates aggregation operators. */
import { EvaluationError } from '../errors.ts';
import { quantile, variance } from '../functions/statistics.ts';
import { compareLabels, type Labels, withLabel } from '../labels.ts';
import { LabelsMap } from '../labels-map.ts';
import { plainNumber } from '../numbers.ts';
import { type Aggregation, stringOf } from '../parse/ast.ts';
import { ABSENT } from '../samples.ts';
import { ACCUMULATORS, type Accumulator } from './accumulators.ts';
import type { Evaluation } from './evaluation.ts';
import { checkLabelName } from './label-functions.ts';
import { byValue, keepTop } from './ranking.ts';
import { grouper, isEmpty, type Series, type Sink, shownLabels } from './series.ts';

interface Group<State> {
  readonly labels: Labels;
  dropsName: boolean;
  readonly state: State;
}

export async function aggregate(
  node: Aggregation,
  evaluation: Evaluation,
  sink: Sink,
): Promise<void> {
  const { name } = node;
  if (name === 'count_values') return await countValues(node, evaluation, sink);
  if (name === 'topk' || name === 'bottomk') return await select(node, evaluation, sink);
  if (!ACCUMULATORS.has(name)) return await summarize(node, evaluation, sink);
  await evaluation.forEach(await accumulated(node, evaluation), ({ labels, dropsName, state }) =>
    sink({ labels, dropsName, values: state.result() }),
  );
}

/** Resolves with the groups of an aggregation that has an accumulator. */
export async function accumulated(
  node: Aggregation,
  evaluation: Evaluation,
): Promise<Iterable<Group<Accumulator>>> {
  const create = ACCUMULATORS.get(node.name)!;
  const received = evaluation.query.received?.get(node);
  if (received === undefined)
    return await grouped(node, evaluation, create, (state, { values }) => state.add(values));
  const groups = new LabelsMap<Group<Accumulator>>();
  await evaluation.forEach(received, ({ labels, dropsName, state }) => {
    const group = groups.ensure(labels, () => ({ labels, dropsName, state: create(evaluation) }));
    group.dropsName ||= dropsName;
    group.state.merge(state);
  });
  return groups.values;
}

async function grouped<State>(
  { grouping, input }: Aggregation,
  evaluation: Evaluation,
  create: (evaluation: Evaluation) => State,
  add: (state: State, series: Series) => void,
): Promise<Iterable<Group<State>>> {
  const groupOf = grouper(grouping);
  const groups = new LabelsMap<Group<State>>();
  await evaluation.each(input, (series) => {
    if (isEmpty(series.values)) return;
    const labels = groupOf(series.labels);
    const newGroup = () => ({ labels, dropsName: false, state: create(evaluation) });
    const group = groups.ensure(labels, newGroup);
    group.dropsName ||= series.dropsName;
    add(group.state, series);
  });
  return groups.values;
}

function members(node: Aggregation, evaluation: Evaluation) {
  const add = (kept: Series[], series: Series) => kept.push(evaluation.keep(series));
  return grouped<Series[]>(node, evaluation, () => [], add);
}

/** Evaluates `quantile`, `stddev` and `stdvar`. */
async function summarize(node: Aggregation, evaluation: Evaluation, sink: Sink): Promise<void> {
  const { name, parameter } = node;
  const shares = parameter && (await evaluation.scalar(parameter));
  if (shares) evaluation.query.annotations.checkQuantiles(shares, parameter);
  const values = evaluation.filled();
  for (const { labels, dropsName, state: all } of await members(node, evaluation)) {
    const range = { values: new Float64Array(all.length), from: 0, until: 0 };
    await evaluation.forEachStep(all.length, (step) => {
      range.until = 0;
      for (const each of all)
        if (each.values[step] !== ABSENT) range.values[range.until++] = each.values[step]!;
      if (range.until === 0) values[step] = ABSENT;
      else if (shares) values[step] = quantile(range, shares[step]!);
      else values[step] = name === 'stdvar' ? variance(range) : Math.sqrt(variance(range));
    });
    sink({ labels, dropsName, values });
  }
}

async function select(node: Aggregation, evaluation: Evaluation, sink: Sink): Promise<void> {
  const sign = node.name === 'topk' ? -1 : 1;
  const counts = await evaluation.scalar(node.parameter!);
  if (counts.includes(Number.NaN)) throw new EvaluationError('Parameter value is NaN');
  for (const { state: all } of await members(node, evaluation)) {
    // Ties go to the first labels, so that a result does not depend on where its rows are stored.
    all.sort((a, b) => compareLabels(a.labels, b.labels));
    await evaluation.forEachStep(all.length, (step) => keepTop(all, step, counts[step]!, sign));
    const selected = all.filter(({ values }) => !isEmpty(values));
    await evaluation.forEach(selected.sort(byValue(0, sign)), sink);
  }
}

async function countValues(node: Aggregation, evaluation: Evaluation, sink: Sink): Promise<void> {
  const name = stringOf(node.parameter);
  checkLabelName(name);
  const { names, isListed } = node.grouping;
  const groupOf = grouper({ names: isListed ? [...names, name] : names, isListed });
  const groups = new LabelsMap<Series>();
  await evaluation.each(node.input, (series) => {
    const own = shownLabels(series);
    for (const [step, value] of series.values.entries()) {
      if (value === ABSENT) continue;
      const labels = groupOf(withLabel(own, name, plainNumber(value)));
      const newGroup = () => ({ labels, dropsName: false, values: evaluation.filled() });
      const { values } = groups.ensure(labels, newGroup);
      values[step] = values[step] === ABSENT ? 1 : values[step]! + 1;
    }
  });
  await evaluation.forEach(groups.values, sink);
}
