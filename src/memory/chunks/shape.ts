/**
 * A shape is the sequence of columns to which the cells of a row belong, with its mapping to chunk
 * layouts.
 *
 * A client sends all rows of a measure in one shape, so two things are computed once per shape: the
 * slot of a layout for each cell, and the slots that stay NULL. Shapes belong to a tile. They
 * are only a cache, which is emptied when it is full, because rows with changing fields can have
 * any number of shapes.
 */

import { TILE_SHAPES_BYTES_MAX } from '../../base/limits/store.ts';
import { LOAD_COLUMN_ID } from '../../base/rows/hidden-columns.ts';
import type { IndexMemory } from './arena.ts';
import { type ChunkLayout, plainIdOf } from './layout.ts';
import { type ColumnDefinition, unpackColumn } from './packed-column.ts';

/** Heap memory of a shape or a mapping, and of each number in their arrays. */
const OBJECT_BYTES = 400;
const NUMBER_BYTES = 8;

/** Says where the cells of a shape go in a chunk of a layout. */
export interface ShapeMapping {
  /** For each cell: the bytes per row before its slot, and its size. */
  readonly before: readonly number[];
  readonly cellBytes: readonly number[];
  /** Whether all cells have 8 bytes. */
  readonly wide: boolean;
  /** Slots of the layout for which the shape has no cell. */
  readonly absent: readonly number[];
}

export class Shape {
  readonly columns: readonly ColumnDefinition[];
  readonly packed: readonly number[];
  /** Indexes of the cells that hold strings. */
  readonly textCells: readonly number[];
  /** Whether the rows have the id of a load. */
  readonly isOfLoad: boolean;
  /** The layout of new series with this shape, once there has been one. */
  firstLayout: ChunkLayout | undefined = undefined;
  readonly #charge: (bytes: number) => void;
  /** The mapping that was used last. It is null when the layout lacks a column. */
  #lastLayout = -1;
  #last: ShapeMapping | null = null;
  /** All mappings by the ids of plain layouts, once there is more than one. */
  #mappings: Map<number, ShapeMapping | null> | undefined;

  constructor(packed: readonly number[], charge: (bytes: number) => void) {
    this.packed = packed;
    this.#charge = charge;
    this.columns = packed.map((column) => unpackColumn(column)!);
    this.textCells = this.columns.flatMap(({ type }, cell) => (type === 'varchar' ? cell : []));
    this.isOfLoad = this.columns.some(({ id }) => id === LOAD_COLUMN_ID);
    charge(OBJECT_BYTES + NUMBER_BYTES * 4 * packed.length);
  }

  mapping(layout: ChunkLayout): ShapeMapping | null {
    if (plainIdOf(layout.id) !== this.#lastLayout) this.#switchTo(layout);
    return this.#last;
  }

  #switchTo(layout: ChunkLayout): void {
    const id = plainIdOf(layout.id);
    if (this.#lastLayout >= 0) this.#mappings ??= new Map([[this.#lastLayout, this.#last]]);
    let mapping = this.#mappings?.get(id);
    if (mapping === undefined) {
      mapping = this.#map(layout);
      this.#mappings?.set(id, mapping);
      const numbers = mapping === null ? 0 : 2 * layout.width;
      this.#charge(OBJECT_BYTES + NUMBER_BYTES * numbers);
    }
    this.#lastLayout = id;
    this.#last = mapping;
  }

  #map(layout: ChunkLayout): ShapeMapping | null {
    const slots = this.columns.map((column) => layout.slotOf(column.id));
    if (slots.includes(-1)) return null;
    const cellBytes = slots.map((slot) => layout.cellBytesAt(slot));
    const isAbsent = new Array<boolean>(layout.width).fill(true);
    for (const slot of slots) isAbsent[slot] = false;
    const absent: number[] = [];
    for (let slot = 0; slot < isAbsent.length; slot++) if (isAbsent[slot]) absent.push(slot);
    return {
      before: slots.map((slot) => layout.rowBytesBefore(slot)),
      cellBytes,
      wide: cellBytes.every((bytes) => bytes === 8),
      absent,
    };
  }
}

export class Shapes {
  readonly #memory: Pick<IndexMemory, 'charge'>;
  readonly #byKey = new Map<string, Shape>();
  #last: Shape | undefined;
  #bytes = 0;
  readonly #charge = (bytes: number): void => {
    this.#bytes += bytes;
    this.#memory.charge(bytes);
  };

  constructor(memory: Pick<IndexMemory, 'charge'>) {
    this.#memory = memory;
  }

  /** The shape of `packed[from … until)`. The columns have been checked when the entry was read. */
  intern(packed: Int32Array, from: number, until: number): Shape {
    if (this.#last !== undefined && isSame(this.#last.packed, packed, from, until)) {
      return this.#last;
    }
    const own = new Array<number>(until - from);
    for (let at = from; at < until; at++) own[at - from] = packed[at]!;
    const key = own.join(' ');
    let shape = this.#byKey.get(key);
    if (shape === undefined) {
      shape = new Shape(own, this.#charge);
      this.#byKey.set(key, shape);
    }
    this.#last = shape;
    return shape;
  }

  /** Empties the cache if it is full. Call it while none of its shapes is in use. */
  trim(): void {
    if (this.#bytes <= TILE_SHAPES_BYTES_MAX) return;
    this.#byKey.clear();
    this.#last = undefined;
    this.#charge(-this.#bytes);
  }
}

function isSame(own: readonly number[], packed: Int32Array, from: number, until: number): boolean {
  if (own.length !== until - from) return false;
  for (let i = 0; i < own.length; i++) {
    if (own[i] !== packed[from + i]) return false;
  }
  return true;
}
