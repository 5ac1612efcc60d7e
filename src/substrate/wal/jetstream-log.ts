/**
 * The owner's side of a log stored in two JetStream lanes. It combines the writer
 * (jetstream-writer.ts) and the reader (jetstream-reader.ts); jetstream-lane.ts describes the
 * protocol.
 *
 * A NATS outage does not fail appends. If neither lane can store messages, up to
 * LOG_QUEUE_BYTES_MAX of appends are queued, and become durable soon after the cluster recovers.
 */
import { assert } from '../../base/assert.ts';
import type { LogIndex } from '../../base/brand.ts';
import {
  LOG_EMPTY_MESSAGES_MAX,
  LOG_ENTRY_BYTES_MAX,
  LOG_QUEUE_BYTES_MAX,
} from '../../base/limits/substrate.ts';
import type { Clock } from '../../host/clock.ts';
import type { Timers } from '../../host/timers.ts';
import { LAG_MS, type Lane } from './jetstream-lane.ts';
import { LogLease } from './jetstream-lease.ts';
import { AppendQueue, type QueuedBatch } from './jetstream-queue.ts';
import { EntryReader } from './jetstream-reader.ts';
import type { Takeover } from './jetstream-takeover.ts';
import { findWaypoint } from './jetstream-waypoint.ts';
import { type Boundary, LaneWriter } from './jetstream-writer.ts';
import {
  LogClosed,
  type LogEntry,
  LogFailed,
  type LogObserver,
  LogTrimmed,
  queueIsFull,
  type SharedLog,
  StaleWriter,
} from './log.ts';

export interface JetStreamLogOptions {
  readonly name: string;
  readonly lanes: readonly Lane[];
  readonly takeover: Takeover;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly observer: LogObserver;
  /** Entries from this index on are not truncated. */
  readonly keptFrom?: () => number;
  /** Called once, when the log is closed or has a newer owner. */
  onEnd(): void;
}

export class JetStreamLog implements SharedLog {
  readonly #options: JetStreamLogOptions;
  readonly #queue: AppendQueue;
  readonly #writer: LaneWriter;
  readonly #lease: LogLease;
  #emptyMessages = 0;
  #first: LogIndex;
  /** Resolves when the current value of `first` is durable in the log. */
  #firstRecorded: Promise<void> = Promise.resolve();
  #next: LogIndex;
  #durable: LogIndex;
  /** Bytes of appends that are not durable yet. */
  #waitingBytes = 0;
  #pumping = false;
  #closeReason: Error | undefined;
  #closed: Promise<void> | undefined;

