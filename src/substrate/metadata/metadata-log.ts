/**
 * Implements Metadata on a guarded log, with snapshots stored as objects:
 *
 *   open      newest snapshot mark in the log ─► its snapshot ─► replay from its position
 *   change    serialized by a queue: decide, validate, append at the current position, fold
 *   follow    records from other processes are folded through the same queue
 *   snapshot  put object ─► append mark ─► truncate to the previous one ─► delete older objects
 *
 * A crash between any two steps loses nothing. An object without a mark is never read, and records
 * already contained in the snapshot are not replayed. The previous snapshot and the records after
 * it are retained, both for readers that are just opening it and as a fallback if the newest
 * snapshot is corrupt.
 */

import { assert } from '../../base/assert.ts';
import type { LogIndex } from '../../base/brand.ts';
import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import {
  METADATA_CHANGE_TRIES_MAX,
  METADATA_RESEND_MS,
  METADATA_SNAPSHOT_BYTES,
  METADATA_SNAPSHOT_RECORDS,
} from '../../base/limits/substrate.ts';
import { systemTimers, type Timers } from '../../host/timers.ts';
import type { Objects } from '../objects/api.ts';
import type { Log, LogEntry } from '../wal/api.ts';
import {
  foldOrSkip,
  type GuardedLog,
  type Metadata,
  MetadataContended,
  type MetadataModel,
  type MetadataRecord,
  OutcomeUnknown,
} from './metadata.ts';
import { findReplayStart, type ReplayStart } from './read-metadata.ts';
import {
  decodeRecord,
  encodeRecord,
  encodeSnapshot,
  isMark,
  type SnapshotMark,
  snapshotMark,
  snapshotPosition,
} from './record-codec.ts';

export interface OpenMetadataOptions<State, Rec extends MetadataRecord> {
  readonly log: GuardedLog;
  readonly objects: Objects;
  readonly model: MetadataModel<State, Rec>;
  /** Snapshots are objects whose keys begin with `<prefix>/<position>`. */
  readonly prefix: string;
  readonly snapshotRecords?: number;
  /** Whether close() takes a snapshot, as a safeguard against losing the log. */
  readonly snapshotAtEnd?: boolean;
  /**
   * Called when a background snapshot failed, or when a snapshot cannot be read. Nothing is lost,
   * because the log has the records, and another snapshot is taken later.
   */
  onSnapshotFailed(error: unknown): void;
  /**
   * Called when this process can no longer follow the log, because it lags too far behind or a
   * record requires a newer release. The process should exit. On restart it loads the newest
   * snapshot or reports the problem.
   */
  onLost(error: unknown): void;
  /** Called for a record in the log that cannot be applied and is skipped. */
  onSkipped?(skipped: {
    readonly index: LogIndex;
    readonly kind: string;
    readonly reason: unknown;
  }): void;
  readonly timers?: Pick<Timers, 'sleep'>;
}

export async function openMetadata<State, Rec extends MetadataRecord>(
  options: OpenMetadataOptions<State, Rec>,
): Promise<Metadata<State, Rec>> {
  const start = await findReplayStart(options);
  const metadata = new MetadataLog(options, start);
  await metadata.catchUp();
  for (const damage of start.damaged) options.onSnapshotFailed(damage);
  void metadata.follow();
  return metadata;
}

interface InDoubtAppend {
  readonly payload: Uint8Array;
  /** Undefined until some record has taken the position. */
  isAppended?: boolean;
}

class MetadataLog<State, Rec extends MetadataRecord> implements Metadata<State, Rec> {
  readonly #options: OpenMetadataOptions<State, Rec>;
  #state: State;
  #position: LogIndex;
  /** The newest known snapshot. */
  #mark: SnapshotMark | undefined;
  readonly #listeners = new Set<(state: State, record: Rec, index: LogIndex) => void>();
  readonly #queue = new SerialQueue();
  /**
   * A queued catch-up that has not started yet and is shared by all further callers. While the log
   * is unavailable, dozens of callers may pile up, and separate requests would delay changes long
   * after it recovers.
   */
  #catchingUp: Promise<State> | undefined;
  /** Appends whose outcome is unknown. All of them target the current position. */
  readonly #inDoubt: InDoubtAppend[] = [];
  #snapshot: Promise<void> | undefined;
  /** Bytes of the records since the last mark, or since this process last began a snapshot. */
  #unsavedBytes = 0;
  #open = true;

