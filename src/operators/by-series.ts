/**
 * Describes the *ordered operators*, which compute window functions and ASOF joins without SQL.
 * query/plan/by-series/ plans them, and scan/execute/by-series/ runs them.
 *
 * They make use of the fact that each series is stored in order of time. A *partition* has the rows
 * of all series that are equal in some dimensions, as in PARTITION BY, merged by time. Each
 * operator takes whole partitions and returns them in the same order, so none sorts or hashes rows.
 *
 *     by-series ─ window ─ asof-join ─┬ partition ─ scan
 *                                     └ partition ─ scan
 *
 * The columns of these operators have the ids of the logical plan. Filters and expressions above a
 * partition refer to every column as if it were a measure with that id (orderedColumn()). Only the
 * time of the leftmost scan is still referred to as the time.
 */
import { sumOf } from '../base/numbers/arithmetic.ts';
import { MOMENT_CELLS, type Moment } from '../base/numbers/central-moments.ts';
import type { StoredType } from '../base/types.ts';
import type { KernelColumn, Operand, RowFilter } from './filter.ts';

/** A tree of ordered operators. `S` is the type of the scans at its leaves. */
export type Ordered<S> = (Partition<S> | Select<S> | Window<S> | AsofJoin<S>) & {
  readonly meter?: number;
};

/** Reads a scan, and divides its rows into partitions. */
export interface Partition<S> {
  readonly kind: 'partition';
  readonly input: S;
  /** The ids of the scan's columns, in their order. */
  readonly ids: readonly number[];
  /**
   * The columns to partition by: dimensions or the measure name. In a join, the n-th key of one
   * side is matched with the n-th key of the other.
   */
  readonly keys: readonly number[];
  /** The id of a timestamp column that orders rows with equal times, with NULL first. */
  readonly arrival: number | undefined;
}

/** Keeps the rows that pass all filters. */
export interface Select<S> {
  readonly kind: 'select';
  readonly input: Ordered<S>;
  readonly filters: readonly RowFilter[];
}

/** Adds one column for each call of a window function. `id` is the id of that column. */
export interface Window<S> {
  readonly kind: 'window';
  readonly input: Ordered<S>;
  readonly calls: readonly (WindowFunction & { readonly id: number })[];
}

/**
 * Joins each row of `input` with the row of `right` that has the same keys and the nearest time.
 */
export interface AsofJoin<S> {
  readonly kind: 'asof-join';
  readonly input: Ordered<S>;
  readonly right: Ordered<S>;
  /** The condition on the times: `left time <operator> right time`. */
  readonly operator: '<' | '<=' | '>' | '>=';
  /** Whether left rows without a match are kept, as in a LEFT JOIN. */
  readonly keepsUnmatched: boolean;
}

/**
 * A window function over rows in ascending order of time. For a window with a descending order, the
 * planner chooses the mirror image, such as ranks that count from the end.
 */
export type WindowFunction =
  | { readonly kind: 'row_number' | 'rank' | 'dense_rank'; readonly isFromEnd: boolean }
  /** `lag` and `lead`: the value `rows` rows later, or earlier if `rows` is negative. */
  | {
      readonly kind: 'shift';
      readonly column: Operand;
      readonly rows: number;
      readonly skipsNulls: boolean;
      readonly otherwise: Operand | undefined;
    }
  | {
      readonly kind: 'first' | 'last';
      readonly column: Operand;
      readonly frame: WindowFrame;
      readonly skipsNulls: boolean;
    }
  /** The sum is one of doubles or of bigints, as the column is. Moments are of doubles. */
  | {
      readonly kind: 'count' | 'sum' | 'avg' | 'min' | 'max' | Moment;
      readonly column: Operand;
      readonly frame: WindowFrame;
    };

/**
 * The ends of a frame, as distances from the current row in rows or nanoseconds. An end that is
 * undefined is unbounded.
 */
export interface WindowFrame {
  readonly unit: 'rows' | 'range';
  readonly start: bigint | undefined;
  readonly end: bigint | undefined;
}

/** Returns the reference by which filters and expressions read the column with this id. */
export function orderedColumn(id: number, type: StoredType): KernelColumn {
  return { kind: 'measure', columnId: id, type };
}

/**
 * Lists the `partition` operators of a tree from left to right. The first one has the rows that the
 * tree returns. The others are the right sides of joins.
 */
export function partitionsIn<S>(tree: Ordered<S>): readonly Partition<S>[] {
  if (tree.kind === 'partition') return [tree];
  const left = partitionsIn(tree.input);
  return tree.kind === 'asof-join' ? [...left, ...partitionsIn(tree.right)] : left;
}

export function mapScans<A, B>(tree: Ordered<A>, map: (scan: A) => B): Ordered<B> {
  if (tree.kind === 'partition') return { ...tree, input: map(tree.input) };
  const input = mapScans(tree.input, map);
  return tree.kind === 'asof-join'
    ? { ...tree, input, right: mapScans(tree.right, map) }
    : { ...tree, input };
}

/** Returns an upper bound on the columns that the operators hold for a row at the same time. */
export function widthOf<S>(tree: Ordered<S>): number {
  const walk = (at: Ordered<S>): { columns: number; held: number } => {
    // Series that have to be merged are copied twice.
    if (at.kind === 'partition') return { columns: at.ids.length + 1, held: 2 * at.ids.length + 3 };
    const { columns, held } = walk(at.input);
    if (at.kind === 'window')
      return { columns: columns + at.calls.length, held: held + sumOf(at.calls, heldBy) };
    const right = at.kind === 'asof-join' ? walk(at.right) : { columns: 0, held: 0 };
    const all = columns + right.columns;
    return { columns: all, held: held + right.held + 2 * all };
  };
  return walk(tree).held;
}

/** Returns how many columns a window function needs for its result and its intermediate values. */
function heldBy({ kind }: WindowFunction): number {
  return /stddev|var|skewness|kurtosis/.test(kind) ? 4 + MOMENT_CELLS : 4;
}
