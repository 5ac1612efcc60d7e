/**
 * A step of normalize.ts that inlines each common table expression (CTE) that is used only once.
 * The plan is then the one that the query would have with a sub-query in FROM, so rules that match
 * a chain of relations over a scan apply to it as well.
 */
import { inputsOf, isVolatileCall, mapInputs, subqueryOf, walk } from '../../analyse/tree.ts';
import type { ColumnId, CteId, Relation, RelationOf } from '../../analyse/typed.ts';
import { columnOf, extended } from '../new-expressions.ts';
import { withRenamedColumns } from './renamed-columns.ts';

/**
 * The greatest height of a CTE's tree that is inlined. A long chain of CTEs must not become SQL
 * that is nested too deeply for DuckDB to parse.
 */
const INLINED_HEIGHT_MAX = 48;

/** Returns the same relation if no CTE is inlined. */
export function withInlinedCtes(root: Relation): Relation {
  const uses = usesIn(root);
  if (![...uses.values()].includes(1)) return root;
  const nested = new Set(subqueriesIn(root).flatMap((each) => [...usesIn(each).keys()]));
  const bodies = new Map<CteId, Relation>();
  const inline = (relation: Relation): Relation => {
    if (relation.kind === 'cte-scan') {
      const body = bodies.get(relation.cte);
      return body ? inPlaceOf(relation, body) : relation;
    }
    if (relation.kind !== 'with') return mapInputs(relation, inline);
    const kept = relation.ctes.flatMap((each) => {
      const { cte, correlated, isMaterialized } = each;
      const body = inline(each.relation);
      const isSingle = uses.get(cte) === 1 && !correlated && !isMaterialized;
      if (!isSingle || !canMove(body, nested.has(cte))) return { ...each, relation: body };
      bodies.set(cte, body);
      return [];
    });
    const input = inline(relation.input);
    return kept.length > 0 ? { ...relation, ctes: kept, input } : input;
  };
  const inlined = inline(root);
  return bodies.size > 0 ? inlined : root;
}

function usesIn(root: Relation): ReadonlyMap<CteId, number> {
  const uses = new Map<CteId, number>();
  walk(root, {
    relation(each) {
      if (each.kind === 'cte-scan') uses.set(each.cte, (uses.get(each.cte) ?? 0) + 1);
    },
  });
  return uses;
}

/** Returns the relations that may be evaluated once for each row of another one. */
function subqueriesIn(root: Relation): readonly Relation[] {
  const found: Relation[] = [];
  walk(root, {
    relation(each) {
      if (each.kind === 'join' && each.lateral && each.right.kind !== 'unnest')
        found.push(each.right);
    },
    expression(each) {
      const query = subqueryOf(each);
      if (query) found.push(query.relation);
    },
  });
  return found;
}

/**
 * Whether a CTE may be inlined. One that moves into a sub-query must have no random values, which
 * might be drawn again for each outer row, and no sub-queries, which might exceed the limit on
 * nesting.
 */
function canMove(body: Relation, isIntoSubquery: boolean): boolean {
  if (heightOf(body) > INLINED_HEIGHT_MAX) return false;
  if (!isIntoSubquery) return true;
  let isRandom = false;
  walk(body, {
    expression(each) {
      isRandom ||= isVolatileCall(each);
    },
  });
  return !isRandom && subqueriesIn(body).length === 0;
}

function heightOf(relation: Relation): number {
  return 1 + Math.max(0, ...inputsOf(relation).map(heightOf));
}

/**
 * Returns the CTE's body with the column ids of the `cte-scan` that it replaces. If that reads one
 * column twice, the second becomes a copy of the first.
 */
function inPlaceOf({ columns }: RelationOf<'cte-scan'>, body: Relation): Relation {
  const ids = new Map<ColumnId, ColumnId>();
  const copies = columns.flatMap(({ column, source }) => {
    const id = ids.get(source);
    if (id !== undefined) return { column, expression: columnOf({ ...column, id }) };
    ids.set(source, column.id);
    return [];
  });
  const input = extended(withRenamedColumns(body, ids), copies);
  return { kind: 'project', input, columns: columns.map(({ column }) => column) };
}
