/**
 * Manages the files of the magnetic store's objects: where the engine writes and reads them, and
 * their lifetime.
 *
 *   newStagingPath() ─► the engine writes it ─► put() ─► a record names it ─► retire() ─► set aside
 *                        └► discard()         └► or retire(), when the record was not written
 *
 *   <directory>/drafts/<random>.parquet   staging files; emptied at open()
 *   <directory>/files/                    the ranges of remote objects that were read (disk-cache/)
 *
 * Manifests have the same life as objects, but are read through a cache (cache/manifest-cache.ts).
 *
 * An object is durable when put() resolves. The caller must then either commit a record that refers
 * to it, or retire it. A crash in between leaves an orphan, which collectGarbage() finds at the
 * next start. A retired object is set aside (collection/garbage-collector.ts) when its last reader
 * has released it. Readers get their objects from snapshot(), already held
 * (collection/object-holds.ts).
 */

import { crc32 } from 'node:zlib';
import { assert } from '../base/assert.ts';
import type { TableId } from '../base/brand.ts';
import {
  KEYS_PER_TURN,
  MANIFEST_CACHE_BYTES_MAX,
  MANIFESTS_IN_USE_BYTES_MAX,
} from '../base/limits/manifests.ts';
import { CHECKED_BLOCK_BYTES_MIN } from '../base/limits/range-reads.ts';
import type { StoredFiles } from '../catalog/api.ts';
import { type Clock, systemClock } from '../host/clock.ts';
import { type Disk, removeIfThere } from '../host/files/disk.ts';
import type { EvictableFiles } from '../host/files/disk-space.ts';
import { emptyDirectory } from '../host/files/scratch-directory.ts';
import type { Logger } from '../host/logger.ts';
import { type Random, randomHex } from '../host/random.ts';
import { systemTimers, type Timers } from '../host/timers.ts';
import type { RangedObjects } from '../substrate/objects/api.ts';
import {
  type Manifest,
  type ManifestContents,
  type NamedFile,
  type TileObject,
  withBase,
} from '../tiles/api.ts';
import { BlockCache } from './cache/block-cache.ts';
import { ManifestCache, type ManifestLimits } from './cache/manifest-cache.ts';
import {
  isManifestKey,
  MANIFESTS,
  ManifestLost,
  objectsInManifests,
  readManifest,
} from './cache/manifest-files.ts';
import type { FileRead, ObjectPin, PinObject } from './cache/object-pins.ts';
import type { FileReading } from './cache/read-ahead.ts';
import { GarbageCollector, type SetAsideReason } from './collection/garbage-collector.ts';
import type { ObjectReferences } from './collection/live-objects.ts';
import { ObjectChecks, type StoredFile } from './collection/object-checks.ts';
import {
  type MagneticSnapshot,
  type ObjectHold,
  ObjectHolds,
  type ReadClaim,
} from './collection/object-holds.ts';
import { ObjectScrubber } from './collection/object-scrubber.ts';
import { type FoundObjects, reconcileObjects } from './collection/reconcile-objects.ts';
import type { FetchOptions } from './disk-cache/cached-file.ts';
import { ObjectFiles, type UncheckedFile } from './disk-cache/object-files.ts';
import type { Requester } from './disk-cache/requester.ts';
import { fileChecksum } from './format/file-checksum.ts';
import { getEvenIfSetAside, OBJECTS, tableOfKey } from './format/object-keys.ts';
import { addTail } from './format/object-tail.ts';
import { HandedFiles } from './handed-files.ts';
import type { MagneticMetrics } from './metrics.ts';
import type { ReadableObject } from './read/read-objects.ts';
import { spanOfSummary } from './summary/summary-format.ts';

/** Names have 96 random bits, so no two objects of a table get the same one. */
const NAME_BYTES = 12;

