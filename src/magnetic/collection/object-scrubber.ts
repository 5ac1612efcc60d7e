/**
 * Scrubs local objects: verifies their checksums periodically, because disks can corrupt data
 * without an error and without changing a file's timestamps. Objects that were never verified come
 * first, so that queries rarely wait for a check after a restore or a copy of the data directory.
 *
 * The scrubber runs at most 2 % of the time, and skips objects verified within the last week.
 */

import { OBJECT_RECHECK_MS } from '../../base/limits/store.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { Clock } from '../../host/clock.ts';
import type { Timers } from '../../host/timers.ts';
import type { ObjectChecks, StoredFile } from './object-checks.ts';

/** Interval at which an idle scrubber polls for objects that are due. */
const ROUND_MS = 10 * 60_000;
const REST_MS_MIN = 100;
const REST_PER_WORK = 49;

export interface ObjectScrubberOptions {
  readonly checks: ObjectChecks;
  readonly pathOf: (key: string) => string;
  /** Yields the objects that tiles have now, in batches. */
  readonly live: () => AsyncIterable<readonly StoredFile[]>;
  /** Whether an object has left its tile since it was yielded. */
  readonly isRetired: (key: string) => boolean;
  readonly onError: (error: unknown) => void;
  readonly clock: Clock;
  readonly timers: Pick<Timers, 'after'>;
}

export class ObjectScrubber {
  readonly #options: ObjectScrubberOptions;
  /** Objects that are still to be checked in this round; the last one is next. */
  #due: StoredFile[] = [];
  /** The further batches of this round. */
  #batches: AsyncIterator<readonly StoredFile[]> | undefined;

  constructor(options: ObjectScrubberOptions) {
    this.#options = options;
  }

  start(): void {
    const { timers, onError } = this.#options;
    new BackgroundTask({
      timers,
      onError,
      intervalMs: REST_MS_MIN,
      run: () => this.#step(),
    }).start();
  }

  /** Waits until the list of verified files has been persisted. */
  async settled(): Promise<void> {
    await this.#options.checks.save();
  }

  /** Checks one object, or takes the next batch. Resolves with the pause before the next step. */
  async #step(): Promise<number> {
    const { checks, pathOf, isRetired, clock } = this.#options;
    const startMs = clock.elapsedMs();
    const next = this.#due.pop();
    if (next === undefined) {
      if (!(await this.#takeBatch())) return ROUND_MS;
    } else {
      const state = await checks.check(pathOf(next.key), next);
      // An object that has left its tile in the meantime may be missing.
      if (state === 'whole' || !isRetired(next.key)) checks.note(next, state);
    }
    return Math.max(REST_MS_MIN, (clock.elapsedMs() - startMs) * REST_PER_WORK);
  }

  /** Resolves with false at the end of a round. */
  async #takeBatch(): Promise<boolean> {
    const { checks, live } = this.#options;
    this.#batches ??= live()[Symbol.asyncIterator]();
    const { done, value } = await this.#batches.next();
    if (done) {
      this.#batches = undefined;
      await checks.save();
    } else this.#due = this.#overdue(value);
    return !done;
  }

  #overdue(objects: readonly StoredFile[]): StoredFile[] {
    const { checks, pathOf, clock } = this.#options;
    const sinceMs = clock.nowMs() - OBJECT_RECHECK_MS;
    return objects
      .map((object) => ({ object, checkedMs: checks.checkedMs(pathOf(object.key)) }))
      .filter(({ checkedMs }) => checkedMs < sinceMs)
      .sort((a, b) => b.checkedMs - a.checkedMs)
      .map(({ object }) => object);
  }
}
