/**
 * What the tile index records about the series of an object: enough to prune it by a key column
 * with many values, and to decide whether re-tiling it pays.
 */
import { assert } from '../base/assert.ts';

export interface SeriesFacts {
  readonly count: number;
  /** The key columns whose values are too many to list. One without an entry may have any value. */
  readonly ranges: readonly KeyRange[];
  /**
   * The lowest hashes of the series, in ascending order. Objects that share series share these
   * hashes in the same proportion. Empty if it has few series, or has been re-tiled.
   */
  readonly sample: readonly number[];
  readonly slot: Slot;
}

/**
 * Bounds on the values of a dimension, or of the measure name, in the order of UTF-16 code units.
 * They apply to the first RANGE_CHARS_MAX of these units.
 */
export type KeyRange = readonly [id: number, min: string, max: string];

/** Stands for the measure name among the ids of dimensions. */
export const MEASURE_NAME_ID = -1;
export const RANGE_CHARS_MAX = 64;
export const SERIES_SAMPLED = 16;

/**
 * An object's position in the re-tiling of its window: one digit for each split by series key that
 * its rows have gone through. "25" is the sixth part of the third part.
 */
export type Slot = string;

export const UNSPLIT: Slot = '';
/** The slot of objects that need no further re-tiling. */
export const SETTLED: Slot = 'settled';

export function seriesFactsToText({ count, slot, sample, ranges }: SeriesFacts): string {
  return JSON.stringify([count, slot, sample, ranges]);
}

/** Throws if the text is malformed, because a client supplies it when it restores a table. */
export function seriesFactsFromText(text: string): SeriesFacts {
  const [count, slot, sample, ranges] = JSON.parse(text) as [number, Slot, number[], KeyRange[]];
  const isRange = ([id, min, max]: KeyRange): boolean =>
    Number.isInteger(id) && typeof min === 'string' && typeof max === 'string';
  const isSlot = slot === SETTLED || slot.match(/^[0-7]{0,2}$/) !== null;
  assert(
    count >= 1 && isSlot && sample.every(Number.isInteger) && ranges.every(isRange),
    'the series of an object are described',
  );
  return { count, ranges, sample, slot };
}
