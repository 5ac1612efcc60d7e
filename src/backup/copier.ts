/**
 * Copies what a server stores to the target of its backup, a few seconds after it was stored:
 *
 *   notes (moments.ts) ─► entries of the logs ─► objects that they name ─► a part
 *                                        every hour: all metadata ─► a point, old ones removed
 *
 * Nothing waits for the copier. If the target cannot be reached, the logs keep what it lacks, up to
 * a limit. Beyond that, or after a time without a backup, the copier begins another chain: all
 * objects that the target lacks, all metadata, and the logs from their first entry on.
 */
import {
  BACKUP_BUNDLE_BYTES,
  BACKUP_EVERY_MS,
  BACKUP_POINT_MS,
  BACKUP_PROOF_MS,
  BACKUP_PROVED_PARTS,
  BACKUP_STOP_MS_MAX,
} from '../base/limits/substrate.ts';
import type { Clock } from '../host/clock.ts';
import type { Logger } from '../host/logger.ts';
import { type Timers, within } from '../host/timers.ts';
import { LogDiverged, type LogEntry, LogTrimmed } from '../substrate/log/api.ts';
import { BackupDamaged } from './backup-damaged.ts';
import { bundleParts, isBundled, PackedParts } from './bundles.ts';
import { readParts } from './chains.ts';
import { type FileCopies, removeExpiredFiles } from './file-copies.ts';
import { newChain, partKey, pointKey, proofKey, proofsOf } from './layout.ts';
import type { NotedMoments } from './moments.ts';
import { namedObjects } from './named-objects.ts';
import type { CopiedObject, ObjectCopies } from './object-copies.ts';
import { decodePart, encodePart, type Part, PartDraft } from './part.ts';
import { encodePoint, type LogReach, type PointHead } from './point.ts';
import { type Progress, type ProgressStore, partWith, startsFrom } from './progress.ts';
import { removeExpired } from './remove-expired.ts';
import type { Target } from './target.ts';

export interface BackupMetrics {
  /** Counts what is copied; `total` has the sum. */
  readonly bytes: { inc(bytes: number): void; total(): number };
  readonly failures: { inc(): void };
}

/** What a backup has, as far as the process that copies knows. */
export interface CopyReport {
  /** The oldest and the newest moment that can be brought back. */
  readonly fromMs: number;
  readonly untilMs: number;
  /** The size of the target when it was last proved, and what was copied since. */
  readonly bytes: number;
  readonly provedMs: number;
}

/** All metadata at one moment. */
export interface MetadataCopy {
  readonly position: number;
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly objects: readonly CopiedObject[];
}

export interface CopierOptions {
  readonly openTarget: () => Promise<Target>;
  readonly moments: NotedMoments;
  /** What an earlier process has copied, if that is known before the target is open. */
  readonly progress: Progress | undefined;
  readonly store: ProgressStore;
  /** The id of the server, or of its cluster, which is part of the names of its chains. */
  readonly server: string;
  /** How long moments are kept. */
  readonly keptMs: number;
  readonly logs: readonly string[];
  /** The name of the one that has the metadata. */
  readonly metadataLog: string;
  /** The oldest entry that the log still has. */
  readonly firstOf: (log: string) => Promise<number>;
  readonly readLog: (log: string, from: number) => AsyncIterable<LogEntry>;
  /** Lets the logs delete what they have kept for the backup only. */
  readonly trimLogs: () => Promise<void>;
  readonly copyMetadata: () => MetadataCopy;
  readonly readCredentials: () => Promise<string | undefined>;
  readonly copies: ObjectCopies;
  /** Copies the files of users' buckets, if they are in the data folder. */
  readonly files: FileCopies | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly metrics: BackupMetrics;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

/**
 * The copier remembers where every so many parts of a log begin, so that a restore finds the part
 * to start with.
 */
const START_EVERY = 32;

/** After so many rounds a member no longer expects that another one has copied what a log lacks. */
const ROUNDS_TRIMMED_MAX = 3;

/** Thrown when the chain has a part that this server has not put. */
class OtherWriter extends Error {
  override readonly name = 'OtherWriter';
}

export class Copier {
  readonly #options: CopierOptions;
  #target: Target | undefined;
  #progress: Progress | undefined;
  /** Whether it is known what earlier processes, or other members, have copied. */
  #isProgressKnown: boolean;
  /** How many rounds in a row have found that a log lacks entries which are not copied. */
  #roundsTrimmed = 0;
  #lastMs = 0;
  /** When the last point was made, by the clock that never jumps. */
  #pointMs = Number.NEGATIVE_INFINITY;
  /** When the backup was read back last. */
  #provedMs = Number.NEGATIVE_INFINITY;
  #hasNews = true;
  #report: Omit<CopyReport, 'untilMs'> | undefined;
  #isFailing = false;
  #isStopped = false;
  #wake: () => void = () => {};
  #work: Promise<void> = Promise.resolve();

