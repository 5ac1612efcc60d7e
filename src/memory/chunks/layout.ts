/**
 * Defines the layout of a chunk's columns in its block, for a given set of measure columns.
 *
 *   ┌────────────────────────────┐ 0
 *   │ NULL counts, 4 bytes each  │      one per column: lets a reader skip the bits
 *   ├────────────────────────────┤ headBytes (multiple of 8)
 *   │ times                      │      0, 4 or 8 bytes for each row (row-keys.ts)
 *   │ versions                   │      0 or 8 bytes for each row
 *   │ 8-byte columns             │      double, bigint, timestamp
 *   │ 4-byte columns             │      varchar: codes of the tile's dictionary
 *   │ 1-byte columns             │      boolean
 *   ├────────────────────────────┤
 *   │ NULL bits, ⌈capacity / 8⌉  │      one run per column; 1 = NULL
 *   └────────────────────────────┘
 *
 * Columns are ordered by cell size, so they are aligned at any capacity. NULL counts and bits only
 * ever grow while a chunk lives, and the bits of rows that a snapshot holds never change, so
 * readers need no lock.
 *
 * A slot is a column's position in its layout; slots are ordered by cell size, then by column id.
 * Layouts belong to a tile (layouts.ts), and are never changed or removed. In a sparse table every
 * row can have its own, so a layout is only a small view of its packed form: the number of columns,
 * followed by each column as an integer (packed-column.ts), in the order of the slots. Layouts
 * that differ only in the encoding of times and versions share that form.
 */

import { assert } from '../../base/assert.ts';
import { CHUNK_BYTES_MAX, CHUNK_ROWS_MAX } from '../../base/limits/store.ts';
import {
  type ColumnDefinition,
  cellBytesOf,
  columnIdOf,
  packColumn,
  unpackColumn,
} from './packed-column.ts';
import { UNIT_BYTES, unitsFor } from './slabs.ts';

/** An encoding is one of the first three, to which the last may be added. */
export const PLAIN: number = 0;
export const REGULAR_TIMES = 1;
export const OFFSET_TIMES = 2;
export const CONSTANT_VERSION = 4;
export const SMALLEST_ENCODING = REGULAR_TIMES | CONSTANT_VERSION;
const TIME_BYTES = [8, 0, 4];

/** The id of a layout is that of its packed form, with the encoding in the bits from this one on. */
export const ENCODING_SHIFT = 27;

export function plainIdOf(id: number): number {
  return id & ((1 << ENCODING_SHIFT) - 1);
}

export class ChunkLayout {
  readonly id: number;
  readonly encoding: number;
  readonly timeEncoding: number;
  /** The distance between the versions of two rows. */
  readonly versionBytes: number;
  /** Number of rows in the largest chunk, a multiple of 8. */
  readonly rowsMax: number;
  /** The number of columns. */
  readonly width: number;
  readonly headBytes: number;
  /** Bytes of one row in the plain encoding, without its NULL bits. */
  readonly rowBytes: number;
  /** The bytes before the measures: those that every chunk has, and those of each row. */
  readonly #fixedBytes: number;
  readonly #keyBytes: number;
  readonly #ints: Int32Array;
  /** The position of the first column in `#ints`. */
  readonly #first: number;
  /** The slots after the last 8-byte column and after the last 4-byte column. */
  readonly #wideEnd: number;
  readonly #textEnd: number;

  /** The packed form begins at `ints[at]`, and must not change afterwards. */
  constructor(id: number, ints: Int32Array, at: number) {
    const width = ints[at]!;
    let wideEnd = 0;
    let textEnd = 0;
    for (let slot = 0; slot < width; slot++) {
      const column = ints[at + 1 + slot]!;
      const isInOrder = slot === 0 || bySizeThenId(ints[at + slot]!, column) < 0;
      assert(isInOrder, 'the columns of a layout are distinct and in the order of their slots');
      if (cellBytesOf(column) === 8) wideEnd++;
      if (cellBytesOf(column) >= 4) textEnd++;
    }
    this.id = id;
    this.width = width;
    this.#ints = ints;
    this.#first = at + 1;
    this.#wideEnd = wideEnd;
    this.#textEnd = textEnd;
    this.headBytes = ((width + 1) >>> 1) * 8;
    this.rowBytes = 16 + this.rowBytesBefore(width);
    const fitting = Math.floor(CHUNK_BYTES_MAX / (this.rowBytes + width / 8)) & ~7;
    this.rowsMax = Math.max(8, Math.min(CHUNK_ROWS_MAX, fitting));
    this.encoding = id >> ENCODING_SHIFT;
    this.timeEncoding = this.encoding & ~CONSTANT_VERSION;
    this.versionBytes = this.encoding & CONSTANT_VERSION ? 0 : 8;
    this.#fixedBytes = this.headBytes + (this.timeEncoding === PLAIN ? 8 : 24) - this.versionBytes;
    this.#keyBytes = TIME_BYTES[this.timeEncoding]! + this.versionBytes;
  }

