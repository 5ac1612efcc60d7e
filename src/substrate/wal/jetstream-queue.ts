/** Queues entries for sending. Batches small entries and splits those too large for one message. */
import type { LogIndex } from '../../base/brand.ts';
import { LOG_MESSAGE_BYTES_AIM, LOG_MESSAGE_BYTES_MAX } from '../../base/limits/substrate.ts';
import { type Batch, ENTRY_LENGTH_BYTES, MESSAGE_HEADER_BYTES } from './jetstream-format.ts';

/** The largest payload that fits into one message. */
const PIECE_BYTES_MAX = LOG_MESSAGE_BYTES_MAX - MESSAGE_HEADER_BYTES - ENTRY_LENGTH_BYTES;

interface Waiter {
  resolve(): void;
  reject(error: Error): void;
}

export interface QueuedBatch extends Pick<Batch, 'kind' | 'index' | 'entries'> {
  readonly bytes: number;
  /** Callers that wait until the batch is durable. */
  readonly waiters: readonly Waiter[];
}

interface QueuedEntry {
  /** The part of the entry that has not been taken yet. */
  payload: Uint8Array;
  readonly waiter: Waiter;
}

export class AppendQueue {
  readonly #entries: QueuedEntry[] = [];
  #bytes = 0;
  /** Index of the first waiting entry. */
  #index: LogIndex;
  /** Whether the first pieces of the first entry have been taken already. */
  #begun = false;
  /** Callers that wait for the next batch, whatever it contains. */
  #markers: Waiter[] = [];

  constructor(index: LogIndex) {
    this.#index = index;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get isEmpty(): boolean {
    return this.#entries.length === 0 && this.#markers.length === 0;
  }

  /** Resolves when the entry is durable. Its bytes are copied. */
  add(entry: Uint8Array): Promise<void> {
    this.#bytes += entry.length;
    const payload = new Uint8Array(entry);
    return new Promise((resolve, reject) => {
      this.#entries.push({ payload, waiter: { resolve, reject } });
    });
  }

  /** Resolves once a batch taken after this call is durable. */
  mark(): Promise<void> {
    return new Promise((resolve, reject) => this.#markers.push({ resolve, reject }));
  }

  take(): QueuedBatch {
    const first = this.#entries[0];
    const batch =
      first !== undefined && (this.#begun || first.payload.length > PIECE_BYTES_MAX)
        ? this.#takePiece(first)
        : this.#takeWhole();
    this.#bytes -= batch.bytes;
    return { ...batch, waiters: [...batch.waiters, ...this.#markers.splice(0)] };
  }

  /** Removes everything, and rejects the promises of all waiting callers. */
  fail(error: Error): void {
    for (const { waiter } of this.#entries.splice(0)) waiter.reject(error);
    for (const marker of this.#markers.splice(0)) marker.reject(error);
    this.#bytes = 0;
  }

  #takePiece(entry: QueuedEntry): QueuedBatch {
    const index = this.#index;
    const piece = entry.payload.subarray(0, PIECE_BYTES_MAX);
    entry.payload = entry.payload.subarray(PIECE_BYTES_MAX);
    this.#begun = entry.payload.length > 0;
    const taken = { index, entries: [piece], bytes: piece.length };
    if (this.#begun) return { kind: 'piece', ...taken, waiters: [] };
    this.#entries.shift();
    this.#index = (index + 1) as LogIndex;
    return { kind: 'last piece', ...taken, waiters: [entry.waiter] };
  }

  #takeWhole(): QueuedBatch {
    let count = 0;
    let bytes = 0;
    let capacity = PIECE_BYTES_MAX;
    for (const { payload } of this.#entries) {
      if (bytes >= LOG_MESSAGE_BYTES_AIM || payload.length > capacity) break;
      count += 1;
      bytes += payload.length;
      capacity -= payload.length + ENTRY_LENGTH_BYTES;
    }
    const taken = this.#entries.splice(0, count);
    const index = this.#index;
    this.#index = (index + count) as LogIndex;
    const entries = taken.map(({ payload }) => payload);
    return { kind: 'entries', index, entries, bytes, waiters: taken.map(({ waiter }) => waiter) };
  }
}
