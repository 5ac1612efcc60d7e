/**
 * The policy for a tile with rows far ahead of the clock. They are sealed like late rows. A cut
 * above them would leave all writes in one tile until their time comes, so the tile's past is
 * *detached* instead: its objects are rewritten to end at the present, and it is divided there.
 */

import type { Nanos } from '../../base/brand.ts';
import { memoryHorizon, type Retention } from '../../catalog/api.ts';
import type { TimeExtent } from '../../memory/api.ts';
import { storedIn, type Tile } from '../../tiles/api.ts';
import { totalWeight } from './object-size.ts';
import type { TileSettings } from './tile-settings.ts';
import { DAY, newestOf } from './tile-times.ts';

interface Facts {
  readonly now: Nanos;
  readonly retention: Retention;
  readonly settings: TileSettings;
}

/** Rows up to this far ahead are treated as current. */
const NEAR_NANOS = DAY / 24n;
/** The past of a tile is detached when it fills this many objects, or spans a day. */
const PAST_OBJECTS_MAX = 4;

export function isFuture(time: bigint, { now }: Pick<Facts, 'now'>): boolean {
  return time > now + NEAR_NANOS;
}

/** `hot` and `generation` describe the tile's active generation. */
export function futureTask(
  tile: Tile,
  hot: TimeExtent,
  generation: { readonly isLarge: boolean; readonly isOld: boolean },
  facts: Facts,
) {
  const { now, settings, retention } = facts;
  const isOutside = isFuture(hot.newest, facts) || hot.oldest < memoryHorizon(retention, now);
  if (!generation.isLarge && !(generation.isOld && isOutside)) return undefined;
  const past = tile.objects.filter(({ minTime }) => minTime < now);
  const isDue =
    [hot.oldest, ...past.map(({ minTime }) => minTime)].some((time) => time < now - DAY) ||
    totalWeight(past, settings) >= PAST_OBJECTS_MAX * settings.objectRowsMax;
  if (isDue && tile.deleted === undefined) return { kind: 'detach', at: now } as const;
  // Deleted rows cannot be divided. A forecast that keeps being replaced thus ends at its horizon.
  const isCuttable = newestOf(storedIn(tile), hot.newest) + 1n < tile.rectangle.timeHi;
  if (isDue && isCuttable) return { kind: 'cut', parts: 1 } as const;
  return { kind: 'seal', why: 'late' } as const;
}
