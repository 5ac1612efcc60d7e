/**
 * Describes how a log is stored in two JetStream streams, its lanes, and why this is correct:
 *
 *   lane 0   F₁ 0 1 2 3 ─ ─ ─ ─ F₇ 9 10 …         F  fence: a new owner, with its epoch
 *   lane 1   F₁ ─ ─ ─ 3 4 5 6 8 F₇ ─ ─            0… batches of entries, counted
 *
 * A stream whose leader fails does not answer for 4 to 9 seconds. The owner can therefore write to
 * either lane: a batch that one lane does not acknowledge in time is sent again to the other. The
 * leaders are kept on servers in different zones, and outside the owner's zone
 * (jetstream-leaders.ts).
 *
 * The only requirement for a stream is that it numbers its messages, with the same permanent number
 * for all readers. Its own guards (expected message id, expected sequence) are not used: each
 * server checks them against its own memory, and a server that was away may have forgotten the ids,
 * and silently drops a message that the others keep. The owner of the log therefore follows only
 * from the order of messages in the lanes:
 *
 *   epoch      of an owner: the position of its fence in lane 0. Then it fences lane 1.
 *   void       a batch that follows a fence of a higher epoch in its lane. Readers ignore it.
 *   durable    a batch with a stored copy that is not void, when all batches before it are durable.
 *              The owner knows every message between its fence and this copy (jetstream-ledger.ts).
 *
 * 1. A new owner finds every durable batch. It reads both lanes up to its own fences. Copies after
 *    the fences are void, so the batches that an earlier owner acknowledged are before them. If a
 *    lane does not answer, the new owner waits, because this lane may hold batches that the other
 *    lacks.
 * 2. The new owner continues after the last batch that follows without a gap. Batches of earlier
 *    owners after the gap were never acknowledged. From there on a batch counts only if its epoch
 *    is not lower than that of the batch before it (jetstream-merge.ts). All readers therefore drop
 *    these batches, whichever lane they read first, and none can have seen one before, because it
 *    would have needed the missing batch.
 * 3. Two owners that open the log at once get different epochs. The one with the lower epoch is
 *    overtaken: its batches are void, or they are before the other's fence, where the other finds
 *    them.
 *
 * All copies of a batch are equal, so it does no harm if one arrives late, or twice.
 *
 * After a failure a server may disagree for a while about the positions of messages.
 * jetstream-reader.ts describes how readers handle this.
 */
import { decodeMessage, type LaneMessage } from './jetstream-format.ts';
import { LogCorruption } from './log.ts';

/** Pause before asking a server again that does not have a message yet. */
export const LAG_MS = 5;

export interface StoredMessage {
  /** Number of the message in the lane, which grows from 1. */
  readonly position: number;
  readonly bytes: Uint8Array;
}

/** The lane as one server shows it to readers. */
export interface LaneView {
  readonly name: string;
  /** The first message at `position` or later; undefined when this server has none yet. */
  next(position: number): Promise<StoredMessage | undefined>;
  /** The newest message, or one that was the newest a moment ago; undefined for an empty lane. */
  newest(): Promise<StoredMessage | undefined>;
}

export interface ReadLane extends LaneView {
  /**
   * The lane on the server that numbers its messages. It is slower, and meant for readers that must
   * not miss a message, because other servers lag behind.
   */
  readonly leader: LaneView;
}

export interface Lane extends ReadLane {
  /**
   * Resolves with the position when the message is durable. If it rejects, because the lane refuses
   * or has not answered in time, the result is unknown: the message may be stored already, later,
   * or never.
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
