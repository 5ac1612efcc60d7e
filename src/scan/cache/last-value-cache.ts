/**
 * The last-value cache. For each table it holds the newest row of each series in a set of objects,
 * as a tile in shared memory. A scan that needs only such rows reads it instead of those objects.
 *
 *     statement ──► find() ──► the tile, if all objects that it may have rows of are still there
 *              └──► want() ──► a query worker adds the objects that the statement had to read
 *     seal, compaction, mutation ──► the same, for the objects of the changed tiles
 *
 * An entry cannot be stale. It is a function of immutable objects, in which a deletion list has a
 * key of its own, and find() compares them with the statement's tile index. Hot rows are never
 * cached, so writes invalidate nothing. Updates happen in the background and affect only speed.
 * Only objects of resident tiles are added.
 */

import { LRUCache } from 'lru-cache';
import type { TableId } from '../../base/brand.ts';
import {
  LAST_VALUE_OBJECTS_PER_UPDATE,
  LAST_VALUE_REQUESTS_SKIPPED,
  LAST_VALUE_UPDATES_UNUSED_MAX,
  OBJECTS_COUNTED_MAX,
} from '../../base/limits/query.ts';
import { ALL_TIMES, type RowBounds } from '../../base/types.ts';
import type { Catalog, CatalogChange, CatalogState, TableEntry } from '../../catalog/api.ts';
import { CacheCounts } from '../../host/metrics/cache-counts.ts';
import type { MagneticStore, ObjectHold } from '../../magnetic/api.ts';
import { type PinObject, Requester } from '../../magnetic/api.ts';
import type { MemoryStore, TileImage } from '../../memory/api.ts';
import {
  type CachedObject,
  type DecodableObject,
  decodableObject,
  type FragmentResult,
  isDecodable,
  RunFailure,
  seriesParts,
} from '../../operators/api.ts';
import type { TileIndex, TileObject } from '../../tiles/api.ts';
import type { LastRowsRequest } from '../read/read-last-rows.ts';
import type { LastValues } from '../select/tile-sources.ts';
import { LastValueEntry } from './last-value-entry.ts';

type Columns = CachedObject['columns'];

export interface LastValueCacheOptions {
  readonly catalog: Pick<Catalog, 'state' | 'onChange'>;
  readonly memory: Pick<MemoryStore, 'adoptImage'>;
  readonly magnetic: Pick<MagneticStore, 'hasBeenRead' | 'reading' | 'readable'>;
  /** Runs the request in a query worker. Settles once the worker has stopped reading. */
  readonly read: (
    request: LastRowsRequest,
    signal: AbortSignal,
    pinObject: PinObject | undefined,
  ) => Promise<FragmentResult | undefined>;
  /** Resolves when an update may start without delaying queries. Defaults to at once. */
  readonly giveWay?: () => Promise<void>;
  readonly bytesMax: number;
  /** The strings of large columns that may be decoded for one object. Defaults to none. */
  readonly textBytesMax?: number;
  /** Called if objects that still belong to their table cannot be read. */
  readonly onFailed: (error: unknown) => void;
}

/** What the next entry of a table should have in addition to the current one. */
interface Wanted {
  readonly keys: Set<string>;
  readonly columns: Map<number, Columns[number]>;
}

interface Update {
  readonly table: TableEntry;
  readonly columns: Columns;
  /** Undefined if the rows are computed from scratch. */
  readonly previous: LastValueEntry | undefined;
  readonly kept: readonly TileObject[];
  readonly added: readonly TileObject[];
}

const COUNTS = new CacheCounts('last_value_cache');

export class LastValueCache {
  readonly #options: LastValueCacheOptions;
  readonly #entries: LRUCache<TableId, LastValueEntry>;
  readonly #wanted = new Map<TableId, Wanted>();
  /** How many more requests are ignored for each table whose update has failed. */
  readonly #skips = new LRUCache<TableId, number>({ max: OBJECTS_COUNTED_MAX });
  readonly #stopping = new AbortController();
  #working: Promise<void> | undefined;

