/**
 * Adapts the inputs of a fragment (its *splits*) to the process that is about to run it. The
 * fragment may have been planned by another process, which knows neither this one's paths nor its
 * caches. fragment-runner.ts creates one instance for each fragment.
 *
 *     a tile that came as a copy (image)   is loaded into local memory
 *     an object                            gets its local path, and its rows or columns if the
 *                                          local cache that the planner has chosen has them
 */
import { ALL_TIMES } from '../../base/types.ts';
import type { MagneticStore } from '../../magnetic/api.ts';
import type { MemoryStore, TileSnapshot } from '../../memory/api.ts';
import {
  type ColumnRequest,
  columnRequest,
  columnSourceOf,
  type Fragment,
  kernelOf,
  mapSplits,
  type ObjectSplit,
  type Subtree,
  scanOf,
  scansIn,
  type TileSplit,
  tileSplitsIn,
  withLocalPaths,
  withScans,
} from '../../operators/api.ts';
import type { ObjectCache } from '../cache/object-cache.ts';

interface Stores {
  readonly memory: MemoryStore;
  readonly magnetic: MagneticStore;
  readonly objectCache: ObjectCache;
}

export class LocalSplits {
  readonly #stores: Stores;
  readonly #held: Pick<TileSnapshot, 'release'>[] = [];
  readonly #wantedSeries: ObjectSplit[] = [];
  readonly #wantedColumns: ColumnRequest[] = [];

  constructor(stores: Stores) {
    this.#stores = stores;
  }

  /** The result is valid until release() is called. */
  async open(sent: Subtree): Promise<Subtree> {
    const tiles = new Map<TileSplit, TileSplit>();
    for (const split of scansIn(sent).flatMap(({ splits }) => tileSplitsIn(splits))) {
      if (split.image === undefined) continue;
      const tile = await this.#stores.memory.adoptImage(split.image);
      const rows = tile.snapshot(ALL_TIMES);
      // The snapshot keeps the rows in memory until it is released.
      tile.drop();
      this.#held.push(rows);
      tiles.set(split, { kind: 'tile', tile: rows.descriptor, place: split.place });
    }
    return withScans(sent, (scan, parent) => ({
      ...scan,
      splits: mapSplits(scan.splits, {
        tile: (split) => tiles.get(split) ?? split,
        object: (split) => this.#cached(withLocalPaths(split, this.#stores.magnetic), parent),
      }),
    }));
  }

  /**
   * Tells the caches which objects and columns were wanted, so that they can load them for later.
   */
  requestFromCaches(): void {
    const { objectCache } = this.#stores;
    if (this.#wantedSeries.length > 0) objectCache.want(this.#wantedSeries);
    if (this.#wantedColumns.length > 0) objectCache.columns.want(this.#wantedColumns);
  }

  release(): void {
    for (const each of this.#held) each.release();
  }

  #cached(split: ObjectSplit, parent: Fragment): ObjectSplit {
    if (split.cache === undefined) return split;
    if (split.cache === 'columns') return this.#withColumns(split, parent);
    this.#wantedSeries.push(split);
    const rows = this.#stores.objectCache.find(split.resident)?.snapshot(split.rows);
    if (rows === undefined) return split;
    this.#held.push(rows);
    return { ...split, tile: rows.descriptor };
  }

  #withColumns(split: ObjectSplit, parent: Fragment): ObjectSplit {
    const { objectCache, memory } = this.#stores;
    const { filter, columns } = scanOf(parent);
    const outputs = columns.flatMap(({ source }) => (source.kind === 'version' ? [] : source));
    const read = parent.kind === 'aggregate' ? kernelOf(parent) : filter;
    const request = columnRequest(read, split.rows, outputs)(columnSourceOf(split));
    this.#wantedColumns.push(request);
    const { columns: cached, hasAll: isCached } = objectCache.columns.find(request);
    if (cached.size === 0) return split;
    // Keeps the memory of the cached columns from being reused while the fragment reads it.
    this.#held.push(memory.blocks.pin());
    return { ...split, cached, isCached };
  }
}
