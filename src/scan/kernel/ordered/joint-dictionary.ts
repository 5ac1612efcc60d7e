/**
 * Presents the dictionaries of several tiles as one, without copying a string. Each has a range of
 * the codes, so equal strings may have different ones.
 */
import type { Utf8Span } from '../../../base/bytes/utf8-span.ts';
import type { ColumnDictionary, OpenTile } from '../rows/open-tile.ts';

export class JointDictionary implements ColumnDictionary {
  readonly size: number;
  readonly #tiles: readonly OpenTile[];
  readonly #firsts: readonly number[];
  readonly #byTile: ReadonlyMap<OpenTile, number>;

  constructor(tiles: readonly OpenTile[]) {
    let size = 0;
    this.#tiles = tiles;
    this.#firsts = tiles.map(({ reader }) => {
      size += reader.dictionary.size;
      return size - reader.dictionary.size;
    });
    this.#byTile = new Map(tiles.map((tile, at) => [tile, this.#firsts[at]!]));
    this.size = size;
  }

  /** Returns what is added to the codes of a tile. */
  firstOf(tile: OpenTile): number {
    return this.#byTile.get(tile)!;
  }

  text(code: number): string {
    const at = this.#find(code);
    return this.#tiles[at]!.reader.dictionary.text(code - this.#firsts[at]!);
  }

  utf8(code: number): Utf8Span {
    const at = this.#find(code);
    return this.#tiles[at]!.reader.dictionary.utf8(code - this.#firsts[at]!);
  }

  #find(code: number): number {
    let low = 0;
    for (let high = this.#firsts.length - 1; low < high; ) {
      const middle = (low + high + 1) >>> 1;
      if (this.#firsts[middle]! <= code) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}
