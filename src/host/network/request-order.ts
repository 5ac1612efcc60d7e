/**
 * Admission control: starts requests one at a time, and throttles those that would queue for too
 * long. Their clients would time out and retry, leaving the server busy with abandoned requests.
 *
 *   head ─► admit(), up to two seconds ─► body ─► enter() ─► starts ─► next() ─► done, leave()
 *              └► throttled                          └► dropped if the client has disconnected
 *
 * Most requests wait in the admission queue, before their body is read, where they cost only a
 * connection. The queueing delay is estimated from the size of the requests ahead and from recent
 * throughput.
 *
 * Requests of one account start in the order in which their bodies arrived. Accounts are served
 * round-robin (base/concurrency/semaphore.ts), so a quiet account does not wait behind a busy one.
 */

import { Semaphore } from '../../base/concurrency/semaphore.ts';
import { ServiceError } from '../../base/errors.ts';
import { REQUEST_WAIT_MS_MAX } from '../../base/limits/requests.ts';
import type { Clock } from '../clock.ts';
import type { Timers } from '../timers.ts';

export interface RequestOrderOptions {
  readonly clock: Pick<Clock, 'elapsedMs'>;
  readonly timers: Pick<Timers, 'after'>;
  /** Maximum number of requests in progress; unlimited by default. */
  readonly underWayMax?: number;
}

/** A request whose body has not been read yet. */
export interface WaitingRequest {
  /** Whether the client has disconnected. */
  readonly isGone?: (() => boolean) | undefined;
  /** Frees the buffered start of the body. Called at once if the request will be throttled. */
  readonly drop?: () => unknown;
}

export interface OrderedRequest {
  readonly account: string;
  readonly bytes: number;
  /** Whether the client has disconnected. */
  readonly isGone: () => boolean;
}

/** A request that has begun. */
export interface BegunRequest {
  /** Lets the next request start. May be called before this one is done. */
  next(): void;
  /** To be called when the request is done, or has failed. */
  leave(): void;
}

/** Fixed cost of a request, expressed as the body size that takes equally long. */
const REQUEST_BYTES = 16 * 1024;
/**
 * Requests are admitted while the backlog of received and incoming bodies takes less than this to
 * process. A body that takes longer to arrive stops counting, because others can overtake it.
 */
const SENT_MS_MAX = 100;
/** Minimum capacity of an account's admission queue, however slow recent requests were. */
const ADMISSION_QUEUE_MIN = 500;
/** Interval at which the admission queue is polled while no request starts. */
const POLL_MS = 50;
/** Approximate window of the throughput estimate. */
const MEASURED_MS = 1000;

/** Shared by all throttled requests, because capturing a stack trace would add 5% to their cost. */
const OVERLOADED = new ServiceError(
  'ThrottlingException',
  'Server overloaded: the request cannot be started in time. Retry with backoff.',
);

export class RequestOrder {
  readonly #options: RequestOrderOptions;
  readonly #turns = new Semaphore(1);
  /** Bytes of all requests that wait to begin. */
  #waiting = 0;
  /** Number of requests per account that are waiting to start or still sending their bodies. */
  readonly #inside = new Map<string, number>();
  /** Exponentially decayed sizes and durations of recent requests. */
  readonly #taken = { bytes: 0, ms: 0, requests: 0 };
  /** Requests that were admitted and whose bodies are on their way. */
  readonly #sending: { readonly account: string; readonly fromMs: number }[] = [];
  #isPolling = false;
  /** When the last request started, or the queue was last empty. */
  #movedMs = 0;
  #underWay = 0;
  /** Waiters to wake when a request finishes. */
  readonly #onCapacity: (() => void)[] = [];
  /** The admission queue of each account. The least recently served account comes first. */
  readonly #admissionQueues = new Map<string, Set<() => void>>();

  constructor(options: RequestOrderOptions) {
    this.#options = options;
  }

  /**
   * Resolves when the request's body may be read, or returns undefined if it may be read now.
   * Throws ThrottlingException if the wait would be too long. A request whose client has
   * disconnected passes its admission on to the next one.
   */
  admit(account: string, { isGone, drop }: WaitingRequest = {}): Promise<void> | undefined {
    if (this.#isHopeless(account)) return this.#throttleLater(drop);
    if (this.#admissionQueues.has(account) || !this.#isOpenFor(account))
      return this.#waitForAdmission(account, isGone);
    if (!isGone?.()) this.#letSend(account);
    return undefined;
  }

  #isHopeless(account: string): boolean {
    const ahead = this.#admissionQueues.get(account)?.size ?? 0;
    const { ms, requests } = this.#taken;
    return ahead >= ADMISSION_QUEUE_MIN && ahead * ms > REQUEST_WAIT_MS_MAX * requests;
  }

  /**
   * Delays the rejection. Otherwise clients would retry so fast that rejecting them saturated the
   * CPU.
   */
  #throttleLater(drop: (() => unknown) | undefined): Promise<void> {
    drop?.();
    return new Promise((_, reject) => {
      this.#options.timers.after(REQUEST_WAIT_MS_MAX, () => reject(OVERLOADED));
    });
  }

