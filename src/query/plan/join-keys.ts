/**
 * Prunes the large side of a join by the key values of its small side. scan-plan.ts asks KnownKeys
 * for these values, and pushes them down to the large side's scan like an IN list.
 *
 * If the small side is VALUES, its keys are in the statement. If it is a filtered lookup table (a
 * table without times), a *probe* reads them first. That is a separate query, which probeOf()
 * builds and execute/prepare/join-probes.ts runs:
 *
 *   … readings r JOIN devices d ON r.id = d.id WHERE d.site = 'north'
 *       probe    SELECT DISTINCT id FROM devices WHERE site = 'north'   ──►   r.id IN (…)
 */

import { JOIN_KEYS_MAX } from '../../base/limits/query.ts';
import { larger, smaller } from '../../base/numbers/arithmetic.ts';
import type { AnalysedQuery } from '../analyse/api.ts';
import { conjunction } from '../analyse/build.ts';
import { anyWithin, mapOperands, subqueryOf, walk } from '../analyse/tree.ts';
import type { Column, ColumnId, Expression, Relation } from '../analyse/typed.ts';
import { fold } from './fold.ts';
import type { KernelInput } from './kernel-input.ts';
import type { PlanContext } from './plan-context.ts';
import { equalityOf, type SimplePredicate } from './predicate.ts';

/**
 * Returns pairs `[column, other]` such that the condition is true only if `column` has one of the
 * values of `other`. It recognises `a = b` and `a IN (sub-query)`.
 */
function restrictionsOf(condition: Expression): readonly (readonly [ColumnId, ColumnId])[] {
  const equality = equalityOf(mapOperands(condition, withoutWidening));
  if (equality !== undefined) {
    const { left, right } = equality;
    return [
      [left, right],
      [right, left],
    ];
  }
  if (condition.kind !== 'quantified' || condition.value.kind !== 'column') return [];
  const isIn = condition.operator === '=' && condition.quantifier === 'any';
  return isIn ? [[condition.value.column, condition.query.column.id]] : [];
}

/** Removes the cast that an integer gets when it is compared with a bigint. It changes no value. */
function withoutWidening(operand: Expression): Expression {
  if (operand.kind !== 'cast' || operand.type.kind !== 'bigint') return operand;
  return operand.value.type.kind === 'integer' ? operand.value : operand;
}

/**
 * Derives pruning predicates from the columns whose possible values are all known at planning time:
 * those of VALUES and of probes, and copies or casts of them.
 */
export class KnownKeys {
  readonly #root: Relation;
  readonly #context: PlanContext;
  #values: Map<ColumnId, readonly Expression[]> | undefined;

  constructor(root: Relation, context: PlanContext) {
    this.#root = root;
    this.#context = context;
  }

