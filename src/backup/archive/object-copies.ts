/**
 * Copies the objects of the magnetic store into a repository, each of them once:
 *
 *   in the same store, unencrypted   the store copies it itself
 *   anywhere else                    staged in a local file ─► checksum verified ─► uploaded
 *
 * A damaged object is not uploaded, as it would take the place of a copy that could repair it.
 *
 * Manifests are copied like objects. The objects in them are listed from these copies, which remain
 * when the server replaces a manifest.
 */

import { FingerprintSet } from '../../base/collections/fingerprint-set.ts';
import { forEachLimited } from '../../base/concurrency/for-each-limited.ts';
import { BACKUP_COPIES_AT_ONCE_MAX, BACKUP_VERIFIED_OBJECTS } from '../../base/limits/backup.ts';
import { KEYS_PER_TURN } from '../../base/limits/manifests.ts';
import { type CatalogState, referencedFiles, type StoredFiles } from '../../catalog/api.ts';
import { copyWhole, type Disk, isMissing, removeIfThere } from '../../host/files/disk.ts';
import { type Random, randomHex } from '../../host/random.ts';
import { nextTurn } from '../../host/timers.ts';
import {
  fileChecksum,
  type GetObject,
  type ManifestLost,
  objectsInManifests,
  tableOfKey,
} from '../../magnetic/api.ts';
import type { Objects, PutOutcome, StoredObjects } from '../../substrate/objects/api.ts';
import { BackupDamaged, ifDamaged } from '../errors.ts';
import { listKeys } from '../repository/chains.ts';
import type { CopiedObject } from '../repository/checkpoint.ts';
import { OBJECTS, objectKey } from '../repository/layout.ts';
import type { Repository } from '../repository/repository.ts';
import type { BackupFiles } from '../repository/target.ts';

export interface ObjectCopiesOptions {
  /** The store of the objects, if it might be able to copy them itself. */
  readonly source?: Objects;
  /** Copies an object to a new local file. Resolves with false if it is missing. */
  readonly fetch: (key: string, path: string) => Promise<boolean>;
  readonly disk: Disk;
  readonly random: Random;
  /** Called with the size of each object that was copied. */
  readonly onCopied: (bytes: number) => void;
  /** Called for each object that cannot be copied, with "is missing" or "is damaged". */
  readonly onLost: (key: string, reason: string) => void;
}

/** An object whose size and checksum may be unknown. A restore checks them in any case. */
export type WantedObject = Pick<CopiedObject, 'key'> & Partial<CopiedObject>;

type CopyOutcome = PutOutcome | 'is missing' | 'is damaged';
type Destination = Pick<Repository, 'objects' | 'stagingDir'>;

const NAME_BYTES = 12;

export class ObjectCopies {
  /** The keys of the objects whose last copy failed, because the original is missing or damaged. */
  readonly lost = new Set<string>();
  readonly #options: ObjectCopiesOptions;

  constructor(options: ObjectCopiesOptions) {
    this.#options = options;
  }

