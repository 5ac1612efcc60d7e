/**
 * Metadata from a guarded log, with snapshots in objects:
 *
 *   open      newest mark in the log ─► its snapshot ─► records from its position on
 *   change    one at a time (a queue): decide, validate, append at the current position, fold
 *   follow    records of other processes are folded in the same queue
 *   snapshot  object ─► mark in the log ─► trim below the one before ─► older objects deleted
 *
 * A crash between two of these steps loses nothing. An object without a mark is never read. If the
 * log was not trimmed yet, it has records that are also in the snapshot, and they are not folded
 * again. The snapshot before the newest one is kept, with the records after it: for readers that
 * are just opening it, and in case the newest one is damaged.
 */

import { assert } from '../../base/assert.ts';
import type { LogIndex } from '../../base/brand.ts';
import {
  METADATA_CHANGE_TRIES_MAX,
  METADATA_RESEND_MS,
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
import { findStart, type Start } from './read-metadata.ts';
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
  /** Whether close() takes a snapshot, which would be useful if the log were lost. */
  readonly snapshotAtEnd?: boolean;
  /**
   * Called when a background snapshot failed, or when a snapshot cannot be read. Nothing is lost,
   * because the log has the records, and another snapshot is taken later.
   */
  onSnapshotFailed(error: unknown): void;
  /**
   * Called when records of other processes can no longer be folded, because this process is too far
   * behind, or because they require a newer program. The process should end. A new start begins
   * with the newest snapshot, or reports the problem.
   */
  onLost(error: unknown): void;
  /** Called for a record in the log that does not apply, and therefore changes nothing. */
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
  const start = await findStart(options);
  const metadata = new MetadataLog(options, start);
  await metadata.catchUp();
  for (const damage of start.damaged) options.onSnapshotFailed(damage);
  void metadata.follow();
  return metadata;
}

interface UnansweredAppend {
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
  /** Settles when all queued changes have settled. */
  #queue: Promise<unknown> = Promise.resolve();
  /**
   * A queued request to catch up that has not asked the log yet, so all further callers share it.
   * If the log is silent, there may be dozens of callers, whose separate requests would delay
   * changes long after the log answers again.
   */
  #catchingUp: Promise<State> | undefined;
  /** Appends without an answer. All of them are for the current position. */
  readonly #unanswered: UnansweredAppend[] = [];
  #snapshot: Promise<void> | undefined;
  #open = true;

  constructor(options: OpenMetadataOptions<State, Rec>, start: Start<State>) {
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
    return this.#enqueue(() => this.#appendNow(record, expected));
  }

  change(decide: (state: State) => Rec | Error | undefined): Promise<State> {
    return this.#change(decide);
  }

  #change(decide: (state: State) => Rec | SnapshotMark | Error | undefined): Promise<State> {
    return this.#enqueue(async () => {
      for (let attempt = 0; attempt < METADATA_CHANGE_TRIES_MAX; attempt++) {
        let decided = decide(this.#state);
        // The reason of a refusal may be gone, by records of others that are not known here yet.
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
    this.#catchingUp ??= this.#enqueue(async () => {
      this.#catchingUp = undefined;
      await this.#hasLagged();
      return this.#state;
    });
    return this.#catchingUp;
  }

  /** Reads all that is recorded, and tells whether any of it was new. */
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
    await this.#snapshot?.catch(() => {});
    const end = this.#position;
    await log.divide?.();
    await this.takeSnapshot();
    // This one removes the snapshots that the one before has made needless.
    await this.takeSnapshot();
    return async () => {
      await log.trim(end, { areAllCurrent: true });
      return log.first >= end;
    };
  }

  async save(): Promise<void> {
    // Callers that wait for a snapshot get its error. This only waits for the end.
    await this.#snapshot?.catch(() => {});
    // The record after the newest snapshot is its own mark.
    const isNew = this.#position > (this.#mark?.position ?? -1) + 1;
    if (!isNew) return;
    // A short log is not trimmed.
    const trims = this.#position - this.#options.log.first >= this.#every;
    await this.takeSnapshot({ trims }).catch(this.#options.onSnapshotFailed);
  }

  async close(): Promise<void> {
    await this.#snapshot?.catch(() => {});
    if (this.#options.snapshotAtEnd) await this.save();
    await this.#queue;
    this.#open = false;
    await this.#options.log.close();
  }

  /** Folds records of other processes until close(). */
  async follow(): Promise<void> {
    const { log, onLost } = this.#options;
    try {
      for await (const _grown of log.follow()) await this.#enqueue(() => this.#foldTail());
    } catch (error) {
      if (this.#open) onLost(error);
    }
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#queue.then(work);
    this.#queue = done.catch(() => {});
    return done;
  }

  async #appendNow(record: Rec | SnapshotMark, expected: LogIndex) {
    const payload = encodeRecord(record);
    const outcome = await this.#options.log.appendAt(expected, payload).catch((error: unknown) => {
      const mayLand = this.#options.log.isShared && expected === this.#position;
      throw mayLand && !isMark(record) ? this.#unknownOutcome(payload, error) : error;
    });
    if (outcome === 'conflict') return outcome;
    // The record is decoded from its bytes, as all other readers do it.
    if (expected === this.#position) this.#foldOne(payload);
    else await this.#foldTail();
    // Only the process whose record makes a snapshot due takes it, not all that fold the record.
    if (!isMark(record)) this.#snapshotIfDue();
    return outcome;
  }

  #unknownOutcome(payload: Uint8Array, cause: unknown): OutcomeUnknown {
    const { log, timers = systemTimers } = this.#options;
    const append: UnansweredAppend = { payload };
    this.#unanswered.push(append);
    const sendAgain = async (): Promise<void> => {
      if (append.isAppended !== undefined) return;
      await log.appendAt(this.#position, payload);
      await this.#foldTail();
    };
    return new OutcomeUnknown(cause, async () => {
      while (append.isAppended === undefined) {
        if (!this.#open) throw cause;
        await this.#enqueue(sendAgain).catch(() => timers.sleep(METADATA_RESEND_MS));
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
    for (const append of this.#unanswered.splice(0)) {
      append.isAppended = Buffer.compare(append.payload, payload) === 0;
    }
    this.#position = (index + 1) as LogIndex;
    if (isMark(record)) {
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
    if (since < every || since % every !== 0 || this.#snapshot !== undefined) return;
    this.takeSnapshot().catch((error) => this.#options.onSnapshotFailed(error));
  }

  async #writeSnapshot(trims: boolean): Promise<void> {
    const { objects, log, model, prefix } = this.#options;
    const position = this.#position;
    const previous = this.#mark;
    if (previous?.position === position) return;
    const { name, bytes } = encodeSnapshot(model.snapshot, this.#state, position);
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
 * Makes a guarded log from a log with a single owner. All appends are the owner's, so checking the
 * position is a comparison. The log itself ensures that it has only one owner.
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
    divide: async () => await log.divide?.(),
    close: () => log.close(),
  };
}
