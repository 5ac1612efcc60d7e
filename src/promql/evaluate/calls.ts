/** Evaluates calls of functions. */

import { NAME_LABEL, TEMPORALITY_LABEL } from '../../base/rows/metric-names.ts';
import { EvaluationError } from '../errors.ts';
import { DATE_FUNCTIONS, MATH_FUNCTIONS } from '../functions/instant-functions.ts';
import {
  NAME_KEEPING_FUNCTIONS,
  RANGE_FUNCTIONS,
  type Window,
} from '../functions/range-functions.ts';
import { type Labels, labelsFrom, labelValue } from '../labels.ts';
import type { Call, Expression, Selector, Subquery } from '../parse/ast.ts';
import { OF_NATIVE_HISTOGRAMS } from '../parse/signatures.ts';
import { ABSENT } from '../samples.ts';
import type { Evaluation } from './evaluation.ts';
import { estimate } from './histograms.ts';
import { relabel } from './label-functions.ts';
import { byValue } from './ranking.ts';
import type { Series, Sink } from './series.ts';
import { timeOf } from './steps.ts';
import { rollUp } from './windows.ts';

type Implementation = (call: Call, evaluation: Evaluation, sink: Sink) => Promise<void> | void;

const SPECIAL = new Map<string, Implementation>([
  ...OF_NATIVE_HISTOGRAMS.map((name) => [name, () => {}] as const),
  ['absent', absent],
  ['absent_over_time', absent],
  ['histogram_fraction', estimate],
  ['histogram_quantile', estimate],
  ['label_join', relabel],
  ['label_replace', relabel],
  ['pi', (_, evaluation, sink) => sink(unlabelled(evaluation.filled(Math.PI)))],
  ['scalar', scalar],
  ['sort', sort],
  ['sort_desc', sort],
  ['time', (_, evaluation, sink) => sink(unlabelled(secondsOf(evaluation)))],
  ['timestamp', timestamp],
  ['vector', ({ args }, evaluation, sink) => evaluation.each(args[0]!, sink)],
]);

const OF_COUNTERS = ['increase', 'irate', 'rate'];

export async function applyFunction(call: Call, evaluation: Evaluation, sink: Sink): Promise<void> {
  const general = RANGE_FUNCTIONS.has(call.name) ? overTime : eachSample;
  await (SPECIAL.get(call.name) ?? general)(call, evaluation, sink);
}

export function unlabelled(values: Float64Array): Series {
  return { labels: [], dropsName: false, values };
}

function secondsOf(evaluation: Evaluation): Float64Array {
  return evaluation.filled().map((_, step) => timeOf(evaluation.steps, step) / 1000);
}

async function eachSample(call: Call, evaluation: Evaluation, sink: Sink): Promise<void> {
  const [input = { ...call, name: 'time' }, ...parameters] = call.args;
  const compute = MATH_FUNCTIONS.get(call.name) ?? DATE_FUNCTIONS.get(call.name)!;
  // The default is that of round().
  const first = parameters[0] ? await evaluation.scalar(parameters[0]) : evaluation.filled(1);
  const second = parameters[1] ? await evaluation.scalar(parameters[1]) : first;
  await evaluation.each(input, ({ labels, values }) => {
    for (let step = 0; step < values.length; step++)
      if (values[step] !== ABSENT)
        values[step] = compute(values[step]!, first[step]!, second[step]!);
    sink({ labels, dropsName: true, values });
  });
}

async function overTime({ name, args }: Call, evaluation: Evaluation, sink: Sink): Promise<void> {
  const input = args.find(({ type }) => type === 'range vector') as Selector | Subquery;
  const parameter = args.find(({ type }) => type === 'scalar');
  const parameters = parameter && (await evaluation.scalar(parameter));
  if (parameters && name === 'quantile_over_time')
    evaluation.query.annotations.checkQuantiles(parameters, parameter);
  const compute = RANGE_FUNCTIONS.get(name)!;
  const dropsName = !NAME_KEEPING_FUNCTIONS.includes(name);
  const needsTotals = OF_COUNTERS.includes(name);
  await rollUp({ input, compute, parameters, dropsName }, evaluation, (series) => {
    if (needsTotals && labelValue(series.labels, TEMPORALITY_LABEL) === 'delta') {
      const problem = `${name}() needs running totals, but the metric has delta temporality`;
      throw new EvaluationError(`${problem}; use sum_over_time()`);
    }
    sink(series);
  });
}

/** Only the samples of a selector have times of their own. */
function timestamp({ args }: Call, evaluation: Evaluation, sink: Sink): Promise<void> {
  const input = args[0]!;
  const compute = ({ times, values, until }: Window) =>
    values[until - 1] === ABSENT ? ABSENT : times[until - 1]! / 1000;
  if (input.kind === 'selector')
    return rollUp({ input, compute, dropsName: true }, evaluation, sink);
  const seconds = secondsOf(evaluation);
  return evaluation.each(input, ({ labels, values }) => {
    for (const step of values.keys()) if (values[step] !== ABSENT) values[step] = seconds[step]!;
    sink({ labels, dropsName: true, values });
  });
}

async function scalar({ args }: Call, evaluation: Evaluation, sink: Sink): Promise<void> {
  const [only, counts] = [evaluation.filled(Number.NaN), evaluation.filled(0)];
  await evaluation.each(args[0]!, ({ values }) => {
    for (const step of values.keys())
      if (values[step] !== ABSENT) only[step] = ++counts[step]! === 1 ? values[step]! : Number.NaN;
  });
  sink(unlabelled(only));
}

async function sort(call: Call, evaluation: Evaluation, sink: Sink): Promise<void> {
  if (evaluation.count > 1) {
    const message =
      'sort is ineffective for range queries since results are always ordered by labels';
    evaluation.query.annotations.add('warning', message, call);
  }
  const all = await evaluation.all(call.args[0]!);
  await evaluation.forEach(all.sort(byValue(0, call.name === 'sort' ? 1 : -1)), sink);
}

async function absent(call: Call, evaluation: Evaluation, sink: Sink): Promise<void> {
  const input = call.args[0]!;
  const present = call.name === 'absent' ? input : { ...call, name: 'present_over_time' };
  const values = evaluation.filled(1);
  await evaluation.each(present, (series) => {
    for (const step of values.keys()) if (series.values[step] !== ABSENT) values[step] = ABSENT;
  });
  sink({ labels: absentLabels(input), dropsName: false, values });
}

/** Returns the labels that a selector compares with one value, and does not mention afterwards. */
export function absentLabels(input: Expression): Labels {
  const values = new Map<string, string>();
  for (const { name, match, value } of input.kind === 'selector' ? input.matchers : []) {
    if (values.has(name)) values.set(name, '');
    else if (match === '=' && name !== NAME_LABEL) values.set(name, value);
  }
  return labelsFrom(values);
}
