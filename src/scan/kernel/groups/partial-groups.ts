/**
 * Defines partial aggregates: the groups that a kernel (a filter and aggregation without SQL) has
 * computed from some of a statement's rows. kernel-run.ts, vector-run.ts and summed-groups.ts
 * produce them. They are plain data, sent to the thread or process that merges them
 * (merged-groups.ts).
 *
 *     keys     the key values of each group
 *     states   intermediate aggregate states, such as sums and counts instead of means
 *     edges    the time of each group's first or last row, if an aggregate such as max_by needs it
 *     values   the value that each such aggregate has in that row
 */

import { assert, assertDefined } from '../../../base/assert.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type { ColumnType, ListType } from '../../../engine/api.ts';
import { type Edge, edgeOf, keyType, type ScanKernel } from '../../../operators/api.ts';
import { FilledColumn } from '../results/filled-column.ts';
import type { ResultColumn } from '../results/results.ts';
import type { SharedState } from '../states/accumulator.ts';
import { aggregateType } from '../states/aggregate-states.ts';
import type { PartialColumn } from './key-values.ts';

export interface GroupStates {
  /** In the same order as in AggregateStates. */
  readonly states: readonly SharedState[];
  readonly edges: ReadonlyMap<Edge, EdgeState>;
}

/**
 * Identifies the first or last row of each group. It has the low and high 32 bits of the row's
 * time, and in `place` the position of its tile or object among the sources of the scan, which
 * breaks ties. `place` is -1 if the group has no row.
 */
export type EdgeState = {
  readonly timeLow: Int32Array;
  readonly timeHigh: Int32Array;
  readonly place: Int32Array;
  /**
   * The low and high half of the time at which each row was written, if the kernel breaks ties by
   * it. NULL is 0.
   */
  readonly arrivals?: Int32Array;
};

// @format fragment-groups
export interface PartialGroups extends GroupStates {
  readonly groups: number;
  readonly keys: readonly PartialColumn[];
  /** The values of each aggregate, or undefined if it is computed from a state. */
  readonly values: readonly (PartialColumn | undefined)[];
}

/** Returns the values of a result column for the first `groups` groups. */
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

/** Returns the first `groups` groups of a kernel whose result columns are `columns`. */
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

/** The memory of a slot in a hash table, and of a string in a map apart from its characters. */
const SLOT_BYTES = 24;
const TEXT_BYTES = 100;

/** Estimates the memory that the groups take when they are merged. */
export function mergedBytes({ groups, keys, states, values }: PartialGroups): number {
  const bytesOf = (part: unknown): number => {
    if (ArrayBuffer.isView(part)) return part.byteLength;
    return Array.isArray(part) ? sumOf(part, (text: string) => TEXT_BYTES + text.length) : 0;
  };
  const parts = [...keys, ...states, ...values].flatMap((each) => Object.values(each ?? {}));
  return groups * SLOT_BYTES + sumOf(parts, bytesOf);
}

/** The groups of one kernel, or the merged groups of several, to be read one block at a time. */
export interface GroupBlocks {
  /** The columns of the current block: first the keys, then the aggregates. */
  readonly columns: readonly ResultColumn[];
  /** The number of groups in the current block. */
  readonly slots: { readonly count: number };
  /** Whether the current block is the only one. */
  readonly isOnlyBlock: boolean;
  /** The estimated number of groups in all blocks. */
  readonly groupsExpected: number;
  /** The number of rows that have been read to make the groups. */
  readonly rowsRead: number;
  /** Computes the next block. Returns false after the last one. Absent if there is only one. */
  nextBlock?(): boolean;
}
