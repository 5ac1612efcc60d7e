/**
 * Decides what one round of archiving does, and keeps the state between rounds:
 *
 *   connect ─► inspect the repository ─► start a chain ─► append ─► checkpoint, expire, verify
 *   if needed  once a minute             if there is none           hourly; verification daily
 *
 * Nothing is assumed to have stayed in the repository. If the chain is no longer there, or another
 * server writes to it, a new one is started, in the latter case on a new timeline.
 */
import {
  BACKUP_CHECKPOINT_MS,
  BACKUP_INSPECTION_MS,
  BACKUP_VERIFICATION_MS,
} from '../base/limits/backup.ts';
import { type CatalogState, storedFiles } from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import type { Logger } from '../host/logger.ts';
import {
  ChainWriter,
  type ChainWriterDeps,
  OtherWriter,
  type PendingCheckpoint,
} from './chain-writer.ts';
import { hasSegment, listChains } from './chains.ts';
import type { Checkpoint } from './checkpoint.ts';
import { candidatesAt } from './choose-timeline.ts';
import { removeExpired } from './expiry.ts';
import type { FileCopies } from './file-copies.ts';
import { chainName, timelineOf } from './layout.ts';
import { OwnTimeline, type OwnTimelineDeps } from './own-timeline.ts';
import type { Progress } from './progress.ts';
import { openRepository, type Repository, type RepositoryDeps } from './repository.ts';
import type { BackupContents } from './status.ts';
import type { Target } from './target.ts';
import { listTimelines, recencyOf } from './timelines.ts';
import { verifyChain } from './verification.ts';

export interface ArchiveSessionDeps extends ChainWriterDeps, OwnTimelineDeps, RepositoryDeps {
  readonly openTarget: () => Promise<Target>;
  /** A local directory for staging files. */
  readonly stagingDir: string;
  /** Whether the server has any table. */
  readonly hasData: () => boolean;
  /** What an earlier process has archived. A cluster reads that from the repository instead. */
  readonly progress: Progress | undefined;
  /** Copies the files in users' buckets, if those are in the data directory. */
  readonly files: FileCopies | undefined;
  /** With more objects than this, verifications run in the background. */
  readonly foregroundObjectsMax: number;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
}

const NEVER = Number.NEGATIVE_INFINITY;

