/**
 * Scrubs local objects: verifies their checksums periodically, because disks can corrupt data
 * without an error and without changing a file's timestamps. Objects that were never verified come
 * first, so that queries rarely wait for a check after a restore or a copy of the data directory.
 *
 * The scrubber runs at most 2 % of the time, and skips objects verified within the last week.
 */

import { OBJECT_RECHECK_MS } from '../base/limits/store.ts';
import { BackgroundTask } from '../host/background-task.ts';
import type { Clock } from '../host/clock.ts';
import type { Timers } from '../host/timers.ts';
import type { ObjectChecks, StoredFile } from './object-checks.ts';

/** Interval at which an idle scrubber polls for objects that are due. */
const ROUND_MS = 10 * 60_000;
const REST_MS_MIN = 100;
const REST_PER_WORK = 49;

export interface ObjectScrubberOptions {
  readonly checks: ObjectChecks;
  readonly pathOf: (key: string) => string;
  /** Returns the objects that tiles have now. */
  readonly live: () => readonly StoredFile[];
  readonly clock: Clock;
  readonly timers: Pick<Timers, 'after'>;
}

export class ObjectScrubber {
  readonly #options: ObjectScrubberOptions;
  /** Objects that are still to be checked in this round; the last one is next. */
  #due: StoredFile[] = [];

  constructor(options: ObjectScrubberOptions) {
    this.#options = options;
  }

  start(): void {
    const { timers } = this.#options;
    new BackgroundTask({ timers, intervalMs: REST_MS_MIN, run: () => this.#step() }).start();
  }

  /** Waits until the list of verified files has been persisted. */
  async settled(): Promise<void> {
    await this.#options.checks.save();
  }

  /** Checks one object, or begins a round. Resolves with the pause before the next step. */
  async #step(): Promise<number> {
    const { checks, pathOf, live, clock } = this.#options;
    const next = this.#due.pop();
    if (next === undefined) {
      this.#due = this.#overdue();
      await checks.save();
      return this.#due.length === 0 ? ROUND_MS : REST_MS_MIN;
    }
    const startMs = clock.elapsedMs();
    const state = await checks.check(pathOf(next.key), next);
    // An object that has left its tile in the meantime may be missing.
    if (state === 'whole' || live().some(({ key }) => key === next.key)) checks.note(next, state);
    return Math.max(REST_MS_MIN, (clock.elapsedMs() - startMs) * REST_PER_WORK);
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
