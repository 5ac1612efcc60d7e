/**
 * Manages the files of the magnetic store's objects: where the engine writes and reads them, and
 * their lifetime.
 *
 *   newStagingPath() ─► the engine writes it ─► put() ─► a record names it ─► retire() ─► set aside
 *                        └► discard()         └► or retire(), when the record was not written
 *
 *   <directory>/drafts/<random>.parquet   staging files; emptied at open()
 *   <directory>/files/                    local copies of remote objects (object-files.ts)
 *   tiles/<table id>/<random>.parquet     key of an object; names are never reused
 *
 * An object is durable when put() resolves. The caller must then either commit a record that refers
 * to it, or retire it. A crash in between leaves an orphan, which collectGarbage() finds at the
 * next start. A retired object is set aside (garbage-collector.ts) when its last pin is released,
 * and must not be pinned again.
 */
import { assert } from '../base/assert.ts';
import type { TableId } from '../base/brand.ts';
import { type Clock, systemClock } from '../host/clock.ts';
import { type Disk, removeIfThere } from '../host/disk.ts';
import type { Logger } from '../host/logger.ts';
import { type Random, randomHex } from '../host/random.ts';
import { emptyDirectory } from '../host/scratch-directory.ts';
import type { Timers } from '../host/timers.ts';
import type { Objects } from '../substrate/objects/api.ts';
import { type TileObject, withBase } from '../tiles/api.ts';
import { fileChecksum } from './file-checksum.ts';
import {
  GarbageCollector,
  type ObjectReferences,
  type SetAsideReason,
  tableOfKey,
} from './garbage-collector.ts';
import type { MagneticMetrics } from './metrics.ts';
import { ObjectChecks, type StoredFile } from './object-checks.ts';
import { ObjectFiles, type ObjectPin } from './object-files.ts';
import { ObjectScrubber } from './object-scrubber.ts';
import type { ReadableObject } from './read-objects.ts';
import { addSummary } from './read-summary.ts';
import { spanOfSummary } from './summary-format.ts';

const PREFIX = 'tiles/';
/** Names have 96 random bits, so no two objects of a table get the same one. */
const NAME_BYTES = 12;

export interface MagneticStoreOptions {
  readonly objects: Objects;
  /**
   * An existing directory for this store's exclusive use, on the same file system as the objects.
   */
  readonly directory: string;
  /**
   * The most bytes that local copies of objects take. It has no effect where the objects are local
   * files themselves.
   */
  readonly fileBytesMax: number;
  /**
   * With timers, unreferenced objects are kept for some days. Without, they are deleted at once.
   */
  readonly timers?: Timers;
  /** The clock for the grace period of unreferenced objects. Defaults to the system clock. */
  readonly clock?: Clock;
  readonly disk: Disk;
  readonly random: Random;
  readonly metrics: MagneticMetrics;
  readonly logger: Pick<Logger, 'warn'>;
  /** Returns the name of a table, for messages to people. */
  readonly tableName?: (id: TableId) => string | undefined;
}

/** The result of reconciling the stored objects with the metadata at startup. */
export interface FoundObjects {
  /** The number of unreferenced objects that were not set aside before. */
  readonly orphans: number;
  /** Keys of referenced objects that do not exist. */
  readonly lost: readonly string[];
}

export class MagneticStore {
  readonly #options: MagneticStoreOptions;
  readonly #objects: Objects;
  readonly #disk: Disk;
  readonly #random: Random;
  readonly #metrics: MagneticMetrics;
  readonly #stagingDir: string;
  /** This is undefined when the objects are local files themselves. */
  readonly #files: ObjectFiles | undefined;
  readonly #checks: ObjectChecks;
  #scrubber: ObjectScrubber | undefined;
  readonly #collector: GarbageCollector;
  readonly #pins = new Map<string, number>();
  /** Why each retired object was retired, by key. They wait for their last pin to be released. */
  readonly #retired = new Map<string, SetAsideReason>();
  /**
   * Keys of objects that this process has put and not retired. The caller knows whether a record
   * names them yet.
   */
  readonly #put = new Set<string>();
  readonly #leases = new Set<{ readonly table: TableId }>();

  private constructor(
    options: MagneticStoreOptions,
    checks: ObjectChecks,
    files: ObjectFiles | undefined,
  ) {
    this.#options = options;
    this.#objects = options.objects;
    this.#disk = options.disk;
    this.#random = options.random;
    this.#metrics = options.metrics;
    this.#stagingDir = `${options.directory}/drafts`;
    this.#files = files;
    this.#checks = checks;
    const { clock = systemClock, timers } = options;
    this.#collector = new GarbageCollector({ ...options, clock, timers });
  }

