/**
 * Stores the rows of a tile: each series has a list of chunks, and each chunk is a block of shared
 * memory (layout.ts).
 *
 *   series ──first──► chunk ◄──next/previous──► chunk ◄──► chunk ◄──last── series
 *                     times ascending and unique; chunks do not overlap and are in order
 *
 * A row that is newer than the rest of its series is written in place, beyond the published length
 * of the last chunk, where no snapshot reads. Every other change that a snapshot could see is
 * copy-on-write: a full block is copied to a larger one, or followed by a new chunk,
 * and late rows and upserts are merged (chunk-merge.ts). The arena keeps replaced blocks for the
 * snapshots that can see them.
 *
 * A chunk begins with the smallest encoding of times and versions (row-keys.ts). It is copied when
 * a row does not fit that, and whenever it grows it gets the smallest one that its rows allow.
 *
 * The writer keeps a record of ten integers for each chunk (below), so that neither traversing a
 * series nor taking a snapshot reads the chunks themselves.
 */

import { CHUNK_ROWS_MAX } from '../../base/limits/store.ts';
import type { SeriesTable } from '../series/series-table.ts';
import type { ChunkMemory } from './arena.ts';
import {
  type Block,
  copyMeasures,
  copyRows,
  type RowCopy,
  setNull,
  timesOf,
  versionOf,
} from './block.ts';
import { isLess } from './halves.ts';
import { type ChunkLayout, PLAIN, REGULAR_TIMES, SMALLEST_ENCODING } from './layout.ts';
import type { Layouts } from './layouts.ts';
import { ChunkTimes, copyVersions, smallestEncoding, writeTimes } from './row-keys.ts';
import type { ShapeMapping } from './shape.ts';
import { byteOf, slabOf } from './slabs.ts';
import { grownLength, resized, type TileMemory } from './tile-memory.ts';

export const STRIDE = 10;
export const ADDRESS = 0;
export const CAPACITY = 1;
export const ROWS = 2;
export const LAYOUT = 3;
export const FIRST_LO = 4;
export const FIRST_HI = 5;
export const LAST_LO = 6;
export const LAST_HI = 7;
export const NEXT = 8;
export const PREVIOUS = 9;

/**
 * A chunk starts with this capacity, because many series never get a second row, for example when
 * a dimension holds a request id.
 */
const CAPACITY_FIRST = 1;
/** Chunks grow fourfold below the first capacity, double below the second, and then grow by half. */
const CAPACITY_TINY = 8;
const CAPACITY_SMALL = 64;
/**
 * Capacity of later chunks. A series that filled a chunk is likely to fill more: half of
 * CHUNK_ROWS_MAX leaves a quarter of a chunk unused on average, and copies each row every other
 * time instead of once.
 */
const CAPACITY_LATER = 512;

/**
 * The row to be written: `row` of the entry, whose cells start at `cell`. The object is reused for
 * all rows.
 */
export interface RowSource {
  time: Int32Array;
  version: Int32Array;
  cells: Int32Array;
  textCodes: Int32Array;
  row: number;
  cell: number;
}

const TIMES = new ChunkTimes();
/** The times and versions of the chunk that is being encoded again, as halves. */
const KEYS = {
  times: new Int32Array(2 * CHUNK_ROWS_MAX),
  versions: new Int32Array(2 * CHUNK_ROWS_MAX),
};

interface ChunksDeps {
  readonly memory: TileMemory;
  readonly layouts: Layouts;
  readonly series: SeriesTable;
}

export class Chunks {
  records = new Int32Array(0);
  count = 0;
  rows = 0;
  replaced = 0;
  readonly arena: ChunkMemory;
  readonly layouts: Layouts;
  readonly #series: SeriesTable;
  readonly #memory: TileMemory;

  /** Blocks are allocated in `arena`, and the chunk records are charged to `memory`. */
  constructor(arena: ChunkMemory, { memory, layouts, series }: ChunksDeps) {
    this.arena = arena;
    this.#memory = memory;
    this.layouts = layouts;
    this.#series = series;
  }

  block(chunk: number): Block {
    const at = chunk * STRIDE;
    return {
      address: this.records[at + ADDRESS]!,
      capacity: this.records[at + CAPACITY]!,
      layout: this.layouts.get(this.records[at + LAYOUT]!),
    };
  }

  layoutOf(chunk: number): ChunkLayout {
    return this.layouts.get(this.records[chunk * STRIDE + LAYOUT]!);
  }