export interface MagneticStoreOptions {
  readonly objects: RangedObjects;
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
  /** The defaults are the largest limits. */
  readonly manifestLimits?: ManifestLimits;
  /** Smaller sizes than the limits let tests read small objects by ranges. */
  readonly rangeLimits?:
    | { readonly blockBytesMin: number; readonly wholeBytesMax: number }
    | undefined;
}

export class MagneticStore {
  readonly manifests: ManifestCache;
  readonly handed: HandedFiles;
  readonly #options: MagneticStoreOptions;
  readonly #objects: RangedObjects;
  readonly #disk: Disk;
  readonly #random: Random;
  readonly #metrics: MagneticMetrics;
  readonly #stagingDir: string;
  /** This is undefined when the objects are local files themselves. */
  readonly #files: ObjectFiles | undefined;
  readonly #checks: ObjectChecks;
  #scrubber: ObjectScrubber | undefined;
  readonly #collector: GarbageCollector;
  readonly #holds = new ObjectHolds({
    pinFiles: (reads, options) => this.#pinFiles(reads, options),
    isHere: (key) => this.#files?.has(key) ?? true,
    path: (key) => this.path(key),
    fits: (objects) => this.fits(objects),
    onUnheld: (key, reason) => this.#setAside(key, reason),
  });
  /**
   * Keys of objects that this process has put and not retired, until collectGarbage() has ended.
   */
  #put: Set<string> | undefined = new Set();
  readonly #closing = new AbortController();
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
    this.handed = new HandedFiles(options.objects, () => this.#newName());
    const { clock = systemClock, timers } = options;
    this.#collector = new GarbageCollector({ ...options, clock, timers });
    this.manifests = new ManifestCache({
      idleBytesMax: MANIFEST_CACHE_BYTES_MAX,
      heldBytesMax: MANIFESTS_IN_USE_BYTES_MAX,
      ...options.manifestLimits,
      read: (manifest) => this.#readManifest(manifest),
      onLost: ({ manifest, state }) => checks.settle(manifest, state),
    });
  }

  static async open(options: MagneticStoreOptions): Promise<MagneticStore> {
    const { objects, directory, fileBytesMax: bytesMax, tableName } = options;
    await emptyDirectory(`${directory}/drafts`);
    const tableOf = (key: string) => tableName?.(tableOfKey(key));
    const checks = await ObjectChecks.open({ clock: systemClock, ...options, tableOf });
    const isLocal = objects.localPath(`${OBJECTS}any`) !== undefined;
    if (isLocal) return new MagneticStore(options, checks, undefined);
    await options.disk.makeDirectory(`${directory}/files`);
    const files = await ObjectFiles.open({
      clock: systemClock,
      timers: systemTimers,
      ...options,
      wholeBytesMax: options.rangeLimits?.wholeBytesMax,
      checks,
      directory: `${directory}/files`,
      bytesMax,
    });
    return new MagneticStore(options, checks, files);
  }

  /** Undefined where the objects are local files themselves. */
  get diskCache(): EvictableFiles | undefined {
    return this.#files;
  }

  /** The directories that an engine must be allowed to read and write. */
  get engineDirs(): readonly string[] {
    return [this.#stagingDir, this.#files?.directory ?? this.#localPath(OBJECTS.slice(0, -1))];
  }

  /** Returns a path where no file exists yet, for the engine to write to. */
  newStagingPath(): string {
    return `${this.#stagingDir}/${this.#newName()}.parquet`;
  }

  /** Removes a staging file that will not become an object. The file need not exist. */
  async discard(stagingPath: string): Promise<void> {
    await removeIfThere(this.#disk, stagingPath);
  }

  /** Adds the tail and the summary, which summariseObject() has made, and puts the file. */
  async putObject(
    table: TableId,
    stagingPath: string,
    summary: Uint8Array | undefined,
  ): Promise<NamedFile & Pick<TileObject, 'tail'> & { readonly summarySpanNanos: bigint }> {
    const blockBytesMin = this.#options.rangeLimits?.blockBytesMin ?? CHECKED_BLOCK_BYTES_MIN;
    const tail = await addTail(this.#disk, stagingPath, { summary, blockBytesMin });
    const summarySpanNanos = summary === undefined ? 0n : spanOfSummary(summary);
    return { ...(await this.put(table, stagingPath)), tail, summarySpanNanos };
  }

  /** Moves a staging file into the store as it is. */
  async put(table: TableId, stagingPath: string): Promise<NamedFile> {
    const key = `${OBJECTS}${table}/${this.#newName()}.parquet`;
    const file = { key, ...(await fileChecksum(this.#disk, stagingPath)) };
    const upload = () => this.#objects.putFileIfAbsent(key, stagingPath);
    this.#put?.add(key);
    await this.#retireIfFailed(key, this.#files?.add(file, stagingPath, upload) ?? upload());
    if (this.#files === undefined) this.#checks.trust(this.path(key));
    this.#metrics.objectsWritten.inc();
    this.#metrics.bytesWritten.inc(file.bytes);
    return file;
  }

  /** Like put(), for an object of another cell. It keeps its name, so a failure retires nothing. */
  async adopt(key: string, stagingPath: string): Promise<void> {
    this.#put?.add(key);
    await this.#objects.putFileIfAbsent(key, stagingPath);
  }

  /** Like put(), for a manifest. */
  async putManifest(table: TableId, contents: ManifestContents): Promise<NamedFile> {
    const body = Buffer.from(`${JSON.stringify(contents)}\n`);
    const key = `${MANIFESTS}${table}/${this.#newName()}.json`;
    this.#put?.add(key);
    await this.#retireIfFailed(key, this.#objects.putIfAbsent(key, body));
    return { key, bytes: body.length, crc32: crc32(body) };
  }

  /** Names are random, so one that exists was stored by an attempt whose response was lost. */
  async #retireIfFailed(key: string, upload: Promise<unknown>): Promise<void> {
    try {
      await upload;
    } catch (error) {
      // The upload may have landed, or may still land, but no record will ever name it.
      this.retire([key]);
      throw error;
    }
  }

  /**
   * Reads a manifest without the cache. If it is lost, this throws ServiceError if `isNeeded` says
   * that the index still has it, and otherwise resolves with undefined.
   */
  async readManifest(
    manifest: Manifest,
    isNeeded: () => Promise<boolean>,
  ): Promise<ManifestContents | undefined> {
    try {
      return await this.#readManifest(manifest);
    } catch (error) {
      if (!(error instanceof ManifestLost)) throw error;
      if (await isNeeded()) this.#checks.settle(manifest, error.state);
      return undefined;
    }
  }

  async #readManifest(manifest: Manifest): Promise<ManifestContents> {
    this.#metrics.manifestsRead.inc();
    const contents = await readManifest(getEvenIfSetAside(this.#objects), manifest);
    this.#checks.note(manifest, 'whole');
    return contents;
  }

  /** Returns the path at which the engine reads the object, once it is pinned and fetched. */
  path(key: string): string {
    return this.#files?.path(key) ?? this.#localPath(key);
  }

  /** Returns a new cache for ranged reads of the objects. */
  newBlockCache(bytesMax: number): BlockCache {
    const pin = (object: StoredFile, requester: Requester): UncheckedFile =>
      this.#files?.pinUnchecked(object, requester) ?? {
        path: this.#localPath(object.key),
        exists: () => true,
        release: () => {},
      };
    return new BlockCache({ ...this.#options, pin }, bytesMax);
  }

  /** Returns where the engine reads the object's rows, once it is pinned and fetched. */
  readable(
    object: Pick<TileObject, 'key' | 'rows' | 'tail' | 'base' | 'visibility'>,
  ): ReadableObject {
    const { key, rows, tail, base, visibility } = object;
    const file = {
      path: this.path(key),
      rows,
      ...(tail && { footerAt: tail.footerAt }),
      ...(base && { base: this.readable(base) }),
    };
    return visibility === undefined ? file : { ...file, visibility };
  }

  /**
   * Returns the catalog's state with its objects held. The snapshot delays the garbage collection
   * of all tables, so a reader that may last for long takes a hold on its own objects and releases
   * it.
   */
  snapshot<State>(catalog: { readonly state: State }): MagneticSnapshot<State> {
    return this.#holds.snapshot(catalog.state);
  }

  /** Runs `read` with a snapshot, and releases it afterwards. */
  async reading<State, T>(
    catalog: { readonly state: State },
    read: (snapshot: MagneticSnapshot<State>) => Promise<T>,
  ): Promise<T> {
    const snapshot = this.snapshot(catalog);
    try {
      return await read(snapshot);
    } finally {
      snapshot.release();
    }
  }

  /**
   * Returns a hold on objects that another process has listed and is holding. They may be retired
   * here already. A shared store keeps them in place during their grace period.
   */
  borrow(objects: readonly StoredFile[]): ObjectHold {
    return this.#holds.hold(objects);
  }

  /** Runs a reader of objects, once their first files have arrived. */
  async withFiles<T>(
    reads: readonly FileRead[],
    options: ReadClaim,
    read: (pinObject: PinObject | undefined) => Promise<T>,
  ): Promise<T> {
    const objects = reads.map(({ object }) => object);
    const held = options.held?.hold(objects) ?? this.borrow(objects);
    let files: FileReading | undefined;
    try {
      files = held.read(reads, options);
      if (files.fetch) await files.fetch();
      return await read(files.pinObject);
    } finally {
      files?.release();
      held.release();
    }
  }

  #pinFiles(reads: readonly FileRead[], options: FetchOptions): ObjectPin {
    if (this.#files !== undefined) return this.#files.pin(reads, options);
    const unverified = reads
      .map(({ object }) => object)
      .filter((one) => options.forceVerify || !this.isAvailableLocally(one));
    const fetch = unverified.length === 0 ? undefined : () => this.#check(unverified);
    return { fetch, release: () => {} };
  }

  /** Whether all of the object is verified on this machine. Its file may be removed at any time. */
  isAvailableLocally({ key, base }: StoredFile): boolean {
    if (base !== undefined && !this.isAvailableLocally(base)) return false;
    return this.#files?.has(key) ?? this.#checks.isTrusted(this.#localPath(key));
  }

  /** Whether reading the object may take requests to the store. */
  isRemote(object: StoredFile): boolean {
    return this.#files !== undefined && !this.isAvailableLocally(object);
  }

  /**
   * Like isAvailableLocally(), for its footer or summary, which means that a statement has scanned
   * or summarised it.
   */
  hasBeenRead(object: StoredFile): boolean {
    const files = this.#files;
    const { key } = object.base ?? object;
    return files
      ? files.has(key, {}) || files.has(key, { summary: [] })
      : this.isAvailableLocally(object);
  }

  /** Whether the disk cache has room to pin all of these objects now. */
  fits(objects: readonly StoredFile[]): boolean {
    return this.#files?.fits(objects.flatMap(withBase)) ?? true;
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
      this.#put?.delete(key);
      if (isManifestKey(key)) this.manifests.forget(key);
      this.#metrics.objectsRetired.inc();
    }
    this.#holds.retire(keys, reason);
  }

  /** Whether an object that the caller holds has been retired. */
  isRetired(key: string): boolean {
    return this.#holds.retired.has(key);
  }

  /** The number of unreferenced objects that are in their grace period. */
  get setAsideCount(): number {
    return this.#collector.size;
  }

  /**
   * Reconciles the stored objects with the metadata (collection/reconcile-objects.ts), and then
   * starts the garbage collector, which checks the references again before each deletion. The store
   * may be used meanwhile. After a failure, it may be called again.
   */
  async collectGarbage(references: ObjectReferences): Promise<FoundObjects> {
    const collector = this.#collector;
    collector.references = {
      ...references,
      live: async (tables) => {
        const live = await references.live(tables);
        return { ...live, keys: new Set([...live.keys, ...this.#holds.held.keys()]) };
      },
    };
    const found = await reconcileObjects({
      objects: this.#objects,
      references,
      collector,
      checks: this.#checks,
      files: this.#files,
      isInUse: (key) => this.#put?.has(key) === true || this.#holds.held.has(key),
      signal: this.#closing.signal,
    });
    this.#put = undefined;
    collector.start();
    await collector.settled();
    return found;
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
    const keys = [...this.#holds.retired.keys()].filter((key) => tableOfKey(key) === table);
    const leases = [...this.#leases].filter((lease) => lease.table === table);
    return () =>
      !keys.some((key) => this.#holds.retired.has(key)) &&
      !leases.some((lease) => this.#leases.has(lease));
  }

  /** Removes the local copies of a table's objects, except for these. */
  async dropCopiesOf(table: TableId, kept: readonly StoredFile[]): Promise<void> {
    const keys = new Set(kept.map(({ key }) => key));
    await this.#files?.dropStrays((key) => tableOfKey(key) !== table || keys.has(key));
  }

  /** See GarbageCollector.findUnreferenced(). */
  findUnreferenced(table: TableId): Promise<readonly string[]> {
    return this.#collector.findUnreferenced(table);
  }

  /** See GarbageCollector.beginErasure(). No process may read the objects any more. */
  beginErasure(table: TableId): Promise<() => Promise<boolean>> {
    return this.#collector.beginErasure(table);
  }

  /**
   * Removes the local copies of deleted objects, in a process that does not follow the metadata.
   */
  async dropStrayCopies(): Promise<void> {
    // Such a process never collects garbage.
    this.#put = undefined;
    const strays = new Set(this.#files?.keys);
    if (strays.size === 0) return;
    for await (const key of this.#objects.list(OBJECTS)) strays.delete(key);
    await this.#files?.dropStrays((key) => !strays.has(key));
  }

  /**
   * Starts background scrubbing if the objects are local files. `stored` returns the referenced
   * ones.
   */
  patrol(stored: () => StoredFiles): void {
    const { clock = systemClock, timers, logger } = this.#options;
    if (this.#files !== undefined || timers === undefined) return;
    const get = getEvenIfSetAside(this.#objects);
    this.#scrubber = new ObjectScrubber({
      checks: this.#checks,
      pathOf: (key) => this.#localPath(key),
      async *live() {
        const { objects, manifests } = stored();
        const named = [...objects, ...manifests];
        for (let at = 0; at < named.length; at += KEYS_PER_TURN) {
          yield named.slice(at, at + KEYS_PER_TURN);
        }
        // The batches above have reported the manifests that are lost.
        yield* objectsInManifests(get, manifests, () => {});
      },
      isRetired: (key) =>
        this.#holds.retired.has(key) ||
        this.#collector.has(key) ||
        this.#collector.references.isTableGone?.(tableOfKey(key)) === true,
      onError: (err) => logger.warn({ err }, 'scrubbing objects failed'),
      clock,
      timers,
    });
    this.#scrubber.start();
  }

  /** Resolves when all retired objects are set aside, so that the next process knows of them. */
  async settled(): Promise<void> {
    await this.#collector.settled();
    await this.#files?.settled();
    await this.#scrubber?.settled();
  }

  /** Whether close() has been called. */
  get isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  /** Cancels collectGarbage(), and resolves as settled() does. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.settled();
  }

  #setAside(key: string, reason: SetAsideReason): void {
    this.#checks.forget(this.path(key), key);
    this.#files?.drop(key);
    this.#collector.add([key], reason);
  }

  #localPath(key: string): string {
    const path = this.#objects.localPath(key);
    assert(path !== undefined, 'objects are local files, all or none');
    return path;
  }

  #newName(): string {
    return randomHex(this.#random, NAME_BYTES);
  }
}
