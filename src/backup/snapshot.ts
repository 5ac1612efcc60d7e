/**
 * Stores a snapshot of a data directory or cluster, for `tessera backup create`. A snapshot is a
 * timeline with a single restore point, so it never expires.
 */
import { storedFiles } from '../catalog/api.ts';
import type { Random } from '../host/random.ts';
import type { Objects } from '../substrate/objects/api.ts';
import type { LogEntry } from '../substrate/wal/api.ts';
import { listKeys } from './chains.ts';
import {
  type CapturedMetadata,
  encodeCheckpoint,
  type LogRange,
  snapshotOf,
} from './checkpoint.ts';
import { BackupDamaged } from './errors.ts';
import type { Identity } from './identity.ts';
import { chainName, checkpointKey, newId, segmentKey, segmentsOf } from './layout.ts';
import type { ObjectCopies } from './object-copies.ts';
import type { Repository } from './repository.ts';
import { encodeSegment, SegmentBuilder } from './segment.ts';
import { registerTimeline } from './timelines.ts';

/** The state of a data directory or cluster at one point in time. */
export interface SourceState {
  readonly atMs: number;
  readonly metadata: CapturedMetadata;
  readonly metadataLog: string;
  /** The other logs, with their entries. */
  readonly logs: ReadonlyMap<string, LogRange & { readonly entries: AsyncIterable<LogEntry> }>;
  readonly credentials: string | undefined;
}

export interface SnapshotOptions {
  readonly source: SourceState;
  /** Undefined for a data directory that only version 0.3.0 has opened, without a backup. */
  readonly identity: Identity | undefined;
  readonly copies: ObjectCopies;
  /** Copies the files in users' buckets into this timeline. */
  readonly copyFiles: (timeline: string) => Promise<void>;
  readonly random: Random;
}

/** No server continues the chain, so its segments refer to no timestamp index. */
const NO_POSITION = { file: '', offset: 0 };

/** Resolves with the new timeline. Throws LogTrimmed if a running server has truncated a log. */
export async function storeSnapshot(
  repository: Repository,
  { source, identity, copies, copyFiles, random }: SnapshotOptions,
): Promise<string> {
  const { objects } = repository;
  const { atMs, metadata, metadataLog, logs, credentials } = source;
  const timeline = newId(random);
  const chain = chainName(atMs, timeline);
  try {
    const segment = await storeLogs(objects, chain, logs);
    const stored = storedFiles(metadata.state);
    await copies.copyMissing(repository, stored);
    if (repository.hasLeftovers) await copies.verify(repository, stored, { readsAll: true });
    await copyFiles(timeline);
    if (identity !== undefined) {
      const ancestors = [...identity.ancestors, { timeline: identity.timeline, atMs }];
      const origin = { database: identity.database, ancestors, isSnapshot: true };
      await registerTimeline(objects, timeline, origin);
    }
    const { position } = metadata;
    const ranges: Record<string, LogRange> = {
      [metadataLog]: { durable: position, first: position },
    };
    for (const [log, { durable, first }] of logs) ranges[log] = { durable, first };
    const name = { chain, atMs, segment };
    const packed = await encodeCheckpoint({
      ...name,
      firstNeeded: 0,
      snapshot: await snapshotOf(metadata),
      ranges,
      added: [],
      credentials,
      retentionMs: undefined,
    });
    await objects.putIfAbsent(checkpointKey(name), packed);
    return timeline;
  } catch (error) {
    for (const key of await listKeys(objects, segmentsOf(chain))) await objects.delete(key);
    throw error;
  }
}

/** Resolves with the number of segments. */
async function storeLogs(
  objects: Objects,
  chain: string,
  logs: SourceState['logs'],
): Promise<number> {
  let builder = new SegmentBuilder(NO_POSITION);
  let count = 0;
  const flush = async (): Promise<void> => {
    await objects.putIfAbsent(segmentKey(chain, count++), await encodeSegment(builder));
    builder = new SegmentBuilder(NO_POSITION);
  };
  for (const [log, { first, durable, entries }] of logs) {
    let next = first;
    for await (const entry of entries) {
      if (entry.index !== next || next === durable) break;
      if (!builder.fits(entry)) await flush();
      builder.add(log, entry);
      next += 1;
    }
    if (next < durable) throw new BackupDamaged(`entry ${next} of the log ${log} is damaged`);
  }
  if (!builder.isEmpty) await flush();
  return count;
}
