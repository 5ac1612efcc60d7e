/**
 * Copies the files in the users' buckets. Unlike objects they can change, so each scan that finds a
 * change stores a listing of all of them:
 *
 *   new or changed files ─► objects/files/<random> ─► listing in files/<timeline>/<time>
 *
 * The name of a copy is never reused. A copy can therefore be deleted once the oldest retained
 * listing no longer has it.
 */
import {
  BACKUP_FILES_MAX,
  BACKUP_FILES_MS,
  BACKUP_FILES_PAUSE_FACTOR,
} from '../../base/limits/backup.ts';
import type { Clock } from '../../host/clock.ts';
import {
  copyWhole,
  type Disk,
  ifMissing,
  isMissing,
  removeIfThere,
} from '../../host/files/disk.ts';
import type { Logger } from '../../host/logger.ts';
import { type Random, randomHex } from '../../host/random.ts';
import { fileChecksum } from '../../magnetic/api.ts';
import type { Objects, StoredObjects } from '../../substrate/objects/api.ts';
import { ifDamaged } from '../errors.ts';
import { listKeys } from '../repository/chains.ts';
import { pack, unpack } from '../repository/envelope.ts';
import { aNumber, arrayOf, aString, objectWith } from '../repository/json-shape.ts';
import {
  BUCKET_FILES,
  listingKey,
  listingsOf,
  objectKey,
  timeOfListing,
} from '../repository/layout.ts';
import type { Repository } from '../repository/repository.ts';

// @format backup-listing
/** An entry of a listing, as it is stored. */
export interface CopiedFile {
  /** The path below the directory of the buckets. */
  readonly path: string;
  readonly bytes: number;
  readonly modifiedMs: number;
  readonly crc32: number;
  /** The key of the copy, below `objects/`. */
  readonly copy: string;
}

const LISTING = arrayOf(
  objectWith({ path: aString, bytes: aNumber, crc32: aNumber, copy: aString }),
);

export interface FileCopiesOptions {
  /** The directory of the buckets, which need not exist. */
  readonly directory: string;
  readonly disk: Disk;
  readonly random: Random;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'warn'>;
  /** Called with the size of each file that was copied. */
  readonly onCopied: (bytes: number) => void;
  /** The default is BACKUP_FILES_MAX. */
  readonly filesMax?: number;
}

type Destination = Pick<Repository, 'objects' | 'stagingDir'>;
type FoundFile = Pick<CopiedFile, 'path' | 'bytes' | 'modifiedMs'>;

/** The directory of uploads in progress, which are not part of a bucket yet. */
const UPLOADS = '.drafts';
const NAME_BYTES = 12;

export class FileCopies {
  /** Says what the last scan has left out, if anything. */
  omission: string | undefined;
  readonly #options: FileCopiesOptions;
  /** The newest listing, and the repository and timeline in which it is known to be intact. */
  #cached:
    | {
        readonly repository: Destination;
        readonly timeline: string;
        readonly key: string | undefined;
        readonly files: readonly CopiedFile[];
      }
    | undefined;
  #dueMs = Number.NEGATIVE_INFINITY;
  #running: Promise<void> | undefined;

  constructor(options: FileCopiesOptions) {
    this.#options = options;
  }

  /** Starts a scan if one is due. The archiver does not wait for it, as files may be large. */
  copyInBackground(repository: Destination, timeline: string): void {
    const { clock, logger } = this.#options;
    const startMs = clock.elapsedMs();
    if (this.#running !== undefined || startMs < this.#dueMs) return;
    this.#running = this.#scan(repository, timeline)
      .catch((err: unknown) => logger.warn({ err }, 'backing up bucket files failed; retrying'))
      .finally(() => {
        const tookMs = clock.elapsedMs() - startMs;
        const pauseMs = Math.max(BACKUP_FILES_MS, BACKUP_FILES_PAUSE_FACTOR * tookMs);
        this.#dueMs = startMs + tookMs + pauseMs;
        this.#running = undefined;
      });
  }

  /** Resolves when all files that exist now are in the repository. */
  async copy(repository: Destination, timeline: string): Promise<void> {
    await this.#running;
    await this.#scan(repository, timeline);
  }

  /** Makes the next scan check that the copies still exist. */
  recheck(): void {
    this.#cached = undefined;
  }

  /** Like recheck(), and the next scan is due at once. */
  invalidate(): void {
    this.recheck();
    this.#dueMs = Number.NEGATIVE_INFINITY;
  }

  async #scan(repository: Destination, timeline: string): Promise<void> {
    const { clock, logger, filesMax = BACKUP_FILES_MAX } = this.#options;
    if (this.#cached?.repository !== repository || this.#cached.timeline !== timeline) {
      const key = (await listKeys(repository.objects, listingsOf(timeline))).at(-1);
      this.#cached = { repository, timeline, key, files: await intactFiles(repository, timeline) };
    }
    const cached = this.#cached;
    const atMs = clock.nowMs();
    const before = new Map(cached.files.map((file) => [file.path, file]));
    const files: CopiedFile[] = [];
    let isChanged = false;
    let omission: string | undefined;
    for await (const found of this.#walk('')) {
      if (files.length === filesMax) {
        logger.warn({ limit: filesMax }, 'too many files in buckets; some are not backed up');
        omission = `the buckets have more than ${filesMax} files, so the backup lacks those from ${found.path} on`;
        break;
      }
      const old = before.get(found.path);
      const isSame = old?.bytes === found.bytes && old.modifiedMs === found.modifiedMs;
      const file = isSame ? old : await this.#copyOne(repository, found);
      if (file === undefined) continue;
      isChanged ||= !isSame;
      files.push(file);
    }
    this.omission = omission;
    // A listing from the future would be missed by restores to the present time.
    isChanged ||= timeOfListing(cached.key ?? '') > atMs;
    if (!isChanged && files.length === before.size) return;
    const listing = await pack('listing', files, []);
    const key = listingKey(timeline, atMs, cached.key);
    await repository.objects.putIfAbsent(key, listing);
    Object.assign(cached, { key, files });
  }