  static of(id: number, columns: readonly ColumnDefinition[]): ChunkLayout {
    return new ChunkLayout(id, packedLayoutOf(columns), 0);
  }

  /** Returns a new array of all columns, in the order of their slots. */
  columns(): readonly ColumnDefinition[] {
    return Array.from({ length: this.width }, (_, slot) => this.columnAt(slot));
  }

  columnAt(slot: number): ColumnDefinition {
    return unpackColumn(this.#ints[this.#first + slot]!)!;
  }

  idAt(slot: number): number {
    return columnIdOf(this.#ints[this.#first + slot]!);
  }

  cellBytesAt(slot: number): 8 | 4 | 1 {
    if (slot < this.#wideEnd) return 8;
    return slot < this.#textEnd ? 4 : 1;
  }

  /** The column's slot, or -1 when the layout lacks the column. */
  slotOf(columnId: number): number {
    if (this.width === 0) return -1;
    // The columns of most layouts have consecutive ids.
    const guess = columnId - this.idAt(0);
    if (guess >= 0 && guess < this.width && this.idAt(guess) === columnId) return guess;
    let slot = this.#search(columnId, 0, this.#wideEnd);
    if (slot < 0) slot = this.#search(columnId, this.#wideEnd, this.#textEnd);
    return slot < 0 ? this.#search(columnId, this.#textEnd, this.width) : slot;
  }

  #search(columnId: number, from: number, until: number): number {
    for (let low = from, high = until; low < high;) {
      const middle = (low + high) >>> 1;
      const id = this.idAt(middle);
      if (id === columnId) return middle;
      if (id < columnId) low = middle + 1;
      else high = middle;
    }
    return -1;
  }

  bytesFor(capacity: number): number {
    return this.nullsByte(capacity, this.width);
  }

  /** Returns a capacity for at least these rows, up to `rowsMax`, that fills its size class. */
  capacityFor(rows: number): number {
    const spareBytes = unitsFor(this.bytesFor(rows)) * UNIT_BYTES - this.bytesFor(rows);
    const roundingBytes = 4 + this.width;
    const bytesOfRow = this.#keyBytes + this.rowBytes - 16 + (this.width || 1) / 8;
    const more = Math.floor((spareBytes - roundingBytes) / bytesOfRow);
    return Math.min(this.rowsMax, rows + Math.max(0, more));
  }

  /** The bytes per row of all measures before the slot. */
  rowBytesBefore(slot: number): number {
    const wide = this.#wideEnd;
    if (slot <= wide) return 8 * slot;
    const text = Math.min(slot, this.#textEnd);
    return 8 * wide + 4 * (text - wide) + (slot - text);
  }

  versionByte(capacity: number, row: number): number {
    return this.measuresByte(capacity) - 8 - (capacity - 1 - row) * this.versionBytes;
  }

  measuresByte(capacity: number): number {
    return this.#fixedBytes + ((capacity * this.#keyBytes + 7) & ~7);
  }

  columnByte(capacity: number, slot: number): number {
    return this.measuresByte(capacity) + capacity * this.rowBytesBefore(slot);
  }

  nullsByte(capacity: number, slot: number): number {
    const cellBytes = capacity * (this.rowBytes - 16);
    return this.measuresByte(capacity) + cellBytes + slot * ((capacity + 7) >>> 3);
  }
}

/** The packed form of a layout with these columns. */
export function packedLayoutOf(columns: readonly ColumnDefinition[]): Int32Array {
  const packed = new Int32Array(1 + columns.length);
  packed[0] = columns.length;
  packed.set(columns.map(packColumn).sort(bySizeThenId), 1);
  return packed;
}

function bySizeThenId(a: number, b: number): number {
  return cellBytesOf(b) - cellBytesOf(a) || columnIdOf(a) - columnIdOf(b);
}
