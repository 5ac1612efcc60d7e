/**
 * Speeds up joins on a window of time, such as `b.time BETWEEN a.time - 5m AND a.time`. A hash join
 * can use only equalities, so DuckDB would compare all pairs of rows that have the same key.
 *
 * This rewrite adds an equality. It divides time into buckets as wide as the window, so a window
 * overlaps at most two of them. The row that defines the window is repeated for both buckets, and
 * the join also compares the buckets:
 *
 *     buckets     │   7   │   8   │   9   │
 *     window           ├───────┤                 its row is repeated, for buckets 7 and 8
 *     other rows     ·   ·   ·   ·   ·           each is in one bucket, so no pair comes twice
 *
 * The original condition is still evaluated. The condition of a correlated sub-query is rewritten
 * in the same way. time-bands.ts finds the windows, which it calls *bands*.
 * physical/choose/choose-sql.ts calls this file, because the sizes of the scans must be known.
 */
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { conjunction, literal } from '../analyse/build.ts';
import { scalars, sql } from '../analyse/functions/define.ts';
import { columnsMadeIn, mapInputs } from '../analyse/tree.ts';
import type { Expression, Relation, RelationOf, ScanId } from '../analyse/typed.ts';
import { BIGINT, TIMESTAMP } from '../analyse/types.ts';
import { columnOf, type NewColumn, operationOf, unnested } from './new-expressions.ts';
import type { PlanContext } from './plan-context.ts';
import { type QueryPlan, rewritten } from './plan-query.ts';
import { conjunctsOf } from './predicate.ts';
import { scansOf } from './scan-plan.ts';
import { bandsOf, type TimeBand } from './time-bands.ts';

/** An internal SQL function: `bucket(time, shift, width, nth)`, with lengths in microseconds. */
export const [BUCKET] = scalars({
  'bucket(timestamp, bigint, bigint, bigint) -> bigint': {
    doc: 'The nth bucket after that of a shifted time. It counts microseconds, which cannot overflow.',
    lower: sql(
      ([time, shift, width, nth]) => `((${time} // 1000 + ${shift}) // ${width} + ${nth})`,
    ),
  },
});
/**
 * The window is widened by this many microseconds at each end, because three values are truncated
 * to microseconds: both times, and the end of the window.
 */
const MARGIN = 3n;

/**
 * The estimated number of rows that SQL reads from each scan. Scans that return aggregated groups
 * instead of rows have no entry.
 */
type JoinSizes = ReadonlyMap<ScanId, number>;

/** Returns the plan with buckets in all joins on a window of time, or the same plan. */
export function withBandJoins(plan: QueryPlan, context: PlanContext, sizes: JoinSizes): QueryPlan {
  if (!context.fastPaths.allows('band_joins')) return plan;
  return rewritten(plan, (root, newColumn) => {
    const rewriter = new Rewriter(plan, context, sizes, newColumn);
    const relation = rewriter.rewrite(root);
    return rewriter.hasChanged ? relation : root;
  });
}

class Rewriter {
  hasChanged = false;
  readonly #plan: QueryPlan;
  readonly #context: PlanContext;
  readonly #sizes: JoinSizes;
  readonly #newColumn: NewColumn;

  constructor(plan: QueryPlan, context: PlanContext, sizes: JoinSizes, newColumn: NewColumn) {
    this.#plan = plan;
    this.#context = context;
    this.#sizes = sizes;
    this.#newColumn = newColumn;
  }

