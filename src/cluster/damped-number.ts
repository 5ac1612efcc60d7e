/** A number that follows a series of measurements, but ignores every change that does not last. */
import type { Clock } from '../host/clock.ts';

export class DampedNumber {
  /** It starts at 0. */
  value = 0;
  readonly #clock: Pick<Clock, 'elapsedMs'>;
  readonly #lastingMs: number;
  /** Present while the measurements are all above the value, or all below it. */
  #change: { readonly sinceMs: number; nearest: number } | undefined;

  constructor(clock: Pick<Clock, 'elapsedMs'>, lastingMs: number) {
    this.#clock = clock;
    this.#lastingMs = lastingMs;
  }

  /** When a change has lasted, the value moves as far as all its measurements agree. */
  add(measured: number): void {
    const nowMs = this.#clock.elapsedMs();
    const direction = Math.sign(measured - this.value);
    if (this.#change && Math.sign(this.#change.nearest - this.value) !== direction)
      this.#change = undefined;
    if (direction === 0) return;
    this.#change ??= { sinceMs: nowMs, nearest: measured };
    this.#change.nearest = (direction > 0 ? Math.min : Math.max)(this.#change.nearest, measured);
    if (nowMs - this.#change.sinceMs < this.#lastingMs) return;
    this.value = this.#change.nearest;
    this.#change = undefined;
  }
}
