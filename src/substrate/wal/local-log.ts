/**
 * A log in segment files on a local disk, with group commit.
 *
 *   append ─► encoded into the last queued group ──┐
 *   append ─► …                                    ▼
 *                        flush: one writev that ends when it is durable, then all appends resolve
 *
 * No timer delays a flush. It starts after the first event loop turn that adds no appends, or after
 * LOG_GATHER_MS; one turn reads from every client that has sent data. A single writer therefore
 * waits for one sync, and many writers share it. Entries that arrive during a flush form the next
 * group.
 *
 * A new segment's header is written and synced under a temporary name; then the file is renamed and
 * its directory synced. Entries are written only after that, so a segment with its final name
 * always has a complete header.
 *
 * The data directory's lease is checked before each write, and again before the appends resolve. A
 * process that was suspended waits there until it has confirmed that it still holds the lease. If
 * another process has taken over, it neither writes nor acknowledges anything
 * (host/files/directory-lock.ts).
 *
 * log-format.ts describes the file format, and recover.ts the recovery. Segments are not
 * preallocated: that would make a single writer up to a third faster, but every byte would be
 * written twice.
 */
import { assert } from '../../base/assert.ts';
import type { LogIndex } from '../../base/brand.ts';
import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import {
  LOG_ENTRY_BYTES_MAX,
  LOG_GATHER_MS,
  LOG_QUEUE_BYTES_MAX,
} from '../../base/limits/substrate.ts';
import type { Clock } from '../../host/clock.ts';
import type { WriterLease } from '../../host/files/directory-lock.ts';
import { type Disk, type DiskFile, ifMissing } from '../../host/files/disk.ts';
import { nextTurn } from '../../host/timers.ts';
import { AppendGroup, ChunkPool } from './append-group.ts';
import type { ExtentRecord } from './extent.ts';
import {
  type Log,
  LogClosed,
  LogCorruption,
  type LogEntry,
  LogFailed,
  type LogObserver,
  LogTrimmed,
  queueIsFull,
  StaleWriter,
} from './log.ts';
import {
  encodeSegmentHeader,
  entryBytes,
  SEGMENT_HEADER_BYTES,
  segmentName,
} from './log-format.ts';
import { recoverLog, type Segment, TEMPORARY_SUFFIX } from './recover.ts';
import { type EntryPosition, readSegmentHeader, scanSegment } from './segment-scan.ts';

export interface LocalLogOptions {
  readonly name: string;
  readonly directory: string;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly lease: WriterLease;
  /** A random number, which is new for every opening. */
  readonly salt: number;
  /**
   * With 'none' a power failure loses acknowledged entries. This is meant for data that may be
   * lost.
   */
  readonly sync: 'always' | 'none';
  readonly segmentBytes: number;
  readonly observer: LogObserver;
  /** Without the record, missing segments at either end of the log go unnoticed. */
  readonly record: ExtentRecord | undefined;
  readonly traceOf: ((log: string) => Promise<string | undefined>) | undefined;
  /** Entries from this index on are not truncated yet. */
  readonly keptFrom: () => number;
}

export class LocalLog implements Log {
  readonly #options: LocalLogOptions;
  readonly #epoch: number;
  readonly #pool = new ChunkPool();
  /** Segments, oldest first. The last one is being written. */
  readonly #segments: Segment[];
  #file: DiskFile;
  #fileBytes = SEGMENT_HEADER_BYTES;
  #next: LogIndex;
  #durable: LogIndex;
  /** What waits for the disk, without the step that is in progress. */
  readonly #queue: (AppendGroup | Division)[] = [];
  #queuedBytes = 0;
  #flushing: Promise<void> | undefined;
  /** Truncations take turns, so that the recorded extent only advances and no gap opens. */
  readonly #trims = new SerialQueue();
  /**
   * The position after the last entry read, and the first index of its segment. A reader that tails
   * the log resumes here.
   */
  #lastRead: (EntryPosition & { readonly segment: number }) | undefined;
  /** The error with which further appends are rejected. */
  #closeReason: Error | undefined;
  #failed = false;
  #closed: Promise<void> | undefined;

  private constructor(options: LocalLogOptions, opened: Opened) {
    this.#options = options;
    this.#epoch = opened.epoch;
    this.#segments = [...opened.segments];
    this.#file = opened.file;
    this.#next = opened.next as LogIndex;
    this.#durable = this.#next;
  }

  static async open(options: LocalLogOptions): Promise<LocalLog> {
    const { record } = options;
    const found = await recoverLog({ ...options, extent: record?.extent });
    const epoch = Math.max(found.epoch, record?.extent?.epoch ?? -1) + 1;
    // An empty last segment has the same name as the new one, which replaces it.
    const kept = found.segments.filter((segment) => segment.first < found.next);
    const { segment, file } = await createSegment(options, { first: found.next, epoch });
    const log = new LocalLog(options, {
      epoch,
      segments: [...kept, segment],
      file,
      next: found.next,
    });
    const { bytes, tornTail } = found;
    const { first, next } = log;
    await record?.save({ epoch, first, next, isOpen: true });
    const segments = kept.length;
    options.observer.recovered?.({
      log: options.name,
      first,
      next,
      epoch,
      segments,
      bytes,
      tornTail,
    });
    return log;
  }

