/**
 * The interface through which the archiver learns which log entries there are, and when they became
 * durable. A single server implements it in timestamp-index.ts, and a cluster in cluster-index.ts.
 */
import type { LogEntry } from '../../substrate/wal/api.ts';

/** States that all entries of a log below `durable` had become durable at a certain time. */
export interface Advance {
  readonly log: string;
  readonly atMs: number;
  readonly durable: number;
  /** The oldest entry that a server needs to continue from here. */
  readonly first: number;
  /** Whether this is no restore point by itself, because advances of other logs belong to it. */
  readonly isPartial?: boolean;
}

/** A position between two advances. */
export interface IndexPosition {
  /** The name of an index file, or in a cluster of one leader's index. */
  readonly file: string;
  readonly offset: number;
}

export interface IndexedAdvance {
  readonly advance: Advance;
  readonly after: IndexPosition;
}

export interface RestorePointIndex {
  /** Whether the index covers all entries since its beginning. */
  readonly isComplete: boolean;
  /** Whether the logs have stopped retaining entries for the backup, as there are too many. */
  readonly isTooFarBehind: boolean;
  /** Since when entries have been waiting to be archived; undefined if none are. */
  readonly behindSinceMs: number | undefined;
  readonly end: IndexPosition;
  /** Makes each log retain its entries from the given index on. An empty map releases all. */
  retain(watermark: ReadonlyMap<string, number>): void;
  /** Empties the index. It restarts with the current ends of the logs, at the returned position. */
  restart(firstEntries: ReadonlyMap<string, number>): Promise<IndexPosition>;
  /** Resolves when the index includes everything that was acknowledged before the call. */
  sync(): Promise<void>;
  /** Adds a restore point at which the logs begin with these entries, even if nothing was written. */
  recordTruncation(firstEntries: ReadonlyMap<string, number>): Promise<void>;
  read(from: IndexPosition, until: IndexPosition): AsyncIterable<IndexedAdvance>;
  /** Whether the index up to this position was written here, and has not been lost. */
  has(position: IndexPosition): Promise<boolean>;
  /** Removes what lies before the position. */
  truncate(before: IndexPosition): Promise<void>;
  /** The following three calls let the index keep track of the lag and of the backlog. */
  onArchiving?(): void;
  onArchived?(log: string, entries: readonly LogEntry[]): void;
  onArchivingEnded?(outcome: { readonly isComplete: boolean }): void;
}
