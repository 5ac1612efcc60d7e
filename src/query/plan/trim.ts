/**
 * Removes unused scan columns, computed columns, aggregates, window calls and CTEs from a tree of
 * relations, so that they are neither read nor computed (column pruning). The planner calls it at
 * the start, and again after rewrites that leave columns unused.
 *
 * The pass walks from each relation to its inputs and collects the needed columns in one set. One
 * set is enough, because column ids are unique in the statement, and all references to a column are
 * visited before the relation that produces it. For this reason the right side of a lateral join is
 * visited before its left side, and CTEs after their uses, the last CTE first.
 *
 * Columns that determine which rows exist are always needed: grouping keys, and the columns of
 * DISTINCT and of set operations other than UNION ALL.
 */
import { mapInputs, mapOperands, subqueryOf } from '../analyse/tree.ts';
import type { Column, ColumnId, Cte, Expression, Relation, RelationOf } from '../analyse/typed.ts';

/**
 * Returns the part of a filter's condition that still has to be evaluated, or undefined if the
 * filter can be removed.
 */
type Remaining = (filter: RelationOf<'filter'>) => Expression | undefined;

/** Returns the relation with only the columns that are needed to compute `outputs`. */
export function trim(
  relation: Relation,
  outputs: readonly ColumnId[],
  remaining: Remaining = ({ condition }) => condition,
): Relation {
  const trimmer = new Trimmer(remaining);
  for (const column of outputs) trimmer.needed.add(column);
  return trimmer.trim(relation);
}

class Trimmer {
  readonly needed = new Set<ColumnId>();
  readonly #usedCtes = new Set<number>();
  readonly #remaining: Remaining;

  constructor(remaining: Remaining) {
    this.#remaining = remaining;
  }

  trim(relation: Relation): Relation {
    switch (relation.kind) {
      case 'scan':
        return this.#scan(relation);
      case 'cte-scan':
        return this.#cteScan(relation);
      case 'with':
        return this.#with(relation);
      case 'join':
        return this.#join(relation);
      case 'set':
        return this.#set(relation);
      case 'filter': {
        const condition = this.#remaining(relation);
        return condition ? this.#below({ ...relation, condition }) : this.trim(relation.input);
      }
      case 'project':
        return this.#below({ ...relation, columns: relation.columns.filter(this.#needs) });
      case 'extend': {
        const additions = this.#neededOf(relation.additions);
        return additions[0] ? this.#below({ ...relation, additions }) : this.trim(relation.input);
      }
      case 'window': {
        const calls = this.#neededOf(relation.calls);
        return calls[0] ? this.#below({ ...relation, calls }) : this.trim(relation.input);
      }
      case 'aggregate': {
        for (const key of relation.keys) this.needed.add(key.id);
        const aggregates = this.#neededOf(relation.aggregates);
        const groupings = this.#neededOf(relation.groupings);
        return this.#below({ ...relation, aggregates, groupings });
      }
      case 'distinct':
        for (const column of relation.columns) this.needed.add(column.id);
        return this.#below(relation);
      default:
        return this.#below(relation);
    }
  }

  /** Marks the columns that the relation's expressions read as needed, then trims its input. */
  #below(relation: Relation): Relation {
    return mapInputs(relation, (input) => this.trim(input), this.#expression);
  }

  /**
   * A scan keeps at least one column, even if only its number of rows matters. That is `time` if
   * the scan has it, and otherwise its first column.
   */
  #scan(scan: RelationOf<'scan'>): Relation {
    const columns = this.#neededOf(scan.columns);
    if (columns.length > 0) return { ...scan, columns };
    const time = scan.columns.filter(({ source }) => source.kind === 'time');
    return { ...scan, columns: time.length > 0 ? time : scan.columns.slice(0, 1) };
  }

  readonly #needs = (column: Column): boolean => this.needed.has(column.id);

  #neededOf<T extends { readonly column: Column }>(all: readonly T[]): readonly T[] {
    return all.filter(({ column }) => this.#needs(column));
  }

  /** Marks the columns that the expression reads as needed, and trims its sub-queries. */
  readonly #expression = (expression: Expression): Expression => {
    if (expression.kind === 'column') this.needed.add(expression.column);
    const mapped = mapOperands(expression, this.#expression);
    const query = subqueryOf(mapped);
    if (query === undefined) return mapped;
    if (mapped.kind !== 'exists') this.needed.add(query.column.id);
    return { ...mapped, query: { ...query, relation: this.trim(query.relation) } } as Expression;
  };

  #cteScan(relation: RelationOf<'cte-scan'>): Relation {
    this.#usedCtes.add(relation.cte);
    const columns = this.#neededOf(relation.columns);
    for (const { source } of columns) this.needed.add(source);
    return { ...relation, columns };
  }

  #with(relation: RelationOf<'with'>): Relation {
    const input = this.trim(relation.input);
    const ctes: Cte[] = [];
    for (const cte of relation.ctes.toReversed()) {
      if (!this.#usedCtes.has(cte.cte)) continue;
      const columns = cte.columns.filter((column) => this.#needs(column));
      ctes.unshift({ ...cte, columns, relation: this.trim(cte.relation) });
    }
    return ctes.length === 0 ? input : { ...relation, ctes, input };
  }

  #join(relation: RelationOf<'join'>): Relation {
    const { condition, ...rest } = relation;
    const trimmed = condition === undefined ? {} : { condition: this.#expression(condition) };
    const right = this.trim(relation.right);
    return { ...rest, ...trimmed, right, left: this.trim(relation.left) };
  }

  #set(relation: RelationOf<'set'>): Relation {
    const all = relation.operator === 'union' && relation.all;
    const kept = relation.columns.flatMap((column, at) =>
      !all || this.#needs(column) ? [at] : [],
    );
    const pick = <T>(list: readonly T[]) => kept.map((at) => list[at] as T);
    const leftColumns = pick(relation.leftColumns);
    const rightColumns = pick(relation.rightColumns);
    for (const column of [...leftColumns, ...rightColumns]) this.needed.add(column);
    const columns = pick(relation.columns);
    return this.#below({ ...relation, columns, leftColumns, rightColumns });
  }
}
