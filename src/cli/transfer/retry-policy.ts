/** How a transfer retries while the server is overloaded or restarting. */
import { Backoff } from '../../host/backoff.ts';
import { systemClock } from '../../host/clock.ts';
import { systemTimers } from '../../host/timers.ts';
import { isConnectionError } from '../explain-failure.ts';

const TRANSIENT = /^(?:Throttling|InternalServer|ServiceUnavailable|Timeout|RequestTimeout)/;
/** The time limit is long enough for a server restart. */
const POLICY = { minDelayMs: 200, maxDelayMs: 10_000, timeLimitMs: 120_000 };

export function transferBackoff(): Backoff {
  return new Backoff(POLICY, { clock: systemClock, timers: systemTimers });
}

/** Waits for the next attempt. Rethrows the error if it is permanent or the time limit has passed. */
export async function waitToRetry(backoff: Backoff, error: Error): Promise<void> {
  if (!TRANSIENT.test(error.name) && !isConnectionError(error)) {
    // The server has responded, and the caller may continue with another request.
    backoff.reset();
    throw error;
  }
  await backoff.wait(error);
}
