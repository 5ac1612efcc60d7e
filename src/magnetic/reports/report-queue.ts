/**
 * Batches rejected records briefly, so that a client that keeps writing the same late records does
 * not cause one report per request:
 *
 *     add() ─► by table and location ─► after a second, or enough for a report ─► RejectedReports
 *
 * Reports are written sequentially. Queued records are lost if the process exits. Records that
 * arrive faster than they can be written are counted but not reported, so that reports do not take
 * memory needed for rows.
 */

import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import { REPORT_RECORDS_MAX, REPORT_RECORDS_WAITING_MAX } from '../../base/limits/store.ts';
import type { Timers } from '../../host/timers.ts';
import type { RejectedRecord } from './rejected-record.ts';
import type { RejectedOf, RejectedReports } from './rejected-report.ts';

const GATHER_MS = 1000;

interface Gathered extends RejectedOf {
  readonly records: RejectedRecord[];
}

export class ReportQueue {
  readonly #reports: RejectedReports;
  readonly #timers: Timers;
  readonly #gathered = new Map<string, Gathered>();
  /** The number of records that are gathered or being written. */
  #waiting = 0;
  readonly #writes = new SerialQueue();
  #cancelTimer: (() => void) | undefined;

  constructor(reports: RejectedReports, timers: Timers) {
    this.#reports = reports;
    this.#timers = timers;
  }

  add(rejected: RejectedOf): void {
    const { records, location } = rejected;
    if (location?.bucketName === undefined) {
      void this.#reports.write(rejected);
      return;
    }
    if (this.#waiting + records.length > REPORT_RECORDS_WAITING_MAX) {
      this.#reports.giveUp(rejected);
      return;
    }
    this.#waiting += records.length;
    const { account, database, table } = rejected;
    const key = JSON.stringify([account, database, table, location]);
    const gathered = this.#gathered.get(key) ?? { ...rejected, records: [] };
    gathered.records.push(...records);
    this.#gathered.set(key, gathered);
    if (gathered.records.length >= REPORT_RECORDS_MAX) this.#write(key, gathered);
    else this.#cancelTimer ??= this.#timers.after(GATHER_MS, () => void this.flush());
  }

  /** Resolves when all that was added has been written. */
  async flush(): Promise<void> {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    for (const [key, gathered] of this.#gathered) this.#write(key, gathered);
    await this.#writes.drained();
  }

  #write(key: string, gathered: Gathered): void {
    this.#gathered.delete(key);
    void this.#writes.run(async () => {
      await this.#reports.write(gathered);
      this.#waiting -= gathered.records.length;
    });
  }
}
