/**
 * Describes the groups that a kernel has made of some of the rows of a statement. They are plain
 * data, which is sent to the thread or process that merges them (merged-groups.ts).
 *
 *   keys     the values of the keys of each group
 *   states   what the aggregates are computed from, such as sums and counts instead of means
 *   values   the value of each aggregate that is a column in the first or last row
 */
import { assert, assertDefined } from '../../../base/assert.ts';
import type { ColumnType, ListType } from '../../../engine/api.ts';
import { FilledColumn } from '../results/filled-column.ts';
import type { ResultColumn } from '../results/results.ts';
import type { ScanKernel } from '../scan-kernel.ts';
import type { SharedState } from '../states/accumulator.ts';
import { aggregateType, type Edge, edgeOf, keyType } from '../states/aggregate-states.ts';

export interface GroupStates {
  /** The states have the order of AggregateStates. */
  readonly states: readonly SharedState[];
  readonly edges: ReadonlyMap<Edge, EdgeState>;
}

/**
 * The time of the row that was found for each group, and the place of its tile, which is -1 where
 * no row was found.
 */
export type EdgeState = {
  readonly timeLow: Int32Array;
  readonly timeHigh: Int32Array;
  readonly place: Int32Array;
};

// @format fragment-groups
export interface PartialGroups extends GroupStates {
  readonly groups: number;
  readonly keys: readonly PartialColumn[];
  /** The values of each aggregate, or undefined where it is made of a state. */
  readonly values: readonly (PartialColumn | undefined)[];
}

export type PartialColumn =
  /** Each group has the number of its text, or -1 for NULL. */
  | { readonly kind: 'texts'; readonly codes: Int32Array; readonly texts: readonly string[] }
  /** Each group has two integers, the low and the high half. Booleans have one byte each. */
  | {
      readonly kind: 'cells';
      readonly cells32: Int32Array;
      /** A group is 1 if its value is NULL. Undefined means that no value is. */
      readonly isNull: Uint8Array | undefined;
    };

/** Returns the values that a column of results has for the first so many groups. */
function partialColumn(
  results: ResultColumn,
  type: ColumnType | ListType,
  groups: number,
): PartialColumn {
  assert(typeof type === 'string', 'lists are made of states');
  const column = new FilledColumn(type, groups);
  results.write(column, 0, groups);
  const view = column.view(0, groups);
  if (view.kind !== 'varchar') {
    return { kind: 'cells', cells32: column.cells32, isNull: column.isNull };
  }
  const numbers = new Map<string, number>();
  const codes = new Int32Array(groups);
  for (let group = 0; group < groups; group++) {
    const text = view.text(group);
    const number = view.isNull(group) ? -1 : (numbers.get(text) ?? numbers.size);
    if (number === numbers.size) numbers.set(text, number);
    codes[group] = number;
  }
  return { kind: 'texts', codes, texts: [...numbers.keys()] };
}

/** Returns the first so many groups of a kernel, of which `columns` are the results. */
export function partialGroups(
  { keys, aggregates }: ScanKernel,
  columns: readonly ResultColumn[],
  { groups, ...states }: GroupStates & { readonly groups: number },
): PartialGroups {
  const column = (at: number, type: ColumnType | ListType) =>
    partialColumn(assertDefined(columns[at], 'a column'), type, groups);
  return {
    groups,
    keys: keys.map((key, at) => column(at, keyType(key))),
    ...states,
    values: aggregates.map(
      (aggregate, at) => edgeOf(aggregate) && column(keys.length + at, aggregateType(aggregate)),
    ),
  };
}

/** What a kernel has computed, or what was merged of several. */
export interface GroupBlocks {
  /** The columns of the current block: first the keys, then the aggregates. */
  readonly columns: readonly ResultColumn[];
  /** Tells how many groups the current block has. */
  readonly slots: { readonly count: number };
  /** Whether the current block is the only one. */
  readonly isWhole: boolean;
  /** About how many groups all blocks have. */
  readonly groupsExpected: number;
  /** The number of rows that have been read to make the groups. */
  readonly rowsRead: number;
  /** Computes the next block. Returns false after the last one. Absent if there is only one. */
  nextBlock?(): boolean;
}
