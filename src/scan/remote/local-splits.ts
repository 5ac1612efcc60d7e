/** Turns the splits that another process has planned into those that threads of this one read. */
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

  /** Tells the caches what has been read. */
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
    this.#held.push(memory.blocks.pin());
    return { ...split, cached, isCached };
  }
}