  /** Appends a row that is newer than its series. A new chunk begins if the layout is another one. */
  appendRow(series: number, layout: ChunkLayout, mapping: ShapeMapping, source: RowSource): void {
    let chunk = this.#series.lastChunk[series]!;
    if (chunk < 0 || this.records[chunk * STRIDE + LAYOUT] !== layout.id) {
      chunk = this.#begin(series, layout, CAPACITY_FIRST);
    } else if (this.records[chunk * STRIDE + ROWS]! >= layout.rowsMax) {
      this.#finish(chunk);
      chunk = this.#begin(series, layout, Math.min(CAPACITY_LATER, layout.rowsMax));
    }
    const at = chunk * STRIDE;
    const { records } = this;
    const rows = records[at + ROWS]!;
    if (rows === records[at + CAPACITY] || !this.writeRow(chunk, rows, mapping, source)) {
      this.#makeRoom(chunk, source);
      this.writeRow(chunk, rows, mapping, source);
    }
    const lo = source.time[source.row * 2]!;
    const hi = source.time[source.row * 2 + 1]!;
    if (rows === 0) {
      records[at + FIRST_LO] = lo;
      records[at + FIRST_HI] = hi;
    }
    records[at + LAST_LO] = lo;
    records[at + LAST_HI] = hi;
    records[at + ROWS] = rows + 1;
    this.rows += 1;
  }

  /**
   * Returns false if the chunk's encoding cannot hold the time or the version. Unless that is plain,
   * the row must be the next one.
   */
  writeRow(chunk: number, row: number, mapping: ShapeMapping, source: RowSource): boolean {
    const record = chunk * STRIDE;
    const layout = this.layouts.get(this.records[record + LAYOUT]!);
    const capacity = this.records[record + CAPACITY]!;
    const address = this.records[record + ADDRESS]!;
    const ints = this.arena.slabs.i32[slabOf(address)]!;
    const base = byteOf(address);
    const from = source.row * 2;
    const times = TIMES.bind(ints, (base + layout.headBytes) >>> 2, layout.timeEncoding);
    if (!times.write(row, source.time[from]!, source.time[from + 1]!)) return false;
    const version = (base + layout.versionByte(capacity, row)) >>> 2;
    const lo = source.version[from]!;
    const hi = source.version[from + 1]!;
    if (layout.versionBytes > 0 || row === 0) {
      ints[version] = lo;
      ints[version + 1] = hi;
    } else if (ints[version] !== lo || ints[version + 1] !== hi) return false;

    if (mapping.wide) {
      const body = base + layout.measuresByte(capacity);
      const { before } = mapping;
      const { cells } = source;
      let cell = source.cell * 2;
      for (let i = 0; i < before.length; i++) {
        const to = ((body + capacity * before[i]!) >>> 2) + row * 2;
        ints[to] = cells[cell]!;
        ints[to + 1] = cells[cell + 1]!;
        cell += 2;
      }
    } else {
      this.#writeMixed(chunk, row, mapping, source);
    }
    const { absent } = mapping;
    if (absent.length === 0) return true;
    const block = this.block(chunk);
    for (let i = 0; i < absent.length; i++) setNull(this.arena.slabs, block, absent[i]!, row);
    return true;
  }

  /** Allocates a block that is not in any list yet. Its NULL counts and bits are zero. */
  allocate(layout: ChunkLayout, capacity: number): Block {
    const bytes = layout.bytesFor(capacity);
    const address = this.arena.allocateChunk(bytes);
    if (layout.width > 0) {
      const u8 = this.arena.slabs.u8[slabOf(address)]!;
      const base = byteOf(address);
      clear(u8, base, base + layout.headBytes);
      clear(u8, base + layout.nullsByte(capacity, 0), base + bytes);
    }
    return { address, capacity, layout };
  }

  retire(block: Block): void {
    const bytes = block.layout.bytesFor(block.capacity);
    this.arena.retire(block.address, bytes);
  }

  /**
   * Replaces the chunk's block by another one. The caller sets the number of rows and the times.
   */
  replace(chunk: number, block: Block): void {
    this.retire(this.block(chunk));
    this.#setBlock(chunk, block);
    this.replaced += 1;
  }

  insertAfter(series: number, chunk: number, block: Block): number {
    const added = this.#addRecord(block);
    const next = this.records[chunk * STRIDE + NEXT]!;
    this.records[added * STRIDE + PREVIOUS] = chunk;
    this.records[added * STRIDE + NEXT] = next;
    this.records[chunk * STRIDE + NEXT] = added;
    if (next < 0) this.#series.lastChunk[series] = added;
    else this.records[next * STRIDE + PREVIOUS] = added;
    return added;
  }

