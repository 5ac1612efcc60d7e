/**
 * The layouts of one tile, and the choice of a layout for rows whose columns change.
 *
 * A layout with more columns than a row needs wastes a NULL cell for each of them, while a layout
 * for every combination of columns splits a series into many small chunks. So:
 *
 * - A series that gets new columns continues with the union of the old and the new ones, unless
 *   its rows would then be almost all NULL.
 * - Once a tile has many layouts, further combinations share one layout with all of the tile's
 *   columns, again unless their rows would be almost all NULL.
 *
 * In a very sparse table, every row therefore has its own layout. Their packed forms are interned
 * in shared memory, so that they are not objects in any heap and a snapshot need not copy them.
 */
import { hashBytes } from '../../base/bytes/byte-ranges.ts';
import { LAYOUT_SPARE_COLUMNS_MAX, TILE_EXACT_LAYOUTS_MAX } from '../../base/limits/store.ts';
import { type InternKey, InternTable } from '../series/intern-table.ts';
import type { IndexMemory } from './arena.ts';
import { type ChunkLayout, ENCODING_SHIFT, packedLayoutOf, plainIdOf } from './layout.ts';
import { LayoutReader, type LayoutsRoot } from './layout-reader.ts';
import type { ColumnDefinition } from './packed-column.ts';
import { grownLength, resized } from './tile-memory.ts';

/** A row is too sparse for a layout with this many times its columns, plus the spare ones. */
const SPARSE_FACTOR = 4;
const MANY_LAYOUTS = 8192;

export class Layouts {
  readonly #memory: IndexMemory;
  readonly #packed: InternTable;
  readonly #reader: LayoutReader;
  #rowBytes = new Int32Array(0);
  /** The columns of all layouts, by id. */
  readonly #columns = new Map<number, ColumnDefinition>();
  /** The layout that had all of these columns when it was last needed. */
  #widest: ChunkLayout | undefined;

  constructor(memory: IndexMemory) {
    this.#memory = memory;
    this.#packed = new InternTable(memory);
    this.#reader = new LayoutReader(memory.slabs, this.#packed);
  }

  /** The current layouts, for a snapshot. */
  root(): LayoutsRoot {
    return { directory: this.#packed.directory, size: this.#packed.size };
  }

  /** The ids of the columns that any layout has. */
  columnIds(): readonly number[] {
    return [...this.#columns.keys()];
  }

  get(id: number): ChunkLayout {
    return this.#reader.get(id);
  }

  /** The layout with the same columns, and this encoding of times and versions. */
  encoded({ id }: ChunkLayout, encoding: number): ChunkLayout {
    return this.get(plainIdOf(id) | (encoding << ENCODING_SHIFT));
  }

  /** The same as `get(id).rowBytes`, without reading the layout. */
  rowBytesOf(id: number): number {
    return this.#rowBytes[plainIdOf(id)]!;
  }

  /** The layout with exactly these columns. */
  of(columns: readonly ColumnDefinition[]): ChunkLayout {
    const key = keyOf(columns);
    return this.#find(key) ?? this.#add(key, columns);
  }

  /** A layout with at least these columns. */
  covering(columns: readonly ColumnDefinition[]): ChunkLayout {
    const key = keyOf(columns);
    const existing = this.#find(key);
    if (existing !== undefined) return existing;
    const isShared =
      this.#packed.size >= TILE_EXACT_LAYOUTS_MAX && !isSparse(columns, this.#columns.size);
    if (!isShared) return this.#add(key, columns);
    for (const column of columns) this.#columns.set(column.id, column);
    if (this.#widest?.width !== this.#columns.size) {
      this.#widest = this.of([...this.#columns.values()]);
    }
    return this.#widest;
  }

  /**
   * A layout that also has the given columns, which may contain duplicates. It is the same layout
   * if no column is missing.
   */
  including(layout: ChunkLayout, columns: readonly ColumnDefinition[]): ChunkLayout {
    const missing = new Map<number, ColumnDefinition>();
    for (const column of columns) if (layout.slotOf(column.id) < 0) missing.set(column.id, column);
    return missing.size === 0 ? layout : this.covering([...layout.columns(), ...missing.values()]);
  }

  /** The layout with which a series continues when `layout` lacks a column of its next row. */
  following(layout: ChunkLayout, columns: readonly ColumnDefinition[]): ChunkLayout {
    // With this many layouts, unions are not converging and would only add NULL cells.
    if (this.#packed.size >= MANY_LAYOUTS || isSparse(columns, layout.width)) {
      return this.covering(columns);
    }
    return this.including(layout, columns);
  }

  /** Retires the shared memory. No layout may be used afterwards, except through a snapshot. */
  retireAll(): void {
    this.#packed.retireAll();
  }

  #find(key: InternKey): ChunkLayout | undefined {
    const id = this.#packed.find(key);
    return id < 0 ? undefined : this.get(id);
  }

  #add(key: InternKey, columns: readonly ColumnDefinition[]): ChunkLayout {
    const layout = this.get(this.#packed.add(key));
    if (layout.id === this.#rowBytes.length) {
      this.#rowBytes = resized(this.#memory, this.#rowBytes, grownLength(layout.id));
    }
    this.#rowBytes[layout.id] = layout.rowBytes;
    for (const column of columns) this.#columns.set(column.id, column);
    return layout;
  }
}

/** Whether a row with these columns would be almost all NULL in a layout of this width. */
function isSparse(columns: readonly ColumnDefinition[], width: number): boolean {
  return width > columns.length * SPARSE_FACTOR + LAYOUT_SPARE_COLUMNS_MAX;
}

function keyOf(columns: readonly ColumnDefinition[]): InternKey {
  const view = new DataView(packedLayoutOf(columns).buffer);
  return { view, from: 0, length: view.byteLength, hash: hashBytes(view, 0, view.byteLength) };
}
