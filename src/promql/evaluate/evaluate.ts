/** Evaluates a scalar or an instant vector. */
import { assert } from '../../base/assert.ts';
import { LAST_VALUES } from '../functions/window-loops.ts';
import { compareLabels } from '../labels.ts';
import { type Expression, operandsOf } from '../parse/ast.ts';
import { ABSENT } from '../samples.ts';
import { aggregate } from './aggregations.ts';
import { applyOperator } from './binary-operators.ts';
import { applyFunction, unlabelled } from './calls.ts';
import type { Evaluation } from './evaluation.ts';
import { type Series, type Sink, shownLabels } from './series.ts';
import { rollUp } from './windows.ts';

const ORDERING = ['bottomk', 'sort', 'sort_desc', 'topk'];

export async function evaluate(
  node: Expression,
  evaluation: Evaluation,
  sink: Sink,
): Promise<void> {
  const received = node.kind === 'aggregation' ? undefined : evaluation.query.received?.get(node);
  if (received !== undefined)
    return await evaluation.forEach(received, ({ labels, dropsName, state }) =>
      sink({ labels, dropsName, values: state[0]! }),
    );
  switch (node.kind) {
    case 'number':
      return sink(unlabelled(evaluation.filled(node.value)));
    case 'selector':
      return await rollUp(
        { input: node, compute: LAST_VALUES, dropsName: false },
        evaluation,
        sink,
      );
    case 'call':
      return await applyFunction(node, evaluation, sink);
    case 'aggregation':
      return await aggregate(node, evaluation, sink);
    case 'binary':
      return await applyOperator(node, evaluation, sink);
    default:
      assert(node.kind === 'negation', 'strings and subqueries are only arguments');
      return await evaluation.each(node.input, ({ labels, values }) => {
        for (const step of values.keys())
          if (values[step] !== ABSENT) values[step] = -values[step]!;
        sink({ labels, dropsName: true, values });
      });
  }
}

/** Returns series with their final labels, and sorted by these unless the expression has an order. */
export async function resultOf(
  root: Expression,
  evaluation: Evaluation,
): Promise<readonly Series[]> {
  const all = await evaluation.all(root);
  const shown = all.map((series) => ({ ...series, labels: shownLabels(series) }));
  const result = await evaluation.merged(shown, ({ labels }) => labels);
  if (evaluation.steps.stepMs === 0 && hasOrder(root)) return result;
  return result.sort((a, b) => compareLabels(a.labels, b.labels));
}

function hasOrder(node: Expression): boolean {
  return ('name' in node && ORDERING.includes(node.name)) || operandsOf(node).some(hasOrder);
}
