/**
 * Decides which messages of a stream are entries of the guarded log:
 *
 *   message      1  2  3  4  5  6      Each message carries the position its writer expected.
 *   position     0  1  1  2  1  3      It is an entry if that is the next position. It is ignored
 *   entry        0  1  -  2  -  3      if a faster writer or a duplicate has taken the position.
 *
 * Every reader that processes the stream in order finds the same entries. The stream therefore need
 * not arbitrate, and a message whose acknowledgement was lost can simply be resent.
 *
 * Each message also identifies the preceding append. If a replica stored a different message there,
 * the next message reveals it, and the replica must not be read (ReplicaDiverged).
 *
 * Reading starts at the oldest message still in the stream. While messages are being deleted one by
 * one, that may be a message that was never an entry. The next entry then does not chain to it, and
 * is taken as the first entry instead.
 */
import type { LogIndex } from '../../base/brand.ts';
import { METADATA_CACHED_BYTES_MAX } from '../../base/limits/substrate.ts';

export interface StreamMessage {
  /** The message's sequence number in the stream. */
  readonly sequence: number;
  readonly position: LogIndex;
  /** Identifies the append among others at the same position. */
  readonly append: string;
  /** Identifies the append at the previous position. */
  readonly after: string;
  readonly payload: Uint8Array;
}

interface Entry {
  readonly sequence: number;
  readonly append: string;
  /** Only the newest entries keep their payload. */
  payload: Uint8Array | undefined;
}

/** Thrown when the messages of this replica differ from the acknowledged ones. */
export class ReplicaDiverged extends Error {
  override readonly name = 'ReplicaDiverged';
}

export class StreamEntries {
  readonly #entries = new Map<LogIndex, Entry>();
  #first: LogIndex | undefined;
  /** Whether an entry has followed the first one, or the first one begins the stream. */
  #isFirstCertain = false;
  #next = 0 as LogIndex;
  #sequence = 0;
  /** The oldest entry whose payload is kept. */
  #cachedFrom = 0 as LogIndex;
  #cachedBytes = 0;

  get first(): LogIndex {
    return this.#first ?? this.#next;
  }

  /** The position after the last entry. */
  get next(): LogIndex {
    return this.#next;
  }

  /** Sequence of the last message, whether it was an entry or not. */
  get sequence(): number {
    return this.#sequence;
  }

  /** Identifies the newest entry. */
  get newest(): string {
    return this.at((this.#next - 1) as LogIndex)?.append ?? '';
  }

  at(index: LogIndex): Readonly<Entry> | undefined {
    return this.#entries.get(index);
  }

  /** Adds the next message of the stream, and returns whether it is an entry. */
  add({ sequence, position, append, after, payload }: StreamMessage): boolean {
    const isNext = position === this.#next && after === this.newest;
    const isMissed = position >= this.#next && !isNext;
    if (this.#first === undefined || (isMissed && !this.#isFirstCertain)) {
      this.#beginAt(position);
      this.#isFirstCertain = sequence === 1;
    } else if (isMissed) {
      throw new ReplicaDiverged(
        `message ${sequence}, for position ${position}, was sent after ${after}; ` +
          `there is ${this.newest}, and the next position is ${this.#next}`,
      );
    } else {
      this.#isFirstCertain ||= isNext;
    }
    this.#sequence = sequence;
    if (position !== this.#next) return false;
    // The payload is a part of all that the connection has read with it, which must not be kept.
    this.#entries.set(position, { sequence, append, payload: new Uint8Array(payload) });
    this.#next = (position + 1) as LogIndex;
    this.#cachedBytes += payload.length;
    while (this.#cachedBytes > METADATA_CACHED_BYTES_MAX) this.#dropPayload();
    return true;
  }

  /** Records that the stream was truncated and now starts at this sequence. */
  trimmed(firstSequence: number): void {
    if (this.#first === undefined) this.#sequence = Math.max(0, firstSequence - 1);
    for (const [index, entry] of this.#entries) {
      if (entry.sequence >= firstSequence) break;
      if (entry.payload !== undefined) this.#dropPayload();
      this.#entries.delete(index);
      this.#first = (index + 1) as LogIndex;
    }
  }

  #beginAt(position: LogIndex): void {
    this.#entries.clear();
    this.#cachedBytes = 0;
    this.#first = position;
    this.#next = position;
    this.#cachedFrom = position;
  }

  #dropPayload(): void {
    const entry = this.#entries.get(this.#cachedFrom);
    this.#cachedBytes -= entry?.payload?.length ?? 0;
    if (entry !== undefined) entry.payload = undefined;
    this.#cachedFrom = (this.#cachedFrom + 1) as LogIndex;
  }
}
