/** Reads the layouts of a tile from shared memory (layouts.ts). It works on any thread. */
import { InternCursor } from '../series/intern-table.ts';
import { ChunkLayout, ENCODING_SHIFT, plainIdOf } from './layout.ts';
import type { Address, Slabs } from './slabs.ts';

/** The intern table of the packed forms. The ids of the plain layouts are below `size`. */
export interface LayoutsRoot {
  readonly directory: Address;
  readonly size: number;
}

/** More than the slices of one vector, each of which is visited once per column; a power of two. */
const CACHED_MAX = 4096;

/** There are fewer encodings than this odd factor, which maps consecutive ids to distinct slots. */
function cacheSlotOf(id: number): number {
  return (7 * plainIdOf(id) + (id >> ENCODING_SHIFT)) & (CACHED_MAX - 1);
}

export class LayoutReader {
  readonly #slabs: Slabs;
  readonly #root: LayoutsRoot;
  readonly #cursor: InternCursor;
  readonly #cached: (ChunkLayout | undefined)[] = [];

  constructor(slabs: Slabs, root: LayoutsRoot) {
    this.#slabs = slabs;
    this.#root = root;
    this.#cursor = new InternCursor(slabs);
  }

  /** Two calls with the same id may return different objects. */
  get(id: number): ChunkLayout {
    const cached = this.#cached[cacheSlotOf(id)];
    return cached?.id === id ? cached : this.#read(id);
  }

  #read(id: number): ChunkLayout {
    const cursor = this.#cursor;
    cursor.seek(this.#root.directory, plainIdOf(id));
    const layout = new ChunkLayout(id, this.#slabs.i32[cursor.slab]!, cursor.from >>> 2);
    const slot = cacheSlotOf(id);
    // Filling the gap keeps the array dense, which makes it faster to index.
    while (this.#cached.length <= slot) this.#cached.push(undefined);
    this.#cached[slot] = layout;
    return layout;
  }
}