  constructor(options: OpenMetadataOptions<State, Rec>, start: ReplayStart<State>) {
    this.#options = options;
    this.#state = start.state;
    this.#position = start.position;
    this.#mark = start.mark;
  }

  get state(): State {
    return this.#state;
  }

  get position(): LogIndex {
    return this.#position;
  }

  append(record: Rec, expected: LogIndex): Promise<'appended' | 'conflict'> {
    return this.#queue.run(() => this.#appendNow(record, expected));
  }

  change(decide: (state: State) => Rec | Error | undefined): Promise<State> {
    return this.#change(decide);
  }

  #change(decide: (state: State) => Rec | SnapshotMark | Error | undefined): Promise<State> {
    return this.#queue.run(async () => {
      for (let attempt = 0; attempt < METADATA_CHANGE_TRIES_MAX; attempt++) {
        let decided = decide(this.#state);
        // The rejection may be based on stale state, so catch up and decide again.
        if (decided instanceof Error && (await this.#hasLagged())) decided = decide(this.#state);
        if (decided === undefined) return this.#state;
        if (decided instanceof Error) throw decided;
        if (!isMark(decided)) this.#options.model.fold(this.#state, decided);
        if ((await this.#appendNow(decided, this.#position)) === 'appended') return this.#state;
        await this.#foldTail();
      }
      throw new MetadataContended(`lost ${METADATA_CHANGE_TRIES_MAX} races in a row`);
    });
  }

  catchUp(): Promise<State> {
    this.#catchingUp ??= this.#queue.run(async () => {
      this.#catchingUp = undefined;
      await this.#hasLagged();
      return this.#state;
    });
    return this.#catchingUp;
  }

