/**
 * A set of millions of strings in about 12 bytes each, outside the JavaScript heap. It stores
 * 60-bit hashes, so has() is wrongly true for about one absent string in 10^11 if there are ten
 * million. Use it only where that errs on the safe side or is harmless, and not for strings that
 * users choose.
 *
 * Each of its partitions is a hash table with linear probing and grows by itself, so no insertion
 * takes long.
 */
import { hash32 } from '../bytes/hash.ts';

const PARTITION_BITS = 8;
const SLOTS_MIN = 16;
const LOAD_MAX = 0.8;
const GROWTH = 1.5;

interface Partition {
  /** Zero is a free slot. A negative number is a fingerprint that has been marked. */
  slots: Float64Array;
  size: number;
}

export class FingerprintSet {
  readonly #partitions = new Map<number, Partition>();
  #size = 0;
  #marked = 0;

  /** The number of members that have not been marked. */
  get unmarked(): number {
    return this.#size - this.#marked;
  }

  add(text: string): void {
    const { partition, fingerprint, slot } = this.#find(text);
    if (partition.slots[slot] !== 0) return;
    partition.slots[slot] = fingerprint;
    this.#size += 1;
    if (++partition.size > partition.slots.length * LOAD_MAX) grow(partition);
  }

  has(text: string): boolean {
    const { partition, slot } = this.#find(text);
    return partition.slots[slot] !== 0;
  }

  /** Marks a member. Returns false if the string is not a member. */
  mark(text: string): boolean {
    const { partition, fingerprint, slot } = this.#find(text);
    if (partition.slots[slot] === 0) return false;
    if (partition.slots[slot] === fingerprint) this.#marked += 1;
    partition.slots[slot] = -fingerprint;
    return true;
  }

  isUnmarked(text: string): boolean {
    const { partition, fingerprint, slot } = this.#find(text);
    return partition.slots[slot] === fingerprint;
  }

  #find(text: string) {
    const [low, high] = [hash32(text, 0), hash32(text, 1)];
    const number = high & ((1 << PARTITION_BITS) - 1);
    let partition = this.#partitions.get(number);
    if (partition === undefined) {
      partition = { slots: new Float64Array(SLOTS_MIN), size: 0 };
      this.#partitions.set(number, partition);
    }
    const fingerprint = 1 + low + (high >>> 12) * 2 ** 32;
    return { partition, fingerprint, slot: slotOf(partition.slots, fingerprint) };
  }
}

/** Returns the slot that has the fingerprint, or else the free one where it belongs. */
function slotOf(slots: Float64Array, fingerprint: number): number {
  let slot = (fingerprint >>> 0) % slots.length;
  while (slots[slot] !== 0 && Math.abs(slots[slot]!) !== fingerprint) {
    slot = slot + 1 === slots.length ? 0 : slot + 1;
  }
  return slot;
}

function grow(partition: Partition): void {
  const slots = new Float64Array(Math.ceil(partition.slots.length * GROWTH));
  for (const value of partition.slots) {
    if (value !== 0) slots[slotOf(slots, Math.abs(value))] = value;
  }
  partition.slots = slots;
}
