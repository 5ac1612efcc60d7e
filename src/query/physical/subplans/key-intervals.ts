/** Divides the values of a key into intervals with similar numbers of rows. Pure. */
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import { MEASURE_NAME_ID, RANGE_CHARS_MAX, type TileObject } from '../../../tiles/api.ts';
import type { KeyInterval } from '../../plan/api.ts';

/** A key column of some objects. */
export interface ObjectKey {
  /** The id of a dimension, or MEASURE_NAME_ID. */
  readonly id: number;
  /** Its values in evenly spaced rows of one object that has all series. It may be empty. */
  readonly sample: readonly string[];
}

export function listedValues(object: TileObject, id: number): readonly string[] | undefined {
  if (id === MEASURE_NAME_ID) return object.measureNames;
  return object.dimensions.includes(id) ? object.dimensionValues.get(id) : [];
}

function rangeOf({ series }: TileObject, id: number) {
  return series?.ranges.find((range) => range[0] === id);
}

/** Whether only a sample can tell how the object's rows are distributed. */
export function needsSample(object: TileObject, id: number): boolean {
  return listedValues(object, id) === undefined && !object.series?.slot;
}

/** Returns values that each stand for the same number of the object's rows. */
function typicalValues(object: TileObject, { id, sample }: ObjectKey): readonly string[] {
  const range = rangeOf(object, id);
  const isInside = (value: string) => !range || (range[1] <= value && value <= range[2]);
  const sampled = needsSample(object, id) ? sample.filter(isInside) : [];
  return listedValues(object, id) ?? (sampled.length > 0 ? sampled : [range?.[1] ?? '']);
}

/** Returns up to `count` intervals that have all strings between them. */
export function intervalsOf(
  objects: readonly TileObject[],
  key: ObjectKey,
  count: number,
): readonly KeyInterval[] {
  const weights = new Map<string, number>();
  for (const object of objects) {
    const values = typicalValues(object, key).map(boundOf);
    for (const each of values)
      weights.set(each, (weights.get(each) ?? 0) + object.rows / values.length);
  }
  const step = sumOf([...weights.values()], (rows) => rows) / count;
  const starts = [''];
  let before = 0;
  for (const [value, rows] of [...weights].sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (before > 0 && before + rows / 2 >= starts.length * step) starts.push(value);
    before += rows;
  }
  return starts.map((from, at) => ({ from, until: starts[at + 1] }));
}

/**
 * SQL compares UTF-8, and the tile index the first units of UTF-16. They agree about a short bound
 * whose characters all precede the surrogates.
 */
function boundOf(value: string): string {
  return value.slice(0, RANGE_CHARS_MAX).replace(/[\ud800-\uffff].*/s, '');
}

function isWithin(value: string, interval: KeyInterval): boolean {
  if (interval === null || value < interval.from) return false;
  return interval.until === undefined || value < interval.until;
}

/** The tile index does not know whether a dimension of an object has NULLs. */
export function mayHold(object: TileObject, id: number, interval: KeyInterval): boolean {
  if (interval === null) return id !== MEASURE_NAME_ID;
  const listed = listedValues(object, id);
  if (listed !== undefined) return listed.some((value) => isWithin(value, interval));
  const range = rangeOf(object, id);
  return !range || (range[2] >= interval.from && isWithin(range[1], { ...interval, from: '' }));
}

/** Estimates the share of the object's rows that are in the interval. */
export function shareWithin(object: TileObject, key: ObjectKey, interval: KeyInterval): number {
  const values = typicalValues(object, key);
  if (values.length === 0) return interval === null ? 1 : 0;
  return values.filter((value) => isWithin(value, interval)).length / values.length;
}
