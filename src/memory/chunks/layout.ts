/**
 * Defines the layout of a chunk's columns in its block, for a given set of measure columns.
 *
 *   ┌────────────────────────────┐ 0
 *   │ NULL counts, 4 bytes each  │      one per column: lets a reader skip the bits
 *   ├────────────────────────────┤ headBytes (multiple of 8)
 *   │ time     8 × capacity      │
 *   │ version  8 × capacity      │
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
 * Layouts belong to a tile (layouts.ts), and are never changed or removed.
 */
import { assert, assertNever } from '../../base/assert.ts';
import { CHUNK_BYTES_MAX, CHUNK_ROWS_MAX } from '../../base/limits/store.ts';
import type { StoredType } from '../../base/types.ts';

export interface ColumnDefinition {
  readonly id: number;
  readonly type: StoredType;
}

export function cellBytesOf(type: StoredType): 8 | 4 | 1 {
  switch (type) {
    case 'double':
    case 'bigint':
    case 'timestamp':
      return 8;
    case 'varchar':
      return 4;
    case 'boolean':
      return 1;
    default:
      return assertNever(type, 'stored type');
  }
}

export class ChunkLayout {
  readonly id: number;
  readonly columns: readonly ColumnDefinition[];
  readonly cellBytes: readonly number[];
  readonly headBytes: number;
  /** Bytes of one row without its NULL bits. */
  readonly rowBytes: number;
  /** Number of rows in the largest chunk, a multiple of 8. */
  readonly rowsMax: number;
  /** The slots after the last 8-byte column and after the last 4-byte column. */
  readonly #wideEnd: number;
  readonly #textEnd: number;
  readonly #firstId: number;

  constructor(id: number, columns: Iterable<ColumnDefinition>) {
    this.id = id;
    this.columns = Array.from(columns).toSorted(bySizeThenId);
    const count = this.columns.length;
    this.cellBytes = this.columns.map(({ type }) => cellBytesOf(type));
    this.#wideEnd = this.cellBytes.lastIndexOf(8) + 1;
    this.#textEnd = Math.max(this.#wideEnd, this.cellBytes.lastIndexOf(4) + 1);
    this.#firstId = this.columns[0]?.id ?? 0;
    const areDistinct = this.columns.every((column, slot) => this.slotOf(column.id) === slot);
    assert(areDistinct, 'a layout names a column twice');
    this.headBytes = Math.ceil(count / 2) * 8;
    this.rowBytes = this.rowBytesBefore(count);
    const fitting = Math.floor(CHUNK_BYTES_MAX / (this.rowBytes + count / 8)) & ~7;
    this.rowsMax = Math.max(8, Math.min(CHUNK_ROWS_MAX, fitting));
  }

  /** The column's slot, or -1 when the layout lacks the column. */
  slotOf(columnId: number): number {
    // The columns of most layouts have consecutive ids.
    const guess = columnId - this.#firstId;
    const { columns } = this;
    if (guess >= 0 && guess < columns.length && columns[guess]!.id === columnId) return guess;
    let slot = this.#search(columnId, 0, this.#wideEnd);
    if (slot < 0) slot = this.#search(columnId, this.#wideEnd, this.#textEnd);
    return slot < 0 ? this.#search(columnId, this.#textEnd, columns.length) : slot;
  }

  #search(columnId: number, from: number, until: number): number {
    for (let low = from, high = until; low < high; ) {
      const middle = (low + high) >>> 1;
      const { id } = this.columns[middle]!;
      if (id === columnId) return middle;
      if (id < columnId) low = middle + 1;
      else high = middle;
    }
    return -1;
  }

  bytesFor(capacity: number): number {
    return this.nullsByte(capacity, this.columns.length);
  }

  /** The bytes per row of all columns before the slot. */
  rowBytesBefore(slot: number): number {
    const wide = this.#wideEnd;
    if (slot <= wide) return 16 + 8 * slot;
    const text = Math.min(slot, this.#textEnd);
    return 16 + 8 * wide + 4 * (text - wide) + (slot - text);
  }

  versionByte(capacity: number): number {
    return this.headBytes + capacity * 8;
  }

  columnByte(capacity: number, slot: number): number {
    return this.headBytes + capacity * this.rowBytesBefore(slot);
  }

  nullsByte(capacity: number, slot: number): number {
    return this.headBytes + capacity * this.rowBytes + slot * ((capacity + 7) >>> 3);
  }
}

function bySizeThenId(a: ColumnDefinition, b: ColumnDefinition): number {
  return cellBytesOf(b.type) - cellBytesOf(a.type) || a.id - b.id;
}
