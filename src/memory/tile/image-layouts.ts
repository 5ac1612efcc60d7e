/** The layouts of an image: only those of its rows, numbered in order of appearance. */
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { ChunkLayout, packedLayoutOf, plainIdOf } from '../chunks/layout.ts';

export class ImageLayouts {
  readonly all: ChunkLayout[] = [];
  readonly #columns: ReadonlySet<number> | undefined;
  /** By the ids of the tile's layouts. */
  readonly #byId = new Map<number, ChunkLayout>();

  /** `columns` has the ids of the measure columns that the image keeps, by default all. */
  constructor(columns?: ReadonlySet<number>) {
    this.#columns = columns;
  }

  /** Returns the image's layout, which is plain, for a layout of the tile. */
  of(layout: ChunkLayout): ChunkLayout {
    let own = this.#byId.get(plainIdOf(layout.id));
    if (own === undefined) {
      const kept = layout.columns().filter(({ id }) => this.#columns?.has(id) !== false);
      own = ChunkLayout.of(this.all.length, kept);
      this.all.push(own);
      this.#byId.set(plainIdOf(layout.id), own);
    }
    return own;
  }

  packed(): Int32Array {
    const packed = new Int32Array(sumOf(this.all, ({ width }) => 1 + width));
    let at = 0;
    for (const layout of this.all) {
      packed.set(packedLayoutOf(layout.columns()), at);
      at += 1 + layout.width;
    }
    return packed;
  }
}

/** Reverses ImageLayouts.packed(). */
export function unpackLayouts(packed: Int32Array): readonly ChunkLayout[] {
  const layouts: ChunkLayout[] = [];
  for (let at = 0; at < packed.length; at += 1 + packed[at]!) {
    layouts.push(new ChunkLayout(layouts.length, packed, at));
  }
  return layouts;
}