  /** Returns the predicates that follow if the condition equates a column with a known one. */
  predicatesOf(condition: Expression): readonly SimplePredicate[] {
    if (!this.#context.fastPaths.allows('join_pruning')) return [];
    return restrictionsOf(condition).flatMap(([column, other]): SimplePredicate | [] => {
      this.#values ??= valuesIn(this.#root, this.#context.probed);
      const known = this.#values.get(other)?.filter((each) => !isNull(each));
      const predicate = known && this.#oneOf(column, known);
      if (predicate !== undefined) this.#context.fastPaths.recordUse('join_pruning');
      return predicate ?? [];
    });
  }

  /**
   * Returns a list of the values as strings, or for timestamps the range that includes them all.
   */
  #oneOf(column: ColumnId, known: readonly Expression[]): SimplePredicate | undefined {
    const type = known[0]?.type.kind ?? 'varchar';
    if (type !== 'timestamp' && !isKeyType(type)) return undefined;
    const values = known.map((each) => fold(each, this.#context));
    if (values.includes(undefined)) return undefined;
    if (type !== 'timestamp')
      return { kind: 'one-of', column, values: [...new Set(values.map(String))] };
    if (!values.every((value) => typeof value === 'bigint')) return undefined;
    return {
      kind: 'range',
      column,
      from: values.reduce(smaller),
      until: values.reduce(larger) + 1n,
    };
  }
}

function isKeyType(type: string): boolean {
  return type === 'varchar' || type === 'bigint' || type === 'integer';
}

function isNull(expression: Expression): boolean {
  return expression.kind === 'literal' && expression.value === null;
}

/** Returns the possible values of each column for which they are known. */
function valuesIn(root: Relation, probed: PlanContext['probed']) {
  const known = new Map(probed);
  const derive = ({ id }: Column, from: Expression): void => {
    const source = from.kind === 'cast' ? from.value : from;
    const values = source.kind === 'column' ? known.get(source.column) : undefined;
    if (values !== undefined)
      known.set(id, from.kind === 'cast' ? values.map((value) => ({ ...from, value })) : values);
  };
  walk(root, {
    relation(each) {
      if (each.kind === 'values' && each.rows.length <= JOIN_KEYS_MAX) {
        for (const [at, { id }] of each.columns.entries())
          known.set(
            id,
            each.rows.map((row) => row[at]!),
          );
      }
      for (const { column, expression } of definitionsIn(each)) derive(column, expression);
    },
  });
  return known;
}

function definitionsIn(relation: Relation): readonly { column: Column; expression: Expression }[] {
  if (relation.kind !== 'cte-scan') return relation.kind === 'extend' ? relation.additions : [];
  return relation.columns.map(({ column, source }) => ({
    column,
    expression: { kind: 'column', column: source, type: column.type },
  }));
}

export interface Probe {
  /**
   * Selects the distinct keys. Its limit is `keysMax + 1`, so the caller can tell if they are too
   * many.
   */
  readonly query: AnalysedQuery;
  /** For each result column of the probe, the column of the statement whose values it lists. */
  readonly keys: readonly ColumnId[];
}

/**
 * Builds the probe for the scan of a lookup table. Returns undefined unless the scan has conditions
 * on its own columns, and one of its string or integer columns is a join key.
 */
export function probeOf(
  statement: AnalysedQuery,
  input: KernelInput,
  keysMax: number,
): Probe | undefined {
  const isForeign = (each: Expression): boolean =>
    (each.kind === 'column' && !input.sources.has(each.column)) ||
    (each.kind === 'call' && each.overload.volatility === 'volatile') ||
    subqueryOf(each) !== undefined;
  // Only aliases and the casts of typed keys (typed-keys.ts) are replaced by their definitions.
  // Expanding all nested definitions could grow exponentially.
  const own = (each: Expression): Expression => {
    const defined = input.resolve(each);
    const isPlain = defined.kind === 'column' || (defined.kind === 'cast' && defined.isKey);
    return isPlain ? defined : mapOperands(each, own);
  };
  const condition = conjunction(
    input.conditions.map(own).filter((each) => !anyWithin(each, isForeign)),
  );
  if (condition === undefined) return undefined;
  let { lastColumn } = statement;
  const additions = [...joinedColumns(statement.relation)].flatMap((key) => {
    const type = input.sources.get(key)?.type ?? condition.type;
    const expression = own({ kind: 'column', column: key, type });
    if (anyWithin(expression, isForeign) || !isKeyType(expression.type.kind)) return [];
    return { key, column: { id: ++lastColumn, type: expression.type }, expression };
  });
  if (additions.length === 0) return undefined;
  const keys = additions.map(({ column }) => column);
  const groups: Relation = {
    kind: 'aggregate',
    input: { kind: 'extend', input: { kind: 'filter', input: input.scan, condition }, additions },
    keys,
    sets: [keys.map(({ id }) => id)],
    aggregates: [],
    groupings: [],
  };
  const limit = BigInt(keysMax + 1);
  const relation: Relation = { kind: 'sort', input: groups, keys: [], limit };
  const columns = keys.map((column) => ({ name: '', type: column.type, column, aliased: false }));
  const query = { ...statement, relation, columns, lastColumn };
  return { query, keys: additions.map(({ key }) => key) };
}

/**
 * Returns the columns that an equality or IN matches with another column, and the columns of which
 * those are copies.
 */
function joinedColumns(root: Relation): ReadonlySet<ColumnId> {
  const joined = new Set<ColumnId>();
  const originals = new Map<ColumnId, ColumnId>();
  walk(root, {
    expression(each) {
      for (const [, other] of restrictionsOf(each)) joined.add(other);
    },
    relation(each) {
      for (const { column, expression } of definitionsIn(each))
        if (expression.kind === 'column') originals.set(column.id, expression.column);
    },
  });
  for (const column of joined) joined.add(originals.get(column) ?? column);
  return joined;
}
