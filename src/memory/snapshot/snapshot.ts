/**
 * Takes a snapshot for readers: the rows that match a request, and their current addresses.
 *
 *   request ──► series (inverted index) ──► chunks that overlap [from, until) ──► slices of rows
 *
 * The descriptor is plain data over ordinary buffers and can be posted to a worker that has the
 * slabs. Snapshots of a tile share their layouts and directories, which must not be changed. Slices
 * are ordered by series id, then by time. The memory they point to is neither changed nor reused
 * until `release()`.
 */

import type { Nanos } from '../../base/brand.ts';
import { LOAD_COLUMN_ID } from '../../base/rows/hidden-columns.ts';
import { ALL_TIMES, type RowBounds } from '../../base/types.ts';
import type { SharedArena } from '../chunks/arena.ts';
import {
  ADDRESS,
  CAPACITY,
  type Chunks,
  FIRST_HI,
  FIRST_LO,
  LAST_HI,
  LAST_LO,
  LAYOUT,
  NEXT,
  PREVIOUS,
  ROWS,
  STRIDE,
} from '../chunks/chunk.ts';
import { bigintOf, clampInt64, hiOf, isLess, loOf } from '../chunks/halves.ts';
import type { SnapshotDescriptor, SnapshotStatistics, TileSnapshot } from '../contract.ts';
import { loadCodeOf } from '../log/stored-value.ts';
import type { HotTile } from '../tile/hot-tile.ts';

/** Positions of the integers of one slice in `SnapshotDescriptor.slices`. */
export const SLICE = {
  series: 0,
  address: 1,
  capacity: 2,
  layout: 3,
  rowFrom: 4,
  rowUntil: 5,
} as const;
export const SLICE_INTS = 6;

interface Selection {
  /** By default, the requested ones. */
  readonly series?: ReturnType<HotTile['series']['select']>;
  /** The ids of loads whose rows are left out. */
  readonly hiddenLoads?: readonly string[] | undefined;
}

export function takeSnapshot(
  arena: SharedArena,
  tile: HotTile,
  request: RowBounds,
  { series = tile.series.select(request), hiddenLoads }: Selection = {},
): TileSnapshot {
  return pinned(arena, describe(tile, request, { series, hiddenLoads }));
}

/** Takes a snapshot of the last requested row of each series. Earlier chunks are not visited. */
export function takeLastRows(
  arena: SharedArena,
  tile: HotTile,
  request: RowBounds,
  { hiddenLoads }: Pick<Selection, 'hiddenLoads'> = {},
): TileSnapshot {
  const selected = tile.series.select(request);
  const count = selected?.length ?? tile.series.count;
  const collector = new SliceCollector(tile, request, count, hiddenLoads);
  for (let at = 0; at < count; at++) {
    const id = selected === undefined ? at : selected[at]!;
    collector.addLastRow(id, tile.series.lastChunk[id]!);
  }
  return pinned(arena, descriptionOf(tile, collector));
}

/** Takes snapshots of the rows that upserts have replaced, oldest first, each with unique keys. */
export function takeReplacedRows(arena: SharedArena, tile: HotTile): readonly TileSnapshot[] {
  const { replaced } = tile;
  return Array.from({ length: replaced.depth }, (_, at) => {
    const collector = new SliceCollector(tile, ALL_TIMES, 0, undefined);
    collector.addSingleRows(replaced.level(replaced.depth - at));
    return pinned(arena, descriptionOf(tile, collector));
  });
}

/** The data that all snapshots of the same rows share. */
type Description = Omit<TileSnapshot, 'release'>;

/**
 * Returns a function that takes snapshots of an immutable tile with `rows` rows. Snapshots of all
 * rows share one description, because collecting the slices of many series takes milliseconds for a
 * few dozen tiles.
 */
