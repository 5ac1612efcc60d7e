/**
 * Reads stored metadata without changing anything: the newest readable snapshot that the log names,
 * and the records after it. This also works while another process is writing.
 */

import type { LogIndex } from '../../base/brand.ts';
import { Backoff, type BackoffDeps } from '../../host/backoff.ts';
import type { StoredObjects } from '../objects/api.ts';
import { type LogEntry, LogTrimmed } from '../wal/api.ts';
import {
  foldOrSkip,
  type GuardedLog,
  MetadataDamaged,
  type MetadataModel,
  type MetadataRecord,
} from './metadata.ts';
import { decodeRecord, decodeSnapshot, isMark, type SnapshotMark } from './record-codec.ts';

/** Truncating a long log takes a few seconds. */
const REOPEN_POLICY = { minDelayMs: 20, maxDelayMs: 1000, timeLimitMs: 60_000 };

export interface StoredMetadata<State, Rec extends MetadataRecord> {
  readonly log: Pick<GuardedLog, 'first' | 'read'> & Partial<Pick<GuardedLog, 'catchUp'>>;
  readonly objects: StoredObjects;
  readonly model: MetadataModel<State, Rec>;
  /** Snapshots are objects whose keys begin with `<prefix>/<position>`. */
  readonly prefix: string;
}

export interface ReplayStart<State> {
  readonly state: State;
  /** Position of the first record to fold. */
  readonly position: LogIndex;
  readonly mark: SnapshotMark | undefined;
  /** Newer snapshots that cannot be read. The log still has their records. */
  readonly damaged: readonly MetadataDamaged[];
}

/**
 * Finds the newest readable snapshot, or else begins with the first record. Throws LogTrimmed if
 * another process truncates the log meanwhile.
 */
export async function findReplayStart<State, Rec extends MetadataRecord>(
  stored: StoredMetadata<State, Rec>,
): Promise<ReplayStart<State>> {
  const { log, objects, model } = stored;
  const { marks, next, isEmpty } = await marksFrom(stored, log.first);
  const damaged: MetadataDamaged[] = [];
  for (const mark of marks.reverse().sort((a, b) => b.position - a.position)) {
    if (mark.position < log.first) break;
    try {
      const state = await readSnapshot(stored, mark);
      return { state, position: mark.position as LogIndex, mark, damaged };
    } catch (error) {
      if (!(error instanceof MetadataDamaged)) throw error;
      damaged.push(error);
    }
  }
  // Another process may have taken newer snapshots, and deleted or truncated what was found here.
  if (log.catchUp !== undefined && (marks.length > 0 || log.first > 0)) {
    await log.catchUp();
    if ((await marksFrom(stored, next)).marks.length > 0) return await findReplayStart(stored);
  }
  if (log.first > 0) {
    const message = `the metadata log begins with ${log.first} and names no snapshot`;
    throw damaged[0] ?? new MetadataDamaged(message);
  }
  // An empty log next to existing objects means that the log was lost, not a new installation.
  if (isEmpty) {
    for await (const key of objects.list('')) {
      // Another member of a new cluster may have written its first record and object meanwhile.
      for await (const _ of log.read(log.first)) return await findReplayStart(stored);
      throw new MetadataDamaged(`the metadata log is empty, but there are objects, such as ${key}`);
    }
  }
  return { state: model.initial, position: 0 as LogIndex, mark: undefined, damaged };
}

/** Returns the snapshot marks from a position on, and the position after the last record. */
async function marksFrom<State, Rec extends MetadataRecord>(
  { log, model }: StoredMetadata<State, Rec>,
  from: LogIndex,
): Promise<{ marks: SnapshotMark[]; next: LogIndex; isEmpty: boolean }> {
  const marks: SnapshotMark[] = [];
  let next = from;
  for await (const { index, payload } of log.read(from)) {
    next = (index + 1) as LogIndex;
    const record = decodeRecord<Rec>(payload, index, model.versions);
    if (isMark(record)) marks.push(record);
  }
  return { marks, next, isEmpty: next === from };
}

export async function readSnapshot<State, Rec extends MetadataRecord>(
  { objects, model }: Pick<StoredMetadata<State, Rec>, 'objects' | 'model'>,
  mark: Pick<SnapshotMark, 'key' | 'position'>,
): Promise<State> {
  const bytes = await objects.get(mark.key);
  if (bytes === undefined) throw new MetadataDamaged(`metadata snapshot ${mark.key} is missing`);
  return decodeSnapshot(model.snapshot, bytes, mark);
}

export interface ReadMetadata<State> {
  readonly state: State;
  /** Position after the last record folded into `state`. */
  readonly position: LogIndex;
}

/** Throws MetadataDamaged or UnknownRecord. */
export async function readMetadata<State, Rec extends MetadataRecord>(
  stored: StoredMetadata<State, Rec>,
): Promise<ReadMetadata<State>> {
  const { log, model } = stored;
  let { state, position } = await findReplayStart(stored);
  for await (const { index, payload } of log.read(position)) {
    const record = decodeRecord<Rec>(payload, index, model.versions);
    if (!isMark(record)) state = foldOrSkip(model, state, record);
    position = (index + 1) as LogIndex;
  }
  return { state, position };
}

/**
 * Returns the state after a snapshot and the records that follow it without gaps. Throws
 * MetadataDamaged or UnknownRecord.
 */
export function replayMetadata<State, Rec extends MetadataRecord>(
  model: MetadataModel<State, Rec>,
  snapshot: Pick<SnapshotMark, 'key' | 'position'> & { readonly bytes: Uint8Array },
  records: Iterable<LogEntry> = [],
): State {
  let state = decodeSnapshot(model.snapshot, snapshot.bytes, snapshot);
  let { position } = snapshot;
  for (const { index, payload } of records) {
    if (index !== position) throw new MetadataDamaged(`metadata record ${position} is missing`);
    const record = decodeRecord<Rec>(payload, index, model.versions);
    if (!isMark(record)) state = foldOrSkip(model, state, record);
    position += 1;
  }
  return state;
}

/**
 * Repeats an attempt to open and read a shared log for as long as another process truncates the
 * records that it is about to read. An erasure does that without waiting for a process that is
 * still starting. Each attempt must open the log again.
 */
export async function retryWhileTruncated<T>(
  deps: BackoffDeps,
  attempt: () => Promise<T>,
): Promise<T> {
  const backoff = new Backoff(REOPEN_POLICY, deps);
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof LogTrimmed)) throw error;
      await backoff.wait(error);
    }
  }
}
