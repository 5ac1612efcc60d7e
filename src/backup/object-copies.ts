/**
 * Copies the objects of the magnetic store into a repository, each of them once:
 *
 *   in the same store, unencrypted   the store copies it itself
 *   anywhere else                    staged in a local file ─► checksum verified ─► uploaded
 *
 * A damaged object is not uploaded, as it would take the place of a copy that could repair it.
 */
import { forEachLimited } from '../base/for-each-limited.ts';
import { BACKUP_COPIES_AT_ONCE_MAX, BACKUP_VERIFIED_OBJECTS } from '../base/limits/backup.ts';
import { copyWhole, type Disk, isMissing, removeIfThere } from '../host/disk.ts';
import { type Random, randomHex } from '../host/random.ts';
import { fileChecksum } from '../magnetic/api.ts';
import type { Objects } from '../substrate/objects/api.ts';
import type { CopiedObject } from './checkpoint.ts';
import { BackupDamaged, ifDamaged } from './errors.ts';
import { OBJECTS, objectKey } from './layout.ts';
import type { Repository } from './repository.ts';
import type { BackupFiles } from './target.ts';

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

type Destination = Pick<Repository, 'objects' | 'stagingDir'>;

const NAME_BYTES = 12;

export class ObjectCopies {
  /** The keys of the objects whose last copy failed, because the original is missing or damaged. */
  readonly lost = new Set<string>();
  readonly #options: ObjectCopiesOptions;

  constructor(options: ObjectCopiesOptions) {
    this.#options = options;
  }

  copy(repository: Destination, objects: readonly CopiedObject[]): Promise<void> {
    return forEachLimited(objects, BACKUP_COPIES_AT_ONCE_MAX, (object) =>
      this.#copy(repository, object),
    );
  }

  /** Copies those objects that the repository lacks, and resolves with their number. */
  async copyMissing(repository: Destination, objects: readonly CopiedObject[]): Promise<number> {
    const missing = new Map(objects.map((object) => [objectKey(object.key), object]));
    if (missing.size > 0) {
      for await (const key of repository.objects.list(OBJECTS)) missing.delete(key);
    }
    await this.copy(repository, [...missing.values()]);
    return missing.size;
  }

  /**
   * Reads a random sample of the copies back, and all of them if the sample has a damaged one.
   * Replaces the damaged copies, and resolves with their number.
   */
  async verify(
    repository: Destination,
    objects: readonly CopiedObject[],
    { readsAll }: { readonly readsAll: boolean },
  ): Promise<number> {
    let damaged = 0;
    const repair = async (object: CopiedObject): Promise<void> => {
      if (await this.#isIntact(repository, object)) return;
      damaged += 1;
      await repository.objects.delete(objectKey(object.key));
      // The store itself might copy a damaged original again.
      await this.#copyThroughFile(repository, object);
    };
    const first = this.#options.random.integer(Math.max(1, objects.length));
    const rotated = [...objects.slice(first), ...objects.slice(0, first)];
    await forEachLimited(rotated.slice(0, BACKUP_VERIFIED_OBJECTS), 1, repair);
    if (readsAll || damaged > 0) {
      const rest = rotated.slice(BACKUP_VERIFIED_OBJECTS);
      await forEachLimited(rest, BACKUP_COPIES_AT_ONCE_MAX, repair);
    }
    return damaged;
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

  async #copy(repository: Destination, object: CopiedObject): Promise<void> {
    const { source, onCopied } = this.#options;
    const { key, bytes } = object;
    const outcome =
      source && (await repository.objects.copyIfAbsent?.(objectKey(key), source, key));
    if (outcome === undefined) return await this.#copyThroughFile(repository, object);
    this.lost.delete(key);
    onCopied(bytes);
  }

  async #copyThroughFile(repository: Destination, object: CopiedObject): Promise<void> {
    const { disk, random, fetch, onCopied, onLost } = this.#options;
    const { key, bytes, crc32 } = object;
    const path = stagingPath(repository.stagingDir, random);
    try {
      const found = (await fetch(key, path)) ? await fileChecksum(disk, path) : undefined;
      if (found?.bytes !== bytes || found.crc32 !== crc32) {
        if (!this.lost.has(key)) onLost(key, found === undefined ? 'is missing' : 'is damaged');
        this.lost.add(key);
        return;
      }
      await repository.objects.putFileIfAbsent(objectKey(key), path);
      this.lost.delete(key);
      onCopied(bytes);
    } finally {
      await removeIfThere(disk, path);
    }
  }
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
