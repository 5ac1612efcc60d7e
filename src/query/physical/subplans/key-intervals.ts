/**
 * Splits the values of a *key* column (a dimension or the measure name) into adjacent intervals
 * with similar numbers of rows. portions.ts gives each interval to one process of a cluster, which
 * then has all rows with those values:
 *
 *     ['', 'host-300')    ['host-300', 'host-650')    ['host-650', no end)    null
 *
 * Every string falls into exactly one interval. `null` stands for the rows without the dimension.
 *
 * No rows are read here. The distribution of the key in each *object* (a Parquet file) is estimated
 * from the best information that is available:
 *
 * 1. The list of its values, which the *tile index* (the objects' metadata) has if they are few.
 * 2. A sample of the key, which query/execute/prepare/key-samples.ts takes from one object.
 * 3. The smallest value in the object, which then stands for all its rows.
 *
 * A poor estimate only makes the intervals uneven. mayHold(), however, decides which objects are
 * read, and must never wrongly return false.
 */
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import { MEASURE_NAME_ID, RANGE_CHARS_MAX, type TileObject } from '../../../tiles/api.ts';
import type { KeyInterval } from '../../plan/api.ts';

/** The column by which the rows are divided. */
export interface ObjectKey {
  /** The id of a dimension, or MEASURE_NAME_ID. */
  readonly id: number;
  /** Its values in evenly spaced rows of one object that has all series. It may be empty. */
  readonly sample: readonly string[];
}

/**
 * Returns all values of the key in an object, or undefined if the tile index does not list them.
 * The list is empty if the object lacks the dimension.
 */
export function listedValues(object: TileObject, id: number): readonly string[] | undefined {
  if (id === MEASURE_NAME_ID) return object.measureNames;
  return object.dimensions.includes(id) ? object.dimensionValues.get(id) : [];
}

/** Returns `[id, smallest value, largest value]` of the key, if the tile index has them. */
function rangeOf({ series }: TileObject, id: number) {
  return series?.ranges.find((range) => range[0] === id);
}

/**
 * Whether only a sample can tell how the object's rows are distributed. None is needed if the
 * values are listed, or if the object has a `slot`: compaction has then divided the rows by series,
 * so that the object covers a narrow range of keys.
 */
export function needsSample(object: TileObject, id: number): boolean {
  return listedValues(object, id) === undefined && !object.series?.slot;
}

/** Returns key values that are each assumed to stand for an equal share of the object's rows. */
function typicalValues(object: TileObject, { id, sample }: ObjectKey): readonly string[] {
  const range = rangeOf(object, id);
  const isInside = (value: string) => !range || (range[1] <= value && value <= range[2]);
  const sampled = needsSample(object, id) ? sample.filter(isInside) : [];
  return listedValues(object, id) ?? (sampled.length > 0 ? sampled : [range?.[1] ?? '']);
}

/**
 * Returns at most `count` adjacent intervals with similar numbers of rows. Every possible string
 * falls into exactly one of them. The caller adds the interval `null`.
 */
export function intervalsOf(
  objects: readonly TileObject[],
  key: ObjectKey,
  count: number,
): readonly KeyInterval[] {
  // The estimated number of rows with each value, over all objects.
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
    // A value starts the next interval if its middle row is past the point where this one is full.
    if (before > 0 && before + rows / 2 >= starts.length * step) starts.push(value);
    before += rows;
  }
  return starts.map((from, at) => ({ from, until: starts[at + 1] }));
}

/**
 * Shortens a value so that it is safe as the bound of an interval. SQL orders strings by their
 * UTF-8 bytes, whereas the tile index orders their first RANGE_CHARS_MAX units of UTF-16. Both
 * agree about a bound that is no longer than that, and has no character from U+D800 up.
 */
function boundOf(value: string): string {
  return value.slice(0, RANGE_CHARS_MAX).replace(/[\ud800-\uffff].*/s, '');
}

function isWithin(value: string, interval: KeyInterval): boolean {
  if (interval === null || value < interval.from) return false;
  return interval.until === undefined || value < interval.until;
}

/**
 * Whether the object may have rows in the interval. Any object may have rows for the interval
 * `null` of a dimension, because the tile index does not record NULLs. A measure name is never
 * NULL.
 */
export function mayHold(object: TileObject, id: number, interval: KeyInterval): boolean {
  if (interval === null) return id !== MEASURE_NAME_ID;
  const listed = listedValues(object, id);
  if (listed !== undefined) return listed.some((value) => isWithin(value, interval));
  const range = rangeOf(object, id);
  // The object's range must end at or after the interval's start, and begin before its end.
  return !range || (range[2] >= interval.from && isWithin(range[1], { ...interval, from: '' }));
}

/** Estimates the share of the object's rows that are in the interval. */
export function shareWithin(object: TileObject, key: ObjectKey, interval: KeyInterval): number {
  const values = typicalValues(object, key);
  if (values.length === 0) return interval === null ? 1 : 0;
  return values.filter((value) => isWithin(value, interval)).length / values.length;
}
