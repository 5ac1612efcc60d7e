/** Connects a table snapshot to the object cache and to the check for overlapping rows. */
import type { GenerationId } from '../../../base/brand.ts';
import type { MagneticStore } from '../../../magnetic/api.ts';
import {
  type CachedObject,
  columnsIn,
  type ObjectCache,
  type Overlaps,
  type TableSnapshot,
} from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';

interface FinderDeps {
  readonly magnetic: MagneticStore;
  readonly objectCache?: ObjectCache;
  readonly overlapFinder?: Pick<Overlaps, 'mayOverlap'>;
}

/** `onNoOverlap` is called whenever the check spares a deduplication. */
export function sourceFinders(
  { magnetic, objectCache, overlapFinder }: FinderDeps,
  measures: CachedObject['columns'],
  onNoOverlap?: () => void,
): Parameters<TableSnapshot['sources']>[1] {
  return {
    cachedObjectOf: (object) =>
      objectCache?.find({ path: magnetic.path(object.key), columns: columnsIn(object, measures) }),
    mayOverlap:
      overlapFinder &&
      ((generation: GenerationId, object: TileObject) => {
        if (overlapFinder.mayOverlap(generation, object)) return true;
        onNoOverlap?.();
        return false;
      }),
  };
}
