/**
 * A step of normalize.ts that rewrites arithmetic on times into the form that the planner can use
 * for pruning, joins and scan filters: one time, compared with a constant or with another time plus
 * an interval.
 *
 *     date_add('second', -5, a)                   a - 5s
 *     now() - a < 1h                              a > (the constant now() - 1h)
 *     abs(date_diff('second', a, b)) <= 15        b > a - 16s AND b < a + 16s
 *
 * These are exactly equivalent. A condition on numbers that only approximate times is kept, and
 * gets a slightly wider condition on the times themselves in front of it:
 *
 *     to_unixtime(b) - to_unixtime(a) < 15        b < a + 15.004s AND the original
 *
 * A comparison is first read as a range for a sum of times (TimeSum), and then solved for one time.
 */
import { UNIT_NANOS } from '../../../base/time/calendar.ts';
import type { TimeRange } from '../../../operators/api.ts';
import { conjunction, literal } from '../../analyse/build.ts';
import { isComparison, MIRRORED } from '../../analyse/expressions/conditions.ts';
import type { Constants } from '../../analyse/functions/overload.ts';
import {
  anyWithin,
  isConstant,
  isVolatileCall,
  mapInputs,
  mapOperands,
  subqueryOf,
  withSubquery,
} from '../../analyse/tree.ts';
import type { Comparison, Expression, Relation } from '../../analyse/typed.ts';
import { INTERVAL_DAY_SECOND, TIMESTAMP } from '../../analyse/types.ts';
import { numberOf } from '../condition-reader.ts';
import { fold, foldToNanos, foldToText } from '../fold.ts';
import { operationOf } from '../new-expressions.ts';
import { timesWhere } from '../predicate.ts';

/** The sum of some times, of some negated times, and of a constant. */
export interface TimeSum {
  readonly added: readonly Expression[];
  readonly subtracted: readonly Expression[];
  readonly nanos: bigint;
}

/**
 * A numeric expression that is a sum of times divided by a unit, such as
 * `date_diff('second', a, b)`.
 */
interface Measured {
  readonly sum: TimeSum;
  readonly unitNanos: bigint;
  /** Whether the number is exactly that quotient, rounded towards zero, rather than close to it. */
  readonly isExact: boolean;
}

/** The interval that is added to a time has at most 36 years, so that the sum does not overflow. */
const SHIFT_NANOS_MAX = 2n ** 60n;
/**
 * By how much an approximate condition is widened. Each of two times may have been rounded to a
 * millisecond, and the result to a double.
 */
const MARGIN_NANOS = 4_000_000n;

const MEASURING_UNITS: ReadonlyMap<string, bigint> = new Map([
  ['to_nanoseconds', 1n],
  ['to_milliseconds', 1_000_000n],
  ['to_unixtime', 1_000_000_000n],
]);

/** Rewrites all expressions, also in sub-queries. Returns the same relation if none changes. */
export function withStandardTimes(root: Relation, constants: Constants): Relation {
  let hasChanged = false;
  const relation = (each: Relation): Relation => mapInputs(each, relation, expression);
  const expression = (whole: Expression): Expression => {
    const each = withSubquery(mapOperands(whole, expression), relation);
    const standard = asAddition(each, constants) ?? asTimeComparison(each, constants);
    hasChanged ||= standard !== undefined;
    return standard ?? each;
  };
  const rewritten = relation(root);
  return hasChanged ? rewritten : root;
}

/** Reads a timestamp or an interval as a sum. Returns undefined for anything else. */
export function timeSumOf(expression: Expression, constants: Constants): TimeSum | undefined {
  const { kind: type } = expression.type;
  if (type !== 'timestamp' && type !== 'interval-day-second') return undefined;
  const nanos = foldToNanos(expression, constants);
  if (nanos !== undefined) return { added: [], subtracted: [], nanos };
  if (expression.kind === 'operation' && ['+', '-'].includes(expression.operator)) {
    const [a, b] = expression.operands.map((operand) => timeSumOf(operand, constants));
    if (a && b) return plus(a, expression.operator === '+' ? b : negated(b));
  }
  return type === 'timestamp' ? { added: [expression], subtracted: [], nanos: 0n } : undefined;
}

export function negated({ added, subtracted, nanos }: TimeSum): TimeSum {
  return { added: subtracted, subtracted: added, nanos: -nanos };
}

export function plus(a: TimeSum, b: TimeSum): TimeSum {
  const subtracted = [...a.subtracted, ...b.subtracted];
  return { added: [...a.added, ...b.added], subtracted, nanos: a.nanos + b.nanos };
}

