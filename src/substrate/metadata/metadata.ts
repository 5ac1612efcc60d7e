/**
 * Metadata is a log of small records, which are folded in memory into one immutable state:
 *
 *     decide(state) ──► record ──► log, at the expected position ──► fold(state, record) ──► state'
 *            ▲                              │ conflict: another process was first
 *            └──── fold its records ◄───────┘
 *
 * `fold` depends only on its arguments, so a snapshot plus the records after it give the same state
 * in every process. Reads use `metadata.state`, which is synchronous and immutable. Of two changes
 * that are made at once, one wins, and the other is decided again on the new state.
 *
 * A record is validated twice by folding it: before it is appended, and when it is applied. If it
 * does not apply, every process skips it in the same way, so no record can prevent a start.
 *
 * Records are JSON objects `{"v": 1, "kind": …}`. If this program does not know a kind or version,
 * the start fails with UnknownRecord, because a newer program would not skip that record.
 */
import type { LogIndex } from '../../base/brand.ts';
import type { LogEntry } from '../wal/api.ts';

export interface MetadataRecord {
  /** Schema version of this record kind. */
  readonly v: number;
  readonly kind: string;
}

/** Describes a state, such as the catalog, and the records that change it. */
export interface MetadataModel<State, Rec extends MetadataRecord> {
  readonly initial: State;
  /**
   * Returns the new state and must not change `state`. Throws if the record does not apply to this
   * state; such a record is never appended, and is skipped if it is in the log nevertheless.
   */
  fold(state: State, record: Rec): State;
  /** Highest version of each record kind that this program understands. */
  readonly versions: Readonly<Record<Rec['kind'], number>>;
  readonly snapshot: SnapshotCodec<State>;
}

export interface SnapshotCodec<State> {
  /** The newest version of the snapshot format. A snapshot with a newer one fails startup. */
  readonly version: number;
  /** Returns the oldest version that can express the state; by default `version`. */
  versionOf?(state: State): number;
  /**
   * Convert the state to and from a JSON value. toJson should return long arrays as LazyArray.
   * fromJson gets the version with which the value was written.
   */
  toJson(state: State): unknown;
  fromJson(json: unknown, version: number): State;
}

/** A multi-writer log with compare-and-append: each append states its expected position. */
export interface GuardedLog {
  /** Whether the log is remote, in which case a failed append may still take effect. */
  readonly isShared?: boolean;
  readonly first: LogIndex;
  appendAt(expected: LogIndex, payload: Uint8Array): Promise<'appended' | 'conflict'>;
  /**
   * Yields the locally known entries starting at `from`. They include those that caused a conflict
   * and those found by follow() and catchUp(). Throws LogTrimmed if `from` has been truncated.
   */
  read(from: LogIndex): AsyncIterable<LogEntry>;
  /** Finds all entries that other processes have appended so far. */
  catchUp(): Promise<void>;
  /**
   * Yields soon after other processes have appended, when read() has their entries. It ends when
   * the log is closed, or at once if no other process can append. Throws LogTrimmed when this
   * reader is too far behind.
   */
  follow(): AsyncIterable<unknown>;
  /** A shared log retains extra entries for lagging readers, unless `areAllCurrent` is set. */
  trim(upTo: LogIndex, options?: { readonly areAllCurrent: boolean }): Promise<void>;
  /** See Log.divide(). */
  divide?(): Promise<void>;
  close(): Promise<void>;
}

export interface Metadata<State, Rec extends MetadataRecord> {
  readonly state: State;
  /** Position after the last record folded into `state`. */
  readonly position: LogIndex;

  /** Appends at the expected position, and folds the record if it was appended. */
  append(record: Rec, expected: LogIndex): Promise<'appended' | 'conflict'>;

  /**
   * Calls `decide` with the latest state and appends the record it returns. On a conflict `decide`
   * is called again, so it must have no side effects. `undefined` changes nothing; an Error,
   * returned or thrown, rejects the promise. Resolves with the state after the change. Rejects with
   * OutcomeUnknown if the log neither confirmed nor rejected the append.
   */
  change(decide: (state: State) => Rec | Error | undefined): Promise<State>;

  /**
   * Folds all records that other processes have appended so far. This also happens without a call,
   * some milliseconds later.
   */
  catchUp(): Promise<State>;

  /** Reads the records starting at this position, including snapshot marks. */
  records(from: LogIndex): AsyncIterable<LogEntry>;

  /**
   * Calls the listener synchronously after each record, in order. Returns an unsubscribe function.
   */
  onChange(listener: (state: State, record: Rec, index: LogIndex) => void): () => void;

  /** Writes a snapshot now and truncates the log up to the previous snapshot. */
  takeSnapshot(): Promise<void>;

  /**
   * Makes all earlier records obsolete. Resolves with a function that removes them, to be called
   * once other processes have read them. That function resolves with false while the backup still
   * needs some.
   */
  renew(): Promise<() => Promise<boolean>>;

  /**
   * Writes a snapshot if anything has changed since the last one, so that the state is not lost
   * with the log. Never rejects.
   */
  save(): Promise<void>;

  close(): Promise<void>;
}

/** Applies a record from the log, or skips it if it does not apply. */
export function foldOrSkip<State, Rec extends MetadataRecord>(
  model: MetadataModel<State, Rec>,
  state: State,
  record: Rec,
  onSkipped: (reason: unknown) => void = () => {},
): State {
  try {
    return model.fold(state, record);
  } catch (reason) {
    onSkipped(reason);
    return state;
  }
}

/**
 * Thrown when an append failed but its record may be in the log or may still arrive there. The
 * caller must resolve the outcome before anything depends on it.
 */
export class OutcomeUnknown extends Error {
  override readonly name = 'OutcomeUnknown';
  /**
   * Sends the record again until its position in the log is taken, however long the log is
   * unavailable. Resolves with whether this record has taken it. Rejects only after close().
   */
  readonly resolve: () => Promise<boolean>;

  constructor(cause: unknown, resolve: () => Promise<boolean>) {
    super('it is not known whether a metadata record was appended', { cause });
    this.resolve = resolve;
  }
}

/** Thrown for a record or snapshot that only a newer version of the program understands. */
export class UnknownRecord extends Error {
  override readonly name = 'UnknownRecord';
}

/** Thrown when the metadata cannot be rebuilt from the stored data. */
export class MetadataDamaged extends Error {
  override readonly name = 'MetadataDamaged';
}

/** Thrown after too many consecutive append conflicts. The caller may retry later. */
export class MetadataContended extends Error {
  override readonly name = 'MetadataContended';
}

/** Thrown before anything is appended, for a record of more than METADATA_RECORD_BYTES_MAX. */
export class RecordTooLarge extends Error {
  override readonly name = 'RecordTooLarge';
  readonly bytes: number;

  constructor(kind: string, bytes: number) {
    super(`a ${kind} record of ${bytes} B`);
    this.bytes = bytes;
  }
}
