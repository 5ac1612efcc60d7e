/**
 * Finds the last row of a batch for a point, that is, a (series, time) pair. It is built only for
 * batches that need it.
 */
import type { WriteBatch } from '../log/write-batch.ts';

export class PointIndex {
  readonly #batch: WriteBatch;
  /** A hash table with open addressing, at most half full. It holds row + 1. */
  readonly #slots: Int32Array;

  constructor(batch: WriteBatch) {
    this.#batch = batch;
    let size = 16;
    while (size < batch.rows * 2) size *= 2;
    this.#slots = new Int32Array(size);
  }

  /** The row that was last put for the same point, or -1. */
  find(row: number): number {
    return this.#slots[this.#slotOfRow(row)]! - 1;
  }

  /** Whether a row was put for the point. */
  has(series: number, lo: number, hi: number): boolean {
    return this.#slots[this.#slotOf(series, lo, hi)] !== 0;
  }

  put(row: number): void {
    this.#slots[this.#slotOfRow(row)] = row + 1;
  }

  #slotOfRow(row: number): number {
    const { seriesId, time } = this.#batch;
    return this.#slotOf(seriesId[row]!, time.i32[row * 2]!, time.i32[row * 2 + 1]!);
  }

  /** The slot of the point, or the free one where it belongs. */
  #slotOf(id: number, lo: number, hi: number): number {
    const mask = this.#slots.length - 1;
    const { seriesId, time } = this.#batch;
    let hash = Math.imul(id ^ Math.imul(lo, 0x9e3779b1) ^ Math.imul(hi, 0x85ebca6b), 0xc2b2ae35);
    hash ^= hash >>> 15;
    for (let at = hash & mask; ; at = (at + 1) & mask) {
      const other = this.#slots[at]! - 1;
      if (other < 0) return at;
      if (seriesId[other] !== id) continue;
      if (time.i32[other * 2] === lo && time.i32[other * 2 + 1] === hi) return at;
    }
  }
}
