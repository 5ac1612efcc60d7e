/**
 * Stores a snapshot of a data directory or cluster, for `tessera backup create`. A snapshot is a
 * timeline with a single restore point, so it never expires.
 */
import { referencedFiles } from '../../catalog/api.ts';
import type { Objects } from '../../substrate/objects/api.ts';
import { listKeys } from '../repository/chains.ts';
import {
  type CapturedMetadata,
  encodeCheckpoint,
  type LogRange,
  snapshotOf,
} from '../repository/checkpoint.ts';
import type { Identity } from '../repository/identity.ts';
import { chainName, checkpointKey, newId, segmentKey, segmentsOf } from '../repository/layout.ts';
import { type LockDeps, UploadLock } from '../repository/locks.ts';
import type { Repository } from '../repository/repository.ts';
import { encodeSegment, type LogEntries, segmentsWith } from '../repository/segment.ts';
import { listTimelines, markDiverged, registerTimeline } from '../repository/timelines.ts';
import { forkTimeOf, type WrittenChain } from './descent.ts';
import type { ObjectCopies } from './object-copies.ts';

/** The state of a data directory or cluster at one point in time. */
export interface SourceState {
  readonly atMs: number;
  readonly metadata: CapturedMetadata;
  readonly metadataLog: string;
  /** The other logs, with their entries. */
  readonly logs: ReadonlyMap<string, LogEntries>;
  readonly credentials: string | undefined;
}

export interface SnapshotOptions extends LockDeps {
  readonly source: SourceState;
  /** Undefined for a data directory that only version 0.3.0 has opened, without a backup. */
  readonly identity: Identity | undefined;
  readonly copies: ObjectCopies;
  /** Copies the files in users' buckets into this timeline. */
  readonly copyFiles: (timeline: string) => Promise<void>;
  /** Reads how far a data directory has written its chains. Absent for a cluster. */
  readonly writtenChains?: (() => Promise<readonly WrittenChain[]>) | undefined;
}

const RECORDING_MS = 500;
/** No server continues the chain, so its segments refer to no timestamp index. */
const NO_POSITION = { file: '', offset: 0 };

/** Resolves with the new timeline. Throws LogTrimmed if a running server has truncated a log. */
export function storeSnapshot(repository: Repository, options: SnapshotOptions): Promise<string> {
  return UploadLock.with(repository.objects, options, (lock) => store(repository, lock, options));
}

async function store(repository: Repository, lock: UploadLock, options: SnapshotOptions) {
  const { source, identity, copies, copyFiles, random } = options;
  const { objects } = repository;
  const { atMs, metadata, metadataLog, logs, credentials } = source;
  const timeline = newId(random);
  const chain = chainName(atMs, timeline);
  try {
    await lock.cancelSweeps();
    let segment = 0;
    for await (const each of segmentsWith(logs, NO_POSITION)) {
      await objects.putIfAbsent(segmentKey(chain, segment++), await encodeSegment(each));
    }
    const stored = referencedFiles(metadata.state);
    await copies.copyMissing(repository, stored);
    if (repository.hasLeftovers) await copies.verify(repository, stored, { readsAll: true });
    await copyFiles(timeline);
    if (identity !== undefined) await register(objects, timeline, identity, options);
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
      addedLater: [],
      previous: undefined,
      credentials,
      retentionMs: undefined,
    });
    await lock.confirm();
    await objects.putIfAbsent(checkpointKey(name), packed);
    return timeline;
  } catch (error) {
    for (const key of await listKeys(objects, segmentsOf(chain))) await objects.delete(key);
    throw error;
  }
}

/** The snapshot of an old image must not pass for the newest state of the image's timeline. */
async function register(
  objects: Objects,
  timeline: string,
  { database, timeline: parent, ancestors: earlier }: Identity,
  { source, writtenChains, timers }: SnapshotOptions,
): Promise<void> {
  const forkTime = async (): Promise<number | undefined> => {
    const own = (await listTimelines(objects)).find(({ id }) => id === parent);
    return writtenChains && (await forkTimeOf(objects, own, await writtenChains()));
  };
  let forkMs = await forkTime();
  // A running server records a segment a moment after it has stored it.
  if (forkMs !== undefined) forkMs = await timers.sleep(RECORDING_MS).then(forkTime);
  const ancestors = [...earlier, { timeline: parent, atMs: forkMs ?? source.atMs }];
  await registerTimeline(objects, timeline, { database, ancestors, isSnapshot: true });
  if (forkMs !== undefined) await markDiverged(objects, timeline);
}
