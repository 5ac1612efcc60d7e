/** Reads the checkpoints and WAL segments of chains. */

import { forEachLimited } from '../../base/concurrency/for-each-limited.ts';
import { OBJECT_DELETIONS_AT_ONCE_MAX } from '../../base/limits/store.ts';
import type { Objects, StoredObjects } from '../../substrate/objects/api.ts';
import { BackupDamaged } from '../errors.ts';
import { isBundled, SegmentFiles } from './bundles.ts';
import { type Checkpoint, decodeCheckpoint } from './checkpoint.ts';
import {
  bundlesOf,
  CHECKPOINTS,
  type CheckpointName,
  checkpointKey,
  checkpointsOf,
  firstInNextDirectory,
  parseCheckpointKey,
  parseSegmentRange,
  segmentDirectory,
  segmentKey,
  segmentsOf,
  verificationsOf,
} from './layout.ts';
import { decodeSegment, type Segment } from './segment.ts';

/** The checkpoints of each chain, oldest first. The chains are in the order of their start. */
export type Chains = ReadonlyMap<string, readonly CheckpointName[]>;

export async function listKeys(objects: Pick<Objects, 'list'>, prefix: string): Promise<string[]> {
  const keys: string[] = [];
  for await (const key of objects.list(prefix)) keys.push(key);
  return keys;
}

export function deleteAll(objects: Objects, keys: readonly string[]): Promise<void> {
  return forEachLimited(keys, OBJECT_DELETIONS_AT_ONCE_MAX, (key) => objects.delete(key));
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
      // The segments after a gap may all be in bundles.
      const isLast = (last === undefined || last <= key) && !files.hasBundleAfter(number);
      if (isLast) return;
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

/** Returns the number of segments that the chain has ever had, from its newest checkpoint. */
export async function segmentCountOf(
  objects: StoredObjects,
  { chain, segment }: CheckpointName,
): Promise<number> {
  const last = parseSegmentRange((await lastSegmentKey(objects, chain, segment)) ?? '')?.last;
  return Math.max(segment, (last ?? -1) + 1);
}

/** Returns a function that finds the first number in a range for which there is none of the keys. */
export function missingSegments(
  keys: readonly string[],
  chain: string,
): (from: number, until: number) => number | undefined {
  const ranges = keys.flatMap((key) => (key.includes(chain) && parseSegmentRange(key)) || []);
  const runs: { readonly first: number; last: number }[] = [];
  for (const { first, last } of ranges.sort((a, b) => a.first - b.first)) {
    const run = runs.at(-1);
    if (run !== undefined && first <= run.last + 1) run.last = Math.max(run.last, last);
    else runs.push({ first, last });
  }
  return (from, until) => {
    const run = runs.find(({ first, last }) => first <= from && from <= last);
    const missing = run === undefined ? from : run.last + 1;
    return missing < until ? missing : undefined;
  };
}
