/**
 * Measures objects in one unit, rows, although they are limited in both rows and bytes. An object
 * with long rows counts as more rows than it has.
 */

import { sumOf } from '../../base/numbers/arithmetic.ts';
import type { TileObject } from '../../tiles/api.ts';
import type { TileSettings } from './tile-settings.ts';

export type ObjectTarget = Pick<TileSettings, 'objectRowsMax' | 'objectBytesMax'>;

/** An object may exceed the target size by this factor, to avoid a small remainder. */
const OBJECT_SIZE_SLACK = 1.25;

/**
 * Objects with at least this fraction of the target size are not compacted into larger ones,
 * so each row is written once or twice.
 */
const LARGE_SHARE = 1 / 4;

/** Returns `objectRowsMax` for an object that has reached the target in either rows or bytes. */
export function objectWeight(object: TileObject, target: ObjectTarget): number {
  const file = object.base ?? object;
  const bytes = (file.bytes * object.rows) / file.rows;
  return Math.max(object.rows, (bytes / target.objectBytesMax) * target.objectRowsMax);
}

/** Returns the number of objects to write for rows of this weight. */
export function objectsFor(weight: number, objectRowsMax: number): number {
  return Math.ceil(weight / (objectRowsMax * OBJECT_SIZE_SLACK));
}

export function totalWeight(objects: readonly TileObject[], target: ObjectTarget): number {
  return sumOf(objects, (object) => objectWeight(object, target));
}

export function isLargeObject(object: TileObject, target: ObjectTarget): boolean {
  return objectWeight(object, target) >= target.objectRowsMax * LARGE_SHARE;
}
