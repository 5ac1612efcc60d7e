/**
 * Uses the fact that objects with equal digests have the same series. A fleet that does not change
 * has one digest for each part of a window, however long its history is. Pure.
 */
import type { Nanos } from '../base/brand.ts';
import type { TileObject } from './tile-object.ts';

/**
 * Returns a test for objects that cannot have the last row of any series before `untilTime`, because
 * one of `objects` has a later row of each.
 */
export function supersededBy(
  objects: Iterable<TileObject>,
  untilTime?: Nanos,
): (object: TileObject) => boolean {
  const newest = new Map<string, Nanos>();
  for (const { seriesDigest, minTime, maxTime, base, visibility } of objects) {
    // Deleted or hidden rows may be all that a series has in an object.
    if (seriesDigest === undefined || base || visibility) continue;
    if (untilTime !== undefined && maxTime >= untilTime) continue;
    if (minTime > (newest.get(seriesDigest) ?? minTime - 1n)) newest.set(seriesDigest, minTime);
  }
  return ({ seriesDigest, maxTime }) =>
    seriesDigest !== undefined && maxTime < (newest.get(seriesDigest) ?? maxTime);
}

/** Leaves out the objects that have the same series as another of them. */
export function withDistinctSeries(objects: readonly TileObject[]): readonly TileObject[] {
  return [...new Map(objects.map((one) => [one.seriesDigest ?? one.key, one])).values()];
}
