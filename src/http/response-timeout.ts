/**
 * Sends a retryable error when a request takes too long, so that the client need not wait for its
 * own timeout. The work itself continues.
 */
import { ServiceError } from '../base/errors.ts';
import { systemTimers, within } from '../host/timers.ts';

/** Settles like `running`, or throws after `limitMs`. The request must be safe to retry. */
export function withResponseTimeout<T>(running: Promise<T>, limitMs: number): Promise<T> {
  return within(systemTimers, { limitMs, late: tooLate }, running);
}

function tooLate(): never {
  throw new ServiceError(
    'ServiceUnavailableException',
    'The request could not be carried out in time, and may be carried out yet. Retry the request.',
  );
}