export class ArchiveSession {
  readonly #deps: ArchiveSessionDeps;
  readonly #onChainLost: () => void;
  readonly #timeline: OwnTimeline;
  #target: Target | undefined;
  /** It stays set after a disconnect, as its keys may be needed to connect again. */
  #repository: Repository | undefined;
  #writer: ChainWriter | undefined;
  #isProgressKnown: boolean;
  /** Segments that were the newest at the last checkpoint and at the last inspection. */
  #marks = { checkpoint: 0, inspection: 0 };
  /** When each periodic step last ran, by the monotonic clock. */
  readonly #lastMs = { inspection: NEVER, checkpoint: NEVER, verification: NEVER };
  /** The other timelines that have been seen in the repository. */
  #others: ReadonlySet<string> | undefined;
  #hasRows = false;
  /** `bytes` leaves out what this process has uploaded. */
  #measured: Omit<BackupContents, 'untilMs'> | undefined;
  #lostObjects = 0;
  /** A verification that runs in the background, and its error until a round has thrown it. */
  #verifying: Promise<void> | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(deps: ArchiveSessionDeps, onChainLost: () => void) {
    this.#deps = deps;
    this.#onChainLost = onChainLost;
    this.#timeline = new OwnTimeline(deps);
    this.#writer = deps.progress && new ChainWriter(deps, deps.progress);
    this.#isProgressKnown = !deps.progressStore.isShared;
  }

  get timeline(): string {
    return this.#timeline.id;
  }

  get hasChain(): boolean {
    return this.#writer !== undefined;
  }

  /** The number of objects that tiles have, but that could not be copied. */
  get lostObjects(): number {
    return this.#lostObjects;
  }

  get contents(): BackupContents | undefined {
    const [measured, writer] = [this.#measured, this.#writer];
    if (measured === undefined || writer === undefined) return undefined;
    const bytes = measured.bytes + this.#deps.metrics.bytes.total();
    return { ...measured, bytes, untilMs: writer.progress.untilMs };
  }

  /** The last round before a stop does only what makes the newest write restorable. */
  async archive({ isLast }: { readonly isLast: boolean }): Promise<void> {
    const { index, files, captureMetadata, copies } = this.#deps;
    if (!isLast) this.#reportFailure();
    const repository = (this.#target && this.#repository) ?? (await this.#connect());
    if (!index.isComplete) await this.abandonChain();
    const isInspected = isLast || this.#isDue('inspection', BACKUP_INSPECTION_MS);
    if (isInspected) await this.#inspect(repository);
    let writer = this.#writer;
    let pending: PendingCheckpoint | undefined;
    if (writer === undefined) {
      ({ writer, pending } = await this.#startChain(repository));
    } else if (isLast || this.#isCheckpointDue(writer.progress)) {
      pending = isLast ? undefined : { metadata: captureMetadata(), since: writer.progress };
      await index.sync();
    }
    const { objects } = repository;
    await writer.append(repository, (segment) => this.#timeline.inspectSegment(objects, segment));
    if (pending !== undefined) {
      const checkpoint = await writer.storeCheckpoint(repository, pending);
      this.#lastMs.checkpoint = this.#deps.clock.elapsedMs();
      this.#marks = { checkpoint: checkpoint.segment, inspection: checkpoint.segment };
      if (!isLast) await this.#maintain(repository, checkpoint, pending);
    }
    if (isInspected || copies.lost.size !== this.#lostObjects) await this.#retryLost(repository);
    if (!isLast) return files?.copyInBackground(repository, this.timeline);
    await files?.copy(repository, this.timeline);
    await this.#deps.progressStore.flush();
  }

  disconnect(): void {
    this.#target?.close();
    this.#target = undefined;
  }

  /** Makes the next round read from the repository how far other members have archived. */
  reloadProgress(): void {
    this.#isProgressKnown = false;
    this.#writer = undefined;
  }

  /** Gives up the chain, so that neither this process nor the next one continues it. */
  async abandonChain(): Promise<void> {
    if (this.#writer === undefined) return;
    this.#writer = undefined;
    this.#measured = undefined;
    this.#onChainLost();
    this.#deps.index.retain(new Map());
    await this.#deps.progressStore.forget();
  }

  /** Without a chain to continue, the backup needs neither the logs nor their index. */
  async releaseLogsIfIdle(): Promise<void> {
    if (this.#writer !== undefined || !this.#isProgressKnown) return;
    const { index } = this.#deps;
    index.retain(new Map());
    await index.truncate(index.end);
  }

  async #connect(): Promise<Repository> {
    const { openTarget, hasData, progressStore, index, logger } = this.#deps;
    const previous = this.#repository;
    const writer = { identity: this.#timeline.identity, hasData: hasData() };
    this.#target = await openTarget();
    const repository = await openRepository(this.#target, { ...this.#deps, writer, previous });
    this.#repository = repository;
    if (previous === undefined && repository.keyring?.isDerived) {
      logger.warn(
        'the backup is encrypted as in version 0.3.0, with an unsalted key and possibly only in ' +
          'part; run tessera backup rekey to re-encrypt it',
      );
    }
    if (!this.#isProgressKnown) {
      const progress = await progressStore.read(repository.objects);
      this.#isProgressKnown = true;
      this.#writer = progress && new ChainWriter(this.#deps, progress);
      this.#marks = { checkpoint: 0, inspection: 0 };
      if (progress !== undefined) index.retain(progress.watermark);
    }
    await this.#recover(repository);
    await this.#inspect(repository);
    await this.#timeline.register(repository.objects);
    return repository;
  }

  async #recover(repository: Repository): Promise<void> {
    const writer = this.#writer;
    if (writer === undefined) return;
    try {
      await writer.recover(repository);
    } catch (error) {
      if (!(error instanceof OtherWriter)) throw error;
      return await this.#fork(writer.progress);
    }
    if (!(await this.#deps.index.has(writer.progress.after))) await this.abandonChain();
  }

  /** Checks that the chain is still there, and that this server is its timeline's only writer. */
  async #inspect(repository: Repository): Promise<void> {
    const { progressStore, clock, logger } = this.#deps;
    await repository.check();
    const chains = await listChains(repository.objects);
    this.#noticeOthers([...chains.keys()].map(timelineOf));
    const next = this.#writer?.progress;
    if (next !== undefined && (await hasSegment(repository.objects, next.chain, next.segment))) {
      await this.#recover(repository);
    }
    const progress = this.#writer?.progress;
    if (progress !== undefined) {
      const { chain, segment } = progress;
      const isNewer = (other: string) => timelineOf(other) === this.timeline && other > chain;
      const newestCheckpoint = chains.get(chain)?.at(-1)?.segment ?? -1;
      let isIntact = newestCheckpoint >= this.#marks.checkpoint;
      for (const end of new Set([this.#marks.inspection, segment])) {
        isIntact &&= end === 0 || (await hasSegment(repository.objects, chain, end - 1));
      }
      if (isIntact && !progressStore.isShared && [...chains.keys()].some(isNewer)) {
        await this.#fork(progress);
      } else if (!isIntact) {
        logger.warn({ chain }, 'the backup lacks files that this server stored; starting over');
        await this.abandonChain();
      }
      this.#marks.inspection = segment;
    }
    this.#lastMs.inspection = clock.elapsedMs();
  }

  /**
   * A new timeline means that a restored copy is running. A verification leaves its time in the
   * repository, which shows a later restore that this server was running too, even if it was idle.
   */
  #noticeOthers(timelines: readonly string[]): void {
    const others = new Set(timelines.filter((timeline) => timeline !== this.timeline));
    if ([...others].some((other) => this.#others?.has(other) === false)) {
      this.#lastMs.verification = NEVER;
    }
    this.#others = others;
  }

  async #fork({ untilMs }: Progress): Promise<void> {
    const parent = this.timeline;
    await this.#timeline.fork(untilMs);
    await this.abandonChain();
    this.#deps.logger.warn(
      { parent, timeline: this.timeline },
      'a copy of this data directory has written to the same backup; continuing on a new timeline',
    );
  }

  async #startChain(repository: Repository): ReturnType<typeof ChainWriter.start> {
    const { clock, logger } = this.#deps;
    const { objects } = repository;
    await this.#timeline.register(objects);
    const own = (await listTimelines(objects)).find(({ id }) => id === this.timeline);
    const afterMs = Math.max(0, ...(own?.chains ?? []).map(recencyOf)) + 1;
    const newName = () => chainName(Math.max(clock.nowMs(), afterMs), this.timeline);
    const started = await ChainWriter.start(this.#deps, repository, newName);
    await this.#timeline.inspectMetadata(objects, started.pending.metadata.position);
    this.#writer = started.writer;
    this.#marks = { checkpoint: 0, inspection: 0 };
    this.#lastMs.verification = NEVER;
    logger.info({ chain: started.writer.progress.chain }, 'starting a full backup');
    return started;
  }

  #isCheckpointDue({ segment, ranges }: Progress): boolean {
    const { metadataLog } = this.#deps;
    this.#hasRows ||= Object.entries(ranges).some(
      ([log, { durable }]) => log !== metadataLog && durable > 0,
    );
    const hasChanges = segment > this.#marks.checkpoint;
    if (hasChanges && this.#isDue('checkpoint', BACKUP_CHECKPOINT_MS)) return true;
    return this.#measured === undefined || this.#isVerificationDue;
  }

  /** Verifying a backup that has no rows yet would prove nothing. */
  get #isVerificationDue(): boolean {
    if (this.#verifying !== undefined) return false;
    return this.#hasRows && this.#isDue('verification', BACKUP_VERIFICATION_MS);
  }

  #isDue(step: 'inspection' | 'checkpoint' | 'verification', intervalMs: number): boolean {
    return this.#deps.clock.elapsedMs() - this.#lastMs[step] >= intervalMs;
  }

  async #maintain(
    repository: Repository,
    checkpoint: Checkpoint,
    { metadata }: PendingCheckpoint,
  ): Promise<void> {
    const { metadataLog } = this.#deps;
    // Expiry could delete what a running verification is about to read.
    if (this.#verifying !== undefined) return;
    const fromMs = (await this.#expire(repository, checkpoint.chain)) ?? checkpoint.atMs;
    const logs = Object.entries(checkpoint.ranges).filter(([log]) => log !== metadataLog);
    const { objects } = metadata.state.tiles.totals;
    this.#hasRows ||= objects > 0 || logs.some(([, { durable }]) => durable > 0);
    if (this.#isVerificationDue && objects > this.#deps.foregroundObjectsMax) {
      const { bytes = 0, verifiedMs } = this.#measured ?? {};
      this.#measured = { fromMs, bytes, verifiedMs };
      // Listing millions of objects takes many minutes, during which writes must be archived.
      this.#verifying = this.#verify(repository, checkpoint, metadata.state).then(
        () => {
          this.#verifying = undefined;
        },
        (error: unknown) => {
          this.#failure = { error };
        },
      );
      return;
    }
    if (this.#isVerificationDue) await this.#verify(repository, checkpoint, metadata.state);
    const { verifiedMs, bytes = await this.#otherBytes(repository) } = this.#measured ?? {};
    this.#measured = { fromMs, bytes, verifiedMs };
  }

  async #verify(
    repository: Repository,
    checkpoint: Checkpoint,
    state: CatalogState,
  ): Promise<void> {
    const { clock, copies, files, logger } = this.#deps;
    const writer = this.#writer;
    const nowMs = clock.nowMs();
    const sample = { checkpoint, segments: checkpoint.segment, objects: storedFiles(state) };
    const repaired = await verifyChain(repository, { ...sample, copies, nowMs });
    if (repaired > 0) logger.warn({ objects: repaired }, 'repaired objects in the backup');
    const bytes = await this.#otherBytes(repository);
    if (this.#writer !== writer) return;
    this.#lastMs.verification = clock.elapsedMs();
    files?.invalidate();
    this.#measured = {
      fromMs: this.#measured?.fromMs ?? checkpoint.atMs,
      bytes,
      verifiedMs: nowMs,
    };
  }

  /** Returns the size of the repository without what this process has uploaded. */
  async #otherBytes({ objects }: Repository): Promise<number> {
    return (await objects.bytesOf('')) - this.#deps.metrics.bytes.total();
  }

  /** Throws the error of a verification that has failed in the background. */
  #reportFailure(): void {
    const failure = this.#failure;
    if (failure === undefined) return;
    this.#failure = undefined;
    this.#verifying = undefined;
    throw failure.error;
  }

  /** Resolves with the time of the chain's oldest restore point. A failure only delays expiry. */
  async #expire({ objects }: Repository, chain: string): Promise<number | undefined> {
    const { clock, retentionMs, metadataLog, logger } = this.#deps;
    try {
      const timelines = await listTimelines(objects);
      const candidates = candidatesAt(timelines, Number.POSITIVE_INFINITY);
      if (candidates.length > 1) {
        logger.warn(
          { timelines: candidates.map(({ timeline }) => timeline.id), own: this.timeline },
          'the backup has diverged timelines, so a restore needs --timeline; delete those that ' +
            'are not needed with tessera backup forget',
        );
      }
      const expiry = { timelines, chain, retentionMs, metadataLog, nowMs: clock.nowMs() };
      return await removeExpired(objects, expiry);
    } catch (err) {
      logger.warn({ err }, 'expired restore points could not be deleted; retrying later');
      return undefined;
    }
  }

  /** An object that could not be copied matters only as long as a tile has it. */
  async #retryLost(repository: Repository): Promise<void> {
    const { copies, captureMetadata } = this.#deps;
    if (copies.lost.size > 0) await copies.copyLost(repository, captureMetadata().state);
    this.#lostObjects = copies.lost.size;
  }
}
