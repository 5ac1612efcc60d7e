/**
 * A fast path for a reduce() that computes a sum, where each element adds a value that does not
 * depend on the state. Counts, sums and means are written like this, including in Timestream's
 * developer guide. The addends are computed for all elements at once. DuckDB's list_reduce, which
 * runs any other lambda, takes microseconds per element.
 *
 *     reduce(a, 0, (s, x) -> s + f(x), s -> g(s))
 *       ──►  g(fn_add_up(0, list_transform(a, lambda x: f(x))))
 *
 * If the state is a row, each of its fields must be such a sum.
 */
import type { FastPaths } from '../../base/fast-paths.ts';
import { quotedName } from '../../base/text/sql-quotes.ts';
import { applyLambda, bound } from '../analyse/functions/sql-text.ts';
import { anyWithin } from '../analyse/tree.ts';
import type { ArgumentId, Expression, ExpressionOf } from '../analyse/typed.ts';
import { physicalFieldNames, physicalType } from '../analyse/types.ts';

interface Sum {
  readonly start: Expression;
  readonly addend: Expression;
}

/** Returns undefined for any other call. */
export function addedUpText(
  { overload, arguments: args }: ExpressionOf<'call'>,
  text: (expression: Expression) => string,
  fastPaths: FastPaths,
): string | undefined {
  const [list, start, step, finish] = args;
  if (overload.name !== 'reduce' || list === undefined || start === undefined) return undefined;
  if (step?.kind !== 'lambda' || finish === undefined) return undefined;
  const [state, element] = step.parameters;
  if (state === undefined || element === undefined) return undefined;
  const sums = sumsOf(start, step.body, state.argument);
  if (sums === undefined || !fastPaths.allows('reduce_sum')) return undefined;
  fastPaths.recordUse('reduce_sum');
  return bound(text(list), (elements) => {
    const texts = sums.map((sum) => {
      const addend = text({ ...step, parameters: [element], body: sum.addend });
      const from = `CAST(${text(sum.start)} AS ${physicalType(sum.start.type)})`;
      return `fn_add_up(${from}, list_transform(${elements}, ${addend}))`;
    });
    const finished = bound(stateText(start, texts), (end) => applyLambda(text(finish), [end]));
    return `CASE WHEN ${elements} IS NULL THEN NULL ELSE ${finished} END`;
  });
}

function stateText({ type }: Expression, sums: readonly string[]): string {
  if (type.kind !== 'row') return sums.join('');
  const names = physicalFieldNames(type.fields).map(quotedName);
  return `struct_pack(${sums.map((sum, at) => `${names[at]} := ${sum}`).join(', ')})`;
}

function sumsOf(start: Expression, body: Expression, state: ArgumentId): Sum[] | undefined {
  const isRow = start.type.kind === 'row';
  const [starts, ends] = isRow ? [fieldsOf(start), fieldsOf(body)] : [[start], [body]];
  const isState = (each: Expression) => each.kind === 'argument' && each.argument === state;
  const sums = starts.flatMap((from, at) => {
    const isSum = (each: Expression) =>
      isRow ? each.kind === 'field' && each.index === at && isState(each.value) : isState(each);
    const addend = addendOf(ends[at], from, isSum);
    return addend === undefined || anyWithin(addend, isState) ? [] : [{ start: from, addend }];
  });
  return sums.length > 0 && sums.length === starts.length ? sums : undefined;
}

/** The fields of a row constructor, cast to the row's field types. Empty for other expressions. */
function fieldsOf(row: Expression): readonly Expression[] {
  if (row.kind === 'row') return row.values;
  if (row.kind !== 'cast' || row.mode === 'try' || row.type.kind !== 'row') return [];
  const { type, mode } = row;
  return fieldsOf(row.value).map((value, at) => {
    const to = type.fields[at]?.type ?? value.type;
    return to.kind === value.type.kind ? value : { kind: 'cast', mode, value, type: to };
  });
}

const NUMBERS = ['integer', 'bigint', 'double'];

/** The value that is added to the sum, or undefined if the expression does anything else. */
function addendOf(
  body: Expression | undefined,
  { type }: Expression,
  isSum: (expression: Expression) => boolean,
): Expression | undefined {
  if (body?.kind !== 'operation' || body.operator !== '+') return undefined;
  if (body.type.kind !== type.kind || !NUMBERS.includes(type.kind)) return undefined;
  const [left, right] = body.operands;
  if (left && isSum(left)) return right;
  // The error of an overflow names the operands in their order. Doubles have no such error.
  return type.kind === 'double' && right && isSum(right) ? left : undefined;
}
