/**
 * Remembers the latest signed 32-bit hashes that were added, and numbers them by their position.
 * Asked whether a hash is in a range of positions, it answers either "no" or "maybe".
 *
 * The hashes are in a ring buffer, where each links to the previous one with the same low bits.
 * Positions only increase. A hash is overwritten once CAPACITY later ones have been added.
 */
import { BATCH_RECORDS_MAX, BATCHES_IN_FLIGHT_MAX } from '../../base/limits/write.ts';

/** A power of two. Half of it holds the keys of one busy writer, and half is for other writers. */
const CAPACITY = 2 ** Math.ceil(Math.log2(2 * BATCHES_IN_FLIGHT_MAX * BATCH_RECORDS_MAX));
const MASK = CAPACITY - 1;
const NONE = -1;
/** After this many links a search answers "maybe", so that equal hashes cannot make it slow. */
const LINKS_MAX = 64;

export class RecentHashes {
  /** The number of hashes that have been added, which is the position of the next one. */
  position = 0;
  readonly #hashes = new Int32Array(CAPACITY);
  /** The position of the previous hash with the same low bits, for each of `#hashes`. */
  readonly #previous = new Float64Array(CAPACITY);
  /** The position of the latest hash, for each value of the low bits. */
  readonly #latest = new Float64Array(CAPACITY).fill(NONE);

  add(hash: number): void {
    const at = this.position & MASK;
    this.#hashes[at] = hash;
    this.#previous[at] = this.#latest[hash & MASK]!;
    this.#latest[hash & MASK] = this.position++;
  }

  /** Returns false only if the hash is at none of the positions from `since` to before `until`. */
  mayHave(hash: number, since: number, until: number): boolean {
    if (this.position - since > CAPACITY) return true;
    let at = this.#latest[hash & MASK]!;
    for (let links = 0; at >= since; links++) {
      if (links === LINKS_MAX || (at < until && this.#hashes[at & MASK] === hash)) return true;
      at = this.#previous[at & MASK]!;
    }
    return false;
  }
}
