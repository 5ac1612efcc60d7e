/**
 * Orders the samples that a series of an append-only table has within one millisecond: by their
 * exact times, and then by their order of arrival. An arrival is a 64-bit timestamp in a hidden
 * column. Each sample gets a rank of two doubles, because one cannot hold all these bits:
 *
 *     major   its nanoseconds within the millisecond × 2³¹ + the upper 32 bits of its arrival
 *     minor   the lower 32 bits of its arrival
 */
import { ARRIVAL_COLUMN_ID } from '../../base/rows/hidden-columns.ts';
import type { Samples } from '../samples.ts';
import { nanosWithinMs } from './milliseconds.ts';

export const ARRIVAL = { kind: 'measure', columnId: ARRIVAL_COLUMN_ID, type: 'timestamp' } as const;

/** The halves of some rows' arrivals. `cellOf` returns -1 for a row that has none. */
export interface Arrivals {
  readonly halves: Int32Array;
  cellOf(row: number): number;
}

/** Appends the ranks of a range of rows to the samples. Does nothing if these have no ranks. */
export function copyRanks(
  times: Int32Array,
  arrivals: Arrivals | undefined,
  [from, until]: readonly [number, number],
  { ranks: [major, minor], count }: Samples,
): void {
  if (major === undefined || minor === undefined) return;
  for (let row = from, at = count; row < until; row++, at++) {
    const cell = arrivals?.cellOf(row) ?? -1;
    const high = cell < 0 ? 0 : arrivals!.halves[2 * cell + 1]!;
    major[at] = nanosWithinMs(times, row) * 2 ** 31 + high;
    minor[at] = cell < 0 ? 0 : arrivals!.halves[2 * cell]! >>> 0;
  }
}
