/**
 * The column cache: keeps the columns that scans read repeatedly in shared memory, packed
 * (packed-format.ts). It knows nothing of series, and loads no column that a query has not named.
 *
 *     scan ──► find() ──► the columns that are cached; it reads the others from the file
 *         └──► want() ──► a query worker packs a column in the background after its second request
 *
 * Requests are remembered only while their columns would fit in the cache together. A workload that
 * is larger than the cache therefore loads nothing that would be evicted before its next use.
 */

import { LRUCache } from 'lru-cache';
import { OBJECTS_COUNTED_MAX } from '../../base/limits/query.ts';
import { MEMORY_SLAB_BYTES } from '../../base/limits/store.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { CacheCounts } from '../../host/metrics/cache-counts.ts';
import { nextTurn } from '../../host/timers.ts';
import type { MagneticStore, PinObject, Requester } from '../../magnetic/api.ts';
import type { MemoryStore, SharedBlock } from '../../memory/api.ts';
import {
  type CellKind,
  type ColumnInCache,
  type ColumnRequest,
  type ColumnSource,
  type ColumnsInCache,
  columnsIn,
  contentOf,
  fieldIdOf,
  type KernelColumn,
  textBytesOf,
} from '../../operators/api.ts';
import { type ColumnImage, kindOf, type PackRequest } from '../read/packed/pack-column.ts';
import type { CacheSpace, SpaceEntry } from './cache-space.ts';
import { LoadQueue, type LoadQueueOptions } from './load-queue.ts';

export interface ColumnCacheOptions extends LoadQueueOptions {
  readonly memory: Pick<MemoryStore, 'blocks'>;
  readonly magnetic: Pick<MagneticStore, 'path' | 'hasBeenRead' | 'withFiles'>;
  /** Packs a column in a query worker. Without it, no column is cached. */
  readonly pack?: (request: PackRequest, pinObject: PinObject | undefined) => Promise<ColumnImage>;
  /** The strings of large columns that may be decoded for one object. Defaults to none. */
  readonly textBytesMax?: number;
  /** Called if loading fails in the background. */
  readonly onFailed: (error: unknown) => void;
}

interface Entry extends SpaceEntry {
  readonly column: ColumnInCache;
}

/** The assumed size of a packed value. */
const VALUE_BYTES: Readonly<Record<CellKind, number>> = {
  double: 8,
  integer: 4,
  code: 2,
  boolean: 1,
};
/** The main thread copies about this much at a time. */
const TURN_BYTES = 2 * 1024 * 1024;
/** Packing a few columns of this many objects takes as long as decoding one by series. */
const BATCH_OBJECTS = 16;

const COUNTS = new CacheCounts('column_cache');
let lastId = 0;

