/**
 * Runs an aggregate whose keys, or the values that it counts, are many distinct strings. Each
 * string is replaced with a small integer, its *ordinal*, from the first row to the result, and all
 * groups are kept in one table. The other modes merge partial results, which would mean comparing
 * the strings themselves.
 *
 * aggregate.ts calls one function for each mode of this kind. A *share* is the part of the rows
 * that one of several threads takes.
 *
 *     ordinals        groupOnOrdinals()   one thread computes all groups
 *     share           resultsOfShare()    a thread has all rows of its groups, and finishes them
 *     partial-share   statesOfShare()     a thread returns unfinished groups, which another merges
 */

import { assert } from '../../../base/assert.ts';
import { KERNEL_CELLS_PER_TURN } from '../../../base/limits/query.ts';
import type { VectorView } from '../../../engine/api.ts';
import {
  type FragmentResult,
  keyType,
  type NeededGroups,
  type OrdinalsMode,
  type PartialShareMode,
  RunFailure,
  type ShareMode,
  valueKeysOf,
} from '../../../operators/api.ts';
import { encodeGroups } from '../../kernel/groups/encoded-groups.ts';
import { FilledColumn } from '../../kernel/results/filled-column.ts';
import { firstRows, inOrder } from '../../kernel/results/row-order.ts';
import { RowSelection } from '../../kernel/rows/row-selection.ts';
import { resultColumns } from '../../kernel/states/aggregate-states.ts';
import type { TextSet } from '../../kernel/texts/text-ordinals.ts';
import { VectorRun } from '../../kernel/vector-run.ts';
import { scanObject } from '../../read/object-scan.ts';
import { ordinalsFor } from '../../read/scan-ordinals.ts';
import { counted, type RunContext, readingOf, timed } from '../meters.ts';
import { copiedColumn, encodeRows } from '../row-blocks.ts';
import { type OpenAggregate, openAggregate } from './group-blocks.ts';

type OnOrdinals = OrdinalsMode | ShareMode | PartialShareMode;

/**
 * A row that may have a new string costs as much as reading this many plain values. That decides
 * how often the loop over tiles checks its memory and yields.
 */
const ROW_CELLS = 32;

/** Groups all rows of the scan. Resolves with undefined if the groups exceed `statesBytesMax`. */
export async function groupOnOrdinals(
  open: OpenAggregate,
  mode: OnOrdinals,
  context: RunContext,
): Promise<VectorRun | undefined> {
  const { aggregate, kernel, tiles, thread, reading } = open;
  const { splits } = aggregate.input;
  const ordinals = ordinalsFor(splits, thread);
  ordinals.sets = await keysOfSubqueries(open, mode, context);
  if (ordinals.sets === undefined) return undefined;
  // If earlier statements have numbered the strings of a key, there are about that many groups.
  const known = valueKeysOf(kernel)
    .filter((key) => keyType(key) === 'varchar')
    .map(({ column, functions }) => ordinals.of(column, functions).table.count);
  const run = new VectorRun(kernel, ordinals, 1 + Math.max(0, ...known));
  run.expectMany(mode.kind === 'ordinals' ? undefined : mode.hashed);
  run.meter = reading.meter;
  for (const object of splits.filter((split) => split.kind === 'object')) {
    for await (const group of scanObject({ read: kernel }, object, { thread, reading, ordinals })) {
      group.feed(run);
      if (run.bytes > mode.statesBytesMax) return undefined;
    }
  }
  let pausedAt = 0;
  for (const tile of tiles) {
    const selection = new RowSelection(tile, kernel, ordinals);
    for (let slice = 0; slice < tile.reader.sliceCount; slice++) {
      const rows = selection.rowsOf(slice);
      if (rows !== undefined) run.add(rows);
      run.rowsRead += tile.reader.rowUntil(slice) - tile.reader.rowFrom(slice);
      if ((run.rowsRead - pausedAt) * ROW_CELLS < KERNEL_CELLS_PER_TURN) continue;
      pausedAt = run.rowsRead;
      if (run.bytes > mode.statesBytesMax) return undefined;
      await reading.turn();
    }
  }
  return run;
}

/**
 * Runs the sub-queries of conditions such as `x IN (SELECT …)`. Resolves with the set of strings
 * that each returns, by the id of its scan, or with undefined if one of them gives up.
 */
async function keysOfSubqueries(
  { thread }: OpenAggregate,
  { subqueries = [] }: OnOrdinals,
  context: RunContext,
): Promise<ReadonlyMap<number, TextSet> | undefined> {
  const sets = new Map<number, TextSet>();
  for (const subquery of subqueries) {
    const meter = readingOf(subquery, context);
    const groups = await timed(meter, async () =>
      groupOnOrdinals(await openAggregate(subquery, thread, context), subquery.mode, context),
    );
    if (groups === undefined) return undefined;
    const keys = groups.keys();
    sets.set(subquery.input.scanId, keys);
    counted(meter, groups.slots.count, keys.ordinals);
  }
  return sets;
}

/** Finishes the groups of one thread's share, and encodes those that the statement may need. */
export async function resultsOfShare(
  open: OpenAggregate,
  mode: ShareMode,
  context: RunContext,
): Promise<FragmentResult | undefined> {
  const { aggregate } = open;
  const groups = await groupOnOrdinals(open, mode, context);
  if (groups === undefined) return undefined;
  const { count } = groups.slots;
  const views = resultColumns(aggregate, aggregate.names).map(({ type }, at) => {
    assert(typeof type === 'string', 'an aggregate on ordinals has no lists');
    const column = new FilledColumn(type, count);
    try {
      groups.columns[at]!.write(column, 0, count);
    } catch (error) {
      throw error instanceof RangeError ? new RunFailure('user', error.message) : error;
    }
    return column.view(0, count);
  });
  const kept = mode.needed && neededSlots(mode.needed, views, count);
  const rows = kept?.length ?? count;
  const columns = views.map((view) =>
    copiedColumn(kept ? inOrder(view, kept) : view, { from: 0, until: rows }),
  );
  const block = counted(readingOf(aggregate, context), rows, encodeRows({ rows, columns }));
  return { blocks: [block], tiles: [] };
}

/** Encodes the states of one thread's share, for the aggregate that merges them. */
export async function statesOfShare(
  open: OpenAggregate,
  mode: PartialShareMode,
  context: RunContext,
): Promise<FragmentResult | undefined> {
  const groups = await groupOnOrdinals(open, mode, context);
  if (groups === undefined) return undefined;
  const block = encodeGroups(groups.partial());
  counted(readingOf(open.aggregate, context), groups.slots.count, block);
  return { blocks: [block], tiles: [] };
}

/**
 * Returns the numbers (slots) of the groups that the statement's LIMIT or HAVING clause can keep.
 * `views` has the result columns of all groups.
 */
function neededSlots(
  needed: NeededGroups,
  views: readonly VectorView[],
  groups: number,
): Int32Array {
  if (needed.kind === 'top') {
    const order = needed.order.map((by) => ({ ...by, column: views[by.column]! }));
    return firstRows(groups, order, needed.count);
  }
  const { column, least, most } = needed;
  const view = views[column]!;
  assert(view.kind === 'double' || view.kind === 'bigint', 'a range is one of numbers');
  const kept = new Int32Array(groups);
  let count = 0;
  for (let group = 0; group < groups; group++) {
    const value =
      view.kind === 'double'
        ? view.doubles[group]!
        : view.cells32[2 * group + 1]! * 2 ** 32 + (view.cells32[2 * group]! >>> 0);
    if (!(value < least || value > most)) kept[count++] = group;
  }
  return kept.subarray(0, count);
}
