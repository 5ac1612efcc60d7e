/** Finds the aggregations whose series can be divided among processes, such as sum(rate(x[5m])). */
import { ACCUMULATORS } from './evaluate/accumulators.ts';
import { MATH_FUNCTIONS } from './functions/instant-functions.ts';
import { RANGE_FUNCTIONS } from './functions/range-functions.ts';
import { type Aggregation, type Expression, operandsOf } from './parse/ast.ts';

/** Returns each with the id of its only selector. Those in a subquery have other steps. */
export function divisibleIn(node: Expression): readonly (readonly [number, Aggregation])[] {
  if (node.kind === 'aggregation' && ACCUMULATORS.has(node.name)) {
    const selector = selectorOf(node.input);
    if (selector !== undefined) return [[selector, node]];
  }
  return node.kind === 'subquery' ? [] : operandsOf(node).flatMap(divisibleIn);
}

/** Returns undefined unless each series of the result comes from one series of one selector. */
function selectorOf(node: Expression): number | undefined {
  if (node.kind === 'selector') return node.id;
  const isBySeries =
    node.kind === 'call'
      ? RANGE_FUNCTIONS.has(node.name) || MATH_FUNCTIONS.has(node.name)
      : node.kind === 'binary' || node.kind === 'negation' || node.kind === 'subquery';
  const [input, another] = operandsOf(node).filter(
    (each) => each.type !== 'scalar' || selects(each),
  );
  return isBySeries && input && !another ? selectorOf(input) : undefined;
}

function selects(node: Expression): boolean {
  return node.kind === 'selector' || operandsOf(node).some(selects);
}
