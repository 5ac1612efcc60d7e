/**
 * Appends to one chain of a backup:
 *
 *   restore point index ─► log entries ─► the objects that they add ─► WAL segment
 *   all metadata ─► checkpoint ─► small segments bundled
 *
 * A segment is stored only if its number is free, so two processes cannot both continue a chain.
 */
import { BACKUP_BUNDLE_BYTES } from '../../base/limits/backup.ts';
import { referencedFiles } from '../../catalog/api.ts';
import { type LogEntry, LogTrimmed } from '../../substrate/wal/api.ts';
import { bundleSegments, isBundled, SegmentFiles } from '../repository/bundles.ts';
import {
  type CapturedMetadata,
  type Checkpoint,
  encodeCheckpoint,
  type LogRange,
  snapshotOf,
} from '../repository/checkpoint.ts';
import { checkpointKey, segmentKey } from '../repository/layout.ts';
import type { UploadLock } from '../repository/locks.ts';
import { addedObjects, completesErasure } from '../repository/metadata-records.ts';
import type { Repository } from '../repository/repository.ts';
import {
  decodeSegment,
  encodeSegment,
  type Segment,
  SegmentBuilder,
  segmentsWith,
} from '../repository/segment.ts';
import type { BackupMetrics } from '../status.ts';
import type { WrittenChain } from './descent.ts';
import type { ObjectCopies } from './object-copies.ts';
import { type Progress, type ProgressStore, segmentWith, startsFrom } from './progress.ts';
import type { IndexPosition, RestorePointIndex } from './restore-point-index.ts';

/** What is archived: the logs and the metadata of a server or cluster. */
export interface ArchiveSource {
  /** Returns the names of the logs. A cluster gets more of them when shards are added. */
  readonly logs: () => readonly string[];
  readonly metadataLog: string;
  /** Returns the oldest entry that the log still has. */
  readonly firstOf: (log: string) => Promise<number>;
  readonly readLog: (log: string, from: number) => AsyncIterable<LogEntry>;
  readonly captureMetadata: () => CapturedMetadata;
  readonly readCredentials: () => Promise<string | undefined>;
}

export interface ChainWriterDeps extends ArchiveSource {
  readonly index: RestorePointIndex;
  readonly progressStore: ProgressStore;
  readonly copies: ObjectCopies;
  readonly retentionMs: number;
  readonly metrics: BackupMetrics;
}

/** A checkpoint whose metadata have been captured. It is stored after the segments that it needs. */
export interface PendingCheckpoint {
  readonly metadata: CapturedMetadata;
  /** The progress at the time of the capture. */
  readonly since: Progress;
}

/** Thrown when the chain has a segment that this process has not written. */
export class OtherWriter extends Error {
  override readonly name = 'OtherWriter';
}

/** Distance, in segments, between two entries of the sparse index in `Progress.starts`. */
const START_INTERVAL = 32;

export class ChainWriter {
  readonly #deps: ChainWriterDeps;
  #progress: Progress;
  /** The end of the segment whose upload began last. */
  #attempted: IndexPosition | undefined;
  /** The number of completed erasures that this process has archived. */
  #erasures = 0;

  constructor(deps: ChainWriterDeps, progress: Progress) {
    this.#deps = deps;
    this.#progress = progress;
  }

  /** Starts a chain with all objects that the repository lacks, and the logs from their beginning. */
  static async start(
    deps: ChainWriterDeps,
    repository: Repository,
    lock: UploadLock,
    newName: () => string,
  ): Promise<{ readonly writer: ChainWriter; readonly pending: PendingCheckpoint }> {
    const { copies, captureMetadata, index, logs, metadataLog } = deps;
    await lock.cancelSweeps();
    // Most objects are copied first, because the logs cannot be truncated after this step.
    await copies.copyMissing(repository, referencedFiles(captureMetadata().state));
    index.retain(new Map(logs().map((log) => [log, 0])));
    const first = await firstEntriesOf(deps);
    const metadata = captureMetadata();
    const after = await index.restart(first);
    const watermark = new Map([...first, [metadataLog, metadata.position]]);
    index.retain(watermark);
    await copies.copyMissing(repository, referencedFiles(metadata.state));
    const progress: Progress = {
      chain: newName(),
      segment: 0,
      after,
      watermark,
      untilMs: 0,
      ranges: {},
      starts: new Map([...watermark].map(([log, entry]) => [log, [[entry, 0]]])),
      small: [],
      added: [],
      checkpoint: undefined,
      hasErasedRows: false,
    };
    return { writer: new ChainWriter(deps, progress), pending: { metadata, since: progress } };
  }

  get progress(): Progress {
    return this.#progress;
  }

