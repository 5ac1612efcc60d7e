/** Checks the operands of calls and operators. Each function returns the error, if there is one. */
import { COMPARISONS, SET_OPERATORS } from '../functions/operators.ts';
import type { Binary, Expression } from './ast.ts';
import type { Signature } from './signatures.ts';

export function callError(
  name: string,
  { parameters, repeats }: Signature,
  args: readonly Expression[],
): string | undefined {
  const least = parameters.length - (repeats === undefined ? 0 : 1);
  const most = least + (repeats ?? 0);
  if (args.length < least || args.length > most) {
    const bound = args.length < least ? `at least ${least}` : `at most ${most}`;
    const expected = least === most ? least : bound;
    return `expected ${expected} argument(s) in call to "${name}", got ${args.length}`;
  }
  for (const [at, { type }] of args.entries()) {
    const expected = parameters[at] ?? parameters.at(-1);
    if (type !== expected)
      return `expected type ${expected} in call to function "${name}", got ${type}`;
  }
  return undefined;
}

export function isNumeric({ type }: Expression): boolean {
  return type === 'scalar' || type === 'instant vector';
}

export function binaryError(node: Binary): string | undefined {
  const { operator, left, right, isBool, matching, many } = node;
  if (!(isNumeric(left) && isNumeric(right)))
    return 'binary expression must contain only scalar and instant vector types';
  if (isBool && !COMPARISONS.has(operator))
    return 'bool modifier can only be used on comparison operators';
  if (!isBool && COMPARISONS.has(operator) && node.type === 'scalar')
    return 'comparisons between scalars must use BOOL modifier';
  const twice = many?.copied.find((name) => matching.isListed && matching.names.includes(name));
  if (twice !== undefined) return `label "${twice}" must not occur in ON and GROUP clause at once`;
  const hasScalar = left.type === 'scalar' || right.type === 'scalar';
  if (hasScalar && matching.names.length > 0)
    return 'vector matching only allowed between instant vectors';
  if (!SET_OPERATORS.includes(operator)) return undefined;
  if (hasScalar) return `set operator "${operator}" not allowed in binary scalar expression`;
  return many && `no grouping allowed for "${operator}" operation`;
}
