/**
 * Hashes the rows of a file, one by one and as a sequence. A row's hash covers its cells with the
 * names of their columns. It does not depend on the order of the columns, on empty cells, or on how
 * the file was saved.
 *
 * The hashes have 64 bits, in two halves. Tables store them, so they must never change.
 */
import { hash32 } from '../../base/bytes/hash.ts';

/** The length of a hash as text. */
export const HASH_CHARS = 14;

export class RowHashes {
  /** The halves of the last row's hash. */
  high = 0;
  low = 0;
  /** The number of rows so far, and the halves of their hash. */
  rows = 0;
  allHigh = 0;
  allLow = 0;
  readonly #seed: number;
  /** The hash of each column's name. */
  readonly #names: number[] = [];

  /** `shared` stands for the values that all rows have besides their cells. */
  constructor(shared: string) {
    this.#seed = hash32(shared);
  }

  /** `columns` may grow from row to row. */
  add(columns: readonly string[], cells: readonly (string | null)[]): void {
    const names = this.#names;
    while (names.length < columns.length)
      names.push(hash32(columns[names.length]!.toLowerCase(), this.#seed));
    let [highSum, lowSum] = [0, 0];
    for (let at = 0; at < cells.length; at++) {
      const cell = cells[at];
      if (cell === null || cell === undefined) continue;
      let high = names[at] ?? at;
      let low = ~high;
      for (let index = 0; index < cell.length; index++) {
        const code = cell.charCodeAt(index);
        high = Math.imul(high ^ code, 0x9e3779b1);
        high ^= high >>> 15;
        low = Math.imul(low + code, 0x85ebca77);
        low ^= low >>> 13;
      }
      highSum = (highSum + mixed(high + cell.length)) | 0;
      lowSum = (lowSum + mixed(low ^ cell.length)) | 0;
    }
    [this.high, this.low] = [highSum >>> 0, lowSum >>> 0];
    this.rows++;
    this.allHigh = mixed(this.allHigh + highSum + 1);
    this.allLow = mixed((this.allLow ^ lowSum) + this.allHigh);
  }

  get ofRow(): string {
    return hashText(this.high, this.low);
  }

  get ofAll(): string {
    return hashText(this.allHigh, this.allLow);
  }
}

export function hashText(high: number, low: number): string {
  return [high, low].map((half) => half.toString(36).padStart(HASH_CHARS / 2, '0')).join('');
}

/** Returns the low half of a hash, by which it can be looked up without being formatted. */
export function lowHalfOf(hash: string): number {
  return Number.parseInt(hash.slice(HASH_CHARS / 2), 36);
}

/** The last step of MurmurHash3, in which each bit affects all others. */
function mixed(value: number): number {
  let hash = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