  get written(): WrittenChain {
    const { chain, segment, untilMs } = this.#progress;
    return { chain, segment, untilMs, attempted: this.#attempted };
  }

  /**
   * Catches up with segments that were stored although the progress was not saved, after a crash or
   * a lost response. Throws OtherWriter if one comes from a copy of the data directory.
   */
  async recover({ objects }: Repository): Promise<void> {
    const files = new SegmentFiles(objects, this.#progress.chain);
    for (;;) {
      const key = segmentKey(this.#progress.chain, this.#progress.segment);
      const packed = await files.get(this.#progress.segment);
      if (packed === undefined) return;
      const segment = await decodeSegment(key, packed);
      if (!(await this.#deps.index.has(segment.after))) {
        throw new OtherWriter(`another server has written ${key}`);
      }
      await this.#advance(objects, segment, packed.length);
    }
  }

  /** Archives everything that the index has now. `beforeStoring` sees each segment first. */
  async append(
    repository: Repository,
    lock: UploadLock,
    beforeStoring: (segment: Segment) => Promise<void>,
  ): Promise<void> {
    const { index, readLog, progressStore } = this.#deps;
    let builder = new SegmentBuilder(this.#progress.after);
    const next = new Map(this.#progress.watermark);
    const readers = new Map<string, AsyncIterator<LogEntry>>();
    const flush = async (): Promise<void> => {
      await beforeStoring(builder);
      await this.#copyObjects(repository, lock, builder);
      await this.#store(repository, builder);
      builder = new SegmentBuilder(this.#progress.after);
    };
    try {
      for await (const { advance, after } of index.read(this.#progress.after, index.end)) {
        const { log, durable } = advance;
        for (let at = next.get(log) ?? 0; at < durable; at++) {
          const reader = readers.get(log) ?? readLog(log, at)[Symbol.asyncIterator]();
          readers.set(log, reader);
          const { value: entry, done } = await reader.next();
          if (done === true || entry.index !== at) {
            throw new Error(`the log ${log} has not returned entry ${at}`);
          }
          if (!builder.fits(entry)) await flush();
          builder.add(log, entry);
          next.set(log, at + 1);
        }
        // Another member may have archived later restore points, whose entries this one includes.
        const { untilMs, ranges } = this.#progress;
        const isLate = progressStore.isShared && advance.atMs < untilMs;
        // A report of where the log begins can be stale, and the chain may lack earlier entries.
        const first = Math.max(advance.first, ranges[log]?.first ?? 0);
        builder.advance({ ...advance, first, atMs: isLate ? untilMs : advance.atMs }, after);
        if (builder.isFull) await flush();
      }
      if (!builder.isEmpty) await flush();
    } finally {
      for (const reader of readers.values()) await reader.return?.();
    }
  }

  /**
   * Archives the rows in the logs a second time, so that the next checkpoint needs no earlier
   * segment. Erased rows share their segments with rows that may stay in the logs for months. A
   * restore skips the entries that it has already.
   */
  async leaveErasedRowsBehind(repository: Repository, append: () => Promise<void>): Promise<void> {
    const { index, readLog, metadataLog } = this.#deps;
    await append();
    const erasures = this.#erasures;
    await index.recordTruncation(await firstEntriesOf(this.#deps));
    await append();
    const { after, ranges, segment } = this.#progress;
    const rowLogs = Object.entries(ranges).filter(([log]) => log !== metadataLog);
    const logs = rowLogs.map(([log, range]) => {
      return [log, { ...range, entries: readLog(log, range.first) }] as const;
    });
    try {
      for await (const each of segmentsWith(logs, after)) await this.#store(repository, each);
    } catch (error) {
      // The next checkpoint tries again, with fewer entries.
      if (error instanceof LogTrimmed) return;
      throw error;
    }
    // The last segment of a chain is never deleted, so it must be a new one as well.
    if (this.#progress.segment === segment)
      await this.#store(repository, new SegmentBuilder(after));
    const starts = new Map(this.#progress.starts);
    for (const [log, { first }] of rowLogs) starts.set(log, [[first, segment]]);
    const erased = this.#progress.small.filter((number) => number < segment);
    const small = this.#progress.small.slice(erased.length);
    this.#progress = { ...this.#progress, starts, small, hasErasedRows: this.#erasures > erasures };
    await bundleSegments(repository.objects, this.#progress.chain, erased);
  }

  /** The segments must have reached the captured metadata. */
  async storeCheckpoint(
    { objects }: Repository,
    { metadata, since }: PendingCheckpoint,
  ): Promise<Checkpoint> {
    const { progressStore, metadataLog, readCredentials, retentionMs, metrics } = this.#deps;
    const progress = this.#progress;
    const { chain, segment, ranges } = progress;
    if (progressStore.isShared && (await isBundled(objects, chain, segment - 1))) {
      throw new OtherWriter(`another member has stored more than ${segment} segments`);
    }
    const rowLogs = Object.entries(ranges).filter(([log]) => log !== metadataLog);
    const needed = rowLogs.map(([log, { first }]) => segmentWith(progress, log, first));
    const checkpoint: Checkpoint = {
      chain,
      atMs: progress.untilMs,
      segment,
      firstNeeded: Math.min(since.segment, Math.max(0, segment - 1), ...needed),
      snapshot: await snapshotOf(metadata),
      ranges,
      added: since.added,
      addedLater: progress.added.slice(since.added.length),
      previous: progress.checkpoint,
      credentials: await readCredentials(),
      retentionMs,
    };
    const packed = await encodeCheckpoint(checkpoint);
    // Without a new segment there is nothing new to record, and the checkpoint exists already.
    if ((await objects.putIfAbsent(checkpointKey(checkpoint), packed)) === 'present') {
      return checkpoint;
    }
    metrics.bytes.inc(packed.length);
    const bundled = progress.small.filter((number) => number < segment - 1);
    this.#progress = {
      ...progress,
      starts: startsFrom(progress.starts, checkpoint.firstNeeded),
      small: progress.small.slice(bundled.length),
      added: [],
      checkpoint: segment,
    };
    await progressStore.write(objects, this.#progress, true);
    await bundleSegments(objects, chain, bundled);
    return checkpoint;
  }

  async #copyObjects(repository: Repository, lock: UploadLock, { logs }: Segment): Promise<void> {
    const { copies, metadataLog } = this.#deps;
    const added = addedObjects(logs.get(metadataLog) ?? []);
    if (added.length === 0) return;
    await lock.acquire();
    const found = await copies.copy(repository, added);
    if (found.length > 0) {
      await lock.cancelSweeps();
      await copies.copyIfGone(repository, found);
    }
    await lock.confirm();
  }

  async #store(repository: Repository, segment: Segment): Promise<void> {
    const { metrics, progressStore } = this.#deps;
    const { objects } = repository;
    const { chain, segment: number } = this.#progress;
    this.#attempted = segment.after;
    const packed = await encodeSegment(segment);
    const key = segmentKey(chain, number);
    if ((await objects.putIfAbsent(key, packed)) === 'present') {
      throw new OtherWriter(`another server has written ${key}`);
    }
    // The key is also free if another member has stored the segment and has then bundled it.
    if (progressStore.isShared && (await isBundled(objects, chain, number))) {
      await objects.delete(key);
      throw new OtherWriter(`another member has written and bundled ${key}`);
    }
    metrics.bytes.inc(packed.length);
    await this.#advance(objects, segment, packed.length);
  }

  /** Records that the next segment is in the repository. */
  async #advance(objects: Repository['objects'], segment: Segment, bytes: number): Promise<void> {
    const { progressStore, index, metadataLog } = this.#deps;
    const before = this.#progress;
    const watermark = new Map(before.watermark);
    const starts = new Map(before.starts);
    // Entries that are archived a second time change nothing.
    const fresh = [...segment.logs].filter(
      ([log, [entry]]) => (entry?.index ?? 0) >= (watermark.get(log) ?? 0),
    );
    for (const [log, entries] of fresh) {
      const first = entries[0]?.index ?? 0;
      const earlier = starts.get(log) ?? [];
      const isDue = before.segment - (earlier.at(-1)?.[1] ?? -START_INTERVAL) >= START_INTERVAL;
      if (isDue) starts.set(log, [...earlier, [first, before.segment]]);
      watermark.set(log, first + entries.length);
    }
    const ranges: Record<string, LogRange> = { ...before.ranges };
    for (const { log, durable, first } of segment.advances) ranges[log] = { durable, first };
    const records = segment.logs.get(metadataLog) ?? [];
    const erasures = records.filter(completesErasure).length;
    this.#erasures += erasures;
    const added = addedObjects(records).map(({ key }) => key);
    const progress: Progress = {
      chain: before.chain,
      segment: before.segment + 1,
      after: segment.after,
      watermark,
      untilMs: segment.advances.reduce((last, { atMs }) => Math.max(last, atMs), before.untilMs),
      ranges,
      starts,
      small: bytes < BACKUP_BUNDLE_BYTES ? [...before.small, before.segment] : before.small,
      added: [...before.added, ...added],
      checkpoint: before.checkpoint,
      hasErasedRows: before.hasErasedRows || erasures > 0,
    };
    await progressStore.write(objects, progress, false);
    this.#progress = progress;
    for (const [log, entries] of fresh) index.onArchived?.(log, entries);
    index.retain(watermark);
    await index.truncate(progress.after);
  }
}

async function firstEntriesOf({ logs, firstOf }: ArchiveSource): Promise<Map<string, number>> {
  return new Map(await Promise.all(logs().map(async (log) => [log, await firstOf(log)] as const)));
}