  /** Resolves with those that the repository had already. */
  async copy(repository: Destination, objects: readonly CopiedObject[]): Promise<CopiedObject[]> {
    const found: CopiedObject[] = [];
    await forEachLimited(objects, BACKUP_COPIES_AT_ONCE_MAX, async (object) => {
      if ((await this.#copy(repository, object)) === 'present') found.push(object);
    });
    return found;
  }

  /** Like copyMissing(), for so few objects that each is looked up by itself. */
  copyIfGone(repository: Destination, objects: readonly CopiedObject[]): Promise<void> {
    return forEachLimited(objects, BACKUP_COPIES_AT_ONCE_MAX, async (object) => {
      if (await hasCopy(repository, object.key)) this.lost.delete(object.key);
      else await this.#copy(repository, object);
    });
  }

  /**
   * Replaces copies that earlier restore points need, as far as the server still has the originals.
   * Resolves with their number.
   */
  async repair(repository: Destination, objects: readonly WantedObject[]): Promise<number> {
    let count = 0;
    await forEachLimited(objects, BACKUP_COPIES_AT_ONCE_MAX, async (object) => {
      if ((await this.#upload(repository, object, { replaces: true })) === 'stored') count += 1;
    });
    return count;
  }

  /**
   * Copies those objects that the repository lacks, and resolves with their number. It does not
   * count the keys in `fresh`, which the repository is not expected to have yet.
   */
  async copyMissing(repository: Destination, stored: StoredFiles, fresh?: ReadonlySet<string>) {
    if (stored.objects.length + stored.manifests.length === 0) return 0;
    const present = new FingerprintSet();
    let listed = 0;
    for await (const key of repository.objects.list(OBJECTS)) {
      present.add(key);
      if (++listed % KEYS_PER_TURN === 0) await nextTurn();
    }
    let count = 0;
    for await (const batch of this.#batches(repository, stored)) {
      const missing = batch.filter(({ key }) => !present.has(objectKey(key)));
      await this.copy(repository, missing);
      count += missing.filter(({ key }) => !this.lost.has(key) && !fresh?.has(key)).length;
    }
    return count;
  }

  /** Tries again to copy the lost objects that are still stored, and forgets the others. */
  async copyLost(repository: Destination, state: CatalogState): Promise<void> {
    const forgotten = new Set(this.lost);
    const stored = referencedFiles(state, new Set([...this.lost].map(tableOfKey)));
    for await (const batch of this.#batches(repository, stored)) {
      await this.copyIfGone(
        repository,
        batch.filter(({ key }) => forgotten.delete(key)),
      );
      if (forgotten.size === 0) break;
    }
    for (const key of forgotten) this.lost.delete(key);
  }

  /**
   * Reads a random sample of the copies back, and all of them if the sample has a damaged one.
   * Replaces the damaged copies, and resolves with their number.
   */
  async verify(
    repository: Destination,
    stored: StoredFiles,
    { readsAll }: { readonly readsAll: boolean },
  ): Promise<number> {
    let damaged = 0;
    const repair = async (object: CopiedObject): Promise<void> => {
      if (await this.#isIntact(repository, object)) return;
      damaged += 1;
      await this.#replace(repository, object);
    };
    const manifests = this.#sample(stored.manifests, 1);
    const candidates: CopiedObject[] = [];
    for await (const batch of this.#batches(repository, { ...stored, manifests })) {
      for (const object of batch) candidates.push(object);
    }
    const sample = this.#sample(candidates, BACKUP_VERIFIED_OBJECTS);
    await forEachLimited(sample, 1, repair);
    if (!readsAll && damaged === 0) return 0;
    const checked = new Set(sample.map(({ key }) => key));
    for await (const batch of this.#batches(repository, stored)) {
      const rest = batch.filter(({ key }) => !checked.has(key));
      await forEachLimited(rest, BACKUP_COPIES_AT_ONCE_MAX, repair);
    }
    return damaged;
  }

  /** Returns consecutive items from a random position on. */
  #sample<T>(items: readonly T[], count: number): readonly T[] {
    if (items.length === 0) return [];
    const first = this.#options.random.integer(items.length);
    return [...items.slice(first), ...items.slice(0, first)].slice(0, count);
  }

  /**
   * Yields the manifests with the objects of resident tiles, and then the objects of each manifest.
   * The copy of a manifest is replaced if it is unreadable. If that fails, it is among the lost
   * ones.
   */
  async *#batches(
    repository: Destination,
    { objects, manifests }: StoredFiles,
  ): AsyncGenerator<readonly CopiedObject[]> {
    const named = [...objects, ...manifests];
    for (let at = 0; at < named.length; at += KEYS_PER_TURN) {
      if (at > 0) await nextTurn();
      yield named.slice(at, at + KEYS_PER_TURN);
    }
    const get = copiesIn(repository.objects);
    const unreadable: CopiedObject[] = [];
    yield* objectsInManifests(get, manifests, ({ manifest }) => void unreadable.push(manifest));
    for (const manifest of unreadable) await this.#replace(repository, manifest);
    yield* objectsInManifests(get, unreadable, ({ manifest }) => void this.lost.add(manifest.key));
  }

  async #replace(repository: Destination, object: CopiedObject): Promise<void> {
    await repository.objects.delete(objectKey(object.key));
    // The store itself might copy a damaged original again.
    this.#note(object.key, await this.#upload(repository, object, { replaces: false }));
  }

  async #isIntact({ objects, stagingDir }: Destination, object: CopiedObject): Promise<boolean> {
    const { disk, random } = this.#options;
    const path = stagingPath(stagingDir, random);
    try {
      return (
        (await fetchCopy(objects, object, { disk, path }).then(() => true, ifDamaged)) ?? false
      );
    } finally {
      await removeIfThere(disk, path);
    }
  }

  async #copy(repository: Destination, object: CopiedObject): Promise<CopyOutcome> {
    const { source, onCopied } = this.#options;
    const { key, bytes } = object;
    const direct = source && (await repository.objects.copyIfAbsent?.(objectKey(key), source, key));
    if (direct !== undefined) onCopied(bytes);
    const outcome = direct ?? (await this.#upload(repository, object, { replaces: false }));
    if (outcome === 'stored' || outcome === 'present') return this.#note(key, outcome);
    // The previous backup leader may have copied the object, which allows the original's deletion.
    return this.#note(key, (await hasCopy(repository, key)) ? 'present' : outcome);
  }

  #note(key: string, outcome: CopyOutcome): CopyOutcome {
    if (outcome === 'stored' || outcome === 'present') this.lost.delete(key);
    else if (!this.lost.has(key)) {
      this.#options.onLost(key, outcome);
      this.lost.add(key);
    }
    return outcome;
  }