export class ColumnCache {
  readonly queue: LoadQueue<ColumnRequest>;
  bytes = 0;
  readonly #options: ColumnCacheOptions;
  readonly #space: CacheSpace;
  readonly #requester: Requester;
  /** By the path of the file with the rows, and by field id. A deletion list changes neither. */
  readonly #byPath = new Map<string, Map<number, Entry>>();
  readonly #requested = new LRUCache<string, true>({
    max: OBJECTS_COUNTED_MAX,
    maxSize: Number.MAX_SAFE_INTEGER,
  });
  /** The paths that are being loaded, and whether their columns are still wanted. */
  readonly #loading = new Map<string, boolean>();

  constructor(options: ColumnCacheOptions, space: CacheSpace, requester: Requester) {
    this.#requester = requester;
    this.#options = options;
    this.#space = space;
    this.queue = new LoadQueue({ ...options, batchItems: BATCH_OBJECTS }, (request) =>
      this.#load(request),
    );
  }

  /** The columns stay readable if `memory.blocks` is pinned in the same turn. */
  find(request: ColumnRequest): { readonly columns: ColumnsInCache; readonly hasAll: boolean } {
    const entries = this.#byPath.get(this.#pathOf(request.object));
    const ids = new Set(storedColumns(request).map(fieldIdOf));
    const columns = new Map<number, ColumnInCache>();
    for (const id of ids) {
      const entry = COUNTS.found(this.#space.used(entries?.get(id)));
      if (entry !== undefined) columns.set(id, entry.column);
    }
    return { columns, hasAll: columns.size === ids.size };
  }

  /** Records the columns of one scan. If most are cached, the others are loaded at once. */
  want(requests: readonly ColumnRequest[]): void {
    const { pack, textBytesMax = 0 } = this.#options;
    const all = requests.flatMap((request) => this.#estimates(request));
    const { bytesMax } = this.#space;
    const bytes = sumOf(all, ({ size }) => size);
    if (pack === undefined || bytes > bytesMax) return;
    const missing = all.filter(({ isCached }) => !isCached);
    const isMostlyCached = 2 * new Set(missing.map(({ path }) => path)).size < requests.length;
    for (const { object, column, path, key, textBytes } of missing) {
      if (textBytes > textBytesMax || !(isMostlyCached || this.#requested.has(key))) continue;
      const others = this.queue.waiting.get(path)?.columns ?? [];
      if (others.some((other) => fieldIdOf(other) === fieldIdOf(column))) continue;
      this.queue.waiting.set(path, { object, columns: [...others, column] });
    }
    for (const { key, size } of all) {
      this.#requested.delete(key);
      this.#requested.set(key, true, { size });
    }
    while (this.#requested.calculatedSize > bytesMax) this.#requested.pop();
    this.queue.begin();
  }

  forget(path: string): void {
    for (const entry of this.#byPath.get(path)?.values() ?? []) this.#space.delete(entry);
    this.queue.waiting.delete(path);
    if (this.#loading.has(path)) this.#loading.set(path, false);
  }

  #pathOf(object: ColumnSource): string {
    return this.#options.magnetic.path((object.base ?? object).key);
  }

  #estimates(request: ColumnRequest) {
    const { object } = request;
    const path = this.#pathOf(object);
    return storedColumns(request).map((column) => {
      const id = fieldIdOf(column);
      const entry = this.#byPath.get(path)?.get(id);
      const measures =
        column.kind === 'measure' ? [{ id: column.columnId, type: column.type }] : [];
      const textBytes = textBytesOf(columnsIn(object, measures));
      const cellBytes = object.rows * VALUE_BYTES[kindOf(contentOf(column))];
      const size = entry?.bytes ?? cellBytes + textBytes;
      return { object, column, path, key: `${path} ${id}`, textBytes, size, isCached: !!entry };
    });
  }

  /** An object that the disk cache no longer has waits for its next request. */
  async #load({ object, columns }: ColumnRequest): Promise<void> {
    const { magnetic, pack, onFailed } = this.#options;
    const path = this.#pathOf(object);
    if (this.#loading.has(path)) return;
    const isWanted = () =>
      this.#loading.get(path) && !this.queue.isStopped && magnetic.hasBeenRead(object);
    this.#loading.set(path, true);
    try {
      for (const column of columns) {
        const id = fieldIdOf(column);
        if (!isWanted() || this.#byPath.get(path)?.has(id)) continue;
        const read = { object: object.base ?? object, parts: { fields: [id] } };
        const image = await magnetic.withFiles(
          [read],
          { requester: this.#requester },
          (pinObject) => pack!({ kind: 'pack', path, column: contentOf(column) }, pinObject),
        );
        await this.#insert(path, id, image);
      }
    } catch (error) {
      for (const column of columns) this.#requested.delete(`${path} ${fieldIdOf(column)}`);
      if (isWanted()) onFailed(error);
    } finally {
      if (!this.#loading.get(path)) this.forget(path);
      this.#loading.delete(path);
    }
  }

  async #insert(path: string, fieldId: number, image: ColumnImage): Promise<void> {
    const parts = [...image.chunks, ...image.pages];
    if (parts.some(({ length }) => length > MEMORY_SLAB_BYTES)) return;
    const blocks = await this.#share(parts);
    const addresses = Int32Array.from(blocks, ({ address }) => address);
    const chunks = addresses.subarray(0, image.chunks.length);
    const bytes = sumOf(blocks, (block) => block.bytes);
    const column = {
      ...image,
      id: ++lastId,
      bytes,
      chunks,
      pages: addresses.subarray(chunks.length),
    };
    const entries = this.#byPath.get(path) ?? new Map<number, Entry>();
    const drop = (): void => {
      for (const block of blocks) this.#options.memory.blocks.drop(block);
      this.bytes -= bytes;
      entries.delete(fieldId);
      if (entries.size === 0) this.#byPath.delete(path);
    };
    const entry = { column, bytes, drop };
    this.bytes += bytes;
    this.#byPath.set(path, entries.set(fieldId, entry));
    this.#space.add(entry, COUNTS);
  }

  async #share(parts: readonly Uint8Array[]): Promise<readonly SharedBlock[]> {
    const blocks: SharedBlock[] = [];
    let copied = 0;
    for (const part of parts) {
      blocks.push(this.#options.memory.blocks.add(part));
      copied += part.length;
      if (copied < TURN_BYTES) continue;
      copied = 0;
      await nextTurn();
    }
    return blocks;
  }
}

function storedColumns({ object, columns }: ColumnRequest): readonly KernelColumn[] {
  return columns.filter((column) => {
    if (column.kind === 'measure') return object.columns.includes(column.columnId);
    return column.kind !== 'dimension' || object.dimensions.includes(column.dimensionId);
  });
}