  get next(): LogIndex {
    return this.#next;
  }

  get durable(): LogIndex {
    return this.#durable;
  }

  get first(): LogIndex {
    return this.#segments[0]?.first as LogIndex;
  }

  append(entry: Uint8Array): Promise<LogIndex> {
    if (this.#closeReason !== undefined) return Promise.reject(this.#closeReason);
    assert(entry.length <= LOG_ENTRY_BYTES_MAX, `a log entry of ${entry.length} bytes`);
    const bytes = entryBytes(entry.length);
    if (this.#queuedBytes + bytes > LOG_QUEUE_BYTES_MAX) return Promise.reject(queueIsFull());

    const appended = this.#groupFor(entry).add(entry);
    this.#queuedBytes += bytes;
    this.#next = (this.#next + 1) as LogIndex;
    this.#flushing ??= this.#flushAll();
    return appended;
  }

  read(from: LogIndex): AsyncIterable<LogEntry> {
    return this.#readUntil(from, this.#durable);
  }

  async trim(upTo: LogIndex): Promise<void> {
    assert(upTo <= this.#next, `trim(${upTo}) of a log that ends at ${this.#next}`);
    await this.#trims.run(() => this.#trim(upTo));
  }

  divide(): Promise<LogIndex> {
    if (this.#closeReason !== undefined) return Promise.reject(this.#closeReason);
    const divided = new Promise<LogIndex>((succeed, fail) => this.#queue.push({ succeed, fail }));
    this.#flushing ??= this.#flushAll();
    return divided;
  }

  close(): Promise<void> {
    return this.#stop(new LogClosed(`the log ${this.#options.name} is closed`));
  }

  /** Closes the log for a new owner. Queued entries are still written; new ones are rejected. */
  fence(writer: string): Promise<void> {
    return this.#stop(new StaleWriter(`${writer} has taken over the log ${this.#options.name}`));
  }

  #stop(reason: Error): Promise<void> {
    this.#closeReason ??= reason;
    this.#closed ??= (async () => {
      await this.#flushing;
      await this.#trims.drained();
      await this.#file.close();
      // Record nothing after losing the lease, or if a failed write left the disk in an unknown
      // state.
      if (this.#failed || !(await this.#options.lease.stillHeld())) return;
      await this.#options.record?.save({ next: this.#durable, isOpen: false });
    })();
    return this.#closed;
  }

  async #trim(unneeded: LogIndex): Promise<void> {
    const { disk, directory, record, keptFrom } = this.#options;
    const upTo = Math.min(unneeded, keptFrom());
    const count = this.#segments.findLastIndex((segment) => segment.first <= upTo);
    if (count <= 0) return;
    await this.#requireLease();
    await record?.save({ first: this.#segments[count]!.first });
    for (const oldest of this.#segments.slice(0, count)) {
      await this.#requireLease();
      this.#segments.shift();
      try {
        await disk.remove(oldest.path).catch(ifMissing);
      } catch (error) {
        this.#segments.unshift(oldest);
        throw error;
      }
      // Sync after each removal, so that a power failure cannot leave a gap between segments.
      await disk.syncDirectory(directory);
    }
  }

  #groupFor(entry: Uint8Array): AppendGroup {
    const last = this.#queue.at(-1);
    if (last instanceof AppendGroup && last.hasCapacityFor(entry)) return last;
    const first = this.#next;
    // Without syncs, a later group does not prove that an earlier one was durable.
    const groupFirst = this.#options.sync === 'always' ? first : 0;
    const { salt } = this.#options;
    const group = new AppendGroup({ first, groupFirst, epoch: this.#epoch, salt }, this.#pool);
    this.#queue.push(group);
    return group;
  }

  /** Never rejects, because all waiting appends and the observer get the error. */
  async #flushAll(): Promise<void> {
    for (;;) {
      await this.#gather();
      const step = this.#queue.shift();
      if (step === undefined) break;
      try {
        await (step instanceof AppendGroup ? this.#flush(step) : this.#divide(step));
      } catch (error) {
        this.#fail(step, error instanceof Error ? error : new Error(String(error)));
      }
    }
    this.#flushing = undefined;
  }

  async #gather(): Promise<void> {
    const { clock } = this.#options;
    const untilMs = clock.elapsedMs() + LOG_GATHER_MS;
    let before: LogIndex;
    do {
      before = this.#next;
      await nextTurn();
    } while (this.#next > before && clock.elapsedMs() < untilMs);
  }

  async #flush(group: AppendGroup): Promise<void> {
    const { clock, observer, name, segmentBytes } = this.#options;
    const { bytes, entries } = group;
    this.#queuedBytes -= bytes;
    await this.#requireLease();
    if (this.#fileBytes >= segmentBytes) await this.#roll();

    const startedMs = clock.elapsedMs();
    await this.#file.write(group.buffers(), this.#fileBytes);
    const syncMs = clock.elapsedMs() - startedMs;
    await this.#requireLease();

    this.#fileBytes += bytes;
    this.#durable = group.end;
    const { first, durable } = this;
    observer.flushed?.({ log: name, first, durable, entries, bytes, syncMs });
    await group.succeed();
  }

  async #divide(division: Division): Promise<void> {
    await this.#requireLease();
    // An empty segment already begins at the next entry, and a new one would need its name.
    if (this.#fileBytes > SEGMENT_HEADER_BYTES) await this.#roll();
    division.succeed(this.#durable);
  }

  async #requireLease(): Promise<void> {
    if (await this.#options.lease.stillHeld()) return;
    throw new StaleWriter('this process no longer holds the data directory');
  }

  async #roll(): Promise<void> {
    const header = { first: this.#durable, epoch: this.#epoch };
    const { segment, file } = await createSegment(this.#options, header, 'must-be-new');
    const full = this.#file;
    this.#file = file;
    this.#fileBytes = SEGMENT_HEADER_BYTES;
    this.#segments.push(segment);
    await full.close();
    await this.#options.record?.save({ next: this.#durable, isOpen: true });
  }

  #fail(step: AppendGroup | Division, cause: Error): void {
    const { name, observer } = this.#options;
    const failure =
      cause instanceof StaleWriter
        ? cause
        : new LogFailed(`the log ${name} could not be written: ${cause.message}`, { cause });
    this.#closeReason = failure;
    this.#failed = true;
    for (const pending of [step, ...this.#queue.splice(0)]) pending.fail(failure);
    this.#queuedBytes = 0;
    observer.failed?.(name, cause);
  }

  async *#readUntil(from: LogIndex, until: LogIndex): AsyncGenerator<LogEntry> {
    if (from >= until) return;
    if (from < this.first) {
      throw new LogTrimmed(`entry ${from} is trimmed away; the log begins with ${this.first}`);
    }
    // The copy protects this reader from concurrent truncation and new segments.
    const segments = this.#segments.slice();
    for (const [at, segment] of segments.entries()) {
      const end = Math.min(until, segments[at + 1]?.first ?? until);
      if (end <= from || segment.first >= until) continue;
      yield* this.#readSegment(segment, from, end);
    }
  }

  async *#readSegment(segment: Segment, from: number, until: number): AsyncGenerator<LogEntry> {
    const file = await this.#options.disk.open(segment.path, 'read');
    try {
      const header = await readSegmentHeader(file);
      if (typeof header === 'string') {
        throw new LogCorruption({ file: file.path, offset: 0, index: segment.first }, header);
      }
      const last = this.#lastRead;
      const isAhead = last?.segment === segment.first && last.index <= from;
      let position = isAhead ? last : { index: segment.first, offset: SEGMENT_HEADER_BYTES };
      const scan = scanSegment(file, header, until, position);
      for (;;) {
        const step = await scan.next();
        if (step.done === true) {
          const { offset, index, why } = step.value;
          if (index === until) return;
          const what = why === '' ? 'the file ends before it' : why;
          throw new LogCorruption({ file: file.path, offset, index }, what);
        }
        for (const entry of step.value) {
          const offset = position.offset + entryBytes(entry.payload.length);
          position = { index: entry.index + 1, offset };
          this.#lastRead = { ...position, segment: segment.first };
          if (entry.index >= from) yield entry;
        }
      }
    } finally {
      await file.close();
    }
  }
}

/** A call of divide(), queued between the groups that it separates. */
interface Division {
  succeed(first: LogIndex): void;
  fail(error: Error): void;
}

interface Opened {
  readonly epoch: number;
  readonly segments: readonly Segment[];
  readonly file: DiskFile;
  readonly next: number;
}

/**
 * Replaces an existing file only when the log is opened, because the last owner may have left an
 * empty segment. If an open log finds the name of its next segment in use, another owner has taken
 * over, and the call must fail.
 */
async function createSegment(
  options: LocalLogOptions,
  { first, epoch }: { readonly first: number; readonly epoch: number },
  existing: 'replace' | 'must-be-new' = 'replace',
): Promise<{ segment: Segment; file: DiskFile }> {
  const { disk, directory: dir, salt, sync } = options;
  const path = `${dir}/${segmentName(first)}`;
  const staged = `${path}${TEMPORARY_SUFFIX}`;
  const file = await disk.open(staged, sync === 'always' ? 'journal' : 'create');
  await file.write([encodeSegmentHeader({ first, epoch, salt })], 0);
  if (existing === 'replace') {
    await disk.rename(staged, path);
  } else {
    await disk.link(staged, path);
    await disk.remove(staged);
  }
  if (sync === 'always') await disk.syncDirectory(dir);
  return { segment: { path, first, epoch }, file };
}
