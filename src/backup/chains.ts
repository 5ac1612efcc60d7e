/** Reads the checkpoints and WAL segments of chains, and finds the restore points in them. */
import type { Objects, StoredObjects } from '../substrate/objects/api.ts';
import { isBundled, SegmentFiles } from './bundles.ts';
import { type Checkpoint, decodeCheckpoint, type LogRange } from './checkpoint.ts';
import { BackupDamaged } from './errors.ts';
import {
  bundlesOf,
  CHECKPOINTS,
  type CheckpointName,
  checkpointKey,
  checkpointsOf,
  firstInNextDirectory,
  parseCheckpointKey,
  segmentDirectory,
  segmentKey,
  segmentsOf,
  verificationsOf,
} from './layout.ts';
import { decodeSegment, type Segment } from './segment.ts';

/** The checkpoints of each chain, oldest first. The chains are in the order of their start. */
export type Chains = ReadonlyMap<string, readonly CheckpointName[]>;

/** A state of the database that can be restored. */
export interface RestorePoint {
  /** When its last entry became durable. */
  readonly atMs: number;
  /** The requested time, which selects the listing of the users' buckets. */
  readonly requestedMs: number;
  readonly checkpoint: Checkpoint;
  /** The segment with its last entry. */
  readonly lastSegment: number;
  readonly ranges: ReadonlyMap<string, LogRange>;
}

export async function listKeys(objects: Pick<Objects, 'list'>, prefix: string): Promise<string[]> {
  const keys: string[] = [];
  for await (const key of objects.list(prefix)) keys.push(key);
  return keys;
}

/** Lists the chains that have a checkpoint. Others cannot be restored yet. */
export async function listChains(objects: StoredObjects): Promise<Chains> {
  const chains = new Map<string, CheckpointName[]>();
  for await (const key of objects.list(CHECKPOINTS)) {
    const name = parseCheckpointKey(key);
    if (name === undefined) continue;
    const checkpoints = chains.get(name.chain);
    if (checkpoints === undefined) chains.set(name.chain, [name]);
    else checkpoints.push(name);
  }
  for (const checkpoints of chains.values()) checkpoints.sort((a, b) => a.segment - b.segment);
  return chains;
}

/** Throws BackupDamaged if the checkpoint is missing or damaged. */
export async function readCheckpoint(
  objects: StoredObjects,
  name: CheckpointName,
): Promise<Checkpoint> {
  const key = checkpointKey(name);
  const packed = await objects.get(key);
  if (packed === undefined) throw new BackupDamaged(`${key} is missing`);
  return await decodeCheckpoint(key, packed);
}

/** Reads the segments from this number to the last one. Throws BackupDamaged at a gap. */
export async function* readSegments(
  objects: StoredObjects,
  chain: string,
  from: number,
): AsyncGenerator<Segment & { readonly number: number }> {
  const files = new SegmentFiles(objects, chain);
  for (let number = from; ; number++) {
    const key = segmentKey(chain, number);
    let packed = await files.get(number);
    if (packed === undefined) {
      const last = await lastSegmentKey(objects, chain, number);
      if (last === undefined || last <= key) return;
      // A running server may have stored both segments since the first attempt.
      packed = await files.get(number);
      if (packed === undefined) throw new BackupDamaged(`${key} is missing`);
    }
    yield { number, ...(await decodeSegment(key, packed)) };
  }
}

export async function hasSegment(
  objects: StoredObjects,
  chain: string,
  number: number,
): Promise<boolean> {
  const isStored = (await listKeys(objects, segmentKey(chain, number))).length > 0;
  return isStored || (await isBundled(objects, chain, number));
}

/** Returns the time of the chain's newest restore point. Throws BackupDamaged. */
export async function newestMsOf(objects: StoredObjects, newest: CheckpointName): Promise<number> {
  const key = await lastSegmentKey(objects, newest.chain, newest.segment);
  const packed = key === undefined ? undefined : await objects.get(key);
  if (key === undefined || packed === undefined) return newest.atMs;
  const { advances } = await decodeSegment(key, packed);
  return advances.reduce((latest, { atMs }) => Math.max(latest, atMs), newest.atMs);
}

/** Looks in the directory of the segment `from`, and in the following ones. */
async function lastSegmentKey(
  objects: StoredObjects,
  chain: string,
  from: number,
): Promise<string | undefined> {
  let last: string | undefined;
  for (let number = from; ; number = firstInNextDirectory(number)) {
    const keys = await listKeys(objects, segmentDirectory(chain, number));
    if (keys.length === 0 && number > from) return last;
    last = keys.at(-1) ?? last;
  }
}

/** Returns the size of the chain's own files. The objects are shared, and are not counted. */
export async function bytesOfChain(
  objects: Pick<Objects, 'bytesOf'>,
  chain: string,
): Promise<number> {
  const prefixes = [segmentsOf(chain), bundlesOf(chain), checkpointsOf(chain)];
  const bytes = await Promise.all(prefixes.map((prefix) => objects.bytesOf(prefix)));
  return bytes.reduce((sum, each) => sum + each, 0);
}

/** Returns when the chain was last verified; undefined if it never was. */
export async function verifiedMsOf(
  objects: StoredObjects,
  chain: string,
): Promise<number | undefined> {
  const newest = (await listKeys(objects, verificationsOf(chain))).at(-1);
  return newest === undefined ? undefined : Number(newest.slice(verificationsOf(chain).length));
}

/**
 * Finds the newest restore point up to the requested time, starting at a checkpoint. If the clock
 * was set back, a time occurs twice. The later occurrence counts, with all entries before it.
 */
export async function restorePointAfter(
  objects: StoredObjects,
  name: CheckpointName,
  requestedMs: number,
): Promise<RestorePoint> {
  const checkpoint = await readCheckpoint(objects, name);
  const ranges = new Map(Object.entries(checkpoint.ranges));
  const base = { requestedMs, checkpoint };
  const { chain, segment, atMs: checkpointMs } = checkpoint;
  let found = { ...base, atMs: checkpointMs, lastSegment: segment - 1, ranges: new Map(ranges) };
  for await (const { number, advances } of readSegments(objects, chain, segment)) {
    for (const { log, durable, first, atMs, isPartial } of advances) {
      ranges.set(log, { durable, first });
      if (isPartial || atMs > requestedMs) continue;
      found = { ...base, atMs, lastSegment: number, ranges: new Map(ranges) };
    }
    if (advances.length > 0 && advances.every(({ atMs }) => atMs > requestedMs)) break;
  }
  return found;
}