  /** Catches up with the log, and returns whether there were new records. */
  async #hasLagged(): Promise<boolean> {
    const before = this.#position;
    await this.#options.log.catchUp();
    await this.#foldTail();
    return this.#position !== before;
  }

  records(from: LogIndex): AsyncIterable<LogEntry> {
    return this.#options.log.read(from);
  }

  onChange(listener: (state: State, record: Rec, index: LogIndex) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  takeSnapshot({ trims = true } = {}): Promise<void> {
    this.#snapshot ??= this.#writeSnapshot(trims).finally(() => {
      this.#snapshot = undefined;
    });
    return this.#snapshot;
  }

  async renew(): Promise<() => Promise<boolean>> {
    const { log } = this.#options;
    // No append is in progress during a task of the queue, so the log is divided at the position.
    const end = await this.#queue.run(async () => {
      await log.divide?.();
      return this.#position;
    });
    // A snapshot that is in progress may be of an earlier position.
    await this.#snapshot?.catch(() => {});
    await this.takeSnapshot();
    // The second snapshot deletes the snapshots that the first made obsolete.
    await this.takeSnapshot();
    return async () => {
      await log.trim(end, { areAllCurrent: true });
      return log.first >= end;
    };
  }

  async save(): Promise<void> {
    // The snapshot's own callers receive its error. This only waits for it to finish.
    await this.#snapshot?.catch(() => {});
    // The record after the newest snapshot is its own mark.
    const isNew = this.#position > (this.#mark?.position ?? -1) + 1;
    if (!isNew) return;
    // A short log is not truncated.
    const trims = this.#position - this.#options.log.first >= this.#every;
    await this.takeSnapshot({ trims }).catch(this.#options.onSnapshotFailed);
  }

  async close(): Promise<void> {
    await this.#snapshot?.catch(() => {});
    if (this.#options.snapshotAtEnd) await this.save();
    await this.#queue.drained();
    this.#open = false;
    await this.#options.log.close();
  }

  /** Folds records of other processes until close(). */
  async follow(): Promise<void> {
    const { log, onLost } = this.#options;
    try {
      for await (const _grown of log.follow()) await this.#queue.run(() => this.#foldTail());
    } catch (error) {
      if (this.#open) onLost(error);
    }
  }

  async #appendNow(record: Rec | SnapshotMark, expected: LogIndex) {
    const payload = encodeRecord(record);
    const outcome = await this.#options.log.appendAt(expected, payload).catch((error: unknown) => {
      const mayLand = this.#options.log.isShared && expected === this.#position;
      throw mayLand && !isMark(record) ? this.#unknownOutcome(payload, error) : error;
    });
    if (outcome === 'conflict') return outcome;
    // Decode the record from its bytes, exactly as every other reader does.
    if (expected === this.#position) this.#foldOne(payload);
    else await this.#foldTail();
    // Only the process whose record makes a snapshot due takes it; followers do not.
    if (!isMark(record)) this.#snapshotIfDue();
    return outcome;
  }

  #unknownOutcome(payload: Uint8Array, cause: unknown): OutcomeUnknown {
    const { log, timers = systemTimers } = this.#options;
    const append: InDoubtAppend = { payload };
    this.#inDoubt.push(append);
    const sendAgain = async (): Promise<void> => {
      if (append.isAppended !== undefined) return;
      await log.appendAt(this.#position, payload);
      await this.#foldTail();
    };
    return new OutcomeUnknown(cause, async () => {
      while (append.isAppended === undefined) {
        if (!this.#open) throw cause;
        await this.#queue.run(sendAgain).catch(() => timers.sleep(METADATA_RESEND_MS));
      }
      return append.isAppended;
    });
  }

  async #foldTail(): Promise<void> {
    for await (const { index, payload } of this.#options.log.read(this.#position)) {
      assert(index === this.#position, `record ${index} where ${this.#position} was expected`);
      this.#foldOne(payload);
    }
  }

  #foldOne(payload: Uint8Array): void {
    const { model, onSkipped } = this.#options;
    const index = this.#position;
    const record = decodeRecord<Rec>(payload, index, model.versions);
    for (const append of this.#inDoubt.splice(0)) {
      append.isAppended = Buffer.compare(append.payload, payload) === 0;
    }
    this.#position = (index + 1) as LogIndex;
    this.#unsavedBytes += payload.length;
    if (isMark(record)) {
      this.#unsavedBytes = 0;
      if (record.position >= (this.#mark?.position ?? 0)) this.#mark = record;
      return;
    }
    let isSkipped = false;
    this.#state = foldOrSkip(model, this.#state, record, (reason) => {
      isSkipped = true;
      onSkipped?.({ index, kind: record.kind, reason });
    });
    if (isSkipped) return;
    for (const listener of this.#listeners) listener(this.#state, record, index);
  }

  get #every(): number {
    return this.#options.snapshotRecords ?? METADATA_SNAPSHOT_RECORDS;
  }

  #snapshotIfDue(): void {
    const every = this.#every;
    const since = this.#position - (this.#mark?.position ?? 0);
    // If snapshots keep failing, another one is tried only after `every` further records.
    const areMany = since >= every && since % every === 0;
    const areLarge = this.#unsavedBytes >= METADATA_SNAPSHOT_BYTES;
    if (!(areMany || areLarge) || this.#snapshot !== undefined) return;
    this.#unsavedBytes = 0;
    this.takeSnapshot().catch((error) => this.#options.onSnapshotFailed(error));
  }

  async #writeSnapshot(trims: boolean): Promise<void> {
    const { objects, log, model, prefix } = this.#options;
    const position = this.#position;
    const previous = this.#mark;
    if (previous?.position === position) return;
    const { name, bytes } = await encodeSnapshot(model.snapshot, this.#state, position);
    const key = `${prefix}/${name}`;
    await objects.putIfAbsent(key, bytes);
    await this.#change(() => snapshotMark(key, position));
    if (trims && previous !== undefined) await log.trim(previous.position as LogIndex);
    await this.#deleteBefore(previous?.position ?? 0);
  }

  async #deleteBefore(position: number): Promise<void> {
    const { objects, prefix } = this.#options;
    for await (const key of objects.list(`${prefix}/`)) {
      if (snapshotPosition(key.slice(prefix.length + 1)) < position) {
        await objects.delete(key);
      }
    }
  }
}

/**
 * Adapts a single-writer log to GuardedLog. The log itself enforces the single writer, so the
 * position check is a local comparison.
 */
export function guardOwnLog(log: Log): GuardedLog {
  return {
    get first() {
      return log.first;
    },
    async appendAt(expected, payload) {
      if (log.next !== expected) return 'conflict';
      await log.append(payload);
      return 'appended';
    },
    read: (from) => log.read(from),
    catchUp: async () => {},
    async *follow() {},
    trim: (upTo) => log.trim(upTo),
    divide: async () => void (await log.divide?.()),
    close: () => log.close(),
  };
}
