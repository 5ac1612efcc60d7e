/**
 * Tracks which messages of one lane the owner has accounted for since its own fence:
 *
 *   position   F 101 102 103 104 105
 *   known        ✓   ✓   ?   ✓   ✓        complete up to 102; 103 has to be examined
 *
 * A stored batch is valid only once no message between the fence and the batch can be a newer
 * owner's fence. Usually all of them are the owner's own and are acknowledged in order.
 */
import type { Waypoint } from './jetstream-format.ts';

interface Copy {
  readonly position: number;
  /** Number of the batch. */
  readonly number: number;
}

export class LaneLedger {
  /** The position up to which every message is known. */
  #contiguous: number;
  /**
   * Later known messages by position, with the number of the owner's batch, or undefined for other
   * messages.
   */
  readonly #known = new Map<number, number | undefined>();
  /** The owner's batches up to `contiguous` whose copy in this lane a reader may still need. */
  #copies: Copy[] = [];

  constructor(fence: number) {
    this.#contiguous = fence;
  }

  /** The first unknown position, if it blocks later messages. */
  get gap(): number | undefined {
    return this.#known.size === 0 ? undefined : this.#contiguous + 1;
  }

  /**
   * Records the message at a position: one of the owner's batches, or any other message that is not
   * a newer fence. Returns the batches that this confirms.
   */
  note(position: number, number: number | undefined): number[] {
    if (position <= this.#contiguous) return [];
    this.#known.set(position, number);
    const confirmed: number[] = [];
    for (let at = this.#contiguous + 1; this.#known.has(at); at++) {
      const own = this.#known.get(at);
      this.#known.delete(at);
      this.#contiguous = at;
      if (own === undefined) continue;
      confirmed.push(own);
      this.#copies.push({ position: at, number: own });
    }
    return confirmed;
  }

  /** Returns the waypoint for reading from batch `from.number`, which must never decrease. */
  waypoint(from: Omit<Waypoint, 'position'>): Waypoint {
    this.#copies = this.#copies.filter(({ number }) => number >= from.number);
    const oldest = this.#copies[0]?.position ?? this.#contiguous + 1;
    return { ...from, position: oldest - 1 };
  }
}
