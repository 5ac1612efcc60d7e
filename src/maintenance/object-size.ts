/**
 * Measures objects in one unit, rows, although they are limited in both rows and bytes. An object
 * with long rows counts as more rows than it has.
 */
import { OBJECT_BYTES_MAX } from '../base/limits/store.ts';
import type { TileObject } from '../tiles/api.ts';

/** An object may exceed the target size by this factor, to avoid a small remainder. */
const OBJECT_SIZE_SLACK = 1.25;

/** Returns `objectRowsMax` for an object that has reached the target in either rows or bytes. */
export function objectWeight(object: TileObject, objectRowsMax: number): number {
  const file = object.base ?? object;
  const bytes = (file.bytes * object.rows) / file.rows;
  return Math.max(object.rows, (bytes / OBJECT_BYTES_MAX) * objectRowsMax);
}

/** Returns the number of objects to write for rows of this weight. */
export function objectsFor(weight: number, objectRowsMax: number): number {
  return Math.ceil(weight / (objectRowsMax * OBJECT_SIZE_SLACK));
}