/** Returns the comparisons of which a condition consists, if it is one or a BETWEEN. */
export function comparisonsOf(
  condition: Expression,
): readonly (readonly [Comparison, Expression, Expression])[] {
  if (condition.kind === 'between') {
    return [
      ['>=', condition.value, condition.low],
      ['<=', condition.value, condition.high],
    ];
  }
  if (condition.kind !== 'operation' || !isComparison(condition.operator)) return [];
  return [[condition.operator, condition.operands[0]!, condition.operands[1]!]];
}

/** Rewrites date_add() with a constant number of units of a fixed length. */
function asAddition(call: Expression, constants: Constants): Expression | undefined {
  if (call.kind !== 'call' || call.overload.name !== 'date_add') return undefined;
  const [unit, count, time] = call.arguments;
  if (call.type.kind !== 'timestamp' || isConstant(time!)) return undefined;
  const [unitNanos, units] = [unitNanosOf(unit!, constants), foldToNanos(count!, constants)];
  return unitNanos && units !== undefined ? shifted(time!, units * unitNanos) : undefined;
}

/**
 * Rewrites a comparison or BETWEEN. Returns undefined if it already has the standard form, or
 * cannot be brought into it.
 */
function asTimeComparison(condition: Expression, constants: Constants): Expression | undefined {
  const comparisons = comparisonsOf(condition);
  if (comparisons.every(([, left, right]) => isStandard(left, right, constants))) return undefined;
  const parts = comparisons.map((each) => limitsOf(each, constants));
  // The rewritten condition may evaluate a time more than once, which rules out volatile calls and
  // sub-queries.
  const isFixed = (each: Expression) => isVolatileCall(each) || subqueryOf(each) !== undefined;
  if (!parts.every((part) => part !== undefined) || anyWithin(condition, isFixed)) return undefined;
  const conditions = parts.map(({ sum, range }) => conditionOn(sum, range));
  if (!conditions.every((each) => each !== undefined)) return undefined;
  const isExact = parts.every((part) => part.isExact);
  return conjunction(isExact ? conditions : [...conditions, condition]);
}

/** Whether one side is a time by itself, and the other a constant or one more time. */
function isStandard(left: Expression, right: Expression, constants: Constants): boolean {
  if (left.type.kind !== 'timestamp') return false;
  const sums = [left, right].map((side) => timeSumOf(side, constants));
  return [left, right].some((side, at) => sums[at]?.added[0] === side);
}

/** Returns the range in which a sum of times lies if the comparison is true. */
function limitsOf(
  [operator, left, right]: readonly [Comparison, Expression, Expression],
  constants: Constants,
): (Pick<Measured, 'sum' | 'isExact'> & { readonly range: TimeRange }) | undefined {
  const [a, b] = [timeSumOf(left, constants), timeSumOf(right, constants)];
  if (a && b) {
    const range = timesWhere(operator, 0n);
    return range && { sum: plus(a, negated(b)), range, isExact: true };
  }
  const limit = numberIn(right, constants);
  if (limit === undefined) {
    const isMirrored = numberIn(left, constants) !== undefined;
    return isMirrored ? limitsOf([MIRRORED[operator], right, left], constants) : undefined;
  }
  const isAbsolute = left.kind === 'call' && left.overload.name === 'abs';
  if (isAbsolute && operator !== '<' && operator !== '<=') return undefined;
  const measured = measuredIn(isAbsolute ? left.arguments[0]! : left, constants);
  if (measured === undefined) return undefined;
  const isExact = measured.isExact && typeof limit === 'bigint';
  const range = isExact
    ? exactRange(operator, limit, measured.unitNanos)
    : widerRange(operator, Number(limit), measured);
  if (range === undefined) return undefined;
  // For abs(), the lower end mirrors the upper one, as rounding towards zero is symmetric.
  const both = isAbsolute ? { ...range, from: 1n - range.until! } : range;
  return { sum: measured.sum, range: both, isExact };
}

/**
 * Returns the durations whose number of whole units satisfies the comparison. Units are counted by
 * rounding towards zero, so all durations between -1 and 1 unit, exclusive, count as 0.
 */
function exactRange(operator: Comparison, limit: bigint, unitNanos: bigint): TimeRange | undefined {
  const shortestWith = (units: bigint) =>
    units > 0n ? units * unitNanos : (units - 1n) * unitNanos + 1n;
  const units = timesWhere(operator, limit);
  return (
    units && {
      ...(units.from !== undefined && { from: shortestWith(units.from) }),
      ...(units.until !== undefined && { until: shortestWith(units.until) }),
    }
  );
}

