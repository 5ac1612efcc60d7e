/**
 * Makes sure that a random value which the statement writes once is computed once for each row.
 *
 * The analysis uses some operands several times, such as the value of NULLIF or a select item that
 * ORDER BY refers to by its name. Each use would draw its own number. So an operand that is
 * repeated within one expression is bound to a name, and one that several expressions share becomes
 * a column.
 */
import { assertDefined } from '../../../base/assert.ts';
import type { Analysis } from '../analysis.ts';
import { columnExpression } from '../environment.ts';
import type { Location } from '../errors.ts';
import { SPECIAL, scalars } from '../functions/define.ts';
import {
  anyWithin,
  expressionsOf,
  isVolatileCall,
  mapOperands,
  operandsOf,
  walkExpression,
} from '../tree.ts';
import type { ColumnId, ComputedColumn, Expression, Relation } from '../typed.ts';
import type { CallCollector } from './call-collector.ts';

/** Users cannot call it. expression.ts generates its SQL. */
export const WITH_VALUE = assertDefined(
  scalars({
    'with_value<T, U>(T, (T) -> U) -> U': {
      doc: 'The result of the lambda for the value.',
      nulls: 'called',
      lower: SPECIAL,
    },
  })[0],
  'with_value',
);

/** Whether two evaluations for the same row may differ, including by a sub-query. */
export function isRandom(expression: Expression): boolean {
  let isFound = false;
  walkExpression(expression, {
    expression(each) {
      isFound ||= isVolatileCall(each);
    },
  });
  return isFound;
}

/** Returns the expression that `build` makes of an operand, which it may use several times. */
export function withOperand(
  value: Expression,
  analysis: Analysis,
  build: (operand: Expression) => Expression,
): Expression {
  if (!isRandom(value)) return build(value);
  const parameter = { argument: analysis.argument(), type: value.type };
  const body = build({ kind: 'argument', ...parameter });
  const lambda: Expression = {
    kind: 'lambda',
    type: { kind: 'function', parameters: [value.type], result: body.type },
    parameters: [parameter],
    body,
  };
  return { kind: 'call', overload: WITH_VALUE, type: body.type, arguments: [value, lambda] };
}

/** An expression of a SELECT, with its position and text for errors. */
interface Part {
  readonly expression: Expression;
  readonly at: Location;
  readonly text: string;
}

/** Rewrites an expression for the columns that remain after the grouping. */
type Regroup = (expression: Expression, written: Part) => Expression;

interface SelectParts {
  readonly parts: readonly Part[];
  readonly calls: CallCollector;
  /** The grouping keys, each of which the grouping already computes once. */
  readonly keys: readonly Expression[] | undefined;
}

/**
 * The random values that several expressions of one SELECT share. A shared value is the same node
 * in all of them, whereas two calls of rand() that the statement writes are different nodes.
 */
export class SharedRandoms {
  readonly #columns = new Map<Expression, Expression>();
  readonly #regroup: Regroup;
  #pending: (Part & ComputedColumn)[] = [];

  /** `regroup` is absent if the SELECT does not group. */
  constructor(
    { parts, calls, keys = [] }: SelectParts,
    analysis: Analysis,
    regroup: Regroup = (expression) => expression,
  ) {
    this.#regroup = regroup;
    const seen = new Map<Expression, Part>();
    const visit = (expression: Expression, written: Part): void => {
      if (this.#columns.has(expression) || !isRandom(expression)) return;
      const first = seen.get(expression);
      if (first === undefined) {
        seen.set(expression, written);
        for (const operand of operandsOf(expression)) visit(operand, written);
      } else if (!keys.some((key) => anyWithin(key, (each) => each === expression))) {
        const column = analysis.column(expression.type);
        this.#pending.push({ at: first.at, text: first.text, column, expression });
        this.#columns.set(expression, columnExpression(column));
      }
    };
    for (const part of parts) visit(part.expression, part);
    const windows = {
      kind: 'window',
      input: { kind: 'single-row' },
      calls: calls.windows,
    } as const;
    for (const operand of expressionsOf(windows)) visit(operand, parts[0]!);
  }

  /** Returns the expression over the columns that exist after the grouping and addTo(). */
  rewrite(part: Part): Expression {
    return this.#regroup(this.#replaced(part.expression), part);
  }

  /** Adds the remaining shared values, except those that need a column which does not exist yet. */
  addTo(input: Relation, missing: ReadonlySet<ColumnId> = new Set()): Relation {
    const waits = ({ expression }: Part) =>
      anyWithin(expression, (each) => each.kind === 'column' && missing.has(each.column));
    const ready = this.#pending.filter((each) => !waits(each));
    this.#pending = this.#pending.filter(waits);
    // Each gets a stage of its own, because it may be an operand of a later one.
    return ready.reduce((below: Relation, part) => {
      const own = mapOperands(part.expression, (each) => this.#replaced(each));
      const additions = [{ column: part.column, expression: this.#regroup(own, part) }];
      return { kind: 'extend', input: below, additions };
    }, input);
  }

  #replaced(expression: Expression): Expression {
    if (this.#columns.size === 0) return expression;
    return this.#columns.get(expression) ?? mapOperands(expression, (each) => this.#replaced(each));
  }
}
