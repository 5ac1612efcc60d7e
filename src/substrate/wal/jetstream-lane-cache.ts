/**
 * A follower's cache of a lane. The stream republishes every message it stores, including the
 * payload, so only missed messages have to be fetched:
 *
 *   cached   7 8 ─ 10        8: hit    9: must be fetched    11: not republished yet
 *
 * Republished messages can be lost, including the latest ones. Followers therefore call `markStale`
 * periodically, which makes the next read go to the servers.
 */
import { LOG_HEARD_BYTES_MAX } from '../../base/limits/substrate.ts';
import type { LaneView, ReadLane, StoredMessage } from './jetstream-lane.ts';

export interface RepublishingLane extends ReadLane {
  /**
   * Subscribes to stored messages until the returned function is called. Delivery is best effort.
   */
  onStored(callback: (message: StoredMessage) => void): () => void;
}

/** Messages retained behind the read position, for readers that prefetch and then restart. */
const BEHIND = 16;

export class CachedLane implements ReadLane {
  readonly #lane: RepublishingLane;
  /** Republished messages by position, in arrival order. */
  readonly #cache = new Map<number, StoredMessage>();
  #bytes = 0;
  /** The highest position received. */
  #newest = 0;
  /** Whether the last fetch reached the end of the lane. Later messages are republished. */
  #isCaughtUp = false;
  /** Cancels the subscription. */
  readonly stop: () => void;

  constructor(lane: RepublishingLane, onMessage: () => void) {
    this.#lane = lane;
    this.stop = lane.onStored((message) => {
      this.#insert(message);
      onMessage();
    });
  }

  get name(): string {
    return this.#lane.name;
  }

  get leader(): LaneView {
    return this.#lane.leader;
  }

  /** Makes the next read go to the servers, because a republished message may have been lost. */
  markStale(): void {
    this.#isCaughtUp = false;
  }

  async next(position: number): Promise<StoredMessage | undefined> {
    this.#evict((cached) => cached < position - BEHIND);
    const cached = this.#cache.get(position);
    if (cached !== undefined) return cached;
    if (this.#isCaughtUp && position > this.#newest) return undefined;
    const found = await this.#lane.next(position);
    if (found === undefined) this.#isCaughtUp = true;
    return found;
  }

  /** Clears the cache, because a reader may be restarting after a bad cached message. */
  newest(): Promise<StoredMessage | undefined> {
    this.#evict(() => true);
    this.markStale();
    return this.#lane.newest();
  }

  #insert(message: StoredMessage): void {
    const { position, bytes } = message;
    this.#newest = Math.max(this.#newest, position);
    this.#bytes += bytes.length - (this.#cache.get(position)?.bytes.length ?? 0);
    this.#cache.set(position, message);
    this.#evict(() => this.#bytes > LOG_HEARD_BYTES_MAX);
  }

  /** Evicts the oldest messages, up to the first that does not match. */
  #evict(shouldEvict: (position: number) => boolean): void {
    for (const [position, { bytes }] of this.#cache) {
      if (!shouldEvict(position)) return;
      this.#cache.delete(position);
      this.#bytes -= bytes.length;
    }
  }
}
