/**
 * Converts conditions that compare the time or a string with constants into the filters of a
 * kernel, a loop that filters and aggregates the rows of a scan without DuckDB. kernel-filter.ts
 * calls it, and handles all other conditions.
 *
 *     time >= ago(1h)               a time range
 *     host IN ('a', 'b')            a series filter, which is tested once for each series
 *     message LIKE '%timeout%'      a string filter on a measure
 *
 * Unlike pruning predicates (predicate.ts), these filters must be exact, because the rows are not
 * checked again. A method returns undefined if the condition does not have the form that it
 * handles.
 */

import { likeMatcher } from '../../base/text/like-matcher.ts';
import {
  narrowed,
  type RowFilter,
  type SeriesFilter,
  type TextCondition,
  type TimeRange,
} from '../../operators/api.ts';
import type { Constants } from '../analyse/functions/overload.ts';
import type { ColumnRef } from '../analyse/schema-lookup.ts';
import type { Expression, ExpressionOf } from '../analyse/typed.ts';
import { fold, foldToNanos, foldToText } from './fold.ts';
import { belongsToSeries, complete, type KernelInput } from './kernel-input.ts';
import { type Compared, comparisonsIn, timesWhere } from './predicate.ts';
import { isLinearInV8, type TextOperand, TextReader } from './text-reader.ts';

const REGEXP_LIKE = 'regexp_like(varchar, varchar) -> boolean';

interface TextFilter extends TextOperand {
  readonly kind: 'text';
  readonly condition: TextCondition;
}

export class ConditionReader {
  readonly #input: KernelInput;
  readonly #constants: Constants;
  readonly #texts: TextReader;

  constructor(input: KernelInput, constants: Constants) {
    this.#input = input;
    this.#constants = constants;
    this.#texts = new TextReader(input, constants);
  }

  /** Returns the time range in which the condition is true, if it depends only on the time. */
  timeRange(condition: Expression): TimeRange | undefined {
    const ranges = this.compared(condition)?.map((each) => this.#timeComparison(each)) ?? [];
    const [first, second = {}] = ranges;
    return first === undefined || ranges.includes(undefined) ? undefined : narrowed(first, second);
  }

  /** Returns the filter for a condition that tests only dimensions and the measure name. */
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
    if (condition.kind === 'call') return this.#regexp(condition);
    if (condition.kind === 'operation' && condition.operator === 'like') {
      return this.#like(condition);
    }
    const filters = this.compared(condition)?.flatMap(
      ({ operator, value, constant }): readonly TextFilter[] => {
        const text = foldToText(constant, this.#constants);
        if (text === undefined) return [];
        return this.#filters(value, { kind: 'compare', operator, text }) ?? [];
      },
    );
    const isComplete = filters?.length === (condition.kind === 'between' ? 2 : 1);
    return isComplete ? filters : undefined;
  }

  /**
   * Returns the filter for `value IS NULL`, if the value is a function of a string measure. The
   * value is NULL if the measure is, or if the function returns NULL for it.
   */
  derivedIsNull(value: Expression): RowFilter<ColumnRef> | undefined {
    const operand = this.#texts.operand(value);
    if (operand?.functions === undefined) return undefined;
    const ofResult = { kind: 'text', ...operand, condition: { kind: 'is-null' } } as const;
    return { kind: 'or', operands: [{ kind: 'is-null', column: operand.column }, ofResult] };
  }

  /** Returns the condition as a conjunction of comparisons with constants, if it is one. */
  compared(condition: Expression): readonly Compared[] | undefined {
    return comparisonsIn(condition, (side) => this.#isConstant(side));
  }

  /** Whether the value of the expression is known at planning time. */
  #isConstant(expression: Expression): boolean {
    // fold() returns a JavaScript number for doubles, 32-bit integers and dates. Of those, only
    // double literals count as constants here.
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

  #filters(value: Expression, condition: TextCondition): readonly TextFilter[] | undefined {
    const operand = this.#texts.tested(value, condition);
    return operand && [{ kind: 'text', ...operand, condition }];
  }

  #inList({ value, options }: ExpressionOf<'in-list'>): readonly TextFilter[] | undefined {
    const texts = options.flatMap((option) => foldToText(option, this.#constants) ?? []);
    return texts.length === options.length
      ? this.#filters(value, { kind: 'in', texts })
      : undefined;
  }

  #regexp({ overload, arguments: args }: ExpressionOf<'call'>): readonly TextFilter[] | undefined {
    const [value, source] = overload.id === REGEXP_LIKE ? args : [];
    const pattern = source && foldToText(source, this.#constants);
    if (value === undefined || pattern === undefined || !isLinearInV8(pattern)) return undefined;
    return this.#filters(value, { kind: 'regexp', pattern });
  }

  /** An invalid escape is left to SQL, which raises the error. */
  #like({ operands }: ExpressionOf<'operation'>): readonly TextFilter[] | undefined {
    const [value, ...others] = operands;
    const [pattern, escaping] = others.map((each) => foldToText(each, this.#constants));
    if (value === undefined || pattern === undefined) return undefined;
    if (others.length > 1 && escaping === undefined) return undefined;
    const like = escaping === undefined ? { pattern } : { pattern, escape: escaping };
    try {
      likeMatcher(like);
    } catch {
      return undefined;
    }
    return this.#filters(value, { kind: 'like', ...like });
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
