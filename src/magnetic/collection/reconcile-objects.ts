/**
 * Compares the object store with the metadata after a start:
 *
 *   stored, but not referenced    an orphan, which is set aside
 *   referenced, but set aside     moved back, as restored metadata may have it again
 *   referenced, and nowhere       lost
 *
 * The server may be serving meanwhile. Objects that it puts or retires are left alone, and those
 * that other processes commit look like orphans, which the collector checks again before it deletes
 * them. No object counts as an orphan in a table that has an unreadable manifest.
 */
import type { TableId } from '../../base/brand.ts';
import { KEYS_PER_TURN, OBJECTS_RECONCILED_MAX } from '../../base/limits/manifests.ts';
import { nextTurn } from '../../host/timers.ts';
import type { Objects } from '../../substrate/objects/api.ts';
import type { ManifestLost } from '../cache/manifest-files.ts';
import type { ObjectFiles } from '../disk-cache/object-files.ts';
import { getEvenIfSetAside, prefixesOf, tableOfKey } from '../format/object-keys.ts';
import type { GarbageCollector } from './garbage-collector.ts';
import { fingerprintsOf, type ObjectReferences, visitLive } from './live-objects.ts';
import type { ObjectChecks } from './object-checks.ts';

export interface Reconciliation {
  readonly objects: Objects;
  readonly references: ObjectReferences;
  readonly collector: GarbageCollector;
  readonly checks: ObjectChecks;
  readonly files: ObjectFiles | undefined;
  /** Whether this process has put the object, reads it, or is about to set it aside. */
  readonly isInUse: (key: string) => boolean;
  readonly signal: AbortSignal;
}

export interface FoundObjects {
  /** The number of unreferenced objects that were not set aside before. */
  readonly orphans: number;
  /** Keys of referenced objects that do not exist. */
  readonly lost: readonly string[];
}

export async function reconcileObjects(options: Reconciliation): Promise<FoundObjects> {
  const { objects, references, collector, checks, files, isInUse, signal } = options;
  const unknownTables = new Set<TableId>();
  const onLost = ({ manifest, state }: ManifestLost): void => {
    unknownTables.add(tableOfKey(manifest.key));
    if (state === 'damaged') checks.note(manifest, state);
  };
  const walk = { get: getEvenIfSetAside(objects), onLost, signal };
  const state = await references.live();
  const live = await fingerprintsOf(state, walk);
  await files?.dropStrays((key) => live.has(key) || isInUse(key));
  const moved = await collector.load((key) => live.has(key) || unknownTables.has(tableOfKey(key)));
  const skipped = new Set([
    ...unknownTables,
    ...collector.tablesInManifests(),
    ...(state.arriving ?? []),
  ]);
  const orphans: string[] = [];
  let listed = 0;
  for (const prefix of prefixesOf()) {
    for await (const key of objects.list(prefix)) {
      if (++listed % KEYS_PER_TURN === 0) await nextTurn().then(() => signal.throwIfAborted());
      if (live.mark(key) || isInUse(key) || skipped.has(tableOfKey(key))) continue;
      if (orphans.length < OBJECTS_RECONCILED_MAX) orphans.push(key);
    }
  }
  const missing: string[] = [];
  const noteIfMissing = (key: string): void => {
    const hasRoom = missing.length < OBJECTS_RECONCILED_MAX || moved.has(key);
    if (hasRoom && live.isUnmarked(key)) missing.push(key);
  };
  if (live.unmarked > 0) await visitLive(await references.live(), walk, noteIfMissing);
  const lost: string[] = [];
  for (const [at, key] of missing.entries()) {
    if ((at + 1) % KEYS_PER_TURN === 0) await nextTurn().then(() => signal.throwIfAborted());
    // The object may have been retired since it was found to be missing.
    if (collector.has(key) || (moved.has(key) && (await collector.reinstate(key)))) continue;
    lost.push(key);
    checks.note({ key }, 'missing');
  }
  const found = orphans.filter((key) => !collector.has(key)).length;
  collector.add(orphans, 'orphan');
  return { orphans: found, lost };
}
