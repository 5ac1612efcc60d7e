/**
 * What a server does for its backup beside archiving:
 *
 *   check    each minute   the files of the newest restore point exist; objects are copied again
 *   prune    each hour     all restore points are surveyed and repaired; expired ones are deleted
 *   verify   each day      a sample is read back (verification.ts)
 *
 * Each of these lists all objects. So the pause between checks grows with their number, and a very
 * large backup is pruned only with its daily verification. Long work runs in the background, as
 * writes must be archived meanwhile.
 */
import {
  BACKUP_CHECK_MS_PER_OBJECT,
  BACKUP_INSPECTION_MS,
  BACKUP_VERIFICATION_MS,
} from '../../base/limits/backup.ts';
import { type CatalogState, referencedFiles } from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import type { Logger } from '../../host/logger.ts';
import type { Random } from '../../host/random.ts';
import type { ChainWriterDeps } from '../archive/chain-writer.ts';
import type { FileCopies } from '../archive/file-copies.ts';
import type { Progress } from '../archive/progress.ts';
import { type Chains, listChains } from '../repository/chains.ts';
import type { Checkpoint } from '../repository/checkpoint.ts';
import { timelineOf } from '../repository/layout.ts';
import { addedObjects } from '../repository/metadata-records.ts';
import type { Repository } from '../repository/repository.ts';
import { listTimelines } from '../repository/timelines.ts';
import { candidatesAt } from '../restore/choose-timeline.ts';
import type { BackupContents } from '../status.ts';
import { removeExpired, retainedCheckpoints } from './expiry.ts';
import { type IncompleteSpan, Reachability, type Survey } from './reachability.ts';
import { sweep } from './sweep.ts';
import { requireSegments, verifyChain } from './verification.ts';

export interface UpkeepDeps extends ChainWriterDeps {
  /** Copies the files in users' buckets, if those are in the data directory. */
  readonly files: FileCopies | undefined;
  /** Work on more objects than this runs in the background. */
  readonly foregroundObjectsMax: number;
  readonly clock: Clock;
  /** Decides what has expired, because that cannot be undone. */
  readonly trustedClock: Clock;
  readonly random: Random;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
}

/** What is known about the chain that is being written. */
interface ChainHealth extends Omit<BackupContents, 'untilMs'> {
  /** The first segment that its newest checkpoint needs. */
  readonly firstNeeded: number;
}

const NEVER = Number.NEGATIVE_INFINITY;
/** A request for a checkpoint takes about as long as reading the names of this many objects. */
const OBJECTS_PER_REQUEST = 1000;

export class Upkeep {
  readonly #deps: UpkeepDeps;
  readonly #reachability: Reachability;
  /** Its `bytes` leave out what this process has uploaded. */
  #health: { -readonly [Key in keyof ChainHealth]: ChainHealth[Key] } | undefined;
  /** When each step last ran, by the monotonic clock. */
  readonly #lastMs = { check: NEVER, verification: NEVER };
  #hasRows = false;
  #isBusy = false;
  /** The error of work in the background, until a round has thrown it. */
  #failure: { readonly error: unknown } | undefined;
  #loggedSpans: ReadonlySet<string> = new Set();

  constructor(deps: UpkeepDeps) {
    this.#deps = deps;
    this.#reachability = new Reachability(deps.metadataLog);
  }