export function snapshotsOf(
  arena: SharedArena,
  tile: HotTile,
  rows: number,
): (request: RowBounds) => TileSnapshot {
  let whole: Description | undefined;
  return (request) => {
    const { fromTime, untilTime, dimensions, measureNames } = request;
    const { minTime, maxTime } = whole?.statistics ?? {};
    const isWhole =
      minTime !== undefined && maxTime !== undefined && fromTime <= minTime && maxTime < untilTime;
    const isFiltered = measureNames !== undefined || (dimensions?.size ?? 0) > 0;
    if (whole !== undefined && isWhole && !isFiltered) return pinned(arena, whole);
    const description = describe(tile, request);
    if (description.statistics.rows !== rows) return pinned(arena, description);
    whole ??= withSharedSlices(description);
    return pinned(arena, whole);
  };
}

/** Moves the slices to shared memory, so that posting them to another thread copies nothing. */
function withSharedSlices(description: Description): Description {
  const { descriptor } = description;
  const slices = new Int32Array(new SharedArrayBuffer(descriptor.slices.byteLength));
  slices.set(descriptor.slices);
  return { ...description, descriptor: { ...descriptor, slices } };
}

/** Keeps the rows readable until the snapshot is released. */
function pinned(arena: SharedArena, description: Description): TileSnapshot {
  const pin = arena.pin();
  let isReleased = false;
  return {
    ...description,
    release() {
      if (isReleased) return;
      isReleased = true;
      arena.unpin(pin);
    },
  };
}

function describe(
  tile: HotTile,
  request: RowBounds,
  { series: selected = tile.series.select(request), hiddenLoads }: Selection = {},
): Description {
  const seriesMax = selected?.length ?? tile.series.count;
  const collector = new SliceCollector(tile, request, seriesMax, hiddenLoads);
  if (selected === undefined) {
    for (let id = 0; id < tile.series.count; id++)
      collector.addSeries(id, tile.series.lastChunk[id]!);
  } else {
    for (const id of selected) collector.addSeries(id, tile.series.lastChunk[id]!);
  }
  return descriptionOf(tile, collector);
}

function descriptionOf(tile: HotTile, collector: SliceCollector): Description {
  const statistics = collector.statistics();
  const descriptor: SnapshotDescriptor = {
    tile: tile.number,
    generation: tile.id,
    table: tile.table,
    slices: collector.takeSlices(),
    layouts: tile.layouts.root(),
    directories: tile.series.directories(),
    dictionary: tile.dictionary.root(),
    statistics,
  };
  return {
    descriptor,
    statistics,
    columns: () => tile.layouts.columnIds(),
    codeOf: (text) => (tile.isDropped ? undefined : (tile.dictionary.codeOf(text) ?? -1)),
  };
}

/** Returns the test of a chunk's rows, or undefined if no load has stored any of them. */
type IsHidden = (chunk: number) => ((row: number) => boolean) | undefined;

function hiddenRowsOf(tile: HotTile, loads: readonly string[]): IsHidden | undefined {
  const { dictionary, chunks, layouts } = tile;
  const codes = new Set(loads.flatMap((load) => dictionary.codeOf(load) ?? []));
  if (codes.size === 0) return undefined;
  return (chunk) => {
    const layout = layouts.get(chunks.records[chunk * STRIDE + LAYOUT]!);
    if (layout.slotOf(LOAD_COLUMN_ID) < 0) return undefined;
    return (row) => codes.has(loadCodeOf({ chunk, row }, tile) ?? -1);
  };
}

/** Small snapshots are collected here and then copied, so that they allocate only once. */
const SCRATCH = new Int32Array(SLICE_INTS * 256);

/**
 * Collects the slices of series. It runs on the writer's thread for every series that a query may
 * see, so it has to take only some tens of nanoseconds per series: the usual case, one chunk that
 * is wholly inside the requested times, creates no object and reads no block.
 */
class SliceCollector {
  #slices: Int32Array;
  #count = 0;
  readonly #chunks: Chunks;
  readonly #replaced: HotTile['replaced'];
  /** Undefined unless the tile may have rows that are left out. */
  readonly #isHidden: IsHidden | undefined;
  readonly #fromLo: number;
  readonly #fromHi: number;
  readonly #untilLo: number;
  readonly #untilHi: number;
  #rows = 0;
  #bytes = 0;
  #series = 0;
  readonly #min = { lo: -1, hi: 0x7fffffff };
  readonly #max = { lo: 0, hi: -0x80000000 };

