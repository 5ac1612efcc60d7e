/**
 * How a log is stored in two JetStream streams, called lanes, and why the protocol is correct:
 *
 *   lane 0   F₁ 0 1 2 3 ─ ─ ─ ─ F₇ 9 10 …         F  fence: a new owner, with its epoch
 *   lane 1   F₁ ─ ─ ─ 3 4 5 6 8 F₇ ─ ─            0… batches of entries, counted
 *
 * A stream is unavailable for 4 to 9 seconds after its leader fails. The owner can therefore write
 * to either lane: a batch that one lane does not acknowledge in time is resent to the other. The
 * two leaders are kept in different zones, and outside the owner's zone (jetstream-leaders.ts).
 *
 * The protocol needs only one thing from a stream: each message gets a permanent sequence number
 * that is the same for all readers. JetStream's own guards (expected message ID, expected sequence)
 * are not used. Each server checks them against its own memory, so a server that was offline may
 * have forgotten the IDs and silently drop a message that the others keep. Ownership is therefore
 * determined only by the order of messages in the lanes:
 *
 *   epoch      of an owner: the position of its fence in lane 0. Then it fences lane 1.
 *   void       a batch that follows a fence of a higher epoch in its lane. Readers ignore it.
 *   durable    a batch with a stored copy that is not void, when all batches before it are durable.
 *              The owner knows every message between its fence and this copy (jetstream-ledger.ts).
 *
 * 1. A new owner finds every durable batch. It reads both lanes up to its own fences. Copies after
 * the fences are void, so all batches that an earlier owner acknowledged precede them. If a lane is
 * unavailable, the new owner waits, because that lane may hold batches that the other lacks.
 *
 * 2. The new owner continues after the last contiguous batch. Earlier owners' batches beyond the
 * gap were never acknowledged. From there on, a batch is valid only if its epoch is at least that
 * of the previous batch (jetstream-merge.ts). All readers therefore drop those batches, whichever
 * lane they read first. No reader can have delivered one, because it would have needed the missing
 * batch.
 *
 * 3. Two owners that open the log concurrently get different epochs. The one with the lower epoch
 * is fenced: its batches are either void, or precede the other's fence, where the other finds them.
 *
 * All copies of a batch are identical, so late and duplicate delivery are harmless.
 *
 * After a failure, a server may temporarily disagree about message positions. jetstream-reader.ts
 * describes how readers handle this.
 */
import { decodeMessage, type LaneMessage } from './jetstream-format.ts';
import { LogCorruption } from './log.ts';

/** Delay before polling a server again for a message that it does not have yet. */
export const LAG_MS = 5;

export interface StoredMessage {
  /** The message's 1-based sequence number in the lane. */
  readonly position: number;
  readonly bytes: Uint8Array;
}

/** One server's view of a lane. */
export interface LaneView {
  readonly name: string;
  /** The first message at `position` or later; undefined when this server has none yet. */
  next(position: number): Promise<StoredMessage | undefined>;
  /** The newest message, or one that was the newest a moment ago; undefined for an empty lane. */
  newest(): Promise<StoredMessage | undefined>;
}

export interface ReadLane extends LaneView {
  /**
   * The leader's view of the lane. It is slower, and is for readers that must not miss a message
   * because of replica lag.
   */
  readonly leader: LaneView;
}

export interface Lane extends ReadLane {
  /**
   * Resolves with the position once the message is durable. After a rejection, whether an error
   * response or a timeout, the outcome is unknown: the message may be stored already, later, or
   * never.
   */
  append(message: Uint8Array, withinMs: number): Promise<number>;
  /** The position of the newest message; 0 when there is none. */
  end(): Promise<number>;
  /** Removes all messages up to `position`, in small steps. */
  purge(position: number): Promise<void>;
}

/** Decodes a message of the lane. A fence whose position is its epoch gets that epoch. */
export function readMessage(lane: LaneView, { position, bytes }: StoredMessage): LaneMessage {
  const message = decodeMessage(bytes);
  if (typeof message === 'string') {
    throw new LogCorruption({ file: lane.name, offset: position, index: -1 }, message);
  }
  return message.kind === 'fence' && message.epoch === 0
    ? { ...message, epoch: position }
    : message;
}