  static async open(options: MagneticStoreOptions): Promise<MagneticStore> {
    const { objects, directory, fileBytesMax: bytesMax, tableName } = options;
    await emptyDirectory(`${directory}/drafts`);
    const tableOf = (key: string) => tableName?.(tableOfKey(key));
    const checks = await ObjectChecks.open({ clock: systemClock, ...options, tableOf });
    const isLocal = objects.localPath(`${PREFIX}any`) !== undefined;
    if (isLocal) return new MagneticStore(options, checks, undefined);
    await options.disk.makeDirectory(`${directory}/files`);
    const files = await ObjectFiles.open({
      ...options,
      checks,
      directory: `${directory}/files`,
      bytesMax,
    });
    return new MagneticStore(options, checks, files);
  }

  /** The directories that an engine must be allowed to read and write. */
  get engineDirs(): readonly string[] {
    return [this.#stagingDir, this.#files?.directory ?? this.#localPath(PREFIX.slice(0, -1))];
  }

  /** Returns a path where no file exists yet, for the engine to write to. */
  newStagingPath(): string {
    return `${this.#stagingDir}/${this.#newName()}`;
  }

  /** Removes a staging file that will not become an object. The file need not exist. */
  async discard(stagingPath: string): Promise<void> {
    await removeIfThere(this.#disk, stagingPath);
  }

  /** Moves a staging file into the store as an object. The summary comes from summariseObject(). */
  async put(
    table: TableId,
    stagingPath: string,
    summary?: Uint8Array,
  ): Promise<Omit<StoredFile, 'base'> & { readonly summarySpanNanos: bigint }> {
    const summarySpanNanos = summary === undefined ? 0n : spanOfSummary(summary);
    if (summary !== undefined) await addSummary(this.#disk, stagingPath, summary);
    const sum = await fileChecksum(this.#disk, stagingPath);
    const key = `${PREFIX}${table}/${this.#newName()}`;
    this.#put.add(key);
    await this.#files?.add({ key, ...sum }, stagingPath);
    try {
      // The name is random, so if it exists, an earlier attempt stored it and the response was
      // lost.
      await this.#objects.putFileIfAbsent(key, stagingPath);
    } catch (error) {
      // The upload may have landed, or may still land, but no record will ever name it.
      this.retire([key]);
      throw error;
    }
    this.#checks.trust(this.path(key));
    this.#metrics.objectsWritten.inc();
    this.#metrics.bytesWritten.inc(sum.bytes);
    return { key, ...sum, summarySpanNanos };
  }

  /** Returns the path at which the engine reads the object, once it is pinned and fetched. */
  path(key: string): string {
    return this.#files?.path(key) ?? this.#localPath(key);
  }

  /** Returns where the engine reads the object's rows, once it is pinned and fetched. */
  readable({ key, rows, base }: Pick<TileObject, 'key' | 'rows' | 'base'>): ReadableObject {
    return { path: this.path(key), rows, ...(base && { base: this.readable(base) }) };
  }

  /**
   * Protects the objects from deletion until the pin is released. Throws ServiceError if the local
   * file cache cannot hold them; fetch() throws it if an object is corrupt or missing. With
   * `forceVerify`, every file's checksum is verified, which is required before its rows are
   * rewritten. Otherwise only files that were never verified, or have changed since, are checked.
   */
  pin(pinned: readonly StoredFile[], { forceVerify = false } = {}): ObjectPin {
    const objects = pinned.flatMap(withBase);
    const files = this.#files?.pin(objects, { forceVerify });
    const unverified =
      files === undefined
        ? objects.filter((one) => forceVerify || !this.isAvailableLocally(one))
        : [];
    for (const { key } of objects) {
      assert(!this.#retired.has(key), 'a retired object is not pinned again');
      this.#pins.set(key, (this.#pins.get(key) ?? 0) + 1);
    }
    let isHeld = true;
    return {
      fetch: unverified.length === 0 ? files?.fetch : () => this.#check(unverified),
      release: () => {
        assert(isHeld, 'a pin is released once');
        isHeld = false;
        files?.release();
        this.#unpin(objects);
      },
    };
  }

  /**
   * Whether the engine could read the object without a pin. Its file may be removed at any time.
   */
  isAvailableLocally({ key, base }: StoredFile): boolean {
    if (base !== undefined && !this.isAvailableLocally(base)) return false;
    return this.#files?.isHere(key) ?? this.#checks.isTrusted(this.#localPath(key));
  }

  /** Whether a statement may pin all of these objects, and still read others in turn. */
  mayKeep(objects: readonly StoredFile[]): boolean {
    return this.#files?.mayKeep(objects.flatMap(withBase)) ?? true;
  }

  async #check(objects: readonly StoredFile[]): Promise<void> {
    await Promise.all(
      objects.map(async (object) => {
        this.#checks.settle(object, await this.#checks.check(this.#localPath(object.key), object));
      }),
    );
  }

  /** Retires objects that no tile refers to, and that no future snapshot will refer to. */
  retire(keys: readonly string[], reason: SetAsideReason = 'replaced'): void {
    for (const key of keys) {
      this.#put.delete(key);
      this.#metrics.objectsRetired.inc();
      this.#retired.set(key, reason);
    }
    this.#setAsideUnpinned(keys);
  }

  /**
   * Sets aside orphans left by an earlier process: unreferenced objects that this process did not
   * put. Restores objects that were set aside but are live again. The references are checked again
   * before each deletion.
   */
  async collectGarbage(references: ObjectReferences): Promise<FoundObjects> {
    const { live } = references;
    const orphans: string[] = [];
    const liveKeys = await live();
    const missing = new Set(liveKeys);
    await this.#files?.dropStrays(() => [...liveKeys, ...this.#put]);
    const liveOrPinned = async () => new Set([...(await live()), ...this.#pins.keys()]);
    await this.#collector.load({ ...references, live: liveOrPinned }, liveKeys);
    for await (const key of this.#objects.list(PREFIX)) {
      missing.delete(key);
      if (!liveKeys.has(key) && !this.#put.has(key) && !this.#pins.has(key)) orphans.push(key);
    }
    const lost = await this.#collector.reinstate(missing);
    for (const key of lost) this.#checks.note({ key }, 'missing');
    const found = orphans.filter((key) => !this.#collector.has(key)).length;
    this.#collector.add(orphans, 'orphan');
    this.#collector.start();
    await this.#collector.settled();
    return { orphans: found, lost };
  }

  /**
   * Registers a reader that keeps rows of the table in files of its own, such as an Iceberg
   * snapshot. Erasures wait for it. Returns a function that ends the lease.
   */
  lease(table: TableId): () => void {
    const lease = { table };
    this.#leases.add(lease);
    return () => void this.#leases.delete(lease);
  }

  /**
   * Returns a predicate for whether the table's current local readers have released all rows that
   * the table no longer contains.
   */
  watchReaders(table: TableId): () => boolean {
    const keys = [...this.#retired.keys()].filter((key) => tableOfKey(key) === table);
    const leases = [...this.#leases].filter((lease) => lease.table === table);
    return () =>
      !keys.some((key) => this.#retired.has(key)) &&
      !leases.some((lease) => this.#leases.has(lease));
  }

  /** Removes the local copies of all objects but these. */
  async dropCopiesExcept(keys: Iterable<string>): Promise<void> {
    await this.#files?.dropStrays(() => keys);
  }

  /** See GarbageCollector.beginErasure(). No process may read the objects any more. */
  beginErasure(table: TableId): Promise<() => Promise<boolean>> {
    return this.#collector.beginErasure(`${PREFIX}${table}/`);
  }

  /**
   * Removes the local copies of deleted objects, in a process that does not follow the metadata.
   */
  async dropStrayCopies(): Promise<void> {
    await this.#files?.dropStrays(() => this.#objects.list(PREFIX));
  }

  /**
   * Starts background scrubbing if the objects are local files. `live` returns the referenced ones.
   */
  patrol(live: () => readonly StoredFile[]): void {
    const { clock = systemClock, timers } = this.#options;
    if (this.#files !== undefined || timers === undefined) return;
    const pathOf = (key: string) => this.#localPath(key);
    this.#scrubber = new ObjectScrubber({ checks: this.#checks, pathOf, live, clock, timers });
    this.#scrubber.start();
  }

  /** Resolves when all retired objects are set aside, so that the next process knows of them. */
  async settled(): Promise<void> {
    await this.#collector.settled();
    await this.#files?.settled();
    await this.#scrubber?.settled();
  }

  #unpin(objects: readonly StoredFile[]): void {
    for (const { key } of objects) {
      const left = (this.#pins.get(key) ?? 0) - 1;
      if (left > 0) this.#pins.set(key, left);
      else this.#pins.delete(key);
    }
    this.#setAsideUnpinned(objects.map(({ key }) => key));
  }

  /** Sets aside those of the objects that are retired and not pinned. */
  #setAsideUnpinned(keys: readonly string[]): void {
    for (const key of keys) {
      const reason = this.#retired.get(key);
      if (reason === undefined || this.#pins.has(key)) continue;
      this.#retired.delete(key);
      this.#checks.forget(this.path(key), key);
      this.#files?.drop(key);
      this.#collector.add([key], reason);
    }
  }

  #localPath(key: string): string {
    const path = this.#objects.localPath(key);
    assert(path !== undefined, 'objects are local files, all or none');
    return path;
  }

  #newName(): string {
    return `${randomHex(this.#random, NAME_BYTES)}.parquet`;
  }
}
