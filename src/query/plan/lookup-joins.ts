/**
 * Lets a query aggregate a table before joining it, for example with a lookup table (a table
 * without times). This file takes the joins out of the input of a grouping. choose-kernels.ts then
 * splits the grouping into two phases (divided-grouping.ts), with the joins between them. The join
 * then processes the partial groups of the first phase, which are far fewer than the rows:
 *
 *     aggregate [site]  avg(level)              aggregate [site]  sum(s) / sum(n)
 *       join  id = device               ──►       join  id = device
 *         scan readings                             aggregate [id]  s := sum(level), n := …
 *         scan devices                                scan readings
 *                                                   scan devices
 *
 * A group that matches several rows counts for each of them, as its own rows would.
 */
import { noOtherFields } from '../../base/fast-paths.ts';
import type { Expression, Relation, RelationOf } from '../analyse/typed.ts';

/** A join that was taken out. The aggregated rows become its left side, and `other` its right. */
export interface LiftedJoin {
  readonly type: 'inner' | 'left';
  readonly other: Relation;
  readonly condition: Expression | undefined;
}

export interface LiftedJoins {
  /** The input without the joins. It may still refer to the columns of their other sides. */
  readonly rows: Relation;
  /** The joins in the order in which they apply, innermost first. */
  readonly joins: readonly LiftedJoin[];
  /** Rebuilds the original input, with `others[i]` in place of the other side of `joins[i]`. */
  readonly restored: (others: readonly Relation[]) => Relation;
}

/**
 * Yields one candidate for each scan that could be aggregated before the joins. Scans of lookup
 * tables are no candidates, nor are those on a side that an outer join fills with NULL.
 */
export function* liftedJoins(relation: Relation): Generator<LiftedJoins> {
  if (relation.kind === 'scan') {
    if (!relation.table.isLookup) yield { rows: relation, joins: [], restored: () => relation };
  } else if (relation.kind === 'join') yield* liftedOf(relation);
  else if (
    relation.kind === 'filter' ||
    relation.kind === 'extend' ||
    relation.kind === 'project'
  ) {
    for (const { rows, joins, restored } of liftedJoins(relation.input)) {
      yield {
        rows: relation.kind === 'project' ? rows : { ...relation, input: rows },
        joins,
        restored: (others) => ({ ...relation, input: restored(others) }),
      };
    }
  }
}

function* liftedOf(join: RelationOf<'join'>): Generator<LiftedJoins> {
  const { kind: _kind, left, right, type, condition, lateral, asof, ...rest } = join;
  noOtherFields(rest);
  if (lateral || asof) return;
  for (const side of ['left', 'right'] as const) {
    if (type !== 'inner' && type !== side) continue;
    const [own, other] = side === 'left' ? [left, right] : [right, left];
    for (const { rows, joins, restored } of liftedJoins(own)) {
      yield {
        rows,
        joins: [...joins, { type: type === 'inner' ? type : 'left', other, condition }],
        restored(others) {
          const [near, far] = [restored(others), others[joins.length]!];
          return {
            ...join,
            left: side === 'left' ? near : far,
            right: side === 'left' ? far : near,
          };
        },
      };
    }
  }
}
