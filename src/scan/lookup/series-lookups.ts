/**
 * Reads the few series that a scan needs through the series indexes of its objects, so that the
 * cost depends on their rows and not on the size of the table.
 *
 *     tile index ─► objects with an index ─► lookups ─► snapshot: the rows replace the objects
 *
 * Lookups precede the snapshot, which cannot wait. Objects are immutable, so the rows of an object
 * are valid in any snapshot that has it, and an object that has been added since is scanned.
 */

import type { RowBounds } from '../../base/types.ts';
import type { CatalogState, TableEntry } from '../../catalog/api.ts';
import type { MagneticStore } from '../../magnetic/api.ts';
import { Requester } from '../../magnetic/api.ts';
import { columnsIn, needsLastRowsOnly } from '../../operators/api.ts';
import {
  canHold,
  supersededBy,
  type TileIndex,
  type TileObject,
  UNSPLIT,
} from '../../tiles/api.ts';
import type { LastValueCache } from '../cache/last-value-cache.ts';
import type { ObjectCache } from '../cache/object-cache.ts';
import { prunedEntries, prunedTiles } from '../select/tile-sources.ts';
import { distinctColumn, isRequestedWhole } from './distinct-terms.ts';
import { isSearchable } from './find-series.ts';
import type { LookupRequest, Lookups } from './lookup-request.ts';
import { type LookupDeps, ScanLookup } from './scan-lookup.ts';

export interface SeriesLookupsOptions extends LookupDeps {
  readonly catalog: { readonly state: Pick<CatalogState, 'tiles'> };
  readonly magnetic: Pick<MagneticStore, 'reading' | 'isAvailableLocally' | 'manifests' | 'path'>;
  /** Counts the objects that are read through their index. */
  readonly counter?: { inc(objects: number): void };
}

/** The caches that a statement may use. What they have is not looked up. */
export interface LookupCaches {
  readonly objectCache?: Pick<ObjectCache, 'find'> | undefined;
  readonly lastValueCache?: Pick<LastValueCache, 'find'> | undefined;
}

/** The caller drops the result (dropLookups()). */
export type StartLookups = (signal: AbortSignal | undefined) => Promise<Lookups>;

export class SeriesLookups {
  readonly #options: SeriesLookupsOptions;

  constructor(options: SeriesLookupsOptions) {
    this.#options = options;
  }

  /** A quick test that rules out most scans of tables that have nothing to look up. */
  hasObjects({ id }: TableEntry): boolean {
    return this.#options.catalog.state.tiles.sizeOf(id).objects > 0;
  }

  /** Returns undefined if the scan has nothing to look up. It loads no manifests. */
  plan(request: LookupRequest, caches: LookupCaches): StartLookups | undefined {
    const { catalog, magnetic } = this.#options;
    const { rows, seriesFilters, kernel } = request;
    const column = kernel && distinctColumn(kernel, rows);
    const isFiltered = seriesFilters.some(isSearchable);
    const isNarrowed = (rows.dimensions?.size ?? 0) > 0 || rows.measureNames !== undefined;
    if (!(column || isFiltered || isNarrowed)) return undefined;
    const objectsIn = (index: TileIndex) => {
      const view = magnetic.manifests.view(index);
      // They are loaded by now, unless the last-value cache stands in for all objects.
      const manifests =
        view.manifests.size === 0 ? [] : prunedEntries(view, request.table, rows).manifests;
      if (!manifests.every((manifest) => view.hasLoaded(manifest))) return [];
      const indexed = this.#indexedObjects(view, request, (object) =>
        column
          ? isRequestedWhole(object, rows, kernel)
          : isFiltered || !hasOnlyRequested(object, rows),
      );
      // A cached object finds equal values as quickly, but tests other conditions on every series.
      return column || isFiltered ? indexed : this.#uncached(view, indexed, request, caches);
    };
    const { tiles } = catalog.state;
    const planned = objectsIn(tiles);
    if (planned.length === 0) return undefined;
    return (signal) =>
      magnetic.reading(catalog, async ({ state }) => {
        const objects = state.tiles === tiles ? planned : objectsIn(state.tiles);
        const requester = new Requester('query');
        const lookup = new ScanLookup(this.#options, request, requester);
        const found = await requester.until(signal, () =>
          column ? lookup.terms(objects, { kernel, column }) : lookup.rows(objects),
        );
        this.#options.counter?.inc(found.groups?.objects.length ?? found.rows.size);
        return found;
      });
  }

  /** Whether the object is made for lookups, which then leave the object cache alone. */
  hasManySeries({ series }: TileObject): boolean {
    const { manySeriesMin } = this.#options.thresholds;
    return series !== undefined && (series.slot !== UNSPLIT || series.count >= manySeriesMin);
  }

  #indexedObjects(
    index: TileIndex,
    { table, rows, lastRowsSuffice }: LookupRequest,
    isSuitable: (object: TileObject) => boolean,
  ): readonly TileObject[] {
    const { magnetic } = this.#options;
    const all = prunedTiles(index, table, rows).tiles.flatMap(({ objects }) => objects);
    const isSuperseded = supersededBy(lastRowsSuffice ? all : [], rows.untilTime);
    const indexed = all.filter(
      (one) =>
        one.index && !one.base && !isSuperseded(one) && canHold(one, rows) && isSuitable(one),
    );
    // Local objects with few series are read faster by the query workers and their caches.
    const isFleet = indexed.some((object) => this.hasManySeries(object));
    return isFleet ? indexed : indexed.filter((object) => !magnetic.isAvailableLocally(object));
  }

  #uncached(
    index: TileIndex,
    objects: readonly TileObject[],
    { table, rows, measures, kernel }: LookupRequest,
    { objectCache, lastValueCache }: LookupCaches,
  ): readonly TileObject[] {
    const { magnetic } = this.#options;
    const lastValues =
      objects.length > 0 && kernel && needsLastRowsOnly(kernel, rows)
        ? lastValueCache?.find(index, table.id, rows, measures)
        : undefined;
    return objects.filter((object) => {
      const columns = columnsIn(object, measures);
      const isCached = objectCache?.find({ path: magnetic.path(object.key), columns });
      return !(isCached || lastValues?.covers(object));
    });
  }
}

/** Whether the tile index shows that the request has all series of the object. */
function hasOnlyRequested(object: TileObject, request: RowBounds): boolean {
  const { measureNames, dimensions = [] } = request;
  const isAmong = (listed: readonly string[] | undefined, requested: readonly string[]) =>
    listed?.every((value) => requested.includes(value)) === true;
  if (measureNames !== undefined && !isAmong(object.measureNames, measureNames)) return false;
  return [...dimensions].every(([id, values]) => isAmong(object.dimensionValues.get(id), values));
}
