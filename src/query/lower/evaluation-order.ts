/**
 * Decides which expressions DuckDB must evaluate where the statement has them.
 *
 * DuckDB moves a condition below joins, groupings and other conditions, and copies the expressions
 * of computed columns into it. That changes the outcome for two kinds of expression:
 *
 *   - A random condition would be drawn for other rows: `HAVING rand() < 0.5` for each row of a
 *     group, instead of once for the group. Such a condition is pinned, except in the ON of a
 *     join that has no condition over both of its sides (join-condition.ts).
 *   - An expression that can fail, such as a cast, would also be computed for rows that the
 *     statement excludes. Pinning all of these would slow down queries in which nothing fails, so
 *     they are pinned only if the fast path `early_evaluation` is disabled. A query that fails with
 *     it runs again without it (execute/service/early-failures.ts).
 *
 * An expression is pinned by computing it as a column with a call of random(), because DuckDB moves
 * no condition below a volatile column that the condition uses.
 */

import { isRandom } from '../analyse/expressions/random-operands.ts';
import type { Constants } from '../analyse/functions/overload.ts';
import { columnsMadeIn, expressionsOf, walk, walkExpression } from '../analyse/tree.ts';
import type { ColumnId, ComputedColumn, Expression, Relation } from '../analyse/typed.ts';
import type { PlanContext } from '../plan/api.ts';
import { failsInSomeRows } from './guards.ts';

/** Returns SQL with the same value that DuckDB takes for volatile. */
export function pinnedText(text: string): string {
  return `(CASE WHEN random() < 2 THEN ${text} END)`;
}

/**
 * Returns SQL that is true if all conditions are, and which DuckDB does not take apart. Unlike a
 * bare AND in a select list, it evaluates each condition only for rows that passed the earlier
 * ones.
 */
export function opaqueText(conditions: readonly string[], result = 'true'): string {
  return `(CASE WHEN ${conditions.join(' AND ')} THEN ${result} END)`;
}

export class EvaluationOrder {
  readonly #context: PlanContext;
  readonly #constants: Constants;
  /** The columns whose expressions DuckDB may copy into a condition. */
  readonly #tested = new Set<ColumnId>();
  #canFail = false;

  constructor(root: Relation, context: PlanContext) {
    this.#context = context;
    this.#constants = { nowNanos: context.nowNanos };
    const relations: Relation[] = [];
    walk(root, { relation: (each) => relations.push(each) });
    for (const relation of relations.toReversed()) this.#note(relation);
  }

  /** Whether a conjunct of a filter or a join may see only the rows that pass all others. */
  pinsCondition(conjunct: Expression, hasOthers: boolean): boolean {
    return isRandom(conjunct) || (hasOthers && this.pinsFailing(conjunct));
  }

  pinsColumn({ column, expression }: ComputedColumn, input: Relation): boolean {
    return this.#tested.has(column.id) && excludesRows(input) && this.pinsFailing(expression);
  }

  /** Whether an expression that could be evaluated for excluded rows must be kept from them. */
  pinsFailing(expression: Expression): boolean {
    return failsInSomeRows(expression, this.#constants) && this.#isStrict();
  }

  /**
   * Whether a conjunct in a sub-query must remain a join with the outer rows. Otherwise DuckDB
   * computes the sub-query for all values of its own rows, including those that no outer row has.
   */
  pinsCorrelation(conjunct: Expression, input: Relation): boolean {
    if (!this.#canFail || conjunct.kind !== 'operation' || isRandom(conjunct)) return false;
    const own = columnsMadeIn(input);
    const isOuter = (each: Expression) => each.kind === 'column' && !own.has(each.column);
    return conjunct.operator === '=' && conjunct.operands.some(isOuter) && this.#isStrict();
  }

  #isStrict(): boolean {
    const { fastPaths } = this.#context;
    if (!fastPaths.allows('early_evaluation')) return true;
    fastPaths.recordUse('early_evaluation');
    return false;
  }

  /** The relations that use a column are noted before the one that makes it. */
  #note(relation: Relation): void {
    const tested = this.#tested;
    const expressions = expressionsOf(relation);
    this.#canFail ||= expressions.some((each) => failsInSomeRows(each, this.#constants));
    switch (relation.kind) {
      case 'filter':
      case 'join':
        for (const condition of expressions) this.#noteTested(condition);
        break;
      case 'extend':
        for (const { column, expression } of relation.additions)
          if (tested.has(column.id)) this.#noteTested(expression);
        break;
      case 'cte-scan':
        for (const { column, source } of relation.columns)
          if (tested.has(column.id)) tested.add(source);
        break;
      case 'set':
        for (const [at, { id }] of relation.columns.entries())
          if (tested.has(id)) tested.add(relation.leftColumns[at]!).add(relation.rightColumns[at]!);
        break;
      default:
    }
  }

  #noteTested(expression: Expression): void {
    for (const column of columnsIn(expression)) this.#tested.add(column);
  }
}

/** The columns that an expression refers to, including in its sub-queries. */
export function columnsIn(expression: Expression): readonly ColumnId[] {
  const columns = new Set<ColumnId>();
  walkExpression(expression, {
    expression(each) {
      if (each.kind === 'column') columns.add(each.column);
      if (each.kind === 'quantified') columns.add(each.query.column.id);
    },
  });
  return [...columns];
}

/** Whether the relation may drop rows that DuckDB has read. */
export function excludesRows(relation: Relation): boolean {
  let isFound = false;
  walk(relation, {
    relation({ kind }) {
      isFound ||= kind === 'filter' || kind === 'join' || kind === 'set' || kind === 'cte-scan';
    },
  });
  return isFound;
}
