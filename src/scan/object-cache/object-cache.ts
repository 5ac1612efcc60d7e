/**
 * Decodes objects of the magnetic store that are often queried into the memory that all threads
 * share. From then on every reader finds their rows there, like hot rows.
 *
 *     statement ──► find() ──► decoded: read as a tile in memory
 *              └──► want() ──► not decoded: SQL reads the objects this time, and a query worker
 *                              decodes them meanwhile, if that is likely to pay. Or a kernel
 *                              waits for those that are missing: isWorthWaiting()
 *
 * An object with few columns is decoded with all of them, and another one with those that are
 * wanted. If a statement wants others, it is decoded again. Objects never change, so a decoded one
 * is never out of date. One that is being read stays in memory until then, even beyond the budget.
 *
 * Decoding takes several times as long as SQL, so it does not pay for objects that are wanted once.
 * Nor does it pay for objects that exceed the budget together, as they would push each other out.
 */

import { LRUCache } from 'lru-cache';
import { sumOf } from '../../base/arithmetic.ts';
import { assert } from '../../base/assert.ts';
import {
  DECODED_CELLS_MAX,
  OBJECT_CACHE_USES_MIN,
  OBJECTS_COUNTED_MAX,
} from '../../base/limits/query.ts';
import { MEMORY_SLAB_BYTES } from '../../base/limits/store.ts';
import type { Timers } from '../../host/timers.ts';
import type { MagneticStore } from '../../magnetic/api.ts';
import type {
  LentMemory,
  MemoryStore,
  RemoteTile,
  SnapshotRequest,
  TileImage,
  TileSnapshot,
} from '../../memory/api.ts';
import {
  type CachedObject,
  cachedBytes,
  cachedCells,
  type DecodableObject,
  type DecodedObject,
} from './cached-object.ts';

export interface ObjectCacheOptions {
  readonly memory: MemoryStore;
  readonly magnetic: MagneticStore;
  /** Decodes an object in a thread that has an engine, in lent memory. Rejects with RunFailure. */
  readonly decode: (object: DecodableObject, lent: LentMemory) => Promise<TileImage>;
  /** Whether one more thread that decodes has nothing else to do; never by default. */
  readonly isIdle?: () => boolean;
  /** The most bytes that all decoded objects may take together, whatever else needs memory. */
  readonly bytesMax: number;
  /** Memory that they may take besides for as long as nothing else needs it. */
  readonly spare?: { readonly bytes: () => number; readonly timers: Timers };
  /** Called if an object for which no statement waits cannot be decoded. */
  readonly onFailed: (error: unknown) => void;
}

interface Resident {
  readonly tile: RemoteTile;
  readonly columns: CachedObject['columns'];
}

/**
 * Cells of an object that is decoded with all its columns: half a second for a thread. To decode it
 * again whenever a statement wants another column would take longer.
 */
const WHOLE_CELLS_MAX = 16_000_000;
/** The share of its expected memory that an object gets lent. Blocks have only certain sizes. */
const LENT_SHARE = 5 / 4;
/** Time after which memory is given back that others need. */
const TRIM_MS = 1000;
/** The largest share of the memory that one object takes as soon as it is written. */
const TAKEN_SHARE_MAX = 1 / 4;

export class ObjectCache {
  readonly #options: ObjectCacheOptions;
  readonly #byPath: LRUCache<string, Resident>;
  /** How many statements have wanted an object while it was not decoded, by its path. */
  readonly #uses = new LRUCache<string, number>({ max: OBJECTS_COUNTED_MAX });
  /**
   * How many times the expected memory an object took when it was decoded, by its path. This is
   * much more than 1 if its series are short.
   */
  readonly #growth = new LRUCache<string, number>({ max: OBJECTS_COUNTED_MAX });
  readonly #wanted = new Map<string, DecodableObject>();
  readonly #decoding = new Map<string, Promise<void>>();
  /** Paths of objects that were forgotten while they were being decoded. */
  readonly #forgotten = new Set<string>();
  #working: Promise<void> | undefined;
  #isStopped = false;
  readonly #stopTrimming: (() => void) | undefined;