  constructor(options: LastValueCacheOptions) {
    this.#options = options;
    this.#entries = new LRUCache<TableId, LastValueEntry>({
      maxSize: Math.max(1, Math.floor(options.bytesMax)),
      sizeCalculation: ({ bytes }) => bytes,
      dispose: ({ tile }) => tile.drop(),
      disposeAfter: COUNTS.disposeAfter,
    });
    options.catalog.onChange((change) => this.#follow(change));
  }

  get bytes(): number {
    return this.#entries.calculatedSize;
  }

  /** Returns undefined unless the table's entry is valid for these tiles, rows and columns. */
  find(
    tiles: TileIndex,
    table: TableId,
    request: RowBounds,
    columns: Columns,
  ): LastValues | undefined {
    const entry = this.#entries.get(table);
    if (entry !== undefined) entry.unusedUpdates = 0;
    return COUNTS.found(entry?.hasColumns(columns) ? entry.valuesFor(tiles, request) : undefined);
  }

  /** Records that a statement has to read these objects only for their last rows. */
  want(table: TableId, objects: readonly TileObject[], columns: Columns): void {
    const usable = objects.filter((object) => this.#isUsable(object, columns));
    if (usable.length === 0) return;
    const skips = this.#skips.get(table) ?? 0;
    if (skips > 0) this.#skips.set(table, skips - 1);
    else this.#enqueue(table, usable, columns);
  }

  clear(): void {
    this.#entries.clear();
    this.#wanted.clear();
  }

  /** Resolves when all updates that have been requested so far have finished. */
  async settled(): Promise<void> {
    while (this.#working !== undefined) await this.#working;
  }

  /** Cancels the update in progress, and resolves when it has stopped. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#wanted.clear();
    await this.settled();
  }

  /** Updates entries before the next statement needs them, which also erases deleted rows. */
  #follow(change: CatalogChange): void {
    if (!('tiles' in change) || this.#entries.size === 0) return;
    if (change.kind === 'table-deleted') this.#entries.delete(change.table.id);
    // Adding the objects of an inlined manifest would read hundreds that no statement has wanted.
    if (change.tiles.isMove) return;
    for (const id of change.tiles.touched) {
      const tile = this.#options.catalog.state.tiles.tile(id);
      if (tile && this.#entries.has(tile.table)) this.#enqueue(tile.table, tile.objects, []);
    }
  }

  /** The cache downloads nothing of an object that no statement has read. */
  #isUsable(object: TileObject, columns: Columns): boolean {
    const { magnetic, textBytesMax } = this.#options;
    return isDecodable(object, columns, textBytesMax) && magnetic.hasBeenRead(object);
  }

  #enqueue(table: TableId, objects: readonly TileObject[], columns: Columns): void {
    if (this.#stopping.signal.aborted) return;
    const wanted = this.#wanted.get(table) ?? { keys: new Set(), columns: new Map() };
    for (const { key } of objects) wanted.keys.add(key);
    for (const column of columns) wanted.columns.set(column.id, column);
    this.#wanted.set(table, wanted);
    this.#working ??= this.#work();
  }

  async #work(): Promise<void> {
    try {
      do {
        await this.#options.giveWay?.();
        const [next] = this.#wanted;
        if (next === undefined) return;
        this.#wanted.delete(next[0]);
        await this.#options.magnetic.reading(this.#options.catalog, async (held) => {
          const update = this.#plan(held.state, ...next);
          if (update !== undefined) await this.#run(update, held);
        });
      } while (this.#wanted.size > 0);
    } finally {
      this.#working = undefined;
    }
  }

  /** Returns undefined if nothing has changed. Objects beyond one batch are queued again. */
  #plan(
    { tables, tiles }: Pick<CatalogState, 'tables' | 'tiles'>,
    id: TableId,
    wanted: Wanted,
  ): Update | undefined {
    const table = tables.get(id);
    const entry = this.#entries.peek(id);
    if (table === undefined) return undefined;
    if (entry !== undefined && entry.unusedUpdates >= LAST_VALUE_UPDATES_UNUSED_MAX) {
      this.#entries.delete(id);
      return undefined;
    }
    for (const column of entry?.columns ?? []) wanted.columns.set(column.id, column);
    const columns = [...wanted.columns.values()].filter((one) => !table.schema.isDropped(one.id));
    const previous = entry?.hasColumns(columns) ? entry : undefined;
    const objects = tiles.resident(id).flatMap((tile) => tile.objects);
    const kept = objects.filter((object) => previous?.covers(object));
    const missing = objects
      .filter((object) => wanted.keys.has(object.key) || entry?.covers(object))
      .filter((object) => !previous?.covers(object) && this.#isUsable(object, columns))
      .sort((a, b) => Number(b.maxTime - a.maxTime));
    if (missing.length === 0 && kept.length === (previous?.objects.size ?? 0)) return undefined;
    const added = missing.splice(0, LAST_VALUE_OBJECTS_PER_UPDATE);
    if (missing.length > 0) this.#enqueue(id, missing, columns);
    return { table, columns, previous, kept, added };
  }

  async #run(update: Update, held: ObjectHold): Promise<void> {
    const { catalog, memory, bytesMax, onFailed } = this.#options;
    const { table, columns, previous, kept, added } = update;
    const objects = [...kept, ...added];
    try {
      const image = await this.#read(update, held);
      const tile = image && (await memory.adoptImage(image));
      if (image === undefined || tile === undefined) return this.#giveUp(table.id);
      const entry = new LastValueEntry(table.id, tile, image.statistics, { columns, objects });
      entry.unusedUpdates = (previous?.unusedUpdates ?? 0) + Number(!this.#wanted.has(table.id));
      if (entry.bytes <= bytesMax && catalog.state.tables.has(table.id)) {
        this.#entries.set(table.id, entry);
        return;
      }
      tile.drop();
      this.#giveUp(table.id);
    } catch (error) {
      this.#entries.delete(table.id);
      if (this.#stopping.signal.aborted || !this.#areReadable(table.id, objects)) return;
      this.#giveUp(table.id);
      if (!isTransient(error)) onFailed(error);
    }
  }

  async #read(
    { table, columns, previous, kept, added }: Update,
    held: ObjectHold,
  ): Promise<TileImage | undefined> {
    const { magnetic, read, bytesMax } = this.#options;
    const removed = previous?.spansWithout(kept) ?? [];
    const [searched, newer] = [removed.length === 0 ? [] : kept, added].map((objects) =>
      objects.map((object) => decodableObject(object, { table, columns, magnetic })),
    ) as [DecodableObject[], DecodableObject[]];
    const reads = [
      ...newer.map(({ file, resident }) => ({ object: file, parts: seriesParts(resident) })),
      ...searched.map(({ file }) => ({ object: file, parts: {}, isUncertain: true })),
    ];
    const { signal } = this.#stopping;
    const requester = new Requester('background');
    const files = held.read(reads, { requester });
    const rows = previous?.tile.snapshot(ALL_TIMES);
    const request: LastRowsRequest = {
      kind: 'last-rows',
      table: table.id,
      previous: rows?.descriptor,
      removed,
      kept: searched.map(({ resident }) => resident),
      added: newer.map(({ resident }) => resident),
      bytesMax,
    };
    try {
      if (files.fetch) await requester.until(signal, files.fetch);
      return (await read(request, signal, files.pinObject))?.tiles[0]?.image;
    } finally {
      requester.cancel();
      rows?.release();
      files.release();
    }
  }

  #areReadable(table: TableId, objects: readonly TileObject[]): boolean {
    const { catalog, magnetic } = this.#options;
    const tiles = catalog.state.tiles.resident(table);
    const keys = new Set(tiles.flatMap((tile) => tile.objects.map(({ key }) => key)));
    return objects.every((object) => keys.has(object.key) && magnetic.hasBeenRead(object));
  }

  #giveUp(table: TableId): void {
    this.#entries.delete(table);
    this.#wanted.delete(table);
    this.#skips.set(table, LAST_VALUE_REQUESTS_SKIPPED);
  }
}

/** Whether the update has only had to give way, for lack of memory. */
function isTransient(error: unknown): boolean {
  return error instanceof RunFailure && ['out-of-memory', 'cancelled'].includes(error.kind);
}
