/**
 * Converts the conditions of a WHERE clause into filters that a scan evaluates itself, without
 * DuckDB. They are used by kernels, the loops that aggregate a scan's rows, and by scans that
 * return rows. The filters have three parts, from the cheapest to the most expensive:
 *
 *     time            one range of times
 *     seriesFilters   conditions on dimensions and the measure name, tested once for each series
 *     rowFilters      all other conditions, tested for each row
 *
 * Conditions that the scan's pruning already enforces get no filter. The remaining ones are called
 * *undecided* (predicate.ts). If `mayFail` is false, no filter is built that could raise an error,
 * such as an overflow. Callers need that if the filters see rows for which the query would not
 * evaluate the condition.
 */

import {
  type Computed,
  type ComputedType,
  type Filter,
  type KernelComparison,
  narrowed,
  type Operand,
  type RowFilter,
  type RowValue,
  type SeriesFilter,
  textsParsed,
} from '../../operators/api.ts';
import type { ColumnRef } from '../analyse/schema-lookup.ts';
import type { Expression, ExpressionOf } from '../analyse/typed.ts';
import { BIGINT, BOOLEAN } from '../analyse/types.ts';
import { ConditionReader, isBoolean, numberOf } from './condition-reader.ts';
import { foldToNanos } from './fold.ts';
import { complete, type KernelInput } from './kernel-input.ts';
import { operationOf } from './new-expressions.ts';
import type { PlanContext } from './plan-context.ts';
import { type Compared, isComparison, isMeasure, undecided } from './predicate.ts';
import { type Choice, ValueReader } from './value-reader.ts';

export type Filters = Filter<ColumnRef>;

/**
 * Returns the filters for the input's undecided conditions, or undefined if any of them can be
 * evaluated only by SQL.
 */
export function readFilters(
  input: KernelInput,
  context: PlanContext,
  mayFail = true,
): Filters | undefined {
  return filtersOfUndecided(
    undecided(input.conditions, input.scan, context),
    input,
    context,
    mayFail,
  );
}

/** Like readFilters(), for a caller that knows which conditions the scan does not enforce. */
export function filtersOfUndecided(
  conditions: readonly Expression[],
  input: KernelInput,
  context: PlanContext,
  mayFail = true,
): Filters | undefined {
  const { filters, isComplete } = convertedFilters(conditions, input, context, mayFail);
  return isComplete ? filters : undefined;
}

/**
 * Returns filters that drop rows before SQL reads them, or undefined if there is no useful one. SQL
 * still evaluates all conditions, so these may cover only some. They never raise an error, because
 * they may see rows for which SQL would not evaluate the condition.
 */
export function earlyFilters(input: KernelInput, context: PlanContext): Filters | undefined {
  const conditions = undecided(input.conditions, input.scan, context);
  const { filters } = convertedFilters(conditions, input, context, false);
  const rowFilters = filters.rowFilters.filter((filter) => !isCostlyAndUnselective(filter));
  if (filters.seriesFilters.length + rowFilters.length === 0) return undefined;
  return { ...filters, rowFilters };
}

/**
 * Returns the undecided conditions on dimensions and the measure name as series filters.
 * `isComplete` says whether these are all of the undecided conditions.
 */
export function seriesFiltersOf(input: KernelInput, context: PlanContext) {
  const conditions = undecided(input.conditions, input.scan, context);
  const reader = new ConditionReader(input, context);
  const seriesFilters = conditions.flatMap(
    (each) => reader.seriesFilter(input.resolve(each)) ?? [],
  );
  return { seriesFilters, isComplete: seriesFilters.length === conditions.length };
}

/**
 * Whether the filter parses strings and is a negation, which probably keeps most rows. It would
 * save little, and SQL would parse the same strings again.
 */
function isCostlyAndUnselective(filter: RowFilter<ColumnRef>): boolean {
  if (filter.kind === 'not') return textsParsed(filter.operand) > 0;
  if (filter.kind !== 'text' || filter.functions === undefined) return false;
  return filter.condition.kind === 'compare' && filter.condition.operator === '<>';
}

/** Converts as many conditions as possible. `isComplete` is false if some were left out. */
function convertedFilters(
  conditions: readonly Expression[],
  input: KernelInput,
  context: PlanContext,
  mayFail: boolean,
) {
  let time: Filters['time'] = {};
  const seriesFilters: SeriesFilter<ColumnRef>[] = [];
  const rowFilters: RowFilter<ColumnRef>[] = [];
  let reader: RowReader | undefined;
  let isComplete = true;
  for (const condition of conditions) {
    reader ??= new RowReader(input, context, mayFail);
    const filter = reader.filter(condition);
    if (filter === undefined) isComplete = false;
    else if (filter.kind === 'time') time = narrowed(time, filter.range);
    else if (filter.kind === 'series') seriesFilters.push(filter.filter);
    else rowFilters.push(filter);
  }
  return { filters: { time, seriesFilters, rowFilters }, isComplete };
}

