/**
 * Decides what one round of archiving does, and keeps the state between rounds:
 *
 *   connect ─► inspect the repository ─► start a chain ─► append ─► checkpoint ─► upkeep.ts
 *   if needed  once a minute             if there is none           hourly
 *
 * Nothing is assumed to have stayed in the repository. If the chain is no longer there, another
 * server writes to it, or the clock was set back, a new one is started. That happens on a new
 * timeline if the old one has anything that this directory lacks (descent.ts).
 */

import { assertDefined } from '../../base/assert.ts';
import {
  BACKUP_CHECKPOINT_MS,
  BACKUP_CLOCK_TOLERANCE_MS,
  BACKUP_INSPECTION_MS,
} from '../../base/limits/backup.ts';
import { hasSegment, listChains, segmentCountOf } from '../repository/chains.ts';
import { chainName, startMsOf, timelineOf } from '../repository/layout.ts';
import { type LockDeps, UploadLock } from '../repository/locks.ts';
import { openRepository, type Repository, type RepositoryDeps } from '../repository/repository.ts';
import type { Target } from '../repository/target.ts';
import { listTimelines, newestChainOf, recencyOf, type Timeline } from '../repository/timelines.ts';
import type { BackupContents } from '../status.ts';
import { Upkeep, type UpkeepDeps } from '../upkeep/upkeep.ts';
import { ChainWriter, OtherWriter, type PendingCheckpoint } from './chain-writer.ts';
import { forkTimeOf, markCopiesAhead } from './descent.ts';
import { OwnTimeline, type OwnTimelineDeps } from './own-timeline.ts';
import type { Progress } from './progress.ts';

export interface ArchiveSessionDeps extends UpkeepDeps, LockDeps, OwnTimelineDeps, RepositoryDeps {
  readonly openTarget: () => Promise<Target>;
  /** A local directory for staging files. */
  readonly stagingDir: string;
  /** Whether the server has any table. */
  readonly hasData: () => boolean;
  /** Returns the index after the last entry of a log. Absent in a cluster, which has no images. */
  readonly endOf?: (log: string) => Promise<number>;
  /** What an earlier process has archived. A cluster reads that from the repository instead. */
  readonly progress: Progress | undefined;
}

const NEVER = Number.NEGATIVE_INFINITY;

export class ArchiveSession {
  readonly #deps: ArchiveSessionDeps;
  readonly #onChainLost: () => void;
  readonly #timeline: OwnTimeline;
  readonly #upkeep: Upkeep;
  #target: Target | undefined;
  /** It stays set after a disconnect, as its keys may be needed to connect again. */
  #repository: Repository | undefined;
  #writer: ChainWriter | undefined;
  #isProgressKnown: boolean;
  /** Segments that were the newest at the last checkpoint and at the last inspection. */
  #marks = { checkpoint: 0, inspection: 0 };
  /** When each periodic step last ran, by the monotonic clock. */
  readonly #lastMs = { inspection: NEVER, checkpoint: NEVER };
  /** The other timelines that have been seen in the repository. */
  #others: ReadonlySet<string> | undefined;
  #lostObjects = 0;

  constructor(deps: ArchiveSessionDeps, onChainLost: () => void) {
    this.#deps = deps;
    this.#onChainLost = onChainLost;
    this.#timeline = new OwnTimeline(deps);
    this.#upkeep = new Upkeep(deps);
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
    return this.#writer && this.#upkeep.contentsAt(this.#writer.progress);
  }

