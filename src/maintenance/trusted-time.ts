/**
 * Estimates the time when the clock may be wrong. Expired rows are gone for good, so rows expire by
 * the earlier of this time and the clock's. Pure.
 *
 *   clock     ──────────┐            ┌──────●────────    ● has run on for long enough: believed
 *                       └ leaps ahead┘      ┊
 *   believed  ─────────────────────────────┄┘            goes on with the time that has passed
 *
 * A leap has many reasons: a clock that is wrong, or was wrong until now; a machine that slept; a
 * server that was not running. None of them can be told from another, but a wrong clock is mostly
 * set right soon, and keeping rows a little longer costs nothing.
 */
import {
  CLOCK_AHEAD_WAIT_MS_MAX,
  CLOCK_BEHIND_WAIT_MS_MAX,
  CLOCK_LEAP_MS_MAX,
  CLOCK_STEP_MS_MAX,
} from '../base/limits/time.ts';

export interface TrustedTime {
  readonly believedMs: number;
  /** The clock's time when `believedMs` was the believed time. */
  readonly clockMs: number;
  /** How long the clock has run on without being believed. */
  readonly steadyMs: number;
}

/**
 * Returns what is believed after another look at the clock. `passedMs` is the time that has passed
 * by a clock that never jumps.
 */
export function lookAgain(
  last: TrustedTime,
  { clockMs, passedMs }: { readonly clockMs: number; readonly passedMs: number },
): TrustedTime {
  const expectedMs = last.believedMs + passedMs;
  const leapMs = clockMs - (last.clockMs + passedMs);
  const wasDoubted = last.believedMs !== last.clockMs;
  const isSteady = leapMs >= -CLOCK_STEP_MS_MAX && leapMs <= CLOCK_LEAP_MS_MAX;
  const steadyMs = wasDoubted && isSteady ? last.steadyMs + passedMs : 0;
  const next = { believedMs: expectedMs, clockMs, steadyMs };
  return waitMsOf(next) > 0 ? next : { believedMs: clockMs, clockMs, steadyMs: 0 };
}

/** Returns how long the clock has to run on until it is believed; 0 when it is believed already. */
export function waitMsOf({ believedMs, clockMs, steadyMs }: TrustedTime): number {
  const aheadMs = clockMs - believedMs;
  if (Math.abs(aheadMs) <= CLOCK_STEP_MS_MAX) return 0;
  const longestMs = aheadMs > 0 ? CLOCK_AHEAD_WAIT_MS_MAX : CLOCK_BEHIND_WAIT_MS_MAX;
  return Math.max(0, Math.min(Math.abs(aheadMs), longestMs) - steadyMs);
}
