/**
 * Gives all attempts of a write without an id one identity, so that its rows are appended once.
 *
 *     from a gateway    the token of the gateway's first attempt. Only it knows whether another
 *                       member has completed the request, so it remembers its failures itself
 *     from a client     that of the attempt which it repeats (unfinished-requests.ts), or else a
 *                       new one
 */
import { randomUUID } from 'node:crypto';
import { isTransient, ServiceError } from '../../base/errors.ts';
import type { Clock } from '../../host/clock.ts';
import { firstAttemptMicros, gatewayIdOf } from '../../host/network/sent-again.ts';
import { RequestTimes } from './request-times.ts';
import { type SentRequest, UnfinishedRequests } from './unfinished-requests.ts';

/** What all attempts of a request have in common. */
export interface RequestIdentity {
  /** As in WriteSettings. */
  readonly origin: string;
  readonly isKnownOrigin?: true;
  /** The time of the first attempt, which records without a time of their own get. */
  readonly micros: number;
}

interface ArrivedRequest extends SentRequest {
  readonly fencingTokens: string;
  /** Returns a signal that is aborted when the client can no longer get the response. */
  readonly signal: () => AbortSignal;
}

export class RequestIdentities {
  readonly #clock: Clock;
  readonly #times: RequestTimes;
  readonly #unfinished: UnfinishedRequests<RequestIdentity>;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#times = new RequestTimes(clock);
    this.#unfinished = new UnfinishedRequests(clock);
  }

  /** A manual clock stands still between attempts, and gateways do not follow it. */
  #gatewayMicros({ fencingTokens }: ArrivedRequest): number | undefined {
    if (this.#clock.isManual) return undefined;
    return firstAttemptMicros(fencingTokens, this.#clock.nowMs());
  }

  /** Runs one attempt. A client that leaves may send its retry while `write` is still running. */
  async attempt<T>(
    request: ArrivedRequest,
    write: (identity: RequestIdentity) => Promise<T>,
  ): Promise<T> {
    const [origin, micros] = [gatewayIdOf(request.fencingTokens), this.#times.nextMicros()];
    if (origin !== undefined)
      return await write({ origin, micros: this.#gatewayMicros(request) ?? micros });
    const identity = (await this.#unfinished.take(request)) ?? { origin: randomUUID(), micros };
    let isRemembered = false;
    const remember = (): void => {
      if (!isRemembered) this.#unfinished.add(request, { ...identity, isKnownOrigin: true });
      isRemembered = true;
    };
    const signal = request.signal();
    if (signal.aborted) remember();
    signal.addEventListener('abort', remember);
    try {
      return await write(identity);
    } catch (error) {
      if (isTransient(error) || !(error instanceof ServiceError)) remember();
      throw error;
    } finally {
      signal.removeEventListener('abort', remember);
    }
  }
}
