/** Decides which objects the metadata refer to, in bounded memory. */
import type { TableId } from '../../base/brand.ts';
import { FingerprintSet } from '../../base/collections/fingerprint-set.ts';
import { KEYS_PER_TURN } from '../../base/limits/manifests.ts';
import { nextTurn } from '../../host/timers.ts';
import type { Manifest, NamedFile } from '../../tiles/api.ts';
import { type GetObject, type ManifestLost, objectsInManifests } from '../cache/manifest-files.ts';

/** What one state of the metadata refers to. */
export interface LiveObjects {
  /** The keys of the objects of resident tiles, and those of the manifests. */
  readonly keys: ReadonlySet<string>;
  /** The objects in these are live too. */
  readonly manifests?: readonly (NamedFile & Partial<Pick<Manifest, 'totals'>>)[];
  /** The tables whose objects are being copied from another cell. */
  readonly arriving?: readonly TableId[];
}

/** What may refer to objects, across all processes. */
export interface ObjectReferences {
  /** Resolves with what the latest metadata refer to, at least for these tables. */
  readonly live: (tables?: ReadonlySet<TableId>) => Promise<LiveObjects>;
  /** Whether the table is known to have been deleted for good. */
  readonly isTableGone?: (table: TableId) => boolean;
  /**
   * Makes all running commits of the table fail. Resolves with false if that is not possible yet,
   * because some member would ignore it.
   */
  readonly fenceCommits?: (table: TableId) => Promise<boolean>;
  /** Returns a predicate for whether the backup has copied everything committed up to this call. */
  readonly watchBackup?: () => () => boolean;
}

export interface WalkOptions {
  readonly get: GetObject;
  /** By default, a manifest that cannot be read fails the walk with ManifestLost. */
  readonly onLost?: (lost: ManifestLost) => void;
  readonly signal?: AbortSignal | undefined;
}

/** Calls `visit` with the key of every live object and manifest. */
export async function visitLive(
  { keys, manifests = [] }: LiveObjects,
  { get, onLost, signal }: WalkOptions,
  visit: (key: string) => void,
): Promise<void> {
  let count = 0;
  for (const key of keys) {
    visit(key);
    if (++count % KEYS_PER_TURN === 0) await nextTurn();
  }
  for await (const objects of objectsInManifests(get, manifests, onLost)) {
    signal?.throwIfAborted();
    for (const { key } of objects) visit(key);
  }
}

/** A false positive of the result only keeps an unreferenced object. */
export async function fingerprintsOf(
  live: LiveObjects,
  walk: WalkOptions,
): Promise<FingerprintSet> {
  const fingerprints = new FingerprintSet();
  await visitLive(live, walk, (key) => fingerprints.add(key));
  return fingerprints;
}