  /** The last round before a stop does only what makes the newest write restorable. */
  async archive({ isLast }: { readonly isLast: boolean }): Promise<void> {
    const { index, files, copies, clock, logger } = this.#deps;
    if (!isLast) this.#upkeep.reportFailure();
    const repository = (this.#target && this.#repository) ?? (await this.#connect());
    if (!index.isComplete) await this.abandonChain();
    const isInspected = isLast || this.#isDue('inspection', BACKUP_INSPECTION_MS);
    if (isInspected) await this.#inspect(repository);
    const upload = () =>
      UploadLock.with(repository.objects, this.#deps, (lock) =>
        this.#upload(repository, lock, isLast),
      );
    let { progress, stored } = await upload();
    if (progress.untilMs > clock.nowMs() + BACKUP_CLOCK_TOLERANCE_MS) {
      const newest = new Date(progress.untilMs).toISOString();
      logger.warn({ newest }, 'the clock is behind the newest restore point; starting a new chain');
      await this.abandonChain();
      ({ progress, stored } = await upload());
    }
    if (stored && !isLast) await this.#upkeep.maintain(repository, stored.checkpoint, stored.state);
    if (isInspected) await this.#upkeep.check(repository, progress, isLast);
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
    this.#upkeep.reset();
    this.#writer = undefined;
  }

  /** Gives up the chain, so that neither this process nor the next one continues it. */
  async abandonChain(): Promise<void> {
    const written = this.#writer?.written;
    if (written === undefined) return;
    this.#writer = undefined;
    this.#upkeep.reset();
    this.#onChainLost();
    this.#deps.index.retain(new Map());
    await this.#deps.progressStore.forget(written);
  }

  /** Without a chain to continue, the backup needs neither the logs nor their index. */
  async releaseLogsIfIdle(): Promise<void> {
    if (this.#writer !== undefined || !this.#isProgressKnown) return;
    const { index } = this.#deps;
    index.retain(new Map());
    await index.truncate(index.end);
  }

  /** Archives what the logs have, and stores a checkpoint if one is due. */
  async #upload(repository: Repository, lock: UploadLock, isLast: boolean) {
    const { index, captureMetadata, clock } = this.#deps;
    const started = this.#writer ? undefined : await this.#startChain(repository, lock);
    const writer = assertDefined(this.#writer, 'a chain');
    const append = () =>
      writer.append(repository, lock, (segment) =>
        this.#timeline.inspectSegment(repository.objects, segment),
      );
    let pending = started;
    if (!started && !isLast && this.#isCheckpointDue(writer.progress)) {
      if (writer.progress.hasErasedRows) await writer.leaveErasedRowsBehind(repository, append);
      pending = { metadata: captureMetadata(), since: writer.progress };
    }
    if (!started && (isLast || pending)) await index.sync();
    await append();
    if (pending === undefined) return { progress: writer.progress };
    await lock.confirm();
    const checkpoint = await writer.storeCheckpoint(repository, pending);
    this.#lastMs.checkpoint = clock.elapsedMs();
    this.#marks = { checkpoint: checkpoint.segment, inspection: checkpoint.segment };
    return { progress: writer.progress, stored: { checkpoint, state: pending.metadata.state } };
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
    if (this.#writer !== undefined) await this.#markCopiesAhead(repository);
    return repository;
  }

  async #markCopiesAhead({ objects }: Repository): Promise<void> {
    const { metadataLog, endOf, logger } = this.#deps;
    if (endOf === undefined) return;
    const timelines = await markCopiesAhead(objects, this.timeline, { metadataLog, endOf });
    if (timelines.length > 0)
      logger.warn(
        { timelines },
        'these timelines of the backup have data that this directory lacks',
      );
  }

  async #recover(repository: Repository): Promise<void> {
    const writer = this.#writer;
    if (writer === undefined) return;
    try {
      await writer.recover(repository);
    } catch (error) {
      if (!(error instanceof OtherWriter)) throw error;
      return await this.abandonChain();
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
      const newest = chains.get(chain)?.at(-1);
      let isIntact = (newest?.segment ?? -1) >= this.#marks.checkpoint;
      for (const end of new Set([this.#marks.inspection, segment])) {
        isIntact &&= end === 0 || (await hasSegment(repository.objects, chain, end - 1));
      }
      const isOvertaken = async () =>
        [...chains.keys()].some(isNewer) ||
        (newest !== undefined && (await segmentCountOf(repository.objects, newest)) > segment);
      if (!progressStore.isShared && (await isOvertaken())) await this.abandonChain();
      else if (await this.#isOutranked(repository, chain)) await this.abandonChain();
      else if (!isIntact) {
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
      this.#upkeep.verifySoon();
    }
    this.#others = others;
  }

  /** Resolves with what the repository has of the timeline on which this server continues. */
  async #forkIfOutdated({ objects }: Repository): Promise<Timeline | undefined> {
    const { progressStore, logger } = this.#deps;
    const parent = this.timeline;
    const own = (await listTimelines(objects)).find(({ id }) => id === parent);
    const written = await progressStore.abandoned?.();
    const forkMs = written && (await forkTimeOf(objects, own, written));
    if (forkMs === undefined) return own;
    await this.#timeline.fork(forkMs);
    logger.warn(
      { parent, timeline: this.timeline },
      'a copy of this data directory has written to the same backup, which may have newer data; ' +
        'continuing on a new timeline',
    );
    return undefined;
  }

  async #startChain(repository: Repository, lock: UploadLock): Promise<PendingCheckpoint> {
    const { clock, logger } = this.#deps;
    const { objects } = repository;
    const own = await this.#forkIfOutdated(repository);
    await this.#timeline.register(objects);
    await this.#markCopiesAhead(repository);
    const afterMs = Math.max(0, ...(own?.chains ?? []).map(recencyOf)) + 1;
    const newName = () => chainName(Math.max(clock.nowMs(), afterMs), this.timeline);
    const started = await ChainWriter.start(this.#deps, repository, lock, newName);
    await this.#timeline.inspectMetadata(objects, started.pending.metadata.position);
    this.#writer = started.writer;
    this.#marks = { checkpoint: 0, inspection: 0 };
    this.#upkeep.reset();
    logger.info({ chain: started.writer.progress.chain }, 'starting a full backup');
    return started.pending;
  }

  /**
   * Whether a restore would prefer another chain. A former leader whose clock was ahead may have
   * added to its chain after this one was named.
   */
  async #isOutranked({ objects }: Repository, chain: string): Promise<boolean> {
    if (startMsOf(chain) <= this.#deps.clock.nowMs()) return false;
    const { chains = [] } =
      (await listTimelines(objects)).find(({ id }) => id === this.timeline) ?? {};
    return chains.some(({ name }) => name === chain) && newestChainOf(chains).name !== chain;
  }

  /** An idle server stores no new checkpoint, but its backup needs the same upkeep. */
  #isCheckpointDue(progress: Progress): boolean {
    return this.#upkeep.isUrgent(progress) || this.#isDue('checkpoint', BACKUP_CHECKPOINT_MS);
  }

  #isDue(step: 'inspection' | 'checkpoint', intervalMs: number): boolean {
    return this.#deps.clock.elapsedMs() - this.#lastMs[step] >= intervalMs;
  }

  /** An object that could not be copied matters only as long as a tile has it. */
  async #retryLost(repository: Repository): Promise<void> {
    const { copies, captureMetadata } = this.#deps;
    if (copies.lost.size > 0) await copies.copyLost(repository, captureMetadata().state);
    this.#lostObjects = copies.lost.size;
  }
}
