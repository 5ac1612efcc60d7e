/**
 * Lets requests begin one after the other, and refuses those that would wait for too long. Their
 * clients would give up and send them again, and the server would be busy with requests that nobody
 * waits for any more.
 *
 *   head ─► admit(), up to two seconds ─► body ─► enter() ─► begins ─► next() ─► is done, leave()
 *              └► refused                            └► left, if the client has gone
 *
 * Most wait before their body is read, where they cost nothing but a connection. How long it takes
 * until a request begins is known from the size of those before it, and from how long the last ones
 * have taken.
 *
 * Requests of an account begin in the order in which their bodies were complete. Accounts take
 * turns (semaphore.ts), so one with few requests does not wait for the hundreds of another.
 */
import { ServiceError } from '../base/errors.ts';
import { REQUEST_WAIT_MS_MAX } from '../base/limits/requests.ts';
import { Semaphore } from '../base/semaphore.ts';
import type { Clock } from './clock.ts';
import type { Timers } from './timers.ts';

export interface RequestOrderOptions {
  readonly clock: Pick<Clock, 'elapsedMs'>;
  readonly timers: Pick<Timers, 'after'>;
  /** Requests that may have begun without being done; without it any number. */
  readonly underWayMax?: number;
}

export interface OrderedRequest {
  readonly account: string;
  readonly bytes: number;
  /** Whether nobody waits for the answer any more. */
  readonly isGone: () => boolean;
}

/** A request that has begun. */
export interface BegunRequest {
  /** To be called when the next request may begin, which may be before this one is done. */
  next(): void;
  /** To be called when the request is done, or has failed. */
  leave(): void;
}

/** What a request costs beside its body, as the bytes that take as long. */
const REQUEST_BYTES = 16 * 1024;
/**
 * Bodies are sent as long as it takes less time to work off those that are there or on their way. A
 * body that takes longer to come than this does not count any more, as others can go before it.
 */
const SENT_MS_MAX = 100;
/** An account may have this many requests at the door, however slow the last ones were. */
const DOOR_LINE_MIN = 500;
/** Interval at which requests are let in when none begins. */
const LOOK_MS = 50;
/** The speed is that of about so many milliseconds. */
const MEASURED_MS = 1000;

/** Shared by all refusals, as recording its stack would take a twentieth of their time. */
const CROWDED = new ServiceError(
  'ThrottlingException',
  'More is sent than the server can take in time. Retry the request later.',
);

export class RequestOrder {
  readonly #options: RequestOrderOptions;
  readonly #turns = new Semaphore(1);
  /** Bytes of all requests that wait to begin. */
  #waiting = 0;
  /** How many requests of each account wait to begin, or are on their way. */
  readonly #inside = new Map<string, number>();
  /** Sizes and times of the last requests, of which older ones count less. */
  readonly #taken = { bytes: 0, ms: 0, requests: 0 };
  /** Requests that were admitted and whose bodies are on their way. */
  readonly #sending: { readonly account: string; readonly fromMs: number }[] = [];
  #isLooking = false;
  /** When the last request began, or the line was empty. */
  #movedMs = 0;
  #underWay = 0;
  /** What lets a request begin when another one is done. */
  readonly #onRoom: (() => void)[] = [];
  /**
   * What lets requests send their bodies, by account. The account whose turn is the longest ago
   * comes first.
   */
  readonly #atDoor = new Map<string, Set<() => void>>();

  constructor(options: RequestOrderOptions) {
    this.#options = options;
  }

  /**
   * Resolves when a request may send its body, or gives undefined if it may at once. Throws
   * ThrottlingException if it would have to wait for too long. `drop` is called at once if that is
   * certain, so that the beginning of the body takes no memory meanwhile.
   */
  admit(account: string, drop?: () => unknown): Promise<void> | undefined {
    if (this.#isHopeless(account)) return this.#refuseLater(drop);
    if (this.#atDoor.has(account) || !this.#isOpenFor(account)) return this.#waitAtDoor(account);
    this.#letSend(account);
    return undefined;
  }

  #isHopeless(account: string): boolean {
    const ahead = this.#atDoor.get(account)?.size ?? 0;
    const { ms, requests } = this.#taken;
    return ahead >= DOOR_LINE_MIN && ahead * ms > REQUEST_WAIT_MS_MAX * requests;
  }

  /** Clients that were refused at once would send so often that refusing took all the time. */
  #refuseLater(drop: (() => unknown) | undefined): Promise<void> {
    drop?.();
    return new Promise((_, reject) => {
      this.#options.timers.after(REQUEST_WAIT_MS_MAX, () => reject(CROWDED));
    });
  }

