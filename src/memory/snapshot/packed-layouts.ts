/**
 * The layouts of a snapshot as integers, which can be posted to a thread: for each layout the
 * number of its columns, then every column packed (shape.ts).
 *
 * Many small queries each take a snapshot, usually with a single layout. So a layout is packed only
 * once, and an array that was not posted is unpacked only once.
 */
import { assertDefined } from '../../base/assert.ts';
import { ChunkLayout, type ColumnDefinition } from '../chunks/layout.ts';
import { packColumn, unpackColumn } from '../chunks/shape.ts';

const PACKED = new WeakMap<ChunkLayout, Int32Array>();
const UNPACKED = new WeakMap<Int32Array, SnapshotLayouts>();
/** More than the slices of one vector, each of which is visited once per column. */
const CACHED_MAX = 4096;

/** The result is shared: do not change or transfer it. */
export function packLayouts(layouts: readonly ChunkLayout[]): Int32Array {
  if (layouts.length === 1) return packLayout(layouts[0]!);
  const packed = new Int32Array(layouts.reduce((sum, { columns }) => sum + 1 + columns.length, 0));
  let at = 0;
  for (const layout of layouts) {
    packed.set(packLayout(layout), at);
    at += 1 + layout.columns.length;
  }
  return packed;
}

function packLayout(layout: ChunkLayout): Int32Array {
  let packed = PACKED.get(layout);
  if (packed === undefined) {
    packed = new Int32Array([layout.columns.length, ...layout.columns.map(packColumn)]);
    PACKED.set(layout, packed);
  }
  return packed;
}

/** Returns the layouts of a snapshot. Their ids are their indexes. */
export function unpackLayouts(packed: Int32Array): SnapshotLayouts {
  let layouts = UNPACKED.get(packed);
  if (layouts === undefined) {
    layouts = new SnapshotLayouts(packed);
    UNPACKED.set(packed, layouts);
  }
  return layouts;
}

/** Unpacks layouts on demand and keeps only some, because every row may have its own. */
export class SnapshotLayouts {
  readonly #packed: Int32Array;
  /** The position of each layout's column count. */
  readonly #starts: number[] = [];
  /** Indexed by the low bits of the id. Neighbouring slices have neighbouring ids. */
  #cached: (ChunkLayout | undefined)[];

  constructor(packed: Int32Array) {
    this.#packed = packed;
    for (let at = 0; at < packed.length; at += 1 + packed[at]!) this.#starts.push(at);
    this.#cached = new Array(Math.min(this.#starts.length, CACHED_MAX)).fill(undefined);
  }

  get(id: number): ChunkLayout {
    const slot = id < this.#cached.length ? id : id % CACHED_MAX;
    const cached = this.#cached[slot];
    if (cached?.id === id) return cached;
    const layout = new ChunkLayout(id, Array.from(this.#columnsOf(id), columnOf));
    this.#cached[slot] = layout;
    return layout;
  }

  /** Unpacks and retains all layouts, for readers that go through all slices repeatedly. */
  all(): readonly ChunkLayout[] {
    const layouts = this.#starts.map((_, id) => this.get(id));
    this.#cached = layouts;
    return layouts;
  }

  #columnsOf(id: number): Int32Array {
    const start = this.#starts[id]!;
    return this.#packed.subarray(start + 1, start + 1 + this.#packed[start]!);
  }
}

function columnOf(packed: number): ColumnDefinition {
  return assertDefined(unpackColumn(packed), 'a column');
}
