/**
 * Turns the *sources* of a scan into *splits*. Sources are what the snapshot provides: live
 * references to rows in memory and to the metadata of Parquet objects. Splits describe the same
 * data as plain values, which an operator can take to another thread (operators/splits.ts). The
 * planner uses this class wherever it builds a scan operator.
 */

import type { TableEntry } from '../../catalog/api.ts';
import type { MagneticStore } from '../../magnetic/api.ts';
import {
  decodableObject,
  type Filter,
  type ObjectSplit,
  type OverlapSplit,
  type Split,
  type TileSplit,
} from '../../operators/api.ts';
import {
  type MemorySource,
  type Overlap,
  type TileSources,
  withKnownCodes,
} from '../../scan/api.ts';
import type { TileObject } from '../../tiles/api.ts';
import type { ScannedTable } from './scanned-table.ts';
/**
 * Makes the splits of one scan. It numbers them (`place`) in the order in which they are made, and
 * that number breaks ties between rows with equal timestamps.
 */
export class ScanSplits {
  readonly #scanned: ScannedTable;
  readonly #table: TableEntry;
  readonly #magnetic: Pick<MagneticStore, 'readable'>;
  #ordinal = 0;

  /** `table` is the entry at the time of the snapshot. */
  constructor(scanned: ScannedTable, table: TableEntry, magnetic: Pick<MagneticStore, 'readable'>) {
    this.#table = table;
    this.#scanned = scanned;
    this.#magnetic = magnetic;
  }

  all({ inMemory, objects, overlaps }: TileSources): readonly Split[] {
    return [...this.tiles(inMemory), ...this.objects(objects), ...this.overlaps(overlaps)];
  }

  /**
   * Returns the splits of rows in memory. With `filters`, tiles that lack a string which these
   * require are left out. Pass them only for tiles that need no deduplication, because a row that
   * fails a filter may still replace one that passes.
   */
  tiles(
    inMemory: readonly MemorySource[],
    filters?: Pick<Filter, 'rowFilters'>,
  ): readonly TileSplit[] {
    return withKnownCodes(inMemory, filters?.rowFilters).map(({ descriptor: tile }) => ({
      kind: 'tile',
      tile,
      place: this.#ordinal++,
    }));
  }

  overlaps(overlaps: readonly Overlap[]): readonly OverlapSplit[] {
    return overlaps.map(({ objects, inMemory, scanned }) => {
      return {
        kind: 'overlap',
        objects: this.objects(objects),
        tiles: this.tiles(inMemory),
        ...(scanned && { scanned }),
      };
    });
  }

  objects(objects: readonly TileObject[]): readonly ObjectSplit[] {
    const { measures: columns, request: rows } = this.#scanned;
    const table = this.#table;
    return objects.map((object) => {
      const decodable = decodableObject(object, { table, columns, magnetic: this.#magnetic });
      return { kind: 'object', ...decodable, rows, place: this.#ordinal++ };
    });
  }

  /**
   * Returns splits for objects whose summaries (precomputed aggregates) may replace their rows. An
   * object that is cached in `inMemory` also gets its rows, in case its summary is not sufficient.
   */
  summed(
    objects: readonly TileObject[],
    inMemory: readonly MemorySource[],
  ): readonly ObjectSplit[] {
    const decoded = new Map(inMemory.map((source) => [source.object, source.descriptor]));
    return this.objects(objects).map((source, at) => {
      const tile = decoded.get(objects[at]);
      return { ...source, usesSummary: true, ...(tile && { tile }) };
    });
  }
}
