/**
 * Assigns dense slot numbers to distinct group keys, in order of first appearance. A key is a
 * combination of 32-bit integers: the ids of its strings, and the two halves of its time bin.
 *
 *   slotOf([3, 17]) ─► 0    slotOf([4, 17]) ─► 1    slotOf([3, 17]) ─► 0
 *
 * Slots are stored in an open-addressing hash table with a load factor of at most 0.5.
 */
const BUCKETS_MIN = 64;

export class GroupTable {
  count = 0;
  /** The combinations, with one array for each of their integers, which is indexed by slot. */
  readonly cells: Int32Array[];
  /** Each bucket of the hash table holds a slot number plus 1, or 0 if it is empty. */
  #buckets: Int32Array;

  /** `expected` is an estimate of the number of combinations. */
  constructor(width: number, expected = 0) {
    const buckets = 2 ** Math.ceil(Math.log2(Math.max(BUCKETS_MIN, expected * 2 + 2)));
    this.#buckets = new Int32Array(buckets);
    this.cells = Array.from({ length: width }, () => new Int32Array(buckets / 2));
  }

  /** Number of slots that are allocated. */
  get capacity(): number {
    return this.#buckets.length / 2;
  }

  /** Removes all combinations, but keeps the allocated memory. */
  clear(): void {
    this.count = 0;
    this.#buckets.fill(0);
  }

  slotOf(combination: Int32Array): number {
    const bucket = this.#bucketOf(combination);
    const stored = this.#buckets[bucket]!;
    if (stored > 0) return stored - 1;
    const slot = this.count++;
    for (let at = 0; at < combination.length; at++) this.cells[at]![slot] = combination[at]!;
    this.#buckets[bucket] = slot + 1;
    if (this.count === this.capacity) this.#grow();
    return slot;
  }

  /** Returns the bucket that holds the combination, or the empty bucket where it belongs. */
  #bucketOf(combination: Int32Array): number {
    const mask = this.#buckets.length - 1;
    let hash = 0;
    for (let at = 0; at < combination.length; at++) {
      hash = Math.imul(hash ^ combination[at]!, 0x9e3779b1);
      hash ^= hash >>> 15;
    }
    let bucket = hash & mask;
    for (let slot = this.#buckets[bucket]!; slot > 0; slot = this.#buckets[bucket]!) {
      if (this.#has(slot - 1, combination)) break;
      bucket = (bucket + 1) & mask;
    }
    return bucket;
  }

  #has(slot: number, combination: Int32Array): boolean {
    for (let at = 0; at < combination.length; at++) {
      if (this.cells[at]![slot] !== combination[at]) return false;
    }
    return true;
  }

  #grow(): void {
    this.#buckets = new Int32Array(this.#buckets.length * 2);
    for (const [at, cells] of this.cells.entries())
      this.cells[at] = grownInts(cells, this.capacity);
    const combination = new Int32Array(this.cells.length);
    for (let slot = 0; slot < this.count; slot++) {
      for (let at = 0; at < combination.length; at++) combination[at] = this.cells[at]![slot]!;
      this.#buckets[this.#bucketOf(combination)] = slot + 1;
    }
  }
}

export function grownInts(old: Int32Array, length: number): Int32Array {
  const grown = new Int32Array(length);
  grown.set(old);
  return grown;
}
