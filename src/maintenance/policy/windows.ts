/**
 * The policy for windows, the tiles in which objects are re-tiled: which neighbours form one, and
 * when it is complete. retiling.ts picks the steps within a window. Pure.
 */

import type { Nanos, TileId } from '../../base/brand.ts';
import { MANIFEST_CHARS_MAX } from '../../base/limits/manifests.ts';
import { larger } from '../../base/numbers/arithmetic.ts';
import {
  isMaterialized,
  memoryHorizon,
  type Retention,
  type TableEntry,
} from '../../catalog/api.ts';
import {
  charsOf,
  storedIn,
  type Tile,
  type TileObject,
  UNSPLIT,
  WHOLE_PLANE,
} from '../../tiles/api.ts';
import { isLargeObject, totalWeight } from './object-size.ts';
import { awaitsRetiling, nextRetiling, type Retiling, slotOf, undescribed } from './retiling.ts';
import type { TileSettings } from './tile-settings.ts';
import { DAY, nanosOf, newestOf, sliceOf, spanMax } from './tile-times.ts';

export interface WindowFacts {
  readonly now: Nanos;
  /** The retention of stored rows, which materialized views extend. */
  readonly retention: Retention;
  readonly settings: TileSettings;
  /** Absent while objects are not re-tiled. */
  readonly windows?:
    | {
        /** Returns since when the newest sealed row of the tile has had this time. */
        grownAt(tile: TileId, newest: bigint): Nanos;
        /** The age that all rows of a tile must have before it is re-tiled. */
        readonly delay?: bigint | undefined;
      }
    | undefined;
}

/** The rows of a window, in objects of the target size, and its objects of any size. */
const WINDOW_FULL_OBJECTS_MAX = 256;
const WINDOW_OBJECTS_MAX = 512;
/**
 * The refresh of one bin of a materialized view rewrites all objects of its window, so a view waits
 * until its source is unlikely to get late rows.
 */
const VIEW_DELAY = 7n * DAY;

export function retilingDelayOf(table: TableEntry): bigint | undefined {
  return isMaterialized(table) ? VIEW_DELAY : undefined;
}

/** Returns the time at which the objects are old enough to be re-tiled, if it is still ahead. */
function delayEnd(objects: readonly TileObject[], facts: WindowFacts): bigint | undefined {
  const delay = facts.windows?.delay;
  if (delay === undefined || objects.length === 0) return undefined;
  const end = newestOf(objects, objects[0]!.minTime) + delay;
  return end > facts.now ? end : undefined;
}

export function hasShortSeries(objects: readonly TileObject[], facts: WindowFacts): boolean {
  const { windows, settings } = facts;
  return windows !== undefined && objects.some((object) => awaitsRetiling(object, settings));
}

/** Whether the objects have re-tiling ahead of them, and are within the limits of one window. */
export function isWindow(objects: readonly TileObject[], facts: WindowFacts): boolean {
  const { settings, retention } = facts;
  if (!hasShortSeries(objects, facts) || delayEnd(objects, facts) !== undefined) return false;
  const { minTime } = objects[0]!;
  return (
    objects.length <= WINDOW_OBJECTS_MAX &&
    totalWeight(objects, settings) <= WINDOW_FULL_OBJECTS_MAX * settings.objectRowsMax &&
    newestOf(objects, minTime) - minTime <= spanMax(retention)
  );
}

/** Whether two tiles with objects, which are neighbours in time, belong in one window. */
export function formWindow(low: Tile, high: Tile, facts: WindowFacts): boolean {
  const joins = ({ objects }: Tile): boolean =>
    hasShortSeries(objects, facts) ||
    !objects.some((object) => isLargeObject(object, facts.settings));
  return (
    canJoinAnother(high) &&
    joins(low) &&
    joins(high) &&
    isWindow([...low.objects, ...high.objects], facts) &&
    storedIn(low).length + storedIn(high).length <= WINDOW_OBJECTS_MAX &&
    // A window must fit into a manifest, and one seal should be able to rewrite all its objects.
    charsOf(low) + charsOf(high) <= MANIFEST_CHARS_MAX
  );
}

/** Whether the tile has objects, and is not the one for all future rows. */
function canJoinAnother(tile: Tile): boolean {
  return storedIn(tile).length > 0 && tile.rectangle.timeHi < WHOLE_PLANE.timeHi;
}

/** Returns the next step of a window. `above` is its neighbour in time. */
export function windowStep(
  tile: Tile,
  above: Tile | undefined,
  facts: WindowFacts,
): Retiling | undefined {
  const end = windowEnd(tile, facts);
  if (end === undefined) return undefined;
  // An older neighbour joins the window once it has been described.
  if (above !== undefined && undescribed(above.objects, facts.settings)) return undefined;
  const isBlocked =
    above !== undefined &&
    canJoinAnother(above) &&
    delayEnd(above.objects, facts) === undefined &&
    !formWindow(tile, above, facts);
  return nextRetiling(tile.objects, facts.settings, isBlocked || end <= facts.now);
}

/**
 * Returns when a window counts as complete unless it grows: after the next tile of a steady fleet
 * would have joined it, and after a backfill has paused. Undefined if the tile is no window.
 */
function windowEnd({ id, objects }: Tile, facts: WindowFacts): bigint | undefined {
  const { windows, settings, retention, now } = facts;
  const waiting = objects.filter((object) => awaitsRetiling(object, settings));
  // Late rows may have taken a window beyond its limits, which must not stop its re-tiling.
  const hasBegun = waiting.some((object) => slotOf(object) !== UNSPLIT);
  if (windows === undefined || !(hasBegun || isWindow(waiting, facts))) return undefined;
  const { minTime } = objects[0]!;
  const newest = newestOf(objects, minTime);
  const interval = [
    DAY,
    sliceOf(retention.memoryHours),
    (2n * (newest - minTime)) / BigInt(objects.length),
  ].reduce(larger);
  const lag = larger(now - memoryHorizon(retention, now), windows.delay ?? 0n);
  return larger(
    newest + lag + (3n * interval) / 2n,
    windows.grownAt(id, newest) + nanosOf(settings.lateAgeMs),
  );
}

/** Returns the future times at which the results of this module change for an unchanged tile. */
export function windowDeadlines(
  tile: Tile,
  above: Tile | undefined,
  facts: WindowFacts,
): readonly bigint[] {
  const delays = [tile.objects, above?.objects ?? []].map((objects) =>
    hasShortSeries([...tile.objects, ...objects], facts) ? delayEnd(objects, facts) : undefined,
  );
  return [windowEnd(tile, facts), ...delays].filter(
    (time): time is bigint => time !== undefined && time > facts.now,
  );
}

/** Returns whether a tile without hot rows has re-tiling to do now, may have some later, or is done. */
export function retilingStateOf(
  tile: Tile,
  above: Tile | undefined,
  facts: WindowFacts,
): 'due' | 'later' | 'done' {
  const { objects } = tile;
  if (facts.windows && undescribed(objects, facts.settings)) return 'due';
  if (!hasShortSeries(objects, facts)) return 'done';
  if (above !== undefined && formWindow(tile, above, facts)) return 'due';
  if (windowStep(tile, undefined, facts) !== undefined) return 'due';
  return windowDeadlines(tile, above, facts).length > 0 ? 'later' : 'done';
}
