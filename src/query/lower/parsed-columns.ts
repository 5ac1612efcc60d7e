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

  /** Takes the SQL of the column's expression. */
  textOf({ column, expression }: ComputedColumn, text: string): string {
    const isKept =
      this.#isEnabled && this.#filtered.has(column.id) && anyWithin(expression, parses);
    return isKept ? `(CASE WHEN random() < 2 THEN ${text} END)` : text;
  }
}

function parses(expression: Expression): boolean {
  return expression.kind === 'call' && NATIVE_STRING_FUNCTIONS.includes(expression.overload.name);
}