type OfRows = RowFilter<ColumnRef>;
type Value = RowValue<ColumnRef>;

/**
 * Converts expressions over the columns of one row into kernel computations.
 *
 *     avg(CASE WHEN host = 'a' THEN cpu END)      case   when series: host = 'a'   cpu
 *     used / total > 0.9 OR state = 'full'        or     compare used / total > 0.9   text state
 *
 * The result is undefined for expressions that kernels do not implement.
 */
export class RowReader extends ValueReader<ColumnRef> {
  readonly #input: KernelInput;
  readonly #context: PlanContext;
  readonly conditions: ConditionReader;

  constructor(input: KernelInput, context: PlanContext, mayFail = true) {
    super((expression) => input.resolve(expression), mayFail);
    this.#input = input;
    this.#context = context;
    this.conditions = new ConditionReader(input, context);
  }

  /**
   * Returns a filter that is true, false or NULL for the same rows as the condition, or undefined
   * if only SQL can evaluate it.
   */
  filter(expression: Expression): OfRows | undefined {
    const condition = this.#input.resolve(expression);
    if (!this.hasCapacity()) return undefined;
    const range = this.conditions.timeRange(condition);
    if (range !== undefined) return { kind: 'time', range };
    const series = this.conditions.seriesFilter(condition);
    if (series !== undefined) return { kind: 'series', filter: series };
    const texts = this.conditions.textFilters(condition);
    if (texts !== undefined) return allOf(texts);
    switch (condition.kind) {
      case 'and':
      case 'or': {
        const operands = complete(condition.operands.map((each) => this.filter(each)));
        return operands && { kind: condition.kind, operands };
      }
      case 'not': {
        const operand = this.filter(condition.value);
        return operand && { kind: 'not', operand };
      }
      case 'is-null': {
        const column = this.operand(condition.value) ?? this.#asNumber(condition.value);
        return column
          ? { kind: 'is-null', column }
          : this.conditions.derivedIsNull(condition.value);
      }
      case 'column': {
        const column = this.#input.sourceOf(condition);
        return column?.type.kind === 'boolean' ? { kind: 'flag', column } : undefined;
      }
      case 'in-list': {
        const { value, options } = condition;
        const equal = (constant: Expression) => this.#compared({ operator: '=', value, constant });
        const operands = complete(options.map(equal));
        return operands && { kind: 'or', operands };
      }
      case 'between':
      case 'operation':
        return this.#comparison(condition);
      case 'case':
      case 'coalesce': {
        const column = this.#asNumber(condition);
        return column && { kind: 'compare', column, operator: '=', value: 1n };
      }
      default:
        return undefined;
    }
  }

  /** Returns the measure that the expression refers to, or the computation of its value. */
  operand(expression: Expression): Operand<ColumnRef> | undefined {
    const column = this.#input.sourceOf(expression);
    if (column !== undefined) return isMeasure(column) ? column : undefined;
    return this.computed(expression);
  }

  protected override columnOf(expression: Expression) {
    const column = this.#input.sourceOf(expression);
    const isNumber = column !== undefined && (isMeasure(column) || column.kind === 'time');
    return isNumber ? { column, type: column.type } : undefined;
  }