  constructor(options: CopierOptions) {
    this.#options = options;
    this.#progress = options.progress;
    this.#isProgressKnown = !options.store.isShared;
  }

  /** Undefined until the first point of this process. */
  get report(): CopyReport | undefined {
    const { bytes } = this.#options.metrics;
    const report = this.#report;
    return report && { ...report, bytes: report.bytes + bytes.total(), untilMs: this.#lastMs };
  }

  start(): void {
    this.#work = this.#run();
  }

  /** Copies the last entries, if that takes no longer than a second. */
  async stop(): Promise<void> {
    const { timers, logger, store } = this.#options;
    this.#isStopped = true;
    this.#wake();
    const late = () => logger.warn('the backup lacks the last writes; the next start copies them');
    const ended = this.#work.then(() => store.end()).catch(late);
    await within(timers, { limitMs: BACKUP_STOP_MS_MAX, late }, ended);
    this.#target?.close();
  }

  async #run(): Promise<void> {
    const { timers } = this.#options;
    for (let isLast = false; !isLast; ) {
      isLast = this.#isStopped;
      await this.#round();
      if (isLast || this.#isStopped) continue;
      await new Promise<void>((resolve) => {
        const cancel = timers.after(BACKUP_EVERY_MS, resolve);
        this.#wake = () => {
          cancel();
          resolve();
        };
      });
    }
  }

