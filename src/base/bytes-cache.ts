/**
 * Maps bytes that occur repeatedly (the names and tags of a series) to their decoded form, so that
 * each series is decoded once.
 *
 *   follower   clients send their series in much the same order every time: what followed the last
 *              one is compared first, and nothing is scanned or hashed when it is the one
 *   lookUp     else by the hash of the bytes
 *
 * Its size is limited by a budget (cache-budget.ts), which empties it when necessary.
 */
import type { CacheAccount, CacheBudget } from './cache-budget.ts';
import { isSame, type KeptBytes } from './same-bytes.ts';

const CHUNK_BYTES = 64 * 1024;
/** Heap memory of an entry, its slot in the Map, and the object around a typical item. */
const ENTRY_OVERHEAD_BYTES = 190;
const NO_CHUNK = new Uint8Array(0);
/** The dimensions of one series have at most 2 KB, so longer entries are not worth keeping. */
const ENTRY_BYTES_MAX = 16 * 1024;
/** More entries than this with one hash are no coincidence; they are decoded every time. */
const SAME_HASH_MAX = 8;

interface Entry<Item> extends KeptBytes {
  readonly item: Item;
  readonly sameHash: Entry<Item> | undefined;
  readonly depth: number;
  follower: Entry<Item> | undefined;
}

export class BytesCache<Item> {
  /** End of the bytes that `follower` found. */
  end = 0;
  #byHash = new Map<number, Entry<Item>>();
  #last: Entry<Item> | undefined;
  /** The memory into which the bytes of new entries are copied. */
  #chunk = NO_CHUNK;
  #view = new DataView(NO_CHUNK.buffer);
  #used = 0;
  readonly #account: CacheAccount;
  readonly #chargeItem: (item: Item, account: CacheAccount) => void;

  /** `chargeItem` charges the memory of an item that has been added. */
  constructor(budget: CacheBudget, chargeItem: (item: Item, account: CacheAccount) => void) {
    this.#chargeItem = chargeItem;
    this.#account = budget.open(() => {
      this.#byHash = new Map();
      this.#last = undefined;
    });
  }

  /** The item that last followed the previous one, if the bytes at `at` are the same. */
  follower(view: DataView, at: number): Item | undefined {
    const guess = this.#last?.follower;
    if (guess === undefined || !isSame(guess, view, at)) return undefined;
    this.#last = guess;
    this.end = at + guess.length;
    return guess.item;
  }

  /** The item for the bytes from `at` to `end`. */
  lookUp(view: DataView, at: number, end: number): Item | undefined {
    const length = end - at;
    if (length > ENTRY_BYTES_MAX) return undefined;
    let entry = this.#byHash.get(hashBytes(view, at, length));
    while (entry !== undefined && !(entry.length === length && isSame(entry, view, at))) {
      entry = entry.sameHash;
    }
    if (entry !== undefined) this.#follow(entry);
    return entry?.item;
  }

  /** Keeps the item, unless its bytes are too long. */
  remember(item: Item, view: DataView, at: number, end: number): void {
    const length = end - at;
    if (length > ENTRY_BYTES_MAX) return;
    const hash = hashBytes(view, at, length);
    const sameHash = this.#byHash.get(hash);
    const depth = sameHash === undefined ? 1 : sameHash.depth + 1;
    if (depth > SAME_HASH_MAX) return;
    const offset = this.#copy(new Uint8Array(view.buffer, view.byteOffset + at, length));
    const entry = { item, view: this.#view, offset, length, sameHash, depth, follower: undefined };
    this.#byHash.set(hash, entry);
    this.#follow(entry);
    this.#account.charge(ENTRY_OVERHEAD_BYTES + length);
    this.#chargeItem(item, this.#account);
  }

  #follow(entry: Entry<Item>): void {
    if (this.#last !== undefined) this.#last.follower = entry;
    this.#last = entry;
  }

  /** Copies the bytes into the current chunk, and returns their offset in it. */
  #copy(bytes: Uint8Array): number {
    if (this.#used + bytes.length > this.#chunk.length) {
      this.#chunk = new Uint8Array(CHUNK_BYTES);
      this.#view = new DataView(this.#chunk.buffer);
      this.#used = 0;
    }
    this.#chunk.set(bytes, this.#used);
    this.#used += bytes.length;
    return this.#used - bytes.length;
  }
}

function hashBytes(view: DataView, at: number, length: number): number {
  const words = at + (length & ~3);
  let hash = length;
  let i = at;
  for (; i < words; i += 4) {
    hash = Math.imul(hash ^ view.getInt32(i, true), 0x9e37_79b1);
    hash ^= hash >>> 15;
  }
  for (; i < at + length; i++) hash = Math.imul(hash ^ view.getUint8(i), 0x0100_0193);
  return hash;
}