  /** `above` are conditions that every needed row of the relation satisfies. */
  rewrite(relation: Relation, above: readonly Expression[] = []): Relation {
    if (relation.kind === 'join') return this.#join(relation, above);
    if (relation.kind !== 'filter') return mapInputs(relation, (input) => this.rewrite(input));
    const own = conjunctsOf(relation.condition);
    const filter = mapInputs(relation, (input) =>
      this.rewrite(input, input === relation.input ? own : []),
    ) as typeof relation;
    // In a correlated sub-query, the other time of the band comes from the enclosing query.
    const band = this.#bandsIn(own).find(({ column, origin }) => {
      const made = this.#madeIn(relation.input);
      return made.has(origin) && !made.has(column);
    });
    if (band === undefined) return filter;
    const { repeated, equality } = this.#bucketed(filter.input, band);
    return { ...filter, input: repeated, condition: conjunction([equality, filter.condition])! };
  }

  #join(whole: RelationOf<'join'>, above: readonly Expression[]): Relation {
    const { type, condition, asof, lateral } = whole;
    const outer = type === 'inner' && !asof ? above : [];
    const join = mapInputs(whole, (input) =>
      this.rewrite(input, input === whole.left ? outer : []),
    ) as typeof whole;
    const bands = this.#bandsIn([...outer, ...(condition ? conjunctsOf(condition) : [])]);
    if (bands.length === 0 || asof || lateral || type === 'full') return join;
    const [left, right] = [this.#rowsOf(join.left), this.#rowsOf(join.right)];
    // Choose the side whose rows are repeated. It must not be the preserved side of an outer join,
    // because a copy without a match would appear in the result. An inner join repeats its smaller
    // side.
    const side = type === 'right' || (type === 'inner' && left < right) ? 'left' : 'right';
    const own = this.#madeIn(join[side]);
    const others = this.#madeIn(join[side === 'left' ? 'right' : 'left']);
    const band = bands.find(({ column, origin }) => own.has(origin) && others.has(column));
    if (band === undefined) return join;
    const { repeated, equality } = this.#bucketed(join[side], band);
    const all = join.condition ? [equality, join.condition] : [equality];
    return { ...join, [side]: repeated, condition: conjunction(all)! };
  }

  /**
   * Returns the bands that have both ends. An equality of two times is a band, too, but is left out
   * because a hash join can use it as it is.
   */
  #bandsIn(conditions: readonly Expression[]): readonly TimeBand[] {
    return bandsOf(conditions, this.#context).filter(
      ({ from, until }) => from !== undefined && until !== undefined && until - from > 1n,
    );
  }

  /**
   * Returns `input` with each row repeated for two buckets, and the equality of buckets to add to
   * the condition. `input` must be the relation that produces the band's `origin` column.
   */
  #bucketed(input: Relation, { column, origin, from, until }: TimeBand) {
    const shift = from! / 1000n - MARGIN;
    const width = until! / 1000n + MARGIN - shift;
    const bucketOf = (id: number, by: bigint, nth: bigint): Expression => {
      const numbers = [by, width, nth].map((number) => literal(number, BIGINT));
      const args = [columnOf({ id, type: TIMESTAMP }), ...numbers];
      return { kind: 'call', type: BIGINT, overload: BUCKET!, arguments: args };
    };
    const bucket = this.#newColumn(BIGINT);
    const elements = [bucketOf(origin, shift, 0n), bucketOf(origin, shift, 1n)];
    const array = { kind: 'array', type: { kind: 'array', element: BIGINT }, elements } as const;
    this.hasChanged = true;
    this.#context.fastPaths.recordUse('band_joins');
    return {
      repeated: unnested(input, { array, columns: [bucket], expandsRows: false }),
      equality: operationOf('=', columnOf(bucket), bucketOf(column, 0n, 0n)),
    };
  }

  #rowsOf(relation: Relation): number {
    return sumOf(scansOf(relation), ({ scan }) => this.#sizes.get(scan) ?? 0);
  }

  /**
   * Returns the columns that the relation produces, including the results of its kernels. A kernel
   * aggregates rows without SQL, and appears in the tree as a scan without columns.
   */
  #madeIn(relation: Relation): ReadonlySet<number> {
    const made = columnsMadeIn(relation);
    const ids = new Set(scansOf(relation).map(({ scan }) => scan));
    for (const { scan, kernel } of this.#plan.scans)
      if (kernel && ids.has(scan)) for (const { id } of kernel.columns) made.add(id);
    return made;
  }
}
