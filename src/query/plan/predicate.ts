/**
 * Derives pruning predicates from conditions. Pruning means that a scan skips data that cannot
 * match, without reading it. A predicate compares one column with constants, in one of two forms:
 *
 *   range    `from <= column < until`, for times or numbers rounded down; either end may be absent
 *   one-of   the column equals one of these strings
 *
 * Every row that satisfies the condition also satisfies the predicate, but not the reverse. No
 * predicate holds for NULL, so scan-plan.ts can also push them down through outer joins.
 *
 * For example, `host = 'a' OR (host = 'b' AND cpu > 90)` yields "host is one of 'a', 'b'". If the
 * predicates say exactly what a condition says and the scan enforces them, the condition is
 * *decided*, and nothing has to evaluate it again.
 */

import { narrowed, type TimeRange } from '../../operators/api.ts';
import { type Compared, comparisonsIn } from '../analyse/expressions/conditions.ts';
import type { ColumnRef } from '../analyse/schema-lookup.ts';
import type { ColumnId, Comparison, Expression, Scan } from '../analyse/typed.ts';
import { fold } from './fold.ts';
import type { PlanContext } from './plan-context.ts';

export {
  type Compared,
  comparisonsIn,
  conjunctsOf,
  isComparison,
} from '../analyse/expressions/conditions.ts';

export type SimplePredicate =
  | ({ readonly kind: 'range'; readonly column: ColumnId } & TimeRange)
  | { readonly kind: 'one-of'; readonly column: ColumnId; readonly values: readonly string[] };

/** Two columns that are equal in every row that satisfies the conditions. */
export interface ColumnEquality {
  readonly left: ColumnId;
  readonly right: ColumnId;
}

export function equalityOf(expression: Expression): ColumnEquality | undefined {
  if (expression.kind !== 'operation' || expression.operator !== '=') return undefined;
  const [left, right] = expression.operands;
  if (left === undefined || right === undefined) return undefined;
  if (left.kind !== 'column' || right.kind !== 'column') return undefined;
  return { left: left.column, right: right.column };
}

/** Returns predicates that hold in every row for which the condition is true. There may be none. */
export function predicatesOf(
  expression: Expression,
  context: PlanContext,
): readonly SimplePredicate[] {
  if (!context.fastPaths.allows('pruning')) return [];
  const predicateOf = (each: Compared) => comparison(each, context);
  switch (expression.kind) {
    case 'and':
      return expression.operands.flatMap((operand) => predicatesOf(operand, context));
    case 'or':
      return union(expression.operands.map((operand) => predicatesOf(operand, context)));
    case 'in-list': {
      const { value, options } = expression;
      if (value.kind !== 'column') return [];
      if (value.type.kind === 'varchar') return oneOf(value.column, options, context);
      return union(options.map((constant) => predicateOf({ operator: '=', value, constant })));
    }
    default: {
      const compared = comparisonsIn(expression, isNoColumn) ?? [];
      return compared.length === 1 ? predicateOf(compared[0]!) : compared.flatMap(predicateOf);
    }
  }
}

function oneOf(
  column: ColumnId,
  options: readonly Expression[],
  context: PlanContext,
): readonly SimplePredicate[] {
  const values = new Set<string>();
  for (const option of options) {
    const value = fold(option, context);
    if (typeof value !== 'string') return [];
    values.add(value);
  }
  return [{ kind: 'one-of', column, values: [...values] }];
}

/**
 * Removes the conditions that the scan already enforces: comparisons of the time, the measure name
 * and dimensions with constants. Such a condition is part of the scan's plan (scan-plan.ts), and
 * the scan returns only matching rows.
 *
 *     filter time > … AND host = 'a' AND cpu > 90        filter cpu > 90
 *       scan [host, time, cpu]                      ──►    scan [cpu]     time > …, host = 'a'
 *
 * Neither SQL nor a kernel then has to read those columns. An object's time column takes longer to
 * decode than most others.
 */
export function undecided(
  conditions: readonly Expression[],
  scan: Scan,
  context: PlanContext,
): readonly Expression[] {
  const sources = sourcesOf(scan);
  return conditions.filter((each) => !isDecided(each, predicatesOf(each, context), sources));
}

/** Returns the column of the table that each column of the scan reads. */
export function sourcesOf({ columns }: Scan): ReadonlyMap<ColumnId, ColumnRef> {
  return new Map(columns.map(({ column, source }) => [column.id, source]));
}

/**
 * Whether a scan that enforces `predicates`, the ones derived from this condition, makes the
 * condition redundant. Scans enforce no predicates on measures.
 */
export function isDecided(
  condition: Expression,
  predicates: readonly SimplePredicate[],
  sources: ReadonlyMap<ColumnId, ColumnRef>,
): boolean {
  if (predicates.length !== predicatesIn(condition)) return false;
  return predicates.every(({ column }) => {
    const source = sources.get(column);
    return source !== undefined && !isMeasure(source);
  });
}

