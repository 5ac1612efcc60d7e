/** Turns the sources of a scan into the splits that its operators read. */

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
/** It numbers the splits in the order of its calls. */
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

  /** Pass the filters only for tiles whose rows need no deduplication. */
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

  /** Describes objects whose summaries may be used. `inMemory` has the rows of the cached ones. */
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
