/**
 * A shape is the sequence of columns to which the cells of a row belong, with its mapping to chunk
 * layouts.
 *
 * A client sends all rows of a measure in one shape, so two things are computed once per shape: the
 * slot of a layout for each cell, and the slots that stay NULL. Shapes belong to a tile.
 */
import { STORED_TYPES } from '../../base/types.ts';
import type { ChunkLayout, ColumnDefinition, Layouts } from './layout.ts';

/** Packs a column id and its type into one number, as stored in WAL entries. */
export function packColumn(column: ColumnDefinition): number {
  return (column.id << 3) | STORED_TYPES.indexOf(column.type);
}

/** Reverses packColumn(); undefined when the number is not a packed column. */
export function unpackColumn(packed: number): ColumnDefinition | undefined {
  const type = STORED_TYPES[packed & 7];
  return type === undefined || packed < 0 ? undefined : { id: packed >>> 3, type };
}

/** Says where the cells of a shape go in a chunk of a layout. */
export interface ShapeMapping {
  /** For each cell: its slot, the bytes per row before this slot, and the size of the cell. */
  readonly slots: Int32Array;
  readonly before: Int32Array;
  readonly cellBytes: Int32Array;
  /** Whether all cells have 8 bytes. */
  readonly wide: boolean;
  /** Slots of the layout for which the shape has no cell. */
  readonly absent: Int32Array;
}

export class Shape {
  readonly columns: readonly ColumnDefinition[];
  readonly packed: Int32Array;
  /** The layout that has exactly these columns. */
  readonly layout: ChunkLayout;
  /** Indexes of the cells that hold strings. */
  readonly textCells: Int32Array;
  /** Mappings by layout id; null when the layout lacks a column. */
  readonly #mappings: (ShapeMapping | null | undefined)[] = [];

  constructor(packed: Int32Array, columns: readonly ColumnDefinition[], layouts: Layouts) {
    this.packed = packed;
    this.columns = columns;
    this.layout = layouts.of(columns);
    this.textCells = Int32Array.from(columns.keys()).filter((i) => columns[i]!.type === 'varchar');
  }

  mapping(layout: ChunkLayout): ShapeMapping | null {
    const cached = this.#mappings[layout.id];
    if (cached !== undefined) return cached;
    while (this.#mappings.length < layout.id) this.#mappings.push(undefined);
    const mapping = this.#map(layout);
    this.#mappings[layout.id] = mapping;
    return mapping;
  }

  #map(layout: ChunkLayout): ShapeMapping | null {
    const slots = Int32Array.from(this.columns, (column) => layout.slotOf(column.id));
    if (slots.includes(-1)) return null;
    const cellBytes = slots.map((slot) => layout.cellBytes[slot]!);
    return {
      slots,
      before: slots.map((slot) => layout.rowBytesBefore(slot)),
      cellBytes,
      wide: cellBytes.every((bytes) => bytes === 8),
      absent: Int32Array.from(layout.columns.keys()).filter((slot) => !slots.includes(slot)),
    };
  }
}

export class Shapes {
  readonly #layouts: Layouts;
  readonly #byKey = new Map<string, Shape>();
  #last: Shape | undefined;

  constructor(layouts: Layouts) {
    this.#layouts = layouts;
  }

  /** The shape of `packed[from … until)`. The columns have been checked when the entry was read. */
  intern(packed: Int32Array, from: number, until: number): Shape {
    if (this.#last !== undefined && isSame(this.#last.packed, packed, from, until)) {
      return this.#last;
    }
    const own = packed.slice(from, until);
    const key = own.join(' ');
    let shape = this.#byKey.get(key);
    if (shape === undefined) {
      shape = new Shape(
        own,
        Array.from(own, (column) => unpackColumn(column)!),
        this.#layouts,
      );
      this.#byKey.set(key, shape);
    }
    this.#last = shape;
    return shape;
  }
}

function isSame(own: Int32Array, packed: Int32Array, from: number, until: number): boolean {
  if (own.length !== until - from) return false;
  for (let i = 0; i < own.length; i++) {
    if (own[i] !== packed[from + i]) return false;
  }
  return true;
}
