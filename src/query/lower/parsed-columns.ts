/**
 * Keeps DuckDB from parsing each string twice in a query such as
 *
 *     SELECT host FROM (SELECT url_extract_host(url) AS host FROM t) WHERE host <> ''
 *
 * DuckDB would copy the column's expression into the condition, unless the expression is volatile.
 */
import type { FastPaths } from '../../base/fast-paths.ts';
import { anyWithin, walkExpression } from '../analyse/tree.ts';
import type { ColumnId, ComputedColumn, Expression } from '../analyse/typed.ts';
import { NATIVE_STRING_FUNCTIONS } from './native-strings.ts';

export class ParsedColumns {
  readonly #isEnabled: boolean;
  readonly #filtered = new Set<ColumnId>();

  constructor(fastPaths: FastPaths) {
    this.#isEnabled = fastPaths.allows('native_strings');
  }

  /** Call it before the input of the filter is lowered. */
  noteCondition(condition: Expression): void {
    walkExpression(condition, {
      expression: (each) => each.kind === 'column' && this.#filtered.add(each.column),
    });
  }

  /** Whether the column is to be made volatile (evaluation-order.ts). */
  pins({ column, expression }: ComputedColumn): boolean {
    return this.#isEnabled && this.#filtered.has(column.id) && anyWithin(expression, parses);
  }
}

function parses(expression: Expression): boolean {
  return expression.kind === 'call' && NATIVE_STRING_FUNCTIONS.includes(expression.overload.name);
}
