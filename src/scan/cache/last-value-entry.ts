/**
 * An entry of the last-value cache: the newest row of each series in a fixed set of objects. It
 * decides whether these rows may replace the objects in a scan. The comparison with the table's
 * tiles is repeated only when they have changed, so a statement does not visit tiles or objects.
 */

import type { TableId } from '../../base/brand.ts';
import { noOtherFields } from '../../base/fast-paths.ts';
import { larger } from '../../base/numbers/arithmetic.ts';
import type { RowBounds } from '../../base/types.ts';
import type { RemoteTile, SnapshotStatistics } from '../../memory/api.ts';
import type { CachedObject, TimeSpan } from '../../operators/api.ts';
import {
  generationsOf,
  type IndexEntries,
  supersededBy,
  type Tile,
  type TileIndex,
  type TileObject,
} from '../../tiles/api.ts';
import type { LastValues } from '../select/tile-sources.ts';

/** An estimate of the heap that an entry needs for each object. */
const OBJECT_BYTES = 128;

/** How an entry relates to one state of its table's tiles. */
interface Comparison {
  /** False if a cached row may be from an object that the table no longer has. */
  readonly isValid: boolean;
  readonly supersedes: LastValues['supersedes'];
  /** The newest time in the objects that it neither covers nor supersedes, if there are any. */
  readonly uncoveredTimeMax: bigint | undefined;
  readonly hotTiles: readonly Tile[];
}

export class LastValueEntry {
  readonly tile: RemoteTile;
  readonly columns: CachedObject['columns'];
  /** The time range of each covered object, by key. */
  readonly objects: ReadonlyMap<string, TimeSpan>;
  readonly bytes: number;
  /** The number of updates since a statement last looked for the table's entry. */
  unusedUpdates = 0;
  readonly #table: TableId;
  readonly #rows: SnapshotStatistics;
  /** By the table's tile tree, which is immutable. */
  readonly #comparisons = new WeakMap<object, Comparison>();

  constructor(
    table: TableId,
    tile: RemoteTile,
    rows: SnapshotStatistics,
    of: { readonly columns: CachedObject['columns']; readonly objects: readonly TileObject[] },
  ) {
    this.#table = table;
    this.#rows = rows;
    this.tile = tile;
    this.columns = of.columns;
    this.objects = new Map(
      of.objects.map(({ key, minTime, maxTime }) => [key, { from: minTime, to: maxTime }]),
    );
    this.bytes = Math.max(1, tile.bytes + this.objects.size * OBJECT_BYTES);
  }

  readonly covers = ({ key }: TileObject): boolean => this.objects.has(key);

  hasColumns(columns: CachedObject['columns']): boolean {
    return columns.every(({ id }) => this.columns.some((own) => own.id === id));
  }

  /** Returns undefined if the rows cannot replace the covered objects in this scan. */
  valuesFor(index: TileIndex, request: RowBounds): LastValues | undefined {
    // The snapshot of the tile selects the series.
    const { fromTime, untilTime, dimensions: _dimensions, measureNames: _names, ...rest } = request;
    noOtherFields(rest);
    const { maxTime } = this.#rows;
    const tree = index.trees.get(this.#table);
    // If a cached row is too new, the scan needs an earlier row of its series.
    if (tree === undefined || maxTime === undefined || maxTime >= untilTime) return undefined;
    const comparison = this.#comparisons.get(tree) ?? this.#compare(index.entries(this.#table));
    this.#comparisons.set(tree, comparison);
    const { isValid, supersedes, uncoveredTimeMax, hotTiles } = comparison;
    if (!isValid) return undefined;
    const isComplete = uncoveredTimeMax === undefined || uncoveredTimeMax < fromTime;
    const { tile, covers } = this;
    return { tile, covers, supersedes, tiles: isComplete ? hotTiles : undefined };
  }

  /** Returns the time ranges of the other covered objects, if cached rows may be from them. */
  spansWithout(kept: readonly TileObject[]): readonly TimeSpan[] {
    const { minTime } = this.#rows;
    if (minTime === undefined || kept.length === this.objects.size) return [];
    const keys = new Set(kept.map(({ key }) => key));
    return [...this.objects].flatMap(([key, span]) =>
      keys.has(key) || span.to < minTime ? [] : span,
    );
  }

  #compare({ tiles, manifests }: IndexEntries): Comparison {
    const objects = tiles.flatMap((tile) => tile.objects);
    const covered = objects.filter(this.covers);
    const supersedes = supersededBy(covered);
    const times = objects.flatMap((object): bigint[] =>
      this.covers(object) || supersedes(object) ? [] : [object.maxTime],
    );
    for (const { totals } of manifests) if (totals.times) times.push(totals.times.newest);
    return {
      isValid: this.spansWithout(covered).length === 0,
      supersedes,
      uncoveredTimeMax: times.length === 0 ? undefined : times.reduce(larger),
      hotTiles: tiles.filter((tile) => generationsOf(tile).length > 0),
    };
  }
}
