/**
 * The operators on rows in order of time. A *partition* has the rows of all series that are equal
 * in some dimensions. Each operator takes whole partitions and returns them in the same order, so
 * none sorts or hashes rows.
 *
 *     by-series ─ window ─ asof-join ─┬ partition ─ scan
 *                                     └ partition ─ scan
 *
 * Their columns have the ids of the logical plan. Filters and expressions above a partition address
 * each of them as a measure with that id, apart from the time of the leftmost scan.
 */
import { sumOf } from '../base/numbers/arithmetic.ts';
import { MOMENT_CELLS, type Moment } from '../base/numbers/central-moments.ts';
import type { StoredType } from '../base/types.ts';
import type { KernelColumn, Operand, RowFilter } from './filter.ts';

/** `S` describes a scan. */
export type Ordered<S> = (Partition<S> | Select<S> | Window<S> | AsofJoin<S>) & {
  readonly meter?: number;
};

export interface Partition<S> {
  readonly kind: 'partition';
  readonly input: S;
  /** The ids of the scan's columns, in their order. */
  readonly ids: readonly number[];
  /** Dimensions or the measure name. Those of all scans of a tree correspond by position. */
  readonly keys: readonly number[];
  /** The timestamp that orders rows with equal times, with NULL first. */
  readonly arrival: number | undefined;
}

export interface Select<S> {
  readonly kind: 'select';
  readonly input: Ordered<S>;
  readonly filters: readonly RowFilter[];
}

export interface Window<S> {
  readonly kind: 'window';
  readonly input: Ordered<S>;
  readonly calls: readonly (WindowFunction & { readonly id: number })[];
}

export interface AsofJoin<S> {
  readonly kind: 'asof-join';
  readonly input: Ordered<S>;
  readonly right: Ordered<S>;
  /** It compares the left time with the right one. */
  readonly operator: '<' | '<=' | '>' | '>=';
  readonly keepsUnmatched: boolean;
}

/** All of them refer to ascending times. The planner mirrors those of a descending window. */
export type WindowFunction =
  | { readonly kind: 'row_number' | 'rank' | 'dense_rank'; readonly isFromEnd: boolean }
  /** The value that many rows later, or earlier if the number is negative. */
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

/** The distances of both ends from the current row, in rows or nanoseconds. Absent ones are open. */
export interface WindowFrame {
  readonly unit: 'rows' | 'range';
  readonly start: bigint | undefined;
  readonly end: bigint | undefined;
}

export function orderedColumn(id: number, type: StoredType): KernelColumn {
  return { kind: 'measure', columnId: id, type };
}

/** The first one has the rows that the tree returns. The others are right sides of joins. */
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
