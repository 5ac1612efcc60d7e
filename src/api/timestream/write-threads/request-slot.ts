/**
 * The main thread's side of a slot: shared memory that holds one request, from its body to its
 * decoded columns. Slots are reused, and the body buffer grows as needed.
 */
import { DecodedWrite, decodedMemory } from '../../../ingest/api.ts';
import type { DecodedHead, SlotMemory } from './protocol.ts';
import { WORD_NUMBERS, type WordReader } from './words.ts';

const BODY_BYTES_MIN = 128 * 1024;

export class RequestSlot {
  readonly number: number;
  #memory: SlotMemory;
  #body: Uint8Array;
  #numbers: Int32Array;
  #decoded: DecodedWrite;
  /** Whether the memory has yet to be sent to the thread. */
  #isNew = true;

  constructor(number: number) {
    this.number = number;
    this.#memory = {
      body: new SharedArrayBuffer(BODY_BYTES_MIN),
      decoded: decodedMemory(SharedArrayBuffer),
      numbers: new SharedArrayBuffer(WORD_NUMBERS * 4),
    };
    this.#body = new Uint8Array(this.#memory.body);
    this.#numbers = new Int32Array(this.#memory.numbers);
    this.#decoded = new DecodedWrite(this.#memory.decoded);
  }

  /** Copies the body in. Returns the memory if the thread does not have it yet. */
  fill(body: Uint8Array): SlotMemory | undefined {
    if (body.length > this.#body.length) {
      const bytes = 2 ** Math.ceil(Math.log2(body.length));
      this.#memory = { ...this.#memory, body: new SharedArrayBuffer(bytes) };
      this.#body = new Uint8Array(this.#memory.body);
      this.#isNew = true;
    }
    this.#body.set(body);
    const memory = this.#isNew ? this.#memory : undefined;
    this.#isNew = false;
    return memory;
  }

  /** The decoded request, valid until the slot is reused. */
  decoded(head: DecodedHead, words: WordReader, bodyBytes: number): DecodedWrite {
    if (head.cells !== undefined) {
      const { columns } = this.#memory.decoded;
      this.#memory = { ...this.#memory, decoded: { columns, cells: head.cells } };
      this.#decoded = new DecodedWrite(this.#memory.decoded);
    }
    const decoded = this.#decoded;
    decoded.databaseName = head.databaseName;
    decoded.tableName = head.tableName;
    decoded.records = head.records;
    decoded.cellCount = head.cellCount;
    decoded.texts.push(...head.texts);
    decoded.source = this.#body.subarray(0, bodyBytes);
    decoded.request = decoded.source;
    words.read(decoded, this.#numbers);
    return decoded;
  }

  /** Drops all references other than to shared memory. */
  clear(): void {
    this.#decoded.release();
  }
}