  contentsAt({ untilMs }: Progress): BackupContents | undefined {
    if (this.#health === undefined) return undefined;
    const { fromMs, bytes, verifiedMs } = this.#health;
    return { fromMs, untilMs, bytes: bytes + this.#deps.metrics.bytes.total(), verifiedMs };
  }

  /** Forgets what is known about the chain, because another one may be written next. */
  reset(): void {
    this.#health = undefined;
    this.verifySoon();
  }

  verifySoon(): void {
    this.#lastMs.verification = NEVER;
  }

  /** Whether maintain() has work that should not wait for the next regular checkpoint. */
  isUrgent({ ranges }: Progress): boolean {
    this.#noteRows(ranges);
    return this.#health === undefined || (!this.#isBusy && this.#isVerificationDue);
  }

  /** Throws the error of work that has failed in the background. */
  reportFailure(): void {
    const failure = this.#failure;
    if (failure === undefined) return;
    this.#failure = undefined;
    this.#isBusy = false;
    throw failure.error;
  }

  /** Throws BackupDamaged if a segment is missing. `isLast` tells that the server is stopping. */
  async check(
    repository: Repository,
    { chain, segment, watermark }: Progress,
    isLast: boolean,
  ): Promise<void> {
    const { captureMetadata, clock, copies, files, foregroundObjectsMax } = this.#deps;
    const { state, position } = captureMetadata();
    const { objects } = state.tiles.totals;
    const pauseMs = objects * BACKUP_CHECK_MS_PER_OBJECT;
    const isDue = pauseMs <= BACKUP_INSPECTION_MS || (!isLast && this.#hasPassed('check', pauseMs));
    if (this.#health === undefined || objects > foregroundObjectsMax || !isDue) return;
    await requireSegments(repository.objects, chain, this.#health.firstNeeded, segment);
    const fresh = await this.#addedBetween(watermark.get(this.#deps.metadataLog) ?? 0, position);
    this.#logRepairs(await copies.copyMissing(repository, referencedFiles(state), fresh));
    files?.recheck();
    this.#lastMs.check = clock.elapsedMs();
  }

  /** Follows each checkpoint, whose metadata are `state`. Throws BackupDamaged. */
  async maintain(repository: Repository, checkpoint: Checkpoint, state: CatalogState) {
    const { foregroundObjectsMax, clock } = this.#deps;
    const { atMs, firstNeeded, ranges } = checkpoint;
    const { objects } = state.tiles.totals;
    const isFirst = this.#health === undefined;
    this.#health ??= { fromMs: atMs, bytes: 0, verifiedMs: undefined, firstNeeded };
    const health = Object.assign(this.#health, { firstNeeded });
    this.#noteRows(ranges, objects);
    const isLarge = objects > foregroundObjectsMax;
    if (this.#isBusy || (isLarge && !this.#isVerificationDue)) return;

    const verify = async (): Promise<void> => {
      if (!this.#isVerificationDue && !isFirst) return;
      if (this.#isVerificationDue)
        health.verifiedMs = await this.#verify(repository, checkpoint, state);
      if (this.#health === health && this.#hasRows) this.#lastMs.verification = clock.elapsedMs();
      health.bytes = (await repository.objects.bytesOf('')) - this.#deps.metrics.bytes.total();
    };
    const prune = async (): Promise<void> => {
      health.fromMs = (await this.#prune(repository, checkpoint)) ?? health.fromMs;
    };
    if (isLarge) return this.#inBackground(verify().then(prune));
    await verify();
    const checkpoints = [...(await listChains(repository.objects)).values()].flat().length;
    const unread = checkpoints - this.#reachability.knownCheckpoints;
    const isLong = unread * (objects + OBJECTS_PER_REQUEST) > foregroundObjectsMax;
    return isLong && objects > 0 ? this.#inBackground(prune()) : await prune();
  }

  /** Returns the keys of the objects that a range of metadata records has added. */
  async #addedBetween(from: number, until: number): Promise<ReadonlySet<string>> {
    const keys = new Set<string>();
    if (from >= until) return keys;
    for await (const entry of this.#deps.readLog(this.#deps.metadataLog, from)) {
      for (const { key } of addedObjects([entry])) keys.add(key);
      if (entry.index + 1 >= until) break;
    }
    return keys;
  }

  #inBackground(work: Promise<void>): void {
    this.#isBusy = true;
    work.then(
      () => {
        this.#isBusy = false;
      },
      (error: unknown) => {
        this.#failure = { error };
      },
    );
  }

  #noteRows(ranges: Progress['ranges'], objects = 0): void {
    const logs = Object.entries(ranges).filter(([log]) => log !== this.#deps.metadataLog);
    this.#hasRows ||= objects > 0 || logs.some(([, { durable }]) => durable > 0);
  }

  /** Verifying a backup that has no rows yet would prove nothing. */
  get #isVerificationDue(): boolean {
    return this.#hasRows && this.#hasPassed('verification', BACKUP_VERIFICATION_MS);
  }

  #hasPassed(step: 'check' | 'verification', ms: number): boolean {
    return this.#deps.clock.elapsedMs() - this.#lastMs[step] >= ms;
  }

  /** Resolves with its time. */
  async #verify(repository: Repository, checkpoint: Checkpoint, state: CatalogState) {
    const { clock, copies, files } = this.#deps;
    const nowMs = clock.nowMs();
    const objects = referencedFiles(state);
    this.#logRepairs(await verifyChain(repository, { checkpoint, objects, copies, nowMs }));
    files?.invalidate();
    return nowMs;
  }

  /** Resolves with the time from which the chain is complete. A failure only delays expiry. */
  async #prune(repository: Repository, { chain, atMs }: Checkpoint): Promise<number | undefined> {
    const { logger } = this.#deps;
    const { objects } = repository;
    let fromMs = atMs;
    const mark = async (): Promise<Survey> => {
      const expiry = { ...this.#deps, chain, timelines: await this.#timelines(repository, chain) };
      const retained = await retainedCheckpoints(objects, expiry);
      const survey = await this.#surveyAndRepair(repository, retained);
      if (survey.unreadable.length === 0) await removeExpired(objects, retained, expiry);
      const broken = survey.incomplete.findLast((span) => span.chain === chain);
      fromMs = Math.min(atMs, broken?.untilMs ?? retained.get(chain)?.[0]?.atMs ?? atMs);
      this.#logIncomplete(survey.incomplete);
      return survey;
    };
    try {
      const { unreadable } = await sweep(objects, {
        ...this.#deps,
        owner: timelineOf(chain),
        mark,
      });
      if (unreadable.length > 0) {
        logger.warn(
          { unreadable },
          'nothing is deleted from the backup while these files cannot be read; put them back, ' +
            'wait until they expire, or delete their timeline with tessera backup forget',
        );
      }
      return fromMs;
    } catch (err) {
      logger.warn({ err }, 'expired restore points could not be deleted; retrying later');
      return undefined;
    }
  }

  async #timelines({ objects }: Repository, chain: string) {
    const timelines = await listTimelines(objects);
    const candidates = candidatesAt(timelines, Number.POSITIVE_INFINITY);
    if (candidates.length > 1) {
      this.#deps.logger.warn(
        { timelines: candidates.map(({ timeline }) => timeline.id), own: timelineOf(chain) },
        'the backup has diverged timelines, so a restore needs --timeline; delete those that ' +
          'are not needed with tessera backup forget',
      );
    }
    return timelines;
  }

  /** The second round repairs the objects in the manifests that the first one has repaired. */
  async #surveyAndRepair(repository: Repository, retained: Chains, rounds = 2): Promise<Survey> {
    const survey = await this.#reachability.survey(repository.objects, retained);
    const repaired = rounds > 0 ? await this.#deps.copies.repair(repository, survey.missing) : 0;
    this.#logRepairs(repaired);
    return repaired > 0 ? await this.#surveyAndRepair(repository, retained, rounds - 1) : survey;
  }

  #logRepairs(objects: number): void {
    if (objects > 0) this.#deps.logger.warn({ objects }, 'repaired objects in the backup');
  }

  #logIncomplete(spans: readonly IncompleteSpan[]): void {
    const idOf = ({ chain, untilMs }: IncompleteSpan): string => `${chain} ${untilMs}`;
    for (const span of spans.filter((each) => !this.#loggedSpans.has(idOf(each)))) {
      const { chain, fromMs, untilMs, reason } = span;
      const from = new Date(fromMs).toISOString();
      const until = Number.isFinite(untilMs) ? new Date(untilMs).toISOString() : 'its end';
      this.#deps.logger.error(
        { timeline: timelineOf(chain), from, until, reason },
        'restore points of the backup lack files that this server cannot replace',
      );
    }
    this.#loggedSpans = new Set(spans.map(idOf));
  }
}
