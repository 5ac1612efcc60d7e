/**
 * Runs the `by-series` operator, which computes window functions and ASOF joins without SQL. It
 * needs no sort, because tiles store each series in order of time. execute.ts calls it.
 *
 *     load the scans, and group their   ─►  evaluate a few partitions  ─┬─►  rows (rows-source.ts)
 *     series (open-partitions.ts)           at a time (batches.ts)      └─►  GROUP BY (this file)
 *
 * A *partition* is the rows with the same PARTITION BY or join keys. If several threads divide the
 * partitions, each of them has a `share` and returns unfinished groups. The operator above their
 * exchange, which has `gathered`, only merges those groups.
 */
import { KERNEL_CELLS_PER_TURN } from '../../../base/limits/query.ts';
import {
  type BySeries,
  blocksOf,
  type FragmentResult,
  type SeriesGroups,
} from '../../../operators/api.ts';
import { decodeGroups, encodeGroups } from '../../kernel/groups/encoded-groups.ts';
import { MergedGroups } from '../../kernel/groups/merged-groups.ts';
import { mergedBytes } from '../../kernel/groups/partial-groups.ts';
import { RowFilters } from '../../kernel/rows/row-selection.ts';
import { ScanOrdinals } from '../../kernel/texts/text-ordinals.ts';
import { VectorRun } from '../../kernel/vector-run.ts';
import type { ReadingThread } from '../../read/read-context.ts';
import { GroupsSource } from '../aggregate/groups-source.ts';
import { counted, type RunContext, readingOf } from '../meters.ts';
import { batchesOf } from './batches.ts';
import { type OpenPartitions, openPartitions } from './open-partitions.ts';
import { RowsSource } from './rows-source.ts';

/** Resolves with undefined if the operator gives up. */
export async function runBySeries(
  operator: BySeries,
  thread: ReadingThread,
  context: RunContext,
): Promise<RowsSource | GroupsSource | FragmentResult | undefined> {
  const { output, gathered, share } = operator;
  if (output.kind === 'groups' && gathered) {
    const merged = new MergedGroups(output.kernel);
    for (const bytes of blocksOf(operator)) {
      merged.add(decodeGroups(bytes));
      await context.turn();
    }
    return tableOf(output, merged);
  }
  const open = await openPartitions(operator, thread, context);
  if (open === undefined) return undefined;
  if (output.kind === 'rows') return new RowsSource(output, open, context);
  try {
    const merged = share ? undefined : new MergedGroups(output.kernel);
    const blocks: Uint8Array[] = [];
    let bytes = 0;
    for await (const block of blocksIn(output, open, context)) {
      bytes += mergedBytes(block);
      if (bytes > output.statesBytesMax) return undefined;
      if (merged) merged.add(block);
      else blocks.push(counted(readingOf(operator, context), block.groups, encodeGroups(block)));
    }
    return merged ? tableOf(output, merged) : { blocks, tiles: [] };
  } finally {
    open.drop();
  }
}

function tableOf({ kernel, names }: SeriesGroups, merged: MergedGroups): GroupsSource {
  return new GroupsSource({ ...kernel, names }, 0, merged);
}

/** Groups the rows of all batches, and yields the states whenever a block of them is full. */
async function* blocksIn({ kernel }: SeriesGroups, open: OpenPartitions, context: RunContext) {
  const ordinals = new ScanOrdinals();
  const rowFilters = [{ kind: 'time', range: kernel.time } as const, ...kernel.rowFilters];
  const filters = new RowFilters({ time: {}, rowFilters }, ordinals);
  let run = new VectorRun(kernel, ordinals);
  let pausedAt = 0;
  for (const batch of batchesOf(open, context)) {
    for (const rows of batch.vectors()) {
      if (filters.test(rows)) run.add(rows);
      // Some aggregates, such as the first value, refer to rows of the batch. Their block must end
      // with the batch, whose memory is then reused.
      const isLast = rows.slice + rows.endRow === batch.rows;
      if (!(isLast ? run.isComplete : run.isFull)) continue;
      yield run.partial();
      run = new VectorRun(kernel, ordinals);
    }
    if (open.rowsRead - pausedAt < KERNEL_CELLS_PER_TURN) continue;
    pausedAt = open.rowsRead;
    await context.turn();
  }
  yield run.partial();
}
