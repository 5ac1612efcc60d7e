/**
 * Assigns each string one id across several tiles, each of which has its own codes. Ids start at 1,
 * and NULL is 0.
 *
 * Strings are compared byte by byte in the memory of their tiles, without being decoded, because
 * there may be as many as there are series. They are kept in an open-addressing hash table that is
 * at most half full.
 */
import { grownInts } from '../../base/collections/group-table.ts';
import type { DictionaryReader } from './dictionary.ts';

const SLOTS_MIN = 64;
/**
 * Size of the per-tile cache of recent codes; a power of two. Many series share a dimension value.
 */
const RECENT = 256;

export class TextNumbers {
  readonly #dictionaries: readonly DictionaryReader[];
  #count = 0;
  /** The slots of the hash table, which hold ids. An empty slot holds 0. */
  #slots: Int32Array = new Int32Array(0);
  /** The hash of each string, and the tile and code under which it was first seen. */
  #hashes: Int32Array = new Int32Array(0);
  #tileOf: Int32Array = new Int32Array(0);
  #codeOf: Int32Array = new Int32Array(0);
  /** For each tile, a cache of (code, id) pairs. */
  readonly #recent: readonly Int32Array[];

  constructor(dictionaries: readonly DictionaryReader[]) {
    this.#dictionaries = dictionaries;
    this.#recent = dictionaries.map(() => new Int32Array(2 * RECENT).fill(-1));
  }

  /**
   * Returns the id of the string with this code in the given tile's dictionary. The code of NULL is
   * -1.
   */
  of(tile: number, code: number): number {
    if (code < 0) return 0;
    if (this.#dictionaries.length === 1) return code + 1;
    const recent = this.#recent[tile]!;
    const at = 2 * (code & (RECENT - 1));
    if (recent[at] !== code) {
      recent[at] = code;
      recent[at + 1] = this.#numberOf(tile, code);
    }
    return recent[at + 1]!;
  }

  #numberOf(tile: number, code: number): number {
    if (this.#count * 2 >= this.#slots.length) this.#grow();
    const dictionary = this.#dictionaries[tile]!;
    const hash = dictionary.hash(code);
    const mask = this.#slots.length - 1;
    let slot = hash & mask;
    for (let number = this.#slots[slot]!; number > 0; number = this.#slots[slot]!) {
      const isSame =
        this.#hashes[number] === hash &&
        this.#dictionaries[this.#tileOf[number]!]!.isSame(this.#codeOf[number]!, dictionary, code);
      if (isSame) return number;
      slot = (slot + 1) & mask;
    }
    const number = ++this.#count;
    this.#slots[slot] = number;
    this.#hashes[number] = hash;
    this.#tileOf[number] = tile;
    this.#codeOf[number] = code;
    return number;
  }

  #grow(): void {
    const slots = Math.max(SLOTS_MIN, this.#slots.length * 2);
    this.#slots = new Int32Array(slots);
    // Ids start at 1.
    const numbers = slots / 2 + 1;
    this.#hashes = grownInts(this.#hashes, numbers);
    this.#tileOf = grownInts(this.#tileOf, numbers);
    this.#codeOf = grownInts(this.#codeOf, numbers);
    for (let number = 1; number <= this.#count; number++) {
      let slot = this.#hashes[number]! & (slots - 1);
      while (this.#slots[slot]! > 0) slot = (slot + 1) & (slots - 1);
      this.#slots[slot] = number;
    }
  }
}
