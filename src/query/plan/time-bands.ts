/** Derives from conditions how far apart two times can be, as in `b BETWEEN a - 5m AND a`. */
import { narrowed, type TimeRange } from '../../operators/api.ts';
import { MIRRORED } from '../analyse/expressions/conditions.ts';
import type { Constants } from '../analyse/functions/overload.ts';
import type { ColumnId, Comparison, Expression } from '../analyse/typed.ts';
import { foldToNanos } from './fold.ts';
import { isComparison, type SimplePredicate, timesWhere } from './predicate.ts';

/** `column - origin` is within the range. */
export interface TimeBand extends TimeRange {
  readonly column: ColumnId;
  readonly origin: ColumnId;
}

/** A sum of times, of negated times and of a constant. */
interface Sum {
  readonly added: readonly ColumnId[];
  readonly subtracted: readonly ColumnId[];
  readonly nanos: bigint;
}

/** Returns the bands that the conjuncts imply, each from the view of both its columns. */
export function bandsOf(
  conjuncts: readonly Expression[],
  constants: Constants,
): readonly TimeBand[] {
  const bands = new Map<string, TimeBand>();
  const add = (operator: Comparison, { added, subtracted, nanos }: Sum): void => {
    const range = timesWhere(operator, -nanos);
    if (added.length !== 1 || subtracted.length !== 1 || range === undefined) return;
    const [column, origin] = [added[0]!, subtracted[0]!];
    const key = `${column} ${origin}`;
    bands.set(key, { column, origin, ...narrowed(bands.get(key) ?? {}, range) });
  };
  for (const [operator, left, right] of conjuncts.flatMap(comparisonsOf)) {
    const [a, b] = [sumOf(left, constants), sumOf(right, constants)];
    if (a === undefined || b === undefined) continue;
    add(operator, plus(a, negated(b)));
    add(MIRRORED[operator], plus(b, negated(a)));
  }
  return [...bands.values()];
}

/** Returns the ranges that follow from those of the bands' origins. */
export function bandRanges(
  bands: readonly TimeBand[],
  predicates: readonly SimplePredicate[],
): readonly SimplePredicate[] {
  return bands.flatMap(({ column, origin, from, until }) =>
    predicates.flatMap((known): SimplePredicate | [] => {
      if (known.kind !== 'range' || known.column !== origin) return [];
      const range = {
        ...(from !== undefined && known.from !== undefined && { from: known.from + from }),
        ...(until !== undefined &&
          known.until !== undefined && { until: known.until + until - 1n }),
      };
      const ends = Object.values(range);
      const isValid = ends.length > 0 && ends.every((end) => BigInt.asIntN(64, end) === end);
      return isValid ? { kind: 'range', column, ...range } : [];
    }),
  );
}

function comparisonsOf(condition: Expression): (readonly [Comparison, Expression, Expression])[] {
  if (condition.kind === 'between') {
    return [
      ['>=', condition.value, condition.low],
      ['<=', condition.value, condition.high],
    ];
  }
  if (condition.kind !== 'operation' || !isComparison(condition.operator)) return [];
  return [[condition.operator, condition.operands[0]!, condition.operands[1]!]];
}

function sumOf(expression: Expression, constants: Constants): Sum | undefined {
  const { kind: type } = expression.type;
  if (type !== 'timestamp' && type !== 'interval-day-second') return undefined;
  if (expression.kind === 'column')
    return type === 'timestamp'
      ? { added: [expression.column], subtracted: [], nanos: 0n }
      : undefined;
  if (expression.kind !== 'operation' || !['+', '-'].includes(expression.operator)) {
    const nanos = foldToNanos(expression, constants);
    return nanos === undefined ? undefined : { added: [], subtracted: [], nanos };
  }
  const [a, b] = expression.operands.map((operand) => sumOf(operand, constants));
  return a && b && plus(a, expression.operator === '+' ? b : negated(b));
}

function negated({ added, subtracted, nanos }: Sum): Sum {
  return { added: subtracted, subtracted: added, nanos: -nanos };
}

function plus(a: Sum, b: Sum): Sum {
  const subtracted = [...a.subtracted, ...b.subtracted];
  return { added: [...a.added, ...b.added], subtracted, nanos: a.nanos + b.nanos };
}