  async #waitForAdmission(account: string, isGone: WaitingRequest['isGone']): Promise<void> {
    const isLate = await new Promise<boolean>((resolve) => {
      const queue = this.#admissionQueues.get(account) ?? new Set();
      const enter = (late = false): void => {
        cancel();
        queue.delete(admitted);
        if (queue.size === 0) this.#admissionQueues.delete(account);
        resolve(late);
      };
      const admitted = (): void => enter();
      const cancel = this.#options.timers.after(REQUEST_WAIT_MS_MAX, () => enter(true));
      this.#admissionQueues.set(account, queue.add(admitted));
      this.#poll();
    });
    if (isLate && !this.#isOpenFor(account)) throw OVERLOADED;
    if (isLate || !isGone?.()) return;
    this.withdraw(account);
    this.#admitWaiting();
  }

  /** Stops counting an admitted request as on its way. `enter` does this itself. */
  withdraw(account: string): void {
    const sent = this.#sending.findIndex((admitted) => admitted.account === account);
    if (sent >= 0) this.#forgetSending(sent);
  }

  /** Resolves when the request begins. Throws ThrottlingException if that takes too long. */
  enter(request: OrderedRequest): Promise<BegunRequest> {
    const { account, bytes } = request;
    this.withdraw(account);
    // A burst may have been admitted while the queue was empty.
    if (this.#waitMs > REQUEST_WAIT_MS_MAX && this.#inside.has(account)) {
      return Promise.reject(OVERLOADED);
    }
    const size = bytes + REQUEST_BYTES;
    if (this.#waiting === 0) this.#movedMs = this.#options.clock.elapsedMs();
    this.#waiting += size;
    this.#count(account, 1);
    return new Promise((resolve, reject) => {
      let isLate = false;
      const cancel = this.#options.timers.after(REQUEST_WAIT_MS_MAX, () => {
        isLate = true;
        reject(OVERLOADED);
      });
      const isGone = () => isLate || request.isGone();
      const turn = async (): Promise<void> => {
        const startMs = this.#options.clock.elapsedMs();
        while (!isGone() && this.#isFull)
          await new Promise<void>((wake) => this.#onCapacity.push(wake));
        cancel();
        if (isGone()) {
          reject(gone());
          return;
        }
        await new Promise<void>((next) => resolve(this.#begin(next)));
        this.#learn(size, this.#options.clock.elapsedMs() - startMs);
      };
      void this.#turns.run(turn, account).finally(() => this.#dequeue(account, size));
    });
  }

  get #isFull(): boolean {
    return this.#underWay >= (this.#options.underWayMax ?? Number.POSITIVE_INFINITY);
  }

  /** How long a request would wait until it begins. */
  get #waitMs(): number {
    if (this.#waiting === 0) return 0;
    const { bytes, ms } = this.#taken;
    const expectedMs = bytes === 0 ? 0 : (this.#waiting * ms) / bytes;
    return Math.max(expectedMs, this.#options.clock.elapsedMs() - this.#movedMs);
  }

  /** An account with no queued requests is always admitted: it did not cause the backlog. */
  #isOpenFor(account: string): boolean {
    if (!this.#inside.has(account)) return true;
    const { ms, requests } = this.#taken;
    const sendingMs = requests === 0 ? 0 : (this.#sending.length * ms) / requests;
    return this.#waitMs + sendingMs <= SENT_MS_MAX;
  }

  #begin(next: () => void): BegunRequest {
    let isDone = false;
    this.#underWay++;
    return {
      next,
      leave: () => {
        next();
        if (isDone) return;
        isDone = true;
        this.#underWay--;
        this.#onCapacity.shift()?.();
      },
    };
  }

  #dequeue(account: string, size: number): void {
    this.#waiting -= size;
    this.#movedMs = this.#options.clock.elapsedMs();
    this.#count(account, -1);
    this.#admitWaiting();
  }

  #admitWaiting(): void {
    const fromMs = this.#options.clock.elapsedMs() - SENT_MS_MAX;
    while ((this.#sending[0]?.fromMs ?? fromMs) < fromMs) this.#forgetSending(0);
    for (const [account, queue] of this.#admissionQueues) {
      if (!this.#isOpenFor(account)) continue;
      this.#letSend(account);
      const [enter] = queue;
      enter?.();
      // Move the account to the back, for round-robin order.
      if (this.#admissionQueues.delete(account)) this.#admissionQueues.set(account, queue);
    }
  }

  #letSend(account: string): void {
    this.#sending.push({ account, fromMs: this.#options.clock.elapsedMs() });
    this.#count(account, 1);
  }

  #forgetSending(at: number): void {
    for (const { account } of this.#sending.splice(at, 1)) this.#count(account, -1);
  }

  #count(account: string, more: 1 | -1): void {
    const count = (this.#inside.get(account) ?? 0) + more;
    if (count > 0) this.#inside.set(account, count);
    else this.#inside.delete(account);
  }

  /** Keeps polling the admission queue while it is not empty, even if no request starts. */
  #poll(): void {
    if (this.#isPolling || this.#admissionQueues.size === 0) return;
    this.#isPolling = true;
    this.#options.timers.after(POLL_MS, () => {
      this.#isPolling = false;
      this.#admitWaiting();
      this.#poll();
    });
  }

  #learn(size: number, ms: number): void {
    const kept = Math.max(0, 1 - ms / MEASURED_MS);
    this.#taken.bytes = this.#taken.bytes * kept + size;
    this.#taken.ms = this.#taken.ms * kept + ms;
    this.#taken.requests = this.#taken.requests * kept + 1;
  }
}

/** No client receives this error. It shows in the log that the server was not at fault. */
function gone(): ServiceError {
  return new ServiceError('RequestAbortedException', 'The client did not wait for the answer.');
}
