/**
 * Converts conditions that compare the time or a string with constants into kernel filters. Unlike
 * pruning predicates (predicate.ts), these filters must be exact, because the rows are not checked
 * again.
 */

import { likeMatcher } from '../../base/like-matcher.ts';
import { narrowed, type SeriesFilter, type TextCondition, type TimeRange } from '../../scan/api.ts';
import type { Constants } from '../analyse/functions/overload.ts';
import type { ColumnRef } from '../analyse/schema-lookup.ts';
import type { Expression, ExpressionOf } from '../analyse/typed.ts';
import { fold, foldToNanos, foldToText } from './fold.ts';
import { belongsToSeries, complete, type KernelInput } from './kernel-input.ts';
import { type Compared, comparisonsIn, timesWhere } from './predicate.ts';

interface TextFilter {
  readonly kind: 'text';
  readonly column: ColumnRef;
  readonly condition: TextCondition;
}

export class ConditionReader {
  readonly #input: KernelInput;
  readonly #constants: Constants;

  constructor(input: KernelInput, constants: Constants) {
    this.#input = input;
    this.#constants = constants;
  }

  /** Returns the time range in which the condition is true, if it depends only on the time. */
  timeRange(condition: Expression): TimeRange | undefined {
    const ranges = this.compared(condition)?.map((each) => this.#timeComparison(each)) ?? [];
    const [first, second = {}] = ranges;
    return first === undefined || ranges.includes(undefined) ? undefined : narrowed(first, second);
  }

  seriesFilter(condition: Expression): SeriesFilter<ColumnRef> | undefined {
    switch (condition.kind) {
      case 'and':
      case 'or': {
        const resolved = condition.operands.map((each) => this.#input.resolve(each));
        const operands = complete(resolved.map((each) => this.seriesFilter(each)));
        return operands && { kind: condition.kind, operands };
      }
      case 'not': {
        const operand = this.seriesFilter(this.#input.resolve(condition.value));
        return operand && { kind: 'not', operand };
      }
      case 'is-null': {
        const column = this.#input.sourceOf(condition.value);
        return column && belongsToSeries(column) ? { kind: 'is-null', column } : undefined;
      }
      default: {
        const operands = this.textFilters(condition);
        if (operands === undefined || !operands.every(({ column }) => belongsToSeries(column))) {
          return undefined;
        }
        const [first, ...others] = operands;
        return others.length === 0 ? first : { kind: 'and', operands };
      }
    }
  }

  /** Returns the condition as a conjunction of string filters, if it consists only of those. */
  textFilters(condition: Expression): readonly TextFilter[] | undefined {
    if (condition.kind === 'in-list') return this.#inList(condition);
    if (condition.kind === 'operation' && condition.operator === 'like') {
      return this.#like(condition);
    }
    const filters = this.compared(condition)?.flatMap(
      ({ operator, value, constant }): readonly TextFilter[] => {
        const column = this.#textColumn(value);
        const text = foldToText(constant, this.#constants);
        if (column === undefined || text === undefined) return [];
        return [{ kind: 'text', column, condition: { kind: 'compare', operator, text } }];
      },
    );
    const isComplete = filters?.length === (condition.kind === 'between' ? 2 : 1);
    return isComplete ? filters : undefined;
  }

  /** Returns the condition as a conjunction of comparisons with constants, if it is one. */
  compared(condition: Expression): readonly Compared[] | undefined {
    return comparisonsIn(condition, (side) => this.#isConstant(side));
  }

  /** Whether the value of the expression is known at planning time. */
  #isConstant(expression: Expression): boolean {
    // 32-bit integers are left to SQL.
    const value = fold(expression, this.#constants);
    const isKnown = value !== undefined && typeof value !== 'number';
    return isKnown || numberOf(expression) !== undefined;
  }

  #timeComparison({ operator, value, constant }: Compared): TimeRange | undefined {
    if (this.#input.sourceOf(value)?.kind !== 'time') return undefined;
    const nanos = foldToNanos(constant, this.#constants);
    const isTime = nanos !== undefined && constant.type.kind === 'timestamp';
    return isTime ? timesWhere(operator, nanos) : undefined;
  }

  #textColumn(value: Expression): ColumnRef | undefined {
    const column = this.#input.sourceOf(value);
    return column?.type.kind === 'varchar' ? column : undefined;
  }

  #inList({ value, options }: ExpressionOf<'in-list'>): readonly TextFilter[] | undefined {
    const column = this.#textColumn(value);
    const texts = options.flatMap((option) => foldToText(option, this.#constants) ?? []);
    if (column === undefined || texts.length !== options.length) return undefined;
    return [{ kind: 'text', column, condition: { kind: 'in', texts } }];
  }

  /** An invalid escape is left to SQL, which raises the error. */
  #like({ operands }: ExpressionOf<'operation'>): readonly TextFilter[] | undefined {
    const [value, ...others] = operands;
    const column = value && this.#textColumn(value);
    const [pattern, escaping] = others.map((each) => foldToText(each, this.#constants));
    if (column === undefined || pattern === undefined) return undefined;
    if (others.length > 1 && escaping === undefined) return undefined;
    const like = escaping === undefined ? { pattern } : { pattern, escape: escaping };
    try {
      likeMatcher(like);
    } catch {
      return undefined;
    }
    return [{ kind: 'text', column, condition: { kind: 'like', ...like } }];
  }
}

export function isBoolean(
  expression: Expression,
): expression is ExpressionOf<'literal'> & { readonly value: boolean } {
  return expression.kind === 'literal' && typeof expression.value === 'boolean';
}

/** Returns the value of a literal of type double, perhaps with a minus sign. */
export function numberOf(expression: Expression): number | undefined {
  if (expression.type.kind !== 'double') return undefined;
  if (expression.kind === 'literal') {
    return typeof expression.value === 'number' ? expression.value : undefined;
  }
  const [operand] = expression.kind === 'operation' ? expression.operands : [];
  if (expression.kind !== 'operation' || expression.operator !== 'negate') return undefined;
  const number = operand && numberOf(operand);
  return number === undefined ? undefined : -number;
}
