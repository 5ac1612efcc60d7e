/**
 * The layouts of one tile, and the choice of a layout for rows whose columns change.
 *
 * A layout with more columns than a row needs wastes a NULL cell for each of them, while a layout
 * for every combination of columns costs heap memory and slows down every snapshot. So:
 *
 * - A series that gets new columns continues with the union of the old and the new ones, unless
 *   its rows would then be almost all NULL.
 * - Once a tile has many layouts, further combinations share one layout with all of the tile's
 *   columns, again unless their rows would be almost all NULL. The layouts of such a tile are
 *   charged to it, so that it is sealed before they fill the memory.
 */
import { LAYOUT_SPARE_COLUMNS_MAX, TILE_EXACT_LAYOUTS_MAX } from '../../base/limits/store.ts';
import type { IndexMemory } from './arena.ts';
import { ChunkLayout, type ColumnDefinition } from './layout.ts';

/** Heap memory of a layout with its key and its packed form, and of each of its columns. */
const LAYOUT_BYTES = 600;
const COLUMN_BYTES = 26;
/** A row is too sparse for a layout with this many times its columns, plus the spare ones. */
const SPARSE_FACTOR = 4;
const MANY_LAYOUTS = 8192;

export class Layouts {
  readonly #memory: Pick<IndexMemory, 'charge'>;
  readonly #layouts: ChunkLayout[] = [];
  readonly #byKey = new Map<string, ChunkLayout>();
  /** The columns of all layouts, by id. */
  readonly #columns = new Map<number, ColumnDefinition>();
  /** The layout that had all of these columns when it was last needed. */
  #widest: ChunkLayout | undefined;

  constructor(memory: Pick<IndexMemory, 'charge'>) {
    this.#memory = memory;
  }

  get count(): number {
    return this.#layouts.length;
  }

  get(id: number): ChunkLayout {
    return this.#layouts[id]!;
  }

  /** The layout with exactly these columns. */
  of(columns: readonly ColumnDefinition[]): ChunkLayout {
    const key = keyOf(columns);
    return this.#byKey.get(key) ?? this.#add(key, columns);
  }

  /** A layout with at least these columns. */
  covering(columns: readonly ColumnDefinition[]): ChunkLayout {
    const key = keyOf(columns);
    const existing = this.#byKey.get(key);
    if (existing !== undefined) return existing;
    const isShared =
      this.#layouts.length >= TILE_EXACT_LAYOUTS_MAX && !isSparse(columns, this.#columns.size);
    if (!isShared) return this.#add(key, columns);
    for (const column of columns) this.#columns.set(column.id, column);
    if (this.#widest?.columns.length !== this.#columns.size) {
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
    return missing.size === 0 ? layout : this.covering([...layout.columns, ...missing.values()]);
  }

  /** The layout with which a series continues when `layout` lacks a column of its next row. */
  following(layout: ChunkLayout, columns: readonly ColumnDefinition[]): ChunkLayout {
    // With this many layouts, unions are not converging and would only add NULL cells.
    if (this.count >= MANY_LAYOUTS || isSparse(columns, layout.columns.length)) {
      return this.covering(columns);
    }
    return this.including(layout, columns);
  }

  #add(key: string, columns: readonly ColumnDefinition[]): ChunkLayout {
    const layout = new ChunkLayout(this.#layouts.length, columns);
    this.#byKey.set(key, layout);
    this.#layouts.push(layout);
    for (const column of columns) this.#columns.set(column.id, column);
    this.#memory.charge(LAYOUT_BYTES + COLUMN_BYTES * columns.length);
    return layout;
  }
}

/** Whether a row with these columns would be almost all NULL in a layout of this width. */
function isSparse(columns: readonly ColumnDefinition[], width: number): boolean {
  return width > columns.length * SPARSE_FACTOR + LAYOUT_SPARE_COLUMNS_MAX;
}

function keyOf(columns: readonly ColumnDefinition[]): string {
  return new Int32Array(columns.map(({ id }) => id)).sort().join(' ');
}
