/**
 * Finds the objects and manifests of a backup that only expired checkpoints need.
 *
 * Objects are never renamed, and never return to a tile. So an object from before a chain's oldest
 * checkpoint is needed by this chain only if that checkpoint has it, directly or in a manifest.
 *
 * Most manifests stay the same from one checkpoint to the next, and are not read: if every expired
 * checkpoint has a manifest that a retained one has too, it holds no candidate for deletion. That
 * is because an object is in one place in each checkpoint, and because a list of added objects that
 * has an object of a manifest, or the next such list, has the manifest as well.
 */
import { KEYS_PER_TURN } from '../base/limits/manifests.ts';
import { nextTurn } from '../host/timers.ts';
import { isManifestKey, objectsInManifests } from '../magnetic/api.ts';
import type { Objects } from '../substrate/objects/api.ts';
import { readCheckpoint, readSegments } from './chains.ts';
import { type CopiedObject, filesOf } from './checkpoint.ts';
import { ifDamaged } from './errors.ts';
import type { CheckpointName } from './layout.ts';
import { addedObjects } from './metadata-records.ts';
import { copiesIn, failOnLostCopy } from './object-copies.ts';

/** The checkpoints of a chain, divided into those to delete and those to keep. */
export interface ChainPlan {
  readonly chain: string;
  readonly expired: readonly CheckpointName[];
  readonly kept: readonly CheckpointName[];
}

/** What the checkpoints name directly. */
class NamedFiles {
  readonly expired = new Map<string, CopiedObject>();
  readonly kept = new Map<string, CopiedObject>();
  /** The keys that records have added between the checkpoints. */
  readonly added = new Set<string>();
  /** The keys that all expired checkpoints have; undefined before the first one. */
  common: ReadonlySet<string> | undefined;

  /** `files` is empty if the checkpoint is damaged. */
  addExpired(files: readonly CopiedObject[]): void {
    for (const file of files) this.expired.set(file.key, file);
    const keys = files.map(({ key }) => key);
    this.common = new Set(keys.filter((key) => this.common?.has(key) ?? true));
  }

  /** `keys` is undefined if the list is damaged. */
  addAdded(keys: readonly string[] | undefined): void {
    if (keys === undefined) this.common = new Set();
    for (const key of keys ?? []) this.added.add(key);
  }
}

/** Throws BackupDamaged if a manifest that may need one of the objects cannot be read. */
export async function unneededObjects(
  objects: Objects,
  plans: readonly ChainPlan[],
  metadataLog: string,
): Promise<readonly string[]> {
  const named = new NamedFiles();
  for (const plan of plans) await collect(objects, plan, metadataLog, named);
  const { expired, kept, added, common } = named;
  const get = copiesIn(objects);
  const unneeded = new Set([...expired.keys(), ...added].filter((key) => !kept.has(key)));
  const dropped = [...expired.values()].filter(({ key }) => isManifestKey(key) && !kept.has(key));
  // An interrupted run may have deleted a manifest already, after its objects.
  for await (const files of objectsInManifests(get, dropped, () => {})) {
    for (const { key } of files) if (!kept.has(key)) unneeded.add(key);
  }
  const changed = [...kept.values()].filter(
    ({ key }) => isManifestKey(key) && (!common?.has(key) || added.has(key)),
  );
  if (unneeded.size === 0) return [];
  for await (const files of objectsInManifests(get, changed, failOnLostCopy)) {
    for (const { key } of files) unneeded.delete(key);
  }
  return [...unneeded];
}

async function collect(
  objects: Objects,
  { expired, kept }: ChainPlan,
  metadataLog: string,
  named: NamedFiles,
): Promise<void> {
  const read = async (name: CheckpointName) => {
    const checkpoint = await readCheckpoint(objects, name).catch(ifDamaged);
    const files = checkpoint ? filesOf(checkpoint) : [];
    if (files.length > KEYS_PER_TURN) await nextTurn();
    return { checkpoint, files };
  };
  for (const name of expired) {
    const { checkpoint, files } = await read(name);
    named.addExpired(files);
    named.addAdded(checkpoint?.added);
  }
  const last = kept.length === 0 ? expired.at(-1) : undefined;
  if (last) named.addAdded(await addedAfter(objects, last, metadataLog).catch(ifDamaged));
  for (const name of kept) {
    const { checkpoint: oldest, files } = await read(name);
    const isExact = oldest?.retentionMs !== undefined;
    if (expired.length > 0) named.addAdded(isExact ? oldest.added : undefined);
    for (const file of files) named.kept.set(file.key, file);
    if (oldest !== undefined) break;
  }
}

/** Returns the objects that a chain has gained after its last checkpoint. */
async function addedAfter(
  objects: Objects,
  last: CheckpointName,
  metadataLog: string,
): Promise<readonly string[]> {
  const { firstNeeded } = await readCheckpoint(objects, last);
  const keys: string[] = [];
  for await (const { logs } of readSegments(objects, last.chain, firstNeeded)) {
    for (const { key } of addedObjects(logs.get(metadataLog) ?? [])) keys.push(key);
  }
  return keys;
}