  async #waitAtDoor(account: string): Promise<void> {
    const isLate = await new Promise<boolean>((resolve) => {
      const line = this.#atDoor.get(account) ?? new Set();
      const enter = (late = false): void => {
        cancel();
        line.delete(admitted);
        if (line.size === 0) this.#atDoor.delete(account);
        resolve(late);
      };
      const admitted = (): void => enter();
      const cancel = this.#options.timers.after(REQUEST_WAIT_MS_MAX, () => enter(true));
      this.#atDoor.set(account, line.add(admitted));
      this.#look();
    });
    if (isLate && !this.#isOpenFor(account)) throw CROWDED;
  }

  /** Resolves when the request begins. Throws ThrottlingException if that takes too long. */
  enter(request: OrderedRequest): Promise<BegunRequest> {
    const { account, bytes } = request;
    const sent = this.#sending.findIndex((admitted) => admitted.account === account);
    if (sent >= 0) this.#forgetSending(sent);
    // Many can have been admitted while nobody waited.
    if (this.#waitMs > REQUEST_WAIT_MS_MAX && this.#inside.has(account)) {
      return Promise.reject(CROWDED);
    }
    const size = bytes + REQUEST_BYTES;
    if (this.#waiting === 0) this.#movedMs = this.#options.clock.elapsedMs();
    this.#waiting += size;
    this.#count(account, 1);
    return new Promise((resolve, reject) => {
      let isLate = false;
      const cancel = this.#options.timers.after(REQUEST_WAIT_MS_MAX, () => {
        isLate = true;
        reject(CROWDED);
      });
      const isGone = () => isLate || request.isGone();
      const turn = async (): Promise<void> => {
        const startMs = this.#options.clock.elapsedMs();
        while (!isGone() && this.#isFull)
          await new Promise<void>((room) => this.#onRoom.push(room));
        cancel();
        if (isGone()) {
          reject(gone());
          return;
        }
        await new Promise<void>((next) => resolve(this.#begin(next)));
        this.#learn(size, this.#options.clock.elapsedMs() - startMs);
      };
      void this.#turns.run(turn, account).finally(() => this.#leaveLine(account, size));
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

  /** An account without requests in the line is no reason for it to be long. */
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
        this.#onRoom.shift()?.();
      },
    };
  }

  #leaveLine(account: string, size: number): void {
    this.#waiting -= size;
    this.#movedMs = this.#options.clock.elapsedMs();
    this.#count(account, -1);
    this.#letIn();
  }

  #letIn(): void {
    const fromMs = this.#options.clock.elapsedMs() - SENT_MS_MAX;
    while ((this.#sending[0]?.fromMs ?? fromMs) < fromMs) this.#forgetSending(0);
    for (const [account, line] of this.#atDoor) {
      if (!this.#isOpenFor(account)) continue;
      this.#letSend(account);
      const [enter] = line;
      enter?.();
      // The account goes to the end of the line, so that all others have their turn before it.
      if (this.#atDoor.delete(account)) this.#atDoor.set(account, line);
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

  /** Lets requests in although none begins, as long as any wait. */
  #look(): void {
    if (this.#isLooking || this.#atDoor.size === 0) return;
    this.#isLooking = true;
    this.#options.timers.after(LOOK_MS, () => {
      this.#isLooking = false;
      this.#letIn();
      this.#look();
    });
  }

  #learn(size: number, ms: number): void {
    const kept = Math.max(0, 1 - ms / MEASURED_MS);
    this.#taken.bytes = this.#taken.bytes * kept + size;
    this.#taken.ms = this.#taken.ms * kept + ms;
    this.#taken.requests = this.#taken.requests * kept + 1;
  }
}

/** No client gets this error. It tells the log that the server has not failed. */
function gone(): ServiceError {
  return new ServiceError('RequestAbortedException', 'The client did not wait for the answer.');
}