/**
 * Returns the number of predicates that are equivalent to the condition, if predicates can express
 * it exactly. They cannot express a list of times, which yields only the range from the first to
 * the last.
 */
function predicatesIn(condition: Expression): number | undefined {
  if (condition.kind !== 'in-list') return comparisonsIn(condition, isNoColumn)?.length;
  return condition.value.type.kind === 'varchar' ? 1 : undefined;
}

const isNoColumn = ({ kind }: Expression): boolean => kind !== 'column';

function comparison(compared: Compared, context: PlanContext): readonly SimplePredicate[] {
  if (compared.value.kind !== 'column') return [];
  const { operator, constant } = compared;
  const { column, type } = compared.value;
  const value = fold(constant, context);
  if (type.kind === 'varchar' && operator === '=' && typeof value === 'string') {
    return [{ kind: 'one-of', column, values: [value] }];
  }
  let range: TimeRange | undefined;
  if (typeof value === 'bigint' && (type.kind === 'timestamp' || type.kind === 'bigint')) {
    range = timesWhere(operator, value);
  } else if (type.kind === 'double' && typeof value === 'number' && Math.abs(value) < 2 ** 53) {
    // The range is on the value rounded down, so `x > 1.5` must include 1, and `x < 1.5` too.
    const orEqual = operator === '<' || operator === '>' ? (`${operator}=` as const) : operator;
    range = timesWhere(orEqual, BigInt(Math.floor(value)));
  }
  return range ? [{ kind: 'range', column, ...range }] : [];
}

/**
 * Returns the range of times or integers `x` for which `x operator nanos` is true, if it is one.
 */
export function timesWhere(operator: Comparison, nanos: bigint): TimeRange | undefined {
  switch (operator) {
    case '=':
      return { from: nanos, until: nanos + 1n };
    case '<':
      return { until: nanos };
    case '<=':
      return { until: nanos + 1n };
    case '>':
      return { from: nanos + 1n };
    case '>=':
      return { from: nanos };
    case '<>':
      return undefined;
  }
}

/**
 * Returns the predicates implied by a disjunction: those on columns that every branch restricts.
 */
export function union(
  branches: readonly (readonly SimplePredicate[])[],
): readonly SimplePredicate[] {
  const merged = branches.map(mergePredicates);
  return (merged[0] ?? []).flatMap(({ kind, column }): readonly SimplePredicate[] => {
    const alike: SimplePredicate[] = [];
    for (const branch of merged) {
      const found = branch.find((each) => each.column === column && each.kind === kind);
      if (found === undefined) return [];
      alike.push(found);
    }
    if (kind === 'one-of') {
      const values = alike.flatMap((each) => (each.kind === 'one-of' ? each.values : []));
      return [{ kind, column, values: [...new Set(values)] }];
    }
    const range = alike.filter((each) => each.kind === 'range').reduce<TimeRange>(widened, NEVER);
    return range.from === undefined && range.until === undefined
      ? []
      : [{ kind, column, ...range }];
  });
}

/** The empty range from which a union starts. Its ends lie beyond all 64-bit values. */
const NEVER = { from: 2n ** 64n, until: -(2n ** 64n) };

/** Returns the smallest range that includes both. */
function widened({ from: a, until: c }: TimeRange, { from: b, until: d }: TimeRange): TimeRange {
  if (a !== undefined && b !== undefined && c !== undefined && d !== undefined) {
    return { from: a < b ? a : b, until: c > d ? c : d };
  }
  return {
    ...(a !== undefined && b !== undefined && { from: a < b ? a : b }),
    ...(c !== undefined && d !== undefined && { until: c > d ? c : d }),
  };
}

/** Merges a conjunction of predicates into one predicate per column and kind. */
export function mergePredicates(all: readonly SimplePredicate[]): readonly SimplePredicate[] {
  if (all.length < 2) return all;
  const merged = new Map<number, SimplePredicate>();
  for (const predicate of all) {
    const key = predicate.column * 2 + Number(predicate.kind === 'range');
    const before = merged.get(key);
    merged.set(key, before === undefined ? predicate : narrow(before, predicate));
  }
  return [...merged.values()];
}

function narrow(a: SimplePredicate, b: SimplePredicate): SimplePredicate {
  if (a.kind === 'one-of' && b.kind === 'one-of') {
    const others = new Set(b.values);
    return { ...a, values: a.values.filter((value) => others.has(value)) };
  }
  if (a.kind !== 'range' || b.kind !== 'range') return a;
  return { kind: 'range', column: a.column, ...narrowed(a, b) };
}

export function isMeasure({ kind }: ColumnRef): boolean {
  return kind === 'measure_value' || kind === 'multi';
}

/** Whether no value satisfies the predicate, as the conditions contradict each other. */
export function isNever(predicate: SimplePredicate): boolean {
  if (predicate.kind === 'one-of') return predicate.values.length === 0;
  return (predicate.from ?? NEVER.until) >= (predicate.until ?? NEVER.from);
}
