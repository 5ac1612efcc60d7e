/** Gives the main thread the writes that one request thread has decoded (slot-writer.ts). */
import { assertDefined } from '../../../base/assert.ts';
import type { CacheAccount } from '../../../base/collections/cache-budget.ts';
import { seriesCaches } from '../../../host/memory/series-cache-limits.ts';
import { DecodedWrite } from '../write-records/decoded-write.ts';
import type { FilledSlot } from './call-messages.ts';
import { WordReader } from './words.ts';

interface Slot {
  readonly body: Uint8Array;
  readonly numbers: Int32Array;
  readonly decoded: DecodedWrite;
}

export class SlotReader {
  readonly #slots: Slot[] = [];
  #words = new WordReader();
  /** Covers the thread's caches, and their mirror in `#words`. */
  readonly #account: CacheAccount;

  /** `requestClear` asks the thread to empty its caches, when the budget of all caches is full. */
  constructor(requestClear: () => void) {
    this.#account = seriesCaches.open(requestClear);
  }

  /** Every filled slot must be read, in order. The caller releases the result. */
  read(filled: FilledSlot): DecodedWrite {
    const { memory, words, cachedBytes } = filled;
    if (memory !== undefined) {
      this.#slots[filled.slot] = {
        body: new Uint8Array(memory.body),
        numbers: new Int32Array(memory.numbers),
        decoded: new DecodedWrite(memory.decoded),
      };
    }
    if (words !== undefined) this.#words.learn(words, this.#account);
    if (cachedBytes > 0) this.#account.charge(cachedBytes);
    const { body, numbers, decoded } = assertDefined(this.#slots[filled.slot], 'a slot');
    decoded.databaseName = filled.databaseName;
    decoded.tableName = filled.tableName;
    decoded.records = filled.records;
    decoded.cellCount = filled.cellCount;
    for (const text of filled.texts) decoded.texts.push(text);
    decoded.source = body.subarray(0, filled.bodyBytes);
    this.#words.read(decoded, numbers);
    return decoded;
  }

  /** To be called when the thread has emptied its caches. */
  forgetWords(): void {
    this.#words = new WordReader();
  }

  /** Returns the memory of the thread's caches to the budget. */
  close(): void {
    this.#account.clear();
  }
}