  /**
   * Copies a row into a chunk of its own, which is in no list. The caller must retire its block.
   */
  copyOut({ chunk, row }: { readonly chunk: number; readonly row: number }): number {
    const from = this.block(chunk);
    const layout = this.layouts.encoded(from.layout, PLAIN);
    const to = this.allocate(layout, layout.capacityFor(1));
    this.copyRows({ from, row, to, at: 0, rows: 1 });
    const copy = this.#addRecord(to);
    this.publish(copy, 1);
    return copy;
  }

  /** Adds a block before the series' first chunk. Call `publish()` when the block has been filled. */
  prepend(series: number, block: Block): number {
    const first = this.#series.firstChunk[series]!;
    const added = this.#addRecord(block);
    this.records[added * STRIDE + NEXT] = first;
    this.records[first * STRIDE + PREVIOUS] = added;
    this.#series.firstChunk[series] = added;
    return added;
  }

  /** Sets the number of rows and the time bounds of a chunk whose block has been filled. */
  publish(chunk: number, rows: number): void {
    const at = chunk * STRIDE;
    const times = this.timesOf(chunk);
    this.records[at + ROWS] = rows;
    this.records[at + FIRST_LO] = times.seek(0).lo;
    this.records[at + FIRST_HI] = times.hi;
    this.records[at + LAST_LO] = times.seek(rows - 1).lo;
    this.records[at + LAST_HI] = times.hi;
  }

  /** The result is valid until the times of another block are read. */
  timesOf(chunk: number): ChunkTimes {
    return timesOf(this.arena.slabs, this.block(chunk));
  }

  /**
   * The last chunk that starts at or before the time, the first chunk if none does, or -1 if the
   * series is empty.
   */
  chunkFor(series: number, lo: number, hi: number): number {
    const { records } = this;
    // Fast path for a backfill in reverse time order.
    const first = this.#series.firstChunk[series]!;
    if (first >= 0 && this.#isBefore(lo, hi, first)) return first;
    let chunk = this.#series.lastChunk[series]!;
    while (chunk >= 0) {
      const at = chunk * STRIDE;
      const previous = records[at + PREVIOUS]!;
      if (previous < 0) return chunk;
      if (!this.#isBefore(lo, hi, chunk)) return chunk;
      chunk = previous;
    }
    return chunk;
  }

  /** Locates the row that the series has for the time, if any. */
  find(series: number, lo: number, hi: number) {
    const chunk = this.chunkFor(series, lo, hi);
    if (chunk < 0) return undefined;
    const row = this.lowerBound(chunk, lo, hi);
    return this.isTime(chunk, row, lo, hi) ? { chunk, row } : undefined;
  }

  #isBefore(lo: number, hi: number, chunk: number): boolean {
    const at = chunk * STRIDE;
    return isLess(lo, hi, this.records[at + FIRST_LO]!, this.records[at + FIRST_HI]!);
  }

  /** The first row of the chunk whose time is not below the given one. */
  lowerBound(chunk: number, lo: number, hi: number): number {
    return this.timesOf(chunk).lowerBound(0, this.records[chunk * STRIDE + ROWS]!, lo, hi);
  }

  isTime(chunk: number, row: number, lo: number, hi: number): boolean {
    if (row >= this.records[chunk * STRIDE + ROWS]!) return false;
    const time = this.timesOf(chunk).seek(row);
    return time.lo === lo && time.hi === hi;
  }

  /** Gives the chunk the encoding in which rows can be inserted and overwritten. */
  makePlain(chunk: number): void {
    if (this.layoutOf(chunk).encoding === PLAIN) return;
    this.#readKeys(chunk);
    this.#copy(chunk, PLAIN, this.records[chunk * STRIDE + CAPACITY]!);
  }

  copyRows(copy: RowCopy): void {
    const { slabs } = this.arena;
    copyRows({ from: slabs, to: slabs }, copy);
  }

  retireAll(): void {
    for (let series = 0; series < this.#series.count; series++) {
      let chunk = this.#series.firstChunk[series]!;
      while (chunk >= 0) {
        this.retire(this.block(chunk));
        chunk = this.records[chunk * STRIDE + NEXT]!;
      }
      this.#series.firstChunk[series] = -1;
      this.#series.lastChunk[series] = -1;
    }
    this.rows = 0;
    this.count = 0;
  }

  #writeMixed(chunk: number, row: number, mapping: ShapeMapping, source: RowSource): void {
    const { address, capacity, layout } = this.block(chunk);
    const slab = slabOf(address);
    const ints = this.arena.slabs.i32[slab]!;
    const u8 = this.arena.slabs.u8[slab]!;
    const body = byteOf(address) + layout.measuresByte(capacity);
    const { before, cellBytes } = mapping;
    let cell = source.cell * 2;
    for (let i = 0; i < before.length; i++) {
      const size = cellBytes[i]!;
      const byte = body + capacity * before[i]! + row * size;
      if (size === 8) {
        ints[byte >>> 2] = source.cells[cell]!;
        ints[(byte >>> 2) + 1] = source.cells[cell + 1]!;
      } else if (size === 4) {
        ints[byte >>> 2] = source.textCodes[source.cells[cell]!]!;
      } else {
        u8[byte] = source.cells[cell]!;
      }
      cell += 2;
    }
  }

