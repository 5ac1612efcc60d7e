/**
 * Keeps the backup of a server current. Every few seconds it runs a round of archive-session.ts,
 * and after any failure it reconnects. No write waits for it. While the target is unreachable, the
 * logs retain what the backup lacks, up to a limit.
 */

import { BACKUP_INTERVAL_MS, BACKUP_STOP_RETRY_MS } from '../../base/limits/backup.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import { within } from '../../host/timers.ts';
import { LogDiverged, LogTrimmed } from '../../substrate/wal/api.ts';
import { BackupDamaged, RepositoryMismatch } from '../errors.ts';
import type { BackupStatus } from '../status.ts';
import { ArchiveSession, type ArchiveSessionDeps } from './archive-session.ts';
import { OtherWriter } from './chain-writer.ts';

export interface ArchiverOptions extends ArchiveSessionDeps {
  /** Lets the logs delete what they have retained only for the backup. */
  readonly trimLogs: () => Promise<void>;
}

/**
 * In a cluster, entries that have been truncated may have been archived by another member. After
 * this many rounds they are considered lost.
 */
const TRUNCATED_ROUNDS_MAX = 3;

export class Archiver {
  readonly #options: ArchiverOptions;
  readonly #session: ArchiveSession;
  /** Since when it has not been certain that the repository can be restored. */
  #unconfirmedSinceMs: number | undefined;
  #error: string | undefined;
  #truncatedRounds = 0;
  #rounds: BackgroundTask | undefined;
  #finished: Promise<boolean> | undefined;
  #isStopped = false;

  constructor(options: ArchiverOptions) {
    this.#options = options;
    this.#unconfirmedSinceMs = options.clock.nowMs();
    this.#session = new ArchiveSession(options, () => this.#markUnconfirmed());
  }

  get status(): BackupStatus {
    const { index, clock, files } = this.#options;
    const sinceMs = Math.min(
      index.behindSinceMs ?? Number.POSITIVE_INFINITY,
      this.#unconfirmedSinceMs ?? Number.POSITIVE_INFINITY,
    );
    // A lag of 0 promises that everything is restorable, so a write of this instant counts as 1.
    const lagMs = Number.isFinite(sinceMs) ? Math.max(1, clock.nowMs() - sinceMs) : 0;
    const { timeline, contents } = this.#session;
    return { lagMs, error: this.#error ?? files?.omission, timeline, contents };
  }

  start(): void {
    this.#rounds = new BackgroundTask({
      timers: this.#options.timers,
      intervalMs: BACKUP_INTERVAL_MS,
      runsAtStart: true,
      run: async () => {
        await this.#round(false);
      },
    }).start();
  }

  /** Archives what is left. Resolves with whether that has succeeded within the time. */
  async stop(timeoutMs: number): Promise<boolean> {
    const limit = { limitMs: timeoutMs, late: () => false };
    this.#finished ??= this.#finish();
    const isArchived = await within(this.#options.timers, limit, this.#finished);
    this.#isStopped = true;
    this.#session.disconnect();
    return isArchived;
  }

  /** Repeats the last round until it succeeds or stop() gives up. */
  async #finish(): Promise<boolean> {
    if (this.#rounds === undefined) return false;
    await this.#rounds.stop();
    while (!this.#isStopped) {
      const error = await this.#round(true);
      if (error === undefined) return this.#error === undefined;
      if (error instanceof RepositoryMismatch) return false;
      await this.#options.timers.sleep(BACKUP_STOP_RETRY_MS);
    }
    return false;
  }

  /** Never rejects, but resolves with the error of a failed round. */
  async #round(isLast: boolean): Promise<unknown> {
    const { index, metrics, logger } = this.#options;
    index.onArchiving?.();
    try {
      await this.#session.archive({ isLast });
    } catch (error) {
      index.onArchivingEnded?.({ isComplete: false });
      this.#session.disconnect();
      // A round that has outlived stop() fails because its logs are closed.
      if (this.#isStopped) return error;
      metrics.failures.inc();
      // If this fails as well, the next round meets the first error again.
      await this.#handle(error).catch(() => {});
      return error;
    }
    index.onArchivingEnded?.({ isComplete: true });
    this.#truncatedRounds = 0;
    const lost = this.#session.lostObjects;
    if (lost > 0) {
      this.#fail(`${lost} objects are missing or damaged on the server, so the backup lacks them`);
      return undefined;
    }
    if (this.#error !== undefined) logger.info('the backup has recovered');
    this.#error = undefined;
    this.#unconfirmedSinceMs = undefined;
    return undefined;
  }

  async #handle(error: unknown): Promise<void> {
    const { index, logger, trimLogs, progressStore } = this.#options;
    const session = this.#session;
    const isTruncated = error instanceof LogTrimmed;
    const mayBeArchived = isTruncated && ++this.#truncatedRounds < TRUNCATED_ROUNDS_MAX;
    if (progressStore.isShared && (error instanceof OtherWriter || mayBeArchived)) {
      logger.info({ err: error }, 'another member has archived meanwhile; reloading the progress');
      this.#markUnconfirmed();
      session.reloadProgress();
      return;
    }
    this.#fail(error instanceof Error ? error.message : String(error), error);
    if (session.hasChain && index.isTooFarBehind) {
      logger.warn('the backup is too far behind; it will have a gap, and starts over');
      await session.abandonChain();
      await trimLogs();
    } else if (isTruncated || error instanceof LogDiverged || error instanceof BackupDamaged) {
      await session.abandonChain();
    }
    await session.releaseLogsIfIdle();
  }

  #fail(message: string, err?: unknown): void {
    const { logger } = this.#options;
    if (err instanceof RepositoryMismatch && message !== this.#error) {
      logger.error(`nothing is being backed up: ${message}`);
    } else if (this.#error === undefined) {
      logger.warn({ err: err ?? message }, 'the backup has failed; retrying');
    }
    this.#error = message;
    this.#markUnconfirmed();
  }

  #markUnconfirmed(): void {
    this.#unconfirmedSinceMs ??= this.#options.clock.nowMs();
  }
}
