/**
 * Decodes WriteRecords requests in a request thread. A slot is shared memory that holds one
 * request, from its body to its columns, until the main thread has stored it. Slots are reused.
 */
import { THREAD_WRITE_BODIES_BYTES_MAX } from '../../../base/limits/requests.ts';
import { seriesCaches } from '../../../host/memory/series-cache-limits.ts';
import { DecodedWrite, decodedMemory } from '../write-records/decoded-write.ts';
import { FastReader } from '../write-records/fast-reader.ts';
import type { FilledSlot, SlotMemory } from './call-messages.ts';
import { WORD_NUMBERS, WordWriter } from './words.ts';

const BODY_BYTES_MIN = 4 * 1024;

class Slot {
  readonly number: number;
  readonly #memory = decodedMemory(SharedArrayBuffer);
  readonly decoded = new DecodedWrite(this.#memory);
  readonly numbers = new Int32Array(new SharedArrayBuffer(WORD_NUMBERS * 4));
  body = new Uint8Array(new SharedArrayBuffer(0));
  /** The memory that the main thread has. The body and the cells move when they grow. */
  #sent: SlotMemory | undefined;

  constructor(number: number) {
    this.number = number;
  }

  /** Returns undefined if the memory has not changed since the previous call. */
  takeNewMemory(): SlotMemory | undefined {
    const [body, cells] = [this.body.buffer, this.decoded.cells.i32.buffer];
    if (this.#sent?.body === body && this.#sent.decoded.cells === cells) return undefined;
    const decoded = { columns: this.#memory.columns, cells };
    this.#sent = { body, decoded, numbers: this.numbers.buffer };
    return this.#sent;
  }
}

export class SlotWriter {
  readonly #reader = new FastReader();
  #words = new WordWriter();
  readonly #slots: Slot[] = [];
  readonly #spare: Slot[] = [];
  #bodiesBytes = 0;
  /** The size of the caches when the last slot was filled. */
  #reportedBytes = 0;

  /**
   * The result must be sent to the main thread, because it may define words. Returns undefined if
   * the request is invalid or has an unusual form, or if there is no memory for it.
   */
  fill(body: Uint8Array): FilledSlot | undefined {
    const slot = this.#spare.pop() ?? this.#newSlot();
    if (!this.#makeSpace(slot, body.length) || !this.#decode(slot, body)) {
      this.release(slot.number);
      return undefined;
    }
    const { databaseName, tableName, records, cellCount, texts } = slot.decoded;
    const cachedBytes = Math.max(0, seriesCaches.usedBytes - this.#reportedBytes);
    this.#reportedBytes = seriesCaches.usedBytes;
    return {
      slot: slot.number,
      memory: slot.takeNewMemory(),
      bodyBytes: body.length,
      databaseName,
      tableName,
      records,
      cellCount,
      texts,
      words: this.#words.write(slot.decoded, slot.numbers),
      cachedBytes,
    };
  }

  /** To be called when the main thread no longer reads the slot. */
  release(number: number): void {
    const slot = this.#slots[number]!;
    slot.decoded.release();
    this.#spare.push(slot);
  }

  clearCaches(): void {
    seriesCaches.clear();
    this.#words = new WordWriter();
    this.#reportedBytes = 0;
  }

  #newSlot(): Slot {
    const slot = new Slot(this.#slots.length);
    this.#slots.push(slot);
    return slot;
  }

  #makeSpace(slot: Slot, bodyBytes: number): boolean {
    if (bodyBytes <= slot.body.length) return true;
    const bytes = Math.max(BODY_BYTES_MIN, 2 ** Math.ceil(Math.log2(bodyBytes)));
    const total = this.#bodiesBytes - slot.body.length + bytes;
    if (total > THREAD_WRITE_BODIES_BYTES_MAX) return false;
    this.#bodiesBytes = total;
    slot.body = new Uint8Array(new SharedArrayBuffer(bytes));
    return true;
  }

  #decode(slot: Slot, body: Uint8Array): boolean {
    slot.body.set(body);
    // The decoded columns refer to the body by offsets, which are the same in the copy.
    return this.#reader.read(body, slot.decoded);
  }
}
