/**
 * The clock-skew guard: pure functions that estimate the time when the system clock may be wrong.
 * Expiry is irreversible, so retention uses the earlier of the trusted time and the clock.
 *
 *   clock     ──────────┐            ┌──────●────────    ● steady for long enough: trusted again
 *                       └ jumps ahead┘      ┊
 *   trusted   ─────────────────────────────┄┘            advances with the monotonic clock
 *
 * A jump can mean that the clock is wrong, that it was wrong until now, that the machine was
 * suspended, or that the server was down. These cases are indistinguishable, but a wrong clock is
 * usually corrected soon, and retaining rows a little longer is harmless.
 */
import {
  CLOCK_AHEAD_WAIT_MS_MAX,
  CLOCK_BEHIND_WAIT_MS_MAX,
  CLOCK_LEAP_MS_MAX,
  CLOCK_STEP_MS_MAX,
} from '../base/limits/time.ts';

export interface TrustedTime {
  readonly believedMs: number;
  /** The system clock's reading when `believedMs` was the trusted time. */
  readonly clockMs: number;
  /** How long the clock has run steadily while untrusted. */
  readonly steadyMs: number;
}

/** Updates the trusted time with a new clock reading. `passedMs` is the elapsed monotonic time. */
export function advanceTrustedTime(
  last: TrustedTime,
  { clockMs, passedMs }: { readonly clockMs: number; readonly passedMs: number },
): TrustedTime {
  const expectedMs = last.believedMs + passedMs;
  const jumpMs = clockMs - (last.clockMs + passedMs);
  const wasUntrusted = last.believedMs !== last.clockMs;
  const isSteady = jumpMs >= -CLOCK_STEP_MS_MAX && jumpMs <= CLOCK_LEAP_MS_MAX;
  const steadyMs = wasUntrusted && isSteady ? last.steadyMs + passedMs : 0;
  const next = { believedMs: expectedMs, clockMs, steadyMs };
  return waitMsOf(next) > 0 ? next : { believedMs: clockMs, clockMs, steadyMs: 0 };
}

/** Returns how much longer the clock must run steadily to be trusted; 0 if it already is. */
export function waitMsOf({ believedMs, clockMs, steadyMs }: TrustedTime): number {
  const aheadMs = clockMs - believedMs;
  if (Math.abs(aheadMs) <= CLOCK_STEP_MS_MAX) return 0;
  const longestMs = aheadMs > 0 ? CLOCK_AHEAD_WAIT_MS_MAX : CLOCK_BEHIND_WAIT_MS_MAX;
  return Math.max(0, Math.min(Math.abs(aheadMs), longestMs) - steadyMs);
}
