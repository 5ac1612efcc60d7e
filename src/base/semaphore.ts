/**
 * Runs a limited number of tasks at once, and lets the others wait.
 *
 *   account A   ● ● ● ●   waiting: ○ ○ ○ ○ ○ ○      ● has a place
 *   account B   ●         waiting: ○
 *
 * A free place goes to the account that has the fewest, and of several to the one whose turn is the
 * longest ago. Tasks of one account keep their order. How many places and how much of the line one
 * account can have, shares.ts decides.
 */
import { ServiceError } from './errors.ts';
import { Shares } from './shares.ts';

export interface SemaphoreOptions {
  /** Tasks that may wait. Further ones are refused with ThrottlingException. */
  readonly lineMax?: number;
  /** How many places one account may have, however many are free. */
  readonly maxOf?: (account: string) => number;
}

/** Takes a task out of the line, whose run() then throws the reason; no more when it has begun. */
export type LeaveLine = (reason: Error) => void;

export class Semaphore {
  readonly #running: Shares;
  readonly #waiting: Shares;
  readonly #lineMax: number;
  /** What waits, by account. The account whose turn is the longest ago comes first. */
  readonly #lines = new Map<string, (() => void)[]>();

  constructor(count: number, options: SemaphoreOptions = {}) {
    const { lineMax = Number.POSITIVE_INFINITY, maxOf } = options;
    this.#running = new Shares(count, maxOf);
    this.#waiting = new Shares(lineMax);
    this.#lineMax = lineMax;
  }

  get waiting(): number {
    return this.#waiting.total;
  }

  /** Tasks for which nobody competes need no account. `onWait` is called if the task has to wait. */
  async run<T>(
    work: () => Promise<T>,
    account = '',
    onWait?: (leave: LeaveLine) => void,
  ): Promise<T> {
    const mustWait = this.#lines.has(account) || !this.#running.isOpenFor(account);
    if (mustWait) await this.#wait(account, onWait);
    else this.#running.take(account);
    try {
      return await work();
    } finally {
      // The place goes to the next in line without becoming free in between.
      this.#running.giveBack(account);
      this.#letIn();
    }
  }

  async #wait(account: string, onWait?: (leave: LeaveLine) => void): Promise<void> {
    if (!this.#waiting.isOpenFor(account)) {
      throw new ServiceError(
        'ThrottlingException',
        `${this.#lineMax} queries are waiting already. Retry with back-off, or run fewer at once.`,
      );
    }
    this.#waiting.take(account);
    await new Promise<void>((enter, refuse) => {
      const line = this.#lines.get(account);
      if (line) line.push(enter);
      else this.#lines.set(account, [enter]);
      onWait?.((reason) => {
        if (this.#leave(account, enter)) refuse(reason);
      });
    });
  }

  /** Returns false if the task has begun. */
  #leave(account: string, enter: () => void): boolean {
    const line = this.#lines.get(account) ?? [];
    const at = line.indexOf(enter);
    if (at < 0) return false;
    line.splice(at, 1);
    if (line.length === 0) this.#lines.delete(account);
    this.#waiting.giveBack(account);
    return true;
  }

  #letIn(): void {
    for (let next = this.#next(); next !== undefined; next = this.#next()) {
      const line = this.#lines.get(next) ?? [];
      const enter = line.shift();
      this.#lines.delete(next);
      if (line.length > 0) this.#lines.set(next, line);
      this.#waiting.giveBack(next);
      this.#running.take(next);
      enter?.();
    }
  }

  /** The account that gets the next place; undefined if none may have one now. */
  #next(): string | undefined {
    let next: string | undefined;
    for (const account of this.#lines.keys()) {
      if (next !== undefined && this.#running.of(account) >= this.#running.of(next)) continue;
      if (this.#running.isOpenFor(account)) next = account;
    }
    return next;
  }
}
