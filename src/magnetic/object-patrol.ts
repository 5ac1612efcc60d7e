/**
 * Reads the objects on this machine again and again, as disks may lose bytes without an error and
 * without changing a file's times. Objects that were never read come first, so that queries seldom
 * wait for a check after a restore or a copy of the data folder.
 *
 * The patrol takes a fiftieth of the time at most, and never reads an object that was read within a
 * week.
 */
import { OBJECT_RECHECK_MS } from '../base/limits/store.ts';
import type { Clock } from '../host/clock.ts';
import type { Timers } from '../host/timers.ts';
import type { ObjectChecks, StoredFile } from './object-checks.ts';

/** The time between two looks at which objects there are. */
const ROUND_MS = 10 * 60_000;
const REST_MS_MIN = 100;
const REST_PER_WORK = 49;

export interface ObjectPatrolOptions {
  readonly checks: ObjectChecks;
  readonly pathOf: (key: string) => string;
  /** Returns the objects that tiles have now. */
  readonly live: () => readonly StoredFile[];
  readonly clock: Clock;
  readonly timers: Pick<Timers, 'after'>;
}

export class ObjectPatrol {
  readonly #options: ObjectPatrolOptions;
  /** Objects that are still to be checked in this round; the last one is next. */
  #due: StoredFile[] = [];

  constructor(options: ObjectPatrolOptions) {
    this.#options = options;
  }

  start(): void {
    this.#after(REST_MS_MIN);
  }

  /** Waits until what was found is written down for the next process. */
  async settled(): Promise<void> {
    await this.#options.checks.save();
  }

  #after(delayMs: number): void {
    this.#options.timers.after(delayMs, () => void this.#step());
  }

  async #step(): Promise<void> {
    const { checks, pathOf, live, clock } = this.#options;
    const next = this.#due.pop();
    if (next === undefined) {
      this.#due = this.#overdue();
      await checks.save();
      this.#after(this.#due.length === 0 ? ROUND_MS : REST_MS_MIN);
      return;
    }
    const startMs = clock.elapsedMs();
    const state = await checks.check(pathOf(next.key), next);
    // An object that has left its tile in the meantime may be missing.
    if (state === 'whole' || live().some(({ key }) => key === next.key)) checks.note(next, state);
    this.#after(Math.max(REST_MS_MIN, (clock.elapsedMs() - startMs) * REST_PER_WORK));
  }

  #overdue(): StoredFile[] {
    const { checks, pathOf, live, clock } = this.#options;
    const sinceMs = clock.nowMs() - OBJECT_RECHECK_MS;
    return live()
      .map((object) => ({ object, checkedMs: checks.checkedMs(pathOf(object.key)) }))
      .filter(({ checkedMs }) => checkedMs < sinceMs)
      .sort((a, b) => b.checkedMs - a.checkedMs)
      .map(({ object }) => object);
  }
}
