/**
 * Helpers with which the planner lists and rearranges the *sources* of a scan: what pruning has
 * left of its table. None of them changes its argument. A TileSources has this shape:
 *
 *     inMemory      rows in memory that need no deduplication:
 *                     hot rows, which are not yet in a file        `object` is absent
 *                     cached objects                               `object` is present
 *     objects       uncached objects (Parquet files) that need no deduplication
 *     overlaps[]    sets of sources that may hold versions of the same row,
 *                   each with its own `inMemory` and `objects`
 *
 * A cached object is thus listed under `inMemory`, and not under `objects`. It still has its file,
 * so the planner can choose to read that instead.
 */
import type { MemorySource, Overlap, TileSources } from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
/**
 * Lists all sources, including those in overlaps, by their origin instead of their location.
 * `objects` has the objects, whether cached or not. `hot` has the other rows in memory: recent
 * writes, and any rows that were looked up in the series index of an object.
 */
export function hotAndSealed(sources: TileSources) {
  const inMemory = inMemoryOf(sources);
  return {
    hot: inMemory.filter(({ object }) => object === undefined),
    objects: [...inMemory.flatMap(({ object = [] }) => object), ...uncachedOf(sources)],
  };
}

/** Returns all sources in memory, both hot rows and cached objects, including those in overlaps. */
export function inMemoryOf({ inMemory, overlaps }: TileSources): readonly MemorySource[] {
  return overlaps.length === 0
    ? inMemory
    : [...inMemory, ...overlaps.flatMap((overlap) => overlap.inMemory)];
}

/** Returns all objects that are not in the object cache, including those in overlaps. */
export function uncachedOf({ objects, overlaps }: TileSources): readonly TileObject[] {
  if (overlaps.length === 0) return objects;
  return [...objects, ...overlaps.flatMap((overlap) => overlap.objects)];
}

/** Removes the given objects, cached or not, from the sources. */
export function without(sources: TileSources, removed: ReadonlySet<TileObject>): TileSources {
  const restOf = ({ inMemory, objects }: Overlap): Overlap => ({
    inMemory: inMemory.filter(({ object }) => object === undefined || !removed.has(object)),
    objects: objects.filter((object) => !removed.has(object)),
  });
  return { ...sources, ...restOf(sources), overlaps: sources.overlaps.map(restOf) };
}

/**
 * Moves the given cached objects from `inMemory` to `objects`, so that their files are read. They
 * must not be part of an overlap.
 */
export function asFiles(sources: TileSources, cached: readonly TileObject[]): TileSources {
  const rest = without(sources, new Set(cached));
  return { ...rest, objects: [...rest.objects, ...cached] };
}

/**
 * Does the same for all cached objects; those in an overlap stay in it. This is for plans that
 * other processes run, which cannot read this one's cache.
 */
export function allAsFiles(sources: TileSources): TileSources {
  const filesOf = ({ inMemory, objects }: Overlap): Overlap => ({
    inMemory: inMemory.filter(({ object }) => object === undefined),
    objects: [...inMemory.flatMap(({ object }) => object ?? []), ...objects],
  });
  return { ...sources, ...filesOf(sources), overlaps: sources.overlaps.map(filesOf) };
}
