/** Counts applied entries and rows during WAL replay, and reports them at intervals. */
import type { RecoveryOptions, RecoverySummary } from '../contract.ts';

/** Bytes between two reports: often enough for a progress bar, and rare enough to cost nothing. */
const PROGRESS_BYTES = 32 * 1024 * 1024;

export class RecoveryProgress {
  readonly #options: RecoveryOptions;
  readonly #summary = { entries: 0, rows: 0, bytes: 0, skippedEntries: 0 };
  #reportedBytes = 0;
  /** Whether a later pass is rereading counted entries for deferred generations. */
  #isReadAgain = false;

  constructor(options: RecoveryOptions) {
    this.#options = options;
  }

  /** Counts an entry. `rows` is undefined when its generation is not open. */
  add(bytes: number, rows: number | undefined): void {
    const summary = this.#summary;
    if (this.#isReadAgain) {
      summary.rows += rows ?? 0;
      return;
    }
    summary.entries += 1;
    summary.bytes += bytes;
    if (rows === undefined) summary.skippedEntries += 1;
    else summary.rows += rows;
    if (summary.bytes - this.#reportedBytes < PROGRESS_BYTES) return;
    this.#reportedBytes = summary.bytes;
    this.#options.onProgress?.({ ...summary });
  }

  /** Subtracts the counted rows of a deferred generation. */
  forget(rows: number): void {
    this.#summary.rows -= rows;
  }

  readAgain(): void {
    this.#isReadAgain = true;
  }

  end(): RecoverySummary {
    this.#options.onProgress?.({ ...this.#summary });
    return this.#summary;
  }
}