  /** Computes a boolean as 0 or 1. Returns undefined for other types. */
  #asNumber(flag: Expression): Computed<ColumnRef> | undefined {
    if (flag.type.kind !== 'boolean') return undefined;
    return this.computed({ kind: 'cast', mode: 'coerce', type: BIGINT, value: flag });
  }

  #comparison(condition: ExpressionOf<'between' | 'operation'>): OfRows | undefined {
    const compared = this.conditions.compared(condition);
    const filters = compared && complete(compared.map((each) => this.#compared(each)));
    if (filters !== undefined) return allOf(filters);
    if (condition.kind === 'between') {
      const { value, low, high } = condition;
      const ends = [operationOf('>=', value, low), operationOf('<=', value, high)];
      return this.filter({ kind: 'and', type: BOOLEAN, operands: ends });
    }
    const { operator, operands } = condition;
    if (operator === 'is distinct from') return this.#distinct(operands[0]!, operands[1]!);
    if (!isComparison(operator)) return undefined;
    if (operands[0]!.type.kind === 'varchar') return this.#ofTwoTexts(operator, operands);
    const [left, right] = operands.map((each) => this.#asNumber(each) ?? this.computed(each));
    if (left === undefined || right === undefined || left.type !== right.type) return undefined;
    return { kind: 'compare-two', operator, columns: [left, right] };
  }

  /** Converts `=` or `<>` between two string measures. */
  #ofTwoTexts(operator: KernelComparison, operands: readonly Expression[]): OfRows | undefined {
    const [column, x] = operands.map((each) => this.#input.sourceOf(each));
    if (!(column && x && isMeasure(column) && isMeasure(x))) return undefined;
    const same = { kind: 'same-text', column, x } as const;
    if (operator === '=') return same;
    return operator === '<>' ? { kind: 'not', operand: same } : undefined;
  }

  /**
   * Converts `a IS DISTINCT FROM b`: both have values that differ, or exactly one is NULL. Doubles
   * are left to SQL, because NaN is not distinct from itself, although it is unequal.
   */
  #distinct(a: Expression, b: Expression): OfRows | undefined {
    if (a.type.kind === 'double') return undefined;
    const differs = this.filter(operationOf('<>', a, b));
    const [lacksA, lacksB] = [a, b].map((value) =>
      this.filter({ kind: 'is-null', type: BOOLEAN, value }),
    );
    if (!(differs && lacksA && lacksB)) return undefined;
    const [hasA, hasB] = [lacksA, lacksB].map((operand) => ({ kind: 'not', operand }) as const);
    const cases = [
      [hasA!, hasB!, differs],
      [hasA!, lacksB],
      [lacksA, hasB!],
    ];
    return { kind: 'or', operands: cases.map((operands) => ({ kind: 'and', operands })) };
  }

  /** Converts a comparison with a constant boolean, number, timestamp or interval. */
  #compared({ operator, value, constant }: Compared): OfRows | undefined {
    if (isBoolean(constant)) {
      const flag = operator === '=' || operator === '<>' ? this.filter(value) : undefined;
      const isPlain = (operator === '=') === constant.value;
      return flag && (isPlain ? flag : { kind: 'not', operand: flag });
    }
    const number = numberOf(constant);
    if (number !== undefined) {
      const column = this.#input.doubleOf(value) ?? this.computed(value);
      return column && { kind: 'compare', column, operator, value: number };
    }
    const kind = constant.type.kind === 'interval-day-second' ? 'bigint' : constant.type.kind;
    const integer = foldToNanos(constant, this.#context);
    if (integer === undefined || (kind !== 'bigint' && kind !== 'timestamp')) return undefined;
    const column = this.operand(value);
    const type = column?.kind === 'computed' ? column.type : column?.type.kind;
    return column && type === kind
      ? { kind: 'compare', column, operator, value: integer }
      : undefined;
  }

  protected override choice(value: Choice, type: ComputedType): Value | undefined {
    switch (value.kind) {
      case 'case':
        return this.#case(value, type);
      case 'coalesce':
        return this.#firstOf(value.values, type);
      case 'null-if': {
        const when = this.filter(value.equal);
        const otherwise = this.value(value.value, type);
        const branches = when && [{ when, value: NOTHING }];
        return branches && otherwise && { kind: 'case', branches, otherwise };
      }
    }
  }

  #case({ branches, otherwise }: ExpressionOf<'case'>, type: ComputedType): Value | undefined {
    const known = branches.flatMap((branch) => {
      const when = this.filter(branch.when);
      const value = this.value(branch.result, type);
      return when && value ? [{ when, value }] : [];
    });
    const last = this.value(otherwise, type);
    if (last === undefined || known.length !== branches.length) return undefined;
    return { kind: 'case', branches: known, otherwise: last };
  }

  /** Converts coalesce() into a CASE that takes the first value that is not NULL. */
  #firstOf(values: readonly Expression[], type: ComputedType): Value | undefined {
    const known = values.map((each) => this.value(each, type));
    const last = known.pop();
    const branches = known.flatMap((value) => {
      if (value === undefined) return [];
      const column: Computed<ColumnRef> = { kind: 'computed', type, value };
      return [{ when: { kind: 'not', operand: { kind: 'is-null', column } } as const, value }];
    });
    if (last === undefined || branches.length !== known.length) return undefined;
    return { kind: 'case', branches, otherwise: last };
  }
}

const NOTHING: Value = { kind: 'constant', value: null };

function allOf(filters: readonly OfRows[]): OfRows | undefined {
  const [first, ...others] = filters;
  return others.length === 0 ? first : { kind: 'and', operands: filters };
}