  /** Resolves with undefined if the file has changed or vanished. The next scan deals with it. */
  async #copyOne(repository: Destination, found: FoundFile): Promise<CopiedFile | undefined> {
    const { directory, disk, random, onCopied } = this.#options;
    const name = randomHex(random, NAME_BYTES);
    const staged = `${repository.stagingDir}/${name}`;
    try {
      await copyWhole(disk, `${directory}/${found.path}`, staged);
    } catch (error) {
      if (isMissing(error) && (await this.#stat(found.path)) === undefined) return undefined;
      throw error;
    }
    try {
      const { bytes, crc32 } = await fileChecksum(disk, staged);
      const now = await this.#stat(found.path);
      if (bytes !== found.bytes || now?.modifiedMs !== found.modifiedMs) return undefined;
      const copy = `files/${name}`;
      await repository.objects.putFileIfAbsent(objectKey(copy), staged);
      onCopied(bytes);
      return { path: found.path, bytes, modifiedMs: found.modifiedMs, crc32, copy };
    } finally {
      await removeIfThere(disk, staged);
    }
  }

  async *#walk(prefix: string): AsyncGenerator<FoundFile> {
    const { disk, directory } = this.#options;
    const entries = (await disk.list(`${directory}/${prefix}`).catch(ifMissing)) ?? [];
    for (const { name, kind } of entries) {
      if (name === UPLOADS) continue;
      if (kind === 'folder') {
        yield* this.#walk(`${prefix}${name}/`);
        continue;
      }
      const found = await this.#stat(prefix + name);
      if (found !== undefined) yield found;
    }
  }

  async #stat(path: string): Promise<FoundFile | undefined> {
    const { disk, directory } = this.#options;
    const file = await disk.open(`${directory}/${path}`, 'read').catch(ifMissing);
    if (file === undefined) return undefined;
    try {
      return { path, bytes: await file.size(), modifiedMs: await file.modifiedMs() };
    } finally {
      await file.close();
    }
  }
}

/** Returns the files that existed at this time. Throws BackupDamaged. */
export async function filesAt(
  objects: StoredObjects,
  timeline: string,
  atMs: number,
): Promise<readonly CopiedFile[]> {
  const keys = await listKeys(objects, listingsOf(timeline));
  const newest = keys.findLast((key) => timeOfListing(key) <= atMs);
  return newest === undefined ? [] : await readListing(objects, newest);
}

/**
 * Deletes the listings that no restore point in the window of time needs, and the copies that only
 * they have. Without a window, it deletes all of the timeline's.
 */
export async function removeListings(
  objects: Objects,
  timeline: string,
  window?: { readonly horizonMs: number; readonly latestMs: number },
): Promise<void> {
  const keys = await listKeys(objects, listingsOf(timeline));
  let oldestKept = keys.length;
  if (window !== undefined) {
    const { horizonMs, latestMs } = window;
    const times = keys.map(timeOfListing);
    const inside = times.findIndex((atMs) => horizonMs < atMs && atMs <= latestMs);
    const before = inside < 0 ? times : times.slice(0, inside);
    oldestKept = before.findLastIndex((atMs) => atMs <= horizonMs);
  }
  if (oldestKept <= 0) return;
  const kept = keys[oldestKept];
  const needed = new Set((kept ? await readListing(objects, kept) : []).map(({ copy }) => copy));
  for (const key of keys.slice(0, oldestKept)) {
    for (const { copy } of (await readListing(objects, key).catch(ifDamaged)) ?? []) {
      if (!needed.has(copy)) await objects.delete(objectKey(copy));
    }
    await objects.delete(key);
  }
}

/** Returns the newest listing. A file whose copy is gone gets a size that makes it look changed. */
async function intactFiles({ objects }: Destination, timeline: string): Promise<CopiedFile[]> {
  const files = (await filesAt(objects, timeline, Number.POSITIVE_INFINITY).catch(ifDamaged)) ?? [];
  const stored = new Set(files.length === 0 ? [] : await listKeys(objects, BUCKET_FILES));
  return files.map((file) => (stored.has(objectKey(file.copy)) ? file : { ...file, bytes: -1 }));
}

async function readListing(objects: StoredObjects, key: string): Promise<readonly CopiedFile[]> {
  const packed = await objects.get(key);
  if (packed === undefined) return [];
  return (await unpack('listing', key, packed, LISTING)).header as readonly CopiedFile[];
}