  constructor(
    tile: HotTile,
    request: RowBounds,
    slicesHint: number,
    hiddenLoads: Selection['hiddenLoads'],
  ) {
    this.#chunks = tile.chunks;
    this.#replaced = tile.replaced;
    this.#isHidden = hiddenLoads && hiddenRowsOf(tile, hiddenLoads);
    const ints = SLICE_INTS * slicesHint;
    this.#slices = ints < SCRATCH.length ? SCRATCH : new Int32Array(ints);
    const from = clampInt64(request.fromTime);
    const until = clampInt64(request.untilTime);
    this.#fromLo = loOf(from);
    this.#fromHi = hiOf(from);
    this.#untilLo = loOf(until);
    this.#untilHi = hiOf(until);
  }

  /** Walks from the series' last chunk back to the first that overlaps, then forward again. */
  addSeries(series: number, lastChunk: number): void {
    const { records } = this.#chunks;
    let chunk = lastChunk;
    while (chunk >= 0 && this.#startsAfter(chunk)) chunk = records[chunk * STRIDE + PREVIOUS]!;
    if (chunk < 0 || this.#endsBefore(chunk)) return;
    const end = records[chunk * STRIDE + NEXT]!;
    for (;;) {
      const previous = records[chunk * STRIDE + PREVIOUS]!;
      if (previous < 0 || this.#endsBefore(previous)) break;
      chunk = previous;
    }
    const rows = this.#rows;
    for (; chunk !== end; chunk = records[chunk * STRIDE + NEXT]!) this.#addChunk(series, chunk);
    if (this.#rows > rows) this.#series += 1;
  }

  addLastRow(series: number, lastChunk: number): void {
    const { records } = this.#chunks;
    let chunk = lastChunk;
    while (chunk >= 0 && this.#startsAfter(chunk)) chunk = records[chunk * STRIDE + PREVIOUS]!;
    const rows = this.#rows;
    for (; chunk >= 0 && !this.#endsBefore(chunk); chunk = records[chunk * STRIDE + PREVIOUS]!) {
      this.#addChunk(series, chunk, true);
      if (this.#rows > rows) break;
    }
    if (this.#rows > rows) this.#series += 1;
  }

  addSingleRows(rows: Iterable<{ readonly series: number; readonly chunk: number }>): void {
    let last = -1;
    for (const { series, chunk } of rows) {
      this.#push(series, chunk, 0, 1);
      if (series !== last) this.#series += 1;
      last = series;
    }
  }

  takeSlices(): Int32Array {
    const length = this.#count * SLICE_INTS;
    const isExact = length === this.#slices.length && this.#slices !== SCRATCH;
    return isExact ? this.#slices : this.#slices.slice(0, length);
  }

  statistics(): SnapshotStatistics {
    const isEmpty = this.#rows === 0;
    return {
      rows: this.#rows,
      bytes: this.#bytes,
      series: this.#series,
      slices: this.#count,
      minTime: isEmpty ? undefined : (bigintOf(this.#min.lo, this.#min.hi) as Nanos),
      maxTime: isEmpty ? undefined : (bigintOf(this.#max.lo, this.#max.hi) as Nanos),
    };
  }

  #startsAfter(chunk: number): boolean {
    const { records } = this.#chunks;
    const at = chunk * STRIDE;
    const lo = records[at + FIRST_LO]!;
    return !isLess(lo, records[at + FIRST_HI]!, this.#untilLo, this.#untilHi);
  }

  #endsBefore(chunk: number): boolean {
    const { records } = this.#chunks;
    const at = chunk * STRIDE;
    return isLess(records[at + LAST_LO]!, records[at + LAST_HI]!, this.#fromLo, this.#fromHi);
  }

  /** Adds the chunk's requested rows, or only the last of them. */
  #addChunk(series: number, chunk: number, isLastOnly = false): void {
    const { records } = this.#chunks;
    const at = chunk * STRIDE;
    const rows = records[at + ROWS]!;
    const startsInside = !isLess(
      records[at + FIRST_LO]!,
      records[at + FIRST_HI]!,
      this.#fromLo,
      this.#fromHi,
    );
    const endsInside = isLess(
      records[at + LAST_LO]!,
      records[at + LAST_HI]!,
      this.#untilLo,
      this.#untilHi,
    );
    const first = startsInside ? 0 : this.#chunks.lowerBound(chunk, this.#fromLo, this.#fromHi);
    const until = endsInside ? rows : this.#chunks.lowerBound(chunk, this.#untilLo, this.#untilHi);
    if (first >= until) return;
    const isHidden = this.#isHidden?.(chunk);
    if (isHidden === undefined) this.#push(series, chunk, isLastOnly ? until - 1 : first, until);
    else this.#addVisible({ series, chunk, first, until }, isHidden, isLastOnly);
  }

  /**
   * Adds a slice for each run of rows that are not hidden, and for each that they have replaced.
   */
  #addVisible(
    { series, chunk, first, until }: Record<'series' | 'chunk' | 'first' | 'until', number>,
    isHidden: (row: number) => boolean,
    isLastOnly: boolean,
  ): void {
    if (isLastOnly) {
      for (let last = until - 1; last >= first; last--) {
        const isVisible = !isHidden(last);
        if (isVisible) this.#push(series, chunk, last, last + 1);
        if (isVisible || this.#addReplaced(series, chunk, last)) return;
      }
      return;
    }
    for (let [from, row] = [first, first]; row <= until; row++) {
      if (row < until && !isHidden(row)) continue;
      if (from < row) this.#push(series, chunk, from, row);
      if (row < until) this.#addReplaced(series, chunk, row);
      from = row + 1;
    }
  }

  /** Adds the latest visible row in whose place a hidden one is. Returns false if there is none. */
  #addReplaced(series: number, chunk: number, row: number): boolean {
    if (this.#replaced.isEmpty) return false;
    for (const earlier of this.#replaced.before(series, { chunk, row })) {
      if (this.#isHidden?.(earlier)?.(0)) continue;
      this.#push(series, earlier, 0, 1);
      return true;
    }
    return false;
  }

  #push(series: number, chunk: number, from: number, until: number): void {
    const at = this.#count * SLICE_INTS;
    if (at === this.#slices.length) this.#grow();
    const slices = this.#slices;
    const { records } = this.#chunks;
    const record = chunk * STRIDE;
    slices[at + SLICE.series] = series;
    slices[at + SLICE.address] = records[record + ADDRESS]!;
    slices[at + SLICE.capacity] = records[record + CAPACITY]!;
    slices[at + SLICE.layout] = records[record + LAYOUT]!;
    slices[at + SLICE.rowFrom] = from;
    slices[at + SLICE.rowUntil] = until;
    this.#count += 1;
    this.#rows += until - from;
    this.#bytes += (until - from) * this.#chunks.layouts.rowBytesOf(records[record + LAYOUT]!);
    this.#widen(chunk, from, until - 1);
  }

  #grow(): void {
    const slices = new Int32Array(this.#slices.length * 2);
    slices.set(this.#slices);
    this.#slices = slices;
  }

  #widen(chunk: number, firstRow: number, lastRow: number): void {
    const { records } = this.#chunks;
    const at = chunk * STRIDE;
    let firstLo = records[at + FIRST_LO]!;
    let firstHi = records[at + FIRST_HI]!;
    let lastLo = records[at + LAST_LO]!;
    let lastHi = records[at + LAST_HI]!;
    const isWhole = firstRow === 0 && lastRow === records[at + ROWS]! - 1;
    if (!isWhole) {
      const times = this.#chunks.timesOf(chunk);
      firstLo = times.seek(firstRow).lo;
      firstHi = times.hi;
      lastLo = times.seek(lastRow).lo;
      lastHi = times.hi;
    }
    if (isLess(firstLo, firstHi, this.#min.lo, this.#min.hi)) {
      this.#min.lo = firstLo;
      this.#min.hi = firstHi;
    }
    if (!isLess(lastLo, lastHi, this.#max.lo, this.#max.hi)) {
      this.#max.lo = lastLo;
      this.#max.hi = lastHi;
    }
  }
}
