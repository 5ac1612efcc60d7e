/**
 * Tracks the runs of one kind of background job. It polls every second for due work and aborts
 * running work at shutdown. Accounts are served round-robin (base/concurrency/shares.ts).
 */
import { Shares } from '../base/concurrency/shares.ts';
import type { Timers } from '../host/timers.ts';

const POLL_MS = 1000;

export class JobRunner {
  readonly #poll: () => void;
  /** The latest run of each active job, by job ID. */
  readonly #running = new Map<string, Promise<void>>();
  readonly #shares: Shares;
  /** For each account that has had a run, the number of its latest one among all runs. */
  readonly #served = new Map<string, number>();
  #runs = 0;
  #ending = new AbortController();
  #isStopped = false;
  #stopPolling = (): void => {};

  /** `poll` starts due work by calling add(). `atOnceMax` limits the number of concurrent jobs. */
  constructor(poll: () => void, atOnceMax: number) {
    this.#shares = new Shares(atOnceMax);
    this.#poll = () => {
      if (!this.#isStopped) poll();
    };
  }

  /** The abort signal for runs that start now. */
  get signal(): AbortSignal {
    return this.#ending.signal;
  }

  has(id: string): boolean {
    return this.#running.has(id);
  }

  /** Returns the accounts in the order in which they may begin runs. */
  inTurn<T extends { readonly accountId: string }>(accounts: readonly T[]): readonly T[] {
    const turn = ({ accountId }: T): number => this.#served.get(accountId) ?? 0;
    return [...accounts].sort((a, b) => turn(a) - turn(b));
  }

  /** Whether the account may begin another run now. */
  isOpenFor(accountId: string): boolean {
    return this.#shares.isOpenFor(accountId);
  }

  /**
   * Queues a run after the job's previous one. `run` must not throw. `onEnd` is called as soon as
   * the job has no run left, and may start others.
   */
  add(id: string, accountId: string, run: () => Promise<void>, onEnd?: () => void): Promise<void> {
    const before = this.#running.get(id);
    if (before === undefined) this.#shares.take(accountId);
    this.#served.set(accountId, ++this.#runs);
    const running = (before ?? Promise.resolve()).then(run);
    this.#running.set(id, running);
    return running.finally(() => {
      if (this.#running.get(id) !== running) return;
      this.#running.delete(id);
      this.#shares.giveBack(accountId);
      onEnd?.();
    });
  }

  start(timers: Timers): void {
    this.#stopPolling = timers.every(POLL_MS, this.#poll);
  }

  /** Aborts all running work, because another process has taken over. */
  giveUp(): void {
    if (this.#running.size === 0 || this.#isStopped) return;
    this.#ending.abort();
    this.#ending = new AbortController();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#stopPolling();
    this.#ending.abort();
    await Promise.all(this.#running.values());
  }

  /** Completes all runs that are due. Used after the clock is advanced manually. */
  async settle(): Promise<void> {
    for (this.#poll(); this.#running.size > 0; this.#poll()) {
      // A run that ends may start the next one by itself.
      while (this.#running.size > 0) await Promise.all(this.#running.values());
    }
  }
}
