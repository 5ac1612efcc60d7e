/**
 * A lane as its followers read it. It announces every message that it stores, with its contents, so
 * only missed messages have to be requested:
 *
 *   heard   7 8 ─ 10        8: known    9: has to be requested    11: not announced yet
 *
 * Announcements may be lost, also the last ones. Followers therefore call `doubt` at intervals,
 * which makes the next read ask the servers.
 */
import { LOG_HEARD_BYTES_MAX } from '../../base/limits/substrate.ts';
import type { LaneView, ReadLane, StoredMessage } from './jetstream-lane.ts';

export interface AnnouncedLane extends ReadLane {
  /**
   * Calls back when a message is stored, until the returned function is called. Some messages may
   * not be announced.
   */
  onStored(callback: (message: StoredMessage) => void): () => void;
}

/**
 * Number of messages kept behind the current position, for readers that read ahead and begin again.
 */
const BEHIND = 16;

export class HeardLane implements ReadLane {
  readonly #lane: AnnouncedLane;
  /** Announced messages by position, in the order of their arrival. */
  readonly #heard = new Map<number, StoredMessage>();
  #bytes = 0;
  /** The highest announced position. */
  #newest = 0;
  /**
   * Whether the servers had no more messages when they were last asked. Later ones are announced.
   */
  #isQuiet = false;
  /** Ends the announcements. */
  readonly stop: () => void;

  constructor(lane: AnnouncedLane, onHeard: () => void) {
    this.#lane = lane;
    this.stop = lane.onStored((message) => {
      this.#keep(message);
      onHeard();
    });
  }

  get name(): string {
    return this.#lane.name;
  }

  get leader(): LaneView {
    return this.#lane.leader;
  }

  /** Makes the next read ask the servers, because an announcement may have been lost. */
  doubt(): void {
    this.#isQuiet = false;
  }

  async next(position: number): Promise<StoredMessage | undefined> {
    this.#forget((heard) => heard < position - BEHIND);
    const heard = this.#heard.get(position);
    if (heard !== undefined) return heard;
    if (this.#isQuiet && position > this.#newest) return undefined;
    const found = await this.#lane.next(position);
    if (found === undefined) this.#isQuiet = true;
    return found;
  }

  /**
   * A reader may begin again because an announced message was wrong, so all of them are dropped.
   */
  newest(): Promise<StoredMessage | undefined> {
    this.#forget(() => true);
    this.doubt();
    return this.#lane.newest();
  }

  #keep(message: StoredMessage): void {
    const { position, bytes } = message;
    this.#newest = Math.max(this.#newest, position);
    this.#bytes += bytes.length - (this.#heard.get(position)?.bytes.length ?? 0);
    this.#heard.set(position, message);
    this.#forget(() => this.#bytes > LOG_HEARD_BYTES_MAX);
  }

  /** Drops the oldest messages, up to the first that does not match. */
  #forget(isToGo: (position: number) => boolean): void {
    for (const [position, { bytes }] of this.#heard) {
      if (!isToGo(position)) return;
      this.#heard.delete(position);
      this.#bytes -= bytes.length;
    }
  }
}
