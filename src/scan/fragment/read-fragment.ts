/**
 * Reads fragments in the calling thread. Their sources are in local memory or on local disk.
 *
 *   readFragment()  for another thread or process, which merges the result with its own
 *   readGroups()    for this thread: the fragment's groups, merged with its partial groups
 *   openRows()      for this thread: the fragment's tiles, deduplicated
 *
 * An object can always be read without SQL:
 *
 *     its summary suffices ─────────────────► the summary's cells
 *     it does not, or rows are requested ─┬─► the cached rows, if they are in memory
 *                                         └─► the requested rows, decoded for this fragment only
 *
 * Where hot tiles overlap an object, only the rows present in both are compared. Their number is
 * bounded by the late rows, however large the object is:
 *
 *     object  ├─ rows only in the object ──────────────────────┤ ──► groups, immediately
 *             └ rows also in a tile ───────► copied ─┐
 *     tiles                                          ┴─ newest versions ──► groups, at the end
 */
import { LRUCache } from 'lru-cache';
import { assertDefined } from '../../base/assert.ts';
import {
  KERNEL_CELLS_PER_TURN,
  SEARCHED_ROWS_MAX,
  SUMMARY_CELLS_PER_TURN,
} from '../../base/limits/query.ts';
import type {
  Engine,
  ScanColumn,
  ScanCursor,
  ScanDictionary,
  ScanSource,
} from '../../engine/api.ts';
import { nodeDisk } from '../../host/node-disk.ts';
import { SummaryCache } from '../../magnetic/api.ts';
import {
  copiedTile,
  type DictionaryReader,
  imageOf,
  newestVersions,
  rowsApart,
  type Slabs,
  TileReader,
  trimmedSnapshot,
} from '../../memory/api.ts';
import { decodeObject, extractRows } from '../decode-object.ts';
import { MergedGroups } from '../kernel/groups/merged-groups.ts';
import type { GroupBlocks, PartialGroups } from '../kernel/groups/partial-groups.ts';
import { detailOf, requestedSeriesFilters, summedGroups } from '../kernel/groups/summed-groups.ts';
import { KernelRun } from '../kernel/kernel-run.ts';
import { rangesOf } from '../kernel/rows/chunk-ranges.ts';
import type { OpenTile } from '../kernel/rows/open-tile.ts';
import { RowSelection } from '../kernel/rows/row-selection.ts';
import type { ScanKernel } from '../kernel/scan-kernel.ts';
import { resultColumns } from '../kernel/states/aggregate-states.ts';
import { isBySeriesAndTime, isInMemory, rowsOf } from '../kernel-extents.ts';
import type { DecodeRequest } from '../object-cache/cached-object.ts';
import { RunFailure } from '../run-failure.ts';
import {
  decodeGroups,
  encodeGroups,
  type Fragment,
  type FragmentResult,
  type FragmentSource,
  type FragmentTile,
  type GroupsFragment,
  type ObjectSource,
  type OverlapSource,
  type RowsFragment,
  type TileSource,
} from './fragment.ts';

/**
 * Resolves with undefined if the groups exceed the size limit. Throws RunFailure and EngineError.
 */
export async function readFragment(
  part: Fragment | DecodeRequest,
  thread: ReadingThread,
  reading: ReadContext,
): Promise<FragmentResult | undefined> {
  if (part.kind === 'decode') {
    const memory = { slabs: thread.slabs, lent: part.lent };
    const options = { memory, signal: reading.signal };
    const image = await decodeObject(
      assertDefined(thread.engine, 'an engine'),
      part.object,
      options,
    );
    return { groups: [], tiles: [{ ...tileOf(image), image }] };
  }
  const tiles = part.sources.flatMap((source) => (source.kind === 'tile' ? source : []));
  if (tiles.some(({ sent }) => sent !== undefined)) {
    const images = tiles.map(({ tile, sent }) => {
      const image = imageOf(new TileReader(thread.slabs, tile), new Set(sent));
      return { ...tileOf(tile), image };
    });
    return { groups: [], tiles: images };
  }
  if (!('kernel' in part)) return { groups: [], tiles: await search(part, thread, reading) };
  const groups = await groupsOf(part, thread, reading);
  return groups && { groups, tiles: tiles.map(({ tile }) => tileOf(tile)) };
}

