/**
 * The object cache: decodes frequently queried objects of the magnetic store into shared memory,
 * where every thread reads them like hot rows.
 *
 *     statement ──► find() ──► hit: read as a tile in memory
 *              └──► want() ──► miss: the files are scanned this time, and a query worker decodes
 *                              them in the background if that is likely to pay off
 *
 * A small object is decoded with all its columns, a large one with only the requested columns. It
 * is decoded again if a statement needs others. Objects are immutable, so an entry is never stale.
 * Scans of many series use the column cache instead, which shares the budget.
 *
 * Decoding takes several times as long as a scan, so it does not pay off for objects that are
 * read once. Nor does it for a set of objects that exceeds the budget, as they would evict each
 * other.
 */

import { LRUCache } from 'lru-cache';
import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import { OBJECT_CACHE_USES_MIN, OBJECTS_COUNTED_MAX } from '../../base/limits/query.ts';
import { MEMORY_SLAB_BYTES } from '../../base/limits/store.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import type { MemoryPressure } from '../../host/memory/memory-budget.ts';
import { CacheCounts } from '../../host/metrics/cache-counts.ts';
import {
  type MagneticStore,
  type PinObject,
  type ReadClaim,
  Requester,
} from '../../magnetic/api.ts';
import type { LentMemory, MemoryStore, RemoteTile, TileImage } from '../../memory/api.ts';
import {
  type CachedObject,
  cachedBytes,
  cachedCells,
  chunkBytes,
  type DecodableObject,
  type DecodedObject,
  decodingBytes,
  type ObjectPart,
  type Points,
  seriesParts,
  textBytesOf,
  tileFields,
} from '../../operators/api.ts';
import { CacheSpace, type CacheSpaceOptions, type SpaceEntry } from './cache-space.ts';
import { ColumnCache, type ColumnCacheOptions } from './column-cache.ts';
import { LoadQueue } from './load-queue.ts';

export interface ObjectCacheOptions extends CacheSpaceOptions, ColumnCacheOptions {
  readonly memory: MemoryStore;
  readonly magnetic: MagneticStore;
  /** Decodes an object in a query worker, in lent memory. Rejects with RunFailure. */
  readonly decode: (
    object: DecodableObject,
    lent: LentMemory,
    pinObject: PinObject | undefined,
  ) => Promise<TileImage>;
}

interface CacheEntry extends SpaceEntry {
  readonly tile: RemoteTile;
  readonly columns: CachedObject['columns'];
}

/**
 * Maximum cells of an object that is decoded with all its columns: half a second for one thread.
 * Decoding it again for each newly requested column would take longer.
 */
const WHOLE_CELLS_MAX = 16_000_000;
/** Memory lent for decoding, as a multiple of the estimate, since blocks come in fixed sizes. */
const LENT_SHARE = 5 / 4;
/** A small object borrows no spare slab. It takes this multiple only if each row is a series. */
const LENT_SHARE_MAX = 16;
/** The largest fraction of the cache that one object may take when it is cached on write. */
const WRITE_THROUGH_SHARE_MAX = 1 / 4;

const COUNTS = new CacheCounts('object_cache');

export class ObjectCache {
  readonly columns: ColumnCache;
  readonly #options: ObjectCacheOptions;
  readonly #space: CacheSpace;
  readonly #byPath = new Map<string, CacheEntry>();
  /** The number of cache misses of each object, by path. */
  readonly #uses = new LRUCache<string, number>({ max: OBJECTS_COUNTED_MAX });
  /**
   * The ratio of actual to estimated decoded size, by path. It is far above 1 for objects with
   * short series.
   */
  readonly #growth = new LRUCache<string, number>({ max: OBJECTS_COUNTED_MAX });
  readonly #queue: LoadQueue<DecodableObject>;
  readonly #decoding = new Map<string, Promise<void>>();
  /** The memory that these need at their peak, including the spare slab that each one borrows. */
  #decodingBytes = 0;
  /** Paths of objects that were forgotten while they were being decoded. */
  readonly #forgotten = new Set<string>();
  readonly #pointReads = new SerialQueue();
  readonly #background = new Requester('background');

