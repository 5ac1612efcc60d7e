/**
 * The runs of a kind of background work. It looks every second for those that should begin, and
 * ends those that are under way when the process stops. Accounts take turns (base/shares.ts).
 */
import { Shares } from '../base/shares.ts';
import type { Timers } from '../host/timers.ts';

const LOOK_MS = 1000;

export class WatchedRuns {
  readonly #look: () => void;
  /** The last run of each thing that has one, by the id of the thing. */
  readonly #running = new Map<string, Promise<void>>();
  readonly #shares: Shares;
  /** The accounts that have had a run. The one whose last run began the longest ago comes first. */
  readonly #served = new Set<string>();
  #ending = new AbortController();
  #isStopped = false;
  #stopLooking = (): void => {};

  /** `look` begins what is due, by add(). `atOnceMax` things should have a run at a time. */
  constructor(look: () => void, atOnceMax: number) {
    this.#shares = new Shares(atOnceMax);
    this.#look = () => {
      if (!this.#isStopped) look();
    };
  }

  /** Aborted when runs that begin now have to end. */
  get signal(): AbortSignal {
    return this.#ending.signal;
  }

  has(id: string): boolean {
    return this.#running.has(id);
  }

  /** Returns the accounts in the order in which they may begin runs. */
  inTurn<T extends { readonly accountId: string }>(accounts: readonly T[]): readonly T[] {
    const order = [...this.#served];
    const turn = ({ accountId }: T): number => order.indexOf(accountId);
    return [...accounts].sort((a, b) => turn(a) - turn(b));
  }

  /** Whether the account may begin another run now. */
  isOpenFor(accountId: string): boolean {
    return this.#shares.isOpenFor(accountId);
  }

  /** Makes a run after the last one of the same thing. `run` must not fail. */
  add(id: string, accountId: string, run: () => Promise<void>): Promise<void> {
    const before = this.#running.get(id);
    if (before === undefined) this.#shares.take(accountId);
    this.#served.delete(accountId);
    this.#served.add(accountId);
    const running = (before ?? Promise.resolve()).then(run);
    this.#running.set(id, running);
    return running.finally(() => {
      if (this.#running.get(id) !== running) return;
      this.#running.delete(id);
      this.#shares.giveBack(accountId);
    });
  }

  start(timers: Timers): void {
    this.#stopLooking = timers.every(LOOK_MS, this.#look);
  }

  /** Ends what is under way, for another process that has taken over. */
  giveUp(): void {
    if (this.#running.size === 0 || this.#isStopped) return;
    this.#ending.abort();
    this.#ending = new AbortController();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#stopLooking();
    this.#ending.abort();
    await Promise.all(this.#running.values());
  }

  /** Makes all runs that are due now, for callers who have just moved the clock. */
  async settle(): Promise<void> {
    for (this.#look(); this.#running.size > 0; this.#look()) {
      await Promise.race(this.#running.values());
    }
  }
}
