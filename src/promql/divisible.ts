/**
 * Finds the parts of an expression that several threads or processes can compute, each for some of
 * the series. In `topk(5, sum by (host) (rate(x[5m])))`, that is the sum.
 *
 * A part is *local* if each series of its result depends on one stored series, or on some that a
 * binary operator matches. A thread returns the series of a local part, or the states of an
 * aggregation directly above it.
 */
import { ACCUMULATORS } from './evaluate/accumulators.ts';
import { MATH_FUNCTIONS } from './functions/instant-functions.ts';
import { RANGE_FUNCTIONS } from './functions/range-functions.ts';
import { type Expression, type Grouping, operandsOf } from './parse/ast.ts';

export interface Divisible {
  readonly node: Expression;
  /** The ids of the selectors within it. */
  readonly selectors: readonly number[];
  /** Series that are equal in the labels of one of these matchings must go to the same thread. */
  readonly matchings: readonly Grouping[];
}

/** It does not look into a subquery that is not local as a whole, because that has other steps. */
export function divisibleIn(node: Expression): readonly Divisible[] {
  const isAccumulated = node.kind === 'aggregation' && ACCUMULATORS.has(node.name);
  // Functions such as timestamp() read a selector's samples themselves, so it is never a part.
  const isComputed = node.type === 'instant vector' && node.kind !== 'selector';
  const local = isAccumulated ? localIn(node.input) : isComputed ? localIn(node) : undefined;
  if (local !== undefined) return [{ node, ...local }];
  return node.kind === 'subquery' ? [] : operandsOf(node).flatMap(divisibleIn);
}

/** Whether all series that the part has to see together have the same value of this label. */
export function keepsTogether({ matchings }: Divisible, label: string): boolean {
  return matchings.every(({ names, isListed }) => names.includes(label) === isListed);
}

/** Returns undefined unless the expression is local. */
function localIn(node: Expression): Omit<Divisible, 'node'> | undefined {
  if (node.kind === 'selector') return { selectors: [node.id], matchings: [] };
  const isBySeries =
    node.kind === 'call'
      ? RANGE_FUNCTIONS.has(node.name) || MATH_FUNCTIONS.has(node.name)
      : node.kind === 'binary' || node.kind === 'negation' || node.kind === 'subquery';
  const operands = operandsOf(node);
  const vectors = operands.filter(({ type }) => type !== 'scalar');
  if (!isBySeries || vectors.length === 0) return undefined;
  if (operands.some((each) => each.type === 'scalar' && selects(each))) return undefined;
  const parts = vectors.map(localIn);
  if (!parts.every((part) => part !== undefined)) return undefined;
  const own = node.kind === 'binary' && parts.length > 1 ? [node.matching] : [];
  return {
    selectors: parts.flatMap(({ selectors }) => selectors),
    matchings: [...own, ...parts.flatMap(({ matchings }) => matchings)],
  };
}

function selects(node: Expression): boolean {
  return node.kind === 'selector' || operandsOf(node).some(selects);
}
