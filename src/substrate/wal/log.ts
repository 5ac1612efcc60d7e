/**
 * The write-ahead log interface: an ordered, durable sequence of byte entries, numbered 0, 1, 2 …
 * without gaps.
 *
 * Every implementation guarantees the following, which log-contract.test.ts checks:
 *
 *   durable   append() resolves only when the entry and all before it would survive a power
 *             loss. Entries become durable in call order.
 *   fenced    the last process to open a log owns it. Appends by earlier owners are rejected
 *             with StaleWriter and never reach a reader, regardless of clocks.
 *   fail-stop after a failed write the state of the disk is unknown, so all later appends are
 *             rejected with LogFailed until the log is reopened.
 *   verified  corruption is reported (LogCorruption), never skipped.
 *
 * Interpreting entries and retrying failed appends are left to the caller.
 */
import type { LogIndex } from '../../base/brand.ts';
import { ServiceError } from '../../base/errors.ts';

export interface LogEntry {
  readonly index: LogIndex;
  /** The bytes belong to the reader and are never overwritten. */
  readonly payload: Uint8Array;
}

export interface Log {
  /** The index that the next append will get. It counts appends that are not durable yet. */
  readonly next: LogIndex;
  /** Entries below this index are durable; read() ends here. */
  readonly durable: LogIndex;
  /** Oldest entry still kept; equals `next` when there is none. */
  readonly first: LogIndex;

  /**
   * Resolves with the entry's index when it is durable. The bytes are copied and `next` grows
   * before the call returns, so an entry's index is the value of `next` just before the call.
   * Rejects with StaleWriter, LogFailed or LogClosed, or with a ThrottlingException when more than
   * LOG_QUEUE_BYTES_MAX wait for the disk; in the latter case nothing was appended.
   */
  append(entry: Uint8Array): Promise<LogIndex>;

  /**
   * Streams the entries from `from` to the last one that is durable at the time of the call, in
   * bounded memory. Throws LogTrimmed if `from` has been truncated.
   */
  read(from: LogIndex): AsyncIterable<LogEntry>;

  /** Truncates the log below `upTo`. Some of those entries may be retained for a while. */
  trim(upTo: LogIndex): Promise<void>;

  /**
   * Starts a new segment at `next`, so that all existing entries can be deleted without waiting for
   * later ones. Resolves with that index when they are durable, and rejects like append(). Absent
   * if the implementation deletes entries individually.
   */
  divide?(): Promise<LogIndex>;

  /** Waits for appends in flight, then closes the log. Idempotent. */
  close(): Promise<void>;
}

/** A log that another process may take over without its owner noticing. */
export interface SharedLog extends Log {
  /**
   * Resolves when it is certain that no other owner had acknowledged an entry `agoMs` before the
   * call: then `durable` includes everything that was acknowledged by that time. Rejects like
   * append(), and may wait as long.
   */
  confirm(agoMs: number): Promise<void>;
}

export interface OpenLogOptions {
  /** Name of the writing process, which appears in messages. */
  readonly writer: string;
  /**
   * Called before each attempt to open the log, which may take long. If it returns false, the
   * opening fails with StaleWriter.
   */
  readonly isWanted?: () => boolean;
  /** While this is true, the log causes no election among its servers that it can avoid. */
  readonly isSplit?: () => boolean;
  /**
   * Whether the log has had an owner before. If it is then missing entirely, open() throws
   * LogIncomplete instead of creating it.
   */
  readonly isKnown?: boolean;
}

/** All logs of one installation, by name (`metadata`, `shard-0`). Names are [a-z0-9-]{1,64}. */
export interface Logs {
  /** Recovers the log, or creates it if it is new, and fences its previous owner. */
  open(name: string, options: OpenLogOptions): Promise<Log>;
  /** Names of the logs that exist, sorted. */
  list(): Promise<readonly string[]>;
}

/** Reads a growing log that another process owns. */
export interface LogFollower {
  /**
   * Yields the entries from `from` on, in order and without gaps, each as soon as it is durable.
   * Ends only when the follower is closed. Throws LogTrimmed if the next entry has been truncated;
   * a reader that can skip it resumes at bounds().first.
   */
  entries(from: LogIndex): AsyncIterable<LogEntry>;
  /**
   * Hints that the entries below `index` are durable and needed. If the current server lacks them,
   * the follower soon tries another.
   */
  expect(index: LogIndex): void;
  /** The oldest entry and the index after the newest durable one, as the log reports them now. */
  bounds(): Promise<LogBounds>;
  /** Ends all iterations of entries(). Further calls do nothing. */
  close(): Promise<void>;
}

