/**
 * Runs ordered operators, and returns their rows or the groups of these. Its functions resolve with
 * undefined if it gives up.
 */
import { assert } from '../../../base/assert.ts';
import { KERNEL_CELLS_PER_TURN } from '../../../base/limits/query.ts';
import { type BySeries, blocksOf, type SeriesGroups } from '../../../operators/api.ts';
import { decodeGroups, encodeGroups } from '../../kernel/groups/encoded-groups.ts';
import { MergedGroups } from '../../kernel/groups/merged-groups.ts';
import { mergedBytes, type PartialGroups } from '../../kernel/groups/partial-groups.ts';
import { RowFilters } from '../../kernel/rows/row-selection.ts';
import { ScanOrdinals } from '../../kernel/texts/text-ordinals.ts';
import { VectorRun } from '../../kernel/vector-run.ts';
import type { ReadingThread } from '../../read/read-context.ts';
import { GroupsSource } from '../aggregate/groups-source.ts';
import { type RunContext, readingOf } from '../meters.ts';
import { batchesOf } from './batches.ts';
import { type OpenPartitions, openPartitions } from './open-partitions.ts';
import { RowsSource } from './rows-source.ts';

export async function openBySeries(
  operator: BySeries,
  thread: ReadingThread,
  context: RunContext,
): Promise<RowsSource | GroupsSource | undefined> {
  const { output, gathered } = operator;
  if (output.kind === 'rows') {
    const open = await openPartitions(operator, thread, context);
    return open && new RowsSource(output, open, context);
  }
  const merged = new MergedGroups(output.kernel);
  for (const bytes of blocksOf(operator)) {
    merged.add(decodeGroups(bytes));
    await context.turn();
  }
  if (!gathered && !(await readGroups(operator, thread, context, (block) => merged.add(block))))
    return undefined;
  return new GroupsSource({ ...output.kernel, names: output.names }, 0, merged);
}

/** Resolves with encoded blocks of states, for the operator above an exchange. */
export async function statesBySeries(
  operator: BySeries,
  thread: ReadingThread,
  context: RunContext,
): Promise<readonly Uint8Array[] | undefined> {
  const encoded: Uint8Array[] = [];
  const meter = readingOf(operator, context);
  const isComplete = await readGroups(operator, thread, context, (block) => {
    encoded.push(encodeGroups(block));
    if (meter === undefined) return;
    meter.rows += block.groups;
    meter.bytes += encoded.at(-1)!.length;
  });
  return isComplete ? encoded : undefined;
}

async function readGroups(
  operator: BySeries,
  thread: ReadingThread,
  context: RunContext,
  use: (block: PartialGroups) => void,
): Promise<boolean> {
  const { output } = operator;
  assert(output.kind === 'groups', 'the operator aggregates');
  const open = await openPartitions(operator, thread, context);
  if (open === undefined) return false;
  try {
    let bytes = 0;
    for await (const block of blocksIn(output, open, context)) {
      bytes += mergedBytes(block);
      if (bytes > output.blockBytesMax) return false;
      use(block);
    }
    return true;
  } finally {
    open.drop();
  }
}

async function* blocksIn({ kernel }: SeriesGroups, open: OpenPartitions, context: RunContext) {
  const ordinals = new ScanOrdinals();
  const rowFilters = [{ kind: 'time', range: kernel.time } as const, ...kernel.rowFilters];
  const filters = new RowFilters({ time: {}, rowFilters }, ordinals);
  let run = new VectorRun(kernel, ordinals);
  let pausedAt = 0;
  for (const batch of batchesOf(open, context)) {
    for (const rows of batch.vectors()) {
      if (filters.test(rows)) run.add(rows);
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
