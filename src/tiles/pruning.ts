/**
 * Pruning: determines the space ranges and objects that a query can skip. Pruning is conservative:
 * it never skips a matching row, but may keep ranges and objects that have none.
 */

import { hash32 } from '../base/bytes/hash.ts';
import type { RowBounds } from '../base/types.ts';
import { MEASURE_NAME_ID, RANGE_CHARS_MAX } from './series-facts.ts';
import type { Rectangle } from './tile.ts';
import type { TileObject } from './tile-object.ts';

/** Returns false when no row of the object can match the predicate. */
export function canHold(object: TileObject, predicate: RowBounds): boolean {
  if (object.maxTime < predicate.fromTime || object.minTime >= predicate.untilTime) return false;
  const { measureNames, dimensions } = predicate;
  if (measureNames !== undefined && !mayContain(object, MEASURE_NAME_ID, measureNames))
    return false;
  for (const [id, values] of dimensions ?? []) {
    if (!object.dimensions.includes(id)) return false;
    if (!mayContain(object, id, values)) return false;
  }
  return true;
}

/** A range of the space axis. `spaceHi` is exclusive. */
export type SpaceRange = Pick<Rectangle, 'spaceLo' | 'spaceHi'>;

/** Returns the sorted, disjoint ranges that hold the series of these partition key values. */
export function spaceRangesOf(partitionKeyValues: readonly string[]): readonly SpaceRange[] {
  const hashes = new Set(partitionKeyValues.map((value) => hash32(value)));
  return [...hashes]
    .sort((a, b) => a - b)
    .map((hash) => ({ spaceLo: BigInt(hash) << 32n, spaceHi: BigInt(hash + 1) << 32n }));
}

/** Whether a key column of the object may have one of the requested values. */
function mayContain(object: TileObject, id: number, requested: readonly string[]): boolean {
  const listed = id === MEASURE_NAME_ID ? object.measureNames : object.dimensionValues.get(id);
  if (listed !== undefined) return listed.some((one) => requested.includes(one));
  const range = object.series?.ranges.find(([each]) => each === id);
  return requested.some((value) => {
    const prefix = value.slice(0, RANGE_CHARS_MAX);
    return range === undefined || (range[1] <= prefix && prefix <= range[2]);
  });
}
