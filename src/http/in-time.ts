/**
 * Answers clients whose request takes too long, while the request goes on: they are told to repeat
 * it, instead of finding out by themselves that nobody answers.
 */
import { ServiceError } from '../base/errors.ts';
import { systemTimers, within } from '../host/timers.ts';

/** Settles as `running` does, or throws after the time. The request has to be one to repeat. */
export function inTime<T>(running: Promise<T>, limitMs: number): Promise<T> {
  return within(systemTimers, { limitMs, late: tooLate }, running);
}

function tooLate(): never {
  throw new ServiceError(
    'ServiceUnavailableException',
    'The request could not be carried out in time, and may be carried out yet. Retry the request.',
  );
}