function tileOf({ generation, statistics }: Omit<FragmentTile, 'image'>): FragmentTile {
  return { generation, statistics };
}

/**
 * Prunes the chunks in which no row passes the filters. This lets several threads search for a few
 * rows and one thread return them, without any copying.
 */
async function search(
  { sources, filters }: RowsFragment,
  thread: ReadingThread,
  reading: ReadContext,
): Promise<readonly FragmentTile[]> {
  const found: FragmentTile[] = [];
  let rows = 0;
  for (const tile of await openRows(sources, thread, reading)) {
    const { descriptor } = tile.reader;
    const isEnough = filters === undefined || rows >= SEARCHED_ROWS_MAX;
    const left = isEnough
      ? descriptor
      : trimmedSnapshot(descriptor, new RowSelection(tile, filters));
    rows += left.statistics.rows;
    if (left.statistics.rows > 0) found.push({ ...tileOf(left), found: left });
    if (!isEnough) await reading.turn();
  }
  return found;
}

async function groupsOf(
  part: GroupsFragment,
  thread: ReadingThread,
  reading: ReadContext,
): Promise<readonly Uint8Array[] | undefined> {
  const { kernel, sources, groupsBytesMax = Number.POSITIVE_INFINITY } = part;
  const tiles = await openRows(sources, thread, reading);
  const blocks = groupBlocks({ part, tiles }, thread, reading);
  const isMerged = !sources.every(isInMemory) && sources.length > 1 && !isBySeriesAndTime(kernel);
  const encoded: Uint8Array[] = [];
  let bytes = 0;
  for await (const block of isMerged ? mergedBlock(kernel, blocks) : blocks) {
    const own = encodeGroups(block);
    encoded.push(own);
    bytes += own.length;
    if (bytes > groupsBytesMax) return undefined;
  }
  return encoded;
}

/** Merges all blocks into one. Used when they have many groups in common. */
async function* mergedBlock(
  kernel: ScanKernel,
  blocks: AsyncIterable<PartialGroups>,
): AsyncGenerator<PartialGroups, void> {
  const merged = new MergedGroups(kernel);
  for await (const block of blocks) merged.add(block);
  yield merged.partial();
}

/** A fragment and the tiles among its sources, as opened by openRows(). */
interface OpenFragment {
  readonly part: GroupsFragment;
  readonly tiles: readonly OpenTile[];
}

/** Returns the groups of a fragment's sources, merged with the partial groups it carries. */
export async function readGroups(
  { part, tiles }: OpenFragment,
  thread: ReadingThread,
  reading: ReadContext,
): Promise<GroupsSource> {
  const { kernel, groups } = part;
  if (groups === undefined && part.sources.every(isInMemory)) {
    const run = new KernelRun(kernel, tiles);
    while (!run.advance(KERNEL_CELLS_PER_TURN)) await reading.turn();
    return new GroupsSource(part, run, () => new KernelRun(kernel, tiles));
  }
  const merged = new MergedGroups(kernel);
  merged.rowsRead = rowsOf(tiles.map(({ reader }) => reader.descriptor.statistics));
  for await (const block of groupBlocks({ part, tiles }, thread, reading)) merged.add(block);
  for (const bytes of groups ?? []) {
    merged.add(decodeGroups(bytes));
    await reading.turn();
  }
  return new GroupsSource(part, merged);
}

/**
 * Yields the groups of the fragment's sources in blocks. A block is valid until the next one is
 * requested.
 */
export async function* groupBlocks(
  { part, tiles }: OpenFragment,
  thread: ReadingThread,
  reading: ReadContext,
): AsyncGenerator<PartialGroups, void> {
  const { kernel, sources } = part;
  yield* kernelBlocks(kernel, tiles, reading);
  const objects = new ObjectReader(kernel, thread, reading);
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
}

class ObjectReader {
  readonly #kernel: ScanKernel;
  readonly #thread: ReadingThread;
  readonly #reading: ReadContext;
  readonly #summaries: SummaryCache;

