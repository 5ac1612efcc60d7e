/**
 * Records what an owner knows about the messages in one lane since its own fence:
 *
 *   position   F 101 102 103 104 105
 *   known        ✓   ✓   ?   ✓   ✓        complete up to 102; 103 has to be examined
 *
 * A stored batch counts only when none of the messages between the fence and the batch can be the
 * fence of a newer owner. Usually they all belong to the owner itself, and are acknowledged in
 * order.
 */
import type { Waypoint } from './jetstream-format.ts';

interface Copy {
  readonly position: number;
  /** Number of the batch. */
  readonly number: number;
}

export class LaneLedger {
  /** The position up to which every message is known. */
  #sound: number;
  /**
   * Later known messages by position, with the number of the owner's batch, or undefined for other
   * messages.
   */
  readonly #known = new Map<number, number | undefined>();
  /** The owner's batches up to `sound` whose copy in this lane may still be needed by a reader. */
  #copies: Copy[] = [];

  constructor(fence: number) {
    this.#sound = fence;
  }

  /** The first unknown position, if it keeps later messages from counting. */
  get gap(): number | undefined {
    return this.#known.size === 0 ? undefined : this.#sound + 1;
  }

  /**
   * Records the message at a position: a batch of the owner, or another message that is not a newer
   * fence. Returns the batches that count because of this.
   */
  note(position: number, number: number | undefined): number[] {
    if (position <= this.#sound) return [];
    this.#known.set(position, number);
    const counting: number[] = [];
    for (let at = this.#sound + 1; this.#known.has(at); at++) {
      const own = this.#known.get(at);
      this.#known.delete(at);
      this.#sound = at;
      if (own === undefined) continue;
      counting.push(own);
      this.#copies.push({ position: at, number: own });
    }
    return counting;
  }

  /** The waypoint for readers that begin with batch `from.number`, which only grows. */
  waypoint(from: Omit<Waypoint, 'position'>): Waypoint {
    this.#copies = this.#copies.filter(({ number }) => number >= from.number);
    const oldest = this.#copies[0]?.position ?? this.#sound + 1;
    return { ...from, position: oldest - 1 };
  }
}
