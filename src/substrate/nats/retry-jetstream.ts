/**
 * Retries a JetStream request with backoff until it gets a response.
 *
 * When a stream's leader fails, the stream is unavailable for four to nine seconds during the
 * election, and for part of that time servers report that JetStream is unavailable. These errors
 * are treated as transient. The request must be idempotent.
 */

import { JetStreamApiError } from '@nats-io/jetstream';
import {
  ConnectionError,
  NoRespondersError,
  RequestError,
  TimeoutError,
} from '@nats-io/transport-node';
import { ServiceError } from '../../base/errors.ts';
import { NATS_SILENCE_MS_MAX } from '../../base/limits/substrate.ts';
import { Backoff } from '../../host/backoff.ts';
import { systemClock } from '../../host/clock.ts';
import { systemTimers } from '../../host/timers.ts';

/** The replicas of a new stream cannot be placed, because one of the three servers is down. */
const NO_PEERS = 10005;
const POLICY = { minDelayMs: 10, maxDelayMs: 400, timeLimitMs: NATS_SILENCE_MS_MAX };
const DEPS = { clock: systemClock, timers: systemTimers };

/**
 * Thrown when the servers did not respond within NATS_SILENCE_MS_MAX. The request may have been
 * executed.
 */
export class NatsSilent extends ServiceError {
  /** Describes the operation that timed out. */
  readonly silence: string;

  constructor(what: string, cause: unknown) {
    const silence = `NATS did not ${what} within ${NATS_SILENCE_MS_MAX / 1000} seconds`;
    super('ServiceUnavailableException', `${silence}. Retry the request.`, { cause });
    this.silence = silence;
  }
}

/** `attempt` may return 'not yet' to request a retry. */
export async function retryJetStream<T>(
  what: string,
  attempt: () => Promise<T | 'not yet'>,
): Promise<T> {
  const backoff = new Backoff(POLICY, DEPS).start();
  for (;;) {
    let cause: unknown;
    try {
      const result = await attempt();
      if (result !== 'not yet') return result;
    } catch (error) {
      if (!isUnavailable(error)) throw error;
      cause = error;
    }
    await backoff.wait(new NatsSilent(what, cause));
  }
}

function isUnavailable(error: unknown): boolean {
  return (
    error instanceof TimeoutError ||
    error instanceof RequestError ||
    // Requests to several servers fail with this error. For others it is the cause of a
    // RequestError.
    error instanceof NoRespondersError ||
    error instanceof ConnectionError ||
    // The client does not export the class of this error.
    (error instanceof Error && error.name === 'JetStreamNotEnabled') ||
    // JetStream is temporarily unavailable: there is no leader, or it is not ready yet.
    (error instanceof JetStreamApiError && (error.status === 503 || error.code === NO_PEERS))
  );
}
