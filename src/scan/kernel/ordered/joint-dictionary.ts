/**
 * Presents the string dictionaries of several tiles as one, without copying a string. A tile (a
 * part of a table in memory) stores each string as an integer code into its own dictionary. The
 * batches of window functions and ASOF joins (batch.ts) mix rows of many tiles in one column, so
 * they need codes that are valid across tiles.
 *
 * Each tile gets its own range of codes: with dictionaries of 3 and 5 strings, code 1 of the second
 * tile becomes 4. Equal strings may therefore have different codes.
 */
import type { Utf8Span } from '../../../base/bytes/utf8-span.ts';
import type { ColumnDictionary, OpenTile } from '../rows/open-tile.ts';

export class JointDictionary implements ColumnDictionary {
  readonly size: number;
  readonly #tiles: readonly OpenTile[];
  /** The first joint code of each tile. */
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

  /** Returns the offset that turns a code of this tile into a joint code. */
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

  /** Returns the index of the tile to which a joint code belongs, by binary search. */
  #find(code: number): number {
    let low = 0;
    for (let high = this.#firsts.length - 1; low < high;) {
      const middle = (low + high + 1) >>> 1;
      if (this.#firsts[middle]! <= code) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}
