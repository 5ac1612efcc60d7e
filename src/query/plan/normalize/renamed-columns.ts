/**
 * Changes the ids of columns in a tree of relations, both where they are produced and wherever they
 * are used. Column ids must be unique within a statement, so the rewrites in this directory need
 * this when they move a subtree or define one of its columns again.
 */
import { mapInputs, mapOperands, subqueryOf } from '../../analyse/tree.ts';
import type { Column, ColumnId, Expression, Relation } from '../../analyse/typed.ts';

/** `ids` maps each old id to the new one. */
export function withRenamedColumns(root: Relation, ids: ReadonlyMap<ColumnId, ColumnId>): Relation {
  const idOf = (id: ColumnId): ColumnId => ids.get(id) ?? id;
  const relation = (each: Relation): Relation =>
    withOwnIds(mapInputs(each, relation, expression), idOf);
  const expression = (each: Expression): Expression => {
    if (each.kind === 'column') return { ...each, column: idOf(each.column) };
    const mapped = mapOperands(each, expression);
    const query = subqueryOf(mapped);
    if (query === undefined) return mapped;
    const column = { ...query.column, id: idOf(query.column.id) };
    return { ...mapped, query: { relation: relation(query.relation), column } } as Expression;
  };
  return relation(root);
}

/** Renames the columns that a relation names outside its expressions and inputs. */
function withOwnIds(relation: Relation, idOf: (id: ColumnId) => ColumnId): Relation {
  const one = (column: Column): Column => ({ ...column, id: idOf(column.id) });
  const made = <T extends { readonly column: Column }>(each: T): T => ({
    ...each,
    column: one(each.column),
  });
  const listed = <T extends { readonly columns: readonly Column[] }>(each: T): T => ({
    ...each,
    columns: each.columns.map(one),
  });
  switch (relation.kind) {
    case 'single-row':
    case 'filter':
    case 'join':
    case 'sort':
      return relation;
    case 'values':
    case 'promql':
    case 'project':
    case 'distinct':
      return listed(relation);
    case 'scan':
      return { ...relation, columns: relation.columns.map(made) };
    case 'cte-scan': {
      const columns = relation.columns.map((each) => ({
        ...made(each),
        source: idOf(each.source),
      }));
      return { ...relation, columns };
    }
    case 'with':
      return { ...relation, ctes: relation.ctes.map(listed) };
    case 'extend':
      return { ...relation, additions: relation.additions.map(made) };
    case 'window':
      return { ...relation, calls: relation.calls.map(made) };
    case 'aggregate':
      return {
        ...relation,
        keys: relation.keys.map(one),
        sets: relation.sets.map((set) => set.map(idOf)),
        aggregates: relation.aggregates.map(made),
        groupings: relation.groupings.map((call) => ({
          ...made(call),
          operands: call.operands.map(idOf),
        })),
      };
    case 'unnest': {
      const { arrays, ordinality } = relation;
      return {
        ...relation,
        arrays: arrays.map(listed),
        ...(ordinality && { ordinality: one(ordinality) }),
      };
    }
    case 'set': {
      const { leftColumns: left, rightColumns: right } = relation;
      return { ...listed(relation), leftColumns: left.map(idOf), rightColumns: right.map(idOf) };
    }
  }
}