  constructor(options: JetStreamLogOptions) {
    this.#options = options;
    const { lanes, takeover, clock, timers } = options;
    const { epoch, fences, tail } = takeover;
    this.#first = tail.kept as LogIndex;
    this.#next = tail.index as LogIndex;
    this.#durable = this.#next;
    this.#queue = new AppendQueue(this.#next);
    this.#lease = new LogLease({ clock, timers, store: () => this.#storeEmptyBatch() });
    this.#writer = new LaneWriter({
      lanes,
      fences,
      epoch,
      clock,
      timers,
      start: tail,
      queue: this.#queue,
      kept: () => this.#first,
      onDurable: (batch, tookMs) => this.#onDurable(batch, tookMs),
      onEnd: (cause) => this.#onEnd(cause),
    });
  }

  get next(): LogIndex {
    return this.#next;
  }

  get durable(): LogIndex {
    return this.#durable;
  }

  get first(): LogIndex {
    return this.#first;
  }

  async append(entry: Uint8Array): Promise<LogIndex> {
    if (this.#closeReason !== undefined) throw this.#closeReason;
    assert(entry.length <= LOG_ENTRY_BYTES_MAX, `a log entry of ${entry.length} bytes`);
    if (this.#waitingBytes + entry.length > LOG_QUEUE_BYTES_MAX) throw queueIsFull();
    const index = this.#next;
    this.#next = (index + 1) as LogIndex;
    this.#waitingBytes += entry.length;
    const calledMs = this.#options.clock.elapsedMs();
    const durable = this.#queue.add(entry);
    this.#pumpSoon();
    await durable;
    this.#lease.prove(calledMs);
    await this.#lease.begun;
    return index;
  }

  /**
   * Called when the connection was lost and restored, because messages may have been lost with it.
   */
  sendAgain(): void {
    this.#writer.sendAgain();
  }

  /** Rejects all further appends, because the log can no longer be written. */
  fail(cause: Error): void {
    this.#writer.end(cause);
  }

  async confirm(agoMs: number): Promise<void> {
    if (this.#closeReason !== undefined) throw this.#closeReason;
    await this.#lease.confirm(agoMs);
  }

  read(from: LogIndex): AsyncIterable<LogEntry> {
    return this.#readUntil(from, this.#writer.boundary);
  }

  /**
   * Records the truncation in a batch, which may be empty, before removing anything. Only durable
   * entries are truncated: a newer owner may not see the others, and may reuse their indexes.
   */
  async trim(unneeded: LogIndex): Promise<void> {
    assert(unneeded <= this.#next, `trim(${unneeded}) of a log that ends at ${this.#next}`);
    const upTo = Math.min(unneeded, this.#options.keptFrom?.() ?? unneeded) as LogIndex;
    if (upTo > this.#durable) await this.#mark();
    if (upTo > this.#first) {
      this.#first = upTo;
      this.#firstRecorded = this.#mark();
    }
    await this.#firstRecorded;
    // If a lane is unavailable, the next truncation removes its old messages.
    await Promise.allSettled(this.#options.lanes.map((lane) => trimLane(lane, upTo)));
  }

  close(): Promise<void> {
    this.#closed ??= this.#finish();
    this.#closeReason ??= new LogClosed(`the log ${this.#options.name} is closed`);
    return this.#closed;
  }

  async #finish(): Promise<void> {
    if (!this.#queue.isEmpty || !this.#writer.isIdle) {
      // If an entry cannot become durable, its append() rejects.
      await this.#mark().catch(() => {});
    }
    this.#writer.end(new LogClosed(`the log ${this.#options.name} is closed`));
  }

  async #storeEmptyBatch(): Promise<void> {
    await this.#mark();
    this.#emptyMessages += 1;
    if (this.#emptyMessages % LOG_EMPTY_MESSAGES_MAX > 0) return;
    // If the log is closed meanwhile, the next owner truncates it.
    void this.trim(this.#first).catch(() => {});
  }

  /** Resolves when all earlier appends, and a batch that was sent after this call, are durable. */
  #mark(): Promise<void> {
    if (this.#closeReason !== undefined) return Promise.reject(this.#closeReason);
    const marked = this.#queue.mark();
    this.#pumpSoon();
    return marked;
  }

  /** Sends at the end of this event loop turn, so that its appends share a batch. */
  #pumpSoon(): void {
    if (this.#pumping) return;
    this.#pumping = true;
    setImmediate(() => {
      this.#pumping = false;
      this.#writer.pump();
    });
  }

  #onDurable({ kind, index, entries, bytes }: QueuedBatch, tookMs: number): void {
    this.#waitingBytes -= bytes;
    if (kind === 'piece' || entries.length === 0) return;
    this.#durable = (index + entries.length) as LogIndex;
    const { name, observer } = this.#options;
    const { first, durable } = this;
    const flush = {
      log: name,
      first,
      durable,
      bytes,
      entries: entries.length,
      syncMs: tookMs,
    };
    observer.flushed?.(flush);
  }

  #onEnd(cause: Error): Error {
    const { name, observer, onEnd } = this.#options;
    let reason = cause;
    if (!(cause instanceof LogClosed || cause instanceof StaleWriter)) {
      reason = new LogFailed(`the log ${name} could not be written: ${cause.message}`, { cause });
      observer.failed?.(name, cause);
    }
    this.#closeReason ??= reason;
    this.#queue.fail(reason);
    onEnd();
    return reason;
  }

  async *#readUntil(from: LogIndex, end: Boundary): AsyncGenerator<LogEntry> {
    if (from >= end.index) return;
    if (from < this.#first) {
      throw new LogTrimmed(`entry ${from} is trimmed away; the log begins with ${this.#first}`);
    }
    const reader = new EntryReader(this.#options.lanes, from);
    while (!reader.isAt(end)) {
      const entries = await reader.take();
      if (entries === undefined) await this.#options.timers.sleep(LAG_MS);
      for (const entry of entries ?? []) if (entry.index < end.index) yield entry;
    }
  }
}

/** The position comes from the leader, because other servers may disagree about it for a while. */
async function trimLane(lane: Lane, upTo: LogIndex): Promise<void> {
  const { position } = await findWaypoint(lane.leader, upTo);
  await lane.purge(position);
}
