/**
 * Recognizes retries in the protocols whose requests have no id. A request that has failed, or
 * whose client has left, may have stored some of its rows. If the same request arrives again, it
 * gets the identity of that attempt, and its rows find those that are stored.
 *
 * An equal body proves a retry only if its rows have their own times. A sensor that sends
 * `door open=1` twice reports two readings, unless it marks the second request as a retry. Without
 * proof the request counts as new, because a duplicate can be deleted and a lost row is gone.
 *
 * A request that has been answered is forgotten, so sending it again adds its rows again. Bodies
 * are hashed only after a failure, and while one of the same size is remembered.
 */
import { createHash } from 'node:crypto';
import { RETRY_AGE_MS_MAX, UNFINISHED_REQUESTS_MAX } from '../../base/limits/write.ts';
import type { Clock } from '../../host/clock.ts';

export interface SentRequest {
  /** Tells equal bodies for different destinations apart. */
  readonly target: string;
  readonly body: Uint8Array;
  /** Whether the client has marked the request as a retry (host/network/sent-again.ts). */
  readonly isSentAgain?: boolean;
  /** Whether the server supplies the time of a row. Absent if the protocol requires all times. */
  readonly lacksTimes?: (() => Promise<boolean>) | undefined;
}

interface Unfinished<Identity> {
  readonly bytes: number;
  readonly digest: string;
  readonly identity: Identity;
  readonly failedMs: number;
}

export class UnfinishedRequests<Identity> {
  readonly #clock: Pick<Clock, 'elapsedMs'>;
  /** The oldest first. Equal requests that have failed side by side have an entry each. */
  #requests: Unfinished<Identity>[] = [];

  constructor(clock: Pick<Clock, 'elapsedMs'>) {
    this.#clock = clock;
  }

  /** Call it if the client does not learn that the request is complete. */
  add(request: SentRequest, identity: Identity): void {
    const [bytes, failedMs] = [request.body.length, this.#clock.elapsedMs()];
    this.#requests.push({ bytes, digest: digestOf(request), identity, failedMs });
    if (this.#requests.length > UNFINISHED_REQUESTS_MAX) this.#requests.shift();
  }

  /**
   * Returns the identity of the earlier attempt, or undefined if the request is new. An equal
   * request is forgotten in both cases, because any later retry refers to this one.
   */
  async take(request: SentRequest): Promise<Identity | undefined> {
    const earlier = this.#takeEqual(request);
    if (earlier === undefined || request.isSentAgain) return earlier;
    return (await request.lacksTimes?.()) ? undefined : earlier;
  }

  #takeEqual(request: SentRequest): Identity | undefined {
    const [oldest] = this.#requests;
    if (oldest === undefined) return undefined;
    const sinceMs = this.#clock.elapsedMs() - RETRY_AGE_MS_MAX;
    if (oldest.failedMs < sinceMs)
      this.#requests = this.#requests.filter(({ failedMs }) => failedMs >= sinceMs);
    let digest: string | undefined;
    const at = this.#requests.findIndex((each) => {
      if (each.bytes !== request.body.length) return false;
      digest ??= digestOf(request);
      return each.digest === digest;
    });
    return at < 0 ? undefined : this.#requests.splice(at, 1)[0]!.identity;
  }
}

function digestOf({ target, body }: SentRequest): string {
  return createHash('sha256').update(`${target}\n`).update(body).digest('base64');
}