  async #upload(
    { objects, stagingDir }: Destination,
    object: WantedObject,
    { replaces }: { readonly replaces: boolean },
  ): Promise<CopyOutcome> {
    const { disk, random, fetch, onCopied } = this.#options;
    const path = stagingPath(stagingDir, random);
    try {
      if (!(await fetch(object.key, path))) return 'is missing';
      const found = await fileChecksum(disk, path);
      const { key, bytes = found.bytes, crc32 = found.crc32 } = object;
      if (found.bytes !== bytes || found.crc32 !== crc32) return 'is damaged';
      if (replaces) await objects.delete(objectKey(key));
      const outcome = await objects.putFileIfAbsent(objectKey(key), path);
      onCopied(bytes);
      return outcome;
    } finally {
      await removeIfThere(disk, path);
    }
  }
}

async function hasCopy({ objects }: Destination, key: string): Promise<boolean> {
  return (await listKeys(objects, objectKey(key))).length > 0;
}

/** Returns a reader of the repository's copies, by the keys of their originals. */
export function copiesIn(files: StoredObjects): GetObject {
  // A copy that cannot be decrypted then fails its checksum, like any other damaged one.
  return (key) => files.get(objectKey(key)).catch((error) => ifDamaged(error) ?? new Uint8Array(0));
}

/** Passes a manifest that cannot be read on as BackupDamaged. */
export function failOnLostCopy({ manifest, state }: ManifestLost): never {
  throw new BackupDamaged(`${objectKey(manifest.key)} is ${state}`);
}

export function stagingPath(stagingDir: string, random: Random): string {
  return `${stagingDir}/${randomHex(random, NAME_BYTES)}`;
}

/** Fetches the copy of an object into a new local file. Throws BackupDamaged. */
export async function fetchCopy(
  files: BackupFiles,
  { key, bytes, crc32 }: CopiedObject,
  { disk, path }: { readonly disk: Disk; readonly path: string },
): Promise<void> {
  const name = objectKey(key);
  if (!(await files.getFile(name, path))) throw new BackupDamaged(`${name} is missing`);
  const found = await fileChecksum(disk, path);
  if (found.bytes === bytes && found.crc32 === crc32) return;
  throw new BackupDamaged(`${name} does not match its checksum`);
}

/**
 * Copies a file that is at one of several paths. Resolves with false if it is at none. Each path is
 * tried twice, because the file may be moved from one to another meanwhile.
 */
export async function copyFromAny(
  disk: Disk,
  sources: readonly string[],
  path: string,
): Promise<boolean> {
  for (const source of [...sources, ...sources]) {
    try {
      await copyWhole(disk, source, path);
      return true;
    } catch (error) {
      if (!isMissing(error)) throw error;
    }
  }
  return false;
}