  #begin(series: number, columns: ChunkLayout, rows: number): number {
    const layout = this.layouts.encoded(columns, SMALLEST_ENCODING);
    return this.append(series, this.allocate(layout, layout.capacityFor(rows)));
  }

  /** Shrinks a full chunk if it is plain only because its rows have arrived out of order. */
  #finish(chunk: number): void {
    if (this.layoutOf(chunk).encoding !== PLAIN) return;
    const rows = this.#readKeys(chunk);
    const encoding = smallestEncoding(KEYS.times, KEYS.versions, rows);
    if (encoding !== PLAIN) this.#copy(chunk, encoding, rows);
  }

  /** Copies the chunk to a block that has the capacity and the encoding for the source's row. */
  #makeRoom(chunk: number, { time, version, row }: RowSource): void {
    const rows = this.#readKeys(chunk);
    for (let half = 0; half < 2; half++) {
      KEYS.times[2 * rows + half] = time[2 * row + half]!;
      KEYS.versions[2 * rows + half] = version[2 * row + half]!;
    }
    const capacity = this.records[chunk * STRIDE + CAPACITY]!;
    const growth = rows < CAPACITY_TINY ? 4 : rows < CAPACITY_SMALL ? 2 : 1.5;
    const encoding = smallestEncoding(KEYS.times, KEYS.versions, rows + 1);
    this.#copy(chunk, encoding, rows < capacity ? capacity : Math.ceil(growth * rows));
  }

  /** Fills KEYS, and returns the number of rows. */
  #readKeys(chunk: number): number {
    const rows = this.records[chunk * STRIDE + ROWS]!;
    this.timesOf(chunk).copy(0, rows, KEYS.times, 0);
    copyVersions(versionOf(this.arena.slabs, this.block(chunk), 0), KEYS.versions, 0, 2 * rows);
    return rows;
  }

  /** Moves the chunk, whose keys have been read, to a new block. */
  #copy(chunk: number, encoding: number, capacity: number): void {
    const { slabs } = this.arena;
    const from = this.block(chunk);
    const layout = this.layouts.encoded(from.layout, encoding);
    const to = this.allocate(layout, layout.capacityFor(capacity));
    const rows = this.records[chunk * STRIDE + ROWS]!;
    // Two rows determine all regular times.
    const written = layout.timeEncoding === REGULAR_TIMES ? Math.min(2, rows) : rows;
    writeTimes(timesOf(slabs, to), KEYS.times, written);
    const { ints, at } = versionOf(slabs, to, 0);
    const halves = layout.versionBytes > 0 ? 2 * rows : 2;
    for (let half = 0; half < halves; half++) ints[at + half] = KEYS.versions[half]!;
    copyMeasures({ from: slabs, to: slabs }, { from, row: 0, to, at: 0, rows });
    this.retire(from);
    this.#setBlock(chunk, to);
  }

  /** Adds a block after the series' last chunk. Call `publish()` when the block has been filled. */
  append(series: number, block: Block): number {
    const last = this.#series.lastChunk[series]!;
    if (last >= 0) return this.insertAfter(series, last, block);
    const added = this.#addRecord(block);
    this.#series.firstChunk[series] = added;
    this.#series.lastChunk[series] = added;
    return added;
  }

  #addRecord(block: Block): number {
    const chunk = this.count;
    this.count = chunk + 1;
    if (this.count * STRIDE > this.records.length) {
      this.records = resized(this.#memory, this.records, grownLength(chunk) * STRIDE);
    }
    this.#setBlock(chunk, block);
    this.records[chunk * STRIDE + ROWS] = 0;
    this.records[chunk * STRIDE + NEXT] = -1;
    this.records[chunk * STRIDE + PREVIOUS] = -1;
    return chunk;
  }

  #setBlock(chunk: number, block: Block): void {
    const at = chunk * STRIDE;
    this.records[at + ADDRESS] = block.address;
    this.records[at + CAPACITY] = block.capacity;
    this.records[at + LAYOUT] = block.layout.id;
  }
}

/** Calling fill() takes as long as a loop over this many bytes. */
const LOOP_BYTES_MAX = 64;

function clear(bytes: Uint8Array, from: number, until: number): void {
  if (until - from > LOOP_BYTES_MAX) bytes.fill(0, from, until);
  else for (let at = from; at < until; at++) bytes[at] = 0;
}
