/** Turns the ranges that a file lacks into requests to the object store. Pure. */

import { RANGE_BYTES_MAX } from '../../base/limits/range-reads.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { type Interval, unionOf } from '../../base/numbers/intervals.ts';

/** Unneeded bytes that may be read to spare requests, as a share of the needed ones. */
const GAP_SHARE_MAX = 1 / 4;

/**
 * Joins the nearest ranges, and cuts long ones. A gap of at most `gapBytes` is always read along.
 * `missing` is a set.
 */
export function planRequests(missing: readonly Interval[], gapBytes: number): readonly Interval[] {
  const gaps = missing.slice(1).map(([from], at) => from - missing[at]![1]);
  let spare = GAP_SHARE_MAX * sumOf(missing, ([from, until]) => until - from);
  let count = missing.length;
  for (const gap of gaps.sort((a, b) => a - b)) {
    spare -= gap;
    if (gap > gapBytes && (spare < 0 || gap >= RANGE_BYTES_MAX / 2)) break;
    count -= 1;
  }
  return unionOf(missing, count).flatMap(([from, until]) => {
    const length = Math.ceil((until - from) / RANGE_BYTES_MAX);
    const cut = (nth: number) => from + Math.round((nth * (until - from)) / length);
    return Array.from({ length }, (_, nth): Interval => [cut(nth), cut(nth + 1)]);
  });
}