  constructor(kernel: ScanKernel, thread: ReadingThread, reading: ReadContext) {
    this.#kernel = kernel;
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
    const { tile, drop } = await this.#open(object, false);
    try {
      yield* kernelBlocks(this.#kernel, [tile], this.#reading);
    } finally {
      drop();
    }
  }

  async *overlap({ objects, tiles }: OverlapSource): AsyncGenerator<PartialGroups, void> {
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
    if (this.#thread.engine === undefined) {
      throw new RunFailure('for-worker', 'only query workers read the rows of objects');
    }
    if (tile !== undefined)
      return { tile: openTile(this.#thread, { tile, place }), drop: () => {} };
    const { signal } = this.#reading;
    const { slabs, drop, ...own } = await extractRows(this.#thread, object, {
      hasVersions,
      signal,
    });
    const extracted = openTile({ slabs, dictionaries: new TileDictionaries() }, { ...own, place });
    // Thread-local tiles have separate ids, so they must not use the range cache, which is keyed by
    // id.
    return { tile: { ...extracted, ranges: undefined }, drop };
  }
}

/** State shared by all reads in one thread. */
export interface ReadingThread {
  /** Undefined if the thread runs no SQL. */
  readonly engine: Engine | undefined;
  readonly slabs: Slabs;
  readonly dictionaries: TileDictionaries;
  /** Caches summaries across statements. Without it, each summary is read every time. */
  readonly summaries?: SummaryCache;
}

/** Scheduling and cancellation for the reads of one statement or fragment. */
export interface ReadContext {
  /** Yields to other work in the thread. Throws RunFailure once the read is cancelled. */
  turn(): Promise<void>;
  /** Interrupts the engine, and the decoding of objects. */
  readonly signal: AbortSignal;
}

/**
 * Opens the tiles among the sources. Overlapping tiles are deduplicated, so that only the newest
 * version of each row remains.
 */
export async function openRows(
  sources: readonly FragmentSource[],
  thread: Pick<ReadingThread, 'slabs' | 'dictionaries'>,
  reading: Pick<ReadContext, 'turn'>,
): Promise<readonly OpenTile[]> {
  const open: OpenTile[] = [];
  let rows = 0;
  for (const source of sources) {
    if (source.kind === 'object' && !source.isWhole && source.tile !== undefined) {
      open.push(openTile(thread, { tile: source.tile, place: source.place }, open.length));
    } else if (source.kind === 'tile') open.push(openTile(thread, source, open.length));
    else if (source.kind === 'contest' && source.objects.length === 0) {
      const tiles = source.tiles.map((tile, at) => openTile(thread, tile, at));
      for (const tile of newestOf(tiles)) open.push({ ...tile, index: open.length });
      rows += rowsOf(source.tiles.map(({ tile }) => tile.statistics));
      if (rows < KERNEL_CELLS_PER_TURN) continue;
      rows = 0;
      await reading.turn();
    }
  }
  return open;
}

export function openTile(
  { slabs, dictionaries }: Pick<ReadingThread, 'slabs' | 'dictionaries'>,
  { tile, place }: Pick<TileSource, 'tile' | 'place'>,
  index = 0,
): OpenTile {
  const reader = new TileReader(slabs, tile);
  const dictionary = dictionaries.of(tile.tile, reader.dictionary);
  // Cached objects belong to no generation, and their rows never change.
  const ranges = tile.generation === 0 ? rangesOf(tile.tile) : undefined;
  return { index, place, reader, dictionary, ranges };
}

/**
 * Keeps only the newest version of each row. Rows that are combined from several tiles go into an
 * extra tile at the end.
 */
export function newestOf(tiles: readonly OpenTile[]): readonly OpenTile[] {
  return newestVersions(tiles.map(({ reader }) => reader)).map((reader, index) => {
    const combined = { ...tiles[0]!, dictionary: reader.dictionary, ranges: undefined };
    return { ...(tiles[index] ?? combined), index, reader };
  });
}

/**
 * Yields the groups of the tiles in blocks, each valid until the next one is requested. The kernel
 * runs in short time slices, so that the thread can handle messages in between.
 */
export async function* kernelBlocks(
  kernel: ScanKernel,
  tiles: readonly OpenTile[],
  reading: Pick<ReadContext, 'turn'>,
): AsyncGenerator<PartialGroups, void> {
  const run = new KernelRun(kernel, tiles);
  for (;;) {
    while (!run.advance(KERNEL_CELLS_PER_TURN)) await reading.turn();
    yield run.partial();
    if (run.isOver) return;
    run.next();
  }
}

/**
 * Maximum number of tiles with a cached dictionary. It covers the tables that dashboards query
 * repeatedly; more would only use memory.
 */
const TILES_MAX = 256;

/**
 * Maximum number of characters cached per tile. It covers the strings of thousands of series, and
 * takes a few MB over all tiles.
 */
const CHARS_KEPT_MAX = 65_536;

class GrowingDictionary implements ScanDictionary {
  reader: DictionaryReader;
  readonly #texts = new Map<number, string>();
  #charsKept = 0;

  constructor(reader: DictionaryReader) {
    this.reader = reader;
  }

  text(code: number): string {
    const kept = this.#texts.get(code);
    if (kept !== undefined) return kept;
    const text = this.reader.text(code);
    if (this.#charsKept + text.length <= CHARS_KEPT_MAX) {
      this.#charsKept += text.length;
      this.#texts.set(code, text);
    }
    return text;
  }
}

/**
 * Caches the strings of tiles across queries. Each tile has one dictionary, which reads the newest
 * snapshot. Tile ids are never reused.
 */
export class TileDictionaries {
  readonly #byTile = new LRUCache<number, GrowingDictionary>({ max: TILES_MAX });

  /**
   * Returns the dictionary of a tile. Codes are append-only and never change, so the reader with
   * the most strings also serves older snapshots.
   */
  of(tile: number, reader: DictionaryReader): ScanDictionary {
    const cached = this.#byTile.get(tile);
    if (cached) {
      if (reader.size > cached.reader.size) cached.reader = reader;
      return cached;
    }
    const dictionary = new GrowingDictionary(reader);
    this.#byTile.set(tile, dictionary);
    return dictionary;
  }
}

/**
 * Exposes groups as a table, with or without SQL. Its rows are the groups, and its columns are the
 * keys and aggregates.
 *
 * There is usually one block of groups. If there are more, the first is ready and the others are
 * computed on demand.
 */
export class GroupsSource implements ScanSource {
  readonly columns: ScanSource['columns'];
  readonly #first: GroupBlocks;
  readonly #again: () => GroupBlocks;
  #isFirstTaken = false;

  /**
   * `first` has its first block ready. If there are more blocks, `again` restarts the kernel for
   * each further cursor.
   */
  constructor(
    { kernel, names }: { readonly kernel: ScanKernel; readonly names: readonly string[] },
    first: GroupBlocks,
    again: () => GroupBlocks = () => first,
  ) {
    this.columns = resultColumns(kernel, names);
    this.#first = first;
    this.#again = again;
  }

  get rowsEstimated(): number {
    return this.#first.groupsExpected;
  }

  /** The number of groups, or undefined if it is not known yet. */
  get rowsKnown(): number | undefined {
    return this.#first.isWhole ? this.#first.slots.count : undefined;
  }

  /** Rows of blocks after the first one are not counted, as they are read with the result. */
  get rowsRead(): number {
    return this.#first.rowsRead;
  }

  open(projected: readonly number[]): ScanCursor {
    // A result that is one block can be read by any number of cursors.
    const blocks = this.#first.isWhole || !this.#isFirstTaken ? this.#first : this.#again();
    this.#isFirstTaken = true;
    let slot = 0;
    return {
      next(out: readonly ScanColumn[], rowsMax: number): number {
        while (slot === blocks.slots.count) {
          if (blocks.nextBlock?.() !== true) return 0;
          slot = 0;
        }
        const from = slot;
        slot = Math.min(from + rowsMax, blocks.slots.count);
        for (const [at, ordinal] of projected.entries()) {
          const column = assertDefined(blocks.columns[ordinal], 'a column');
          column.write(assertDefined(out[at], 'a column to fill'), from, slot);
        }
        return slot - from;
      },
    };
  }
}