/** Returns a range that includes all durations for which the comparison can be true. */
function widerRange(
  operator: Comparison,
  limit: number,
  { unitNanos, isExact }: Measured,
): TimeRange | undefined {
  const nanos = limit * Number(unitNanos);
  const range = Number.isFinite(nanos)
    ? timesWhere(operator, BigInt(Math.round(nanos)))
    : undefined;
  const margin = MARGIN_NANOS + (isExact ? unitNanos : 0n);
  return (
    range && {
      ...(range.from !== undefined && { from: range.from - margin }),
      ...(range.until !== undefined && { until: range.until + margin }),
    }
  );
}

/** Recognises date_diff(), to_unixtime() and the like, and the difference of two such calls. */
function measuredIn(expression: Expression, constants: Constants): Measured | undefined {
  if (expression.kind === 'cast' && expression.mode === 'coerce')
    return measuredIn(expression.value, constants);
  if (expression.kind === 'operation' && expression.operator === '-') {
    const [a, b] = expression.operands.map((each) =>
      each.kind === 'call' ? measuredIn(each, constants) : undefined,
    );
    // Each operand may be off by one unit. For truncated units above a millisecond, the difference
    // could be off by more than MARGIN_NANOS.
    const isFine = a && (a.unitNanos < MARGIN_NANOS / 2n || !a.isExact);
    if (!isFine || a.unitNanos !== b?.unitNanos || a.isExact !== b.isExact) return undefined;
    return { sum: plus(a.sum, negated(b.sum)), unitNanos: a.unitNanos, isExact: false };
  }
  if (expression.kind !== 'call') return undefined;
  const { overload, arguments: args, type } = expression;
  if (overload.name === 'date_diff') {
    const [unitNanos, from, to] = [
      unitNanosOf(args[0]!, constants),
      ...args.slice(1).map((time) => timeSumOf(time, constants)),
    ] as const;
    return unitNanos && from && to
      ? { sum: plus(to, negated(from)), unitNanos, isExact: true }
      : undefined;
  }
  const unitNanos = MEASURING_UNITS.get(overload.name);
  const sum = unitNanos && timeSumOf(args[0]!, constants);
  return sum ? { sum, unitNanos, isExact: type.kind === 'bigint' } : undefined;
}

/**
 * Builds the condition that a sum is within a range, solved for one time. Returns undefined unless
 * the sum has one time or the difference of two, and the bounds do not overflow.
 */
function conditionOn(sum: TimeSum, { from, until }: TimeRange): Expression | undefined {
  const { added, subtracted, nanos } = sum;
  if (added.length > 1 || subtracted.length > 1) return undefined;
  const [time, origin] = [added[0], subtracted[0]];
  if (time === undefined) {
    const mirrored = {
      ...(until !== undefined && { from: 1n - until }),
      ...(from !== undefined && { until: 1n - from }),
    };
    return origin && conditionOn(negated(sum), mirrored);
  }
  const ends = [['>=', from] as const, ['<', until] as const].flatMap(([operator, end]) => {
    if (end === undefined) return [];
    const bound = origin ? shifted(origin, end - nanos) : timeLiteral(end - nanos);
    return bound && operationOf(operator, time, bound);
  });
  return ends.every((end) => end !== undefined) ? conjunction(ends) : undefined;
}

function shifted(time: Expression, nanos: bigint): Expression | undefined {
  if (nanos === 0n) return time;
  const length = nanos < 0n ? -nanos : nanos;
  if (length > SHIFT_NANOS_MAX) return undefined;
  return operationOf(nanos < 0n ? '-' : '+', time, literal(length, INTERVAL_DAY_SECOND));
}

function timeLiteral(nanos: bigint): Expression | undefined {
  return BigInt.asIntN(64, nanos) === nanos ? literal(nanos, TIMESTAMP) : undefined;
}

function unitNanosOf(unit: Expression, constants: Constants): bigint | undefined {
  return UNIT_NANOS.get(foldToText(unit, constants)?.toLowerCase() ?? '');
}

/** Returns the value of a constant number: a bigint if it is compared as an integer. */
function numberIn(expression: Expression, constants: Constants): bigint | number | undefined {
  if (expression.type.kind === 'bigint') return foldToNanos(expression, constants);
  if (expression.type.kind !== 'double') return undefined;
  const whole = expression.kind === 'cast' ? fold(expression.value, constants) : undefined;
  const isWhole = whole !== undefined && typeof whole !== 'string' && typeof whole !== 'boolean';
  return isWhole ? Number(whole) : numberOf(expression);
}
