/**
 * Runs the `aggregate` operator, which computes a GROUP BY together with its scan and without SQL.
 * execute.ts calls it. The planner has chosen one of these modes (AggregateMode in
 * operators/operators.ts). A *state* is an unfinished aggregate, such as the sum and the count
 * behind an average.
 *
 *     streaming   reads rows in memory, and computes further groups as the result is read
 *     partial     returns the states of its rows, encoded for another thread or process
 *     final       merges such states with those of its own rows, and returns the results
 *     union       concatenates the groups that other threads have finished
 *
 * The modes `ordinals`, `share` and `partial-share` are for many distinct strings, and are in
 * ordinal-groups.ts.
 */

import { assert, assertNever } from '../../../base/assert.ts';
import { KERNEL_CELLS_PER_TURN } from '../../../base/limits/query.ts';
import {
  type Aggregate,
  blocksOf,
  type FragmentResult,
  isBySeriesAndTime,
  isInMemory,
  type PartialMode,
} from '../../../operators/api.ts';
import { decodeGroups, encodeGroups } from '../../kernel/groups/encoded-groups.ts';
import { MergedGroups } from '../../kernel/groups/merged-groups.ts';
import { mergedBytes, type PartialGroups } from '../../kernel/groups/partial-groups.ts';
import { KernelRun } from '../../kernel/kernel-run.ts';
import { resultColumns } from '../../kernel/states/aggregate-states.ts';
import type { ReadingThread } from '../../read/read-context.ts';
import { counted, type RunContext, readingOf } from '../meters.ts';
import type { OpenOperator, OperatorOutput } from '../operator-output.ts';
import { ReceivedRows } from '../row-blocks.ts';
import { type OpenAggregate, openAggregate, readGroupBlocks } from './group-blocks.ts';
import { GroupsSource } from './groups-source.ts';
import { groupOnOrdinals, resultsOfShare, statesOfShare } from './ordinal-groups.ts';

export async function runAggregate(
  aggregate: Aggregate,
  thread: ReadingThread,
  context: RunContext,
): Promise<OperatorOutput> {
  const { mode } = aggregate;
  const open = await openAggregate(aggregate, thread, context);
  switch (mode.kind) {
    case 'streaming':
      return await streamedResults(open);
    case 'final':
      return await mergedResults(open, context);
    case 'partial':
      return await partialStates(open, mode, context);
    case 'ordinals': {
      const groups = await groupOnOrdinals(open, mode, context);
      return groups && new GroupsSource(aggregate, open.tileRows, groups);
    }
    case 'share':
      return await resultsOfShare(open, mode, context);
    case 'partial-share':
      return await statesOfShare(open, mode, context);
    case 'union':
      return unionOfShares(aggregate);
    default:
      return assertNever(mode, 'mode');
  }
}

/** Computes the first block of groups. The table computes further ones when they are read. */
async function streamedResults(open: OpenAggregate): Promise<GroupsSource> {
  const { aggregate, kernel, tiles, thread, reading } = open;
  const newRun = () => new KernelRun(kernel, tiles, thread.ordinals);
  const run = newRun();
  run.meter = reading.meter;
  while (!run.advance(KERNEL_CELLS_PER_TURN)) await reading.turn();
  return new GroupsSource(aggregate, open.tileRows, run, newRun);
}

async function mergedResults(
  open: OpenAggregate,
  context: RunContext,
): Promise<GroupsSource | undefined> {
  const { aggregate, kernel, tileRows, reading } = open;
  const merged = new MergedGroups(kernel);
  merged.rowsRead = tileRows;
  const merge = (block: PartialGroups): boolean => {
    merged.add(block);
    return true;
  };
  if (!(await readGroupBlocks(open, merge))) return undefined;
  for (const gathered of aggregate.gathered ?? []) {
    assert(gathered.kind === 'blocks', 'the exchanges have run');
    for (const bytes of gathered.blocks) {
      const block = decodeGroups(bytes);
      merged.add(block);
      counted(readingOf(gathered, context), block.groups, bytes);
      await reading.turn();
    }
  }
  return new GroupsSource(aggregate, tileRows, merged);
}

/** Resolves with undefined if the states exceed one of the mode's two size limits. */
async function partialStates(
  open: OpenAggregate,
  { sentBytesMax = Infinity, statesBytesMax }: PartialMode,
  context: RunContext,
): Promise<FragmentResult | undefined> {
  const { aggregate, kernel } = open;
  const { splits } = aggregate.input;
  // The blocks of several objects usually have many groups in common, so merging them here reduces
  // what is sent. That is not so if the rows are grouped by both series and time.
  const isMerged = !splits.every(isInMemory) && splits.length > 1 && !isBySeriesAndTime(aggregate);
  const merged = isMerged ? new MergedGroups(kernel) : undefined;
  const blocks: Uint8Array[] = [];
  let [sentBytes, statesBytes] = [0, 0];
  const encode = (block: PartialGroups): boolean => {
    blocks.push(counted(readingOf(aggregate, context), block.groups, encodeGroups(block)));
    sentBytes += blocks.at(-1)!.length;
    return sentBytes <= sentBytesMax;
  };
  const isComplete = await readGroupBlocks(open, (block) => {
    if (statesBytesMax !== undefined) statesBytes += mergedBytes(block);
    if (statesBytes > (statesBytesMax ?? 0)) return false;
    merged?.add(block);
    return merged !== undefined || encode(block);
  });
  const fits = isComplete && (merged === undefined || encode(merged.partial()));
  return fits ? { blocks, tiles: [] } : undefined;
}

function unionOfShares(aggregate: Aggregate): OpenOperator {
  const received = new ReceivedRows(blocksOf(aggregate));
  return {
    columns: resultColumns(aggregate, aggregate.names),
    rowsEstimated: received.rows,
    rowsOpened: 0,
    rowsRead: 0,
    open: (projected) => received.open(projected),
  };
}
