/**
 * The interface of logs: ordered, durable sequences of byte entries, numbered 0, 1, 2 … without
 * gaps.
 *
 * Every implementation guarantees the following, which log-contract.test.ts checks:
 *
 *   durable   append() resolves only when the entry, and every entry before it, survives a power
 *             cut. Entries become durable in the order of the calls.
 *   fenced    the last process that opened a log owns it. Appends of earlier owners are refused
 *             with StaleWriter and are never seen by a reader, whatever the clocks say.
 *   fail-stop after a failed write the contents of the disk are unknown, so every later append of
 *             this owner is refused with LogFailed, until the log is opened again.
 *   honest    damage is reported (LogCorruption), never skipped.
 *
 * The meaning of entries, and repeating failed appends, are left to the caller.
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
   * Reads the entries from `from` up to the last one that is durable at the time of the call, with
   * limited memory. Throws LogTrimmed if `from` has been trimmed.
   */
  read(from: LogIndex): AsyncIterable<LogEntry>;

  /** Allows the log to delete entries below `upTo`. Some of them may be kept for a while. */
  trim(upTo: LogIndex): Promise<void>;

  /**
   * Has the entries of now kept apart from later ones, so that none of them stays for their sake
   * when it is trimmed. Absent if each is deleted by itself.
   */
  divide?(): Promise<void>;

  /** Waits for the appends under way, then closes the log. Further calls do nothing. */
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
  /**
   * Whether the log has had an owner before. If all of it is missing, it is not begun anew, but
   * LogIncomplete is thrown.
   */
  readonly isKnown?: boolean;
}

/** All logs of one installation, by name (`metadata`, `shard-0`). Names are [a-z0-9-]{1,64}. */
export interface Logs {
  /** Recovers the log, or creates it if it is new, and ends its earlier owner. */
  open(name: string, options: OpenLogOptions): Promise<Log>;
  /** Names of the logs that exist, sorted. */
  list(): Promise<readonly string[]>;
}

/** Reads a growing log that another process owns. */
export interface LogFollower {
  /**
   * Yields the entries from `from` on in order and without gaps, each as soon as it is durable. It
   * ends only when the follower is closed. Throws LogTrimmed when the next entry has been trimmed;
   * if the reader can do without it, it continues with bounds().first.
   */
  entries(from: LogIndex): AsyncIterable<LogEntry>;
  /**
   * Says that the entries below `index`, which are durable, are needed. If the server that is being
   * read does not have them, another one is soon tried.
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
 * Logs that other processes can read while their owner writes. Logs in a local folder do not allow
 * this: only the process that has locked the folder may read it, and it owns every log there.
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
  /** The unfinished end of an interrupted write, which was cut off. It was never acknowledged. */
  readonly tornTail:
    | { readonly file: string; readonly offset: number; readonly bytes: number }
    | undefined;
}

/** Missing or damaged entries whose loss was accepted when a log was opened. */
export interface LogLoss {
  readonly log: string;
  /** The indexes of the entries, as text. */
  readonly entries: string;
  /** The folder with the replaced files, if there were any. */
  readonly replaced: string | undefined;
}

export interface LogObserver {
  flushed?(flush: LogFlush): void;
  recovered?(recovery: LogRecovery): void;
  lost?(loss: LogLoss): void;
  /** The log has refused all appends since this error. The process should end and recover. */
  failed?(log: string, cause: Error): void;
}

/** Refuses an append because LOG_QUEUE_BYTES_MAX wait already. */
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
 * Thrown when entries that were read earlier differ from those in the log, because a server was
 * wrong for a while. Data based on them is not reliable, so the process should end and read
 * everything again.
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
