/**
 * The aggregate operator. How it keeps its groups depends on its input:
 *
 *     all rows come by series and time ─► one group of series after the other, without hashing
 *     many distinct strings ────────────► one block, on their ordinals (whole-groups.ts)
 *     otherwise ────────────────────────► blocks of states, which are merged (group-blocks.ts)
 *
 * Its functions resolve with undefined if it gives up.
 */

import { assert } from '../../../base/assert.ts';
import { KERNEL_CELLS_PER_TURN } from '../../../base/limits/query.ts';
import {
  type Aggregate,
  isBySeriesAndTime,
  isInMemory,
  kernelOf,
  type Reading,
  rowsOf,
} from '../../../operators/api.ts';
import { decodeGroups, encodeGroups } from '../../kernel/groups/encoded-groups.ts';
import { MergedGroups } from '../../kernel/groups/merged-groups.ts';
import { mergedBytes, type PartialGroups } from '../../kernel/groups/partial-groups.ts';
import { KernelRun } from '../../kernel/kernel-run.ts';
import type { TextSet } from '../../kernel/texts/text-ordinals.ts';
import type { VectorRun } from '../../kernel/vector-run.ts';
import type { ReadingThread } from '../../read/read-context.ts';
import { contextOf, type RunContext, readingOf, timed } from '../meters.ts';
import { openRows } from '../open-tiles.ts';
import { type OpenAggregate, readGroupBlocks } from './group-blocks.ts';
import { GroupsSource } from './groups-source.ts';
import { FinishedGroups, neededGroups } from './needed-groups.ts';
import { wholeGroups } from './whole-groups.ts';

/** Resolves with the results, as a table. */
export async function finalGroups(
  aggregate: Aggregate,
  thread: ReadingThread,
  context: RunContext,
): Promise<GroupsSource | FinishedGroups | undefined> {
  if (aggregate.isWhole && aggregate.gathered) return new FinishedGroups(aggregate);
  const open = await opened(aggregate, thread, context);
  const { kernel, tiles, reading } = open;
  const rows = rowsOf(tiles.map(({ reader }) => reader.descriptor.statistics));
  if (aggregate.isWhole) {
    const whole = await wholeGroupsOf(open, context);
    return whole && new GroupsSource(aggregate, rows, whole);
  }
  if (aggregate.gathered === undefined && aggregate.input.splits.every(isInMemory)) {
    const newRun = () => new KernelRun(kernel, tiles, thread.ordinals);
    const run = newRun();
    run.meter = reading.meter;
    while (!run.advance(KERNEL_CELLS_PER_TURN)) await reading.turn();
    return new GroupsSource(aggregate, rows, run, newRun);
  }
  const merged = new MergedGroups(kernel);
  merged.rowsRead = rows;
  const merge = (block: PartialGroups): boolean => {
    merged.add(block);
    return true;
  };
  if (!(await readGroupBlocks(open, merge))) return undefined;
  for (const gathered of aggregate.gathered ?? []) {
    assert(gathered.kind === 'blocks', 'the exchanges have run');
    const meter = readingOf(gathered, context);
    for (const bytes of gathered.blocks) {
      const block = decodeGroups(bytes);
      merged.add(block);
      count(meter, block.groups, bytes);
      await reading.turn();
    }
  }
  return new GroupsSource(aggregate, rows, merged);
}

/** Resolves with encoded blocks of states or results, for the aggregate above an exchange. */
export async function partialStates(
  aggregate: Aggregate,
  thread: ReadingThread,
  context: RunContext,
): Promise<readonly Uint8Array[] | undefined> {
  const { input, groupsBytesMax = Infinity, blockBytesMax } = aggregate;
  const open = await opened(aggregate, thread, context);
  if (aggregate.isWhole) {
    const whole = await wholeGroupsOf(open, context);
    if (whole === undefined) return undefined;
    const { groups, bytes } = neededGroups(aggregate, whole);
    count(readingOf(aggregate, context), groups, bytes);
    return bytes.length <= groupsBytesMax ? [bytes] : undefined;
  }
  const { splits } = input;
  // Blocks are merged here if they have many groups in common.
  const isMerged = !splits.every(isInMemory) && splits.length > 1 && !isBySeriesAndTime(aggregate);
  const merged = isMerged ? new MergedGroups(open.kernel) : undefined;
  const meter = readingOf(aggregate, context);
  const encoded: Uint8Array[] = [];
  let [encodedBytes, blockBytes] = [0, 0];
  const encode = (block: PartialGroups): boolean => {
    const bytes = encodeGroups(block);
    encoded.push(bytes);
    encodedBytes += bytes.length;
    count(meter, block.groups, bytes);
    return encodedBytes <= groupsBytesMax;
  };
  const isComplete = await readGroupBlocks(open, (block) => {
    if (blockBytesMax !== undefined) blockBytes += mergedBytes(block);
    if (blockBytes > (blockBytesMax ?? 0)) return false;
    merged?.add(block);
    return merged !== undefined || encode(block);
  });
  return isComplete && (merged === undefined || encode(merged.partial())) ? encoded : undefined;
}

async function opened(
  aggregate: Aggregate,
  thread: ReadingThread,
  context: RunContext,
): Promise<OpenAggregate> {
  const reading = contextOf(aggregate.input, context);
  const tiles = await openRows(aggregate.input.splits, thread, reading);
  return { aggregate, kernel: kernelOf(aggregate), tiles, thread, reading };
}

async function wholeGroupsOf(
  open: OpenAggregate,
  context: RunContext,
): Promise<VectorRun | undefined> {
  const sets = new Map<number, TextSet>();
  for (const subquery of open.aggregate.subqueries ?? []) {
    const meter = readingOf(subquery, context);
    const groups = await timed(meter, async () =>
      wholeGroupsOf(await opened(subquery, open.thread, context), context),
    );
    if (groups === undefined) return undefined;
    const keys = groups.keys();
    sets.set(subquery.input.scanId, keys);
    count(meter, groups.slots.count, keys.ordinals);
  }
  return await wholeGroups(open, sets);
}

function count(meter: Reading | undefined, groups: number, { byteLength }: ArrayBufferView): void {
  if (meter === undefined) return;
  meter.rows += groups;
  meter.bytes += byteLength;
}
