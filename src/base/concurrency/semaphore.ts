/**
 * A semaphore that queues tasks fairly across accounts.
 *
 *   account A   ● ● ● ●   waiting: ○ ○ ○ ○ ○ ○      ● holds a permit
 *   account B   ●         waiting: ○
 *
 * A free permit goes to the account that holds the fewest; ties go to the least recently served.
 * Tasks of one account run in FIFO order. shares.ts decides how many permits and how much of the
 * queue one account may take.
 */
import { ServiceError } from '../errors.ts';
import { Shares } from './shares.ts';

export interface SemaphoreOptions {
  /** Maximum queue length. Further tasks are throttled with ThrottlingException. */
  readonly lineMax?: number;
  /** Maximum number of permits for one account, even if more are free. */
  readonly maxOf?: (account: string) => number;
}

/**
 * Removes a task from the queue, so that its run() throws `reason`. No effect once it has started.
 */
export type CancelWait = (reason: Error) => void;

export class Semaphore {
  readonly #running: Shares;
  readonly #waiting: Shares;
  readonly #lineMax: number;
  /** The waiting tasks by account. The least recently served account comes first. */
  readonly #queues = new Map<string, (() => void)[]>();

  constructor(count: number, options: SemaphoreOptions = {}) {
    const { lineMax = Number.POSITIVE_INFINITY, maxOf } = options;
    this.#running = new Shares(count, maxOf);
    this.#waiting = new Shares(lineMax);
    this.#lineMax = lineMax;
  }

  get running(): number {
    return this.#running.total;
  }

  get waiting(): number {
    return this.#waiting.total;
  }

  /**
   * `account` can be omitted where fairness does not matter. `onWait` is called if the task is
   * queued.
   */
  async run<T>(
    work: () => Promise<T>,
    account = '',
    onWait?: (leave: CancelWait) => void,
  ): Promise<T> {
    const mustWait = this.#queues.has(account) || !this.#running.isOpenFor(account);
    if (mustWait) await this.#wait(account, onWait);
    else this.#running.take(account);
    try {
      return await work();
    } finally {
      // The permit passes directly to the next waiter, so a new task cannot jump the queue.
      this.#running.giveBack(account);
      this.#admit();
    }
  }

  async #wait(account: string, onWait?: (leave: CancelWait) => void): Promise<void> {
    if (!this.#waiting.isOpenFor(account)) {
      throw new ServiceError(
        'ThrottlingException',
        `${this.#lineMax} queries are waiting already. Retry with back-off, or run fewer at once.`,
      );
    }
    this.#waiting.take(account);
    await new Promise<void>((enter, reject) => {
      const queue = this.#queues.get(account);
      if (queue) queue.push(enter);
      else this.#queues.set(account, [enter]);
      onWait?.((reason) => {
        if (this.#leave(account, enter)) reject(reason);
      });
    });
  }

  /** Returns false if the task has begun. */
  #leave(account: string, enter: () => void): boolean {
    const queue = this.#queues.get(account) ?? [];
    const at = queue.indexOf(enter);
    if (at < 0) return false;
    queue.splice(at, 1);
    if (queue.length === 0) this.#queues.delete(account);
    this.#waiting.giveBack(account);
    return true;
  }

  #admit(): void {
    for (let next = this.#next(); next !== undefined; next = this.#next()) {
      const queue = this.#queues.get(next) ?? [];
      const enter = queue.shift();
      this.#queues.delete(next);
      if (queue.length > 0) this.#queues.set(next, queue);
      this.#waiting.giveBack(next);
      this.#running.take(next);
      enter?.();
    }
  }

  /** The account that gets the next permit; undefined if none is eligible. */
  #next(): string | undefined {
    let next: string | undefined;
    for (const account of this.#queues.keys()) {
      if (next !== undefined && this.#running.of(account) >= this.#running.of(next)) continue;
      if (this.#running.isOpenFor(account)) next = account;
    }
    return next;
  }
}
