/** Reads the layouts of a tile from shared memory (layouts.ts). It works on any thread. */
import { InternCursor } from '../series/intern-table.ts';
import { ChunkLayout } from './layout.ts';
import type { Address, Slabs } from './slabs.ts';

/** The intern table of the packed forms. The ids of the layouts are below `size`. */
export interface LayoutsRoot {
  readonly directory: Address;
  readonly size: number;
}

/** More than the slices of one vector, each of which is visited once per column; a power of two. */
const CACHED_MAX = 4096;

export class LayoutReader {
  readonly #slabs: Slabs;
  readonly #root: LayoutsRoot;
  readonly #cursor: InternCursor;
  /** Indexed by the low bits of the id. */
  readonly #cached: (ChunkLayout | undefined)[] = [];

  constructor(slabs: Slabs, root: LayoutsRoot) {
    this.#slabs = slabs;
    this.#root = root;
    this.#cursor = new InternCursor(slabs);
  }

  /** Two calls with the same id may return different objects. */
  get(id: number): ChunkLayout {
    const cached = this.#cached[id & (CACHED_MAX - 1)];
    return cached?.id === id ? cached : this.#read(id);
  }

  #read(id: number): ChunkLayout {
    const cursor = this.#cursor;
    cursor.seek(this.#root.directory, id);
    const layout = new ChunkLayout(id, this.#slabs.i32[cursor.slab]!, cursor.from >>> 2);
    const slot = id & (CACHED_MAX - 1);
    // Filling the gap keeps the array dense, which makes it faster to index.
    while (this.#cached.length <= slot) this.#cached.push(undefined);
    this.#cached[slot] = layout;
    return layout;
  }
}
