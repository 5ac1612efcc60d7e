/**
 * All time is read through a Clock, so that tests and users of the manual clock can control it.
 * `nowMs` is the wall-clock time used for record validation and retention. `elapsedMs` is monotonic
 * and measures durations.
 */
import type { Nanos } from '../base/brand.ts';

export interface Clock {
  /** How far the system clock is ahead of `nowMs()` while the clock-skew guard distrusts it. */
  skewMs?(): number;
  /** False while that guard distrusts the system clock, which may be ahead or behind. */
  isTrusted?(): boolean;
  /** Milliseconds since the Unix epoch, UTC, with a fraction if the clock has one. */
  nowMs(): number;
  /** Monotonic milliseconds from an arbitrary start. */
  elapsedMs(): number;
  /**
   * True for a clock that is moved by hand. Its jumps are intended, while those of a machine's
   * clock may be errors.
   */
  readonly isManual?: boolean;
}

export function nowNanos(clock: Clock): Nanos {
  return (BigInt(Math.floor(clock.nowMs())) * 1_000_000n) as Nanos;
}

export const systemClock: Clock = {
  nowMs: () => Date.now(),
  elapsedMs: () => performance.now(),
};

/** A clock that stands still until it is advanced (`--clock manual`). */
export class ManualClock implements Clock {
  readonly isManual = true;
  /** Holds the time. Another thread reads the same clock through `new ManualClock(memory)`. */
  readonly memory: Float64Array;

  constructor(start: number | Float64Array) {
    this.memory =
      typeof start === 'number' ? new Float64Array(new SharedArrayBuffer(8)).fill(start) : start;
  }

  nowMs(): number {
    return this.memory[0]!;
  }

  elapsedMs(): number {
    return performance.now();
  }

  advance(byMs: number): void {
    if (!(byMs >= 0)) throw new RangeError(`a clock cannot be advanced by ${byMs} ms`);
    this.set(this.nowMs() + byMs);
  }

  /** Sets any time, even an earlier one, which is only safe on a server without data. */
  set(nowMs: number): void {
    this.memory[0] = nowMs;
  }
}
