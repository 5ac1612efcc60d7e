/** Remembers hashes of the keys and values of rows, so that a dry run finds their conflicts. */
import { hash32 } from '../../base/bytes/hash.ts';
import { DRY_RUN_ROWS_MAX } from '../../base/limits/batch-load.ts';

type Pairs = readonly (readonly [name: string, value: string])[];

export interface ComparedRow {
  /** The dimensions, `measure_name` and `time`, in any order. */
  readonly key: Pairs;
  readonly values: Pairs;
}

/** A slot has two words for the key, of which the second is never 0, and one for the values. */
const SLOT_WORDS = 3;

export class SeenRows {
  /** Whether there were too many rows to remember them all. */
  isIncomplete = false;
  #slots = new Int32Array(SLOT_WORDS << 10);
  #count = 0;

  /** Returns how the row relates to an earlier one with its key. */
  add(row: ComparedRow): 'new' | 'equal' | 'conflict' {
    const [first, second, values] = [
      hashOf(row.key, 1),
      hashOf(row.key, 2) | 1,
      hashOf(row.values, 1),
    ];
    const at = this.#find(first, second);
    if (this.#slots[at + 1] !== 0) return this.#slots[at + 2] === values ? 'equal' : 'conflict';
    this.isIncomplete ||= this.#count === DRY_RUN_ROWS_MAX;
    if (this.isIncomplete) return 'new';
    this.#slots.set([first, second, values], at);
    if (++this.#count * SLOT_WORDS > this.#slots.length * 0.75) this.#grow();
    return 'new';
  }

  hasKeyOf({ key }: ComparedRow): boolean {
    return this.#slots[this.#find(hashOf(key, 1), hashOf(key, 2) | 1) + 1] !== 0;
  }

  #find(first: number, second: number): number {
    const slots = this.#slots;
    let at = (first & (slots.length / SLOT_WORDS - 1)) * SLOT_WORDS;
    while (slots[at + 1] !== 0 && (slots[at] !== first || slots[at + 1] !== second)) {
      at = (at + SLOT_WORDS) % slots.length;
    }
    return at;
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Int32Array(old.length * 2);
    for (let at = 0; at < old.length; at += SLOT_WORDS) {
      if (old[at + 1] !== 0)
        this.#slots.set(old.subarray(at, at + SLOT_WORDS), this.#find(old[at]!, old[at + 1]!));
    }
  }
}

function hashOf(pairs: Pairs, seed: number): number {
  return pairs.reduce((sum, [name, value]) => (sum + hash32(`${name}:${value}`, seed)) | 0, 0);
}