  /** Copies what is new. Never rejects, because the next round tries again. */
  async #round(): Promise<void> {
    const { openTarget, moments, metrics, logger } = this.#options;
    moments.startCopying();
    try {
      this.#target ??= await openTarget();
      await this.#copyAll(this.#target);
      if (this.#isFailing) logger.info('the backup goes on');
      this.#isFailing = false;
      this.#roundsTrimmed = 0;
      moments.endCopying({ isComplete: true });
    } catch (err) {
      moments.endCopying({ isComplete: false });
      metrics.failures.inc();
      if (!this.#isFailing) logger.warn({ err }, 'the backup is interrupted; it is tried again');
      this.#isFailing = true;
      await this.#settleFailure(err);
    }
  }

  async #settleFailure(error: unknown): Promise<void> {
    const { moments, logger, trimLogs, store } = this.#options;
    // Logs are trimmed as far as any member has copied them, so the target may have more.
    const isTrimmed = error instanceof LogTrimmed && ++this.#roundsTrimmed < ROUNDS_TRIMMED_MAX;
    if (store.isShared && (error instanceof OtherWriter || isTrimmed)) {
      this.#isProgressKnown = false;
      this.#progress = undefined;
    }
    if (!this.#isProgressKnown) return;
    if (this.#progress !== undefined && moments.isTooFarBehind) {
      logger.warn('the backup is too far behind; it will lack what is written in the meantime');
      await this.#abandon();
      await trimLogs();
    }
    const isBroken = [LogTrimmed, LogDiverged, OtherWriter].some((kind) => error instanceof kind);
    if (isBroken) await this.#abandon();
    if (this.#progress !== undefined) return;
    // Without a chain nobody needs the notes, nor more of the logs than the server itself.
    moments.keep(new Map());
    await moments.drop(moments.end);
  }

  async #copyAll(target: Target): Promise<void> {
    const { moments, clock, copyMetadata, store } = this.#options;
    if (!moments.isWhole) await this.#abandon();
    if (!this.#isProgressKnown) {
      this.#progress = await store.read(target);
      this.#isProgressKnown = true;
      if (this.#progress !== undefined) moments.keep(this.#progress.copied);
    }
    let progress = this.#progress && (await this.#findCopied(target, this.#progress));
    const isDue = clock.elapsedMs() - this.#pointMs >= BACKUP_POINT_MS && this.#hasNews;
    let metadata = progress !== undefined && isDue ? copyMetadata() : undefined;
    if (progress === undefined) ({ progress, metadata } = await this.#begin(target));
    else if (metadata !== undefined) await moments.settle();
    const from = progress.part;
    progress = await this.#copyNew(target, progress);
    if (metadata !== undefined) await this.#putPoint(target, { progress, metadata, from });
    this.#options.files?.copySoon(target);
  }

  /**
   * Finds parts that were put although this was not remembered, because the server crashed or the
   * answer was lost. Returns undefined when this server cannot continue the chain.
   */
  async #findCopied(target: Target, progress: Progress): Promise<Progress | undefined> {
    const isKnown = !this.#isFailing && this.#pointMs !== Number.NEGATIVE_INFINITY;
    if (isKnown) return progress;
    const parts = new PackedParts(target.objects, progress.chain);
    for (let found = progress; ; ) {
      if (!(await this.#options.moments.has(found.after))) break;
      const key = partKey(found.chain, found.part);
      const packed = await parts.get(found.part);
      if (packed === undefined) return found;
      const part = await decodePart(key, packed);
      if (!(await this.#options.moments.has(part.after))) break;
      found = await this.#remember(target, found, { part, bytes: packed.length });
    }
    await this.#abandon();
    return undefined;
  }

  /** Begins another chain, and copies the objects that the target lacks. */
  async #begin(target: Target): Promise<{ progress: Progress; metadata: MetadataCopy }> {
    const { copies, copyMetadata, moments, clock, server, metadataLog, logger } = this.#options;
    // Most objects are copied first, because the logs are kept from the beginning of a chain on.
    await copies.copyMissing(target, copyMetadata().objects);
    moments.keepAll();
    const first = await this.#firstEntries();
    const metadata = copyMetadata();
    const place = await moments.begin(first);
    const copied = new Map([...first, [metadataLog, metadata.position]]);
    moments.keep(copied);
    await copies.copyMissing(target, metadata.objects);
    const chain = newChain(clock.nowMs(), server);
    logger.info({ chain }, 'the backup begins');
    this.#pointMs = Number.NEGATIVE_INFINITY;
    const starts = new Map([...copied].map(([log, index]) => [log, [[index, 0] as const]]));
    const nothing = { part: 0, untilMs: 0, reach: {}, small: [], added: [] };
    const progress = { ...nothing, chain, after: place, copied, starts };
    return { progress, metadata };
  }

  async #firstEntries(): Promise<ReadonlyMap<string, number>> {
    const { logs, firstOf } = this.#options;
    const first = logs.map(async (log) => [log, await firstOf(log)] as const);
    return new Map(await Promise.all(first));
  }

  /** Copies all entries that are noted by now. */
  async #copyNew(target: Target, begun: Progress): Promise<Progress> {
    const { moments, readLog, store } = this.#options;
    let progress = begun;
    let draft = new PartDraft(progress.after);
    const copied = new Map(progress.copied);
    const readers = new Map<string, AsyncIterator<LogEntry>>();
    const put = async (): Promise<void> => {
      progress = await this.#putPart(target, progress, draft);
      draft = new PartDraft(progress.after);
    };
    try {
      for await (const { advance, after } of moments.read(progress.after, moments.end)) {
        const { log, durable } = advance;
        for (let index = copied.get(log) ?? 0; index < durable; index++) {
          const reader = readers.get(log) ?? readLog(log, index)[Symbol.asyncIterator]();
          readers.set(log, reader);
          const { value: entry, done } = await reader.next();
          if (done === true) throw new Error(`the log ${log} ends before entry ${index}`);
          if (!draft.hasRoomFor(entry)) await put();
          draft.add(log, entry);
          copied.set(log, index + 1);
        }
        // Another member may have copied later moments, whose entries this one has then, too.
        const isLate = store.isShared && advance.atMs < progress.untilMs;
        draft.advance(isLate ? { ...advance, atMs: progress.untilMs } : advance, after);
        if (draft.isFull) await put();
      }
      if (!draft.isEmpty) await put();
    } finally {
      for (const reader of readers.values()) await reader.return?.();
    }
    return progress;
  }

  async #putPart(target: Target, progress: Progress, part: Part): Promise<Progress> {
    const { copies, metadataLog, metrics, store } = this.#options;
    await copies.copy(target, namedObjects(part.logs.get(metadataLog) ?? []));
    const packed = await encodePart(part);
    const key = partKey(progress.chain, progress.part);
    if ((await target.objects.putIfAbsent(key, packed)) === 'present') {
      throw new OtherWriter(`another server writes to this backup, too: ${key} exists`);
    }
    // The key is also free when another member has put the part and has moved it into a bundle.
    if (store.isShared && (await isBundled(target.objects, progress.chain, progress.part))) {
      await target.objects.delete(key);
      throw new OtherWriter(`another member copies, too: it has bundled ${key}`);
    }
    metrics.bytes.inc(packed.length);
    return await this.#remember(target, progress, { part, bytes: packed.length });
  }

  /** Records that the part is in the target. */
  async #remember(
    target: Target,
    progress: Progress,
    { part, bytes }: { readonly part: Part; readonly bytes: number },
  ): Promise<Progress> {
    const { store, moments, metadataLog } = this.#options;
    const copied = new Map(progress.copied);
    const starts = new Map(progress.starts);
    for (const [log, entries] of part.logs) {
      const first = entries[0]?.index ?? 0;
      const known = starts.get(log) ?? [];
      const isDue = progress.part - (known.at(-1)?.[1] ?? -START_EVERY) >= START_EVERY;
      if (isDue) starts.set(log, [...known, [first, progress.part]]);
      copied.set(log, first + entries.length);
      moments.copied(log, entries);
    }
    const named = namedObjects(part.logs.get(metadataLog) ?? []).map(({ key }) => key);
    const reach: Record<string, LogReach> = { ...progress.reach };
    for (const { log, durable, first } of part.advances) reach[log] = { durable, first };
    const untilMs = part.advances.reduce(
      (last, { atMs }) => Math.max(last, atMs),
      progress.untilMs,
    );
    this.#lastMs = untilMs;
    const next: Progress = {
      ...{ untilMs, reach },
      ...{ chain: progress.chain, part: progress.part + 1, after: part.after, copied, starts },
      small: bytes < BACKUP_BUNDLE_BYTES ? [...progress.small, progress.part] : progress.small,
      added: [...progress.added, ...named],
    };
    await store.write(target, next);
    this.#progress = next;
    this.#hasNews = true;
    moments.keep(copied);
    await moments.drop(next.after);
    return next;
  }

  async #putPoint(
    target: Target,
    made: {
      readonly progress: Progress;
      readonly metadata: MetadataCopy;
      /** The number of the first part after the metadata were copied. */
      readonly from: number;
    },
  ): Promise<void> {
    const { store, metadataLog, readCredentials, clock, metrics } = this.#options;
    const { progress, metadata } = made;
    const { chain, part, added, reach, untilMs: atMs } = progress;
    if (store.isShared && (await isBundled(target.objects, chain, part - 1))) {
      throw new OtherWriter(`another member copies, too: it has put more than ${part} parts`);
    }
    const rows = Object.entries(reach).filter(([log]) => log !== metadataLog);
    const needed = rows.map(([log, { first }]) => partWith(progress, log, first));
    const credentials = await readCredentials();
    const point = {
      ...{ chain, part, added, atMs, reach },
      from: Math.min(made.from, ...needed),
      position: metadata.position,
      snapshot: metadata.name,
      ...(credentials !== undefined && { credentials }),
    };
    const packed = await encodePoint({ ...point, snapshotBytes: metadata.bytes });
    await target.objects.putIfAbsent(pointKey(point), packed);
    metrics.bytes.inc(packed.length);
    this.#pointMs = clock.elapsedMs();
    this.#hasNews = false;
    const starts = startsFrom(progress.starts, point.from);
    const isLast = (number: number): boolean => number === part - 1;
    this.#progress = { ...progress, starts, small: progress.small.filter(isLast), added: [] };
    await store.write(target, this.#progress, { isPoint: true });
    const bundled = progress.small.filter((number) => !isLast(number));
    await bundleParts(target.objects, chain, bundled);
    const fromMs = (await this.#removeExpired(target, chain)) ?? point.atMs;
    if (this.#report !== undefined) this.#report = { ...this.#report, fromMs };
    if (clock.elapsedMs() - this.#provedMs < BACKUP_PROOF_MS) return;
    const isWhole = await this.#prove(target, point, metadata.objects);
    this.#provedMs = clock.elapsedMs();
    if (!isWhole) return;
    const provedMs = clock.nowMs();
    for await (const key of target.objects.list(proofsOf(chain))) await target.objects.delete(key);
    await target.objects.putIfAbsent(proofKey(chain, provedMs), new Uint8Array(0));
    const bytes = (await target.objects.bytesOf('')) - metrics.bytes.total();
    this.#report = { fromMs, bytes, provedMs };
  }

  /** Returns the oldest moment that is left. */
  async #removeExpired(target: Target, chain: string): Promise<number | undefined> {
    const { clock, keptMs, server, metadataLog } = this.#options;
    const keptFromMs = clock.nowMs() - keptMs;
    await removeExpiredFiles(target, server, keptFromMs);
    return await removeExpired(target.objects, { chain, server, metadataLog, keptFromMs });
  }

  /**
   * Reads a part of the backup back, and mends what is missing or damaged. What a chain has of the
   * logs cannot be mended, so another chain begins, and the answer is false.
   */
  async #prove(
    target: Target,
    { chain, from }: PointHead,
    objects: readonly CopiedObject[],
  ): Promise<boolean> {
    const { copies, logger } = this.#options;
    const missing = await copies.copyMissing(target, objects);
    const damaged = await copies.prove(target, objects);
    const mended = missing + damaged.length;
    if (mended > 0) logger.warn({ objects: mended }, 'the backup lacked objects; they are back');
    try {
      let count = 0;
      for await (const _ of readParts(target.objects, chain, from)) {
        if (++count === BACKUP_PROVED_PARTS) break;
      }
      return true;
    } catch (err) {
      if (!(err instanceof BackupDamaged)) throw err;
      logger.warn({ err }, 'the backup is damaged; it begins anew');
      await this.#abandon();
      return false;
    }
  }

  /** Gives up the chain, so that neither this process nor the next continues it. */
  async #abandon(): Promise<void> {
    const { store, moments } = this.#options;
    this.#progress = undefined;
    moments.keep(new Map());
    await store.forget();
  }
}