export interface LogBounds {
  readonly first: LogIndex;
  readonly durable: LogIndex;
}

/**
 * Logs that other processes can read while the owner writes. Local logs do not support this: only
 * the process that holds the directory lock may read them, and it owns all of them.
 */
export interface FollowedLogs extends Logs {
  open(name: string, options: OpenLogOptions): Promise<SharedLog>;
  /** Follows the log without taking it over. The log need not exist yet. */
  follow(name: string): Promise<LogFollower>;
}

/**
 * Describes a group of entries that became durable together, for metrics. The observer must not
 * throw.
 */
export interface LogFlush {
  readonly log: string;
  /** The bounds of the log with these entries, as in Log. */
  readonly first: LogIndex;
  readonly durable: LogIndex;
  readonly entries: number;
  readonly bytes: number;
  /** The time from writing the entries until they were durable. */
  readonly syncMs: number;
}

/** The result of the recovery when a log was opened. */
export interface LogRecovery {
  readonly log: string;
  readonly first: LogIndex;
  readonly next: LogIndex;
  readonly epoch: number;
  readonly segments: number;
  readonly bytes: number;
  /** The torn tail that recovery truncated. It was never acknowledged. */
  readonly tornTail:
    | { readonly file: string; readonly offset: number; readonly bytes: number }
    | undefined;
}

/** Missing or damaged entries whose loss was accepted when a log was opened. */
export interface LogLoss {
  readonly log: string;
  /** The lost index ranges, formatted for display. */
  readonly entries: string;
  /** The directory that holds the replaced files, if any. */
  readonly replaced: string | undefined;
}

export interface LogObserver {
  flushed?(flush: LogFlush): void;
  recovered?(recovery: LogRecovery): void;
  lost?(loss: LogLoss): void;
  /** One replica of a stream lacks messages. Its server is known if it was the leader. */
  gap?(stream: string, server: string | undefined): void;
  /** The log rejects all appends after this error. The process should exit and recover. */
  failed?(log: string, cause: Error): void;
}

/** The error for an append that would exceed LOG_QUEUE_BYTES_MAX of queued entries. */
export function queueIsFull(): ServiceError {
  return new ServiceError(
    'ThrottlingException',
    'The log cannot keep up with the writes. Slow down and retry.',
  );
}

/** Thrown when a newer owner has taken over the log; this owner must stop. */
export class StaleWriter extends Error {
  override readonly name = 'StaleWriter';
}

/** Thrown after a failed write or sync. The log accepts nothing until it is opened again. */
export class LogFailed extends Error {
  override readonly name = 'LogFailed';
}

export class LogClosed extends Error {
  override readonly name = 'LogClosed';
}

export class LogTrimmed extends Error {
  override readonly name = 'LogTrimmed';
}

/**
 * Thrown when entries read earlier differ from the log, because a replica had temporarily diverged.
 * State derived from them is unreliable, so the process should exit and replay the log.
 */
export class LogDiverged extends Error {
  override readonly name = 'LogDiverged';
}

/** Thrown when entries that were durable are missing together with their files. */
export class LogIncomplete extends Error {
  override readonly name = 'LogIncomplete';

  constructor(log: string, what: string) {
    super(`the log ${log} is not complete: ${what}`);
  }
}

/** Thrown when the log was written by a newer version of the program. Nothing is lost. */
export class LogTooNew extends Error {
  override readonly name = 'LogTooNew';
}

/** Thrown when bytes that were durable cannot be read any more. */
export class LogCorruption extends Error {
  override readonly name = 'LogCorruption';
  readonly file: string;
  readonly offset: number;
  readonly index: number;

  constructor(where: { file: string; offset: number; index: number }, what: string) {
    super(`${where.file} is damaged at offset ${where.offset} (entry ${where.index}): ${what}`);
    this.file = where.file;
    this.offset = where.offset;
    this.index = where.index;
  }
}
