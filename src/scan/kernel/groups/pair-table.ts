/**
 * A hash table that numbers pairs of integers 0, 1, 2 … in order of first appearance.
 * value-groups.ts uses it to combine two GROUP BY keys into one integer, and
 * states/distinct-texts.ts for its sparse bitmaps.
 *
 * Unlike a GroupTable, it stores the pairs in its buckets, so a lookup touches one cache line, and
 * it can number a whole array of pairs in one call.
 */
import { grownInts } from '../../../base/collections/group-table.ts';
import type { RowRange } from '../rows/column-view.ts';

/** A bucket has a pair, and one more than its number. That is 0 in an empty bucket. */
const BUCKET_INTS = 3;
const BUCKETS_MIN = 64;
/**
 * If both integers fit this many bits, numberAll() finds their pair in an array, without hashing.
 */
const SMALL_BITS = 7;

export class PairTable {
  count = 0;
  /** The pairs by their numbers. The arrays are replaced when they grow. */
  lefts: Int32Array = new Int32Array(BUCKETS_MIN / 2);
  rights: Int32Array = new Int32Array(BUCKETS_MIN / 2);
  #buckets = new Int32Array(BUCKETS_MIN * BUCKET_INTS);
  /** One more than the number of each small pair, or 0. */
  #small: Int32Array | undefined;
  /** The hash is shifted by this many bits. */
  #shift = Math.clz32(BUCKETS_MIN - 1);

  /** Replaces each of `rights` in the range with the number of its pair. */
  numberAll(lefts: Int32Array, rights: Int32Array, { from, until }: RowRange): void {
    this.#small ??= new Int32Array(1 << (2 * SMALL_BITS));
    const small = this.#small;
    for (let at = from; at < until;) {
      // This loop over known small pairs makes no calls, so V8 loads its arrays only once.
      for (; at < until; at++) {
        const left = lefts[at]!;
        const right = rights[at]!;
        const known = (left | right) >> SMALL_BITS ? 0 : small[(left << SMALL_BITS) | right]!;
        if (known === 0) break;
        rights[at] = known - 1;
      }
      if (at === until) return;
      const left = lefts[at]!;
      const right = rights[at]!;
      const number = this.numberOf(left, right);
      if ((left | right) >> SMALL_BITS === 0) small[(left << SMALL_BITS) | right] = number + 1;
      do rights[at++] = number;
      while (at < until && rights[at] === right && lefts[at] === left);
    }
  }

  numberOf(left: number, right: number): number {
    const bucket = this.#bucketOf(left, right);
    const stored = this.#buckets[bucket + 2]!;
    return stored > 0 ? stored - 1 : this.#add(bucket, left, right);
  }

  /** Returns the offset of the pair's bucket, or of the empty one where it belongs. */
  #bucketOf(left: number, right: number): number {
    const buckets = this.#buckets;
    const hash = Math.imul(Math.imul(left, 0x85ebca6b) + right, 0x9e3779b1);
    let bucket = (hash >>> this.#shift) * BUCKET_INTS;
    while (
      buckets[bucket + 2] !== 0 &&
      (buckets[bucket] !== left || buckets[bucket + 1] !== right)
    ) {
      bucket += BUCKET_INTS;
      if (bucket === buckets.length) bucket = 0;
    }
    return bucket;
  }

  #add(bucket: number, left: number, right: number): number {
    const number = this.count++;
    this.lefts[number] = left;
    this.rights[number] = right;
    this.#store(bucket, number);
    if (this.count === this.lefts.length) this.#grow();
    return number;
  }

  #store(bucket: number, number: number): void {
    this.#buckets[bucket] = this.lefts[number]!;
    this.#buckets[bucket + 1] = this.rights[number]!;
    this.#buckets[bucket + 2] = number + 1;
  }

  #grow(): void {
    this.lefts = grownInts(this.lefts, 2 * this.count);
    this.rights = grownInts(this.rights, 2 * this.count);
    this.#buckets = new Int32Array(2 * this.#buckets.length);
    this.#shift--;
    for (let number = 0; number < this.count; number++) {
      this.#store(this.#bucketOf(this.lefts[number]!, this.rights[number]!), number);
    }
  }
}
