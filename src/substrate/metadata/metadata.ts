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
  /** Version of the record's kind. */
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
  /** Version of the snapshot's form. A snapshot with a newer version stops the start. */
  readonly version: number;
  /**
   * Convert the state to and from a JSON value. fromJson gets the version with which it was
   * written.
   */
  toJson(state: State): unknown;
  fromJson(json: unknown, version: number): State;
}

/**
 * A log to which several processes append. Each append states the position that it expects to get.
 */
export interface GuardedLog {
  /** Whether the log is on other machines, so that an append that has failed may still land. */
  readonly isShared?: boolean;
  readonly first: LogIndex;
  appendAt(expected: LogIndex, payload: Uint8Array): Promise<'appended' | 'conflict'>;
  /**
   * Yields the entries from `from` on that this process knows: at least those that caused a
   * conflict, and those that follow() and catchUp() have found. Throws LogTrimmed if `from` has
   * been trimmed.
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
  /** A shared log keeps some more entries for readers that are behind, unless none may be. */
  trim(upTo: LogIndex, options?: { readonly areAllCurrent: boolean }): Promise<void>;
  /** As in a Log. */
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
   * Calls `decide` with the newest state and appends the record that it returns. If another process
   * was first, `decide` is called again, so it must have no side effects. `undefined` changes
   * nothing; an Error, returned or thrown, rejects the promise. Resolves with the state after the
   * change. Rejects with OutcomeUnknown if the log has not said whether it has the record.
   */
  change(decide: (state: State) => Rec | Error | undefined): Promise<State>;

  /**
   * Folds all records that other processes have appended so far. This also happens without a call,
   * some milliseconds later.
   */
  catchUp(): Promise<State>;

  /** Reads the records from this position on, and the marks of snapshots among them. */
  records(from: LogIndex): AsyncIterable<LogEntry>;

  /**
   * Calls the listener synchronously after each record, in order. Returns a function that ends
   * this.
   */
  onChange(listener: (state: State, record: Rec, index: LogIndex) => void): () => void;

  /** Writes a snapshot now and trims the log before the previous one. */
  takeSnapshot(): Promise<void>;

  /**
   * Makes all earlier records needless. Resolves with a function that removes them, to be called
   * when other processes have read them. It resolves with false while a backup still needs some.
   */
  renew(): Promise<() => Promise<boolean>>;

  /**
   * Writes a snapshot if anything has changed since the last one, so that the state is not lost
   * with the log. Never rejects.
   */
  save(): Promise<void>;

  close(): Promise<void>;
}

/** Applies a record of the log. One that does not apply changes nothing. */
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
 * Thrown when an append has failed, but its record may be in the log or may still get there. The
 * caller must not assume either, and has to resolve the outcome before anything depends on it.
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

/** Thrown when other processes were first too often in a row. The caller may try again later. */
export class MetadataContended extends Error {
  override readonly name = 'MetadataContended';
}
