/**
 * Aggregates the tiles and objects of a fragment into blocks of partial groups.
 *
 * An object can always be read without SQL:
 *
 *     its summary suffices ─────────────────► the summary's cells
 *     it does not, or rows are requested ─┬─► the cached rows, if they are in memory
 *                                         └─► its cached columns, or its file
 *
 * Where hot tiles overlap an object, only the rows present in both are compared. Their number is
 * bounded by the late rows, however large the object is:
 *
 *     object  ├─ rows only in the object ──────────────────────┤ ──► groups, immediately
 *             └ rows also in a tile ───────► copied ─┐
 *     tiles                                          ┴─ newest versions ──► groups, at the end
 */

import {
  EXTRACTED_SERIES_MAX,
  KERNEL_CELLS_PER_TURN,
  SUMMARY_CELLS_PER_TURN,
} from '../../base/limits/query.ts';
import { nodeDisk } from '../../host/node-disk.ts';
import { SummaryCache } from '../../magnetic/api.ts';
import { copiedTile, rowsApart } from '../../memory/api.ts';
import { extractRows } from '../decode-object.ts';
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
import { newestOf, openTile, type ReadContext, type ReadingThread } from './open-tiles.ts';
import { TileDictionaries } from './tile-dictionaries.ts';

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
    const blocks = source.kind === 'object' ? objects.groups(source) : objects.overlap(source);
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
    const { tile, drop } = await this.#open(object, false);
    try {
      yield* kernelBlocks(this.#kernel, [tile], this.#reading);
    } finally {
      drop();
    }
  }

  async *overlap({ objects, tiles }: OverlapSource): AsyncGenerator<PartialGroups, void> {
    this.#requireWorker();
    const hot = tiles.map((tile) => openTile(this.#thread, tile));
    const shared: OpenTile[] = [];
    for (const object of objects) {
      const { tile, drop } = await this.#open(object, true);
      try {
        const apart = rowsApart(
          tile.reader,
          hot.map(({ reader }) => reader),
        );
        yield* kernelBlocks(this.#kernel, [{ ...tile, reader: apart.own }], this.#reading);
        if (apart.shared !== undefined) {
          const reader = await copiedTile(apart.shared);
          shared.push({ ...tile, reader, dictionary: reader.dictionary, ranges: undefined });
        }
      } finally {
        drop();
      }
    }
    // Rows of objects are older than all others.
    const newest = newestOf([...shared, ...hot]);
    await this.#reading.turn();
    yield* kernelBlocks(this.#kernel, newest, this.#reading);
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

  async #open(
    object: ObjectSource,
    hasVersions: boolean,
  ): Promise<{ readonly tile: OpenTile; readonly drop: () => void }> {
    const { tile, place } = object;
    if (tile !== undefined)
      return { tile: openTile(this.#thread, { tile, place }), drop: () => {} };
    const { signal } = this.#reading;
    const release = await this.#reading.fetch?.(object.file.key);
    const { slabs, drop, ...own } = await extractRows(this.#thread, object, {
      hasVersions,
      seriesFilters: this.#kernel.seriesFilters,
      seriesMax: this.#seriesMax,
      signal,
    }).finally(release);
    const extracted = openTile({ slabs, dictionaries: new TileDictionaries() }, { ...own, place });
    // Thread-local tiles have separate ids, so they must not use the range cache, which is keyed by
    // id.
    return { tile: { ...extracted, ranges: undefined }, drop };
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
