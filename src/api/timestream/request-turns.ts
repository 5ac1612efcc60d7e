/**
 * Makes the Timestream requests of one thread take turns once there are many of them
 * (host/network/request-order.ts). Writes have a queue of their own, so that they delay no other
 * request.
 */
import { BYTES_WITHOUT_TURNS, REQUESTS_WITHOUT_TURNS } from '../../base/limits/requests.ts';
import { systemClock } from '../../host/clock.ts';
import {
  type BegunRequest,
  type OrderedRequest,
  RequestOrder,
} from '../../host/network/request-order.ts';
import { nextTurn, systemTimers } from '../../host/timers.ts';
import type { HttpRequest } from '../../http/messages.ts';
import { discardBody } from '../../http/read-body.ts';

export type RequestQueue = 'writes' | 'others';

export class RequestTurns {
  readonly #orders: Readonly<Record<RequestQueue, RequestOrder>>;
  /** Requests in flight. */
  #running = 0;
  /** Requests that arrived in this event-loop turn. Short ones may have finished already. */
  #arrivedThisTurn = 0;
  /** Resolves when all requests of this turn have been read. */
  #turnEnd: Promise<undefined> | undefined;

  /** At most `writesMax` writes are in progress at a time. */
  constructor(writesMax: number) {
    const machine = { clock: systemClock, timers: systemTimers };
    this.#orders = {
      writes: new RequestOrder({ ...machine, underWayMax: writesMax }),
      others: new RequestOrder(machine),
    };
  }

  /** Counts a request until `depart()`. */
  arrive(): void {
    this.#running++;
    if (this.#arrivedThisTurn++ === 0) this.#turnEnd = nextTurn().then(this.#onTurn);
  }

  depart(): void {
    this.#running--;
  }

  /**
   * Resolves when the body may be read, or returns undefined if it may be read now. If the server
   * is overloaded, it discards the body and throws ThrottlingException.
   */
  admit(queue: RequestQueue, account: string, request: HttpRequest): Promise<void> | undefined {
    if (!this.#isBusy) return undefined;
    let discarded: Promise<void> | undefined;
    const drop = () => {
      discarded ??= discardBody(request);
      return discarded;
    };
    const admitted = this.#orders[queue].admit(account, { drop, isGone: () => request.destroyed });
    return admitted?.catch(async (error: unknown) => {
      await drop();
      throw error;
    });
  }

  /**
   * Resolves when the request may start, or returns undefined if it need not wait.
   *
   * A few reads that arrive together start together, and so pass through each stage side by side.
   * The code of a small query exceeds the processor's caches, but that of one stage does not.
   */
  enter(
    queue: RequestQueue,
    request: OrderedRequest,
  ): Promise<BegunRequest | undefined> | undefined {
    const isLarge = this.#running > 1 && request.bytes > BYTES_WITHOUT_TURNS;
    if (!this.#isBusy && !isLarge) return queue === 'writes' ? undefined : this.#turnEnd;
    return this.#orders[queue].enter(request).then((begun) => {
      // One request starts per event-loop turn, so that responses are sent in between.
      void nextTurn().then(begun.next);
      return begun;
    });
  }

  get #isBusy(): boolean {
    return Math.max(this.#running, this.#arrivedThisTurn) > REQUESTS_WITHOUT_TURNS;
  }

  readonly #onTurn = (): undefined => {
    this.#arrivedThisTurn = 0;
    this.#turnEnd = undefined;
  };
}
