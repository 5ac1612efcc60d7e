/**
 * Aggregates the tiles and objects of a fragment into blocks of partial groups.
 *
 * An object can always be read without SQL:
 *
 *     its summary suffices ─────────────────► the summary's cells
 *     it does not, or rows are requested ─┬─► the cached rows, if they are in memory
 *                                         └─► its cached columns, or its file
 */

import {
  EXTRACTED_SERIES_MAX,
  KERNEL_CELLS_PER_TURN,
  SUMMARY_CELLS_PER_TURN,
} from '../../base/limits/query.ts';
import { nodeDisk } from '../../host/node-disk.ts';
import { SummaryCache } from '../../magnetic/api.ts';
import type { PartialGroups } from '../kernel/groups/partial-groups.ts';
import { detailOf, requestedSeriesFilters, summedGroups } from '../kernel/groups/summed-groups.ts';
import { KernelRun } from '../kernel/kernel-run.ts';
import type { OpenTile } from '../kernel/rows/open-tile.ts';
import type { ScanKernel } from '../kernel/scan-kernel.ts';
import type { OrdinalCache } from '../kernel/texts/ordinal-cache.ts';
import { readsBySeries } from '../kernel/vector-run.ts';
import { isInMemory } from '../kernel-extents.ts';
import { objectGroups } from '../read/object-groups.ts';
import { RunFailure } from '../run-failure.ts';
import type { GroupsFragment, ObjectSource, OverlapSource } from './fragment.ts';
import { objectTiles } from './object-tiles.ts';
import type { ReadContext, ReadingThread } from './open-tiles.ts';

/** A fragment and the tiles among its sources, as opened by openRows(). */
export interface OpenFragment {
  readonly fragment: GroupsFragment;
  readonly tiles: readonly OpenTile[];
}

/**
 * Yields the groups of the fragment's sources in blocks. A block is valid until the next one is
 * requested.
 */
export async function* groupBlocks(
  { fragment, tiles }: OpenFragment,
  thread: ReadingThread,
  reading: ReadContext,
): AsyncGenerator<PartialGroups, void> {
  const { kernel, sources } = fragment;
  yield* kernelBlocks(kernel, tiles, reading, thread.ordinals);
  const objects = new ObjectReader(fragment, thread, reading);
  let cells = 0;
  for (const source of sources) {
    if (source.kind !== 'object' && source.kind !== 'contest') continue;
    if (isInMemory(source)) continue;
    const blocks = source.kind === 'object' ? objects.groups(source) : objects.bySeries(source);
    for await (const block of blocks) {
      yield block;
      cells += block.groups;
      if (cells < SUMMARY_CELLS_PER_TURN) continue;
      cells = 0;
      await reading.turn();
    }
  }
  if (objects.scanned.length > 0) yield* objectGroups(kernel, objects.scanned, thread, reading);
}

class ObjectReader {
  /** The objects that groups() has left, to be scanned together. */
  readonly scanned: ObjectSource[] = [];
  readonly #kernel: ScanKernel;
  /** Only a fragment that may give up gets objects with any number of series to extract. */
  readonly #seriesMax: number | undefined;
  readonly #thread: ReadingThread;
  readonly #reading: ReadContext;
  readonly #summaries: SummaryCache;

  constructor(
    { kernel, blockBytesMax }: GroupsFragment,
    thread: ReadingThread,
    reading: ReadContext,
  ) {
    this.#kernel = kernel;
    this.#seriesMax = blockBytesMax === undefined ? undefined : EXTRACTED_SERIES_MAX;
    this.#thread = thread;
    this.#reading = reading;
    this.#summaries = thread.summaries ?? new SummaryCache(nodeDisk, 0);
  }

  async *groups(object: ObjectSource): AsyncGenerator<PartialGroups, void> {
    const summed = object.isWhole ? await this.#summed(object) : undefined;
    if (summed !== undefined) {
      yield summed;
      return;
    }
    this.#requireWorker();
    if (object.tile === undefined && !readsBySeries(this.#kernel)) {
      this.scanned.push(object);
      return;
    }
    yield* this.bySeries(object);
  }

  async *bySeries(source: ObjectSource | OverlapSource): AsyncGenerator<PartialGroups, void> {
    this.#requireWorker();
    const [kernel, reading] = [this.#kernel, this.#reading];
    const { seriesFilters } = kernel;
    const options = { thread: this.#thread, reading, seriesFilters, seriesMax: this.#seriesMax };
    for await (const { tiles, drop } of objectTiles(source, options)) {
      try {
        yield* kernelBlocks(kernel, tiles, reading);
      } finally {
        drop?.();
      }
    }
  }

  #requireWorker(): void {
    if (this.#thread.engine === undefined)
      throw new RunFailure('for-worker', 'only query workers read the rows of objects');
  }

  #summed({ resident, place, rows }: ObjectSource): Promise<PartialGroups | undefined> {
    const columns = resident.columns.map(({ id }) => id);
    const seriesFilters = [...this.#kernel.seriesFilters, ...requestedSeriesFilters(rows)];
    const kernel = { ...this.#kernel, seriesFilters };
    const detail = detailOf(kernel);
    return this.#summaries.read(resident.path, { columns, detail }, (summary) => {
      return summary && summedGroups(kernel, { summary, columns, place });
    });
  }
}

/**
 * Yields the groups of the tiles in blocks, each valid until the next one is requested. The kernel
 * runs in short time slices, so that the thread can handle messages in between.
 */
async function* kernelBlocks(
  kernel: ScanKernel,
  tiles: readonly OpenTile[],
  reading: Pick<ReadContext, 'turn'>,
  ordinals?: OrdinalCache,
): AsyncGenerator<PartialGroups, void> {
  const run = new KernelRun(kernel, tiles, ordinals);
  for (;;) {
    while (!run.advance(KERNEL_CELLS_PER_TURN)) await reading.turn();
    yield run.partial();
    if (run.isOver) return;
    run.next();
  }
}