  constructor(options: ObjectCacheOptions) {
    this.#options = options;
    this.#byPath = new LRUCache<string, Resident>({
      // How much memory there is changes with time, so #trim() drops what does not fit.
      maxSize: Number.MAX_SAFE_INTEGER,
      sizeCalculation: ({ tile }) => Math.max(1, tile.bytes),
      dispose: ({ tile }) => tile.drop(),
    });
    this.#stopTrimming = options.spare?.timers.every(TRIM_MS, () => this.#trim());
  }

  /** The most bytes that all decoded objects may take together at present. */
  get bytesMax(): number {
    const { bytesMax, spare } = this.#options;
    return bytesMax + (spare?.bytes() ?? 0);
  }

  /**
   * The most bytes of an object that is taken as soon as it is written. Larger ones would push too
   * many others out.
   */
  get objectBytesMax(): number {
    return this.bytesMax * TAKEN_SHARE_MAX;
  }

  /** Returns undefined unless the object is decoded with all the wanted columns. */
  find({ path, columns }: Pick<CachedObject, 'path' | 'columns'>): RemoteTile | undefined {
    const resident = this.#byPath.get(path);
    const isWhole = columns.every(({ id }) => resident?.columns.some((one) => one.id === id));
    return isWhole ? resident?.tile : undefined;
  }

  /**
   * Notes that a statement could use these objects decoded. The missing ones are decoded once each
   * of them has been wanted often enough, or if most of the objects are decoded already. So a newly
   * sealed object soon joins the older ones.
   *
   * `wholeOf` describes an object with all its columns. If these are not many, and there is room
   * for all objects with them, all are decoded, as the next statement may want others.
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
    const isRoomy = this.#bytesOfAll(objects.map(wholeOf)) <= this.bytesMax;
    for (const object of missing) {
      const { path } = object.resident;
      const whole = wholeOf(object);
      const isSmall =
        cachedCells(whole) <= WHOLE_CELLS_MAX && this.#bytesOf(whole) <= this.objectBytesMax;
      const resident = isRoomy && isSmall ? whole : object.resident;
      const columns = united(resident.columns, this.#wanted.get(path)?.resident.columns);
      this.#wanted.set(path, { ...object, resident: { ...resident, columns } });
    }
    this.#begin();
  }

  /** Whether it pays for one statement to have those of the objects decoded that are missing. */
  isWorthWaiting(objects: readonly DecodableObject[]): boolean {
    const missing = this.#missing(objects);
    return cellsOf(missing) <= DECODED_CELLS_MAX && this.#isWorthDecoding(objects, missing);
  }

  /** Whether later statements will find all of the objects in memory, and are likely to come. */
  #isWorthDecoding(
    objects: readonly DecodableObject[],
    missing: readonly DecodableObject[],
  ): boolean {
    if (this.#bytesOfAll(objects.map(({ resident }) => resident)) > this.bytesMax) return false;
    return cellsOf(missing) * 2 < cellsOf(objects) || this.areWantedOften(missing);
  }

  areWantedOften(objects: readonly DecodableObject[]): boolean {
    return objects.every(
      ({ resident: { path } }) => (this.#uses.get(path) ?? 0) >= OBJECT_CACHE_USES_MIN,
    );
  }

  /**
   * Returns the rows of the objects to callers that cannot read them by SQL, and decodes those that
   * are missing. The caller keeps their files pinned, and releases the snapshots. Rejects with
   * RunFailure.
   */
  async open(
    objects: readonly DecodableObject[],
    rows: SnapshotRequest,
  ): Promise<readonly TileSnapshot[]> {
    const snapshots: TileSnapshot[] = [];
    try {
      for (const each of objects)
        await this.read(each, (tile) => snapshots.push(tile.snapshot(rows)));
      assert(snapshots.length === objects.length, 'all objects have rows');
      return snapshots;
    } catch (error) {
      for (const snapshot of snapshots) snapshot.release();
      throw error;
    }
  }

  /** Takes an object that was decoded when it was written, with all its columns. */
  async take(path: string, { image, columns }: DecodedObject): Promise<void> {
    if (this.#isStopped) return;
    this.#keep(path, { tile: await this.#options.memory.bring(image), columns });
  }

  /** Drops objects that belong to no tile any more. */
  forget(paths: Iterable<string>): void {
    for (const path of paths) {
      this.#byPath.delete(path);
      this.#wanted.delete(path);
      if (this.#decoding.has(path)) this.#forgotten.add(path);
    }
  }

  /** Resolves when all objects that are wanted so far have been decoded. */
  async settled(): Promise<void> {
    while (this.#working !== undefined) await this.#working;
  }

  /** Ends the decoding. Resolves when the object under way is finished. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#stopTrimming?.();
    this.forget([...this.#wanted.keys()]);
    await this.#working;
  }

  #missing(objects: readonly DecodableObject[]): readonly DecodableObject[] {
    return objects.filter(({ resident }) => this.find(resident) === undefined);
  }

  #bytesOfAll(objects: readonly CachedObject[]): number {
    return sumOf(objects, (object) => this.#bytesOf(object));
  }

  #bytesOf(object: CachedObject): number {
    return cachedBytes(object) * (this.#growth.get(object.path) ?? 1);
  }

  #begin(): void {
    if (this.#wanted.size === 0 || this.#isStopped) return;
    this.#working ??= this.#work().finally(() => {
      this.#working = undefined;
      this.#begin();
    });
  }

  /** Decodes the wanted objects: one at a time, and others in threads that are idle. */
  async #work(): Promise<void> {
    const running = new Set<Promise<void>>();
    while (this.#wanted.size + running.size > 0) {
      const [next] = this.#wanted.values();
      if (next === undefined || (running.size > 0 && this.#options.isIdle?.() !== true)) {
        await Promise.race(running);
        continue;
      }
      this.#wanted.delete(next.resident.path);
      const decoding = this.#decodeWanted(next).finally(() => running.delete(decoding));
      running.add(decoding);
    }
  }

  /**
   * The object's file is not pinned, because that would take room from queries. An object whose file
   * is not on this machine any more is left out until it is wanted again.
   */
  async #decodeWanted(object: DecodableObject): Promise<void> {
    const { magnetic, onFailed } = this.#options;
    const { file, resident } = object;
    if (!magnetic.isAtHand(file) || this.find(resident) !== undefined) return;
    try {
      await this.read(object, () => {});
    } catch (error) {
      this.#uses.delete(resident.path);
      if (!this.#isStopped && magnetic.isAtHand(file)) onFailed(error);
    }
  }

  /**
   * Gives the decoded object to a function, which has to be done with it when it returns. The
   * caller keeps the file pinned. Rejects with RunFailure.
   */
  async read(object: DecodableObject, use: (tile: RemoteTile) => void): Promise<void> {
    const { path } = object.resident;
    for (let other = this.#decoding.get(path); other !== undefined; ) {
      await other.catch(() => {});
      other = this.#decoding.get(path);
    }
    const resident = this.find(object.resident);
    if (resident !== undefined) use(resident);
    else await this.#decode(object, use);
  }

  /** Calls `onTile` before the tile may be dropped again to make room for others. */
  async #decode(object: DecodableObject, onTile: (tile: RemoteTile) => void): Promise<void> {
    const { path } = object.resident;
    const decoding = this.#bring(object, onTile);
    this.#decoding.set(path, decoding);
    try {
      await decoding;
    } catch (error) {
      // The file of a forgotten object may be gone already.
      if (!this.#forgotten.has(path)) throw error;
    } finally {
      this.#decoding.delete(path);
      this.#forgotten.delete(path);
    }
  }

  async #bring(
    { file, resident }: DecodableObject,
    onTile: (tile: RemoteTile) => void,
  ): Promise<void> {
    const { memory } = this.#options;
    const { path } = resident;
    const columns = united(resident.columns, this.#byPath.peek(path)?.columns);
    const wanted = { ...resident, columns };
    const tile = await memory.bring(await this.#decoded({ file, resident: wanted }));
    onTile(tile);
    this.#growth.set(path, tile.bytes / cachedBytes(wanted));
    this.#keep(path, { tile, columns: wanted.columns });
  }

  async #decoded(object: DecodableObject): Promise<TileImage> {
    const { decode, memory } = this.#options;
    const lent = memory.lend(this.#bytesOf(object.resident) * LENT_SHARE + MEMORY_SLAB_BYTES);
    let image: TileImage | undefined;
    try {
      image = await decode(object, lent);
      return image;
    } finally {
      memory.takeBack(lent, image);
    }
  }

  #keep(path: string, own: Resident): void {
    if (this.#forgotten.has(path) || own.tile.bytes > this.bytesMax) own.tile.drop();
    else this.#byPath.set(path, own);
    this.#trim();
  }

  /** Drops those that were not used for longest until there is room for the rest. */
  #trim(): void {
    const { bytesMax } = this;
    while (this.#byPath.calculatedSize > bytesMax) this.#byPath.pop();
  }
}

type Columns = CachedObject['columns'];

function united(columns: Columns, others: Columns = []): Columns {
  return [...columns, ...others.filter(({ id }) => columns.every((one) => one.id !== id))];
}

function cellsOf(objects: readonly DecodableObject[]): number {
  return sumOf(objects, ({ resident }) => cachedCells(resident));
}
