/**
 * Merges the batches of both lanes into log order. Each lane is read in order, but one may be read
 * ahead of the other. jetstream-lane.ts explains the rules.
 *
 * A batch is buffered only while its predecessor can still arrive from the same lane, so the buffer
 * is bounded by the owner's in-flight window.
 */
import type { Batch, LaneMessage, Waypoint } from './jetstream-format.ts';

interface LaneState {
  /** The highest epoch opened in this lane so far. */
  opened: number;
  /** All batches below this number were durable when the newest message that was read was sent. */
  durable: number;
}

export class LaneMerge {
  readonly #lanes: readonly LaneState[];
  readonly #waiting = new Map<number, Batch>();
  #next: number;
  /** Epoch of the batch before `next`. */
  #epoch: number;

  /** There is one waypoint for each lane, after which the lane is read. */
  constructor(waypoints: readonly Waypoint[]) {
    this.#lanes = waypoints.map(({ epoch, number }) => ({ opened: epoch, durable: number }));
    this.#next = Math.max(...waypoints.map(({ number }) => number));
    this.#epoch = Math.max(...waypoints.map(({ epoch }) => epoch));
  }

  /** Number of the batch that take() returns next. */
  get next(): number {
    return this.#next;
  }

  /** The highest epoch opened in any lane so far. */
  get opened(): number {
    return Math.max(...this.#lanes.map(({ opened }) => opened));
  }

  /** Whether the next batch was not found although later messages say that it is durable. */
  get misses(): boolean {
    return (
      !this.#waiting.has(this.#next) && this.#lanes.some(({ durable }) => durable > this.#next)
    );
  }

  accept(lane: number, message: LaneMessage): void {
    const state = this.#lanes[lane]!;
    if (message.kind === 'fence') {
      state.opened = Math.max(state.opened, message.epoch);
      return;
    }
    if (message.epoch < state.opened) return;
    state.durable = Math.max(state.durable, message.waypoint.number);
    if (message.number < this.#next) return;
    const existing = this.#waiting.get(message.number);
    if (existing === undefined || existing.epoch < message.epoch) {
      this.#waiting.set(message.number, message);
    }
  }

  /** The next batch, if it has been read. */
  take(): Batch | undefined {
    const batch = this.#waiting.get(this.#next);
    if (batch === undefined) return undefined;
    this.#waiting.delete(this.#next);
    if (batch.epoch < this.#epoch) return undefined;
    this.#epoch = batch.epoch;
    this.#next += 1;
    return batch;
  }

  /** Whether the next batch is missing, and can still come from this lane. */
  wants(lane: number): boolean {
    return !this.#waiting.has(this.#next) && this.#lanes[lane]!.durable <= this.#next;
  }
}
