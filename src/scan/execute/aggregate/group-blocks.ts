/**
 * Reads the tiles and objects of an aggregate (its *splits*), and produces *blocks* of partial
 * groups, which aggregate.ts merges or sends to another thread. A block has the keys of some groups
 * and their *states*: unfinished aggregates, such as the sum and the count behind an average.
 * Several blocks may have the same group. The *kernel* describes the filters, keys and aggregate
 * functions.
 *
 * Each split is read in the cheapest way that gives the same result:
 *
 *     rows in memory                          series by series (KernelRun)
 *     an object whose summary suffices        from its stored aggregates, without reading a row
 *     an object with rows in several          decoded into a tile and deduplicated, and then like
 *       versions, or for a time series        rows in memory
 *     any other object                        row group by row group, from its cached columns or
 *                                             from its file (VectorRun)
 */

import {
  EXTRACTED_SERIES_MAX,
  KERNEL_CELLS_PER_TURN,
  SUMMARY_CELLS_PER_TURN,
} from '../../../base/limits/query.ts';
import {
  type Aggregate,
  isInMemory,
  kernelOf,
  type ObjectSplit,
  type OverlapSplit,
  readsBySeries,
  requestedSeriesFilters,
  rowsOf,
  type ScanKernel,
} from '../../../operators/api.ts';
import type { PartialGroups } from '../../kernel/groups/partial-groups.ts';
import { detailOf, summedGroups } from '../../kernel/groups/summed-groups.ts';
import { KernelRun } from '../../kernel/kernel-run.ts';
import type { OpenTile } from '../../kernel/rows/open-tile.ts';
import { SharedDerivedTexts } from '../../kernel/rows/text-functions.ts';
import type { OrdinalCache } from '../../kernel/texts/ordinal-cache.ts';
import { VectorRun } from '../../kernel/vector-run.ts';
import { scanObject } from '../../read/object-scan.ts';
import type { ReadContext, ReadingThread } from '../../read/read-context.ts';
import { filesOf } from '../../read/read-context.ts';
import { ordinalsFor } from '../../read/scan-ordinals.ts';
import { contextOf, type RunContext, timed } from '../meters.ts';
import { readObjectTiles } from '../object-tiles.ts';
import { openRows } from '../open-tiles.ts';

/** An aggregate whose splits in memory have been opened. */
export interface OpenAggregate {
  readonly aggregate: Aggregate;
  readonly kernel: ScanKernel;
  readonly tiles: readonly OpenTile[];
  /** The number of rows in these tiles. */
  readonly tileRows: number;
  readonly thread: ReadingThread;
  readonly reading: ReadContext;
}

export async function openAggregate(
  aggregate: Aggregate,
  thread: ReadingThread,
  context: RunContext,
): Promise<OpenAggregate> {
  const reading = contextOf(aggregate.input, context);
  const tiles = await openRows(aggregate.input.splits, thread, reading);
  const tileRows = rowsOf(tiles.map(({ reader }) => reader.descriptor.statistics));
  return { aggregate, kernel: kernelOf(aggregate), tiles, tileRows, thread, reading };
}

/** Receives each block, which is valid only during the call. Returning false stops the reading. */
export type BlockUser = (block: PartialGroups) => boolean;

/**
 * Passes on the groups of the splits in blocks. Resolves with false if `use` has stopped it, if an
 * object has too many series, or if a thread other than a query worker would have to read a file.
 */
export async function readGroupBlocks(open: OpenAggregate, use: BlockUser): Promise<boolean> {
  const { aggregate, kernel, thread, reading } = open;
  if (!(await tileBlocks(open, use, thread.ordinals))) return false;
  const scanned: ObjectSplit[] = [];
  let cells = 0;
  for (const split of aggregate.input.splits) {
    if ((split.kind !== 'object' && split.kind !== 'overlap') || isInMemory(split)) continue;
    const summed = split.kind === 'object' && split.usesSummary && (await summedBlock(split, open));
    if (summed) {
      if (!use(summed)) return false;
      cells += summed.groups;
    } else if (thread.engine === undefined) return false;
    else if (split.kind === 'object' && split.tile === undefined && !readsBySeries(kernel)) {
      scanned.push(split);
    } else if (!(await seriesBlocks(split, open, use))) return false;
    if (cells < SUMMARY_CELLS_PER_TURN) continue;
    cells = 0;
    await reading.turn();
  }
  return scanned.length === 0 || (await vectorBlocks(scanned, open, use));
}

/**
 * Computes the groups of an object from its summary. Resolves with undefined if the object has no
 * summary, or one that lacks a needed statistic.
 */
function summedBlock(
  { resident, place, rows }: ObjectSplit,
  { kernel: whole, thread, reading }: OpenAggregate,
): Promise<PartialGroups | undefined> {
  const { meter } = reading;
  const { summaries, fetch } = filesOf(thread, reading);
  const columns = resident.columns.map(({ id }) => id);
  const seriesFilters = [...whole.seriesFilters, ...requestedSeriesFilters(rows)];
  const kernel = { ...whole, seriesFilters };
  return timed(meter, () =>
    summaries.read(resident, { columns, fetch, detail: detailOf(kernel) }, (summary) => {
      const block = summary && summedGroups(kernel, { summary, columns, place });
      if (meter && block) meter.rows += block.groups;
      return block;
    }),
  );
}

/** Decodes an object, or the sources of an overlap, into tiles, and aggregates those. */
function seriesBlocks(
  split: ObjectSplit | OverlapSplit,
  open: OpenAggregate,
  use: BlockUser,
): Promise<boolean> {
  const { aggregate, kernel, thread, reading } = open;
  // The planner has not limited the number of series for an aggregate that may give up, so it is
  // limited here.
  const mayGiveUp =
    aggregate.mode.kind === 'partial' && aggregate.mode.statesBytesMax !== undefined;
  const seriesMax = mayGiveUp ? EXTRACTED_SERIES_MAX : undefined;
  const options = { thread, reading, seriesFilters: kernel.seriesFilters, seriesMax };
  return readObjectTiles(split, options, ({ tiles, drop }) =>
    tileBlocks({ ...open, tiles }, use).finally(drop),
  );
}

/** Aggregates tiles. It yields regularly, so that the thread can handle messages in between. */
async function tileBlocks(
  { kernel, tiles, reading }: OpenAggregate,
  use: BlockUser,
  ordinals?: OrdinalCache,
): Promise<boolean> {
  const run = new KernelRun(kernel, tiles, ordinals);
  run.meter = reading.meter;
  for (;;) {
    while (!run.advance(KERNEL_CELLS_PER_TURN)) await reading.turn();
    if (!use(run.partial())) return false;
    if (run.isOver) return true;
    run.next();
  }
}

/** Aggregates objects row group by row group. A new block begins whenever one is full. */
async function vectorBlocks(
  objects: readonly ObjectSplit[],
  { kernel, thread, reading }: OpenAggregate,
  use: BlockUser,
): Promise<boolean> {
  const derived = new SharedDerivedTexts();
  const newRun = (): VectorRun => {
    const run = new VectorRun(kernel, ordinalsFor(objects, thread, derived));
    run.meter = reading.meter;
    return run;
  };
  let run: VectorRun | undefined;
  for (const object of objects) {
    run ??= newRun();
    const { ordinals } = run;
    for await (const group of scanObject({ read: kernel }, object, { thread, reading, ordinals })) {
      run ??= newRun();
      group.feed(run);
      if (!run.isComplete) continue;
      if (!use(run.partial())) return false;
      run = undefined;
    }
  }
  return run === undefined || use(run.partial());
}
