/** Sorts the sources of a scan by where their rows are. Pure. */
import type { MemorySource, Overlap, TileSources } from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
/** Separates generations from objects, whether cached or not. */
export function hotAndSealed(sources: TileSources) {
  const inMemory = inMemoryOf(sources);
  return {
    hot: inMemory.filter(({ object }) => object === undefined),
    objects: [...inMemory.flatMap(({ object = [] }) => object), ...uncachedOf(sources)],
  };
}

export function inMemoryOf({ inMemory, overlaps }: TileSources): readonly MemorySource[] {
  return overlaps.length === 0
    ? inMemory
    : [...inMemory, ...overlaps.flatMap((overlap) => overlap.inMemory)];
}

/** Returns the objects that are not cached. */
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

/** Treats cached objects, which need no deduplication, as uncached. */
export function asFiles(sources: TileSources, cached: readonly TileObject[]): TileSources {
  const rest = without(sources, new Set(cached));
  return { ...rest, objects: [...rest.objects, ...cached] };
}

/** Treats all cached objects as uncached. */
export function allAsFiles(sources: TileSources): TileSources {
  const filesOf = ({ inMemory, objects }: Overlap): Overlap => ({
    inMemory: inMemory.filter(({ object }) => object === undefined),
    objects: [...inMemory.flatMap(({ object }) => object ?? []), ...objects],
  });
  return { ...sources, ...filesOf(sources), overlaps: sources.overlaps.map(filesOf) };
}
