/**
 * Timestamps range from 1677 to 2262, but tools write an open end as `TIMESTAMP '9999-12-31'` or
 * `DATE '0001-01-01'`. In a comparison with a timestamp, such a constant stands for the last or the
 * first one.
 */
import { unboundedNanos } from '../../functions/api.ts';
import type * as ast from '../../parse/ast.ts';
import { literal } from '../build.ts';
import type { Expression } from '../typed.ts';
import { TIMESTAMP } from '../types.ts';

const [FIRST, LAST] = [-(2n ** 63n), 2n ** 63n - 1n];
const TIME_TYPES = /^(date|timestamp|timestamp with time zone)$/;
/** Rules out nearly all strings without parsing them. */
const FAR_YEAR = /^\s*(?:[+-]|0|1[0-6]|2[2-9]|[3-9])\d+-\d/;

/** Analyses the operands of a comparison or of BETWEEN. */
export function comparedOperands(
  nodes: readonly ast.Expression[],
  analyse: (node: ast.Expression) => Expression,
): readonly Expression[] {
  const bounds = nodes.map(openBoundOf);
  const others = nodes.map((node, at) => (bounds[at] === undefined ? analyse(node) : undefined));
  const isTime = others.some((each) => each?.type.kind.startsWith('timestamp'));
  return nodes.map((node, at) => others[at] ?? (isTime ? bounds[at] : undefined) ?? analyse(node));
}

function openBoundOf(node: ast.Expression): Expression | undefined {
  const text = timeTextOf(node);
  const nanos = text !== undefined && FAR_YEAR.test(text) ? unboundedNanos(text) : undefined;
  if (nanos === undefined || (nanos >= FIRST && nanos <= LAST)) return undefined;
  return literal(nanos < FIRST ? FIRST : LAST, TIMESTAMP);
}

/** The text of a constant that could be a time. */
function timeTextOf(node: ast.Expression): string | undefined {
  switch (node.kind) {
    case 'string-literal':
      return node.value;
    case 'typed-literal':
      return TIME_TYPES.test(node.type.name) ? node.text : undefined;
    case 'cast': {
      const isTime = node.type.kind === 'named-type' && TIME_TYPES.test(node.type.name);
      return isTime ? timeTextOf(node.operand) : undefined;
    }
    case 'call': {
      const [first] = node.arguments;
      const name = node.name.parts.map((part) => part.name).join('.');
      const isSameTime = /^(date|at_timezone|from_iso8601_timestamp|from_iso8601_date)$/i.test(
        name,
      );
      return isSameTime && first !== undefined ? timeTextOf(first) : undefined;
    }
    default:
      return undefined;
  }
}
