/**
 * Maps bytes that occur repeatedly (the names and tags of a series) to their decoded form, so that
 * each series is decoded once.
 *
 *   follower   clients send their series in much the same order every time: what followed the last
 *              one is compared first, and nothing is scanned or hashed when it is the one
 *   lookUp     else by the hash of the bytes
 *
 * An entry has no object but its item, so that a million of them are cheap to keep. The size is
 * limited by a budget (base/collections/cache-budget.ts), which empties the cache when necessary.
 */

import type { CacheAccount, CacheBudget } from '../collections/cache-budget.ts';
import { grownInts } from '../collections/group-table.ts';
import { copyBytes, hashBytes, isSameBytes } from './byte-ranges.ts';

const CHUNK_BYTES = 64 * 1024;
/** The integers, the slot and the reference to the item of an entry, with their spare capacity. */
const ENTRY_OVERHEAD_BYTES = 48;
/** The dimensions of one series have at most 12 KB, so longer entries are not worth keeping. */
export const ENTRY_BYTES_MAX = 16 * 1024;
/** A longer run of occupied slots is no coincidence. Such items are decoded every time. */
const PROBES_MAX = 128;
const SLOTS_MIN = 16;

/** The integers of an entry. Its range is the offset in its chunk × 2^16 + its length. */
const HASH = 0;
const CHUNK = 1;
const RANGE = 2;
const FOLLOWER = 3;
const ENTRY_INTS = 4;

export class BytesCache<Item> {
  /** End of the bytes that `follower` found. */
  end = 0;
  /** Entries are numbered from 1, so that 0 stands for none. */
  #items: (Item | undefined)[] = [undefined];
  #entries: Int32Array = new Int32Array(SLOTS_MIN * ENTRY_INTS);
  /** Open addressing, at most half full. */
  #slots = new Int32Array(SLOTS_MIN);
  #last = 0;
  #chunks: DataView[] = [];
  #used = CHUNK_BYTES;
  readonly #account: CacheAccount;
  readonly #chargeItem: (item: Item, account: CacheAccount) => void;

  /** `chargeItem` charges the memory of an item that has been added. */
  constructor(budget: CacheBudget, chargeItem: (item: Item, account: CacheAccount) => void) {
    this.#chargeItem = chargeItem;
    this.#account = budget.open(() => {
      this.#items = [undefined];
      this.#entries = new Int32Array(SLOTS_MIN * ENTRY_INTS);
      this.#slots = new Int32Array(SLOTS_MIN);
      this.#last = 0;
      this.#chunks = [];
      this.#used = CHUNK_BYTES;
    });
  }

  /** The item that last followed the previous one, if the bytes at `at` are the same. */
  follower(view: DataView, at: number): Item | undefined {
    const guess = this.#entries[this.#last * ENTRY_INTS + FOLLOWER]!;
    const length = this.#entries[guess * ENTRY_INTS + RANGE]! & 0xffff;
    if (guess === 0 || at + length > view.byteLength || !this.#isSame(guess, view, at, length))
      return undefined;
    this.#last = guess;
    this.end = at + length;
    return this.#items[guess];
  }

  /** The item for the bytes from `at` to `end`. */
  lookUp(view: DataView, at: number, end: number): Item | undefined {
    const length = end - at;
    if (length > ENTRY_BYTES_MAX) return undefined;
    const guess = this.#entries[this.#last * ENTRY_INTS + FOLLOWER]!;
    if (guess !== 0 && this.#isSame(guess, view, at, length)) return this.#follow(guess);
    const hash = hashBytes(view, at, length);
    for (let probe = 0; probe < PROBES_MAX; probe++) {
      const entry = this.#slots[(hash + probe) & (this.#slots.length - 1)]!;
      if (entry === 0) break;
      if (
        this.#entries[entry * ENTRY_INTS + HASH] === hash &&
        this.#isSame(entry, view, at, length)
      )
        return this.#follow(entry);
    }
    return undefined;
  }

  /** Keeps the item, unless its bytes are too long or the cache is full, and returns it. */
  remember(item: Item, view: DataView, at: number, end: number): Item {
    const length = end - at;
    if (length > ENTRY_BYTES_MAX || !this.#account.admits()) return item;
    const entry = this.#items.length;
    if (2 * entry >= this.#slots.length) this.#grow();
    const record = entry * ENTRY_INTS;
    this.#entries[record + HASH] = hashBytes(view, at, length);
    if (!this.#occupy(entry)) return item;
    if (this.#used + length >= CHUNK_BYTES) {
      this.#chunks.push(new DataView(new ArrayBuffer(CHUNK_BYTES)));
      this.#used = 0;
    }
    copyBytes(view, at, this.#chunks.at(-1)!, this.#used, length);
    this.#entries[record + CHUNK] = this.#chunks.length - 1;
    this.#entries[record + RANGE] = (this.#used << 16) | length;
    this.#used += length;
    this.#items.push(item);
    this.#follow(entry);
    this.#account.charge(ENTRY_OVERHEAD_BYTES + length);
    this.#chargeItem(item, this.#account);
    return item;
  }

  /** Returns its memory to the budget, which otherwise keeps it until all caches are full. */
  clear(): void {
    this.#account.clear();
  }

  #isSame(entry: number, view: DataView, at: number, length: number): boolean {
    const range = this.#entries[entry * ENTRY_INTS + RANGE]!;
    const chunk = this.#chunks[this.#entries[entry * ENTRY_INTS + CHUNK]!]!;
    return (range & 0xffff) === length && isSameBytes(chunk, range >>> 16, view, at, length);
  }

  #follow(entry: number): Item | undefined {
    this.#entries[this.#last * ENTRY_INTS + FOLLOWER] = entry;
    this.#last = entry;
    return this.#items[entry];
  }

  /** Returns false if there is no free slot near that of the entry's hash. */
  #occupy(entry: number): boolean {
    const hash = this.#entries[entry * ENTRY_INTS + HASH]!;
    for (let probe = 0; probe < PROBES_MAX; probe++) {
      const slot = (hash + probe) & (this.#slots.length - 1);
      if (this.#slots[slot] !== 0) continue;
      this.#slots[slot] = entry;
      return true;
    }
    return false;
  }

  #grow(): void {
    this.#entries = grownInts(this.#entries, this.#slots.length * ENTRY_INTS);
    this.#slots = new Int32Array(2 * this.#slots.length);
    for (let entry = 1; entry < this.#items.length; entry++) this.#occupy(entry);
  }
}