  constructor(options: ObjectCacheOptions) {
    this.#options = options;
    this.#space = new CacheSpace(options);
    this.#queue = new LoadQueue(options, (object) => this.#decodeRequested(object));
    this.columns = new ColumnCache(options, this.#space, this.#background);
  }

  /** The current budget of the cache, in bytes. */
  get bytesMax(): number {
    return this.#space.bytesMax;
  }

  get textBytesMax(): number {
    return this.#options.textBytesMax ?? 0;
  }

  /** This includes the columns. */
  get bytes(): number {
    return this.#space.bytes;
  }

  setPressure(pressure: MemoryPressure): void {
    this.#space.setPressure(pressure);
  }

  /** Evicts everything, and drops what is queued for decoding. */
  clear(): void {
    this.#space.clear();
    this.columns.queue.waiting.clear();
    this.#queue.waiting.clear();
  }

  /** Maximum size of an object that is cached on write. Larger ones would evict too many others. */
  get objectBytesMax(): number {
    return this.bytesMax * WRITE_THROUGH_SHARE_MAX;
  }

  /** Whether any columns of the object are cached. It does not count as a use. */
  has(path: string): boolean {
    return this.#byPath.has(path);
  }

  /** Returns undefined unless the object is cached with all requested columns. */
  find(object: Pick<CachedObject, 'path' | 'columns'>): RemoteTile | undefined {
    return COUNTS.found(this.#find(object));
  }

  #find({ path, columns }: Pick<CachedObject, 'path' | 'columns'>): RemoteTile | undefined {
    const cached = this.#space.used(this.#byPath.get(path));
    const isWhole = columns.every(({ id }) => cached?.columns.some((one) => one.id === id));
    return isWhole ? cached?.tile : undefined;
  }

  /**
   * Records that a statement could use these objects from the cache. The missing ones are decoded
   * once each has been requested often enough, or if most of the objects are already cached. A
   * newly sealed object therefore soon joins the older ones.
   *
   * `wholeOf` describes an object with all its columns. If the object is small, and all objects fit
   * with all their columns, every column is decoded, because the next statement may need others.
   * No column is downloaded for that reason.
   */
  want(
    objects: readonly DecodableObject[],
    cellsMax = Number.POSITIVE_INFINITY,
    wholeOf: (object: DecodableObject) => CachedObject = ({ resident }) => resident,
  ): void {
    const missing = this.#missing(objects);
    for (const { path } of missing.map(({ resident }) => resident)) {
      this.#uses.set(path, (this.#uses.get(path) ?? 0) + 1);
    }
    if (cellsOf(objects) > cellsMax || !this.#isWorthDecoding(objects, missing)) return;
    const allFit = this.#bytesOfAll(objects.map(wholeOf)) <= this.bytesMax;
    for (const object of missing) {
      const { path } = object.resident;
      const whole = wholeOf(object);
      const isSmall =
        whole.rows * (1 + whole.columns.length) <= WHOLE_CELLS_MAX &&
        this.#bytesOf(whole) <= this.objectBytesMax;
      const isWhole = allFit && isSmall && this.#options.magnetic.isAvailableLocally(object.file);
      const cached = isWhole ? whole : object.resident;
      const columns = this.#unionOf(
        cached.columns,
        this.#queue.waiting.get(path)?.resident.columns,
      );
      this.#queue.waiting.set(path, { ...object, resident: { ...cached, columns } });
    }
    this.#queue.begin();
  }

  /** Whether the missing objects could be decoded without evicting or downloading anything. */
  hasFreeRoomFor(objects: readonly DecodableObject[]): boolean {
    const missing = this.#missing(objects);
    const bytes = this.#bytesOfAll(missing.map(({ resident }) => resident));
    return (
      this.bytes + this.#decodingBytes + bytes <= this.bytesMax &&
      missing.every(({ file }) => this.#options.magnetic.isAvailableLocally(file))
    );
  }

  /** Whether all the objects fit in the cache and are likely to be queried again. */
  #isWorthDecoding(
    objects: readonly DecodableObject[],
    missing: readonly DecodableObject[],
  ): boolean {
    if (this.#bytesOfAll(objects.map(({ resident }) => resident)) > this.bytesMax) return false;
    return cellsOf(missing) * 2 < cellsOf(objects) || this.areRequestedOften(missing);
  }

  areRequestedOften(objects: readonly DecodableObject[]): boolean {
    return objects.every(
      ({ resident: { path } }) => (this.#uses.get(path) ?? 0) >= OBJECT_CACHE_USES_MIN,
    );
  }

  /** Caches an object that was decoded with all its columns when it was written. */
  async take(path: string, { image, columns }: DecodedObject): Promise<void> {
    if (this.#queue.isStopped) return;
    this.#insert(path, { tile: await this.#options.memory.adoptImage(image), columns });
  }

  /** Evicts objects that no longer belong to a tile. */
  forget(paths: Iterable<string>): void {
    for (const path of paths) {
      this.#space.delete(this.#byPath.get(path));
      this.columns.forget(path);
      this.#queue.waiting.delete(path);
      if (this.#decoding.has(path)) this.#forgotten.add(path);
    }
  }

  /** Resolves when all objects queued so far have been decoded. */
  async settled(): Promise<void> {
    await Promise.all([this.#queue.settled(), this.columns.queue.settled()]);
  }

  /** Stops decoding. Resolves when the decoding in progress has finished. */
  async stop(): Promise<void> {
    this.#space.stop();
    this.#background.cancel();
    await Promise.all([this.#queue.stop(), this.columns.queue.stop()]);
  }

  #missing(objects: readonly DecodableObject[]): readonly DecodableObject[] {
    return objects.filter(({ resident }) => this.#find(resident) === undefined);
  }

  /** Adds other columns, but no large ones if their strings would be too many to decode. */
  #unionOf(columns: Columns, others: Columns = []): Columns {
    const all = unionOf(columns, others);
    if (textBytesOf(all) <= this.textBytesMax) return all;
    return unionOf(
      columns,
      others.filter(({ textBytes }) => textBytes === undefined),
    );
  }

  #bytesOfAll(objects: readonly CachedObject[]): number {
    return sumOf(objects, (object) => this.#bytesOf(object));
  }

  #bytesOf(object: CachedObject): number {
    return cachedBytes(object) * (this.#growth.get(object.path) ?? 1);
  }

  /** An object that the disk cache no longer has is skipped until it is requested again. */
  async #decodeRequested(object: DecodableObject): Promise<void> {
    const { magnetic, onFailed } = this.#options;
    const { file, resident } = object;
    if (!magnetic.hasBeenRead(file) || this.#find(resident) !== undefined) return;
    try {
      await this.read(object, () => {});
    } catch (error) {
      this.#uses.delete(resident.path);
      if (!this.#queue.isStopped && magnetic.hasBeenRead(file)) onFailed(error);
    }
  }

  /**
   * Passes the cached object to `use`, which must not keep it after returning. The caller holds
   * the object. Rejects with RunFailure, or as the fetch of its file does.
   */
  async read(
    object: DecodableObject,
    use: (tile: RemoteTile) => void,
    claim: ReadClaim = { requester: this.#background },
  ): Promise<void> {
    const { path } = object.resident;
    for (let other = this.#decoding.get(path); other !== undefined;) {
      await other.catch(() => {});
      other = this.#decoding.get(path);
    }
    const cached = this.find(object.resident);
    if (cached !== undefined) use(cached);
    else await this.#decode(object, use, claim);
  }

  /**
   * Whether `read` can take the object now without exceeding the budget. Its caller needs all of
   * `needed`, which must fit in the cache together, because they would otherwise evict each other.
   */
  hasRoomFor({ resident }: DecodableObject, needed: readonly DecodableObject[]): boolean {
    if (this.#decoding.has(resident.path) || this.#find(resident) !== undefined) return true;
    return (
      this.#bytesOfAll(needed.map((each) => each.resident)) <= this.bytesMax &&
      this.#decodingBytes + this.#peakBytesOf(resident) <= this.bytesMax
    );
  }

  #peakBytesOf(object: CachedObject): number {
    return Math.max(decodingBytes(object), this.#bytesOf(object));
  }

  /**
   * Like `read`, but decodes only the rows around the points, and caches nothing. Each such read
   * has buffers for whole row groups, so they take turns while the process is short of memory.
   */
  readPoints(
    { file, resident }: DecodableObject,
    points: Points,
    use: (tile: RemoteTile) => void,
    claim: ReadClaim,
  ): Promise<void> {
    const read = async (): Promise<void> => {
      const part: ObjectPart = { ...resident, points };
      const image = await this.#decoded({ file, resident: part }, { bytes: 0, fields: [], claim });
      const tile = await this.#options.memory.adoptImage(image);
      try {
        use(tile);
      } finally {
        tile.drop();
      }
    };
    return this.#space.pressure === 'normal' ? read() : this.#pointReads.run(read);
  }

  /** Calls `onTile` before the tile can be evicted. */
  async #decode(
    object: DecodableObject,
    onTile: (tile: RemoteTile) => void,
    claim: ReadClaim,
  ): Promise<void> {
    const { path } = object.resident;
    const reservedBytes =
      Math.ceil(Math.min(this.#peakBytesOf(object.resident), this.bytesMax)) + MEMORY_SLAB_BYTES;
    this.#decodingBytes += reservedBytes;
    const decoding = this.#load(object, onTile, claim);
    this.#decoding.set(path, decoding);
    try {
      await decoding;
    } catch (error) {
      // The file of a forgotten object may be gone already.
      if (!this.#forgotten.has(path)) throw error;
    } finally {
      this.#decodingBytes -= reservedBytes;
      this.#decoding.delete(path);
      this.#forgotten.delete(path);
    }
  }

  async #load(
    { file, resident }: DecodableObject,
    onTile: (tile: RemoteTile) => void,
    claim: ReadClaim,
  ): Promise<void> {
    const { memory } = this.#options;
    const { path } = resident;
    const columns = this.#unionOf(resident.columns, this.#byPath.get(path)?.columns);
    const requested = { ...resident, columns };
    const expected = chunkBytes(requested) * (this.#growth.get(path) ?? 1);
    const fields = tileFields(requested, true);
    const image = await this.#decoded(
      { file, resident: requested },
      { bytes: expected, fields, claim },
    );
    const tile = await memory.adoptImage(image);
    onTile(tile);
    const bytes = cachedBytes(requested);
    if (Number.isFinite(bytes)) this.#growth.set(path, tile.bytes / bytes);
    this.#insert(path, { tile, columns: requested.columns });
  }

  /**
   * `fields` are fetched before a worker is taken. `bytes` is the expected size of the rows, or 0
   * if they are too few to be built in lent memory.
   */
  #decoded(
    object: DecodableObject,
    { bytes, fields, claim }: { bytes: number; fields: readonly number[]; claim: ReadClaim },
  ): Promise<TileImage> {
    const { decode, memory, magnetic } = this.#options;
    const read = { object: object.file, parts: seriesParts(object.resident, fields) };
    return magnetic.withFiles([read], claim, async (pinObject) => {
      const lent = memory.lend(
        Math.min(bytes * LENT_SHARE + MEMORY_SLAB_BYTES, bytes * LENT_SHARE_MAX),
      );
      let image: TileImage | undefined;
      try {
        image = await decode(object, lent, pinObject);
        return image;
      } finally {
        memory.takeBack(lent, image);
      }
    });
  }

  #insert(path: string, { tile, columns }: Pick<CacheEntry, 'tile' | 'columns'>): void {
    if (this.#forgotten.has(path) || tile.bytes > this.bytesMax) {
      tile.drop();
      return;
    }
    const drop = (): void => {
      this.#byPath.delete(path);
      tile.drop();
    };
    const entry = { tile, columns, bytes: tile.bytes, drop };
    this.#space.delete(this.#byPath.get(path));
    this.#byPath.set(path, entry);
    this.#space.add(entry, COUNTS);
  }
}

type Columns = CachedObject['columns'];

function unionOf(columns: Columns, others: Columns = []): Columns {
  return [...columns, ...others.filter(({ id }) => columns.every((one) => one.id !== id))];
}

function cellsOf(objects: readonly DecodableObject[]): number {
  return sumOf(objects, ({ resident }) => cachedCells(resident));
}
